//! Wallet keys (secp256k1), and wallets in files.

use std::fmt;
use std::path::Path;
use std::str::FromStr;

use borsh::{BorshDeserialize, BorshSerialize};
use secp256k1::{Message, SecretKey};
use zeroize::Zeroizing;

use crate::address::AddressHash;
use crate::hash::{Hash, decode_hex, encode_hex};
pub use crate::keyfile::KeyError;
use crate::keyfile::{self, Contents, KeyKind, SealedKey, random};

/// A secp256k1 public key: X||Y, 64 bytes, 128 hex digits, without the `04` of SEC1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct PublicKey(pub [u8; 64]);

/// An ECDSA signature: r||s, 64 bytes, low-S; any other is invalid.
#[derive(Clone, Copy, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Signature(pub [u8; 64]);

impl Signature {
    /// The length of a signature.
    pub(crate) const LENGTH: usize = 64;
    /// A placeholder until the signature is made.
    pub(crate) const UNSIGNED: Signature = Signature([0; 64]);
}

impl PublicKey {
    /// The address that receives coins for this key.
    pub fn address(&self) -> AddressHash {
        AddressHash::of(self)
    }

    /// Whether this is a point of the curve. A mistyped key is not.
    pub fn is_valid(&self) -> bool {
        self.point().is_some()
    }

    fn point(&self) -> Option<secp256k1::PublicKey> {
        let mut point = [4; 65];
        point[1..].copy_from_slice(&self.0);
        secp256k1::PublicKey::from_byte_array_uncompressed(point).ok()
    }

    /// Whether `signature` is the low-S signature of this key over SHA-256 of the concatenated `parts`.
    pub fn verify(&self, parts: &[&[u8]], signature: &Signature) -> bool {
        let Some(key) = self.point() else { return false };
        let Ok(signature) = secp256k1::ecdsa::Signature::from_compact(&signature.0) else { return false };
        // This also refuses the second valid form (n - s), which would give one statement two txids.
        signature.verify(Message::from_digest(Hash::of(parts).0), &key).is_ok()
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&self.0))
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&self.0))
    }
}

/// The text does not have 128 hex digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a public key: expected 128 hexadecimal digits")]
pub struct BadPublicKey;

impl FromStr for PublicKey {
    type Err = BadPublicKey;

    fn from_str(text: &str) -> Result<PublicKey, BadPublicKey> {
        let mut bytes = [0; 64];
        decode_hex(text, &mut bytes).ok_or(BadPublicKey)?;
        Ok(PublicKey(bytes))
    }
}

/// The text does not have 128 hex digits.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a signature: expected 128 hexadecimal digits")]
pub struct BadSignature;

impl FromStr for Signature {
    type Err = BadSignature;

    fn from_str(text: &str) -> Result<Signature, BadSignature> {
        let mut bytes = [0; 64];
        decode_hex(text, &mut bytes).ok_or(BadSignature)?;
        Ok(Signature(bytes))
    }
}

/// A key pair that signs transactions and blocks and owns coins.
#[derive(Clone)]
pub struct Wallet {
    key: SecretKey,
    public: PublicKey,
}

impl Drop for Wallet {
    fn drop(&mut self) {
        self.key.non_secure_erase();
    }
}

impl fmt::Debug for Wallet {
    /// Does not print the private key.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Wallet({})", self.public.address())
    }
}

impl Wallet {
    /// A new random key.
    ///
    /// # Errors
    /// The system has no random numbers.
    pub fn generate() -> Result<Wallet, KeyError> {
        loop {
            // Fails once in 2^128 cases: for zero, or a number that is not below the group order.
            if let Some(wallet) = Wallet::from_secret(&random()?) {
                return Ok(wallet);
            }
        }
    }

    /// The key with this secret; `None` if it is zero or not below the group order.
    pub fn from_secret(secret: &[u8; 32]) -> Option<Wallet> {
        let key = SecretKey::from_secret_bytes(*secret).ok()?;
        let [_tag, point @ ..] = key.public_key().serialize_uncompressed();
        Some(Wallet { key, public: PublicKey(point) })
    }

    /// The secret, for a key file or for an export that the user requested.
    pub fn secret(&self) -> [u8; 32] {
        self.key.to_secret_bytes()
    }

    /// The public key.
    pub fn public(&self) -> &PublicKey {
        &self.public
    }

    /// The address of the public key.
    pub fn address(&self) -> AddressHash {
        self.public.address()
    }

    /// A deterministic low-S signature (RFC 6979) over SHA-256 of the concatenated `parts`.
    pub fn sign(&self, parts: &[&[u8]]) -> Signature {
        self.sign_hash(&Hash::of(parts))
    }

    /// A low-S signature over a hash. For the [`signing hash`](crate::Transaction::signing_hash) of a transfer, this is the
    /// signature of the transfer.
    pub fn sign_hash(&self, hash: &Hash) -> Signature {
        Signature(self.key.sign_ecdsa(Message::from_digest(hash.0)).serialize_compact())
    }

    /// Read a plain key file.
    ///
    /// # Errors
    /// See [`KeyError`].
    pub fn load(path: &Path) -> Result<Wallet, KeyError> {
        Wallet::of_file(path, &*keyfile::load_plain(path, KeyKind::Wallet)?)
    }

    /// Write a new plain key file, with mode 0600, durably.
    ///
    /// # Errors
    /// The file exists, or cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), KeyError> {
        keyfile::save(path, KeyKind::Wallet, &Zeroizing::new(self.secret()))
    }

    /// Write a new key file that is sealed with `passphrase` (argon2id and AES-256-GCM), with mode 0600, durably.
    ///
    /// # Errors
    /// The file exists, or cannot be written.
    pub fn save_sealed(&self, path: &Path, passphrase: &[u8]) -> Result<(), KeyError> {
        let secret = Zeroizing::new(self.secret());
        keyfile::save_sealed(path, KeyKind::Wallet, &secret, &self.public.0, passphrase)
    }

    fn of_file(path: &Path, secret: &[u8; 32]) -> Result<Wallet, KeyError> {
        Wallet::from_secret(secret).ok_or_else(|| KeyError::Malformed(path.to_path_buf()))
    }
}

/// A key file of a wallet, as far as it can be read without a passphrase.
pub enum WalletFile {
    /// A plain file.
    Plain(Wallet),
    /// A sealed file.
    Sealed(SealedKey),
}

impl WalletFile {
    /// Read a key file.
    ///
    /// # Errors
    /// See [`KeyError`].
    pub fn read(path: &Path) -> Result<WalletFile, KeyError> {
        WalletFile::of(keyfile::load(path, KeyKind::Wallet)?, path)
    }

    /// Parse the bytes of the key file at `path`.
    ///
    /// # Errors
    /// [`KeyError::Malformed`].
    pub fn parse(bytes: &[u8], path: &Path) -> Result<WalletFile, KeyError> {
        WalletFile::of(keyfile::parse(bytes, path, KeyKind::Wallet)?, path)
    }

    fn of(contents: Contents, path: &Path) -> Result<WalletFile, KeyError> {
        match contents {
            Contents::Plain(secret) => Wallet::of_file(path, &secret).map(WalletFile::Plain),
            Contents::Sealed(sealed) => Ok(WalletFile::Sealed(sealed)),
        }
    }

    /// The public key. For a sealed file this is only a claim, until the passphrase opens it.
    pub fn public(&self) -> PublicKey {
        match self {
            WalletFile::Plain(wallet) => wallet.public,
            WalletFile::Sealed(sealed) => PublicKey(sealed.public()),
        }
    }

    /// Open the file with a passphrase; a plain one needs none.
    ///
    /// # Errors
    /// [`KeyError::Passphrase`] for a wrong one.
    pub fn open(&self, passphrase: &[u8]) -> Result<Wallet, KeyError> {
        match self {
            WalletFile::Plain(wallet) => Ok(wallet.clone()),
            WalletFile::Sealed(sealed) => {
                let wallet = Wallet::of_file(sealed.path(), &*sealed.open(passphrase)?)?;
                if wallet.public.0 != sealed.public() {
                    return Err(KeyError::Malformed(sealed.path().to_path_buf()));
                }
                Ok(wallet)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use k256::ecdsa::signature::hazmat::{PrehashSigner, PrehashVerifier};
    use k256::ecdsa::{Signature as Ecdsa, SigningKey};
    use sha2::{Digest, Sha256};
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    #[test]
    fn a_sealed_wallet_opens_with_its_passphrase_alone() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("w");
        let wallet = Wallet::from_secret(&[7; 32]).unwrap();
        wallet.save_sealed(&path, b"correct horse").unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        let good = fs::read(&path).unwrap();
        assert!(!good.windows(32).any(|at| at == [7; 32]), "the secret stands in the file");
        let file = WalletFile::read(&path).unwrap();
        assert_eq!(file.public(), *wallet.public());
        assert_eq!(file.open(b"correct horse").unwrap().secret(), wallet.secret());
        assert!(matches!(file.open(b"wrong"), Err(KeyError::Passphrase(_))));
        assert!(matches!(Wallet::load(&path), Err(KeyError::Sealed(_))));
        assert!(matches!(wallet.save_sealed(&path, b"x"), Err(KeyError::Io(..))), "never replaced");
        // Damage is distinguished from a wrong passphrase, and no passphrase opens a file with a changed field, even if its
        // checksum is corrected.
        for at in 0..good.len() - 32 {
            let mut bad = good.clone();
            bad[at] ^= 1;
            fs::write(&path, &bad).unwrap();
            assert!(matches!(WalletFile::read(&path), Err(KeyError::Malformed(_))), "{at}");
        }
        let number = |at: usize| u32::from_le_bytes(good[at..at + 4].try_into().unwrap());
        assert_eq!((number(10), number(14)), (64 << 10, 3), "KiB and passes that a guess costs");
        // Each file has a new salt and nonce, so no two files share a key or a keystream.
        let again = dir.path().join("again");
        wallet.save_sealed(&again, b"correct horse").unwrap();
        let again = fs::read(&again).unwrap();
        let same = good.iter().zip(&again).filter(|(a, b)| a == b).count();
        assert!(again.len() == good.len() && again[22..50] != good[22..50] && same < good.len() - 64, "{same}");
        // Change one byte of each field: costs, salt, nonce, public key, secret. (Opening is slow on purpose.)
        for at in [15, 19, 22, 40, 60, 120, 150] {
            let mut bad = good[..good.len() - 32].to_vec();
            bad[at] ^= 1;
            let sum = Sha256::digest(&bad);
            bad.extend_from_slice(&sum);
            fs::write(&path, &bad).unwrap();
            assert!(WalletFile::read(&path).and_then(|file| file.open(b"correct horse")).is_err(), "{at}");
        }
    }

    #[test]
    fn signatures_verify_and_altered_ones_do_not() {
        let wallet = Wallet::from_secret(&[7; 32]).unwrap();
        let signature = wallet.sign(&[b"domain", b"message"]);
        assert!(wallet.public().verify(&[b"domainmessage"], &signature));
        assert!(!wallet.public().verify(&[b"domain", b"massage"], &signature));
        for bit in 0..512 {
            let mut altered = signature;
            altered.0[bit / 8] ^= 1 << (bit % 8);
            assert!(!wallet.public().verify(&[b"domainmessage"], &altered));
        }
        assert!(!PublicKey([0; 64]).verify(&[b"domainmessage"], &signature));
    }

    #[test]
    fn both_libraries_make_the_same_keys_and_signatures() {
        // The extremes, of which the second is above the group order.
        let mut hashes = vec![Hash([0; 32]), Hash([0xff; 32])];
        hashes.extend((0..50_u8).map(|number| Hash::of(&[&[number]])));

        for hash in hashes {
            let secret = Hash::of(&[b"secret", &hash.0]).0;
            let wallet = Wallet::from_secret(&secret).unwrap();
            let key = SigningKey::from_slice(&secret).unwrap();
            let expected: Ecdsa = key.sign_prehash(&hash.0).unwrap();
            assert_eq!(wallet.public().0, key.verifying_key().to_sec1_point(false).as_bytes()[1..]);
            assert_eq!(wallet.sign_hash(&hash), Signature(expected.normalize_s().to_bytes().into()));
        }
    }

    #[test]
    fn both_libraries_judge_alike() {
        let by_k256 = |wallet: &Wallet, message: &[u8], signature: &Signature| {
            let key = *SigningKey::from_slice(&wallet.secret()).unwrap().verifying_key();
            let parsed = Ecdsa::from_slice(&signature.0);
            parsed.is_ok_and(|s| s.normalize_s() == s && key.verify_prehash(&Sha256::digest(message), &s).is_ok())
        };
        for number in 1..=200u8 {
            let wallet = Wallet::from_secret(&[number; 32]).unwrap();
            let mut signature = wallet.sign(&[&[number]]);
            assert!(by_k256(&wallet, &[number], &signature));
            signature.0[usize::from(number) % 64] ^= 1 << (number % 8);
            for message in [number, number + 1] {
                let ours = wallet.public().verify(&[&[message]], &signature);
                assert_eq!(ours, by_k256(&wallet, &[message], &signature), "{number}");
            }
        }
        for edge in [[0; 64], [0xff; 64]] {
            assert!(!Wallet::from_secret(&[1; 32]).unwrap().public().verify(&[b"m"], &Signature(edge)));
        }
    }

    #[test]
    fn the_high_s_twin_is_refused() {
        let wallet = Wallet::from_secret(&[7; 32]).unwrap();
        let low = Ecdsa::from_slice(&wallet.sign(&[b"m"]).0).unwrap();
        let high = Ecdsa::from_scalars(low.r(), -low.s()).unwrap();
        assert!(!wallet.public().verify(&[b"m"], &Signature(high.to_bytes().into())));
    }

    #[test]
    fn key_files_are_private_whole_and_never_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("node");
        let wallet = Wallet::generate().unwrap();
        wallet.save(&path).unwrap();
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(Wallet::load(&path).unwrap().public(), wallet.public());
        assert!(matches!(Wallet::generate().unwrap().save(&path), Err(KeyError::Io(..))));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
        let good = fs::read(&path).unwrap();
        for byte in 0..good.len() {
            let mut bad = good.clone();
            bad[byte] ^= 1;
            fs::write(&path, bad).unwrap();
            assert!(matches!(Wallet::load(&path), Err(KeyError::Malformed(_))), "{byte}");
        }
        fs::write(&path, b"").unwrap();
        assert!(matches!(Wallet::load(&path), Err(KeyError::Malformed(_))));
        // A pipe that nobody writes to.
        let pipe = dir.path().join("pipe");
        rustix::fs::mknodat(rustix::fs::CWD, &pipe, rustix::fs::FileType::Fifo, 0o600.into(), 0).unwrap();
        assert!(matches!(WalletFile::read(&pipe), Err(KeyError::Malformed(_))));
    }
}
