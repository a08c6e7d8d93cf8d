//! The program: parse the command line, set up logging and colours, run the command, return an exit code.

mod allocator;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, Parser};
use clap_complete::CompleteEnv;
use std::ffi::OsString;
use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;
use wizefs::cli::{Command, CommandLine, fstab};
use wizefs::cmd::completions::VARIABLE;
use wizefs::cmd::{self, Context};
use wizefs::terminal::{Terminal, interrupt, stdin, talk};
use wizefs_api::error::EXIT_BY_SIGNAL;
use wizefs_api::error::EXIT_CODES;
use wizefs_api::error::Error;
use wizefs_api::error::Kind;

/// The C library calls what is in this section before `main`.
#[used]
#[unsafe(link_section = ".init_array")]
static LOOK_AT_STDIN: extern "C" fn() = stdin::look;

fn main() -> ExitCode {
    interrupt::survive_questions();
    CompleteEnv::with_factory(CommandLine::command).var(VARIABLE).complete();
    let program = std::env::args_os().next();
    if fstab::is_helper(program.as_deref()) {
        return mount_helper();
    }
    match CommandLine::try_parse() {
        Ok(cli) => ExitCode::from(run(cli)),
        Err(error) if error.kind() == ErrorKind::DisplayVersion => show_version(),
        Err(error) if error.kind() == ErrorKind::InvalidSubcommand && asks_for_exit_codes() => show_exit_codes(),
        Err(error) => usage(&with_safe_tips(error)),
    }
}

/// Print the version, and the commit if the build knows it. The library does not read the commit, or each commit would recompile it.
fn show_version() -> ExitCode {
    let version = env!("CARGO_PKG_VERSION");
    let line = match option_env!("WIZEFS_COMMIT") {
        None | Some("") => format!("wizefs {version}"),
        Some(commit) => format!("wizefs {version} ({commit})"),
    };

    print(&line)
}

fn asks_for_exit_codes() -> bool {
    Vec::from_iter(std::env::args_os()).windows(2).any(|words| words == ["help", "exit-codes"])
}

fn show_exit_codes() -> ExitCode {
    let mut text = "Exit codes:\n".to_owned();
    for (code, meaning) in EXIT_CODES {
        text += &format!("  {code:>5}  {meaning}\n");
    }
    print(&format!("{text}  128+n  {EXIT_BY_SIGNAL}"))
}

fn print(text: &str) -> ExitCode {
    match writeln!(std::io::stdout(), "{text}") {
        Ok(()) => ExitCode::SUCCESS,
        Err(_) => ExitCode::FAILURE,
    }
}

/// Run as a helper of mount(8), with its arguments and exit codes.
fn mount_helper() -> ExitCode {
    let parsed = fstab::arguments(std::env::args_os().skip(1)).and_then(|arguments| {
        let program = OsString::from("wizefs");
        CommandLine::try_parse_from(std::iter::once(program).chain(arguments)).map_err(|e| e.to_string())
    });
    match parsed {
        Ok(cli) => ExitCode::from(if run(cli) == 0 { 0 } else { fstab::EXIT_FAILED }),
        Err(text) => {
            talk(&format!("mount.wizefs: {}", text.trim_end()));
            ExitCode::from(fstab::EXIT_USAGE)
        }
    }
}

/// Run a command line and return its exit code.
fn run(cli: CommandLine) -> u8 {
    match cli.global.color {
        clap::ColorChoice::Auto => {}
        clap::ColorChoice::Always => anstream::ColorChoice::Always.write_global(),
        clap::ColorChoice::Never => anstream::ColorChoice::Never.write_global(),
    }
    trace(&cli);
    let out = Terminal::new(cli.global.json, cli.global.quiet);
    let variable = std::env::var_os("WIZEFS_ROOT").map(PathBuf::from);
    let out = match &cli.global.root {
        Some(root) if variable.as_ref() != Some(root) => out.in_root(root),
        _ => out,
    };
    let context = Context { global: cli.global, out, needs_root: cli.command.needs_root() };
    match cmd::run(&context, &cli.command) {
        Ok(code) => code,
        Err(error) => {
            // A reader that has seen enough (`| head`) is not an error to report.
            if error.kind != Kind::Signal(13) {
                out.error(&error);
            }
            error.kind.exit()
        }
    }
}

/// The values of a variable that clap takes as false.
const FALSE: [&str; 7] = ["", "n", "no", "f", "false", "off", "0"];

/// Print the help for `wizefs` without arguments. If a variable such as WIZEFS_ROOT is set, clap does not do it.
fn show_help() -> ExitCode {
    match CommandLine::command().print_help() {
        Ok(()) => ExitCode::from(Kind::Usage.exit()),
        Err(_) => ExitCode::FAILURE,
    }
}

/// The commands that a mistyped word must not lead to, at any level.
const DESTRUCTIVE: [&str; 8] = ["burn", "delete", "erase", "forget", "leave", "prune", "recover", "remove"];

/// Leave those out of clap's similar commands. Aliases of one letter go too, because they hide what they do.
fn with_safe_tips(mut error: clap::Error) -> clap::Error {
    if let Some(ContextValue::Strings(mut similar)) = error.remove(ContextKind::SuggestedSubcommand) {
        similar.retain(|name| name.len() > 1 && !DESTRUCTIVE.contains(&name.as_str()));
        if !similar.is_empty() {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(similar));
        }
    }
    error
}

/// Print help or a usage error as clap does. If JSON was requested, an error is one JSON line.
fn usage(error: &clap::Error) -> ExitCode {
    if matches!(error.kind(), ErrorKind::MissingSubcommand | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand)
        && std::env::args_os().len() <= 1
    {
        return show_help();
    }
    let variable = std::env::var("WIZEFS_JSON").is_ok_and(|value| !FALSE.contains(&value.to_lowercase().as_str()));
    let json = variable || std::env::args_os().any(|arg| arg == "--json");
    if json && error.use_stderr() {
        Terminal::new(true, false).error(&Error::new(Kind::Usage, message(&error.to_string())));
    } else if error.print().is_err() && !error.use_stderr() {
        return ExitCode::FAILURE;
    }
    ExitCode::from(if error.use_stderr() { Kind::Usage.exit() } else { 0 })
}

/// The message in clap's output: its first line and, if that ends with a colon, the list that follows.
fn message(text: &str) -> String {
    let mut lines = text.lines();
    let first = lines.next().unwrap_or_default().trim_start_matches("error: ");
    if !first.ends_with(':') {
        return first.to_owned();
    }
    let details: Vec<&str> = lines.map(str::trim).take_while(|line| !line.is_empty()).collect();
    format!("{first} {}", details.join(", "))
}

/// Commands are silent unless asked. The background node logs what an operator should know. `WIZEFS_TRACE` takes a filter.
fn trace(cli: &CommandLine) {
    let default = match (cli.global.debug, cli.command.may_go_to_the_background()) {
        (true, _) => "debug,hyper_util=info,hyper=info,h2=info",
        (false, true) => "info",
        (false, false) if matches!(cli.command, Command::Mount(_) | Command::Node(_)) => "warn",
        // A command that is its own node already prints the error of its failed request.
        (false, false) => "warn,wizefs_api::response=error,wizefs_server::rest=error,wizefs_server::http=error",
    };
    wizefs_server::trace::start(default);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_tip_names_a_command_that_destroys() {
        let tips = |line: &str| {
            let error = with_safe_tips(CommandLine::try_parse_from(line.split(' ')).err().unwrap());
            error.get(ContextKind::SuggestedSubcommand).map(ToString::to_string).unwrap_or_default()
        };
        assert!(tips("wizefs stauts").contains("status"));
        for (line, destructive) in [
            ("wizefs du", "d"),
            ("wizefs grep", "r"),
            ("wizefs delet", "delete"),
            ("wizefs forge", "forget"),
            ("wizefs offsite prun", "prune"),
            ("wizefs box remov", "remove"),
        ] {
            assert!(tips(line).split(", ").all(|tip| tip != destructive), "{line}: {}", tips(line));
        }
    }

    #[test]
    fn a_mistake_is_reported_in_one_line() {
        fn check(given: &[&str], expect: &str) {
            let error = CommandLine::try_parse_from(["wizefs"].iter().chain(given)).err().unwrap();
            assert_eq!(message(&error.to_string()), expect, "{given:?}");
        }
        check(&["create"], "the following required arguments were not provided: <BUCKET>");
        check(&["hand"], "the following required arguments were not provided: <BUCKET>, <NODE>");
        check(&["nosuch"], "unrecognized subcommand 'nosuch'");
    }
}
