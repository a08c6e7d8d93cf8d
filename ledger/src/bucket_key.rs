//! Key files of encrypted buckets. FORMAT.md section 7.

use crate::hash::{BucketId, Hash};
use crate::keyfile::{self, Contents, KeyKind};
use crate::wallet::KeyError;
use std::path::Path;
use zeroize::Zeroizing;

/// The secret from which all keys of an encrypted bucket follow.
#[derive(Clone)]
pub struct BucketKey(Zeroizing<[u8; 32]>);

impl std::fmt::Debug for BucketKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("BucketKey")
    }
}

impl BucketKey {
    /// A new random secret.
    ///
    /// # Errors
    /// [`KeyError::Random`].
    pub fn generate() -> Result<BucketKey, KeyError> {
        Ok(BucketKey(Zeroizing::new(keyfile::random()?)))
    }

    /// The key with this secret.
    pub fn from_secret(secret: &[u8; 32]) -> BucketKey {
        BucketKey(Zeroizing::new(*secret))
    }

    /// The bucket that the key file at `path` says it is for. `None` if that is no key file of a bucket.
    pub fn bucket_of(path: &Path) -> Option<BucketId> {
        let Ok(Contents::Sealed(sealed)) = keyfile::load(path, KeyKind::Bucket) else { return None };
        sealed.public()[..32].try_into().ok().map(Hash)
    }

    /// The secret.
    pub fn secret(&self) -> &[u8; 32] {
        &self.0
    }

    /// The content of a key file that `passphrase` opens, for the bucket with this id.
    ///
    /// # Errors
    /// [`KeyError::Random`].
    pub fn sealed(&self, bucket: &BucketId, passphrase: &[u8]) -> Result<Vec<u8>, KeyError> {
        let mut public = [0; 64];
        public[..32].copy_from_slice(&bucket.0);
        keyfile::sealed_bytes(KeyKind::Bucket, &self.0, &public, passphrase)
    }

    /// Open the content of a key file, which was read from `path`. Returns the bucket that it says it is for, too.
    ///
    /// # Errors
    /// [`KeyError::Malformed`], [`KeyError::Passphrase`].
    pub fn open(bytes: &[u8], path: &Path, passphrase: &[u8]) -> Result<(BucketKey, BucketId), KeyError> {
        let malformed = || KeyError::Malformed(path.to_path_buf());
        let Contents::Sealed(sealed) = keyfile::parse(bytes, path, KeyKind::Bucket)? else { return Err(malformed()) };
        let bucket = sealed.public()[..32].try_into().map_err(|_| malformed())?;
        Ok((BucketKey(sealed.open(passphrase)?), Hash(bucket)))
    }

    /// Write a recovery file: the plain secret, in a new file with mode 0600, durably.
    ///
    /// # Errors
    /// The file exists, or cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), KeyError> {
        keyfile::save(path, KeyKind::Bucket, &self.0)
    }

    /// The content of a recovery file, for somebody who stores it elsewhere.
    pub fn recovery(&self) -> Zeroizing<Vec<u8>> {
        keyfile::plain_bytes(KeyKind::Bucket, &self.0)
    }

    /// Parse the content of a recovery file, which came from `path`.
    ///
    /// # Errors
    /// [`KeyError::Malformed`].
    pub fn recovered(bytes: &[u8], path: &Path) -> Result<BucketKey, KeyError> {
        match keyfile::parse(bytes, path, KeyKind::Bucket)? {
            Contents::Plain(secret) => Ok(BucketKey(secret)),
            Contents::Sealed(_) => Err(KeyError::Malformed(path.to_path_buf())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_file_opens_with_its_passphrase_alone_and_names_its_bucket() {
        let (key, path) = (BucketKey::generate().unwrap(), Path::new("wizefs.key"));
        let bytes = key.sealed(&Hash([7; 32]), b"correct horse").unwrap();
        let (opened, bucket) = BucketKey::open(&bytes, path, b"correct horse").unwrap();
        assert_eq!((opened.secret(), bucket), (key.secret(), Hash([7; 32])));
        assert!(matches!(BucketKey::open(&bytes, path, b"wrong"), Err(KeyError::Passphrase(_))));
        for at in 0..bytes.len() {
            let mut bad = bytes.clone();
            bad[at] ^= 1;
            assert!(matches!(BucketKey::open(&bad, path, b"correct horse"), Err(KeyError::Malformed(_))), "{at}");
        }
    }

    #[test]
    fn a_recovery_file_is_the_secret_and_no_other_key_is_taken_for_one() {
        let dir = tempfile::tempdir().unwrap();
        let (key, path) = (BucketKey::generate().unwrap(), dir.path().join("recovery"));
        key.save(&path).unwrap();
        assert_eq!(*key.recovery(), std::fs::read(&path).unwrap());
        assert_eq!(BucketKey::recovered(&key.recovery(), &path).unwrap().secret(), key.secret());
        let sealed = key.sealed(&Hash([7; 32]), b"correct horse").unwrap();
        assert!(matches!(BucketKey::recovered(&sealed, &path), Err(KeyError::Malformed(_))));
        assert!(matches!(key.save(&path), Err(KeyError::Io(..))), "never replaced");
        let wallet = dir.path().join("wallet");
        crate::Wallet::generate().unwrap().save(&wallet).unwrap();
        assert!(matches!(BucketKey::recovered(&std::fs::read(&wallet).unwrap(), &wallet), Err(KeyError::Malformed(_))));
    }
}
