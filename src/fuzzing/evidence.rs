//! Targets for what an auditor checks. A changed input must not prove anything else than its seed.

use super::{Target, read};
use std::fs::{self, File};
use std::io::{Cursor, Write};
use std::ops::ControlFlow;
use std::path::Path;
use wizefs_datadir::text_file;
use wizefs_evidence::package;
use wizefs_evidence::package::{Outcome, Source};
use wizefs_evidence::proof_check::{self, Claim, Page, Trusted};
use wizefs_evidence::time_stamp::Roots;
use wizefs_ledger::{Policy, TxId};
use wizefs_web::Certificates;
use wizefs_zip::reader::strict;
use zip::CompressionMethod;
use zip::write::SimpleFileOptions;

fn trusted(samples: &Path, policy: &str) -> Trusted {
    let text = text_file::tidy(&read(samples, policy));
    let policy = Policy::of_key(text.trim()).unwrap_or_else(|| Policy::parse(&text).unwrap());

    let mut trusted = Trusted::new(policy.with_shards());
    trusted.roots.add(&read(samples, "ca.pem")).unwrap();
    trusted
}

/// The first byte of an input chooses the policy.
pub(super) fn proof(samples: &Path) -> Target {
    let files = [("stamped.proof", "ann.key"), ("stake.proof", "stake.policy"), ("shard.proof", "shard.policy")];
    let mut seeds: Vec<Vec<u8>> = Vec::new();
    let mut cases: Vec<(Trusted, TxId)> = Vec::new();
    for (number, (proof, policy)) in (0..).zip(files) {
        let proof = read(samples, proof);
        let trusted = trusted(samples, policy);
        let (proven, _) = proof_check::logged(&text_file::tidy(&proof), &trusted.policy, true).unwrap();
        seeds.push([vec![number], proof].concat());
        cases.push((trusted, proven.txid));
    }

    let unrelated = samples.join("ca.pem");
    Target::new(seeds, move |input| {
        let Some((number, bytes)) = input.split_first() else { return false };
        let (trusted, txid) = &cases[usize::from(*number) % cases.len()];
        let policy = &trusted.policy;
        let proof = &text_file::tidy(bytes);

        let claim = Claim { file: &unrelated, proof, state: None, slice: None, opening: None, policy };
        assert!(proof_check::verdict(&claim).is_err());
        let is_dated = proof_check::confirmations(proof, trusted).is_ok();

        match proof_check::logged(proof, policy, true) {
            Ok((proven, verified)) if verified.exit == 0 => {
                assert_eq!(proven.txid, *txid);
                is_dated
            }
            _ => Page::parse(proof).is_some(),
        }
    })
}

/// Time stamps, and the files with trusted certificates.
pub(super) fn time_stamp(samples: &Path) -> Target {
    let text = read(samples, "case/tagmanifest-sha256.txt");
    let reply = read(samples, "case/export.tsr");
    let roots = trusted(samples, "ann.key").roots;
    let original = proof_check::stamped(&text, &reply, &roots).unwrap();

    Target::new(vec![reply, read(samples, "ca.pem")], move |input| match proof_check::stamped(&text, input, &roots) {
        Ok(found) if found.trusted => {
            assert_eq!(found.time, original.time);
            assert_eq!(found.by, original.by);
            true
        }
        _ => Roots::to_pem(input).is_ok() & Certificates::parse(input, "the input").is_ok(),
    })
}

/// The first byte of an input chooses the file of the package that the rest replaces.
pub(super) fn package(samples: &Path) -> Target {
    let names = [package::LOG, package::TAG_MANIFEST, package::MANIFEST, package::FILES, "evidence/time/32.txt"];
    let folder = samples.join("case");
    let trusted = trusted(samples, "ann.key");
    let seeds = (0..).zip(names).map(|(number, name)| [vec![number], read(&folder, name)].concat()).collect();

    Target::new(seeds, move |input| {
        let Some((number, bytes)) = input.split_first() else { return false };
        let path = folder.join(names[usize::from(*number) % names.len()]);
        let original = fs::read(&path).unwrap();

        fs::write(&path, bytes).unwrap();
        let source = Source::open(&folder, &|| unreachable!("a folder has no passphrase")).unwrap();
        let is_valid = matches!(package::check(&source, &trusted, &|_| ()), Ok(Outcome::Valid(_)));
        fs::write(&path, &original).unwrap();

        assert_eq!(is_valid, bytes == original);
        is_valid
    })
}

/// The strict reader, which opens packages.
pub(super) fn zip(samples: &Path) -> Target {
    let mut archive = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, method, is_large) in
        [("a/b", CompressionMethod::Stored, false), ("ü", CompressionMethod::Deflated, true)]
    {
        archive.start_file(name, SimpleFileOptions::default().compression_method(method).large_file(is_large)).unwrap();
        archive.write_all(b"text, text, text").unwrap();
    }

    let path = samples.join("input.zip");
    Target::new(vec![archive.finish().unwrap().into_inner()], move |input| {
        fs::write(&path, input).unwrap();
        let Ok(listing) = strict::list(File::open(&path).unwrap()) else { return false };

        let mut is_valid = !listing.has_stray_bytes;
        for member in listing.members {
            assert!(!member.names.is_empty());
            let Some(content) = member.content else { return false };
            is_valid &= content.unpack_exactly(None, &mut |_| ControlFlow::Continue(())).is_ok();
            is_valid &= content.may_hide_member(None).is_ok();
        }
        is_valid
    })
}
