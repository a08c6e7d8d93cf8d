//! The hashes and signatures of time stamps.

use super::asn1::{Element, INTEGER, OBJECT_ID};
use super::{Fault, Result, UNKNOWN_ALGORITHM};
use p384::ecdsa::signature::hazmat::PrehashVerifier;
use ring::digest::{Algorithm, SHA256, SHA384, SHA512, digest};
use ring::signature as rsa;
use ring::signature::{RsaParameters, UnparsedPublicKey};

/// The beginnings of object identifiers. One more byte names the algorithm.
const SHA2: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02";
const PKCS1: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x01";
const ECDSA: &[u8] = b"\x2a\x86\x48\xce\x3d\x04\x03";
/// Some authorities name the kind of their key in place of the signature.
const EC_KEY: &[u8] = b"\x2a\x86\x48\xce\x3d\x02\x01";
const P256: &[u8] = b"\x2a\x86\x48\xce\x3d\x03\x01\x07";
const P384: &[u8] = b"\x2b\x81\x04\x00\x22";
const P521: &[u8] = b"\x2b\x81\x04\x00\x23";

#[derive(Clone, Copy)]
enum Scheme {
    Pkcs1,
    Pss,
    Ecdsa,
}

/// A signature, and what it covers.
pub(super) struct Signed<'a> {
    pub(super) text: &'a [u8],
    pub(super) algorithm: Element<'a>,
    /// The hash that the signer of a stamp names beside its algorithm.
    pub(super) hash: Option<&'static Algorithm>,
    pub(super) signature: &'a [u8],
}

/// The hash that an `AlgorithmIdentifier` names.
pub(super) fn hash_named(algorithm: Element<'_>) -> Result<&'static Algorithm> {
    match algorithm.id()?.strip_prefix(SHA2) {
        Some([1]) => Ok(&SHA256),
        Some([2]) => Ok(&SHA384),
        Some([3]) => Ok(&SHA512),
        _ => Err(UNKNOWN_ALGORITHM),
    }
}

/// The hash in the parameters of PSS (RFC 4055). The mask must use the same one, and the salt must be as long.
fn hash_of_pss(parameters: Element<'_>) -> Result<&'static Algorithm> {
    let [named, mask, salt] = parameters.parts()?[..] else { return Err(UNKNOWN_ALGORITHM) };
    let hash = hash_named(named.of(0xa0)?.at(&[0])?)?;
    let mask = mask.of(0xa1)?.at(&[0])?;

    let is_usual = mask.id()?.strip_prefix(PKCS1) == Some(&[8])
        && hash_named(mask.at(&[1])?)? == hash
        && salt.of(0xa2)?.at(&[0])?.small_number()? as usize == hash.output_len();
    if is_usual { Ok(hash) } else { Err(UNKNOWN_ALGORITHM) }
}

fn scheme_of(signed: &Signed<'_>) -> Result<(Scheme, &'static Algorithm)> {
    let hashes = [&SHA256, &SHA384, &SHA512];
    let id = signed.algorithm.id()?;
    let (scheme, hash) = match (id.strip_prefix(PKCS1), id.strip_prefix(ECDSA), signed.hash) {
        (Some([1]), _, Some(hash)) => (Scheme::Pkcs1, hash),
        (Some([10]), ..) => (Scheme::Pss, hash_of_pss(signed.algorithm.at(&[1])?)?),
        (Some([last @ 11..=13]), ..) => (Scheme::Pkcs1, hashes[usize::from(last - 11)]),
        (_, Some([last @ 2..=4]), _) => (Scheme::Ecdsa, hashes[usize::from(last - 2)]),
        (.., Some(hash)) if id == EC_KEY => (Scheme::Ecdsa, hash),
        _ => return Err(UNKNOWN_ALGORITHM),
    };
    if signed.hash.is_some_and(|named| named != hash) { Err(UNKNOWN_ALGORITHM) } else { Ok((scheme, hash)) }
}

fn rsa_parameters(scheme: Scheme, hash: &Algorithm) -> &'static RsaParameters {
    match (scheme, hash.output_len()) {
        (Scheme::Pss, 32) => &rsa::RSA_PSS_2048_8192_SHA256,
        (Scheme::Pss, 48) => &rsa::RSA_PSS_2048_8192_SHA384,
        (Scheme::Pss, _) => &rsa::RSA_PSS_2048_8192_SHA512,
        (_, 32) => &rsa::RSA_PKCS1_2048_8192_SHA256,
        (_, 48) => &rsa::RSA_PKCS1_2048_8192_SHA384,
        _ => &rsa::RSA_PKCS1_2048_8192_SHA512,
    }
}

/// ring lacks P-521, and SHA-512 with the other curves.
fn ecdsa_holds(curve: &[u8], key: &[u8], hash: &[u8], signature: &[u8]) -> Result<bool> {
    macro_rules! holds {
        ($curve:ident, $hash:expr) => {
            match ($curve::ecdsa::VerifyingKey::from_sec1_bytes(key), $curve::ecdsa::Signature::from_der(signature)) {
                (Ok(key), Ok(signature)) => key.verify_prehash($hash, &signature).is_ok(),
                _ => false,
            }
        };
    }

    match curve {
        P256 => Ok(holds!(p256, hash)),
        P384 => Ok(holds!(p384, hash)),
        // The crate wants at least 33 bytes. A zero in front leaves the number unchanged.
        P521 => Ok(holds!(p521, &[&[0], hash].concat())),
        _ => Err(UNKNOWN_ALGORITHM),
    }
}

/// Whether ring accepts the size of this RSA key. For another size, it would call a right signature wrong.
fn has_known_size(key: &[u8]) -> Result<bool> {
    let numbers = Element::parse(key)?;
    let modulus = numbers.at(&[0])?.of(INTEGER)?.body;
    let bits = modulus.len() * 8 - modulus.first().map_or(0, |byte| byte.leading_zeros() as usize);
    Ok((2048..=8192).contains(&bits))
}

/// Check a signature with the `SubjectPublicKeyInfo` of its signer.
pub(super) fn verify(key: Element<'_>, signed: &Signed<'_>) -> Result<()> {
    let (scheme, hash) = scheme_of(signed)?;
    let kind = key.at(&[0])?;
    let key = key.at(&[1])?.bits()?;

    let holds = match scheme {
        Scheme::Ecdsa if kind.id()? == EC_KEY && kind.at(&[1])?.tag == OBJECT_ID => {
            ecdsa_holds(kind.at(&[1])?.body, key, digest(hash, signed.text).as_ref(), signed.signature)?
        }
        Scheme::Pkcs1 | Scheme::Pss if kind.id()?.strip_prefix(PKCS1) == Some(&[1]) && has_known_size(key)? => {
            UnparsedPublicKey::new(rsa_parameters(scheme, hash), key).verify(signed.text, signed.signature).is_ok()
        }
        _ => return Err(UNKNOWN_ALGORITHM),
    };
    if holds { Ok(()) } else { Err(Fault::Wrong("has a wrong signature")) }
}
