//! Sites and boxes behind nginx, and the way to them through a proxy.

use crate::boxes::{each, give_box, host};
use crate::root::TestRoot;
use crate::share::introduce;
use crate::sites::{Sites, write};
use rcgen::{CertificateParams, KeyPair};
use std::fs;
use std::net::{TcpListener, TcpStream};
use std::process::{Child, Command};

/// nginx on a loopback address of its own. `@plain` and `@secure` in its settings stand for its two ports.
pub(crate) struct Nginx {
    process: Child,
    pub(crate) plain: String,
}

impl Nginx {
    /// It works in the folder outside the root, and leaves the certificate cert.pem there.
    pub(crate) fn start(root: &TestRoot, settings: &str) -> Nginx {
        let (folder, key) = (root.outside(), KeyPair::generate().unwrap());
        let [a, b, ..] = *blake3::hash(folder.as_os_str().as_encoded_bytes()).as_bytes();
        let ip = format!("127.{}.{b}.8", a | 1);
        let ports = [(); 2].map(|()| TcpListener::bind(format!("{ip}:0")).unwrap());
        let [plain, secure] = ports.map(|port| port.local_addr().unwrap().to_string());
        let certificate = CertificateParams::new(vec![ip]).unwrap().self_signed(&key).unwrap();
        let places =
            ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(|kind| format!("{kind}_temp_path {kind};"));
        let text = format!(
            "daemon off; master_process off; pid pid; events {{}} http {{ access_log access; {}
            ssl_certificate cert.pem; ssl_certificate_key key.pem; {} }}",
            places.concat(),
            settings.replace("@plain", &plain).replace("@secure", &secure)
        );
        write(folder, &[("cert.pem", &certificate.pem()), ("key.pem", &key.serialize_pem()), ("nginx.conf", &text)]);
        let mut command = Command::new("/usr/sbin/nginx");
        let process = command.args(["-e", "errors", "-c", "nginx.conf", "-p"]).arg(folder).spawn().unwrap();
        root.wait_for("nginx", || TcpStream::connect(&plain).is_ok());
        Nginx { process, plain }
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }
}

const TO_HTTPS: &str = "server { listen @plain; return 301 https://@secure$request_uri; }";

#[test]
fn a_site_is_followed_through_a_rate_limit_compression_and_a_redirect_to_https() {
    let root = TestRoot::new();
    root.shell(
        "mkdir site; for n in $(seq 20); do seq $n 9999 > site/$n.html; done; echo a | gzip > site/a.gz
        wizefs publish ./site blog --listen off; cp -r root/buckets/blog/data mirror; gzip mirror/*.html mirror/SHA*",
    );
    let nginx = Nginx::start(
        &root,
        &format!(
            "{TO_HTTPS} limit_req_zone $binary_remote_addr zone=all:1m rate=5r/s;
            server {{ listen @secure ssl; root mirror; gzip_static always; limit_req zone=all; }}"
        ),
    );
    root.shell(&format!(
        "SSL_CERT_FILE=cert.pem wizefs --root reader follow http://{}/ blog
        diff -r root/buckets/blog/data reader/buckets/blog/data; grep -q '\" 503 ' access; test $(grep -c '\" 301 ' access) = 1",
        nginx.plain
    ));
}

#[test]
fn a_proxy_is_used_and_a_lost_host_name_is_named() {
    let sites = Sites::start(TestRoot::new(), "--name example.test --name abc.onion");
    let settings = "server { listen @plain; location / { proxy_pass http://NODE; } }
        server { listen @plain; server_name *.test *.onion; location / { proxy_pass http://NODE; proxy_set_header Host $host; } }";
    let nginx = Nginx::start(sites.root(), &settings.replace("NODE", &sites.open));
    sites.root().shell(&format!(
        "mkdir site; echo a > site/index.html; wizefs publish ./site blog; wizefs contact card -o own.card; reader='wizefs --root reader'
        never 11 $reader follow http://{0}/ copy 2> said; grep 'proxy_set_header Host' said
        never 60 $reader follow http://blog.abc.onion/ 2> said; grep 'only be reached through Tor' said
        all_proxy=socks5://{0} never 60 $reader follow http://blog.abc.onion/ 2> said; grep 'only be reached through Tor' said
        http_proxy=http://u:secret@127.0.0.1:1 never 60 $reader follow http://blog.example.test/ 2> said
        grep 'through the proxy' said; never 1 grep secret said
        export http_proxy=http://{0}; $reader follow http://blog.example.test/; $reader follow http://blog.abc.onion/ onion
        $reader contact add ann 'http://blog.example.test/.well-known/wizefs/card?dl=1'; grep -q 'card?dl=1' access",
        nginx.plain
    ));
}

#[test]
fn a_large_letter_passes_a_web_server_with_its_defaults() {
    let (host, ann, bob) = (host(), TestRoot::new(), TestRoot::new());
    let settings = format!(
        "{TO_HTTPS} limit_req_zone $binary_remote_addr zone=all:1m rate=10r/s;
        server {{ listen @secure ssl; limit_req zone=all; location / {{ proxy_pass http://{}; }} }}",
        host.address
    );
    let nginx = Nginx::start(&host.root, &settings);
    let trusting = format!("export SSL_CERT_FILE={}/cert.pem", host.root.outside().display());
    let line = host.root.run(&format!("box add bob --at http://{}", nginx.plain)).expect(0).stdout;
    bob.shell(&format!("{trusting}; {line}"));
    introduce(&ann, "bob", &bob);
    ann.shell(&format!(
        "{trusting}; noise 2500K > plan; wizefs create docs; wizefs put plan docs
        wizefs share docs/plan bob 2>&1 | grep 'is in the box'; wizefs contact card -o ann.card"
    ));
    bob.shell(&format!(
        "{trusting}; wizefs contact add ann {0}/ann.card; wizefs chat ann; cmp root/buckets/messages/data/ann/*/plan {0}/plan",
        ann.outside().display()
    ));
    assert!(fs::read_to_string(host.root.outside().join("access")).unwrap().contains("&at=2097152"));
}

#[test]
fn a_letter_waits_if_the_web_server_refuses_its_parts_too() {
    let (host, ann, bob) = (host(), TestRoot::new(), TestRoot::new());
    let settings = format!(
        "server {{ listen @plain; client_max_body_size 100k; location / {{ proxy_pass http://{}; }} }}",
        host.address
    );
    let nginx = Nginx::start(&host.root, &settings);
    give_box(&host, &format!("bob --at http://{}", nginx.plain), &bob);
    introduce(&ann, "bob", &bob);
    ann.shell("noise 600K > plan; wizefs create docs; wizefs put plan docs; wizefs share docs/plan bob");
    assert_eq!(each(&ann, "bob", "state"), ["waiting"]);
    assert!(each(&ann, "bob", "problem")[0].contains("web server"));
    let card = bob.run("contact card --json").expect(0).json();
    let path = card["box"].as_str().unwrap().split_once("/.well-known").unwrap().1;
    let stray =
        format!("http://{}/.well-known{path}?letter={}&size=600000&stamp=1&at=524288", host.address, "0".repeat(64));
    ann.shell(&format!("head -c 75712 plan | curl -s --data-binary @- '{stray}' | grep 'does not continue'"));
}
