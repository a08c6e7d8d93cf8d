//! Cards, keys and letters as somebody would forge them.

use super::box_protocol::BoxAddress;
use super::card::{Card, check_code};
use super::content::FileNote;
use super::keys::Keys;
use super::letter::{Letter, Note, compose};
use super::sealing::{self, Sealed};
use super::signed::Signed;
use super::{DAY, now};
use std::io::Read;
use wizefs_api::error::Result;
use wizefs_ledger::{Handover, Hash, Wallet};

/// The example of a verifier key in the specification of signed notes.
const LOG: &str = "example.com/foo+530d903a+AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k";
const TIME: &str = "2026-01-01T00:00:00Z";

struct Somebody {
    wallet: Wallet,
    keys: Keys,
    card: Signed<Card>,
}

fn somebody() -> Somebody {
    let (wallet, mut keys) = (Wallet::generate().unwrap(), Keys::default());
    let (age, age_x25519, monthly) = keys.renew(wallet.public(), now()).unwrap();
    let (address, public_key) = (wallet.address().to_string(), wallet.public().to_string());
    let (name, log, time) = ("x".into(), LOG.into(), TIME.into());
    let card = Card {
        v: 1,
        name,
        address,
        public_key,
        handovers: vec![],
        age,
        age_x25519,
        monthly,
        r#box: None,
        log,
        stake: None,
        time,
    };
    Somebody { card: Signed::sign(card, &wallet).unwrap(), wallet, keys }
}

fn note(from: &Somebody, to: &Somebody) -> Note {
    let file = FileNote { name: "a".into(), size: 4, sha256: Hash::of(&[b"plan"]).to_string(), ..FileNote::default() };
    let (public_key, from, to) = (from.card.public_key.clone(), from.card.address.clone(), to.card.address.clone());
    Note { v: 1, id: "0".repeat(32), from, public_key, to, time: TIME.into(), files: vec![file], ..Note::default() }
}

fn sealed(recipient: &str, content: &mut dyn Read) -> Vec<u8> {
    let mut bytes = Vec::new();
    sealing::seal(&sealing::recipient(recipient).unwrap(), content).unwrap().read_to_end(&mut bytes).unwrap();
    bytes
}

fn opened(by: &Somebody, mut bytes: &[u8]) -> Result<Vec<u8>> {
    let (mut letter, mut all) = (Letter::open(&mut bytes, &by.keys.identities(now()), &by.card.address)?, Vec::new());
    for file in &letter.note.files {
        let mut content = file.read(&mut letter.files, LOG)?;
        content.read_to_end(&mut all).map_err(|_| content.fault.unwrap())?;
    }
    letter.finish().map(|()| all)
}

#[test]
fn a_forged_note_a_note_for_another_and_a_changed_file_are_refused() {
    let (ann, bob, eve) = (somebody(), somebody(), somebody());
    let letter = |note, signer: &Somebody, file: &'static [u8]| {
        sealed(
            &bob.card.age,
            &mut compose(&Signed::sign(note, &signer.wallet).unwrap(), &ann.card, vec![Box::new(file)]),
        )
    };
    let refused = |bytes: Vec<u8>, why: &str| {
        let error = opened(&bob, &bytes).unwrap_err();
        assert!(error.message.contains(why), "{error}, not {why}");
    };
    let good = letter(note(&ann, &bob), &ann, b"plan");
    assert_eq!(opened(&bob, &good).unwrap(), b"plan");
    assert!(opened(&eve, &good).unwrap_err().message.contains("somebody else"));
    refused(letter(note(&ann, &bob), &eve, b"plan"), "signature of the message is wrong");
    refused(letter(Note { from: ann.card.address.clone(), ..note(&eve, &bob) }, &eve, b"plan"), "forged");
    refused(letter(note(&ann, &eve), &ann, b"plan"), "written to somebody else");
    refused(letter(note(&ann, &bob), &ann, b"plot"), "not the file that its sender has signed");
    let with_file = |change: &dyn Fn(&mut FileNote)| {
        let mut note = note(&ann, &bob);
        change(&mut note.files[0]);
        letter(note, &ann, b"plan")
    };
    refused(with_file(&|file| file.proof = Some("none".into())), "ledger");
    refused(with_file(&|file| file.range = Some([0, u64::MAX])), "malformed");
    for name in ["", "..", "../card", "/a", "a//b", "a\0"] {
        refused(with_file(&|file| file.name = name.into()), "malformed");
    }
    refused(letter(Note { id: "../x".into(), ..note(&ann, &bob) }, &ann, b"plan"), "id is malformed");
    for at in (0..good.len()).step_by(101) {
        let mut changed = good.clone();
        changed[at] ^= 1;
        assert!(opened(&bob, &changed).is_err() && opened(&bob, &good[..at]).is_err(), "{at}");
    }
}

#[test]
fn a_note_is_a_step_of_a_call_only_if_it_says_nothing_else() {
    let is_call = |more: serde_json::Value| {
        let mut note = serde_json::json!({"text": "I am calling you", "call": {"step": "offer", "sdp": "v=0"}});
        note.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
        serde_json::from_value::<Note>(note).unwrap().call().is_some()
    };
    assert!(is_call(serde_json::json!({})));
    for more in [
        serde_json::json!({"text": "You owe me money"}),
        serde_json::json!({"by_hand": true}),
        serde_json::json!({"kind": "received"}),
        serde_json::json!({"call": 7}),
        serde_json::json!({"call": {"step": "hold"}}),
        serde_json::json!({"call": {"step": "offer", "sdp": "x".repeat(40_000)}}),
    ] {
        assert!(!is_call(more));
    }
}

#[test]
fn the_length_of_a_short_text_is_hidden() {
    let (ann, bob) = (somebody(), somebody());
    let lengths = [1, 1000].map(|length| {
        let note = Signed::sign(Note { text: "x".repeat(length), files: vec![], ..note(&ann, &bob) }, &ann.wallet);
        std::io::copy(&mut compose(&note.unwrap(), &ann.card, vec![]), &mut std::io::sink()).unwrap()
    });
    assert_eq!(lengths, [8192, 8192]);
}

#[test]
fn an_address_follows_only_the_handovers_of_its_keys() {
    let (ann, next, thief) = (somebody(), somebody(), somebody());
    let claim = |who: &Somebody, old: Option<&Somebody>| {
        let handovers = old.iter().map(|old| Handover::sign(&old.wallet, &who.wallet).to_string()).collect();
        let card = Card { address: ann.card.address.clone(), handovers, ..(*who.card).clone() };
        Signed::<Card>::parse(&Signed::sign(card, &who.wallet).unwrap().lines)
    };
    assert!(claim(&thief, None).is_err() && claim(&thief, Some(&next)).is_err());
    let (rotated, forked) = (claim(&next, Some(&ann)).unwrap(), claim(&thief, Some(&ann)).unwrap());
    assert!(rotated.replaces(&ann.card) && !ann.card.continues(&rotated) && !forked.continues(&rotated));
    assert_ne!(check_code(&rotated.key, &ann.card.key), check_code(&forked.key, &ann.card.key));
}

#[test]
fn a_card_survives_the_body_of_a_mail() {
    let ann = somebody();
    let card = Signed::sign(Card { name: "Ann Lee".into(), ..(*ann.card).clone() }, &ann.wallet).unwrap().lines;
    let pieces = card.lines().flat_map(|line| line.as_bytes().chunks(72));
    let broken: String = pieces.map(|piece| format!("{}\r\n", String::from_utf8_lossy(piece))).collect();
    let quoted: String = broken.lines().map(|line| format!("> {line}\n")).collect();
    for body in [card.clone(), card.replace(' ', "\n"), broken, quoted] {
        let mail = format!("Dear Bob {{:\n\n{body}\nYours, Ann\n");
        assert_eq!(Signed::<Card>::find(&mail).unwrap().unwrap().lines, card, "{mail}");
        assert!(Signed::<Card>::find(&mail.replace("Lee", "Lie")).unwrap().is_err());
    }
    assert!(Signed::<Card>::find("Dear Bob").is_none());
}

#[test]
fn a_monthly_key_is_destroyed_and_an_old_backup_has_the_new_ones() {
    let Somebody { wallet, mut keys, card } = somebody();
    let opens = |keys: &Keys, time, recipient: &str| {
        let bytes = sealed(recipient, &mut &b"x"[..]);
        Sealed::read(Box::new(&bytes[..]), 4096).unwrap().open(&keys.identities(time)).is_ok()
    };
    let (backup, end) = (keys.clone(), card.monthly.destroyed);
    assert_eq!(card.recipient_at(end - 60 * DAY), (card.monthly.age.as_str(), end));
    assert_eq!(card.recipient_at(end - 40 * DAY).0, card.age, "an old card has a key that stays");
    keys.renew(wallet.public(), end - 1).unwrap();
    assert!(opens(&keys, end - 1, &card.monthly.age));
    let (_, _, newest) = keys.renew(wallet.public(), end).unwrap();
    assert!(!opens(&keys, end, &card.monthly.age) && !opens(&keys, now(), &card.monthly.age));
    assert!(opens(&keys, end, &card.age) && opens(&backup, end, &newest.age));
    let (lasting, _, monthly) = keys.renew(Wallet::generate().unwrap().public(), end).unwrap();
    assert!(!opens(&backup, end, &lasting) && !opens(&backup, end, &monthly.age), "a thief has lost them");
    assert!(opens(&keys, end, &card.age) && opens(&keys, end, &newest.age));
}

#[test]
fn a_card_chooses_only_the_host_of_its_box() {
    let is_box = |host: &str| BoxAddress::parse(&format!("{host}/.well-known/wizefs/box/{}", "a".repeat(64))).is_some();
    assert!(["http://127.0.0.1:80", "https://example.org", "http://[::1]:8"].into_iter().all(is_box));
    for host in ["", "a", "ftp://a", "http://a/v1/stop?", "http://a/b", "http://u@a", "http://a#", "http://a:99999"] {
        assert!(!is_box(host), "{host}");
    }
}

#[test]
fn an_endless_header_is_refused() {
    let endless = sealing::MAGIC.chain(&b"-> "[..]).chain(std::io::repeat(b'x'));
    assert!(Sealed::read(Box::new(endless), 4096).is_err());
}
