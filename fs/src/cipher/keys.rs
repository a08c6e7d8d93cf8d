//! The keys of an encrypted bucket. All follow from 32 random bytes.

use aes::Aes256;
use aes::cipher::{Array, BlockCipherEncrypt, KeyInit};
use hmac::{Hmac, Mac};
use ring::aead::{AES_256_GCM, LessSafeKey, UnboundKey};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

/// The first bytes of every key file. A bucket's own one lies among its files and is not encrypted itself.
pub const KEY_FILE_MAGIC: &[u8; 8] = b"wizekey\0";

/// The keys of a bucket.
pub struct BucketKeys {
    /// AES under the content key, which makes a key for each write.
    content: Aes256,
    /// The key of the CMAC by which C2SP's XAES-256-GCM makes these keys.
    subkey: u128,
    /// AES-256-SIV, for names and other short texts.
    pub(super) small: Zeroizing<[u8; 64]>,
    commit: Zeroizing<[u8; 32]>,
}

impl std::fmt::Debug for BucketKeys {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("BucketKeys").finish_non_exhaustive()
    }
}

fn hmac(key: &[u8], parts: &[&[u8]]) -> Zeroizing<[u8; 32]> {
    let mut hmac = <Hmac<Sha256> as KeyInit>::new_from_slice(key).expect("invariant: HMAC takes keys of any length");
    parts.iter().for_each(|part| hmac.update(part));
    Zeroizing::new(hmac.finalize().into_bytes().into())
}

/// HKDF-SHA256 without a salt, for at most 64 bytes.
fn derive<const N: usize>(secret: &[u8; 32], info: &[u8]) -> Zeroizing<[u8; N]> {
    let extracted = hmac(&[0; 32], &[secret]);
    let first = hmac(&*extracted, &[info, &[1]]);
    let second = hmac(&*extracted, &[&*first, info, &[2]]);
    let mut derived = Zeroizing::new([0; N]);
    let bytes = first.iter().chain(second.iter());
    derived.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
    derived
}

impl BucketKeys {
    /// The keys that follow from the secret of a bucket.
    pub fn new(secret: &[u8; 32]) -> Self {
        let content = Aes256::new(&Array::from(*derive(secret, b"wizefs sealed v1 content")));
        Self {
            subkey: subkey(&content),
            content,
            small: derive(secret, b"wizefs sealed v1 small"),
            commit: derive(secret, b"wizefs sealed v1 commit"),
        }
    }

    /// Use a content key that is known, for the vector of XAES-256-GCM.
    #[cfg(test)]
    pub(super) fn use_content_key(&mut self, key: &[u8; 32]) {
        self.content = Aes256::new(&Array::from(*key));
        self.subkey = subkey(&self.content);
    }

    /// The AES-256-GCM that XAES-256-GCM uses for nonces that begin with these 12 bytes.
    pub(super) fn gcm(&self, start: &[u8; 12]) -> LessSafeKey {
        let mut key = Zeroizing::new([0; 32]);
        for (half, part) in key.as_chunks_mut::<16>().0.iter_mut().zip(1..) {
            let mut block = [0, part, b'X', 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0];
            block[4..].copy_from_slice(start);
            half.copy_from_slice(&encrypted(&self.content, u128::from_be_bytes(block) ^ self.subkey).to_be_bytes());
        }
        let key = UnboundKey::new(&AES_256_GCM, &*key).expect("invariant: the key has 32 bytes");
        LessSafeKey::new(key)
    }

    /// What opens the commitment to the content of the stored file with this BLAKE3.
    pub fn salt(&self, stored_blake3: &[u8; 32]) -> [u8; 32] {
        *hmac(&*self.commit, &[stored_blake3])
    }

    /// The commitment to the content with this SHA-256, in the stored file with this BLAKE3.
    pub fn commitment(&self, stored_blake3: &[u8; 32], content_sha256: &[u8; 32]) -> [u8; 32] {
        commitment(&self.salt(stored_blake3), content_sha256)
    }
}

/// The commitment with this salt to the content with this SHA-256.
pub fn commitment(salt: &[u8; 32], content_sha256: &[u8; 32]) -> [u8; 32] {
    let hashing = Sha256::new().chain_update(b"wizefs commitment v1\0");
    hashing.chain_update(salt).chain_update(content_sha256).finalize().into()
}

/// The key of the CMAC over one block.
fn subkey(aes: &Aes256) -> u128 {
    let zeros = encrypted(aes, 0);
    (zeros << 1) ^ if zeros >> 127 == 1 { 0x87 } else { 0 }
}

fn encrypted(aes: &Aes256, block: u128) -> u128 {
    let mut block = Array::from(block.to_be_bytes());
    aes.encrypt_block(&mut block);
    u128::from_be_bytes(block.into())
}
