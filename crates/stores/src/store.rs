//! Encrypts objects, and writes each of them once into a folder or an S3 bucket.

use crate::Slot;
use crate::cipher::{decrypt, encrypt, salvage};
use crate::credentials::Credentials;
use crate::folder::Folder;
use crate::format::{
    BASES, PACKS, PackName, SPARE, STEPS, Step, StoredObject, StoredPack, Writer, spare_name, step_name, step_number,
};
use crate::recovery::Recovery;
use crate::s3::S3;
use crate::settings::{Address, Settings};
use age::x25519::Identity;
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::{Root, trial};

/// No object is larger, in bytes.
pub(super) const MAX_OBJECT: usize = 64 << 20;

/// Says whether requests must end now.
pub type Stop = Arc<dyn Fn() -> bool + Send + Sync>;

/// Where the encrypted objects are.
pub(super) trait Backend: Send + Sync {
    /// Returns false if the name is taken, also by an earlier try of this call.
    fn put_new(&self, name: &str, bytes: &Bytes) -> Result<bool>;
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>>;
    fn has(&self, name: &str) -> Result<bool>;
    /// All objects below a folder.
    fn list(&self, folder: &str) -> Result<Listing>;
    /// An object that is not there is no error.
    fn delete(&self, name: &str) -> Result<Deleted>;
}

/// What a store has done with an object that it should delete.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Deleted {
    Gone,
    /// It keeps the object as an old version.
    Hidden,
}

/// What a listing says about an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    pub size: u64,
    /// Its storage class, if that must be restored before it can be read.
    pub cold_class: Option<String>,
}

/// Objects by their names.
pub type Listing = BTreeMap<String, Listed>;

/// The result of reading a pack.
pub enum PackRead {
    Intact(Vec<u8>),
    /// The store gives none of its bytes.
    Missing(Error),
    /// With the chunks that are intact, and zeros for the others.
    Damaged(Error, Vec<u8>),
}

/// What a test object has shown.
pub struct Probed {
    /// Whether a second write of a name is refused.
    pub is_conditional: bool,
    pub deleted: Result<Deleted>,
}

/// The result of writing an object.
pub enum Written {
    /// The store has it now, or had it already.
    Stored(StoredObject),
    /// Its name has other bytes.
    Taken,
    /// Its name has bytes that cannot be decrypted.
    Unreadable,
}

pub struct Store {
    backend: Box<dyn Backend>,
    identity: Identity,
    /// Whether the backend itself refuses a name that is taken.
    is_conditional: bool,
    is_read_only: bool,
}

/// The error for an object that is missing or has changed.
pub fn damaged(text: String) -> Error {
    Error::new(Kind::Damaged, text).hint("wizefs offsite check sends it again if it can")
}

/// Read an object, or else its spare copy. The error is damage only if both are damaged.
fn either<T>(name: &str, read: impl Fn(&str) -> Result<T>) -> Result<T> {
    let first = match read(name) {
        Ok(found) => return Ok(found),
        Err(error) => error,
    };
    read(&spare_name(name)).map_err(|second| if second.kind == Kind::Damaged { first } else { second })
}

impl Store {
    /// Prepare requests to the store of a root. None is made yet.
    pub fn of(root: &Root, slot: Slot, stop: Stop) -> Result<Store> {
        let settings = Settings::expect(root, slot)?;
        let key =
            matches!(settings.address()?, Address::S3(_)).then(|| Credentials::load(root, &settings)).transpose()?;
        let store = Store::new(&settings, key.as_ref(), &Recovery::load(root)?, stop)?;
        Ok(Store { is_read_only: trial::is_trial(root.path()), ..store })
    }

    pub fn new(settings: &Settings, key: Option<&Credentials>, recovery: &Recovery, stop: Stop) -> Result<Store> {
        let backend: Box<dyn Backend> = match settings.address()? {
            Address::Folder(path) => Box::new(Folder::new(path, stop)),
            Address::S3(url) => Box::new(S3::new(&url, settings, key.ok_or_else(Credentials::missing)?, stop)?),
        };
        Ok(Store {
            backend,
            identity: recovery.identity.clone(),
            is_conditional: settings.is_conditional,
            is_read_only: false,
        })
    }

    /// Make the folder of a new store.
    pub fn create(address: &Address) -> Result<()> {
        if let Address::Folder(path) = address { Folder::create(path) } else { Ok(()) }
    }

    fn writable(&self) -> Result<&dyn Backend> {
        if self.is_read_only { Err(trial::refusal()) } else { Ok(&*self.backend) }
    }

    /// Write, list, read and delete a test object, and work accordingly from now on.
    pub fn probe(&mut self) -> Result<Probed> {
        let random = wizefs_api::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a name", &e))?;
        let (name, bytes) = (format!("{PACKS}test-{random}"), encrypt(&self.identity, random.as_bytes())?);
        self.writable()?.put_new(&name, &bytes)?;

        let tested = self.test_object(&name, &bytes);
        let deleted = self.delete(&name);
        self.is_conditional = tested?;
        Ok(Probed { is_conditional: self.is_conditional, deleted })
    }

    /// Returns whether a second write of an object is refused.
    fn test_object(&self, name: &str, bytes: &Bytes) -> Result<bool> {
        let is_conditional = match self.writable()?.put_new(name, bytes) {
            // Google needs the permission to delete for that.
            Err(error) if error.kind == Kind::Unauthorised => false,
            is_new => !is_new?,
        };

        if !self.backend.list(PACKS)?.contains_key(name) || self.backend.get(name)?.is_none_or(|read| read != *bytes) {
            let error = Error::new(Kind::Unreachable, "the store does not give back a test object that it has taken");
            return Err(error.hint("check that this is the address of an S3 bucket"));
        }
        Ok(is_conditional)
    }

    /// Write an object, unless its name is taken.
    pub fn put(&self, name: &str, plain: Vec<u8>) -> Result<Written> {
        let (hash, object) = (blake3::hash(&plain).into(), encrypt(&self.identity, &plain)?);
        drop(plain);
        if (self.is_conditional || !self.backend.has(name)?) && self.writable()?.put_new(name, &object)? {
            return Ok(Written::Stored(StoredObject { size: object.len() as u64, hash }));
        }
        drop(object);
        // It may be this very object, whose answer was lost.
        let gone = || Error::new(Kind::Unreachable, format!("the store neither takes nor has {name}")).without_hint();
        let found = match self.backend.get(name) {
            Err(error) if error.kind == Kind::Damaged => return Ok(Written::Unreadable),
            found => found?.ok_or_else(gone)?,
        };
        let size = found.len() as u64;
        Ok(match decrypt(&self.identity, found) {
            Some(plain) if blake3::hash(&plain) == hash => Written::Stored(StoredObject { size, hash }),
            Some(_) => Written::Taken,
            None => Written::Unreadable,
        })
    }

    fn get(&self, name: &str) -> Result<Vec<u8>> {
        let object = self.backend.get(name)?.ok_or_else(|| damaged(format!("the store has lost {name}")))?;
        decrypt(&self.identity, object).ok_or_else(|| damaged(format!("{name} in the store cannot be decrypted")))
    }

    /// Read an object, and compare it with what was written.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if it is missing or differs.
    pub fn get_exact(&self, name: &str, hash: &[u8; 32]) -> Result<Vec<u8>> {
        let plain = Some(self.get(name)?).filter(|plain| blake3::hash(plain) == *hash);
        plain.ok_or_else(|| damaged(format!("{name} in the store is not what was written")))
    }

    /// As [`Store::get_exact`], from either copy of a step or a part.
    pub fn get_either(&self, name: &str, hash: &[u8; 32]) -> Result<Vec<u8>> {
        either(name, |name| self.get_exact(name, hash))
    }

    /// Read a pack. Damage counts only if a second download has it too.
    pub fn read_pack(&self, pack: &PackName, stored: &StoredPack) -> Result<PackRead> {
        let name = pack.object();
        let damage = match self.get_exact(&name, &stored.object.hash) {
            Err(error) if error.kind == Kind::Damaged => error,
            read => return read.map(PackRead::Intact),
        };

        let object = match self.backend.get(&name) {
            Ok(Some(object)) => object,
            Ok(None) => return Ok(PackRead::Missing(damage)),
            Err(error) if error.kind == Kind::Damaged => return Ok(PackRead::Missing(damage)),
            Err(error) => return Err(error),
        };
        // Bytes behind its end would spoil the last chunk.
        let written = object.get(..stored.object.size as usize).unwrap_or(&object);
        let plain = salvage(&self.identity, written, MAX_OBJECT.min(stored.size as usize)).unwrap_or_default();
        if blake3::hash(&plain) == stored.object.hash && written.len() == object.len() {
            return Ok(PackRead::Intact(plain));
        }
        Ok(PackRead::Damaged(damage, plain))
    }

    /// Read either copy of a step. Also returns its hash.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if both are missing or have another number.
    pub fn step(&self, number: u64) -> Result<(Step, [u8; 32])> {
        either(&step_name(number), |name| self.step_in(name))
    }

    /// As [`Store::step`], for the copy with this name.
    pub fn step_in(&self, name: &str) -> Result<(Step, [u8; 32])> {
        let plain = self.get(name)?;
        let step = match Step::from_bytes(&plain) {
            Err(error) if error.kind == Kind::Damaged => None,
            step => Some(step?).filter(|step| Some(step.number) == step_number(name)),
        };
        Ok((
            step.ok_or_else(|| damaged(format!("{name} in the store is not what was written")))?,
            blake3::hash(&plain).into(),
        ))
    }

    /// The numbers of all steps.
    pub fn steps(&self) -> Result<BTreeSet<u64>> {
        let mut listing = self.backend.list(STEPS)?;
        listing.extend(self.backend.list(&spare_name(STEPS))?);
        Ok(listing.keys().filter_map(|name| step_number(name)).collect())
    }

    /// The last of these steps that can be read.
    pub fn last_readable(&self, numbers: impl DoubleEndedIterator<Item = u64>) -> Result<Option<Step>> {
        for number in numbers.rev() {
            match self.step(number) {
                Err(error) if error.kind == Kind::Damaged => {}
                read => return Ok(Some(read?.0)),
            }
        }
        Ok(None)
    }

    /// Who has written the last step that can be read.
    pub fn last_writer(&self) -> Result<Option<Writer>> {
        Ok(self.last_readable(self.steps()?.into_iter())?.map(|step| step.writer))
    }

    pub fn has(&self, name: &str) -> Result<bool> {
        self.backend.has(name)
    }

    /// All objects that wizefs may have written.
    pub fn list(&self) -> Result<Listing> {
        let mut listing = Listing::new();
        for folder in [PACKS, BASES, STEPS, SPARE] {
            listing.extend(self.backend.list(folder)?);
        }
        listing.retain(|name, _| crate::format::is_own_name(name));
        Ok(listing)
    }

    pub fn delete(&self, name: &str) -> Result<Deleted> {
        self.writable()?.delete(name)
    }
}
