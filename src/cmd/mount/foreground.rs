//! `wizefs mount --fg`. The command is a client of the node, so that a signal ends its own mount and no other.

use super::{Args, first_reply, mount, print_result, quicker};
use crate::client::Client;
use crate::cmd::{Context, ended, unmount};
use crate::terminal::interrupt;
use std::time::Instant;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{BucketStatus, Buckets, MountState};
use wizefs_datadir::config::Config;
use wizefs_server::FirstMount;
use wizefs_server::background::Reporter;
use wizefs_storage::catalog::mountpoint::our_mounts;
use wizefs_storage::mounts::ending::Stop;

pub(super) fn run(context: &Context, args: &Args, first: FirstMount) -> Result<u8> {
    let config = context.serving_config(&args.listen)?;
    let is_watched =
        context.global.debug || ["NOTIFY_SOCKET", "WIZEFS_TRACE"].iter().any(|name| std::env::var_os(name).is_some());
    if is_watched && context.running_node(&config)?.is_none() {
        return be_the_node(context, &config, first, args.notifypid);
    }

    // A signal must not end this process between the mount and the wait.
    let deferred = interrupt::defer();
    let reply = mount(context, args, &first)?;
    let client = Client::running(&config)?;
    deferred.resume()?;

    let Some(client) = client else { return print_result(context, &reply, args.notifypid).map(|()| 0) };
    match print_result(context, &reply, args.notifypid).and_then(|()| wait_for_unmount(&client, &first.bucket)) {
        Ok(()) => Ok(0),
        Err(error) if matches!(error.kind, Kind::Unreachable | Kind::Stopping) => {
            // A node that is still hashing has already unmounted.
            let _may_time_out = client.wait_for_end();
            if our_mounts()?.contains(&reply.mountpoint) {
                let error = Error::new(Kind::Unreachable, "the node has ended without unmounting");
                return Err(error.hint(format!("see node.log; wizefs mount {}", first.bucket)));
            }
            Ok(0)
        }
        Err(error) if error.kind.signal().is_some() => {
            let query = format!("lazy=true&for_system={}", Stop::after(error.kind.signal()) == Stop::BySystem);
            match unmount::unmount(&client, &first.bucket, &query) {
                // A service manager sends its signal to the node too.
                Err(e) if !matches!(e.kind, Kind::NotMounted | Kind::Unreachable | Kind::Stopping) => Err(e),
                _ => ended(context, error.kind.signal()),
            }
        }
        Err(error) => Err(error),
    }
}

fn wait_for_unmount(client: &Client, bucket: &BucketName) -> Result<()> {
    let is_mounted = |one: &BucketStatus| one.origin == *bucket && one.state == MountState::Mounted;
    client.watch("/v1/buckets", "unmount", |found: Buckets| !found.buckets.iter().any(is_mounted))
}

/// Run the node in this process, for a service manager or a person who wants its log.
fn be_the_node(context: &Context, config: &Config, first: FirstMount, notify: Option<i32>) -> Result<u8> {
    let since = Instant::now();
    context.warn_of_owner(config);

    let for_printing = context.clone();
    let reporter = Reporter::foreground(move |ready| match first_reply(&for_printing, ready) {
        Ok(mounted) => {
            if let Err(e) = print_result(&for_printing, &mounted, notify) {
                for_printing.out.error(&e);
            }
        }
        Err(e) => tracing::error!("cannot report that the folder is usable: {e}"),
    });
    ended(context, wizefs_server::run(config, Some(first), &reporter).map_err(|e| quicker(e, since))?)
}
