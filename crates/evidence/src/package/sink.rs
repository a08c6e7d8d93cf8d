//! Where the files of a package go: into a zip archive, or into a folder.

use super::names::DATA;
use flate2::Compression;
use flate2::write::DeflateEncoder;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufWriter, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use wizefs_api::PackageFile;
use wizefs_api::error::{Error, Kind, Result};
use zip::write::{FileOptions, StreamWriter};
use zip::{AesMode, CompressionMethod, DateTime, ZipWriter};

/// 7-Zip does not open an archive with a longer passphrase.
const MAX_PASSPHRASE: usize = 99;
/// From this size on, a member needs the fields of Zip64. Deflate may make it a little larger.
const LARGE: u64 = 4_000_000_000;
const BUFFER_BYTES: usize = 256 * 1024;
/// The bytes of a file that are seen before its method is chosen. The head of a picture or film says little about the rest.
const HEAD_BYTES: usize = 256 * 1024;
/// The end of those bytes, which is compressed as a trial.
const SAMPLE_BYTES: usize = 16 * 1024;
const LEVEL: u8 = 2;

/// Takes the files of a package, one after the other.
pub trait Sink {
    /// Begin with the next file. The one before it is complete.
    fn begin(&mut self, file: &PackageFile) -> io::Result<()>;

    /// Add bytes to the file.
    fn write(&mut self, bytes: &[u8]) -> io::Result<()>;

    /// The package is complete.
    fn finish(&mut self) -> io::Result<()>;
}

/// Refuse a passphrase that the recipient could not use.
pub fn check_passphrase(passphrase: &[u8]) -> Result<()> {
    let problem = match passphrase.len() {
        0 => "the passphrase is empty".to_owned(),
        1..=MAX_PASSPHRASE => return Ok(()),
        bytes => format!("the passphrase has {bytes} bytes, but 7-Zip takes at most {MAX_PASSPHRASE}"),
    };
    Err(Error::new(Kind::Passphrase, problem).without_hint())
}

/// Writes nothing more when it is closed. The crate completes an archive that is dropped, which would hide a failure.
pub struct Closable<W: Write> {
    inner: BufWriter<W>,
    is_closed: Rc<Cell<bool>>,
    /// The crate asks for it with each member, and also after the end.
    position: u64,
}

impl<W: Write> Closable<W> {
    fn buffered(inner: W, is_closed: &Rc<Cell<bool>>) -> Closable<W> {
        Closable { inner: BufWriter::with_capacity(BUFFER_BYTES, inner), is_closed: Rc::clone(is_closed), position: 0 }
    }
}

impl<W: Write> Write for Closable<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let written = if self.is_closed.get() { bytes.len() } else { self.inner.write(bytes)? };
        self.position += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.is_closed.get() { Ok(()) } else { self.inner.flush() }
    }
}

impl<W: Write + Seek> Seek for Closable<W> {
    fn seek(&mut self, position: SeekFrom) -> io::Result<u64> {
        self.position = match position {
            SeekFrom::Current(0) => self.position,
            _ if !self.is_closed.get() => self.inner.seek(position)?,
            SeekFrom::Start(at) => at,
            SeekFrom::Current(by) | SeekFrom::End(by) => self.position.saturating_add_signed(by),
        };
        Ok(self.position)
    }
}

/// An archive that is streamed. An encrypted one must be, because the crate otherwise shows the CRC of each content.
pub type Archive<'a, W> = Zip<'a, StreamWriter<Closable<W>>>;

/// A zip archive.
pub struct Zip<'a, W: Write + Seek> {
    zip: Option<ZipWriter<W>>,
    /// Whether a member may be stored without compression.
    may_store: bool,
    is_closed: Rc<Cell<bool>>,
    /// The folder of a bag, in which all files are.
    top: Option<&'a str>,
    passphrase: Option<&'a [u8]>,
    zone: TimeZone,
    /// A file whose member has not begun, and its first bytes.
    head: Option<(PackageFile, Vec<u8>)>,
}

/// Whether deflate saves a thirty-second of these bytes. On others it takes ten times as long as the rest of an export.
fn is_compressible(sample: &[u8]) -> bool {
    let mut encoder = DeflateEncoder::new(Vec::new(), Compression::new(LEVEL.into()));
    let packed = encoder.write_all(sample).and_then(|()| encoder.finish());
    packed.is_ok_and(|packed| packed.len() < sample.len() - sample.len() / 32)
}

impl<'a, W: Write> Archive<'a, W> {
    pub fn new(inner: W, top: &'a str, passphrase: Option<&'a [u8]>) -> Archive<'a, W> {
        let mut archive = Archive::plain(inner);
        (archive.top, archive.passphrase) = (Some(top), passphrase);
        // Java cannot stream a stored member whose size follows it. It reads no encrypted archive anyway.
        archive.may_store = passphrase.is_some();
        archive
    }

    /// An archive that is no bag.
    pub fn plain(inner: W) -> Archive<'a, W> {
        let is_closed = Rc::default();
        let out = Closable::buffered(inner, &is_closed);
        Zip::of(ZipWriter::new_stream(out), is_closed, None)
    }
}

impl<'a> Zip<'a, Closable<&'a File>> {
    /// A bag with the sizes in its local headers.
    pub fn in_file(file: &'a File, top: &'a str) -> Self {
        let is_closed = Rc::default();
        let out = Closable::buffered(file, &is_closed);
        Zip::of(ZipWriter::new(out), is_closed, Some(top))
    }
}

impl<'a, W: Write + Seek> Zip<'a, W> {
    fn of(zip: ZipWriter<W>, is_closed: Rc<Cell<bool>>, top: Option<&'a str>) -> Self {
        Zip { zip: Some(zip), may_store: true, is_closed, top, passphrase: None, zone: TimeZone::system(), head: None }
    }

    /// Add a folder, or a symbolic link to `target`.
    pub fn add_name(&mut self, name: &str, mtime_ns: Option<i64>, target: Option<&str>) -> io::Result<()> {
        self.start_member()?;
        let options = FileOptions::<()>::default().last_modified_time(self.time(mtime_ns));
        match target {
            Some(target) => Ok(self.zip()?.add_symlink(name, target, options)?),
            None => Ok(self.zip()?.add_directory(name, options)?),
        }
    }

    /// Begin the member of the file whose first bytes wait, if there is one.
    fn start_member(&mut self) -> io::Result<()> {
        let Some((file, head)) = self.head.take() else { return Ok(()) };
        let options = match head.last_chunk::<SAMPLE_BYTES>().filter(|_| head.len() >= HEAD_BYTES) {
            Some(sample) if self.may_store && !is_compressible(sample) => {
                FileOptions::<()>::default().compression_method(CompressionMethod::Stored)
            }
            _ => FileOptions::default()
                .compression_method(CompressionMethod::Deflated)
                .compression_level(Some(LEVEL.into())),
        };
        let mut options = options.last_modified_time(self.time(file.mtime_ns)).large_file(file.max_size >= LARGE);
        if let Some(passphrase) = self.passphrase {
            options = options.with_aes_encryption_bytes(AesMode::Aes256, passphrase);
        }
        let name = self.top.map_or_else(|| file.name.clone(), |top| format!("{top}/{}", file.name));
        self.zip()?.start_file(name, options)?;
        self.zip()?.write_all(&head)
    }

    fn zip(&mut self) -> io::Result<&mut ZipWriter<W>> {
        self.zip.as_mut().ok_or_else(|| io::Error::other("the archive is finished"))
    }

    /// The format has local times from 1980 to 2107.
    fn time(&self, mtime_ns: Option<i64>) -> DateTime {
        let time = mtime_ns.and_then(|ns| Timestamp::from_nanosecond(ns.into()).ok()).unwrap_or_else(Timestamp::now);
        let at = self.zone.to_datetime(time);
        let [month, day, hour, minute, second] =
            [at.month(), at.day(), at.hour(), at.minute(), at.second()].map(i8::unsigned_abs);
        DateTime::from_date_and_time(at.year().unsigned_abs(), month, day, hour, minute, second).unwrap_or_default()
    }
}

impl<W: Write + Seek> Drop for Zip<'_, W> {
    fn drop(&mut self) {
        self.is_closed.set(true);
    }
}

impl<W: Write + Seek> Sink for Zip<'_, W> {
    fn begin(&mut self, file: &PackageFile) -> io::Result<()> {
        self.start_member()?;
        self.head = Some((file.clone(), Vec::new()));
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Some((_, head)) = &mut self.head else { return self.zip()?.write_all(bytes) };
        head.extend_from_slice(bytes);
        if head.len() < HEAD_BYTES { Ok(()) } else { self.start_member() }
    }

    fn finish(&mut self) -> io::Result<()> {
        self.start_member()?;
        // A bag has this folder even if it has no files.
        self.top.into_iter().try_for_each(|top| self.add_name(&format!("{top}/{DATA}"), None, None))?;
        self.zip.take().map_or(Ok(()), |zip| zip.finish()?.flush())
    }
}

/// A new, empty folder.
pub struct Folder<'a> {
    top: &'a Path,
    /// The folder of the last file.
    made: PathBuf,
    /// The file that is being written, and when it was modified.
    open: Option<(File, Option<i64>)>,
}

impl<'a> Folder<'a> {
    pub fn new(top: &'a Path) -> Folder<'a> {
        Folder { top, made: top.to_owned(), open: None }
    }

    fn close(&mut self) -> io::Result<()> {
        let Some((file, Some(mtime_ns))) = self.open.take() else { return Ok(()) };
        let time = Timestamp::from_nanosecond(mtime_ns.into()).and_then(TryInto::try_into);
        time.map_or(Ok(()), |time| file.set_modified(time))
    }
}

impl Sink for Folder<'_> {
    fn begin(&mut self, file: &PackageFile) -> io::Result<()> {
        self.close()?;
        if file.name.split('/').any(|component| ["", ".", ".."].contains(&component)) {
            return Err(io::Error::other("a name leads out of the package"));
        }
        let path = self.top.join(&file.name);
        if let Some(folder) = path.parent().filter(|folder| *folder != self.made) {
            std::fs::create_dir_all(folder)?;
            self.made = folder.to_owned();
        }
        self.open = Some((File::create_new(path)?, file.mtime_ns));
        Ok(())
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.open.as_mut().ok_or_else(|| io::Error::other("bytes came before their file"))?.0.write_all(bytes)
    }

    fn finish(&mut self) -> io::Result<()> {
        self.close()?;
        std::fs::create_dir_all(self.top.join(DATA))
    }
}
