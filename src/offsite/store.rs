//! Encrypts objects, and writes each of them once into a folder or an S3 bucket.

use super::credentials::Credentials;
use super::folder::Folder;
use super::format::{PACKS, STEPS, Step, StoredObject, step_name};
use super::recovery::Recovery;
use super::s3::S3;
use super::settings::{Address, Settings};
use crate::error::{Error, Kind, Result};
use crate::root::Root;
use age::x25519::Identity;
use bytes::Bytes;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufReader, Read, Write};
use std::sync::Arc;

/// No object is larger, in bytes.
pub(super) const MAX_OBJECT: usize = 64 << 20;
/// The size of a chunk of age.
const CHUNK_BYTES: usize = 64 << 10;

/// Says whether requests must end now.
pub(crate) type Stop = Arc<dyn Fn() -> bool + Send + Sync>;

/// Where the encrypted objects are.
pub(super) trait Backend: Send + Sync {
    /// Returns false if the name is taken, also by an earlier try of this call.
    fn put_new(&self, name: &str, bytes: &Bytes) -> Result<bool>;
    fn get(&self, name: &str) -> Result<Option<Vec<u8>>>;
    fn has(&self, name: &str) -> Result<bool>;
    /// The names and sizes of all objects below one of the three folders.
    fn list(&self, folder: &str) -> Result<BTreeMap<String, u64>>;
    /// An object that is not there is no error.
    fn delete(&self, name: &str) -> Result<()>;
}

/// The result of writing an object.
pub(crate) enum Written {
    /// The store has it now, or had it already.
    Stored(StoredObject),
    /// Its name has other bytes.
    Taken,
    /// Its name has bytes that cannot be decrypted.
    Unreadable,
}

pub(crate) struct Store {
    backend: Box<dyn Backend>,
    identity: Identity,
    /// Whether the backend itself refuses a name that is taken.
    is_conditional: bool,
}

/// Reads bytes whose beginning is overwritten meanwhile.
struct Unread<'a> {
    bytes: &'a RefCell<Vec<u8>>,
    at: usize,
}

impl Read for Unread<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        (&self.bytes.borrow()[self.at..]).read(out).inspect(|count| self.at += count)
    }
}

/// The error for an object that is missing or has changed.
pub(crate) fn damaged(text: String) -> Error {
    Error::new(Kind::Damaged, text).hint("wizefs offsite check sends it again if it can")
}

impl Store {
    /// Prepare requests to the store of a root. None is made yet.
    pub(crate) fn of(root: &Root, stop: Stop) -> Result<Store> {
        let settings = Settings::expect(root)?;
        let key = matches!(settings.address()?, Address::S3(_)).then(|| Credentials::load(root)).transpose()?;
        Store::new(&settings, key.as_ref(), &Recovery::load(root)?, stop)
    }

    pub(crate) fn new(
        settings: &Settings,
        key: Option<&Credentials>,
        recovery: &Recovery,
        stop: Stop,
    ) -> Result<Store> {
        let backend: Box<dyn Backend> = match settings.address()? {
            Address::Folder(path) => Box::new(Folder::new(path)),
            Address::S3(url) => Box::new(S3::new(&url, settings, key.ok_or_else(Credentials::missing)?, stop)?),
        };
        Ok(Store { backend, identity: recovery.identity.clone(), is_conditional: settings.is_conditional })
    }

    /// Make the folder of a new store.
    pub(crate) fn create(address: &Address) -> Result<()> {
        if let Address::Folder(path) = address { Folder::new(path.clone()).create() } else { Ok(()) }
    }

    /// Write, list, read and delete a test object. Returns whether a second write is refused, and works accordingly from now on.
    pub(crate) fn probe(&mut self) -> Result<bool> {
        let random = crate::random::text().map_err(|e| Error::io(Kind::Internal, "cannot make a name", &e))?;
        let (name, bytes) = (format!("{PACKS}test-{random}"), self.encrypt(random.as_bytes())?);
        let works = self.backend.put_new(&name, &bytes).and_then(|_| {
            let is_conditional = !self.backend.put_new(&name, &bytes)?;
            let is_listed = self.backend.list(PACKS)?.contains_key(&name);
            if !is_listed || self.backend.get(&name)?.is_none_or(|read| read != bytes) {
                let error =
                    Error::new(Kind::Unreachable, "the store does not give back a test object that it has taken");
                return Err(error.hint("check that this is the address of an S3 bucket"));
            }
            Ok(is_conditional)
        });
        if works.as_ref().is_err_and(|error| error.kind == Kind::Unreachable) {
            return works;
        }
        let deleted = self.backend.delete(&name);
        self.is_conditional = works?;
        deleted.map(|()| self.is_conditional)
    }

    fn encrypt(&self, plain: &[u8]) -> Result<Bytes> {
        let encrypt = || {
            let recipient = self.identity.to_public();
            let encryptor = age::Encryptor::with_recipients([&recipient as _].into_iter()).map_err(io::Error::other)?;
            let mut writer = encryptor.wrap_output(Vec::with_capacity(plain.len() + plain.len() / 2048 + 1024))?;
            writer.write_all(plain)?;
            writer.finish()
        };
        encrypt().map(Bytes::from).map_err(|e| Error::io(Kind::Internal, "cannot encrypt", &e))
    }

    /// The plain bytes take the place of those that were read, because fresh memory costs as much time as decrypting.
    fn decrypt(&self, object: Vec<u8>) -> Option<Vec<u8>> {
        let bytes = RefCell::new(object);
        let header = age::Decryptor::new_buffered(BufReader::new(Unread { bytes: &bytes, at: 0 })).ok()?;
        let mut reader = header.decrypt([&self.identity as _].into_iter()).ok()?;
        let (mut chunk, mut size) = (vec![0; CHUNK_BYTES], 0);
        while let count @ 1.. = reader.read(&mut chunk).ok()? {
            bytes.borrow_mut()[size..size + count].copy_from_slice(&chunk[..count]);
            size += count;
        }
        drop(reader);
        let mut plain = bytes.into_inner();
        plain.truncate(size);
        Some(plain)
    }

    /// Write an object, unless its name is taken.
    pub(crate) fn put(&self, name: &str, plain: Vec<u8>) -> Result<Written> {
        let (hash, object) = (blake3::hash(&plain).into(), self.encrypt(&plain)?);
        drop(plain);
        if (self.is_conditional || !self.backend.has(name)?) && self.backend.put_new(name, &object)? {
            return Ok(Written::Stored(StoredObject { size: object.len() as u64, hash }));
        }
        drop(object);
        // It may be this very object, whose answer was lost.
        let gone = || Error::new(Kind::Unreachable, format!("the store neither takes nor has {name}")).without_hint();
        let found = self.backend.get(name)?.ok_or_else(gone)?;
        let size = found.len() as u64;
        Ok(match self.decrypt(found) {
            Some(plain) if blake3::hash(&plain) == hash => Written::Stored(StoredObject { size, hash }),
            Some(_) => Written::Taken,
            None => Written::Unreadable,
        })
    }

    fn get(&self, name: &str) -> Result<Vec<u8>> {
        let object = self.backend.get(name)?.ok_or_else(|| damaged(format!("the store has lost {name}")))?;
        self.decrypt(object).ok_or_else(|| damaged(format!("{name} in the store cannot be decrypted")))
    }

    /// Read an object, and compare it with what was written.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if it is missing or differs.
    pub(crate) fn get_exact(&self, name: &str, hash: &[u8; 32]) -> Result<Vec<u8>> {
        let plain = Some(self.get(name)?).filter(|plain| blake3::hash(plain) == *hash);
        plain.ok_or_else(|| damaged(format!("{name} in the store is not what was written")))
    }

    /// Read a step. Also returns its hash.
    ///
    /// # Errors
    /// [`Kind::Damaged`] if it is missing or has another number.
    pub(crate) fn step(&self, number: u64) -> Result<(Step, [u8; 32])> {
        let (name, plain) = (step_name(number), self.get(&step_name(number))?);
        let step = match Step::from_bytes(&plain) {
            Err(error) if error.kind == Kind::Damaged => None,
            step => Some(step?).filter(|step| step.number == number),
        };
        Ok((
            step.ok_or_else(|| damaged(format!("{name} in the store is not what was written")))?,
            blake3::hash(&plain).into(),
        ))
    }

    /// The numbers of all steps.
    pub(crate) fn steps(&self) -> Result<BTreeSet<u64>> {
        let number = |name: String| name.strip_prefix(STEPS)?.parse().ok().filter(|number| step_name(*number) == name);
        Ok(self.list(STEPS)?.into_keys().filter_map(number).collect())
    }

    pub(crate) fn has(&self, name: &str) -> Result<bool> {
        self.backend.has(name)
    }

    /// The names and sizes of the objects below a folder.
    pub(crate) fn list(&self, folder: &str) -> Result<BTreeMap<String, u64>> {
        self.backend.list(folder)
    }

    pub(crate) fn delete(&self, name: &str) -> Result<()> {
        self.backend.delete(name)
    }
}
