//! The commands. Each has one file with its arguments, its requests to the node, and what it prints.

pub(crate) mod accept;
pub(crate) mod agree;
pub(crate) mod alerts;
pub(crate) mod block;
pub(crate) mod boxes;
pub(crate) mod bucket;
pub(crate) mod chat;
pub(crate) mod check;
pub(crate) mod compact;
mod complete;
pub mod completions;
mod confirm;
pub(crate) mod contact;
pub(crate) mod create;
pub(crate) mod delete;
pub(crate) mod diff;
pub(crate) mod doctor;
pub(crate) mod export;
pub(crate) mod follow;
pub(crate) mod forget;
pub(crate) mod get;
pub(crate) mod hand;
pub(crate) mod integrity;
pub(crate) mod invite;
pub(crate) mod join;
pub(crate) mod key;
pub(crate) mod leave;
pub(crate) mod list;
pub(crate) mod log;
pub(crate) mod login;
pub(crate) mod man;
mod meant;
mod moment;
pub(crate) mod mount;
pub(crate) mod node;
pub(crate) mod nodes;
pub(crate) mod note;
pub(crate) mod offsite;
pub(crate) mod open;
mod overwrite;
pub(crate) mod problems;
pub(crate) mod proof;
pub(crate) mod publish;
pub(crate) mod put;
mod real_path;
pub(crate) mod recover;
pub(crate) mod remove;
pub(crate) mod repair;
pub(crate) mod restore;
pub(crate) mod search;
pub(crate) mod send;
mod sending;
pub(crate) mod shards;
pub(crate) mod share;
pub(crate) mod stake;
pub(crate) mod status;
pub(crate) mod stop;
pub(crate) mod sync;
pub(crate) mod token;
pub(crate) mod ui;
pub(crate) mod unmount;
pub(crate) mod user;
pub(crate) mod verify;
pub(crate) mod versions;
pub(crate) mod wallet;
pub(crate) mod witness;

use crate::cli::{Command, Global};
use crate::client::Client;
use crate::terminal::Terminal;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use wizefs_api::ErrorBody;
use wizefs_api::error::{Error, Kind, Result, listed};
use wizefs_datadir::config::{Config, Listen, ListenArgs};
use wizefs_datadir::root::{Root, RootLock, socket, trial};
use wizefs_datadir::service::{self, PACKAGED_ROOT, Unit};

/// What every command gets: the global options, and where to print.
#[derive(Clone)]
pub struct Context {
    /// The global options.
    pub global: Global,
    /// Where to print.
    pub out: Terminal,
    /// The answer of [`Command::needs_root`].
    pub needs_root: Option<Kind>,
}

impl Context {
    /// Call this before a command erases versions. On a full disk, the root cannot be opened otherwise.
    pub(crate) fn prepare_erasure(&self) -> Result<()> {
        // Opening the root reports that it is full, or belongs to somebody else.
        drop(wizefs_ledger::prepare_erasure_in(&wizefs_datadir::root::Root::new(&self.config()?.root).ledger()));
        Ok(())
    }

    /// The configuration, for commands that start no listening node.
    ///
    /// # Errors
    /// As [`Config::load`]; the data directory is missing, and the command needs it.
    pub fn config(&self) -> Result<Config> {
        self.serving_config(&ListenArgs::default())
    }

    /// The configuration, for commands that may start the node. Every command finds its data directory here, so none can create
    /// one by mistake.
    ///
    /// # Errors
    /// As [`Context::config`].
    pub(crate) fn serving_config(&self, listen: &ListenArgs) -> Result<Config> {
        let config = Config::load(self.global.root.as_deref(), listen)?;
        match self.needs_root {
            Some(kind) if Root::new(&config.root).is_missing() => Err(missing_root(self, kind, &config.root)),
            _ => Ok(config),
        }
    }

    /// Warn if this process will create files in a root folder whose owner cannot change them.
    fn warn_of_owner(&self, config: &Config) {
        let root = Root::new(&config.root);
        if let Some(owner) = root.other_owner() {
            let text = format!(
                "{} belongs to user {owner}, who cannot change files that root creates there",
                config.root.display()
            );
            self.out.warn(&text);
            self.out.hint("run this as that user, or choose another root folder with --root DIR");
        }
    }

    /// Run `work` with the running node, or with a temporary one that settles and seals before this returns.
    ///
    /// # Errors
    /// Those of `work`, or what kept the temporary node from sealing.
    pub(crate) fn with_node<T>(&self, work: impl FnOnce(&Client) -> Result<T>) -> Result<T> {
        let client = self.client()?;
        let result = work(&client);
        let closed = client.close();
        let value = result?;
        closed?;
        Ok(value)
    }

    /// A client of the running node, or of a temporary one.
    fn client(&self) -> Result<Client> {
        let config = self.config()?;
        if config.peer_listen != Listen::Off {
            // With several nodes, a change becomes final only while this node is connected with the others.
            return self.lasting_client(&ListenArgs::default());
        }
        Unit::wait_if_starting(&config.root);
        let client = Client::open(&config)?;
        if client.is_own() {
            self.warn_of_owner(&config);
            // What a script would not show is left for the next command or node.
            if !self.global.json && !self.global.quiet {
                wizefs_storage::migrations::news::tell(&Root::new(&config.root), |text| self.out.warn(text));
            }
        }
        client.notes().iter().for_each(|note| self.out.warn(note));
        Ok(client)
    }
}

impl Context {
    /// The running node, for a command that would otherwise start one. The node of a packaged root is started through its unit.
    fn running_node(&self, config: &Config) -> Result<Option<Client>> {
        if let Some(client) = Client::running(config)? {
            return Ok(Some(client));
        }
        let Some(unit) = Unit::of(&config.root) else { return Ok(None) };

        unit.start()?;
        Client::running(config)?.map(Some).ok_or_else(|| Error::new(Kind::Stopping, "the node is stopping"))
    }

    /// Work with the running node, or start one that continues to run.
    ///
    /// # Errors
    /// Those of `work`; the node cannot start.
    fn with_lasting_node<T>(&self, listen: &ListenArgs, work: impl FnOnce(&Client) -> Result<T>) -> Result<T> {
        work(&self.lasting_client(listen)?)
    }

    /// A client of the running node, which is started if there is none.
    fn lasting_client(&self, listen: &ListenArgs) -> Result<Client> {
        let config = self.serving_config(listen)?;
        if let Some(client) = Client::running(&config)? {
            return Ok(client);
        }
        self.start_node(listen)?;
        let gone = || {
            Error::new(Kind::Unreachable, "the node stopped right after its start")
                .hint("see node.log in the root folder")
        };
        Client::running(&config)?.ok_or_else(gone)
    }

    /// Start the background node, in a process without threads.
    fn start_node(&self, listen: &ListenArgs) -> Result<()> {
        let mut command = std::process::Command::new("/proc/self/exe");
        let global = Global { json: true, ..self.global.clone() };
        command.arg("node").args(global.to_args()).args(listen.to_args());
        let ran = command.stdin(std::process::Stdio::null()).output();
        let ran = ran.map_err(|e| Error::io(Kind::Background, "cannot start the node", &e))?;
        if ran.status.success() {
            return Ok(());
        }
        let last = ran.stderr.split(|byte| *byte == b'\n').rfind(|line| !line.is_empty()).unwrap_or_default();
        match serde_json::from_slice::<ErrorBody>(last) {
            // Another command has just started a node.
            Ok(body) if Error::from(body.clone()).kind == Kind::RootLocked => Ok(()),
            Ok(body) => Err(body.into()),
            Err(_) => {
                Err(Error::new(Kind::Background, "the node did not start").hint("wizefs node --fg shows what happens"))
            }
        }
    }
}

/// How a node in the foreground ended. A signal is the normal end and not a failure; the exit code shows it.
fn ended(context: &Context, signal: Option<u8>) -> Result<u8> {
    let Some(signal) = signal else { return Ok(0) };
    context.out.done(&format!("ended by signal {signal}"));
    Ok(Kind::Signal(signal).exit())
}

/// Run a command. The exit code is 0, or 26 if damage was found and printed.
///
/// # Errors
/// Any failure; its kind has the exit code.
pub fn run(context: &Context, command: &Command) -> Result<u8> {
    crate::client::say_on(context.out);
    warn_of_packaged_root(context);
    // The command reports this error, if it needs a root.
    if !context.out.json && context.config().is_ok_and(|config| trial::is_trial(&config.root)) {
        context.out.alert(trial::NOTICE);
    }
    let result = run_once(context, command);
    if command.reads_once() { result } else { restart_if_stopping(context, result) }
}

/// If the node is stopping, wait for that, and start again as a process without threads, which may become the node itself.
fn restart_if_stopping(context: &Context, result: Result<u8>) -> Result<u8> {
    match result {
        Err(e) if e.kind == Kind::Stopping => {
            let root = Root::new(&context.config()?.root);
            // Another command may become the next node first.
            let is_next = || matches!(socket::connect(root.path()), Ok(Some(_)));
            if RootLock::wait_until_free(&root, is_next)? {
                let mut again = std::process::Command::new("/proc/self/exe");
                let mut given = std::env::args_os();
                // `mount.wizefs` takes different arguments, so the name matters.
                again.arg0(given.next().unwrap_or("wizefs".into())).args(given);
                return Err(Error::io(Kind::Failed, "cannot restart the command", &again.exec()));
            }
            Err(e)
        }
        result => result,
    }
}

/// Parse the value of `--every`.
fn seconds(text: &str) -> Result<u32, String> {
    let duration = || u32::try_from(text.parse::<jiff::SignedDuration>().ok()?.as_secs()).ok();
    let seconds = text.parse().ok().or_else(duration).filter(|seconds| (1..=86_400).contains(seconds));
    seconds.ok_or_else(|| "expected a time from 1s to 24h, such as 10s, 5m or 1h".to_owned())
}

/// The default root, if the machine also has a packaged one, which the user may mean.
fn beside_packaged_root(context: &Context) -> Option<PathBuf> {
    if context.global.root.is_some() || !service::is_root(PACKAGED_ROOT) {
        return None;
    }
    // The command reports this error, if it needs a root.
    Config::root_for(None).ok().filter(|root| root != Path::new(PACKAGED_ROOT))
}

fn warn_of_packaged_root(context: &Context) {
    if rustix::process::geteuid().is_root()
        && !context.out.json
        && let Some(own) = beside_packaged_root(context)
    {
        context.out.alert(&format!(
            "using {}, not the server's root folder: for that, add --root {PACKAGED_ROOT}",
            own.display()
        ));
    }
}

fn missing_root(context: &Context, kind: Kind, root: &Path) -> Error {
    let error = Error::new(kind, format!("there is no data directory {}", root.display()));
    match beside_packaged_root(context) {
        Some(_) => error.hint(format!("for the server's data directory {PACKAGED_ROOT}, use sudo")),
        None => error.hint("check --root, WIZEFS_ROOT and its disk. To begin a new one: wizefs create BUCKET"),
    }
}

fn run_once(context: &Context, command: &Command) -> Result<u8> {
    match command {
        Command::Create(args) => create::run(context, args).map(|()| 0),
        Command::Delete(args) => delete::run(context, args).map(|()| 0),
        Command::Mount(args) => mount::run(context, args),
        Command::Unmount(args) => unmount::run(context, args).map(|()| 0),
        Command::Put(args) => put::run(context, args).map(|()| 0),
        Command::Get(args) => get::run(context, args).map(|()| 0),
        Command::Remove(args) => remove::run(context, args).map(|()| 0),
        Command::List(args) => list::run(context, args).map(|()| 0),
        Command::Search(args) => search::run(context, args).map(|()| 0),
        Command::Export(args) => export::run(context, args).map(|()| 0),
        Command::Bucket(args) => bucket::run(context, args).map(|()| 0),
        Command::Check(args) => check::run(context, args),
        Command::Log(args) => log::run(context, args).map(|()| 0),
        Command::Verify(args) => verify::run(context, args),
        Command::Accept(args) => accept::run(context, args).map(|()| 0),
        Command::Compact(args) => compact::run(context, args).map(|()| 0),
        Command::Sync(args) => sync::run(context, args).map(|()| 0),
        Command::Wallet(args) => wallet::run(context, args).map(|()| 0),
        Command::Send(args) => send::run(context, args).map(|()| 0),
        Command::Token(args) => token::run(context, args).map(|()| 0),
        Command::Block(args) => block::run(context, args).map(|()| 0),
        Command::Mine(args) => block::mine(context, args).map(|()| 0),
        Command::Contact(args) => contact::run(context, args).map(|()| 0),
        Command::Share(args) => share::run(context, args).map(|()| 0),
        Command::Open(args) => open::run(context, args),
        Command::Chat(args) => chat::run(context, args).map(|()| 0),
        Command::Box(args) => boxes::run(context, args).map(|()| 0),
        Command::Publish(args) => publish::run(context, args).map(|()| 0),
        Command::Follow(args) => follow::run(context, args).map(|()| 0),
        Command::Forget(args) => forget::run(context, args).map(|()| 0),
        Command::Proof(args) => proof::run(context, args).map(|()| 0),
        Command::Witness(args) => witness::run(context, args).map(|()| 0),
        Command::Integrity(args) => integrity::run(context, args),
        Command::Status(args) => status::run(context, args).map(|()| 0),
        Command::Node(args) => node::run(context, args),
        Command::Login(args) => login::run(context, args).map(|()| 0),
        Command::Ui(args) => ui::run(context, args).map(|()| 0),
        Command::Stop(args) => stop::run(context, args).map(|()| 0),
        Command::Invite(args) => invite::run(context, args).map(|()| 0),
        Command::Join(args) => join::run(context, args).map(|()| 0),
        Command::Leave(args) => leave::run(context, args).map(|()| 0),
        Command::Nodes(args) => nodes::run(context, args).map(|()| 0),
        Command::Hand(args) => hand::run(context, args).map(|()| 0),
        Command::Repair(args) => repair::run(context, args).map(|()| 0),
        Command::Recover(args) => recover::run(context, args).map(|()| 0),
        Command::Doctor(args) => doctor::run(context, args),
        Command::Completions(args) => completions::run(context, args).map(|()| 0),
        Command::Man(args) => man::run(context, args).map(|()| 0),
        Command::Versions(args) => versions::run(context, args).map(|()| 0),
        Command::Diff(args) => diff::run(context, args).map(|()| 0),
        Command::Restore(args) => restore::run(context, args).map(|()| 0),
        Command::Undelete(args) => restore::undelete::run(context, args).map(|()| 0),
        Command::Note(args) => note::run(context, args).map(|()| 0),
        Command::User(args) => user::run(context, args).map(|()| 0),
        Command::Stake(args) => stake::run(context, args).map(|()| 0),
        Command::Agree(args) => agree::run(context, args).map(|()| 0),
        Command::Shards(args) => shards::run(context, args).map(|()| 0),
        Command::Offsite(args) => offsite::run(context, args).map(|()| 0),
        Command::Key(args) => key::run(context, args).map(|()| 0),
        Command::Problems(args) => problems::run(context, args),
        Command::Notify(args) => alerts::notify(context, args).map(|()| 0),
        Command::Heartbeat(args) => alerts::heartbeat(context, args).map(|()| 0),
    }
}

/// An absolute path, from one that may be relative to the working directory.
fn absolute(path: &Path) -> Result<PathBuf> {
    std::path::absolute(path).map_err(|e| Error::io(Kind::Usage, format!("cannot resolve {}", path.display()), &e))
}

/// End a command that has printed its result: it fails if it has left something out, and the error says what.
fn expect_complete(left: &[String]) -> Result<()> {
    if left.is_empty() { Ok(()) } else { Err(Error::new(Kind::Failed, listed(left))) }
}

/// Reads a size with a binary unit.
fn parse_size(text: &str) -> std::result::Result<u64, String> {
    let text = text.to_ascii_uppercase();
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let unit = unit.trim().trim_end_matches('B').trim_end_matches('I');
    let power = ["", "K", "M", "G", "T"].iter().position(|known| *known == unit);
    let bytes = power.and_then(|power| number.parse::<u64>().ok()?.checked_mul(1 << (10 * power)));
    bytes.ok_or_else(|| "expected a whole number with a unit, such as 500M or 2G".into())
}

/// `block 7`, or `pending`.
fn standing(block: Option<u64>) -> String {
    match block {
        Some(height) => format!("block {height}"),
        None => "pending".to_owned(),
    }
}
