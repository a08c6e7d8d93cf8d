//! `wizefs box`.

use super::confirm::{Effect, confirm};
use super::{Context, sending};
use crate::terminal::{Table, Terminal};
use axum::http::Method;
use wizefs_api::error::Result;
use wizefs_api::quantity::{count, short, size};
use wizefs_api::url::segment;
use wizefs_api::{self as api, BoxLine, Boxes, NewBox};

/// Manage the mailboxes for encrypted messages.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A mailbox is on a node that others can reach: your own, or that of a friend. Its host cannot read the messages.

Examples:
  wizefs node --site-listen 127.0.0.1:8080            on the host, behind a web server that adds HTTPS
  wizefs box add bob --at https://example.org         prints a line for Bob alone
  wizefs box use LINE                                 Bob: fetch from this mailbox, and put it on the card")]
pub struct Args {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Keep a mailbox for somebody on this node
    Add {
        /// What you call the owner of the mailbox
        #[arg(value_name = "NAME")]
        name: String,
        /// How much may wait, such as 500M [default: 1G]
        #[arg(long, value_name = "SIZE", value_parser = super::parse_size)]
        quota: Option<u64>,
        /// Where others reach this node [default: the address of --site-listen]
        #[arg(long, value_name = "URL")]
        at: Option<String>,
    },
    /// Use a mailbox that somebody keeps for you
    Use {
        /// What box add has printed
        #[arg(value_name = "LINE", required = true)]
        line: Vec<String>,
        /// Allow plain HTTP to another machine, as in a VPN or through Tor
        #[arg(long)]
        insecure: bool,
    },
    /// List the mailboxes that you keep, and those that you use
    List,
    /// Remove a mailbox with the messages in it, or stop using one
    Remove {
        /// The name of a mailbox that you keep, or the id of one that you use
        #[arg(value_name = "NAME")]
        name: String,
        /// Do not ask before a mailbox that you keep is erased; a script needs this
        #[arg(long, short)]
        yes: bool,
    },
}

impl Args {
    /// Whether the command may be the first one in a root folder.
    pub(crate) fn makes_root(&self) -> bool {
        matches!(self.what, What::Add { .. } | What::Use { .. })
    }
}

/// Do what the subcommand says.
///
/// # Errors
/// As `Mail::add_box`, `Mail::use_box` and `Mail::remove_box`.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, uri) = (&context.out, |name: &str| format!("/v1/boxes/{}", segment(name.as_bytes())));
    if let What::Remove { name, yes } = &args.what {
        confirm(out, Effect::Loss, *yes, || {
            let Boxes { hosted, .. } = context.with_node(|client| client.get("/v1/boxes"))?;
            let found = hosted.into_iter().find(|hosted| hosted.name == *name);
            Ok(found.map(|found| format!("erase the mailbox {name} with {}", count(found.letters, "waiting message"))))
        })?;
    }
    context.with_node(|client| {
        let boxes: Boxes = match &args.what {
            What::Add { name, quota, at } => {
                let added: BoxLine =
                    client.call(Method::PUT, &uri(name), Some(&NewBox { quota: *quota, at: at.clone() }))?;
                out.done(&format!("{name} has a box here. Give this line to {name} alone, because it empties the box"));
                return if out.json {
                    out.document(&added)
                } else {
                    out.line(&format!("wizefs box use {}", added.line))
                };
            }
            What::Use { line, insecure } => {
                let request = BoxLine { v: api::V, line: line.join(" "), insecure: *insecure };
                let boxes = client.call(Method::POST, "/v1/boxes", Some(&request))?;
                sending::exchange(client)?;
                out.done("letters for you wait in this box from now on");
                out.hint("give others your new card: wizefs contact card -o FILE");
                boxes
            }
            What::Remove { name, .. } => {
                let boxes = client.call(Method::DELETE, &uri(name), None::<&()>)?;
                out.done(&format!("the box {name} is removed"));
                boxes
            }
            What::List if out.json => client.get("/v1/boxes")?,
            What::List => return list(out, &client.get("/v1/boxes")?),
        };
        if out.json { out.document(&boxes) } else { Ok(()) }
    })
}

fn list(out: &Terminal, boxes: &Boxes) -> Result<()> {
    if boxes.hosted.is_empty() && boxes.used.is_empty() {
        out.hint("there are no boxes yet: wizefs box --help");
        return Ok(());
    }
    let mut table = Table::new(&["BOX", "LETTERS", "SIZE", "QUOTA", "WHERE"], &[false, true, true, true]);
    for kept in &boxes.hosted {
        table.row(
            out,
            vec![kept.name.clone(), kept.letters.to_string(), size(kept.bytes), size(kept.quota), "here".into()],
        )?;
    }
    for used in &boxes.used {
        let (dash, place) = (out.dash(), format!("yours, at {}", used.at));
        table.row(out, [short(&used.id), dash, dash, dash, &place].map(str::to_owned).into())?;
        used.problem.iter().for_each(|problem| out.alert(problem));
    }
    table.flush(out)
}
