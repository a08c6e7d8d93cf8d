//! `wizefs publish`, and published sites as browsers get them.

use crate::disk_full::disk;
use crate::rest::Service;
use crate::root::{Ran, TestRoot, finish};
use std::fs;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

const VISIT: &str = "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document\r\n";

/// Write files below a folder.
pub(crate) fn write(folder: &Path, files: &[(&str, &str)]) {
    for (path, text) in files {
        let path = folder.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

/// A node for browsers on this machine and for strangers.
pub(crate) struct Sites {
    pub(crate) rest: Service,
    /// Where strangers get sites.
    pub(crate) open: String,
}

impl Sites {
    pub(crate) fn start(root: TestRoot, flags: &str) -> Sites {
        let rest = Service::start_with(root, &format!("--site-listen 127.0.0.1:0 {flags}"));
        let open = rest.root.run("status --json").expect(0).json()["node"]["sites"].as_str().unwrap().to_owned();
        Sites { rest, open }
    }

    pub(crate) fn root(&self) -> &TestRoot {
        &self.rest.root
    }

    /// Ask the port for strangers: status, head in lower case, and body.
    pub(crate) fn get(&self, host: &str, path: &str, head: &str) -> (u16, String, String) {
        get(&self.open, host, path, head)
    }

    /// Status, and where the reply leads.
    pub(crate) fn leads(&self, host: &str, path: &str) -> (u16, String) {
        let (status, head, _) = self.get(host, path, "");
        (status, field(&head, "location"))
    }
}

/// The value of a field in a head.
fn field(head: &str, name: &str) -> String {
    let found = head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    found.unwrap_or_default().to_owned()
}

fn get(address: &str, host: &str, path: &str, head: &str) -> (u16, String, String) {
    let mut stream = TcpStream::connect(address).unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: {host}\r\n{head}Connection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut reply = Vec::new();
    stream.read_to_end(&mut reply).unwrap();
    let reply = String::from_utf8_lossy(&reply);
    let (head, body) = reply.split_once("\r\n\r\n").unwrap();
    (head.split(' ').nth(1).unwrap().parse().unwrap(), head.to_owned(), body.to_owned())
}

fn sha256sum(folder: &Path) -> Ran {
    let mut check = Command::new("sha256sum");
    check.args(["-c", "--quiet", "--strict", "SHA256SUMS"]).current_dir(folder).env("LC_ALL", "C.UTF-8");
    finish(check.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
}

#[test]
fn a_folder_becomes_a_site_that_anybody_can_check() {
    let root = TestRoot::new();
    let public = root.outside().join("public");
    write(
        &public,
        &[("index.html", "<h1>one</h1>"), ("about.html", "about"), ("a/b.css", "p{}"), (".git/config", "x")],
    );
    let first = root.run("publish ./public blog --listen 127.0.0.1:0 --json").expect(0).json();
    assert_eq!((&first["files"], &first["stored"], &first["removed"]), (&3.into(), &3.into(), &0.into()), "{first}");
    let url = first["url"].as_str().unwrap();
    let address = url.trim_start_matches("http://blog.").trim_end_matches('/').replace("localhost", "127.0.0.1");
    let host = url.trim_start_matches("http://").trim_end_matches('/');
    assert_eq!(get(&address, host, "/", "").2, "<h1>one</h1>");
    assert_eq!(get(&address, host, "/v1/status", "").0, 404, "a site has no API");
    assert_eq!(get(&address, &address, "/v1/status", "").0, 200);
    assert_eq!(get(&address, host, "/.git/config", "").0, 404);

    let kept = root.path("buckets/blog/data");
    assert!(!kept.join(".git").exists());
    sha256sum(&kept).expect(0);
    let proof = ["verify", "SHA256SUMS", "--proof", "SHA256SUMS.proof", "--policy", "SHA256SUMS.key"];
    let verify = |folder: &Path| finish(root.command(&proof).current_dir(folder).spawn().unwrap());
    verify(&kept).expect(0);

    let again = root.run("publish ./public blog --json").expect(0).json();
    assert_eq!((&again["txid"], &again["stored"]), (&first["txid"], &0.into()), "nothing has changed");
    // A file becomes a folder, and a folder a file.
    fs::remove_file(public.join("about.html")).unwrap();
    fs::remove_dir_all(public.join("a")).unwrap();
    write(&public, &[("index.html", "<h1>two</h1>"), ("about.html/index.html", "new"), ("a", "file")]);
    let would = root.run("publish ./public blog --dry-run").expect(0).stdout;
    let expect = "would store a\nwould store about.html/index.html\nwould store index.html\nwould remove a/b.css\nwould remove about.html\n";
    assert_eq!(would, expect);
    let changed = root.run("publish ./public blog --json").expect(0).json();
    assert_eq!((&changed["stored"], &changed["removed"]), (&3.into(), &2.into()), "{changed}");
    assert_ne!(changed["txid"], first["txid"]);
    assert_eq!(get(&address, host, "/", "").2, "<h1>two</h1>");
    assert_eq!(get(&address, host, "/a", "").2, "file");
    sha256sum(&kept).expect(0);
    verify(&kept).expect(0);
    root.run("verify blog").expect(0);

    root.run("publish blog --stop").expect(0);
    assert_eq!(get(&address, host, "/", "").0, 404);
    root.run("publish ./public blog").expect(0);
    assert_eq!(get(&address, host, "/", "").0, 200);
    root.run("delete blog").expect(0);
    root.run("create blog").expect(0);
    assert_eq!(get(&address, host, "/", "").0, 404, "a new bucket of this name is not a site");
}

#[test]
fn pages_are_found_as_on_github() {
    let root = TestRoot::new();
    let files = [
        ("index.html", "home"),
        ("about.html", "about"),
        ("docs/index.html", "docs"),
        ("both.html", "file"),
        ("both/index.html", "folder"),
        ("empty/x.css", "p{}"),
        ("two words.html", "words"),
        ("back\\slash", "slash"),
        ("100%.txt", "percent"),
        ("gr\u{fc}n.html", "nfc"),
        ("bla\u{75}\u{308}.html", "nfd"),
        ("404.html", "nothing here"),
        (
            "_redirects",
            "\u{feff}/old /about\r/blog/* /docs/:splat 302\r\n/app/* /about.html 200\r/gone /about.html 410\nodd",
        ),
    ];
    write(&root.outside().join("site"), &files);
    write(&root.outside().join("other"), &[("index.html", "other")]);
    let sites = Sites::start(root, "--name example.org");
    let published = sites.root().run("publish ./site blog").expect(0);
    assert!(published.stderr.contains("these lines of _redirects have no effect: 5"), "{published:?}");
    sites.root().run("publish ./other other").expect(0);
    sha256sum(&sites.root().path("buckets/blog/data")).expect(0);
    let host = "blog.localhost:1";
    for (path, status, body) in [
        ("/", 200, "home"),
        ("/about", 200, "about"),
        ("/about.html", 200, "about"),
        ("/about/", 404, "nothing here"),
        ("/docs/", 200, "docs"),
        ("/both", 200, "file"),
        ("/both/", 200, "folder"),
        ("/empty", 404, "nothing here"),
        ("/two%20words", 200, "words"),
        ("/back%5Cslash", 200, "slash"),
        ("/100%25.txt", 200, "percent"),
        ("/gr%C3%BCn", 200, "nfc"),
        ("/gru%CC%88n", 200, "nfc"),
        ("/bla%C3%BC", 200, "nfd"),
        ("/docs%2Findex.html", 200, "docs"),
        ("/../../wallets/default", 404, "nothing here"),
        ("/%2e%2e/%2e%2e/wallets/default", 404, "nothing here"),
        ("//about", 404, "nothing here"),
        ("/app/any/thing", 200, "about"),
        ("/gone", 410, "about"),
        ("/nothing", 404, "nothing here"),
    ] {
        let (found, _, text) = sites.get(host, path, "");
        assert_eq!((found, text.as_str()), (status, body), "{path}");
    }
    assert_eq!(sites.leads(host, "/docs?q=1"), (301, "/docs/?q=1".to_owned()));
    assert_eq!(sites.leads(host, "/old"), (301, "/about".to_owned()));
    assert_eq!(sites.leads(host, "/blog/a"), (302, "/docs/a".to_owned()));
    assert_eq!(sites.leads(host, "/~other/x?y"), (302, "//other.localhost:1/x?y".to_owned()));
    assert_eq!(sites.leads("blog.example.org", "/~other"), (302, "//other.example.org/".to_owned()));
    assert_eq!(sites.get(host, "/~nobody/", "").0, 404);
    // What GET for files has, sites have too.
    let (_, head, _) = sites.get(host, "/about", "");
    let tag = field(&head, "etag");
    assert_eq!(sites.get(host, "/about", &format!("If-None-Match: {tag}\r\n")).0, 304);
    let (status, head, part) = sites.get(host, "/about", "Range: bytes=1-2\r\n");
    assert_eq!((status, part.as_str(), field(&head, "content-range").as_str()), (206, "bo", "bytes 1-2/5"));
}

#[test]
fn strangers_get_sites_and_nothing_else() {
    let root = TestRoot::new();
    write(&root.outside().join("site"), &[("index.html", "home"), ("script.js", "1")]);
    let token = root.outside().join("token");
    let sites = Sites::start(root, &format!("--token-file {}", token.display()));
    sites.root().run("publish ./site blog").expect(0);
    sites.root().run("create private").expect(0);
    let host = "blog.localhost";
    for path in [
        "/v1/status",
        "/v1/buckets",
        "/openapi.json",
        "/ui/",
        "/healthz",
        "/metrics",
        "/log/checkpoint",
        "/dav/",
        "/buckets",
    ] {
        for host in [host, "localhost", "127.0.0.1", "private.localhost", "a.blog.localhost", "evil.example"] {
            assert_eq!(sites.get(host, path, "").0, 404, "{host}{path}");
        }
    }
    let (status, head, body) = sites.get(host, "/", "");
    assert_eq!((status, body.as_str()), (200, "home"));
    for name in
        ["content-security-policy", "referrer-policy", "cross-origin-opener-policy", "cross-origin-resource-policy"]
    {
        assert!(!field(&head, name).is_empty(), "{name}: {head}");
    }
    assert!(!head.contains("wizefs-") && !head.contains("content-disposition"), "{head}");
    // Other sites may link to this one, and do nothing else with it.
    assert_eq!(sites.get(host, "/", VISIT).0, 200);
    for head in [
        "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: no-cors\r\nSec-Fetch-Dest: script\r\n",
        "Sec-Fetch-Site: same-site\r\nSec-Fetch-Mode: cors\r\nSec-Fetch-Dest: empty\r\n",
        "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: iframe\r\n",
        "Service-Worker: script\r\n",
    ] {
        assert_eq!(sites.get(host, "/script.js", head).0, 403, "{head}");
    }
    let site = format!("Host: {host}\r\n");
    assert_eq!(sites.rest.ask("GET", "/", &site, "").0, 401, "on the port of REST, a site needs the token too");
    let bearer = format!("{site}Authorization: Bearer {}\r\n", fs::read_to_string(&token).unwrap().trim());
    assert_eq!(sites.rest.ask("GET", "/", &bearer, ""), (200, "home".to_owned()));
    for method in ["POST", "PUT", "DELETE", "OPTIONS", "PROPFIND"] {
        assert_eq!(sites.rest.ask(method, "/v1/buckets", &bearer, "").0, 405, "{method}");
    }
    // A head with too many fields, and one that never ends, keep nobody else from the site.
    let mut endless = TcpStream::connect(&sites.open).unwrap();
    endless.write_all(b"GET / HTTP/1.1\r\nX: ").unwrap();
    assert_eq!(sites.get(host, "/", &"X: y\r\n".repeat(200)).0, 431);
    assert_eq!(sites.get(host, "/", "").0, 200);
}

#[test]
fn publish_refuses_what_would_lose_or_reveal_something() {
    let root = TestRoot::new();
    let site = root.outside().join("site");
    write(&site, &[("index.html", "home")]);
    write(root.outside(), &[("private", "secret")]);
    fs::create_dir(root.outside().join("empty")).unwrap();
    let refuse = |line: &str, expect: (i64, &str)| {
        let ran = root.run(&format!("publish {line} --json"));
        assert_eq!(ran.error(), (expect.0, expect.1.to_owned()), "{line}: {ran:?}");
    };
    refuse("./nowhere blog", (11, "file-missing"));
    refuse("./empty blog", (11, "file-missing"));
    refuse("./private blog", (11, "file-missing"));
    refuse("./site Blog", (6, "bucket-name"));
    refuse("./site blog --base example.org", (2, "usage"));
    refuse("nowhere", (6, "bucket-unknown"));
    symlink(root.outside().join("private"), site.join("link")).unwrap();
    refuse("./site blog", (11, "not-a-file"));
    fs::remove_file(site.join("link")).unwrap();
    let mistaken = root.run("publish site blog").expect(6);
    assert!(mistaken.stderr.contains("publish ./site"), "{mistaken:?}");
    assert!(!root.is_node_alive(), "a failure starts no node");
    let names = root.run("list --json").expect(0).json();
    assert_eq!(names["buckets"].as_array().unwrap().len(), 0, "{names}");

    root.run("create mine").expect(0);
    root.run("put private mine").expect(0);
    refuse("./site mine", (6, "bucket-exists"));
    assert_eq!(root.run("get private mine -").expect(0).stdout, "secret");
    // A folder of a bucket is published as a copy.
    root.run("put site/index.html mine/web/").expect(0);
    let done = root.run("publish mine/web --json --listen 127.0.0.1:0").expect(0).json();
    assert_eq!((&done["name"], &done["files"]), (&"web".into(), &1.into()));
    root.run("get private mine - ").expect(0);
}

#[test]
fn only_what_everybody_may_read_is_published() {
    let root = TestRoot::new();
    let pages = [("index.html", "home"), ("secret.html", "secret"), ("closed/a.html", "secret")];
    write(&root.outside().join("site"), &pages);
    root.shell(
        "chmod -R go=rX site
        chmod go= site/secret.html site/closed
        wizefs create whole --from site",
    );
    let sites = Sites::start(root, "");
    let statuses =
        |name: &str| pages.map(|(path, _)| sites.get(&format!("{name}.localhost"), &format!("/{path}"), "").0);

    for (source, name, code) in [("whole", "whole", 0), ("whole", "copy", 1), ("./site", "folder", 1)] {
        let said = sites.root().run(&format!("publish {source} {name}")).expect(code).stderr;
        assert!(said.contains("closed/a.html; secret.html"), "{name}: {said}");
    }
    assert_eq!(["whole", "copy", "folder"].map(statuses), [[200, 404, 404], [404; 3], [404; 3]]);

    sites.root().shell(
        "chmod -R o+rX site
        wizefs publish ./site folder
        chmod go= site/index.html
        never 1 wizefs publish ./site folder",
    );
    assert_eq!(statuses("folder"), [200, 200, 200]);
}

/// Fill a folder with pages that say their version many times.
fn pages(folder: &Path, count: usize, version: &str) {
    fs::create_dir_all(folder).unwrap();
    for number in 0..count {
        fs::write(folder.join(format!("{number}.html")), format!("{version} ").repeat(2_000)).unwrap();
    }
}

#[test]
#[ignore = "long"]
fn campaign_readers_never_get_half_a_page() {
    const PAGES: usize = 1_000;
    let root = TestRoot::new();
    let site = root.outside().join("site");
    pages(&site, PAGES, "old");
    let sites = Sites::start(root, "");
    sites.root().run_long("publish ./site blog").expect(0);
    pages(&site, PAGES, "new");
    let (end, read) = (AtomicBool::new(false), AtomicUsize::new(0));
    std::thread::scope(|scope| {
        for reader in 0..2 {
            let (sites, end, read) = (&sites, &end, &read);
            scope.spawn(move || {
                for number in (reader..).step_by(7) {
                    let (status, _, page) = sites.get("blog.localhost", &format!("/{}", number % PAGES), "");
                    let first = page.get(..4).unwrap_or_default();
                    assert!(status == 200 && ["old ", "new "].contains(&first), "{number}: {status} {first}");
                    assert!(page == first.repeat(2_000), "page {number} is mixed");
                    read.fetch_add(1, Ordering::Relaxed);
                    if end.load(Ordering::Relaxed) {
                        break;
                    }
                }
            });
        }
        let published = sites.root().run_long("publish ./site blog");
        end.store(true, Ordering::Relaxed);
        published.expect(0);
    });
    println!("{} pages were read meanwhile", read.load(Ordering::Relaxed));
    assert!(sites.get("blog.localhost", "/999", "").2.starts_with("new "));
    sha256sum(&sites.root().path("buckets/blog/data")).expect(0);
}

#[test]
fn a_full_disk_leaves_whole_pages_and_the_next_publish_completes_them_as_root() {
    let root = TestRoot::new();
    or_skip!(disk(&root.path(""), 160));
    let site = root.outside().join("site");
    write(&site, &[("index.html", "old"), ("style.css", "p{}")]);
    root.run("publish ./site blog --listen off").expect(0);
    write(&site, &[("index.html", "new")]);
    let large = fs::File::create(site.join("film.mp4")).unwrap();
    large.set_len(120 << 20).unwrap();
    let full = root.run("publish ./site blog").expect(1);
    assert!(full.stderr.contains("publish blog again"), "{full:?}");
    assert_eq!(root.run("get index.html blog -").expect(0).stdout, "old", "pages come last");
    fs::remove_file(site.join("film.mp4")).unwrap();
    root.run("publish ./site blog").expect(0);
    assert_eq!(root.run("get index.html blog -").expect(0).stdout, "new");
    root.run("verify blog").expect(0);
}

/// The output of a generator that is checked in.
fn output_of(generator: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/sites").join(generator)
}

#[test]
fn the_output_of_generators_works_unchanged() {
    let sites = Sites::start(TestRoot::new(), "");
    let root = sites.root();
    // Absolute links are counted, and changed in the copy alone if the user wants that.
    let hugo = output_of("hugo");
    let warned = root.run(&format!("publish {} hugo", hugo.display())).expect(0);
    assert!(warned.stderr.contains("lead to https://blog.example/"), "{warned:?}");
    assert!(sites.get("hugo.localhost", "/", "").2.contains("https://blog.example/style.css"));
    let quiet = root.run(&format!("publish {} hugo --base https://blog.example/", hugo.display())).expect(0);
    assert!(!quiet.stderr.contains("lead to"), "{quiet:?}");
    assert!(sites.get("hugo.localhost", "/", "").2.contains("\"/style.css\""));
    assert_eq!(sites.get("hugo.localhost", "/posts/gr%C3%BC%C3%9Fe/", "").0, 200);
    // An archive is served without unpacking, and can be published as a copy.
    for (generator, clean) in [("vitepress", "/guide/first"), ("docusaurus", "/docs/first")] {
        let archive = format!("{generator}.zip");
        fs::copy(output_of(&archive), root.outside().join(&archive)).unwrap();
        root.run(&format!("create {generator} --kind zip --from {archive}")).expect(0);
        root.run(&format!("publish {generator}")).expect(0);
        root.run(&format!("publish {generator} {generator}-copy")).expect(0);
        for host in [format!("{generator}.localhost"), format!("{generator}-copy.localhost")] {
            let (status, _, page) = sites.get(&host, clean, "");
            // Docusaurus writes folders, and VitePress files.
            let page = if status == 301 { sites.get(&host, &format!("{clean}/"), "").2 } else { page };
            assert!(page.contains("First page"), "{host}: {status}");
            assert!(sites.get(&host, "/nothing", "").0 == 404, "{host}");
            let script =
                page.split("src=\"").find_map(|rest| rest.split('"').next().filter(|src| src.ends_with(".js")));
            let (status, head, _) = sites.get(&host, script.unwrap(), "");
            assert!(status == 200 && field(&head, "content-type").contains("javascript"), "{host}: {head}");
        }
        sha256sum(&root.path(format!("buckets/{generator}-copy/data"))).expect(0);
    }
}

#[test]
fn a_form_replaces_a_site_only_when_all_of_it_is_good() {
    let root = TestRoot::new();
    root.run("create docs").expect(0);
    write(&root.path(".site-uploads/blog"), &[("left-by-a-crash", "")]);
    let sites = Sites::start(root, "");
    let send = |name: &str, paths: &[&str], text: &str, end: &str| {
        let part = |path| {
            format!("--E\r\nContent-Disposition: form-data; name=\"filename\"; filename=\"{path}\"\r\n\r\n{text}\r\n")
        };
        let form = paths.iter().map(part).collect::<String>() + end;
        sites
            .rest
            .ask("PUT", &format!("/v1/sites/{name}"), "Content-Type: multipart/form-data; boundary=E\r\n", &form)
            .0
    };
    assert_eq!(send("blog", &["index.html", "a/%22b%22.txt"], "first", "--E--\r\n"), 200);
    assert_eq!(sites.get("blog.localhost", "/a/%22b%22.txt", "").2, "first");
    for bad in ["../out", "%2E%2E/out", "index.html", "index.html/below", "a%00", "."] {
        assert_eq!(send("blog", &["index.html", bad, "last"], "second", "--E--\r\n"), 400, "{bad}");
    }
    assert_eq!(send("blog", &["index.html", "last"], "second", ""), 400, "the form is cut off");
    assert_eq!(send("blog?base=nonsense", &["index.html"], "second", "--E--\r\n"), 400);
    assert_eq!(send("blog?base=%00", &["index.html"], "second", "--E--\r\n"), 400);
    assert_eq!(send("docs", &["index.html"], "second", "--E--\r\n"), 409, "a bucket of the user is never filled");
    assert_eq!(sites.get("blog.localhost", "/", "").2, "first");
    assert_eq!(fs::read_dir(sites.root().path(".site-uploads")).unwrap().count(), 0);
    sha256sum(&sites.root().path("buckets/blog/data")).expect(0);
}

#[test]
#[ignore = "long"]
fn campaign_publish_names_what_will_not_work() {
    let root = TestRoot::new();
    let page =
        "<script src=https://cdn.example/a.js></script><img src=/lab/a.png><img src=/a.png><a href=https://b.example/>";
    let rules = "/a /b\n".repeat(200_000);
    write(&root.outside().join("odd"), &[("a.html", page), ("a.png", ""), ("_redirects", &rules)]);
    let warnings = root.run("publish ./odd --listen 127.0.0.1:0 --json").expect(0).json()["warnings"].to_string();
    for part in ["no index.html", "loads from cdn.example\"", "subfolder: /lab/a.png\"", "more than 1.0 MiB"] {
        assert!(warnings.contains(part), "{part}: {warnings}");
    }
    write(
        &root.outside().join("good"),
        &[("index.html", "<img src=/a.png><img src=data:,><iframe src=/b>"), ("a.png", ""), ("b.html", "")],
    );
    assert_eq!(root.run("publish ./good --quiet").expect(0).stderr, "");
    root.shell(
        "echo '<img src=gone.png>' > good/b.html; wizefs publish ./good 2>&1 | grep 'the site lacks: /gone.png'",
    );
    root.shell("truncate -s 1025M good/data; wizefs publish ./good --dry-run 2>&1 | grep 'nobody can follow'");
}

#[test]
fn pages_keep_their_encoding_and_a_forced_rule_hides_no_file_from_a_follower() {
    let root = TestRoot::new();
    let site = root.outside().join("site");
    let rules = format!(
        "{}/old.html /new 301!\n/app/* /app 200",
        "/some/long/path/that/has/moved /to/another/place\n".repeat(2000)
    );
    write(&site, &[("index.html", "µ"), ("old.html", "old"), ("app/index.html", "app"), ("_redirects", &rules)]);
    fs::write(site.join("latin.html"), b"<meta charset=iso-8859-1>\xb5").unwrap();
    let sites = Sites::start(root, "");
    sites.root().run("publish ./site blog").expect(0);
    let media = |path| field(&sites.get("blog.localhost", path, "").1, "content-type");
    assert_eq!([media("/"), media("/latin")], ["text/html; charset=utf-8", "text/html"]);
    assert_eq!(sites.leads("blog.localhost", "/old.html?a=1"), (301, "/new?a=1".into()));
    assert_eq!(sites.get("blog.localhost", "/app/any/thing?b", "").2, "app");
    let reader = TestRoot::new();
    reader.run(&format!("follow http://blog.{}/", sites.open.replace("127.0.0.1", "localhost"))).expect(0);
    assert_eq!(reader.run("get old.html blog -").expect(0).stdout, "old");
}
