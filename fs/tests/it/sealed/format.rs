//! What Rust stored is read by the second implementation of the format, and the other way round.

use super::driver::Driver;
use crate::driver::SECRET;
use rustix::fs::XattrFlags;
use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::path::Path;
use std::process::Command;
use wizefs_fs::BucketPath;

/// Run `encrypted_format.py`, and return what it prints.
fn python(arguments: &[&OsStr]) -> String {
    let program = Path::new("tests/it/encrypted_format.py");
    let ran = Command::new("python3").arg(program).args(arguments).output().unwrap();
    assert!(ran.status.success(), "{}", String::from_utf8_lossy(&ran.stderr));
    String::from_utf8(ran.stdout).unwrap()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Contents of all sizes around records and requests.
fn contents() -> BTreeMap<String, Vec<u8>> {
    let sizes = [0, 1, 4039, 4040, 4041, 4096, 8080, 8081, 300_000];
    let content = |size: usize| (0..size).map(|at| (at * 31 % 251) as u8).collect();
    sizes.into_iter().map(|size| (format!("file of {size}"), content(size))).collect()
}

#[test]
fn the_second_implementation_reads_what_rust_stored() {
    let driver = Driver::new();
    let long = "ї".repeat(127);
    driver.mkdir("folder").unwrap();
    driver.mkdir(&format!("folder/{long}")).unwrap();
    let mut expected = BTreeMap::new();
    for (number, (name, content)) in (0..).zip(contents()) {
        let path = if number % 2 == 0 { name } else { format!("folder/{long}/{name}") };
        driver.write(&path, b"").unwrap();
        // In pieces, so that records are written more than once.
        let fh = driver.open_file(&path, libc::O_RDWR).unwrap();
        for (piece, at) in content.chunks(1000).zip((0..).step_by(1000)) {
            driver.write_fh(fh, at, piece);
        }
        driver.close(fh);
        expected.insert(hex(path.as_bytes()), content);
    }
    driver.symlink("folder/link", "../somewhere else").unwrap();
    let attribute = driver.lookup("folder").map(|_| driver.lookup("file of 0").unwrap().ino).unwrap();
    let set = driver.vfs.setxattr(attribute, OsStr::new("user.comment"), b"ends with zeros\0\0", XattrFlags::empty());
    let has_attributes = set.is_ok();
    driver.sync();
    let shown = python(&["open".as_ref(), hex(&SECRET).as_ref(), driver.backing("").as_ref()]);
    let (mut files, mut others) = (0, Vec::new());
    for line in shown.lines() {
        // Enough of a reader for what the program prints.
        let field = |name: &str| {
            let rest = line.split_once(&format!("\"{name}\": "))?.1;
            Some(rest.trim_start_matches('"').split(['"', ',', '}']).next()?.to_owned())
        };
        let path = field("path").unwrap();
        if field("kind").unwrap() != "file" {
            others.push((path, field("target")));
            continue;
        }
        let content = &expected[&path];
        let sha256 = hex(&<sha2::Sha256 as sha2::Digest>::digest(content));
        assert_eq!((field("size"), field("sha256")), (Some(content.len().to_string()), Some(sha256)), "{line}");
        let has_comment = line.contains(&format!("\"user.comment\": \"{}\"", hex(b"ends with zeros\0\0")));
        assert_eq!(has_comment, has_attributes && content.is_empty(), "{line}");
        files += 1;
    }
    assert_eq!(files, expected.len());
    others.sort();
    let mut wanted = vec![
        (hex(b"folder"), None),
        (hex(format!("folder/{long}").as_bytes()), None),
        (hex(b"folder/link"), Some(hex(b"../somewhere else"))),
    ];
    wanted.sort();
    assert_eq!(others, wanted);
}

#[test]
fn rust_reads_what_the_second_implementation_stored() {
    let (plain, contents) = (tempfile::tempdir().unwrap(), contents());
    let long = "x".repeat(255);
    fs::create_dir(plain.path().join("folder")).unwrap();
    for (name, content) in &contents {
        fs::write(plain.path().join("folder").join(name), content).unwrap();
    }
    fs::write(plain.path().join(&long), "a long name").unwrap();
    std::os::unix::fs::symlink("folder", plain.path().join("link")).unwrap();
    let driver = Driver::on(|backing| {
        python(&["seal".as_ref(), hex(&SECRET).as_ref(), plain.path().as_ref(), backing.as_ref()]);
    });
    // It did not come through wizefs, so its owner accepts it first.
    let accept = |path: &str| assert!(driver.bucket.accept(&BucketPath::new(path).unwrap()).is_ok(), "{path}");
    ["folder", "link", &long].into_iter().for_each(accept);
    contents.keys().for_each(|name| accept(&format!("folder/{name}")));
    assert_eq!(driver.names(), ["folder", "link", &long]);
    assert_eq!(driver.stored(&long), b"a long name");
    for (name, content) in &contents {
        assert_eq!(&driver.stored(&format!("folder/{name}")), content, "{name}");
    }
    let link = driver.lookup("link").unwrap();
    assert_eq!((driver.vfs.readlink(link.ino).unwrap(), link.stat.size), (b"folder".to_vec(), 6));
}

#[test]
fn both_implementations_make_the_same_vectors() {
    let committed = Path::new("testdata/sealed.txt");
    assert_eq!(python(&["vectors".as_ref()]), fs::read_to_string(committed).unwrap());
}
