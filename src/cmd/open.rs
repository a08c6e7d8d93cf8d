//! `wizefs open`.

use super::get::{self, Part};
use super::{Context, chat, contact, sending};
use crate::client::Client;
use crate::passphrase::PassArgs;
use crate::terminal::Terminal;
use std::fs::File;
use std::io::{Cursor, Read};
use std::path::{Path, PathBuf};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::quantity::size;
use wizefs_api::{self as api, Message, Messages};
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;
use wizefs_mail::format::keys::Keys;
use wizefs_mail::format::sealing::{self, Sealed};
use wizefs_mail::format::{letter, now};

/// The longest header of a file from age, in bytes: more than 100 post-quantum recipients.
const HEADER_BYTES: u64 = 256 << 10;
/// The most bytes of a text that is converted in memory.
const TEXT_BYTES: u64 = 64 << 20;

/// Decrypt a shared file that came by e-mail or on a USB drive.
#[derive(Debug, clap::Args)]
#[command(after_help = "\
A message from wizefs says who signed it, and goes into the conversation. A file from the program age does not name its sender.

Examples:
  wizefs open plan.pdf.age                into the current folder
  wizefs open plan.pdf.age /tmp/          into another one
  wizefs open notes.age - -i key.txt      to standard output, with a key of age-keygen")]
pub struct Args {
    /// The encrypted file
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// A file, a folder, or - for standard output [default: the current folder]
    #[arg(value_name = "DEST")]
    dest: Option<PathBuf>,
    /// Use the age keys in KEYS instead of those of the data directory
    #[arg(short, long, value_name = "KEYS")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    pass: PassArgs,
}

impl Args {
    /// Open the file. It is read more than once, so it cannot be a pipe.
    fn input(&self) -> Result<File> {
        let shown = self.file.display();
        let cannot = |e| Error::io(Kind::FileMissing, format!("cannot read {shown}"), &e).without_hint();
        if !self.file.metadata().map_err(cannot)?.is_file() {
            return Err(Error::new(Kind::NotAFile, format!("{shown} is not a regular file")));
        }
        File::open(&self.file).map_err(cannot)
    }

    fn sealed(&self) -> Result<Sealed<'static>> {
        let sealed = Sealed::read(Box::new(self.input()?), HEADER_BYTES);
        sealed.or_else(|error| Sealed::read(Box::new(Cursor::new(self.as_text().ok_or(error)?)), HEADER_BYTES))
    }

    /// The output of `age --armor` as somebody has saved it: in another encoding, or with empty lines before it.
    fn as_text(&self) -> Option<String> {
        let mut bytes = Vec::new();
        self.input().ok()?.take(TEXT_BYTES).read_to_end(&mut bytes).ok()?;
        Some(text_file::decode(&bytes).ok()?.trim_start().to_owned())
    }

    /// Whether it is armor with blanks around a line, which the format of age forbids.
    fn has_blanks(&self) -> bool {
        let armor = self.as_text().filter(|text| text.starts_with("-----BEGIN AGE"));
        armor.is_some_and(|text| text.trim_end().lines().any(|line| line != line.trim()))
    }

    fn is_to_stdout(&self) -> bool {
        self.dest.as_deref().is_some_and(|dest| dest == "-")
    }
}

/// Open the file. The exit code is 27 if a stranger has signed it.
///
/// # Errors
/// [`Kind::Unauthorised`] if it is sealed for somebody else; [`Kind::Passphrase`]; [`Kind::Damaged`]; [`Kind::FileExists`].
pub(crate) fn run(context: &Context, args: &Args) -> Result<u8> {
    open(context, args).map_err(|error| match error.kind {
        Kind::Damaged if args.has_blanks() => {
            let text = format!("cannot open {}: it has blanks at the beginning or end of a line", args.file.display());
            Error::new(Kind::Damaged, text).hint("remove them, because the format of age allows none")
        }
        Kind::Damaged | Kind::Unauthorised | Kind::Untrusted | Kind::Unsupported => {
            Error { message: format!("cannot open {}: {}", args.file.display(), error.message), ..error }
        }
        _ => error,
    })
}

fn open(context: &Context, args: &Args) -> Result<u8> {
    let (out, sealed) = (&context.out, args.sealed()?);
    if sealed.needs_passphrase() {
        let with = |form: &[u8]| args.sealed()?.open(&sealing::passphrase_identity(form)?);
        let passphrase = args.pass.read(&args.file.display().to_string())?;
        return unsigned(out, args, &mut passphrase.open(|error: &Error| error.kind == Kind::Passphrase, with)?.0);
    }
    if let Some(path) = &args.identity {
        let odd = || {
            let error = Error::new(Kind::Usage, format!("{} is not a file of age-keygen", path.display()));
            error.hint("with a key of SSH, use age -d -i KEY")
        };
        return unsigned(
            out,
            args,
            &mut sealed.open(&sealing::identities_in(&contact::small_text(path)?).ok_or_else(odd)?)?,
        );
    }
    let keys = Keys::load(&Root::new(&context.config()?.root))?.unwrap_or_default();
    let (mut content, mut start) = (sealed.open(&keys.identities(now()))?, Vec::new());
    content.by_ref().take(letter::MAGIC.len() as u64).read_to_end(&mut start).map_err(|_| sealing::damaged())?;
    if start != letter::MAGIC.as_bytes() {
        return unsigned(out, args, &mut start.as_slice().chain(content));
    }
    context.with_node(|client| {
        let opened: Messages = client.upload("/v1/letters", args.input()?, |_| ())?;
        let message = opened.messages.first().ok_or_else(|| Error::new(Kind::NotFound, "the letter has no message"))?;
        let code = signed(out, client, args, message)?;
        sending::exchange(client).map(|()| code)
    })
}

/// Write the content of a plain age file. It gets its name only when all of it is intact.
fn unsigned(out: &Terminal, args: &Args, content: &mut dyn Read) -> Result<u8> {
    let has_ending = args.file.extension().is_some_and(|ending| ending == "age");
    let name = if has_ending { args.file.with_extension("") } else { args.file.with_added_extension("opened") };
    let dest = get::place(args.dest.as_deref(), name.file_name().unwrap_or_default());
    let mut part = (!args.is_to_stdout()).then(|| Part::for_new(&dest)).transpose()?;
    let (mut chunk, mut bytes) = (vec![0; 64 << 10], 0);
    while let count @ 1.. = content.read(&mut chunk).map_err(|_| sealing::damaged())? {
        part.as_mut().map_or_else(|| out.raw(&chunk[..count]), |part| part.write(&chunk[..count]))?;
        bytes += count as u64;
    }
    part.map_or(Ok(()), |part| part.keep(&dest, 0o600, false))?;
    out.done(&format!("{}: {}, not signed, so anybody may have sealed it", dest.display(), size(bytes)));
    finish(out, args, None, &[dest])
}

/// Show a letter that the node has checked, and copy its files out of the conversation.
fn signed(out: &Terminal, client: &Client, args: &Args, message: &Message) -> Result<u8> {
    if let Some(ended) = message.ended.as_ref().filter(|_| !message.files.is_empty()) {
        let text = format!("the share of {} ended at {ended}", sending::subject(message));
        return Err(Error::new(Kind::Refused, text).hint(format!("ask {} to share it again", message.who)));
    }
    let place = |name: &str| match args.dest.as_deref() {
        dest if message.files.len() == 1 => Ok(get::place(dest, name.as_ref())),
        _ if args.is_to_stdout() => Err(Error::new(Kind::Usage, "the letter has several files").hint("name a folder")),
        dest => Ok(dest.unwrap_or(Path::new("")).join(name)),
    };
    if let Some(file) = message.files.iter().find(|file| file.at.is_none()) {
        let text = format!("{} of this letter is no longer in the bucket of messages", file.name);
        return Err(Error::new(Kind::FileMissing, text).hint(format!("ask {} to share it again", message.who)));
    }
    let mut places = Vec::new();
    for file in &message.files {
        let (top, below) = file.name.split_at(file.name.find('/').unwrap_or(file.name.len()));
        // The sender chooses the names. So nothing becomes a hidden file, or goes into a folder that is there already.
        let top = if top.starts_with(['.', '-']) { format!("_{top}") } else { top.to_owned() };
        get::expect_free(&place(&top)?)?;
        places.push(place(&(top + below))?);
    }
    if !out.json && !out.quiet && !args.is_to_stdout() {
        chat::print(out, message)?;
    }
    for (file, dest) in message.files.iter().zip(&places) {
        let Some(at) = &file.at else { continue };
        get::save(out, client, &sending::file_uri(at), dest)?;
        let proof = match file.range {
            _ if file.proven => "and recorded in their ledger",
            Some(_) => "as a part that their ledger does not vouch for",
            None if file.foreign => "but their ledger does not vouch for it: it came from outside wizefs",
            None => "without a proof from their ledger",
        };
        out.done(&format!("{}: signed by {}, {proof}", dest.display(), message.who));
    }
    finish(out, args, Some(message), &places)
}

fn finish(out: &Terminal, args: &Args, message: Option<&Message>, files: &[PathBuf]) -> Result<u8> {
    let (signer, exit) = match message {
        None => ("none", 0),
        Some(message) if message.who != message.from => ("contact", 0),
        Some(message) => {
            out.alert("the signature is valid, but its owner is not among your contacts");
            out.hint(&format!("if you know who it is: wizefs contact add NAME {}", message.from));
            ("stranger", Kind::Untrusted.exit())
        }
    };
    if out.json && !args.is_to_stdout() {
        let files: Vec<_> = files.iter().map(|file| file.to_string_lossy()).collect();
        out.document(
            &serde_json::json!({"v": api::V, "signer": signer, "message": message, "files": files, "exit": exit}),
        )?;
    }
    Ok(exit)
}
