//! `wizefs offsite rescue`.

pub(super) mod for_page;

use super::Access;
use crate::client::Client;
use crate::cmd::{Context, integrity};
use crate::terminal::{Measure, Progress, Terminal, interrupt};
use axum::http::Method;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use wizefs_api::Warns;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::pasted;
use wizefs_api::quantity::count;
use wizefs_api::{self as api, Rescued, Status, Stopping, warning};
use wizefs_backup::{Occupant, Rescue};
use wizefs_datadir::config::ListenArgs;
use wizefs_datadir::root::{Root, container};
use wizefs_node::rescue::rescue;
use wizefs_stores::recovery::{Place, Recovery};
use wizefs_stores::settings::{Address, Settings};

#[derive(Debug, clap::Args)]
#[command(after_help = "\
This needs a data directory without buckets, or the one that wrote this backup if its ledger is damaged. It restores the files, \
and then takes the backup over, so the old machine can send no more. If it is interrupted, run the same command again. With \
--trial or --to, it only reads the backup, and the old machine is not affected.

Examples:
  wizefs offsite rescue office.rescue --keyfile s3.key
  wizefs offsite rescue office.rescue --from /mnt/usb/office
  wizefs --root /var/tmp/trial offsite rescue office.rescue --trial
  wizefs offsite rescue office.rescue docs/2026 --at 3d --to old")]
pub(super) struct Args {
    /// The recovery file, which wizefs offsite add has written
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Where the backup is now [default: the newest connected one]
    #[arg(long, value_name = "URL|DIR")]
    from: Option<String>,
    /// Read the backup as it was at this step, before an erasure that it has missed. wizefs problems names the number
    #[arg(long, value_name = "NUMBER", requires = "from")]
    step: Option<u64>,
    /// Rehearse: change nothing in the backup, and make a data directory that cannot act as the original
    #[arg(long)]
    trial: bool,
    /// Give the files their old user and group numbers, even if those have other names on this machine
    #[arg(long, conflicts_with = "trial")]
    keep_ids: bool,
    /// A node runs this for its page: print JSON lines, and answer the page at --page-address while no node runs
    #[arg(long, hide = true)]
    for_page: bool,
    #[arg(long, hide = true, requires = "for_page", conflicts_with = "trial")]
    page_address: Option<std::net::SocketAddr>,
    #[command(flatten)]
    part: super::restore::Args,
    #[command(flatten)]
    access: Access,
}

fn expect_outside_buckets(root: &Path) -> Result<()> {
    // The root and its parents may not exist yet.
    let existing =
        crate::cmd::absolute(root)?.ancestors().find_map(|above| above.canonicalize().ok()).unwrap_or_default();
    if wizefs_storage::catalog::mountpoint::our_mounts()?.iter().any(|mount| existing.starts_with(mount)) {
        let error = Error::new(Kind::Usage, "this root would be in a bucket, whose versions would keep your keys");
        return Err(error.hint("choose a place outside all buckets with --root DIR"));
    }
    Ok(())
}

/// Whether the history of a root is of no use: it has neither buckets nor other machines, or it is the damaged original of the store.
fn is_dispensable(context: &Context, occupant: Occupant) -> Result<bool> {
    let ask = |client: &Client| -> Result<bool> {
        let status: Status = client.get("/v1/status")?;
        let is_empty = status.buckets.is_empty() && status.nodes.iter().all(|node| node.own);
        Ok(is_empty || occupant == Occupant::Own && integrity::is_damaged(context, client)?)
    };
    let answer = Client::open(&context.config()?).and_then(|client| {
        let answer = ask(&client);
        // A damaged ledger may not close.
        drop(client.close());
        answer
    });
    // After any other error, the rescue refuses the root.
    Ok(answer.unwrap_or_else(|error| occupant == Occupant::Own && error.kind == Kind::LedgerDamaged))
}

/// Stop the node of a root whose history is of no use, and set that aside.
fn make_way(context: &Context, from: &Rescue) -> Result<()> {
    let config = context.config()?;
    let root = Root::new(&config.root);
    match from.occupant_of(&root) {
        Occupant::None => return Ok(()),
        Occupant::Leaving => {}
        occupant if is_dispensable(context, occupant)? => {}
        Occupant::Own | Occupant::Other => return Ok(()),
    }

    from.expect_store()?;
    if let Some(client) = Client::running(&config)? {
        let _stopping: Stopping = client.call(Method::POST, "/v1/stop", None::<&()>)?;
        client.wait_for_end()?;
    }
    from.set_aside(&root)
}

fn source_at(args: &Args, recovery: &Recovery, place: &Place) -> Result<Rescue> {
    let address = Address::parse(&place.store)?;
    if !args.access.insecure {
        address.expect_secure()?;
    }
    let mut settings = Settings::new(&address, args.access.region(place.region.clone()).as_deref(), None)?;
    settings.ca = args.access.ca()?.unwrap_or_else(|| place.ca.clone());
    Ok(Rescue {
        key: args.access.key(&address)?,
        recovery: recovery.clone(),
        settings,
        is_forced: args.part.force,
        keeps_ids: args.keep_ids,
        last_step: args.step,
        is_trial: args.trial || args.part.to.is_some(),
        is_export: args.part.to.is_some(),
    })
}

/// The store with the newest ledger among those that answer, and a folder rather than S3. The others are named.
///
/// A disk may be in a drawer. But S3 has the newest saves, so a real rescue does not go without it unless `--from` says so.
fn newest(out: &Terminal, args: &Args, recovery: &Recovery, places: &[Place]) -> Result<Rescue> {
    let asked = wizefs_runner::parallel::map(places.len(), places, |place| {
        source_at(args, recovery, place).and_then(|source| Ok((source.height()?, source)))
    });
    let rank = |(height, source): &(u64, Rescue)| (*height, source.settings.is_folder());
    let best = asked.iter().enumerate().filter_map(|(at, asked)| Some((rank(asked.as_ref().ok()?), at))).max();

    let mut chosen: Option<Result<Rescue>> = None;
    for (at, (place, asked)) in places.iter().zip(asked).enumerate() {
        match asked {
            asked if at == best.map_or(0, |(_, best)| best) => chosen = Some(asked.map(|(_, source)| source)),
            Ok((height, _)) => out.hear([warning::store_unused(&place.store, height)]),
            Err(error) => {
                let unusable = warning::store_may_be_newer(&place.store, &error);
                let is_named = recovery.places().contains(place);
                let may_be_absent = !is_named || place.store.starts_with('/') || args.trial || args.part.to.is_some();
                if let Some((_, best)) = best.filter(|_| !may_be_absent) {
                    let without = format!("to go without it: --from {}", pasted(&places[best].store));
                    let hints = Vec::from_iter(error.hint.into_iter().chain([without]));
                    return Err(Error::new(error.kind, unusable.message).hint(hints.join("; ")));
                }
                out.hear([unusable]);
            }
        }
    }
    chosen.expect("invariant: one of the places is chosen")
}

/// The places of a recovery file, and those that were added after it was written, as far as its stores know them.
fn all_places(args: &Args, recovery: &Recovery) -> Vec<Place> {
    let mut places = recovery.places();
    // The rescue reports a store that cannot be used.
    let known = wizefs_runner::parallel::map(places.len(), &places, |place| {
        source_at(args, recovery, place).and_then(|source| source.other_places()).unwrap_or_default()
    });
    for place in known.into_iter().flatten() {
        if places.iter().all(|named| named.store != place.store) {
            places.push(place);
        }
    }
    places
}

fn source(context: &Context, args: &Args) -> Result<Rescue> {
    let recovery = Recovery::read(&args.file)?;
    let typed = args.from.as_deref().map(super::address).transpose()?.map(|address| address.to_string());
    let root = Root::new(&context.config()?.root);
    let chosen = typed.or_else(|| Rescue::begun_at(&root).filter(|_| args.part.to.is_none()));
    let places = if chosen.is_some() { recovery.places() } else { all_places(args, &recovery) };

    match (chosen, &places[..]) {
        (Some(store), _) => {
            let known = places.iter().find(|place| place.store == store).or(places.first());
            source_at(args, &recovery, &Place { store, ..known.cloned().unwrap_or_default() })
        }
        (None, []) => {
            Err(Error::new(Kind::Usage, "the recovery file does not say where its store is").hint("add --from URL|DIR"))
        }
        (None, [only]) => source_at(args, &recovery, only),
        (None, _) => newest(&context.out, args, &recovery, &places),
    }
}

pub(super) fn run(context: &Context, args: &Args) -> Result<()> {
    let (out, from) = (&context.out, source(context, args)?);
    if let Some(folder) = &args.part.to {
        return super::restore::run(context, &from, &args.part, folder);
    }

    expect_outside_buckets(&context.config()?.root)?;
    let _pause = container::pause(&Root::new(&context.config()?.root))?;
    if args.for_page {
        return for_page::run(context, from, args.page_address);
    }
    make_way(context, &from)?;
    interrupt::end_at_once();
    let progress = Progress::start(out, "rescuing", Measure::Bytes, None);
    let rescued = rescue(&context.config()?, &from, &|so_far| {
        progress.set(so_far.bytes, so_far.files);
        ControlFlow::Continue(())
    });
    drop(progress);
    let no_room = "free some space, and run the same command again; or begin again on a larger disk, with --root DIR";
    let mut rescued = rescued.map_err(|error| if error.kind == Kind::NoSpace { error.hint(no_room) } else { error })?;
    if !args.trial
        && let Err(error) = context.with_lasting_node(&ListenArgs::default(), |_| Ok(()))
    {
        let error = Error { message: format!("the node does not run: {error}"), ..error };
        rescued.problem.get_or_insert(api::ErrorBody::from(&error).error);
    }
    out.hear(rescued.warnings());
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
    let hint = "wizefs versions ORIGIN/PATH lists earlier versions for wizefs restore --at. If the packs come back: wizefs repair ORIGIN";
    expect_no_gap(rescued.gap.as_deref())?;
    if rescued.lacks.is_empty() && rescued.trial && rescued.incomplete {
        let error = Error::new(Kind::NotKept, "the backup is incomplete");
        return Err(error.hint("on the original, remove the cause and run: wizefs sync --offsite"));
    }
    if rescued.lacks.is_empty() {
        return Ok(());
    }
    Err(Error::new(if rescued.damaged { Kind::Damaged } else { Kind::NotKept }, missing()).hint(hint))
}

pub(super) fn expect_no_gap(gap: Option<&str>) -> Result<()> {
    let Some(gap) = gap else { return Ok(()) };
    Err(Error::new(Kind::Damaged, format!("later changes may be missing, because {gap}")).without_hint())
}

fn show(out: &Terminal, rescued: &Rescued) -> Result<()> {
    out.done(&format!("the ledger is valid up to block {} ({})", rescued.block, out.time(&rescued.time)));
    if rescued.whole {
        let (buckets, files) = (count(rescued.buckets, "bucket"), count(rescued.files, "file"));
        out.done(&format!("{buckets}, {files}, all match the ledger; older versions are fetched when needed"));
    }
    rescued.lacks.iter().try_for_each(|line| out.line(&format!("lacks    {line}")))?;
    if rescued.trial {
        out.done("this was a trial: the store is unchanged, and no node runs");
        out.hint("this root has the keys of the original, so remove its folder when you have looked at the files");
        return Ok(());
    }
    if rescued.problem.is_none() {
        out.done(&format!("this root now backs up to {}, and the old machine cannot write there", rescued.store));
    }
    out.hint("alerts are not in the backup, so check them: wizefs notify, wizefs heartbeat");
    Ok(())
}
