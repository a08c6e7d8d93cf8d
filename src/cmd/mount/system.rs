//! `wizefs mount` for a line of fstab or a unit, which put their mount on the node's list of wanted mounts.

use super::{Args, ask, become_node, is_there, print_result, retry_if_node_ends};
use crate::cmd::Context;
use wizefs_api::error::Result;
use wizefs_api::{Mounted, WantedBy};
use wizefs_datadir::service::Unit;
use wizefs_server::FirstMount;

pub(super) fn run(context: &Context, args: &Args, by: WantedBy, mut first: FirstMount) -> Result<()> {
    // The node needs the passfile to mount the bucket again after a crash.
    first.request.passfile = args.passfile.as_deref().map(crate::cmd::absolute).transpose()?;

    match retry_if_node_ends(|| request(context, args, by, &first)) {
        Ok(reply) => print_result(context, &reply, args.notifypid),
        // `mount -a` must accept it, even if its node has other addresses.
        Err(_) if by == WantedBy::Fstab && is_there(context, args) => Ok(()),
        // Only an active unit can be stopped, which takes the mount off the list.
        Err(error) if first.request.awaits_disk(&error) && by == WantedBy::Unit => {
            context.out.alert(&format!("{error}. The node mounts it when it is there"));
            Ok(())
        }
        Err(error) => Err(error),
    }
}

fn request(context: &Context, args: &Args, by: WantedBy, first: &FirstMount) -> Result<Mounted> {
    let config = context.serving_config(&args.listen)?;
    let is_running = context.running_node(&config)?.is_some();

    // Such a node ends with its last mount. One that waits for a disk is started below.
    if !is_running
        && let Err(error) = become_node(context, &config, first.clone())
        && !first.request.awaits_disk(&error)
    {
        return Err(error);
    }

    context.with_lasting_node(&args.listen, |client| {
        // The addresses of a unit are its own.
        if Unit::of(&config.root).is_none() {
            args.listen.agree(|| client.get("/v1/status"))?;
        }
        ask(client, first, if by == WantedBy::Fstab { "wanted_by=fstab" } else { "wanted_by=unit" })
    })
}
