//! Replies that openssl makes, with the quirks of real authorities.

use super::*;
use std::process::Command;
use tempfile::TempDir;

const TEXT: &[u8] = b"three\nshort\nlines\n";
const NONCE: [u8; 8] = [0xff; 8];
const RSA: &str = "rsa:2048";
const P256: &str = "ec -pkeyopt ec_paramgen_curve:P-256";
const P384: &str = "ec -pkeyopt ec_paramgen_curve:P-384";

/// A root, an issuer that names no usage, and a signer.
struct Authority(TempDir);

impl Authority {
    fn new(key: &str) -> Authority {
        let authority = Authority(tempfile::tempdir().unwrap());
        std::fs::write(authority.0.path().join("query"), request(TEXT, Nonce::new(NONCE))).unwrap();
        authority.shell(&format!(
            "new() {{ openssl req -x509 -nodes -keyout $1.key -out $1.pem -subj /O=Tests/CN=$1 \"${{@:2}}\"; }}
            new root -newkey {P384}; new issuer -newkey {P256} -CA root.pem -CAkey root.key -sha512
            new signer -newkey {key} -CA issuer.pem -CAkey issuer.key -days 2 -addext basicConstraints=CA:FALSE \
                -addext extendedKeyUsage=critical,timeStamping
            cat root.pem issuer.pem > chain.pem"
        ));
        authority
    }

    fn shell(&self, script: &str) -> Vec<u8> {
        let ran = Command::new("bash").args(["-ec", script]).current_dir(self.0.path()).output().unwrap();
        assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
        ran.stdout
    }

    /// `settings` are lines for openssl. The last one of a name counts.
    fn reply(&self, settings: &str) -> Vec<u8> {
        self.shell(&format!(
            "printf '%s\n' [tsa] default_tsa=a [a] serial=serial signer_cert=signer.pem signer_key=signer.key certs=chain.pem \
                signer_digest=sha256 default_policy=1.2.3 digests=sha256,sha512,sha1 ess_cert_id_alg=sha256 {settings} > tsa.cnf
            openssl ts -reply -config tsa.cnf -queryfile query"
        ))
    }

    fn roots(&self) -> Roots {
        let mut roots = Roots::built_in();
        roots.add(&self.shell("cat root.pem")).unwrap();
        roots
    }
}

fn check(reply: &[u8], roots: &Roots) -> Result<()> {
    Stamp::parse(reply)?.check(TEXT, roots).map(drop)
}

#[test]
fn each_kind_of_key_and_hash_is_trusted_only_with_its_root() {
    for (key, hashes) in [(RSA, "sha256 sha384 sha512"), (P256, "sha256 sha384 sha512"), (P384, "sha256 sha384 sha512")]
    {
        let authority = Authority::new(key);
        for (hash, names) in hashes.split(' ').zip(["sha1", "sha256", "sha512"]) {
            let reply = authority.reply(&format!("signer_digest={hash} ess_cert_id_alg={names} ess_cert_id_chain=yes"));
            let stamp = Stamp::parse(&reply).unwrap();
            assert_eq!(check(&reply, &authority.roots()), Ok(()), "{key} {hash}");
            assert_eq!(stamp.authority().unwrap(), "signer");
            assert!(stamp.has_nonce(Nonce::new(NONCE)) && !stamp.has_nonce(Nonce::new([1; 8])));
            assert!(matches!(stamp.check(b"other", &authority.roots()), Err(Fault::Wrong(_))));
            // The stamp has its root in it.
            assert!(matches!(stamp.check(TEXT, &Roots::built_in()), Err(Fault::Unchecked(_))));
        }
    }
}

#[test]
fn an_algorithm_that_is_weak_or_unknown_confirms_nothing() {
    for (key, settings) in [("rsa:1024", ""), (RSA, "signer_digest=sha1")] {
        let authority = Authority::new(key);
        assert_eq!(check(&authority.reply(settings), &authority.roots()), Err(UNKNOWN_ALGORITHM), "{key} {settings}");
    }
}

#[test]
fn the_imprint_may_be_any_sha2_and_the_certificate_must_be_there() {
    let authority = Authority::new(P256);
    let asked = |flags: &str| {
        authority.shell(&format!("printf 'three\nshort\nlines\n' | openssl ts -query {flags} > query"));
        check(&authority.reply(""), &authority.roots())
    };
    assert_eq!(asked("-sha512 -cert"), Ok(()));
    assert_eq!(asked("-sha1 -cert"), Err(UNKNOWN_ALGORITHM));
    assert_eq!(asked("-sha256"), Err(Fault::Wrong("lacks the certificate of its signer")));
    assert_eq!(asked("-sha384 -cert"), Err(Fault::Wrong("was refused by the authority")));
    assert_eq!(
        refusal(&authority.reply("")).unwrap(),
        r#"status 2, "Message digest algorithm is not supported.", badAlg"#
    );
}

#[test]
fn the_time_includes_the_accuracy_and_is_rounded_up() {
    let authority = Authority::new(P256);
    let reply = authority.reply("clock_precision_digits=6 accuracy=secs:30,millisecs:999,microsecs:1");
    let stamp = Stamp::parse(&reply).unwrap();
    assert_eq!(stamp.accuracy, SignedDuration::from_micros(30_999_001));
    let rounding = stamp.time().duration_since(stamp.made + stamp.accuracy);
    assert!(stamp.time().subsec_nanosecond() == 0 && !rounding.is_negative() && rounding.as_secs() == 0);
    let time = |text: &str| Element::parse(&[&[0x18, text.len() as u8], text.as_bytes()].concat())?.time();
    assert_eq!(time("20250324111747.25Z"), Ok("2025-03-24T11:17:47.25Z".parse().unwrap()));
    for wrong in ["20250324111747", "202503241117Z", "20251324111747Z", "20250324111747.Z"] {
        assert_eq!(time(wrong), Err(MALFORMED), "{wrong}");
    }
}

#[test]
fn certificates_are_judged_at_the_time_of_the_stamp() {
    let authority = Authority::new(P256);
    let reply = authority.reply("");
    let stamp = Stamp::parse(&reply).unwrap();
    let after = |hours| {
        let time = stamp.made + SignedDuration::from_hours(hours);
        path::root_of(&stamp.certificate().unwrap(), &stamp.certificates, &authority.roots(), time.as_second())
            .map(drop)
    };
    let invalid = Err(Fault::Unchecked("has a certificate that was not valid at its time"));
    assert_eq!([-1, 47, 49].map(after), [invalid, Ok(()), invalid]);
}

#[test]
fn a_reply_with_any_byte_changed_or_cut_never_confirms_another_time_or_name() {
    let authority = Authority::new(P256);
    let (reply, roots) = (authority.reply("accuracy=secs:1"), authority.roots());
    let said = |reply: &[u8]| {
        let stamp = Stamp::parse(reply).ok().filter(|stamp| stamp.check(TEXT, &roots).is_ok())?;
        Some((stamp.time(), stamp.authority()))
    };
    let genuine = said(&reply).unwrap();
    for at in 0..reply.len() {
        let mut edited = reply.clone();
        edited[at] ^= 1 << (at % 8);
        assert!(said(&edited).is_none_or(|said| said == genuine), "byte {at}");
        assert_eq!(said(&reply[..at]), None);
    }
}

#[test]
fn roots_are_read_as_people_save_them() {
    let authority = Authority::new(P256);
    let (reply, pem) = (authority.reply(""), String::from_utf8(authority.shell("cat root.pem")).unwrap());
    let mailed = format!("\u{feff}Our root:\r\n\r\n{}", pem.replace('\n', " \r\n"));
    let utf16: Vec<u8> = mailed.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for saved in [mailed.as_bytes(), &utf16, &authority.shell("openssl x509 -in root.pem -outform der")] {
        let mut roots = Roots::built_in();
        roots.add(saved).unwrap();
        assert_eq!((check(&reply, &roots), Roots::to_pem(saved)), (Ok(()), Ok(pem.clone())));
    }
    for wrong in [&b""[..], b"<html>", &authority.shell("cat root.key"), &authority.shell("sed 3d root.pem"), &reply] {
        assert!(Roots::built_in().add(wrong).is_err());
    }
}

#[test]
fn an_issuer_for_web_servers_is_refused_only_under_a_public_root() {
    let authority = Authority::new(P256);
    authority.shell(
        "openssl req -x509 -key issuer.key -subj /O=Tests/CN=issuer -CA root.pem -CAkey root.key -addext extendedKeyUsage=serverAuth >chain.pem",
    );
    let reply = authority.reply("");
    let mut roots = authority.roots();
    assert_eq!(check(&reply, &roots), Ok(()));

    roots.0.last_mut().unwrap().is_built_in = true;
    assert_eq!(check(&reply, &roots), Err(Fault::Unchecked("has a certificate from an issuer that may not issue it")));
}
