//! Reads options, variables and `<root>/node.conf` into one checked [`Config`].
//!
//! An option overrides its `WIZEFS_*` variable, which overrides the file. The file is optional JSON: `{"listen":
//! "127.0.0.1:13000", "grpc-listen": "127.0.0.1:10000", "chain-listen": "off", "stamp-bits": 16, "token-file": "/path", "tls":
//! true, "names": ["node.example"], "insecure": false}`. The stamp applies to a chain that does not exist yet. `peer-listen` is
//! noted there by the first `invite` or `join`.

pub mod autostart;
pub mod file;

use crate::atomic_file::replace_file;
use crate::service::{self, PACKAGED_ROOT};
use crate::socket_owner::listening_user;
use clap::builder::FalseyValueParser;
use clap::{ArgAction, Parser};
use std::ffi::OsString;
use std::fmt;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{NodeStatus, Status};
use wizefs_ledger::{DEFAULT_STAMP_BITS, MAX_STAMP_BITS};

/// The default address of REST (the port of the predecessor).
pub(crate) const DEFAULT_LISTEN: &str = "127.0.0.1:13000";
/// The default address of gRPC (the port of the predecessor).
pub(crate) const DEFAULT_GRPC_LISTEN: &str = "127.0.0.1:10000";

/// A listening address, or none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Listen {
    /// Do not listen.
    Off,
    /// Listen on this address; port 0 means any free port.
    On(SocketAddr),
}

impl FromStr for Listen {
    type Err = String;

    fn from_str(text: &str) -> Result<Listen, String> {
        if text == "off" {
            return Ok(Listen::Off);
        }
        let address: SocketAddr = match text.parse() {
            Ok(address) => address,
            Err(_) => {
                let port = text.strip_prefix("localhost:").unwrap_or(text).parse::<u16>();
                port.map(|port| SocketAddr::from(([127, 0, 0, 1], port)))
                    .map_err(|_| format!("{text:?} is neither ADDRESS:PORT nor off"))?
            }
        };
        Ok(Listen::On(address))
    }
}

impl fmt::Display for Listen {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Listen::Off => f.write_str("off"),
            Listen::On(address) => address.fmt(f),
        }
    }
}

/// The options of the node, from the command line or the environment.
#[derive(Debug, Clone, Default, clap::Args)]
#[command(next_help_heading = "If this starts the node")]
pub struct ListenArgs {
    /// Address for REST: ADDRESS:PORT (port 0 for any free port), or off [default: 127.0.0.1:13000]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_LISTEN", hide_env = true)]
    pub listen: Option<Listen>,
    /// Address for gRPC: ADDRESS:PORT (port 0 for any free port), or off [default: 127.0.0.1:10000]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_GRPC_LISTEN", hide_env = true)]
    pub grpc_listen: Option<Listen>,
    /// Additional address for the chain routes only: ADDRESS:PORT, or off [default: off]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_CHAIN_LISTEN", hide_env = true)]
    pub chain_listen: Option<Listen>,
    /// Additional address for keys and values only: ADDRESS:PORT, or off [default: off]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_KEY_LISTEN", hide_env = true)]
    pub key_listen: Option<Listen>,
    /// Where the other nodes of the cluster reach this one: ADDRESS:PORT, port 0 for any free one [default: off]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_PEER_LISTEN", hide_env = true)]
    pub peer_listen: Option<Listen>,
    /// Where everybody reaches your sites, ownership tokens, card and mailboxes: ADDRESS:PORT, or off [default: off]
    #[arg(long, value_name = "ADDR", env = "WIZEFS_SITE_LISTEN", hide_env = true)]
    pub site_listen: Option<Listen>,
    /// Require the access token in this file from clients on TCP; created if it is missing
    #[arg(long, value_name = "FILE", env = "WIZEFS_TOKEN_FILE", hide_env = true)]
    pub token_file: Option<PathBuf>,
    /// Use TLS on TCP, with the certificate in ROOT/tls; created if it is missing
    #[arg(long, env = "WIZEFS_TLS", hide_env = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub tls: bool,
    /// A host name that clients on TCP may use for this node, besides localhost and addresses
    #[arg(long = "name", value_name = "HOST", env = "WIZEFS_NAMES", hide_env = true, value_delimiter = ',', value_parser = host_name)]
    pub names: Vec<String>,
    /// Another user of this machine who may use the ports with its own file permissions, by name or number; * for everybody
    #[arg(long = "user", value_name = "NAME", env = "WIZEFS_USERS", hide_env = true, value_delimiter = ',')]
    pub users: Vec<String>,
    /// Another user of this machine who may do everything on the ports that the node's own user may, by name or number
    #[arg(long = "owner", value_name = "NAME", env = "WIZEFS_OWNERS", hide_env = true, value_delimiter = ',')]
    pub owners: Vec<String>,
    /// Allow addresses that other machines can reach without an access token and TLS: anybody there can act as owner
    #[arg(long, env = "WIZEFS_INSECURE", hide_env = true, action = ArgAction::SetTrue, value_parser = FalseyValueParser::new())]
    pub insecure: bool,
}

impl ListenArgs {
    /// Fail if the command line asks for something that the running node does not have. Variables and `node.conf` apply to the
    /// next node.
    ///
    /// # Errors
    /// [`Kind::RootLocked`].
    pub fn agree(&self, running: impl FnOnce() -> Result<Status>) -> Result<()> {
        let variables = Variables::try_parse_from(["wizefs"]).map(|found| found.listen).unwrap_or_default();
        let typed = |flag: Option<Listen>, variable| flag.filter(|flag| Some(*flag) != variable);
        let wanted = Wanted {
            listen: [
                ("--listen", typed(self.listen, variables.listen)),
                ("--grpc-listen", typed(self.grpc_listen, variables.grpc_listen)),
                ("--chain-listen", typed(self.chain_listen, variables.chain_listen)),
                ("--key-listen", typed(self.key_listen, variables.key_listen)),
                ("--site-listen", typed(self.site_listen, variables.site_listen)),
            ],
            token: self.token_file.is_some() && self.token_file != variables.token_file,
            tls: self.tls && !variables.tls,
        };
        if !wanted.token && !wanted.tls && wanted.listen.iter().all(|(_, flag)| flag.is_none()) {
            return Ok(());
        }
        match wanted.missing(&running()?.node) {
            None => Ok(()),
            Some(flag) => Err(Error::new(Kind::RootLocked, format!("a node is already running, without this {flag}"))),
        }
    }

    /// The same options as arguments.
    pub fn to_args(&self) -> Vec<OsString> {
        let flags = [
            ("listen", self.listen),
            ("grpc-listen", self.grpc_listen),
            ("chain-listen", self.chain_listen),
            ("key-listen", self.key_listen),
            ("peer-listen", self.peer_listen),
            ("site-listen", self.site_listen),
        ];
        let mut args: Vec<OsString> =
            flags.iter().filter_map(|(name, value)| Some(format!("--{name}={}", (*value)?).into())).collect();
        if let Some(file) = &self.token_file {
            args.extend(["--token-file".into(), file.clone().into()]);
        }
        args.extend(self.names.iter().map(|name| format!("--name={name}").into()));
        args.extend(self.users.iter().map(|name| format!("--user={name}").into()));
        args.extend(self.owners.iter().map(|name| format!("--owner={name}").into()));
        args.extend(
            [("--tls", self.tls), ("--insecure", self.insecure)].iter().filter(|(_, on)| *on).map(|(f, _)| f.into()),
        );
        args
    }
}

/// The values of the variables only.
#[derive(clap::Parser)]
struct Variables {
    #[command(flatten)]
    listen: ListenArgs,
}

/// What a command line requires of a node.
struct Wanted {
    listen: [(&'static str, Option<Listen>); 5],
    token: bool,
    tls: bool,
}

impl Wanted {
    /// The first option that `node` does not fulfil.
    fn missing(&self, node: &NodeStatus) -> Option<&'static str> {
        let has = [&node.rest, &node.grpc, &node.chain, &node.keys, &node.sites];
        let mut addresses = self.listen.iter().zip(has);
        let other = addresses.find(|((_, flag), has)| flag.is_some_and(|flag| !flag.is_met_by(has.as_deref())));
        other
            .map(|((name, _), _)| *name)
            .or((self.token && !node.token).then_some("--token-file"))
            .or((self.tls && node.tls.is_none()).then_some("--tls"))
    }
}

impl Listen {
    /// Whether a node that listens on `address` fulfils this; port 0 accepts any port.
    fn is_met_by(self, address: Option<&str>) -> bool {
        let address = address.and_then(|address| address.parse::<SocketAddr>().ok());
        match (self, address) {
            (Listen::Off, address) => address.is_none(),
            (Listen::On(_), None) => false,
            (Listen::On(wanted), Some(address)) => {
                wanted.ip() == address.ip() && [0, address.port()].contains(&wanted.port())
            }
        }
    }
}

/// The complete, checked configuration of a node. All paths are absolute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Config {
    /// The root folder.
    pub root: PathBuf,
    /// REST on TCP.
    pub listen: Listen,
    /// gRPC on TCP.
    pub grpc_listen: Listen,
    /// Only the chain routes, on TCP.
    pub chain_listen: Listen,
    /// Additional address for keys and values only, on TCP.
    pub key_listen: Listen,
    /// Address for the other nodes of the chain.
    pub peer_listen: Listen,
    /// Published sites, tokens, the card and boxes, for everybody.
    pub site_listen: Listen,
    /// Leading zero bits of every block hash, for a chain that does not exist yet.
    pub stamp_bits: u8,
    /// The file with the token that clients on TCP need.
    pub token_file: Option<PathBuf>,
    /// Use TLS on TCP.
    pub tls: bool,
    /// Host names that clients may use for this node.
    pub names: Vec<String>,
    /// Users of this machine who may use the ports, besides those in `<root>/users`.
    pub users: Vec<String>,
    /// Users of this machine who act as the owner on the ports.
    pub owners: Vec<String>,
    /// Buckets to mount when the node starts without a mount.
    pub mount: Vec<BucketName>,
    /// Days between two checks of a bucket by the node; 0 for none.
    pub verify_every: u32,
}

impl Config {
    /// The root folder that `--root`, or its absence, means.
    pub fn root_for(flag: Option<&Path>) -> Result<PathBuf> {
        let chosen = resolve_root(flag, std::env::var_os("HOME").map(PathBuf::from));
        let is_packaged = flag.is_none()
            && rustix::process::geteuid().is_root()
            && service::is_root(PACKAGED_ROOT)
            && !chosen.as_ref().is_ok_and(service::is_root);
        if is_packaged { Ok(PathBuf::from(PACKAGED_ROOT)) } else { chosen }
    }

    /// Read the configuration, and check the addresses.
    ///
    /// # Errors
    /// [`Kind::Usage`] without a root folder, [`Kind::ConfigOpen`] or [`Kind::ConfigParse`] for a bad `node.conf`.
    pub fn load(root: Option<&Path>, flags: &ListenArgs) -> Result<Config> {
        let root = Config::root_for(root)?;
        let file = file::read(&root)?;
        let address = |flag: Option<Listen>, text: &Option<String>, default| match flag {
            Some(listen) => Ok(listen),
            None if text.is_none() => from_file(&root, None, default).map(beside_other_accounts),
            None => from_file(&root, text.as_deref(), default),
        };
        let listen = address(flags.listen, &file.listen, DEFAULT_LISTEN)?;
        let grpc_listen = address(flags.grpc_listen, &file.grpc_listen, DEFAULT_GRPC_LISTEN)?;
        let chain_listen = address(flags.chain_listen, &file.chain_listen, "off")?;
        let key_listen = address(flags.key_listen, &file.key_listen, "off")?;
        // These two need no token: the other nodes are identified by their keys, and sites are public.
        let peer_listen = address(flags.peer_listen, &file.peer_listen, "off")?;
        let site_listen = address(flags.site_listen, &file.site_listen, "off")?;
        let stamp_bits = stamp_bits(&root, file.stamp_bits)?;
        // A relative path in the file starts at the root folder, wherever the node is started.
        let token_file = flags.token_file.clone().or(file.token_file.map(|path| root.join(path)));
        let token_file = token_file.map(std::path::absolute).transpose();
        let token_file = token_file.map_err(|e| Error::io(Kind::Usage, "cannot resolve the token file", &e))?;
        let (tls, insecure) = (flags.tls || file.tls, flags.insecure || file.insecure);
        for listen in [listen, grpc_listen, chain_listen, key_listen] {
            permit(listen, token_file.is_some(), tls, insecure)?;
        }
        check_names(&root, &file.names)?;
        // An empty variable gives an empty name.
        let names = flags.names.iter().chain(&file.names).filter(|name| !name.is_empty()).cloned().collect();
        Ok(Config {
            root,
            listen,
            grpc_listen,
            chain_listen,
            key_listen,
            peer_listen,
            site_listen,
            stamp_bits,
            token_file,
            tls,
            names,
            users: flags.users.iter().filter(|name| !name.is_empty()).cloned().collect(),
            owners: flags.owners.iter().filter(|name| !name.is_empty()).cloned().collect(),
            mount: file.mount,
            verify_every: file.verify_every.unwrap_or(file::VERIFY_EVERY),
        })
    }
}

/// Each account has its own node. If another one has a default port, this one takes any free port.
fn beside_other_accounts(default: Listen) -> Listen {
    let is_of_other = |address| listening_user(address).is_some_and(|uid| uid != rustix::process::geteuid().as_raw());
    match default {
        Listen::On(address) if is_of_other(address) => Listen::On(SocketAddr::new(address.ip(), 0)),
        _ => default,
    }
}

/// The work for a block of a new chain. `WIZEFS_STAMP_BITS` overrides the setting in `node.conf`.
fn stamp_bits(root: &Path, configured: Option<u8>) -> Result<u8> {
    let configured = configured_stamp_bits(root, configured)?;

    let variable = std::env::var_os("WIZEFS_STAMP_BITS").unwrap_or_default();
    if variable.is_empty() {
        return Ok(configured);
    }
    match variable.to_string_lossy().trim().parse() {
        Ok(bits) if bits <= MAX_STAMP_BITS => Ok(bits),
        _ => Err(Error::new(Kind::Usage, format!("WIZEFS_STAMP_BITS must be a number from 0 to {MAX_STAMP_BITS}"))),
    }
}

fn configured_stamp_bits(root: &Path, configured: Option<u8>) -> Result<u8> {
    let configured = configured.unwrap_or(DEFAULT_STAMP_BITS);
    if configured > MAX_STAMP_BITS {
        let text = format!("{}: stamp-bits is at most {MAX_STAMP_BITS}", file::path(root).display());
        return Err(Error::new(Kind::ConfigParse, text));
    }
    Ok(configured)
}

/// Check the values that [`Config::load`] would refuse.
fn check_values(root: &Path, file: &file::File) -> Result<()> {
    let file::File { listen, grpc_listen, chain_listen, key_listen, peer_listen, site_listen, .. } = file;
    for address in [listen, grpc_listen, chain_listen, key_listen, peer_listen, site_listen] {
        from_file(root, address.as_deref(), "off")?;
    }

    configured_stamp_bits(root, file.stamp_bits)?;
    check_names(root, &file.names)
}

fn check_names(root: &Path, names: &[String]) -> Result<()> {
    match names.iter().find_map(|name| host_name(name).err()) {
        Some(problem) => Err(unreadable(&file::path(root), &problem)),
        None => Ok(()),
    }
}

/// A name that is valid in a certificate and in `Host`.
fn host_name(text: &str) -> Result<String, String> {
    match text.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:".contains(c)) {
        true => Ok(text.to_owned()),
        false => Err(format!("{text:?} is not a host name: write letters that are not ASCII as xn--...")),
    }
}

/// Other machines could read and change everything on an address that is not loopback. So such an address needs a token, and TLS
/// to protect the token.
fn permit(listen: Listen, token: bool, tls: bool, insecure: bool) -> Result<()> {
    let Listen::On(address) = listen else { return Ok(()) };
    // An IPv4 address in IPv6 form is judged as IPv4.
    if address.ip().to_canonical().is_loopback() || insecure || (token && tls) {
        return Ok(());
    }
    let text = format!("{address} is not a loopback address: other machines could read and change every bucket");
    let hint = "protect it with --token-file FILE --tls, or use --insecure if you trust the network";
    Err(Error::new(Kind::Usage, text).hint(hint))
}

/// `--root` or `WIZEFS_ROOT`, else `$HOME/.local/share/wize/fs`. It is absolute, because the background node changes its working
/// directory.
fn resolve_root(given: Option<&Path>, home: Option<PathBuf>) -> Result<PathBuf> {
    let root = match (given, home) {
        (Some(root), _) if root.as_os_str().is_empty() => {
            return Err(Error::new(Kind::Usage, "the root folder cannot be an empty name"));
        }
        (Some(root), _) => root.to_owned(),
        (None, Some(home)) if home.is_absolute() => home.join(".local/share/wize/fs"),
        (None, _) => {
            let error = Error::new(Kind::Usage, "no root folder: HOME is not set");
            return Err(error.hint("choose one with --root DIR or WIZEFS_ROOT"));
        }
    };
    std::path::absolute(&root).map_err(|e| Error::io(Kind::Root, format!("cannot resolve {}", root.display()), &e))
}

/// The error for a configuration file that cannot be understood.
pub fn unreadable(path: &Path, problem: &dyn fmt::Display) -> Error {
    Error::new(Kind::ConfigParse, format!("cannot understand {}: {problem}", path.display()))
}

fn from_file(root: &Path, text: Option<&str>, default: &str) -> Result<Listen> {
    let text = text.unwrap_or(default);
    text.parse().map_err(|problem: String| unreadable(&file::path(root), &problem))
}

/// Replace a file with settings or keys.
pub fn save(path: &Path, bytes: &[u8], mode: u32) -> Result<()> {
    replace_file(path, bytes, mode)
        .map_err(|e| Error::io(Kind::ConfigSave, format!("cannot save {}", path.display()), &e))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listening_addresses() {
        fn check(text: &str, expect: Option<&str>) {
            assert_eq!(text.parse::<Listen>().ok().map(|l| l.to_string()).as_deref(), expect, "{text}");
        }
        check("off", Some("off"));
        check("127.0.0.1:0", Some("127.0.0.1:0"));
        check("localhost:13001", Some("127.0.0.1:13001"));
        check("0", Some("127.0.0.1:0"));
        check("[::1]:80", Some("[::1]:80"));
        check("0.0.0.0:13000", Some("0.0.0.0:13000"));
        check("example.org:80", None);
        check("", None);
    }

    #[test]
    fn a_running_node_is_asked_whether_it_does_what_is_wanted() {
        fn check(wanted: &str, address: Option<&str>, expect: bool) {
            let wanted: Listen = wanted.parse().unwrap();
            assert_eq!(wanted.is_met_by(address), expect, "{wanted} {address:?}");
        }
        check("127.0.0.1:13000", Some("127.0.0.1:13000"), true);
        check("127.0.0.1:0", Some("127.0.0.1:13000"), true);
        check("127.0.0.1:14999", Some("127.0.0.1:13000"), false);
        check("127.0.0.2:0", Some("127.0.0.1:13000"), false);
        check("127.0.0.1:0", None, false);
        check("off", None, true);
        check("off", Some("127.0.0.1:13000"), false);
    }

    #[test]
    fn an_address_that_others_reach_needs_token_and_tls() {
        fn check(address: &str, token: bool, tls: bool, insecure: bool, expect: bool) {
            let permitted = permit(address.parse().unwrap(), token, tls, insecure).is_ok();
            assert_eq!(permitted, expect, "{address} {token} {tls} {insecure}");
        }
        for loopback in ["127.0.0.1:1", "127.9.9.9:1", "[::1]:1", "[::ffff:127.0.0.1]:1", "off"] {
            check(loopback, false, false, false, true);
        }
        for reachable in ["0.0.0.0:1", "[::]:1", "192.168.1.1:1", "[fe80::1]:1", "[::ffff:10.0.0.1]:1"] {
            check(reachable, false, false, false, false);
            check(reachable, true, false, false, false);
            check(reachable, false, true, false, false);
            check(reachable, true, true, false, true);
            check(reachable, false, false, true, true);
        }
    }

    #[test]
    fn the_root_is_absolute_and_has_a_default() {
        let home = || Some(PathBuf::from("/home/me"));
        fn check(given: Option<&str>, home: Option<PathBuf>, expect: Option<&str>) {
            let root = resolve_root(given.map(Path::new), home).ok();
            assert_eq!(root.as_deref(), expect.map(Path::new), "{given:?}");
        }
        check(None, home(), Some("/home/me/.local/share/wize/fs"));
        check(Some("/r"), home(), Some("/r"));
        check(Some(""), home(), None);
        check(None, None, None);
    }

    #[test]
    fn names_and_the_token_are_found_wherever_the_node_is_started() {
        let dir = tempfile::tempdir().unwrap();
        let conf = |text: &str| std::fs::write(dir.path().join("node.conf"), text).unwrap();
        let flags = ListenArgs { names: vec![String::new(), "a.example".to_owned()], ..ListenArgs::default() };
        let load = || Config::load(Some(dir.path()), &flags);
        conf(r#"{"token-file":"token","names":["b.example"]}"#);
        assert_eq!(load().unwrap().token_file, Some(dir.path().join("token")));
        assert_eq!(load().unwrap().names, ["a.example", "b.example"]);
        conf(r#"{"names":["two words"]}"#);
        assert_eq!(load().unwrap_err().kind, Kind::ConfigParse);
        assert!(host_name("\u{e4}.example").is_err() && host_name("[::1]").is_err() && host_name("::1").is_ok());
    }

    #[test]
    fn the_file_is_beaten_by_flags_and_refused_when_odd() {
        let dir = tempfile::tempdir().unwrap();
        let load = |flags: &ListenArgs| Config::load(Some(dir.path()), flags);
        assert_eq!(load(&ListenArgs::default()).unwrap().listen.to_string(), DEFAULT_LISTEN);
        std::fs::write(dir.path().join("node.conf"), r#"{"listen":"off"}"#).unwrap();
        assert_eq!(load(&ListenArgs::default()).unwrap().listen, Listen::Off);
        let flags = ListenArgs { listen: Some("127.0.0.1:7".parse().unwrap()), ..ListenArgs::default() };
        assert_eq!(load(&flags).unwrap().listen.to_string(), "127.0.0.1:7");
        for same in ["{\"Listen\": \"off\"}", "\u{feff}{\r\n\"LISTEN\": \"off\",\r\n\"grpc_listen\": \"off\"}"] {
            std::fs::write(dir.path().join("node.conf"), same).unwrap();
            assert_eq!(load(&ListenArgs::default()).unwrap().listen, Listen::Off, "{same}");
        }
        for odd in ["", "{", r#"{"listne":"off"}"#, r#"{"listen":"nowhere"}"#, r#"{"listen":"off","Listen":"off"}"#] {
            std::fs::write(dir.path().join("node.conf"), odd).unwrap();
            assert_eq!(load(&ListenArgs::default()).unwrap_err().kind, Kind::ConfigParse, "{odd}");
        }
        std::fs::remove_file(dir.path().join("node.conf")).unwrap();
        assert_eq!(load(&ListenArgs::default()).unwrap().grpc_listen.to_string(), DEFAULT_GRPC_LISTEN);
        let flags = ListenArgs { grpc_listen: Some(Listen::Off), ..ListenArgs::default() };
        assert_eq!(load(&flags).unwrap().grpc_listen, Listen::Off);
    }
}
