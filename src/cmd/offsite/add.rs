//! `wizefs offsite add`.

use super::{Access, SAME_DISK};
use crate::api::{AddOffsite, OffsiteAdded};
use crate::atomic_file::Replacement;
use crate::cmd::{Context, absolute};
use crate::config::ListenArgs;
use crate::error::{Error, Kind, Result};
use crate::offsite::recovery::Recovery;
use crate::offsite::settings::Settings;
use crate::root::Root;
use crate::terminal::{count, size};
use axum::http::Method;
use std::path::{Path, PathBuf};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
This writes, reads and deletes a test object, and starts the node, which sends everything. Buckets that keep no versions keep their \
present contents from now on. For the present store, at its address or at a new one, it only changes the settings.

Examples:
  wizefs offsite add https://s3.example/archive/office --keyfile s3.key --recovery office.rescue
  wizefs offsite add https://archive.s3.eu-west-1.amazonaws.com/office --region eu-west-1 --recovery office.rescue
  wizefs offsite add /mnt/usb/office --recovery office.rescue")]
pub(super) struct Args {
    /// An S3 bucket with a new prefix, as https://HOST/BUCKET/PREFIX or https://BUCKET.HOST/PREFIX; or a folder
    #[arg(value_name = "URL|DIR")]
    store: String,
    /// Write the recovery file here. Nothing comes back without it
    #[arg(long, value_name = "FILE")]
    recovery: Option<PathBuf>,
    /// The time between two uploads, such as 10s, 5m or 1h [default: 60s]
    #[arg(long, value_name = "TIME", value_parser = crate::cmd::seconds)]
    every: Option<u32>,
    /// Continue a store that another machine has written to, or a copy that lacks versions
    #[arg(long)]
    take_over: bool,
    /// With --take-over: discard the newer history that the store has of this root
    #[arg(long, requires = "take_over")]
    force: bool,
    #[command(flatten)]
    access: Access,
}

fn write(path: &Path, text: &str) -> Result<Replacement> {
    let written = Replacement::write_beside(path, text.as_bytes(), 0o600);
    written.map_err(|e| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e))
}

/// Refuse a place for the recovery file before the store is used. A file with the key of this root may be written again.
fn expect_free(root: &Root, path: &Path) -> Result<()> {
    if path.starts_with(root.path()) {
        let error = Error::new(Kind::Usage, "the recovery file would be lost with the root folder");
        return Err(error.hint("choose a place outside it"));
    }
    let folder = path.parent().and_then(|folder| folder.canonicalize().ok()).unwrap_or_default();
    if crate::node::our_mounts()?.iter().any(|mount| folder.starts_with(mount)) {
        let error =
            Error::new(Kind::Usage, "the recovery file would be lost with its bucket, whose users could read it");
        return Err(error.hint("choose a place outside all buckets"));
    }
    let is_own =
        || Recovery::read(path).ok().zip(Recovery::load(root).ok()).is_some_and(|(one, own)| one.has_key_of(&own));
    if path.symlink_metadata().is_ok() && !is_own() {
        let error = Error::new(Kind::FileExists, format!("{} exists", path.display()));
        return Err(error.hint("name a new file; this one may open another store"));
    }
    write(path, "").map(drop)
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let root = Root::new(&context.config()?.root);
    let address = super::address(&args.store)?;
    let saved_region = Settings::load(&root)?.map(|settings| settings.region);
    let is_new = saved_region.is_none();
    let recovery = args.recovery.as_deref().map(absolute).transpose()?;
    // Any other existing file is refused below.
    let earlier =
        recovery.as_deref().filter(|path| is_new && path.is_file()).and_then(|path| Recovery::read(path).ok());
    match &recovery {
        Some(_) if earlier.is_some() => {}
        Some(path) => expect_free(&root, path)?,
        None if is_new => {
            let error =
                Error::new(Kind::Usage, "a new store needs a recovery file, because nothing comes back without one");
            return Err(error.hint("add --recovery FILE"));
        }
        None => {}
    }
    // The present store keeps its key unless a new one is given.
    let key = args
        .access
        .key(&address)
        .or_else(|error| if is_new || args.access.keyfile.is_some() { Err(error) } else { Ok(None) })?;
    let request = AddOffsite {
        store: address.to_string(),
        key: key.map(|key| key.to_text().to_string()),
        region: args.access.region(saved_region.or_else(|| earlier.as_ref()?.region.clone())),
        every: args.every,
        insecure: args.access.insecure,
        ca: args.access.ca()?.or_else(|| Some(earlier.as_ref()?.ca.clone())).map(|ca| ca.0),
        take_over: args.take_over,
        force: args.force,
        recovery: earlier.map(|earlier| earlier.to_text().to_string()),
    };
    let mut added: OffsiteAdded = context
        .with_lasting_node(&ListenArgs::default(), |client| client.call(Method::PUT, "/v1/offsite", Some(&request)))?;
    let text = zeroize::Zeroizing::new(std::mem::take(&mut added.recovery));
    if let Some(path) = &recovery {
        let failed = |e| Error::io(Kind::Failed, format!("cannot write {}", path.display()), &e);
        let saved = write(path, &text).and_then(|file| file.commit(path).map_err(failed));
        saved.map_err(|error| error.hint("the store is added; run this again with another --recovery FILE"))?;
    }
    show(context, args, &added)
}

fn show(context: &Context, args: &Args, added: &OffsiteAdded) -> Result<()> {
    let out = &context.out;
    added.warnings.iter().for_each(|warning| out.alert(warning));
    if !added.conditional {
        out.alert(
            "this store does not refuse a second write of a name, so two machines that write at once may not notice it",
        );
    }
    if added.same_disk {
        out.alert(SAME_DISK);
    }
    if out.json {
        return out.document(added);
    }
    match added.new {
        true => {
            out.done(&format!("the store works; sending {} ({})", count(added.buckets, "bucket"), size(added.bytes)))
        }
        false => out.done("the store works, and its settings are saved"),
    }
    added.present.iter().for_each(|name| out.note(&format!("{name} keeps its present contents from now on")));
    if let Some(path) = &args.recovery {
        out.warn(&format!(
            "keep {} away from this machine: nothing comes back without it, and it opens your keys",
            path.display()
        ));
    }
    crate::cmd::login::advise_start_at_boot(context)
}
