//! The curl lines from the description of the predecessor, exactly as they were written.

use crate::rest::Service;
use crate::root::TestRoot;
use std::path::Path;
use std::process::Command;

/// From its chapter on the REST API. `/PATH` stands for the folder in which the test keeps its files.
const CREATE: &str = r#"curl -X POST localhost:13000/buckets -d '{"data":{"origin":"ORIGIN"}}'"#;
const DELETE: &str = "curl -X DELETE localhost:13000/buckets/ORIGIN";
const MOUNT: &str = "curl -X POST localhost:13000/buckets/ORIGIN/mount";
const UNMOUNT: &str = "curl -X POST localhost:13000/buckets/ORIGIN/unmount";
const PUT: &str = r#"curl -F "filename=@/PATH/FILE" -X POST localhost:13000/buckets/ORIGIN/putfile"#;
const GET: &str = "curl -X GET localhost:13000/buckets/ORIGIN/files/FILE --output /PATH/FILE";
const REMOVE: &str = "curl -X DELETE localhost:13000/buckets/ORIGIN/files/FILE";

/// Run a line. Other programs may use the ports that it names, so curl connects to these addresses instead. What it sends is the
/// same.
pub(crate) fn curl(home: &Path, addresses: &[(u16, &str)], line: &str) -> String {
    let elsewhere = addresses.iter().map(|(port, address)| format!("connect-to = \"localhost:{port}:{address}\"\n"));
    let elsewhere = elsewhere.collect::<String>();
    std::fs::write(home.join(".curlrc"), format!("silent\nshow-error\n{elsewhere}")).unwrap();
    let output = Command::new("sh").args(["-c", line]).env("HOME", home).env_remove("CURL_HOME").output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn run(rest: &Service, line: &str) -> String {
    let home = rest.root.outside();
    curl(home, &[(13_000, &rest.address)], &line.replace("/PATH", home.to_str().unwrap()))
}

#[test]
fn the_lines_of_the_original_description_work_as_written() {
    let root = or_skip!(TestRoot::with_fuse());
    let rest = Service::start(root);
    let check = |line: &str, text: &str| {
        let expect =
            format!("{{\"success\":true,\"message\":\"{text}\",\"bucket\":{{\"data\":{{\"origin\":\"ORIGIN\"}}}}}}\n");
        assert_eq!(run(&rest, line), expect, "{line}");
    };
    let file = rest.root.outside().join("FILE");
    let content: Vec<u8> = (0..3_000_000_u32).map(|i| (i % 253) as u8).collect();
    check(CREATE, "Bucket was created!");
    check(MOUNT, "Bucket was mounted!");
    std::fs::write(&file, &content).unwrap();
    check(PUT, "File FILE was upload to Bucket!");
    assert!(std::fs::read(rest.root.mnt("ORIGIN", "FILE")).unwrap() == content);
    std::fs::remove_file(&file).unwrap();
    assert_eq!(run(&rest, GET), "");
    assert!(std::fs::read(&file).unwrap() == content);
    check(REMOVE, "File FILE was removed from Bucket!");
    check(UNMOUNT, "Bucket was unmounted!");
    check(DELETE, "Bucket was deleted!");
    let refused = run(&rest, DELETE);
    assert!(refused.contains("\"status\":404,\"exitcode\":6"), "{refused}");
}
