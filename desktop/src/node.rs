//! How this program reaches the node: through the command `wizefs`, and through `node.sock`.

use crate::Result;
use serde_json::Value;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::os::fd::AsRawFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::Command;

/// The root folder, as `wizefs` finds it.
pub(crate) fn root() -> PathBuf {
    let named = std::env::var_os("WIZEFS_ROOT").and_then(|root| std::path::absolute(root).ok());
    named.unwrap_or_else(|| gtk::glib::home_dir().join(".local/share/wize/fs"))
}

/// Start the node or find it. Returns the address of its page, with a ticket that works once.
pub(crate) fn link() -> Result<String> {
    Ok(run("ui")?["url"].as_str().ok_or("wizefs ui printed no link")?.to_owned())
}

pub(crate) fn starts_at_login() -> Result<bool> {
    Ok(run("login")?["login"] == true)
}

fn run(command: &str) -> Result<Value> {
    let beside = std::env::current_exe().ok().map(|own| own.with_file_name("wizefs")).filter(|path| path.is_file());
    let program = beside.unwrap_or_else(|| PathBuf::from("wizefs"));
    let ran = Command::new(&program).args([command, "--json"]).output();
    let ran = ran.map_err(|e| format!("cannot run {}: {e}", program.display()))?;
    if ran.status.success() {
        return Ok(serde_json::from_slice(&ran.stdout)?);
    }
    let printed = String::from_utf8_lossy(&ran.stderr);
    let failure: Value = serde_json::from_str(printed.lines().last().unwrap_or_default()).unwrap_or_default();
    Err(failure["error"]["message"].as_str().unwrap_or(&printed).into())
}

/// The lines of the body of a reply. With HTTP/1.0, the body is not cut into chunks.
pub(crate) fn get(path: &str) -> io::Result<impl Iterator<Item = String>> {
    // The path of the root folder may be too long for the address of a socket.
    let folder = File::open(root())?;
    let mut stream = UnixStream::connect(format!("/proc/self/fd/{}/node.sock", folder.as_raw_fd()))?;
    write!(stream, "GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
    Ok(BufReader::new(stream).lines().map_while(io::Result::ok).skip_while(|line| !line.is_empty()).skip(1))
}
