//! Joining the chain of another machine on request of the interface.
//!
//! The chain of a running node cannot be replaced. So `wizefs join` does it in a process of its own, which ends this node and
//! starts the next one with the same addresses.

use crate::Ui;
use std::process::{Command, Stdio};
use wizefs_api as api;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_ledger::Label;
use wizefs_peer::{Invitation, Joining};
use wizefs_runner::blocking::blocking;
use wizefs_storage::members::own_name;

impl Ui {
    /// Ask the inviting machine, then begin to join its chain. This node ends soon after.
    ///
    /// # Errors
    /// [`Kind::Usage`] for a malformed invitation; [`Kind::ConfigChange`] if this machine has buckets or others already;
    /// [`Kind::Unsupported`] if a service manager runs this node, or it needs a token; as `peer::join` for the other machine.
    pub async fn join(&self, request: &api::JoinRequest) -> Result<api::JoinBegun> {
        let invitation: Invitation =
            request.invitation.parse().map_err(|text: String| Error::new(Kind::Usage, text))?;
        let name = match &request.name {
            Some(name) => Label::new(name)
                .map_err(|_| Error::new(Kind::Usage, format!("{name} cannot be the name of this machine")))?,
            None => own_name(),
        };
        let by_hand = format!("wizefs join {invitation} --as {name}");
        if invitation.is_for_shard {
            let error = Error::new(Kind::Usage, "this invitation is for a shard, which keeps its own history");
            return Err(error.hint(by_hand));
        }
        self.expect_replaceable().map_err(|error| error.hint(by_hand))?;
        let joining =
            Joining { name, listen: wizefs_peer::listen_for(Some(&invitation.address)), again: false, force: false };
        let host = wizefs_peer::greet(&self.root, &invitation, &joining).await?;
        let ui = self.to_arc();
        blocking(move || ui.run_join(&invitation, &joining.name)).await?;
        Ok(api::JoinBegun { v: api::V, host })
    }

    /// Whether this node can be replaced by one of another chain.
    pub(super) fn expect_replaceable(&self) -> Result<()> {
        if self.members.has_others() {
            return Err(Error::new(Kind::ConfigChange, "this machine keeps its history with others already"));
        }
        if !self.catalog.bucket_names().is_empty() {
            return Err(Error::new(Kind::ConfigChange, "this machine has buckets of its own"));
        }
        wizefs_peer::expect_no_anchors(&self.ledger).and_then(|()| wizefs_peer::expect_no_store(&self.root))?;
        // The manager would end the other process together with this one.
        if std::env::var_os("NOTIFY_SOCKET").is_some() {
            return Err(Error::new(Kind::Unsupported, "this node was started by a service manager"));
        }
        if self.live_config.settings().token || self.live_config.listeners().fingerprint.is_some() {
            return Err(Error::new(
                Kind::Unsupported,
                "this node was started with options that the next one would lack",
            ));
        }
        Ok(())
    }

    fn run_join(&self, invitation: &Invitation, name: &Label) -> Result<()> {
        let api::Settings { rest, grpc, .. } = self.live_config.settings();
        let listen = |address: Option<String>| address.unwrap_or_else(|| "off".to_owned());
        let mut command = Command::new("/proc/self/exe");
        command.arg("--root").arg(self.root.path()).args(["--quiet", "join", &invitation.to_string()]);
        command.args(["--as", name.as_str(), "--listen", &listen(rest), "--grpc-listen", &listen(grpc)]);
        let begun = command.stdin(Stdio::null()).stdout(Stdio::null()).spawn();
        let mut child = begun.map_err(|e| Error::io(Kind::Background, "cannot start wizefs join", &e))?;
        let wait = move || match child.wait() {
            Ok(status) => tracing::warn!(%status, "wizefs join has ended without replacing this node"),
            Err(error) => tracing::warn!(%error, "cannot wait for wizefs join"),
        };
        let waiting = std::thread::Builder::new().name("joining".to_owned()).spawn(wait);
        waiting.map(drop).map_err(|e| Error::io(Kind::Internal, "cannot wait for wizefs join", &e))
    }
}
