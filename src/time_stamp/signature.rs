//! The hashes and signatures of time stamps.

use super::asn1::{Element, INTEGER};
use super::{Fault, MALFORMED, Result, UNKNOWN_ALGORITHM};
use p384::ecdsa::signature::hazmat::PrehashVerifier;
use ring::digest::{Algorithm, SHA256, SHA384, SHA512, digest};
use tokio_rustls::rustls::pki_types::{
    AlgorithmIdentifier, InvalidSignature, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, alg_id,
};
use webpki::RawPublicKeyEntity;
use webpki::ring as known;

/// The beginnings of object identifiers. One more byte names the algorithm.
const SHA2: &[u8] = b"\x60\x86\x48\x01\x65\x03\x04\x02";
const PKCS1: &[u8] = b"\x2a\x86\x48\x86\xf7\x0d\x01\x01";
const ECDSA: &[u8] = b"\x2a\x86\x48\xce\x3d\x04\x03";
/// Some authorities name the kind of their key in place of the signature.
const EC_KEY: &[u8] = b"\x2a\x86\x48\xce\x3d\x02\x01";

type Scheme = &'static dyn SignatureVerificationAlgorithm;

/// ring lacks this pair, which FreeTSA uses.
#[derive(Debug)]
struct P384Sha512;

impl SignatureVerificationAlgorithm for P384Sha512 {
    fn verify_signature(&self, key: &[u8], text: &[u8], signature: &[u8]) -> std::result::Result<(), InvalidSignature> {
        let key = p384::ecdsa::VerifyingKey::from_sec1_bytes(key).map_err(|_| InvalidSignature)?;
        let signature = p384::ecdsa::Signature::from_der(signature).map_err(|_| InvalidSignature)?;
        key.verify_prehash(digest(&SHA512, text).as_ref(), &signature).map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_P384
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        alg_id::ECDSA_SHA512
    }
}

/// The schemes with which certificates may be signed.
pub(super) fn of_certificates() -> Vec<Scheme> {
    let is_listed = |scheme: &Scheme| scheme.public_key_alg_id() != alg_id::ED25519;
    webpki::ALL_VERIFICATION_ALGS.iter().copied().filter(is_listed).chain([&P384Sha512 as Scheme]).collect()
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

/// The schemes that a signer may mean with this `AlgorithmIdentifier` and this hash: one for each kind of key.
fn schemes(algorithm: Element<'_>, hash: &Algorithm) -> Result<Vec<Scheme>> {
    let (number, pkcs1, pss, ecdsa): (u8, _, _, _) = match hash.output_len() {
        32 => (
            0,
            known::RSA_PKCS1_2048_8192_SHA256,
            known::RSA_PSS_2048_8192_SHA256_LEGACY_KEY,
            vec![known::ECDSA_P256_SHA256, known::ECDSA_P384_SHA256],
        ),
        48 => (
            1,
            known::RSA_PKCS1_2048_8192_SHA384,
            known::RSA_PSS_2048_8192_SHA384_LEGACY_KEY,
            vec![known::ECDSA_P256_SHA384, known::ECDSA_P384_SHA384],
        ),
        _ => (
            2,
            known::RSA_PKCS1_2048_8192_SHA512,
            known::RSA_PSS_2048_8192_SHA512_LEGACY_KEY,
            vec![&P384Sha512 as Scheme],
        ),
    };
    let id = algorithm.id()?;
    Ok(match (id.strip_prefix(PKCS1), id.strip_prefix(ECDSA)) {
        (Some([last]), _) if [1, 11 + number].contains(last) => vec![pkcs1],
        _ if algorithm.body == pss.signature_alg_id().as_ref() => vec![pss],
        (_, last) if id == EC_KEY || last == Some(&[2 + number]) => ecdsa,
        _ => Vec::new(),
    })
}

/// Whether ring accepts the size of this RSA key. For another size, it would call a right signature wrong.
fn has_known_size(key: Element<'_>) -> Result<bool> {
    let numbers = Element::parse(key.at(&[1])?.body.get(1..).ok_or(MALFORMED)?)?;
    let modulus = numbers.at(&[0])?.of(INTEGER)?.body;
    let bits = modulus.len() * 8 - modulus.first().map_or(0, |byte| byte.leading_zeros() as usize);
    Ok((2048..=8192).contains(&bits))
}

/// Check a signature with the `SubjectPublicKeyInfo` of its signer.
pub(super) fn verify(
    key: Element<'_>,
    (algorithm, hash): (Element<'_>, &Algorithm),
    text: &[u8],
    signature: &[u8],
) -> Result<()> {
    let kind = key.at(&[0])?.body;
    let scheme = schemes(algorithm, hash)?.into_iter().find(|scheme| scheme.public_key_alg_id().as_ref() == kind);
    let scheme = scheme.ok_or(UNKNOWN_ALGORITHM)?;
    if kind == alg_id::RSA_ENCRYPTION.as_ref() && !has_known_size(key)? {
        return Err(UNKNOWN_ALGORITHM);
    }
    let key = SubjectPublicKeyInfoDer::from(key.all);
    let verified = RawPublicKeyEntity::try_from(&key).and_then(|key| key.verify_signature(scheme, text, signature));
    verified.map_err(|_| Fault::Wrong("has a wrong signature"))
}
