//! Where names are stored. A long one is in a folder of its own, which holds the first part of the name, and comes and goes with
//! the name.

use super::fs::SealedFs;
use crate::cipher::{SealedName, is_carrier};
use crate::error::{FsError, FsResult};
use crate::loopback::LoopbackFs;
use crate::path::{NAME_MAX_BYTES, PathError};
use crate::vfs::{Caller, Dirent, Ino, NODE, ReadFs, Vfs};
use rustix::io::Errno;
use std::ffi::{OsStr, OsString};
use std::ops::ControlFlow;
use std::os::unix::ffi::{OsStrExt, OsStringExt};

/// A stored name and the directory that holds it.
pub(super) struct Place<'a> {
    fs: &'a LoopbackFs,
    pub(super) dir: Ino,
    pub(super) name: OsString,
    /// For a long name: the parent and the name of its directory.
    carrier: Option<(Ino, OsString)>,
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        if self.carrier.is_some() {
            self.fs.forget(self.dir, 1);
        }
    }
}

impl Place<'_> {
    /// The directory and the name, as the file system below takes them.
    pub(super) fn at(&self) -> (Ino, &OsStr) {
        (self.dir, &self.name)
    }

    /// Remove the directory of a long name if nothing is in it.
    pub(super) fn tidy(&self, who: Caller) {
        if let Some((parent, carrier)) = &self.carrier
            && let Err(error) = self.fs.rmdir(*parent, carrier, who)
            && !matches!(error.errno(), Errno::NOTEMPTY | Errno::EXIST | Errno::NOENT)
        {
            tracing::debug!(%error, "the folder of a long name stays");
        }
    }
}

impl SealedFs {
    fn stored(&self, name: &OsStr) -> FsResult<SealedName> {
        if name.len() > NAME_MAX_BYTES {
            return Err(PathError::NameTooLong.into());
        }
        Ok(self.keys.seal_name(name.as_bytes()))
    }

    /// Where `name` in the directory `parent` is.
    ///
    /// # Errors
    /// `ENOENT`, also for a long name whose directory is not there.
    pub(super) fn find(&self, parent: Ino, name: &OsStr) -> FsResult<Place<'_>> {
        self.place(parent, self.stored(name)?)
    }

    fn place(&self, parent: Ino, stored: SealedName) -> FsResult<Place<'_>> {
        let fs = &*self.inner;
        match stored {
            SealedName::Short(name) => Ok(Place { fs, dir: parent, name: name.into(), carrier: None }),
            SealedName::Long { carrier, rest } => {
                let dir = fs.lookup(parent, OsStr::new(&carrier))?.ino;
                let carrier = OsString::from(carrier);
                let place = Place { fs, dir, name: rest.into(), carrier: Some((parent, carrier.clone())) };
                self.expect_known_name(parent, &carrier, dir).map(|()| place)
            }
        }
    }

    /// Call `act` where `name` in the directory `parent` is to be. The directory of a long name is made for it, and goes again if
    /// nothing came into it.
    pub(super) fn make<T>(
        &self,
        (parent, name): (Ino, &OsStr),
        who: Caller,
        act: impl FnOnce(&Place<'_>) -> FsResult<T>,
    ) -> FsResult<T> {
        let stored = self.stored(name)?;
        let SealedName::Long { carrier, .. } = &stored else {
            return act(&self.place(parent, stored)?);
        };
        let _one_at_a_time = self.long_names.lock();
        match self.inner.mkdir(parent, OsStr::new(&carrier), 0o755, who) {
            Ok(made) => self.inner.forget(made.ino, 1),
            Err(error) if error.errno() == Errno::EXIST => {}
            Err(error) => return Err(error),
        }
        let place = self.place(parent, stored)?;
        act(&place).inspect_err(|_| place.tidy(who))
    }

    /// Call `act`, which removes `name` from the directory `parent`.
    pub(super) fn take<T>(
        &self,
        (parent, name): (Ino, &OsStr),
        who: Caller,
        act: impl FnOnce(&Place<'_>) -> FsResult<T>,
    ) -> FsResult<T> {
        let stored = self.stored(name)?;
        let is_long = matches!(stored, SealedName::Long { .. });
        let _one_at_a_time = is_long.then(|| self.long_names.lock());
        let place = self.place(parent, stored)?;
        let taken = act(&place)?;
        place.tidy(who);
        Ok(taken)
    }

    /// Remove the directory of a long name that was taken away from `place`.
    pub(super) fn tidy(&self, place: &Place<'_>, who: Caller) {
        if place.carrier.is_some() {
            let _one_at_a_time = self.long_names.lock();
            place.tidy(who);
        }
    }

    /// Empty the directory that may be at `name` of what the mount does not show. Returns whether there was any.
    pub(super) fn tidy_target(&self, (parent, name): (Ino, &OsStr)) -> FsResult<bool> {
        let dir = self.lookup(parent, name)?.ino;
        let tidied = self.tidy_dir(dir).and_then(|had_carriers| Ok(self.set_strays_aside(dir)? || had_carriers));
        self.forget(dir, 1);
        tidied
    }

    /// Show an entry of the directory `dir` under its name. Names that cannot be decrypted are left out.
    pub(super) fn show(
        &self,
        dir: Ino,
        entry: Dirent<'_>,
        visit: &mut dyn FnMut(Dirent<'_>) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        let stored = entry.name.as_bytes();
        if stored == b"." || stored == b".." {
            return visit(entry);
        }
        if !is_carrier(stored) {
            let Ok(name) = self.keys.open_name(stored) else { return ControlFlow::Continue(()) };
            return visit(Dirent { name: OsStr::from_bytes(&name), ..entry });
        }
        match self.in_carrier(dir, entry.name) {
            Ok(Some((name, ino, kind))) => visit(Dirent { name: &name, ino, kind, ..entry }),
            Ok(None) => ControlFlow::Continue(()),
            Err(error) => {
                tracing::warn!(%error, "a long name cannot be read");
                ControlFlow::Continue(())
            }
        }
    }

    /// The long name whose first part is `carrier`, with the number and type of its file.
    pub(super) fn in_carrier(
        &self,
        dir: Ino,
        carrier: &OsStr,
    ) -> FsResult<Option<(OsString, u64, Option<crate::stat::Kind>)>> {
        let ino = match self.inner.lookup(dir, carrier) {
            Err(error) if error.errno() == Errno::NOENT => return Ok(None),
            found => found?.ino,
        };
        let mut found = None;
        let read = self.inner.opendir(ino).and_then(|fh| {
            let read = self.inner.readdir(fh, 0, &mut |entry| {
                let name = self.keys.open_long_name(carrier.as_bytes(), entry.name.as_bytes());
                found = name.ok().map(|name| (OsString::from_vec(name), entry.ino, entry.kind));
                if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            });
            self.inner.releasedir(fh);
            read
        });
        self.inner.forget(ino, 1);
        read.map(|()| found)
    }

    /// Remove directories of long names that a crash left empty in `dir`. Returns whether there were any.
    fn tidy_dir(&self, dir: Ino) -> FsResult<bool> {
        let (fh, mut carriers) = (self.inner.opendir(dir)?, Vec::new());
        let read = self.inner.readdir(fh, 0, &mut |entry| {
            if is_carrier(entry.name.as_bytes()) {
                carriers.push(entry.name.to_owned());
            }
            ControlFlow::Continue(())
        });
        self.inner.releasedir(fh);
        read?;
        let _one_at_a_time = self.long_names.lock();
        let removed = carriers.iter().filter(|carrier| self.inner.rmdir(dir, carrier, NODE).is_ok());
        Ok(removed.count() > 0)
    }
}

/// The target of a symbolic link that is too long to be stored, or a name of an extended attribute.
pub(super) fn too_long(what: &str) -> FsError {
    FsError::os(format!("{what} is too long for an encrypted bucket"), Errno::NAMETOOLONG)
}
