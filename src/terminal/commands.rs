//! The names of the commands, for the help and for hints.

/// The list of commands in the help, in the order in which a new user needs them.
const GROUPS: [(&str, &str); 10] = [
    ("Common commands", "create mount unmount status log versions restore verify offsite export ui"),
    ("Files", "list put get remove undelete search diff sync repair accept forget"),
    ("Buckets", "bucket check compact delete"),
    ("Evidence", "proof witness note key"),
    ("Administration", "node stop login user problems doctor notify heartbeat"),
    ("Several machines", "invite join nodes hand leave recover stake agree shards"),
    ("Sharing", "contact share open chat box publish follow"),
    ("Ledger", "integrity block mine"),
    ("Coins and ownership", "wallet send token"),
    ("Help", "help completions man"),
];
const ALIASES: [&str; 9] = ["backup", "c", "d", "g", "ls", "m", "p", "r", "u"];

pub(crate) trait CommandList {
    /// Show the subcommands in groups, each with the first line of its own help.
    fn list_in_groups(self) -> Self;
}

impl CommandList for clap::Command {
    fn list_in_groups(self) -> Self {
        let mut text = String::new();
        for (title, names) in GROUPS {
            text += &format!("\n{title}:\n");
            for name in names.split(' ') {
                let command = self.find_subcommand(name);
                let label = match command.and_then(|command| command.get_visible_aliases().next()) {
                    Some(alias) => format!("{name} ({alias})"),
                    None => name.to_owned(),
                };
                // clap adds its own command `help` later.
                let about = command.and_then(clap::Command::get_about).map(ToString::to_string);
                text += &format!(
                    "  {label:<16} {}\n",
                    about.as_deref().unwrap_or("Explain a command, or the topic exit-codes")
                );
            }
        }
        self.before_help(text.trim().to_owned())
    }
}

/// Add this flag to each wizefs command in a text, unless the text sends the reader to another machine.
pub(crate) fn with_flag(text: &str, flag: &str) -> String {
    if text.starts_with("on ") || text.contains(" there: ") || text.contains(" on another machine") {
        return text.to_owned();
    }

    let is_command = |word: &&str| {
        ALIASES.contains(word) || GROUPS.iter().any(|(_, names)| names.split(' ').any(|name| name == *word))
    };
    let mut words = text.split(' ').peekable();
    let mut typed = Vec::new();
    while let Some(word) = words.next() {
        typed.push(word);
        // The word wizefs alone is only part of a sentence.
        if word == "wizefs" && words.peek().is_some_and(is_command) {
            typed.push(flag);
        }
    }
    typed.join(" ")
}
