//! The names of a machine's accounts. Files have only their numbers, which may mean other people on the next machine.

use crate::format::SmallFile;
use std::collections::{BTreeMap, BTreeSet};
use wizefs_fs::Account;

/// The name among the small files.
pub const FILE: &str = "accounts";

#[derive(Debug, Default, PartialEq, Eq)]
pub struct Accounts(BTreeMap<Account, String>);

/// How the accounts that some files use differ from what they were. Each has a line.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// Their numbers have other names now.
    pub taken: Vec<String>,
    /// Their numbers have no names now.
    pub missing: Vec<String>,
}

fn kind_and_number(account: Account) -> (&'static str, u32) {
    (if account.is_group { "group" } else { "user" }, account.number)
}

impl Accounts {
    /// The local accounts. Those of a directory service keep their numbers on a new machine.
    pub fn of_machine() -> Accounts {
        // A container may have neither file.
        let read = |path: &str| String::from_utf8_lossy(&std::fs::read(path).unwrap_or_default()).into_owned();
        Accounts::of_tables(&read("/etc/passwd"), &read("/etc/group"))
    }

    fn of_tables(passwd: &str, group: &str) -> Accounts {
        let mut accounts = Accounts::default();
        for (kind, table) in [("user", passwd), ("group", group)] {
            for line in table.lines().filter(|line| !line.starts_with('#')) {
                if let [name, _, number, ..] = line.split(':').collect::<Vec<&str>>()[..] {
                    accounts.add(kind, number, name);
                }
            }
        }
        accounts
    }

    /// Of two names for one number, the system shows the first.
    fn add(&mut self, kind: &str, number: &str, name: &str) {
        let account = match (kind, number.parse()) {
            ("user", Ok(uid)) => Account::user(uid),
            ("group", Ok(gid)) => Account::group(gid),
            _ => return,
        };
        self.0.entry(account).or_insert_with(|| name.to_owned());
    }

    pub fn to_file(&self) -> SmallFile {
        let line = |(account, name): (&Account, &String)| {
            let (kind, number) = kind_and_number(*account);
            format!("{kind}:{number}:{name}\n")
        };
        SmallFile { mode: 0o600, bytes: self.0.iter().map(line).collect::<String>().into_bytes() }
    }

    pub fn of_file(file: &SmallFile) -> Accounts {
        let mut accounts = Accounts::default();
        for line in String::from_utf8_lossy(&file.bytes).lines() {
            if let [kind, number, name] = line.split(':').collect::<Vec<&str>>()[..] {
                accounts.add(kind, number, name);
            }
        }
        accounts
    }

    /// Compare these earlier accounts with the present ones. A number that had no name cannot differ.
    pub fn differences(&self, present: &Accounts, used: &BTreeSet<Account>) -> Differences {
        let mut differences = Differences::default();
        for (account, name) in self.0.iter().filter(|(account, _)| used.contains(account)) {
            let (kind, number) = kind_and_number(*account);
            match present.0.get(account) {
                Some(other) if other == name => {}
                Some(other) => differences.taken.push(format!("{kind} {number} was {name}, and is {other} here")),
                None => differences.missing.push(format!("{kind} {name} ({number})")),
            }
        }
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_used_numbers_that_have_lost_their_names_differ() {
        let before =
            Accounts::of_tables("ann:x:1000:9::/:\nbob:x:1001:9::/:\nsshd:x:105:9::/:\n+::::\n", "staff:x:1000:ann\n");
        let after = Accounts::of_tables(
            "# new\nbob:x:1000:9::/:\nntp:x:105:9::/:\ncat:x:7:9::/:\n",
            "staff:x:1000:\nalso:x:1000:\n",
        );
        let saved = Accounts::of_file(&before.to_file());
        assert_eq!(saved, before);

        let used = BTreeSet::from([Account::user(1000), Account::user(1001), Account::user(7), Account::group(1000)]);
        let Differences { taken, missing } = saved.differences(&after, &used);
        assert_eq!(taken, ["user 1000 was ann, and is bob here"]);
        assert_eq!(missing, ["user bob (1001)"]);
        assert_eq!(saved.differences(&before, &used), Differences::default());
    }
}
