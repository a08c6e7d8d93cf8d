//! Corrects a record with one wrong byte.
//!
//! There are a million ways to change one byte, and the tag of 128 bits fits only the right one. The result is authenticated like
//! any other record, so the search only has to be fast.

use super::keys::BucketKeys;
use super::record::{ID_BYTES, Opener, Record, TAG_AT, TEXT_AT, TEXT_BYTES, end, place, start};
use ring::aead::Nonce;

/// A position in a record, and the bits to invert there.
type Flip = (usize, u8);

/// The record with this number as it was stored, if it differs from `damaged` in one byte.
pub(crate) fn corrected(keys: &BucketKeys, index: u64, damaged: &Record) -> Option<Box<Record>> {
    let in_hole = damaged.iter().position(|byte| *byte != 0).map(|at| (at, damaged[at]));
    let in_header = (0..TEXT_AT).flat_map(|at| (1..=u8::MAX).map(move |bits| (at, bits)));
    let in_body = std::iter::once_with(|| flip_in_body(keys, index, damaged)).flatten();
    let mut opener = Opener::new(keys);
    in_hole.into_iter().chain(in_header).chain(in_body).find_map(|(at, bits)| {
        let mut candidate = *damaged;
        candidate[at] ^= bits;
        opener.open(None, index, &mut candidate.clone()).is_ok().then(|| Box::new(candidate))
    })
}

/// The flip in the ciphertext or the tag that makes them agree. The tag of GCM is linear: flipping several bits changes it by the
/// XOR of what each of them does. So a position costs 8 encryptions, not 255.
fn flip_in_body(keys: &BucketKeys, index: u64, record: &Record) -> Option<Flip> {
    let id = record[..ID_BYTES].try_into().ok()?;
    let nonce = &record[ID_BYTES..TEXT_AT];
    let key = keys.gcm(&start(nonce));
    let encrypt = |text: &mut [u8; TEXT_BYTES]| {
        let tag = key.seal_in_place_separate_tag(Nonce::assume_unique_for_key(end(nonce)), place(id, index), text);
        Some(u128::from_le_bytes(tag.ok()?.as_ref().try_into().ok()?))
    };
    // Encrypting the ciphertext again decrypts it.
    let mut text: [u8; TEXT_BYTES] = record[TEXT_AT..TAG_AT].try_into().ok()?;
    encrypt(&mut text)?;
    let computed = encrypt(&mut text.clone())?;
    let difference = computed ^ u128::from_le_bytes(record[TAG_AT..].try_into().ok()?);
    let wrong_bytes: Vec<Flip> = (TAG_AT..).zip(difference.to_le_bytes()).filter(|(_, bits)| *bits != 0).collect();
    if let [in_tag] = wrong_bytes[..] {
        return Some(in_tag);
    }
    for at in 0..TEXT_BYTES {
        let mut effects = [0; 256];
        for bits in 1..effects.len() {
            let others = bits & (bits - 1);
            effects[bits] = if others == 0 {
                let mut changed = text;
                changed[at] ^= bits as u8;
                encrypt(&mut changed)? ^ computed
            } else {
                effects[others] ^ effects[bits ^ others]
            };
            if effects[bits] == difference {
                return Some((TEXT_AT + at, bits as u8));
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::super::record::{RECORD_BYTES, Sealer, text};
    use super::*;

    #[test]
    fn one_wrong_byte_is_corrected_in_each_part_of_a_record_and_two_are_not() {
        let keys = BucketKeys::new(&[1; 32]);
        let mut good = [0; RECORD_BYTES];
        text(&mut good).fill(7);
        Sealer::new(&keys, [3; 24]).seal(&[2; 16], 5, &mut good);
        for record in [good, [0; RECORD_BYTES]] {
            for (at, bits) in [(0, 1), (15, 0xff), (16, 0x80), (39, 0x55), (40, 1), (2000, 0xa7), (4079, 3), (4095, 9)]
            {
                let mut damaged = record;
                damaged[at] ^= bits;
                assert!(corrected(&keys, 5, &damaged).is_some_and(|found| *found == record), "byte {at}");
            }
        }
        let mut damaged = good;
        damaged[100] ^= 1;
        assert!(corrected(&keys, 6, &damaged).is_none(), "at another place");
        damaged[101] ^= 1;
        assert!(corrected(&keys, 5, &damaged).is_none());
    }
}
