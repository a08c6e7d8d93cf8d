//! Every file that names the current version agrees with `Cargo.toml`.

use crate::sources::top;
use std::fs;

const VERSION: &str = env!("CARGO_PKG_VERSION");

fn read(path: &str) -> String {
    fs::read_to_string(top().join(path)).unwrap()
}

#[test]
fn the_changelog_begins_with_this_version() {
    let changelog = read("CHANGELOG.md");
    let first = changelog.lines().find_map(|line| line.strip_prefix("## "));
    assert_eq!(first, Some(VERSION));
}

#[test]
fn the_desktop_package_and_the_install_commands_have_this_version() {
    assert!(read("desktop/Cargo.toml").contains(&format!("\nversion = \"{VERSION}\"\n")));
    for page in ["README.md", "docs/OPERATIONS.md"] {
        assert!(read(page).contains(&format!("wizefs_{VERSION}_amd64.deb")), "{page}");
    }
}
