//! Signs many hashes at once. The signatures are the same bytes as those of [`Wallet::sign_hash`].
//!
//! A signature needs two inversions, which take a third of its time. A batch needs two in all. The nonces come from the generator
//! that k256 uses, and all arithmetic is k256's own, in constant time.

use k256::elliptic_curve::ff::BatchInverter;
use k256::elliptic_curve::ops::Reduce;
use k256::elliptic_curve::point::AffineCoordinates;
use k256::elliptic_curve::{BatchNormalize, Curve};
use k256::{AffinePoint, FieldBytes, ProjectivePoint, Scalar, Secp256k1, U256};
use rfc6979::KGenerator;
use sha2::Sha256;
use zeroize::Zeroizing;

use super::{Ecdsa, Signature, Wallet};
use crate::Hash;

impl Wallet {
    pub(crate) fn sign_hashes(&self, hashes: &[Hash]) -> Vec<Signature> {
        let nonces: Zeroizing<Vec<Scalar>> = Zeroizing::new(hashes.iter().map(|hash| self.nonce(hash)).collect());
        let points: Vec<ProjectivePoint> = nonces.iter().map(ProjectivePoint::mul_by_generator).collect();
        let points: Vec<AffinePoint> = ProjectivePoint::batch_normalize(points.as_slice());

        let mut inverses = nonces;
        let mut scratch = Zeroizing::new(vec![Scalar::ZERO; hashes.len()]);
        BatchInverter::invert_with_external_scratch(&mut inverses, &mut scratch);

        let secret: &Scalar = self.key.as_nonzero_scalar();
        let mut signatures: Vec<Signature> = Vec::with_capacity(hashes.len());
        for ((hash, point), inverse) in hashes.iter().zip(&points).zip(inverses.iter()) {
            let r = reduce(&point.x());
            let s = *inverse * (reduce(&hash.0.into()) + r * secret);
            signatures.push(match Ecdsa::from_scalars(r, s) {
                Ok(signature) => Signature(signature.normalize_s().to_bytes().into()),
                // One of them is zero, so RFC 6979 continues with its next nonce.
                Err(_) => self.sign_hash(hash),
            });
        }
        signatures
    }

    /// The first nonce of RFC 6979. It is above zero and below the group order.
    fn nonce(&self, hash: &Hash) -> Scalar {
        let secret = Zeroizing::new(self.secret());
        let order = Secp256k1::ORDER;
        let mut bytes = Zeroizing::new(FieldBytes::default());
        KGenerator::<Sha256, U256>::new(&*secret, &hash.0, &[], &order).fill_next_k(&mut bytes);
        reduce(&bytes)
    }
}

fn reduce(bytes: &FieldBytes) -> Scalar {
    <Scalar as Reduce<FieldBytes>>::reduce(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_has_the_same_signatures_as_k256_makes_one_by_one() {
        // The extremes, of which the second is above the group order, and a repeated hash.
        let mut hashes = vec![Hash([0; 32]), Hash([0xff; 32]), Hash([7; 32]), Hash([7; 32])];
        hashes.extend((0..200_u8).map(|number| Hash::of(&[&[number]])));

        for count in [0, 1, 2, 5, hashes.len()] {
            let wallet = Wallet::from_secret(&Hash::of(&[&count.to_le_bytes()]).0).unwrap();
            let single: Vec<Signature> = hashes[..count].iter().map(|hash| wallet.sign_hash(hash)).collect();
            assert_eq!(wallet.sign_hashes(&hashes[..count]), single);
        }
    }
}
