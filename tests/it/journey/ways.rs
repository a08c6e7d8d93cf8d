//! The ways into a bucket. Where a way has no means for a step, the person types the command.

use super::browser::Browser;
use super::office::{Bucket, Office, PASSPHRASE, address};
use crate::grpc::{python, run_python};
use crate::root::{Ran, TestRoot, finish};
use base64::prelude::{BASE64_STANDARD, Engine};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

#[derive(Debug, Clone, Copy)]
pub(super) enum WayIn {
    Mount,
    Command,
    Rest,
    WebDav,
    Grpc,
    Interface,
}

impl WayIn {
    /// `None`, with a message, if its client is not installed.
    pub(super) fn open(self) -> Option<Box<dyn Way>> {
        Some(match self {
            WayIn::Mount => Box::new(Mount),
            WayIn::Command => Box::new(Typed),
            WayIn::Rest => Box::new(Rest),
            WayIn::WebDav => Box::new(WebDav),
            WayIn::Grpc => Box::new(Grpc { python: python()? }),
            WayIn::Interface => Box::new(Browser::start()?),
        })
    }
}

/// A step has worked, or is refused with this text.
pub(super) type Answer = Result<(), String>;

/// What a person does with the bucket, at the desk unless a machine is given. `path` is in the bucket.
pub(super) trait Way {
    /// Create the bucket at home, and have it mounted at each start. In place and encrypted, it begins with the person's papers.
    fn create(&self, office: &Office) -> Answer {
        let from = match office.bucket {
            Bucket::Own | Bucket::Lz => "",
            Bucket::InPlace => "--from papers",
            Bucket::Encrypted => "--from papers --encrypt --passfile pass",
        };
        answer(office.home().run_long(&format!("create {} {from} --at-start", office.name())))
    }

    fn unlock(&self, office: &Office, machine: &TestRoot) -> Answer {
        answer(machine.run_long(&format!("mount {} --passfile pass", office.name())))
    }

    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        typed(office, &["put", text(file), &format!("{}/{path}", office.name())])
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        typed(office, &["get", path, office.name(), text(file)])
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        typed(office, &["remove", path, office.name()])
    }

    /// Fetch the version that a transaction has put.
    fn fetch_version(&self, office: &Office, path: &str, txid: &str, file: &Path) -> Answer {
        typed(office, &["get", path, office.name(), text(file), "--at", txid])
    }

    /// Make the whole bucket what it was after a block.
    fn restore(&self, office: &Office, block: &str) -> Answer {
        answer(office.desk().run_long(&format!("restore {} --at {block} --delete --yes", office.name())))
    }

    /// Write a proof. For an encrypted file, what opens it is in the proof, or beside it with `.open`.
    fn prove(&self, office: &Office, path: &str, proof: &Path) -> Answer {
        let target = format!("{}/{path}", office.name());
        let open = (office.bucket == Bucket::Encrypted).then_some("--open");
        typed(office, &["proof", &target, "-o", text(proof)].into_iter().chain(open).collect::<Vec<_>>())
    }

    fn delete(&self, office: &Office, machine: &TestRoot) -> Answer {
        answer(machine.run_long(&format!("delete {} --unmount", office.name())))
    }

    /// Whether programs reach the files through the mount, where nothing compares a plain file while it is read.
    fn is_mount(&self) -> bool {
        false
    }
}

pub(super) fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

fn answer(ran: Ran) -> Answer {
    if ran.code == 0 { Ok(()) } else { Err(ran.stdout + &ran.stderr) }
}

fn typed(office: &Office, args: &[&str]) -> Answer {
    answer(office.desk().run_args(args))
}

fn program(name: &str, args: &[&str]) -> Answer {
    let mut command = Command::new(name);
    command.args(args).env("LC_ALL", "C.UTF-8").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    answer(finish(command.spawn().unwrap()))
}

pub(super) struct Typed;

impl Way for Typed {}

struct Mount;

impl Way for Mount {
    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        program("install", &["-D", "-m", "644", text(file), text(&office.mountpoint(office.desk()).join(path))])
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        if office.state(office.desk())["locked"] == true {
            return Typed.fetch(office, path, file);
        }
        program("cp", &[text(&office.mountpoint(office.desk()).join(path)), text(file)])
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        program("rm", &[text(&office.mountpoint(office.desk()).join(path))])
    }

    fn is_mount(&self) -> bool {
        true
    }
}

/// Send a request with curl. Its reply is written to `reply`.
fn curl(machine: &TestRoot, method: &str, path: &str, more: &[&str], reply: &Path) -> Answer {
    let url = format!("http://{}{path}", address(machine, "rest"));
    let args =
        ["--silent", "--show-error", "--fail-with-body", "--noproxy", "*", "-X", method, "-o", text(reply), &url];
    let body = || fs::read_to_string(reply).unwrap_or_default();
    program("curl", &[&args, more].concat()).map_err(|said| said + &body())
}

/// As [`curl`], if only the status of the reply matters.
fn send(machine: &TestRoot, method: &str, path: &str, more: &[&str]) -> Answer {
    curl(machine, method, path, more, &machine.outside().join("reply"))
}

pub(super) fn escaped(path: &str) -> String {
    path.split('/').map(|name| utf8_percent_encode(name, NON_ALPHANUMERIC).to_string()).collect::<Vec<_>>().join("/")
}

struct Rest;

impl Rest {
    fn url(office: &Office, what: &str, path: &str) -> String {
        format!("/v1/buckets/{}/{what}/{}", office.name(), escaped(path))
    }

    fn passphrase(office: &Office) -> Value {
        (office.bucket == Bucket::Encrypted).then(|| BASE64_STANDARD.encode(PASSPHRASE)).into()
    }

    fn mount(office: &Office, machine: &TestRoot) -> Answer {
        let request = json!({"in_place": office.bucket == Bucket::InPlace, "passphrase": Rest::passphrase(office)});
        let url = format!("/v1/buckets/{}/mount?at_start=true", office.name());
        send(machine, "POST", &url, &["--json", &request.to_string()])
    }
}

impl Way for Rest {
    fn create(&self, office: &Office) -> Answer {
        let from = matches!(office.bucket, Bucket::InPlace | Bucket::Encrypted).then(|| office.papers());
        let request = json!({"origin": office.name(), "from": from, "passphrase": Rest::passphrase(office)});
        send(office.home(), "POST", "/v1/buckets", &["--json", &request.to_string()])?;
        Rest::mount(office, office.home())
    }

    fn unlock(&self, office: &Office, machine: &TestRoot) -> Answer {
        Rest::mount(office, machine)
    }

    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        send(office.desk(), "PUT", &Rest::url(office, "files", path), &["-T", text(file)])
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        curl(office.desk(), "GET", &Rest::url(office, "files", path), &[], file)
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        send(office.desk(), "DELETE", &Rest::url(office, "files", path), &[])
    }

    fn fetch_version(&self, office: &Office, path: &str, txid: &str, file: &Path) -> Answer {
        curl(office.desk(), "GET", &format!("{}?at={txid}", Rest::url(office, "files", path)), &[], file)
    }

    fn restore(&self, office: &Office, block: &str) -> Answer {
        send(office.desk(), "POST", &format!("/v1/buckets/{}/restore?at={block}&delete=true", office.name()), &[])
    }

    fn prove(&self, office: &Office, path: &str, proof: &Path) -> Answer {
        let url = format!("{}?open={}", Rest::url(office, "proof", path), office.bucket == Bucket::Encrypted);
        curl(office.desk(), "GET", &url, &[], proof)?;
        let reply: Value = serde_json::from_slice(&fs::read(proof).unwrap()).unwrap();
        fs::write(proof, reply["proof"].as_str().unwrap()).unwrap();
        if let Some(open) = reply["open"].as_str() {
            fs::write(proof.with_extension("open"), open).unwrap();
        }
        Ok(())
    }

    fn delete(&self, office: &Office, machine: &TestRoot) -> Answer {
        send(machine, "DELETE", &format!("/v1/buckets/{}?unmount=true", office.name()), &[])
    }
}

struct WebDav;

impl WebDav {
    fn url(office: &Office, path: &str) -> String {
        format!("/dav/{}/{}", office.name(), escaped(path))
    }
}

impl Way for WebDav {
    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        if let Some((folder, _)) = path.rsplit_once('/').filter(|(folder, _)| !office.model().join(folder).exists()) {
            send(office.desk(), "MKCOL", &WebDav::url(office, folder), &[])?;
        }
        send(office.desk(), "PUT", &WebDav::url(office, path), &["-T", text(file)])
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        curl(office.desk(), "GET", &WebDav::url(office, path), &[], file)
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        send(office.desk(), "DELETE", &WebDav::url(office, path), &[])
    }
}

struct Grpc {
    python: PathBuf,
}

impl Grpc {
    fn call(&self, machine: &TestRoot, args: &[&str]) -> Answer {
        let client = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/journey/grpc_call.py");
        answer(run_python(&self.python, &[&[client, &address(machine, "grpc")], args].concat()))
    }
}

impl Way for Grpc {
    fn create(&self, office: &Office) -> Answer {
        // The rpc takes only a name.
        if matches!(office.bucket, Bucket::InPlace | Bucket::Encrypted) {
            return Typed.create(office);
        }
        self.call(office.home(), &["Create", office.name()])?;
        self.call(office.home(), &["Mount", office.name()])?;
        answer(office.home().run(&format!("mount {} --at-start", office.name())))
    }

    fn store(&self, office: &Office, path: &str, file: &Path) -> Answer {
        self.call(office.desk(), &["Put", office.name(), path, text(file)])
    }

    fn fetch(&self, office: &Office, path: &str, file: &Path) -> Answer {
        self.call(office.desk(), &["Get", office.name(), path, text(file)])
    }

    fn remove(&self, office: &Office, path: &str) -> Answer {
        self.call(office.desk(), &["Remove", office.name(), path])
    }

    fn delete(&self, office: &Office, machine: &TestRoot) -> Answer {
        self.call(machine, &["Unmount", office.name()])?;
        self.call(machine, &["Delete", office.name()])
    }
}
