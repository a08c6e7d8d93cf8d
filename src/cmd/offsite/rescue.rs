//! `wizefs offsite rescue`.

use super::Access;
use crate::api::Rescued;
use crate::cmd::Context;
use crate::config::ListenArgs;
use crate::error::{Error, Kind, Result};
use crate::features::offsite::{Rescue, rescue};
use crate::offsite::recovery::Recovery;
use crate::offsite::settings::{Address, Settings};
use crate::terminal::{Measure, Progress, Terminal, count};
use std::ops::ControlFlow;
use std::path::PathBuf;

#[derive(Debug, clap::Args)]
#[command(after_help = "\
This needs an empty root folder. It takes the store over, so the old machine can send no more. To try a rescue without that, run \
wizefs offsite check --read on the old machine. If this is interrupted, run the same command again.

Examples:
  wizefs offsite rescue office.rescue --keyfile s3.key
  wizefs offsite rescue office.rescue --from /mnt/usb/office")]
pub(super) struct Args {
    /// The recovery file, which wizefs offsite add has written
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Where the store is now [default: where the recovery file says]
    #[arg(long, value_name = "URL|DIR")]
    from: Option<String>,
    #[command(flatten)]
    access: Access,
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, recovery) = (&context.out, Recovery::read(&args.file)?);
    let unnamed =
        || Error::new(Kind::Usage, "the recovery file does not say where its store is").hint("add --from URL|DIR");
    let address = match &args.from {
        Some(text) => super::address(text)?,
        None => Address::parse(recovery.store.as_deref().ok_or_else(unnamed)?)?,
    };
    if !args.access.insecure {
        address.expect_secure()?;
    }
    let settings = Settings::new(&address, args.access.region(recovery.region.clone()).as_deref(), None)?;
    let from = Rescue { key: args.access.key(&address)?, recovery, settings };
    let progress = Progress::start(out, "rescuing", Measure::Bytes, None);
    let rescued = rescue(&context.config()?, from, &|so_far| {
        progress.set(so_far.bytes, so_far.files);
        ControlFlow::Continue(())
    });
    drop(progress);
    let no_room = "free some space, and run the same command again; or begin again on a larger disk, with --root DIR";
    let rescued = rescued.map_err(|error| if error.kind == Kind::NoSpace { error.hint(no_room) } else { error })?;
    if let Err(error) = context.with_lasting_node(&ListenArgs::default(), |_| Ok(())) {
        out.alert(&format!("the node does not run, so changes are not sent: {error}"));
    }
    if out.json { out.document(&rescued) } else { show(out, &rescued) }?;
    let missing = || {
        format!(
            "{} not come back",
            if rescued.lacks.len() == 1 {
                "1 file has".to_owned()
            } else {
                format!("{} files have", rescued.lacks.len())
            }
        )
    };
    let hint = "wizefs restore ORIGIN/PATH brings back the last version that is kept, if there is one";
    match &rescued.gap {
        Some(gap) => {
            Err(Error::new(Kind::Damaged, format!("later changes may be missing, because {gap}")).without_hint())
        }
        None if rescued.lacks.is_empty() => Ok(()),
        None => Err(Error::new(if rescued.damaged { Kind::Damaged } else { Kind::NOT_KEPT }, missing()).hint(hint)),
    }
}

fn show(out: &Terminal, rescued: &Rescued) -> Result<()> {
    out.done(&format!("the ledger is valid up to block {} ({})", rescued.block, out.time(&rescued.time)));
    if rescued.lacks.is_empty() {
        let (buckets, files) = (count(rescued.buckets, "bucket"), count(rescued.files, "file"));
        out.done(&format!("{buckets}, {files}, all match the ledger; older versions are fetched when needed"));
    }
    rescued.lacks.iter().try_for_each(|line| out.line(&format!("lacks    {line}")))?;
    rescued.warnings.iter().for_each(|warning| out.alert(warning));
    rescued.moved.iter().for_each(|name| out.warn(&format!("the files of {name} are now in a folder inside the root")));
    if rescued.unnamed > 0 {
        let packs = count(rescued.unnamed, "pack");
        out.warn(&format!(
            "no step names {packs} in the store: its last upload was not finished, or this copy of the store is incomplete"
        ));
    }
    if let Some(problem) = &rescued.problem {
        out.alert(&problem.message);
        problem.hint.iter().for_each(|hint| out.hint(hint));
    }
    if rescued.others {
        out.warn("this machine changes nothing until it has compared its history with the other machines");
        out.hint("if they are gone for good: wizefs recover");
    }
    Ok(())
}
