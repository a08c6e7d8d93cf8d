//! `wizefs ui`.

use super::Context;
use crate::client::Client;
use axum::http::Method;
use serde_json::json;
use std::fs::OpenOptions;
use std::io::Write;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::{Status, Staying, Ticket, V};
use wizefs_datadir::config::{Config, ListenArgs};
use wizefs_datadir::root::Root;
use wizefs_server::background::{self, exit_code};
use wizefs_server::ui::assets;

/// Open the interface in the browser.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
Starts the node if none is running. The link works once, and for a minute.

Examples:
  wizefs ui                             open the interface in the browser
  wizefs ui --print                     print the link, for another browser
  wizefs ui --save-checker check.html   save the page that checks proofs without wizefs")]
pub struct Args {
    /// Print the link instead of opening it
    #[arg(long)]
    print: bool,
    /// Use a separate window, if wizefs-desktop, Chromium, Chrome, Edge or Brave is installed
    #[arg(long)]
    window: bool,
    /// Save the page that checks proofs to a new FILE, and open nothing
    #[arg(long, value_name = "FILE")]
    save_checker: Option<PathBuf>,
    /// Save the page that opens files encrypted with a passphrase to a new FILE, and open nothing
    #[arg(long, value_name = "FILE", conflicts_with = "save_checker")]
    save_opener: Option<PathBuf>,
    #[command(flatten)]
    listen: ListenArgs,
}

/// Start the node if necessary, and open the interface with a new ticket.
///
/// # Errors
/// As `server::run`; [`Kind::PortTaken`] if the running node has no REST port.
pub(crate) fn run(context: &Context, args: &Args) -> Result<()> {
    if let Some(file) = &args.save_checker {
        return save_page(context, file, assets::CHECKER, "checks proofs");
    }
    if let Some(file) = &args.save_opener {
        return save_page(context, file, assets::OPENER, "opens sealed files");
    }
    let config = context.serving_config(&args.listen)?;
    if let Some(address) = super::offsite::resume_rescue(context)? {
        return show_rescue(context, args, &page(address, false));
    }
    let client = match context.running_node(&config)? {
        Some(client) => {
            args.listen.agree(|| client.get("/v1/status"))?;
            client
        }
        None => start(context, &config)?,
    };
    let status: Status = client.get("/v1/status")?;
    let Some(address) = status.node.rest.as_deref().and_then(|text| text.parse().ok()) else {
        let error = Error::new(Kind::PortTaken, "the running node does not listen for browsers");
        return Err(error.hint("wizefs stop, then wizefs ui --listen 127.0.0.1:13000"));
    };
    let _staying: Staying = client.call(Method::POST, "/v1/stay", None::<&()>)?;
    let Ticket { ticket, .. } = client.call(Method::POST, "/v1/sessions", None::<&()>)?;
    let url = format!("{}#ticket={ticket}", page(address, status.node.tls.is_some()));
    if context.out.json {
        return context.out.document(&json!({"v": V, "url": url}));
    }
    let may_open = !args.print && has_screen();
    // Only a browser lets people accept the node's own certificate.
    let is_for_desktop = may_open && args.window && status.node.tls.is_none();
    if is_for_desktop && launch(Command::new("wizefs-desktop").env("WIZEFS_ROOT", &config.root)) {
        context.out.done("the interface opens in its own window");
        return Ok(());
    }
    if may_open && open(&url, args.window) {
        context.out.done("the interface opens in your browser");
        context.out.hint("wizefs ui --print shows a link for another browser");
        return Ok(());
    }
    context.out.line(&url)?;
    let port = address.port();
    context.out.done("this link works once, and for a minute");
    context.out.hint(&format!("from another computer, first run there: ssh -L {port}:127.0.0.1:{port} THIS-COMPUTER"));
    Ok(())
}

/// No node runs during a rescue, so its page needs no ticket.
fn show_rescue(context: &Context, args: &Args, url: &str) -> Result<()> {
    context.out.note("wizefs is restoring this computer from its backup, and starts when that is done");
    if context.out.json {
        return context.out.document(&json!({"v": V, "url": url}));
    }
    let is_opened = !args.print && has_screen() && open(url, args.window);
    if is_opened { Ok(()) } else { context.out.line(url) }
}

fn start(context: &Context, config: &Config) -> Result<Client> {
    context.warn_of_owner(config);
    let slow = |text: &str| context.out.note(text);
    background::start(&Root::new(&config.root), &slow, |reporter| {
        exit_code(wizefs_server::run(config, None, &reporter))
    })?;
    Client::running(config)?.ok_or_else(|| Error::new(Kind::Unreachable, "the node has ended again"))
}

/// The address for a browser on this machine. It is a number and not `localhost`, so that other programs' pages are foreign to it.
fn page(address: SocketAddr, tls: bool) -> String {
    let ip = if address.ip().is_unspecified() { IpAddr::V4(Ipv4Addr::LOCALHOST) } else { address.ip() };
    let scheme = if tls { "https" } else { "http" };
    format!("{scheme}://{}/ui/", SocketAddr::new(ip, address.port()))
}

fn has_screen() -> bool {
    ["DISPLAY", "WAYLAND_DISPLAY"].iter().any(|name| std::env::var_os(name).is_some_and(|value| !value.is_empty()))
}

/// Browsers that can show a page without their own bars.
const WITH_WINDOWS: [&str; 4] = ["chromium", "google-chrome", "microsoft-edge", "brave-browser"];

/// Whether the program could be started. It continues when this terminal is closed.
fn launch(command: &mut Command) -> bool {
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0).spawn().is_ok()
}

/// Whether a browser could be started.
fn open(url: &str, window: bool) -> bool {
    let start = |program: &str, argument: &str| launch(Command::new(program).arg(argument));
    let app = format!("--app={url}");
    (window && WITH_WINDOWS.iter().any(|browser| start(browser, &app))) || start("xdg-open", url)
}

fn save_page(context: &Context, file: &Path, page: &str, does: &str) -> Result<()> {
    let failed = |e: std::io::Error| match e.kind() {
        std::io::ErrorKind::AlreadyExists => {
            Error::new(Kind::FileExists, format!("{} already exists", file.display())).hint("choose another name")
        }
        _ => Error::io(Kind::Failed, format!("cannot write {}", file.display()), &e),
    };
    let mut saved = OpenOptions::new().write(true).create_new(true).open(file).map_err(failed)?;
    saved.write_all(assets::page(page)).map_err(failed)?;
    if context.out.json {
        return context.out.document(&json!({"v": V, "file": file}));
    }
    context.out.done(&format!("saved the page that {does} in {}", file.display()));
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_is_for_this_machine() {
        fn check(address: &str, tls: bool, expect: &str) {
            assert_eq!(page(address.parse().unwrap(), tls), expect);
        }
        check("127.0.0.1:7", false, "http://127.0.0.1:7/ui/");
        check("0.0.0.0:7", true, "https://127.0.0.1:7/ui/");
        check("[::1]:7", false, "http://[::1]:7/ui/");
    }
}
