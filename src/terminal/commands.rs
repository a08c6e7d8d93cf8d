//! The names of the commands, for the help and for hints.

/// The list of commands in the help, in the order in which a new user needs them.
pub(crate) const GROUPS: &str = "\
Buckets:  create (c)   delete (d)   mount (m)   unmount (u)   list (ls)   check
          bucket       compact
Files:    put (p)      get (g)      remove (r)  search
Versions: versions     diff         restore     offsite
Ledger:   log          verify       accept      repair        sync
          integrity    block        mine        forget
Evidence: proof        export       witness     note          user         key
People:   contact      share        open        chat          box
Sites:    publish      follow
Coins:    wallet       send         token
Node:     ui           node         stop          login
Health:   status       problems     doctor      notify        heartbeat
Cluster:  invite       join         leave       nodes         hand
          recover      stake        agree       shards
Help:     help         completions  man";

/// Add this flag to each wizefs command in a text, unless the text sends the reader to another machine.
pub(crate) fn with_flag(text: &str, flag: &str) -> String {
    if text.starts_with("on ") || text.contains(" there: ") {
        return text.to_owned();
    }

    let is_command = |word: &&str| GROUPS.split_whitespace().any(|name| name.trim_matches(['(', ')']) == *word);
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
