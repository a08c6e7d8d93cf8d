//! Types the commands of the README and the tutorial into a shell, after those of `./start.sh`, and on the same root folder.

use crate::places::{top, wizefs_bin};
use crate::root::{Ran, TestRoot, finish};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::{Command, Stdio};

/// The shell prints this after each command, so that the outputs can be told apart.
const END: char = '\u{1e}';

/// A command of a console block, and its output according to the page.
struct Shown<'a> {
    command: &'a str,
    lines: Vec<&'a str>,
}

/// The commands of every `console` block.
fn transcript(text: &str) -> Vec<Shown<'_>> {
    let mut shown: Vec<Shown<'_>> = Vec::new();
    let blocks = text.split("```console\n").skip(1).filter_map(|block| block.split("```").next());
    for line in blocks.flat_map(str::lines).filter(|line| !line.is_empty()) {
        match line.strip_prefix("$ ") {
            Some(command) => shown.push(Shown { command, lines: Vec::new() }),
            None => shown.last_mut().expect("a command before its output").lines.push(line),
        }
    }
    shown
}

/// Whether a line matches the shown one. `…` matches anything, and any number of spaces matches one.
fn is_as_shown(line: &str, shown: &str) -> bool {
    let one_space = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let (line, shown) = (one_space(line), one_space(shown));
    let mut parts = shown.split('…');
    let Some(mut rest) = parts.next().and_then(|first| line.strip_prefix(first)) else { return false };
    let parts: Vec<&str> = parts.collect();
    let Some((last, inner)) = parts.split_last() else { return rest.is_empty() };
    for part in inner {
        let Some(at) = rest.find(part) else { return false };
        rest = &rest[at + part.len()..];
    }
    rest.ends_with(last)
}

/// The text between two markers.
fn between<'a>(text: &'a str, from: &str, to: &str) -> &'a str {
    let (_, rest) = text.split_once(from).unwrap_or_else(|| panic!("{from} is missing"));
    rest.split_once(to).unwrap_or_else(|| panic!("{to} is missing")).0
}

/// A user who has just built wizefs. The program is where `./start.sh` puts it, and the root folder is the default one.
pub(crate) struct Reader {
    root: TestRoot,
}

impl Reader {
    pub(crate) fn new(root: TestRoot) -> Reader {
        let home = root.outside();
        fs::create_dir_all(home.join(".local/share/wize/fs")).unwrap();
        symlink(home.join(".local/share/wize/fs"), root.path("").components().as_path()).unwrap();
        fs::create_dir_all(home.join(".cache/wizefs-target")).unwrap();
        let built = Path::new(wizefs_bin()).parent().unwrap();
        symlink(built, home.join(".cache/wizefs-target/release")).unwrap();
        Reader { root }
    }

    /// Run a script in one shell. Its services use a free port, and curl connects to that instead of the default port.
    pub(crate) fn shell(&self, script: &str) -> Ran {
        let home = self.root.outside();
        let mut shell = Command::new("bash");
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"WIZEFS_")) {
            shell.env_remove(name);
        }
        shell.args(["-c", script]).current_dir(home).env("HOME", home).env("LC_ALL", "C.UTF-8").env_remove("CURL_HOME");
        shell.env("WIZEFS_LISTEN", "127.0.0.1:0").env("WIZEFS_GRPC_LISTEN", "off");
        finish(shell.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap())
    }

    /// Create and mount the bucket as `./start.sh` does, with the lines of that script.
    fn first_bucket(&self) {
        let script = fs::read_to_string(top().join("scripts/up.sh")).unwrap();
        let lines = between(&script, "\nroot=\"${WIZEFS_ROOT", "\nrest=");
        assert!(lines.contains("create docs") && lines.contains("mount docs"), "{lines}");
        let program = "set -eu\nwizefs=$HOME/.cache/wizefs-target/release/wizefs\nroot=\"${WIZEFS_ROOT";
        self.shell(&format!("{program}{lines}")).expect(0);
        let rest = self.root.run("status --json").expect(0).json()["node"]["rest"].as_str().unwrap().to_owned();
        let elsewhere = format!("silent\nshow-error\nconnect-to = \"127.0.0.1:13000:{rest}\"\n");
        fs::write(self.root.outside().join(".curlrc"), elsewhere).unwrap();
    }

    /// Type the commands of a page into one shell, and compare what each prints.
    fn follow(&self, page: &str, before: &str) {
        let text = fs::read_to_string(top().join(page)).unwrap();
        let shown = transcript(&text);
        assert!(shown.len() >= 6, "{page} shows {} commands", shown.len());
        let typed: String = shown.iter().map(|one| format!("{}\nprintf '{END}'\n", one.command)).collect();
        let ran = self.shell(&format!("exec 2>&1\n{before}\n{typed}"));
        let printed: Vec<&str> = ran.stdout.split(END).collect();
        for (at, Shown { command, lines }) in shown.iter().enumerate() {
            let mut printed: Vec<&str> = printed.get(at).copied().unwrap_or_default().lines().collect();
            // This warning depends on the account and the machine.
            printed.retain(|line| !line.contains("user_allow_other"));
            let same =
                printed.len() == lines.len() && printed.iter().zip(lines).all(|(line, shown)| is_as_shown(line, shown));
            assert!(same, "$ {command}\nprinted {printed:#?}\n{page} shows {lines:#?}");
        }
    }
}

#[test]
fn readme_and_tutorial_do_what_they_show() {
    let root = or_skip!(TestRoot::with_fuse());
    let reader = Reader::new(root);
    reader.first_bucket();
    // As if it were installed.
    let path = "export PATH=~/.cache/wizefs-target/release:$PATH";
    reader.follow("README.md", path);
    reader.follow("docs/TUTORIAL.md", path);
    reader.follow("docs/TOKENS.md", path);
    reader.root.run("unmount docs").expect(0);
    assert_eq!(reader.root.run("status --json").expect(0).json()["node"]["running"], false);
    assert!(reader.root.mounts().is_empty());
}

#[test]
fn shown_lines_are_compared_by_what_they_say() {
    fn check(line: &str, shown: &str, expect: bool) {
        assert_eq!(is_as_shown(line, shown), expect, "{line} / {shown}");
    }
    check("a  b", "a b", true);
    check("mounted at /x/y (pid 7)", "mounted at …/y (pid …)", true);
    check("mounted at /x/z (pid 7)", "mounted at …/y (pid …)", false);
    check("abc", "ab", false);
    check("ab", "…ab…", true);
}
