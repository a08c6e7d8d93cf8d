//! `wizefs follow`: a checked copy of a site, from wizefs or from any web server.

use crate::root::TestRoot;
use crate::sites::{Sites, write};
use rcgen::{CertificateParams, KeyPair};
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::{Arc, Mutex};

/// What a web server has at a path.
#[derive(Clone)]
enum Reply {
    File(Vec<u8>),
    /// Bytes without an end.
    Endless,
    /// Another address.
    Elsewhere(String),
}

type Replies = Arc<Mutex<BTreeMap<String, Reply>>>;

/// A plain web server with a copy of a folder, which a test changes.
pub(crate) struct Server {
    pub(crate) address: String,
    replies: Replies,
}

impl Server {
    pub(crate) fn start(folder: &Path) -> Server {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = format!("http://mirror.localhost:{}/", listener.local_addr().unwrap().port());
        let server = Server { address, replies: Replies::default() };
        server.copy(folder);
        let replies = Arc::clone(&server.replies);
        // It ends with the process of the tests.
        std::thread::spawn(move || listener.incoming().flatten().for_each(|stream| drop(answer(stream, &replies))));
        server
    }

    /// Serve the files of a folder as they are now.
    pub(crate) fn copy(&self, folder: &Path) {
        let mut replies = self.replies.lock().unwrap();
        replies.clear();
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let name = path.file_name().unwrap().to_str().unwrap().to_owned();
            replies.insert(format!("/{name}"), Reply::File(fs::read(path).unwrap()));
        }
    }

    fn set(&self, name: &str, reply: Reply) {
        self.replies.lock().unwrap().insert(format!("/{name}"), reply);
    }

    fn file(&self, name: &str) -> Vec<u8> {
        match self.replies.lock().unwrap().get(&format!("/{name}")) {
            Some(Reply::File(bytes)) => bytes.clone(),
            _ => panic!("no file {name}"),
        }
    }
}

fn answer(mut stream: TcpStream, replies: &Replies) -> std::io::Result<()> {
    let mut lines = BufReader::new(stream.try_clone()?).lines();
    let first = lines.next().unwrap_or_else(|| Ok(String::new()))?;
    while lines.next().transpose()?.is_some_and(|line| !line.is_empty()) {}
    let path = first.split(' ').nth(1).unwrap_or_default();
    let reply = replies.lock().unwrap().get(path).cloned();
    match reply {
        None => stream.write_all(b"HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"),
        Some(Reply::File(bytes)) => {
            let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", bytes.len());
            stream.write_all(&[head.as_bytes(), &bytes].concat())
        }
        Some(Reply::Elsewhere(to)) => {
            let head =
                format!("HTTP/1.1 302 Found\r\nLocation: {to}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
            stream.write_all(head.as_bytes())
        }
        Some(Reply::Endless) => {
            stream.write_all(b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n")?;
            loop {
                stream.write_all(&[b'x'; 65_536])?;
            }
        }
    }
}

/// Files and notes of the copy.
fn state(reader: &TestRoot) -> (String, String) {
    let note = fs::read_to_string(reader.path("buckets/copy/wizefs.conf")).unwrap();
    (reader.run("list copy --json").expect(0).stdout, note)
}

#[test]
fn a_second_root_keeps_a_checked_copy() {
    let root = TestRoot::new();
    let site = root.outside().join("site");
    write(&site, &[("index.html", "one"), ("style.css", "p{}"), ("docs/two words.html", "two")]);
    let sites = Sites::start(root, "--name example.org");
    sites.root().run("publish ./site blog").expect(0);
    let url = format!("http://blog.{}/", sites.open.replace("127.0.0.1", "localhost"));
    let reader = TestRoot::new();
    let first = reader.run(&format!("follow {url} copy --json")).expect(0).json();
    assert_eq!((&first["files"], &first["stored"]), (&3.into(), &3.into()), "{first}");
    reader.run("verify copy").expect(0);
    assert_eq!(reader.run_args(&["get", "docs/two words.html", "copy", "-"]).expect(0).stdout, "two");
    // The copy proves what the site said, and when.
    let checked = reader.run("get SHA256SUMS copy").expect(0);
    drop(checked);
    for name in ["SHA256SUMS.proof", "SHA256SUMS.proof.state", "SHA256SUMS.key"] {
        reader.run(&format!("get {name} copy")).expect(0);
    }
    let proven = "verify SHA256SUMS --proof SHA256SUMS.proof --policy SHA256SUMS.key --json";
    assert_eq!(reader.run(proven).expect(0).json()["txid"], first["txid"]);

    let before = state(&reader);
    let again = reader.run("follow --json").expect(0).json();
    assert_eq!(again["sites"][0]["stored"], 0, "{again}");
    assert_eq!(state(&reader), before);
    write(&site, &[("index.html", "new")]);
    fs::remove_file(site.join("style.css")).unwrap();
    sites.root().run("publish ./site blog").expect(0);
    let later = reader.run("follow --json").expect(0).json();
    assert_eq!((&later["sites"][0]["stored"], &later["sites"][0]["removed"]), (&1.into(), &1.into()), "{later}");
    assert_eq!(reader.run("get index.html copy -").expect(0).stdout, "new");
    // A copy is not published over, and a bucket of the user is not a copy.
    assert_eq!(reader.run(&format!("publish {} copy --json", site.display())).error().0, 6);
    reader.run("create mine").expect(0);
    assert_eq!(reader.run(&format!("follow {url} mine --json")).error().0, 6);
    // The node of the copy serves it, and leads to the neighbours of the original.
    write(&sites.root().outside().join("other"), &[("index.html", "other")]);
    sites.root().run("publish ./other other").expect(0);
    let mirror = Sites::start(reader, "");
    let (status, to) = mirror.leads("copy.localhost", "/~other/x");
    assert_eq!((status, to), (302, url.replace("blog", "other") + "x"));
}

#[test]
fn sums_that_came_from_outside_get_a_warning() {
    let writer = or_skip!(TestRoot::with_fuse());
    let reader = TestRoot::new();
    write(&writer.outside().join("site"), &[("index.html", "mine")]);
    writer.run("publish ./site blog").expect(0);
    let kept = writer.path("buckets/blog/data");
    let server = Server::start(&kept);
    let follow = format!("follow {} copy", server.address);
    let said = reader.run(&follow).expect(0).stderr;
    assert!(said.contains("by the owner's clock") && !said.contains("outside wizefs"), "{said}");
    writer.shell(
        "(cd root/buckets/blog/data; echo theirs >index.html; sha256sum index.html >SHA256SUMS)
        mkdir m; wizefs mount blog m; chmod 600 m/SHA256SUMS; wizefs sync
        wizefs proof blog/SHA256SUMS --state -o SHA256SUMS.proof
        cp SHA256SUMS.proof* root/buckets/blog/data",
    );
    server.copy(&kept);
    let said = reader.run(&format!("{follow} --quiet")).expect(0).stderr;
    assert!(said.contains("SHA256SUMS came from outside wizefs"), "{said}");
}

#[test]
fn what_is_wrong_is_refused_and_the_copy_stays() {
    let writer = TestRoot::new();
    let site = writer.outside().join("site");
    write(&site, &[("index.html", "first version"), ("a.css", "p{}")]);
    writer.run("publish ./site blog").expect(0);
    let kept = writer.path("buckets/blog/data");
    let server = Server::start(&kept);
    let old = writer.outside().join("old");
    fs::create_dir(&old).unwrap();
    for entry in fs::read_dir(&kept).unwrap().flatten().filter(|entry| entry.path().is_file()) {
        fs::copy(entry.path(), old.join(entry.file_name())).unwrap();
    }
    let reader = TestRoot::new();
    let follow = format!("follow {} copy --json", server.address);
    reader.run(&follow).expect(0);

    write(&site, &[("index.html", "second version")]);
    writer.run("publish ./site blog").expect(0);
    server.copy(&kept);
    let before = state(&reader);
    let refuse = |what: &str, expect: i64| {
        let ran = reader.run(&follow);
        assert_eq!(ran.error().0, expect, "{what}: {ran:?}");
        assert_eq!(state(&reader), before, "{what}");
        server.copy(&kept);
    };
    let flipped = |name: &str, at: usize| {
        let mut bytes = server.file(name);
        bytes[at] ^= 1;
        server.set(name, Reply::File(bytes));
    };
    flipped("index.html", 3);
    refuse("a flipped byte in a page", 26);
    flipped("SHA256SUMS", 70);
    refuse("a flipped byte in the sums", 26);
    flipped("SHA256SUMS.proof", 60);
    refuse("a flipped byte in the proof", 26);
    server.replies.lock().unwrap().remove("/index.html");
    refuse("a missing page", 26);
    server.set("SHA256SUMS", Reply::Endless);
    refuse("an endless list", 1);
    server.set("index.html", Reply::Elsewhere("http://elsewhere.localhost:1/".to_owned()));
    refuse("a redirect to another host", 1);

    // The same site with another log.
    let other = TestRoot::new();
    other.run(&format!("publish {} blog", site.display())).expect(0);
    server.copy(&other.path("buckets/blog/data"));
    refuse("another key", 27);

    reader.run(&follow).expect(0);
    assert_eq!(reader.run("get index.html copy -").expect(0).stdout, "second version");
    let before = state(&reader);
    server.copy(&old);
    assert_eq!(reader.run(&follow).error().0, 26, "an older version");
    assert_eq!(state(&reader), before);

    // A key that the owner gave counts from the beginning.
    let key = fs::read_to_string(other.path("buckets/blog/data/SHA256SUMS.key")).unwrap();
    let with_key = ["follow", &server.address, "second", "--key", key.trim(), "--json"];
    assert_eq!(reader.run_args(&with_key).error().0, 27);
    assert!(!reader.path("buckets/second").exists());
}

#[test]
fn a_site_behind_https_is_followed_if_this_machine_trusts_its_certificate() {
    let root = TestRoot::new();
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::new(vec!["blog.localhost".to_owned()]).unwrap().self_signed(&key).unwrap();
    let folder = root.path("tls");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("cert.pem"), certificate.pem()).unwrap();
    fs::write(folder.join("key.pem"), key.serialize_pem()).unwrap();
    fs::set_permissions(folder.join("key.pem"), fs::Permissions::from_mode(0o600)).unwrap();
    write(&root.outside().join("site"), &[("index.html", "secure")]);
    let url = root.run("publish ./site blog --listen 127.0.0.1:0 --tls --json").expect(0).json()["url"].clone();
    let url = url.as_str().unwrap();
    assert!(url.starts_with("https://blog.localhost:"), "{url}");
    let reader = TestRoot::new();
    let follow = |trusted: &Path| {
        let mut command = reader.command(&["follow", url, "--json"]);
        crate::root::finish(command.env("SSL_CERT_FILE", trusted).spawn().unwrap())
    };
    let other = CertificateParams::new(vec!["blog.localhost".to_owned()]).unwrap();
    let other = other.self_signed(&KeyPair::generate().unwrap()).unwrap();
    fs::write(reader.outside().join("other.pem"), other.pem()).unwrap();
    assert_eq!(follow(&reader.outside().join("other.pem")).error().0, 60);
    follow(&folder.join("cert.pem")).expect(0);
    assert_eq!(reader.run("get index.html blog -").expect(0).stdout, "secure");
}

#[test]
fn a_copy_keeps_what_the_site_said_before_and_its_proof() {
    let sites = Sites::start(TestRoot::new(), "");
    let url = format!("http://blog.{}/", sites.open.replace("127.0.0.1", "localhost"));
    sites.root().shell(&format!(
        "say() {{ echo $1 > site/index.html; wizefs publish ./site blog; }}; mkdir site; reader='wizefs --root reader'
        say one; $reader follow {url} 2> said; grep \"$(wizefs key 2>&1 > key | grep -o '\\( [0-9a-f]\\{{4\\}}\\)\\{{6\\}}')\" said
        first=$($reader log blog --json -n 1 | grep -o '\"txid\":\"[0-9a-f]*' | cut -d'\"' -f4)
        $reader bucket versions blog off --yes; say two; $reader follow {url} --keep; say three; $reader follow
        $reader restore blog --at $first --to then; grep one then/index.html; (cd then; sha256sum -c SHA256SUMS)
        wizefs verify then/SHA256SUMS --proof then/SHA256SUMS.proof --policy key
        test $($reader versions blog/index.html --json | grep -c '\"kept\":true') = 3"
    ));
}
