//! Encrypts and decrypts one object with age.

use age::x25519::Identity;
use bytes::Bytes;
use std::cell::RefCell;
use std::io::{self, BufReader, Cursor, Read, Seek, SeekFrom, Write};
use wizefs_api::error::{Error, Kind, Result};

/// The size of a chunk of age.
const CHUNK_BYTES: usize = 64 << 10;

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

pub(super) fn encrypt(identity: &Identity, plain: &[u8]) -> Result<Bytes> {
    let encrypt = || {
        let recipient = identity.to_public();
        let encryptor = age::Encryptor::with_recipients([&recipient as _].into_iter()).map_err(io::Error::other)?;
        let mut writer = encryptor.wrap_output(Vec::with_capacity(plain.len() + plain.len() / 2048 + 1024))?;
        writer.write_all(plain)?;
        writer.finish()
    };
    encrypt().map(Bytes::from).map_err(|e| Error::io(Kind::Internal, "cannot encrypt", &e))
}

/// The plain bytes take the place of those that were read, because fresh memory costs as much time as decrypting.
pub(super) fn decrypt(identity: &Identity, object: Vec<u8>) -> Option<Vec<u8>> {
    let bytes = RefCell::new(object);
    let header = age::Decryptor::new_buffered(BufReader::new(Unread { bytes: &bytes, at: 0 })).ok()?;
    let mut reader = header.decrypt([identity as _].into_iter()).ok()?;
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

/// Decrypt the intact chunks of an object that had `size` plain bytes. The others become zeros. `None` if its header is damaged.
pub(super) fn salvage(identity: &Identity, object: &[u8], size: usize) -> Option<Vec<u8>> {
    let header = age::Decryptor::new_buffered(Cursor::new(object)).ok()?;
    let mut reader = header.decrypt([identity as _].into_iter()).ok()?;
    let mut plain = vec![0; size];

    for (start, chunk) in (0..).step_by(CHUNK_BYTES).zip(plain.chunks_mut(CHUNK_BYTES)) {
        // A seek straight to the start of a chunk would need the last chunk, which may be the damaged one.
        let read = reader
            .seek(SeekFrom::Start(start + 1))
            .and_then(|_| reader.seek(SeekFrom::Start(start)))
            .and_then(|_| reader.read_exact(chunk));
        if read.is_err() {
            chunk.fill(0);
        }
    }
    Some(plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recovery::Recovery;

    #[test]
    fn damage_costs_only_its_own_chunks() {
        let identity = Recovery::generate(String::new()).unwrap().identity;
        for size in [3 * CHUNK_BYTES + 9000, 4 * CHUNK_BYTES] {
            let object = encrypt(&identity, &vec![7; size]).unwrap().to_vec();
            let intact = |object: &[u8]| -> Vec<bool> {
                let plain = salvage(&identity, object, size).unwrap();
                plain.chunks(CHUNK_BYTES).map(|chunk| chunk.iter().all(|byte| *byte == 7)).collect()
            };

            for damaged in 0..4 {
                let at = damaged * CHUNK_BYTES + 5000;
                let mut flipped = object.clone();
                flipped[at] ^= 1;
                assert_eq!(intact(&flipped), Vec::from_iter((0..4).map(|chunk| chunk != damaged)));
                assert_eq!(intact(&object[..at]), Vec::from_iter((0..4).map(|chunk| chunk < damaged)));
                assert_eq!(decrypt(&identity, flipped), None);
            }
        }
    }
}
