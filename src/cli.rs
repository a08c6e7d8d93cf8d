//! The command line: global options, the list of commands, and the help.
//!
//! A new command is one file in `cmd/` with its arguments and its run function, one variant of [`Command`] and one entry in
//! `GROUPS`. A test fails if the entry is missing.

pub mod fstab;

use crate::cmd;
use crate::terminal::commands::CommandList;
use clap::builder::FalseyValueParser;
use clap::{ArgAction, Args, ColorChoice, Parser, Subcommand};
use std::ffi::OsString;
use std::path::PathBuf;
use wizefs_api::error::Kind;

/// The examples below the help.
pub(crate) const EXAMPLES: &str = "\
Examples:
  wizefs create docs --mount               a folder with a history
  wizefs create work --from ~/work         adopt a folder of yours, in place
  wizefs put report.pdf docs               store a file, mounted or not
  wizefs log docs                          what changed, and when
  wizefs restore docs --at 1h              restore the files of an hour ago
  wizefs sync && wizefs verify docs        compare every byte with the ledger
  wizefs proof docs/a.txt -o a.proof       a proof for others: wizefs verify a.txt --proof a.proof
  wizefs ui                                the same in your browser, and calls with contacts

Global options and options of the node have variables: --root is WIZEFS_ROOT, --listen is WIZEFS_LISTEN, and so on.
Help for a command: wizefs COMMAND --help. Help with a problem: wizefs doctor.";
/// Files and folders, for the manual.
pub(crate) const FILES: [(&str, &str); 6] = [
    (
        "~/.local/share/wize/fs",
        "The data directory, ROOT: buckets, ledger and wallets. Choose another one with --root or WIZEFS_ROOT.",
    ),
    (
        "ROOT/node.conf",
        "Optional settings as JSON: where the node listens, and the stamp of a new chain. Flags and variables override them.",
    ),
    ("ROOT/wizedb.conf, ROOT/buckets/BUCKET/wizefs.conf", "Which buckets exist, and what each one is."),
    (
        "ROOT/mnt/BUCKET",
        "The default mountpoint of a bucket, or a link to its adopted folder. It exists only while the bucket is mounted.",
    ),
    ("ROOT/wallets", "Keys, which only their owner can read. A person who has them can sign in your name."),
    ("ROOT/node.log", "Messages of a node in the background."),
];

/// The text below the help.
fn after_help() -> String {
    format!("{EXAMPLES}\nExit codes: wizefs help exit-codes.")
}

/// Folders whose history you can prove: every change in a mounted bucket, by any program, is hashed, signed and recorded.
#[derive(Debug, Parser)]
#[command(
    name = "wizefs",
    version,
    help_template = "{about}\n\n{usage-heading} {usage}\n\n{before-help}Options:\n{options}{after-help}",
    list_in_groups(),
    after_help = after_help(),
    mut_subcommands = |command| command.disable_help_subcommand(true),
    arg_required_else_help = true,
    max_term_width = 120
)]
pub struct CommandLine {
    /// Flags of every command.
    #[command(flatten)]
    pub global: Global,
    /// What to do.
    #[command(subcommand)]
    pub command: Command,
}

/// Flags that stand before or after the command.
#[derive(Debug, Clone, Args)]
pub struct Global {
    /// The data directory (ROOT), with buckets, ledger and wallets [default: ~/.local/share/wize/fs]
    #[arg(
        long,
        global = true,
        value_name = "DIR",
        env = "WIZEFS_ROOT",
        hide_env = true,
        help_heading = "Global options"
    )]
    pub root: Option<PathBuf>,
    /// Print the result as JSON on stdout, and a failure as one JSON line on stderr
    #[arg(long, global = true, env = "WIZEFS_JSON", hide_env = true, action = ArgAction::SetTrue,
          value_parser = FalseyValueParser::new(), help_heading = "Global options")]
    pub json: bool,
    /// Print errors only
    #[arg(short, long, global = true, env = "WIZEFS_QUIET", hide_env = true, action = ArgAction::SetTrue,
          value_parser = FalseyValueParser::new(), help_heading = "Global options")]
    pub quiet: bool,
    /// Print debug output to stderr
    #[arg(long, global = true, env = "WIZEFS_DEBUG", hide_env = true, action = ArgAction::SetTrue,
          value_parser = FalseyValueParser::new(), help_heading = "Global options")]
    pub debug: bool,
    /// Use colours: auto, always or never (NO_COLOR is respected)
    #[arg(
        long,
        global = true,
        value_name = "WHEN",
        env = "WIZEFS_COLOR",
        hide_env = true,
        default_value = "auto",
        hide_default_value = true,
        hide_possible_values = true,
        help_heading = "Global options"
    )]
    pub color: ColorChoice,
}

impl Global {
    /// The same options as arguments.
    pub(crate) fn to_args(&self) -> Vec<OsString> {
        let flags = [("--json", self.json), ("--quiet", self.quiet), ("--debug", self.debug)];
        let mut args: Vec<OsString> = flags.iter().filter(|(_, on)| *on).map(|(flag, _)| flag.into()).collect();
        args.push(format!("--color={}", self.color).into());
        if let Some(root) = &self.root {
            args.extend(["--root".into(), root.clone().into_os_string()]);
        }
        args
    }
}

/// Every command, with its aliases.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Create a bucket, or adopt a folder as one
    #[command(visible_alias = "c")]
    Create(cmd::create::Args),
    /// Delete a bucket, which can be undone for its days
    #[command(visible_alias = "d")]
    Delete(cmd::delete::Args),
    /// Mount a bucket as an ordinary folder
    #[command(visible_alias = "m")]
    Mount(cmd::mount::Args),
    /// Unmount a bucket, and wait until everything is recorded
    #[command(visible_alias = "u")]
    Unmount(cmd::unmount::Args),
    /// Store a file
    #[command(visible_alias = "p")]
    Put(cmd::put::Args),
    /// Fetch a file, and compare it with the ledger
    #[command(visible_alias = "g")]
    Get(cmd::get::Args),
    /// Remove a file
    #[command(visible_alias = "r")]
    Remove(cmd::remove::Args),
    /// List the buckets, or the files of one
    #[command(visible_alias = "ls")]
    List(cmd::list::Args),
    /// Find files by name, content hash or transaction
    Search(cmd::search::Args),
    /// Export a folder with its history and proofs, for an auditor
    Export(cmd::export::Args),
    /// Change a bucket's settings, or undelete or erase it
    Bucket(cmd::bucket::Args),
    /// Check the structure and mount state of a bucket
    Check(cmd::check::Args),
    /// Rewrite the archive of an lz bucket without holes
    Compact(cmd::compact::Args),
    /// Show who changed what and when, newest first
    Log(cmd::log::Args),
    /// Compare files with the ledger
    Verify(cmd::verify::Args),
    /// Accept changes that were made outside wizefs
    Accept(cmd::accept::Args),
    /// Wait until everything done so far is final
    Sync(cmd::sync::Args),
    /// Write a proof of what a file contains, and since when
    Proof(cmd::proof::Args),
    /// Erase a transaction and its version, or only old versions
    Forget(cmd::forget::Args),
    /// Get trusted timestamps for the ledger, or save a checkpoint
    Witness(cmd::witness::Args),
    /// Check the whole ledger, from its first block
    Integrity(cmd::integrity::Args),
    /// Manage the contacts for sharing and messages
    Contact(cmd::contact::Args),
    /// Share files with contacts, end-to-end encrypted
    Share(cmd::share::Args),
    /// Decrypt a shared file that came by e-mail or on a USB drive
    Open(cmd::open::Args),
    /// Read and write signed, encrypted messages
    Chat(cmd::chat::Args),
    /// Manage the mailboxes for encrypted messages
    Box(cmd::boxes::Args),
    /// Serve a folder as a web site, and prove all its pages
    Publish(cmd::publish::Args),
    /// Keep a checked copy of a site
    Follow(cmd::follow::Args),
    /// Manage keys, addresses and coins
    Wallet(cmd::wallet::Args),
    /// Send coins
    Send(cmd::send::Args),
    /// Manage ownership tokens: who owns a file, and who may use it
    Token(cmd::token::Args),
    /// Print a block
    Block(cmd::block::Args),
    /// Commit a block now
    Mine(cmd::block::MineArgs),
    /// Show the node, the ledger and the buckets
    Status(cmd::status::Args),
    /// Check the installation, and suggest fixes
    Doctor(cmd::doctor::Args),
    /// Open the interface in the browser
    Ui(cmd::ui::Args),
    /// Start the node when you log in
    Login(cmd::login::Args),
    /// Run the node without a mount
    Node(cmd::node::Args),
    /// Stop the running node
    Stop(cmd::stop::Args),
    /// Invite another machine into the cluster
    Invite(cmd::invite::Args),
    /// Join the cluster of the machine that invited this one
    Join(cmd::join::Args),
    /// Remove this machine, or another one, from the cluster
    Leave(cmd::leave::Args),
    /// List the machines of the cluster
    Nodes(cmd::nodes::Args),
    /// Make another machine the home of a bucket
    Hand(cmd::hand::Args),
    /// Replace damaged files with the recorded content
    Repair(cmd::repair::Args),
    /// Continue alone after most machines are permanently lost
    Recover(cmd::recover::Args),
    /// Print a script for shell completion
    Completions(cmd::completions::Args),
    /// Write the manual pages
    Man(cmd::man::Args),
    /// List the versions of a file, even a renamed or deleted one
    Versions(cmd::versions::Args),
    /// List what was added, changed, removed or moved since a time
    Diff(cmd::diff::Args),
    /// Restore a file or folder to an earlier state
    Restore(cmd::restore::Args),
    /// Restore deleted files, or a deleted bucket
    Undelete(cmd::restore::undelete::Args),
    /// Add a signed note to a change
    Note(cmd::note::Args),
    /// Manage users, their access tokens and their roles
    User(cmd::user::Args),
    /// Lock coins to vote, among machines of different owners
    Stake(cmd::stake::Args),
    /// List the open requests of the machines, or agree to one
    Agree(cmd::agree::Args),
    /// List the histories that one main chain vouches for
    Shards(cmd::shards::Args),
    /// Back up everything to a disk or S3, and restore it
    #[command(visible_alias = "backup")]
    Offsite(cmd::offsite::Args),
    /// Print the key that checks your proofs, and its fingerprint
    Key(cmd::key::Args),
    /// List what needs attention, or acknowledge a problem
    Problems(cmd::problems::Args),
    /// Run a command when a problem begins or ends
    Notify(cmd::alerts::NotifyArgs),
    /// Ping a monitoring URL while there is no problem
    Heartbeat(cmd::alerts::HeartbeatArgs),
}

impl Command {
    /// Whether the command reads input that can be read only once (standard input, a pipe), so that it cannot be restarted.
    pub(crate) fn reads_once(&self) -> bool {
        match self {
            Command::Put(args) => args.reads_once(),
            Command::Offsite(args) => args.makes_root(),
            // A message that is stored already must not be sent again.
            other => matches!(other, Command::Share(_) | Command::Chat(_) | Command::Contact(_)),
        }
    }

    /// How the command fails when it asks for a data directory that is missing. `None` if it goes on without one.
    pub fn needs_root(&self) -> Option<Kind> {
        match self {
            // These create something, and the directory with it.
            Command::Create(_) | Command::Node(_) | Command::Ui(_) | Command::Login(_) | Command::Mine(_) => None,
            Command::Invite(_) | Command::Join(_) | Command::Publish(_) => None,
            Command::Contact(args) if args.makes_root() => None,
            Command::Box(args) if args.makes_root() => None,
            Command::Witness(args) if args.makes_root() => None,
            Command::Follow(args) if !args.is_of_all() => None,
            Command::Wallet(args) if args.makes_key() => None,
            Command::Token(args) if args.is_mint() => None,
            Command::Offsite(args) if args.makes_root() => None,

            // These only look for it.
            Command::Stop(_) | Command::Doctor(_) | Command::Open(_) => None,
            Command::List(args) if args.is_of_all() => None,

            Command::Delete(_) | Command::Mount(_) | Command::Unmount(_) | Command::Check(_) | Command::Compact(_) => {
                Some(Kind::BucketUnknown)
            }
            Command::Put(_) | Command::Get(_) | Command::Remove(_) | Command::Accept(_) | Command::List(_) => {
                Some(Kind::BucketUnknown)
            }
            Command::Versions(_) | Command::Diff(_) | Command::Restore(_) | Command::Undelete(_) | Command::Note(_) => {
                Some(Kind::BucketUnknown)
            }
            Command::Bucket(_) | Command::Export(_) => Some(Kind::BucketUnknown),
            _ => Some(Kind::Root),
        }
    }

    /// Whether the command may become the background node, whose tracing goes to `node.log`.
    pub fn may_go_to_the_background(&self) -> bool {
        match self {
            Command::Mount(args) => !args.is_foreground(),
            Command::Node(args) => !args.is_foreground(),
            Command::Ui(_) => true,
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn commands_in_a_text_are_given_a_flag() {
        fn check(text: &str, expect: &str) {
            assert_eq!(crate::terminal::commands::with_flag(text, "--root /r"), expect);
        }
        check("wizefs mount docs", "wizefs --root /r mount docs");
        check("x: wizefs d a, or wizefs ls", "x: wizefs --root /r d a, or wizefs --root /r ls");
        check("on lab: wizefs agree 1", "on lab: wizefs agree 1");
        check("delete it there: wizefs delete a", "delete it there: wizefs delete a");
        check("wizefs adopts archives", "wizefs adopts archives");
        check("wizefs --help", "wizefs --help");
        check("wizefs", "wizefs");
    }

    #[test]
    fn the_parser_is_sound() {
        CommandLine::command().debug_assert();
    }

    #[test]
    fn every_command_teaches_with_examples() {
        for command in CommandLine::command().get_subcommands() {
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            let (_, examples) = help.split_once("Examples:\n").unwrap_or_else(|| panic!("{}", command.get_name()));
            let name = command.get_name();
            assert!(examples.contains(&format!("wizefs {name}")), "the examples of {name} do not use it");
        }
    }

    #[test]
    fn every_command_is_in_the_help() {
        let help = CommandLine::command().term_width(80).render_help().to_string();
        for command in CommandLine::command().get_subcommands().filter(|command| !command.is_hide_set()) {
            let name = command.get_name();
            let line = help.lines().find(|line| line.starts_with(&format!("  {name} "))).unwrap_or_default();
            assert!(
                line.ends_with(&command.get_about().unwrap().to_string()),
                "{name} needs one line of 80 columns: {line}"
            );
            assert!(command.get_visible_aliases().all(|alias| line.contains(&format!("({alias})"))), "{line}");
        }
    }

    #[test]
    fn global_flags_work_before_and_after_the_command() {
        fn check(line: &str, expect: (bool, bool, &str)) {
            let cli = CommandLine::try_parse_from(line.split(' ')).unwrap();
            let Global { json, quiet, root, .. } = cli.global;
            let root = root.as_deref().and_then(|root| root.to_str());
            assert_eq!((json, quiet, root), (expect.0, expect.1, Some(expect.2)), "{line}");
        }
        check("wizefs --json --root /r list", (true, false, "/r"));
        check("wizefs list --json -q --root /r", (true, true, "/r"));
        check("wizefs c docs --root=/r", (false, false, "/r"));
        check("wizefs --root /r m docs -f --notifypid 7", (false, false, "/r"));
    }

    #[test]
    fn each_action_is_a_command() {
        for action in wizefs_api::problem::Action::samples(&wizefs_api::name::BucketName::new("docs").unwrap()) {
            let line = action.to_string();
            let refusal = CommandLine::try_parse_from(line.split(' ')).err();
            assert!(refusal.is_none_or(|refusal| refusal.kind() == clap::error::ErrorKind::DisplayHelp), "{line}");
            assert!(line.len() < 60, "{line}");
        }
    }
}
