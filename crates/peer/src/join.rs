//! Makes this machine a node of an existing chain. It becomes a node only after it has received the whole chain. If
//! this is interrupted, the same command can be run again.

use crate::connection::{Sender, Traffic, connect};
use crate::discovery::address_row;
use crate::keys::Expected;
use crate::link::{ask, read, send};
use crate::names::Names;
use crate::{Invitation, PROTOCOL, PeerKeys, failed, rejoin};
use axum::http::Method;
use http_body_util::BodyExt;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::net::SocketAddr;
use std::ops::ControlFlow;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_cluster::unpack_blocks;
use wizefs_datadir::config::Config;
use wizefs_datadir::registry::Registry;
use wizefs_datadir::root::{Root, make_folder};
use wizefs_datadir::wallets;
use wizefs_ledger::stake::records;
use wizefs_ledger::{
    Arrival, Block, Label, Ledger, LedgerError, LogKey, OpenOptions, RULES, Standing, Wallet, fsck_dir,
};

/// Folder in the root folder for the chain while it is being received.
const ARRIVING: &str = "joining";
/// What to do if the other nodes may count on this machine already.
const FINISH: &str =
    "run the same command again; or, on another machine, see wizefs nodes and remove this one with wizefs leave";

/// What a new machine sends about itself with each request.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Asking {
    pub protocol: u32,
    pub rules: u32,
    /// Version of wizefs, for error messages.
    pub program: String,
    /// Secret of the invitation.
    pub secret: [u8; 16],
    /// The name that it asks for.
    pub name: String,
    /// Public key of its wallet, in hex.
    pub wallet: String,
    /// Its cosigner key.
    pub cosigner: [u8; 32],
    /// Its future port for other nodes.
    pub port: u16,
}

impl Asking {
    fn new(invitation: &Invitation, joining: &Joining, wallet: &Wallet, keys: &PeerKeys) -> Asking {
        Asking {
            protocol: PROTOCOL,
            rules: RULES,
            program: env!("CARGO_PKG_VERSION").to_owned(),
            secret: invitation.secret,
            name: joining.name.to_string(),
            wallet: wallet.public().to_string(),
            cosigner: keys.cosigner.public(),
            port: joining.listen.port(),
        }
    }
}

/// The answer to [`Asking`].
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Admitted {
    /// Number of the new node, once it is on the chain.
    pub number: u64,
    /// Name of the new node.
    pub name: String,
    /// Name of the inviting node.
    pub host: String,
    /// Height of the last block.
    pub height: u64,
    /// Port of the new node.
    pub port: u16,
    /// Addresses of the nodes, by number.
    pub addresses: BTreeMap<u64, SocketAddr>,
    /// Number of the inviting node.
    pub host_number: u64,
    /// Seed of the log key, once the new node is on the chain.
    pub log_key: Option<[u8; 32]>,
}

/// The result of joining.
#[derive(Debug, Clone)]
pub struct Joined {
    /// Name of this machine on the chain.
    pub name: String,
    /// Name of the inviting node.
    pub host: String,
    /// Height of the last block here.
    pub height: u64,
    /// The number of its blocks that the chain has given up.
    pub lost_blocks: u64,
}

/// How a machine joins.
#[derive(Debug, Clone)]
pub struct Joining {
    /// The name that it asks for.
    pub name: Label,
    /// Where it will listen for the other nodes.
    pub listen: SocketAddr,
    /// It was a node of this chain before, and may have buckets.
    pub again: bool,
    /// The root may still be a node of another chain, and one that joins again gets a new wallet.
    pub force: bool,
}

/// Make this root a node of another machine's chain. The caller must hold the root's lock. `bytes` is called with the
/// number of bytes received so far.
///
/// # Errors
/// [`Kind::ConfigChange`] if the root has buckets, unless it joins again; [`Kind::Unreachable`]; [`Kind::Unauthorised`] for an invalid
/// invitation.
pub async fn join(config: &Config, invitation: &Invitation, joining: &Joining, bytes: &dyn Fn(u64)) -> Result<Joined> {
    if invitation.is_for_shard {
        return Err(Error::new(Kind::Usage, "this invitation is for a shard, which keeps its own history"));
    }
    let root = Root::new(&config.root);
    let (mut wallet, keys) = if joining.again {
        rejoin::new_keys(&root)?
    } else {
        expect_no_store(&root)?;
        refuse_buckets(&root)?;
        let wallet = wallet_at(&root.wallets().join(wallets::DEFAULT))?;
        refuse_anchors(&root)?;
        (wallet, PeerKeys::of(&root)?)
    };
    let mut asking = Asking::new(invitation, joining, &wallet, &keys);
    let kept_wallet = if joining.again && !joining.force { rejoin::first_key(&root) } else { None };
    if let Some(first) = kept_wallet {
        asking.wallet = first.to_string();
    }

    let (mut sender, host) =
        connect(&invitation.address, &keys, Expected::Digest(invitation.digest), Traffic::Files).await?;
    let Admitted { mut addresses, host_number, .. } = ask(&mut sender, "/peer/join", &asking).await?;
    addresses.insert(host_number, host);
    let folder = root.path().join(ARRIVING);
    let block = receive(&mut sender, &asking, &folder, &addresses, bytes).await?;
    expect_free(&root, &block, joining.force)?;

    let nodes = rejoin::open_as_before(&root, &folder).and_then(|ledger| ledger.nodes()).unwrap_or_default();
    let was_listed = nodes.list.iter().any(|node| node.peer_key == keys.public());
    if let Some(first) = &kept_wallet {
        wallet = rejoin::signer(&root, &folder, first)?;
    }

    let admitted: Admitted = ask(&mut sender, "/peer/join/end", &asking).await.map_err(unknown_result)?;
    let seed =
        admitted.log_key.ok_or_else(|| Error::new(Kind::Failed, "the inviting node did not send the log key"))?;
    let log_key = LogKey::from_seed(&seed);
    let arrived = follow(&mut sender, &folder, &wallet, &log_key).await.map_err(|error| unfinished(&error))?;
    let height = block.header.height.max(admitted.height);
    let joined = Joined { name: admitted.name, host: admitted.host, height, lost_blocks: 0 };

    let own = rejoin::open_as_before(&root, &root.ledger())
        .filter(|own| was_listed && !joining.again && is_beginning_of(own, &arrived));
    if let Some(key) = arrived.nodes().and_then(|nodes| Some(nodes.get(host_number)?.peer_key)) {
        let used = own.as_ref().unwrap_or(&arrived);
        Names::load(used).add(used, &key, &invitation.address)?;
    }
    if own.is_some() {
        // It has joined before. Its own ledger has its votes, and catches up by itself.
        drop(arrived);
        std::fs::remove_dir_all(&folder)
            .map_err(|e| Error::io(Kind::Root, format!("cannot remove {}", folder.display()), &e))?;
        return Ok(joined);
    }

    let was_node = LogKey::load(&root.log_key()).is_ok_and(|known| known.public() == log_key.public());
    let has_weight = arrived.nodes().is_some_and(|nodes| nodes.voters().any(|node| node.peer_key == keys.public()));
    let mut lost_blocks = 0;
    if joining.again {
        lost_blocks = rejoin::carry_over(&root, &arrived, was_node)?;
    } else if was_node && was_listed || has_weight {
        // The new ledger lacks the votes of this key, so it abstains as a copied root does.
        arrived.write_local(&[crate::root_marker::row_of_copy()]).and_then(|()| arrived.sync()).map_err(failed)?;
    }
    let is_staked = arrived.is_staked();
    drop(arrived);
    if is_staked {
        check(&folder)?;
    }
    take_over(&root, &folder, &log_key)?;
    if joining.again {
        rejoin::use_new_keys(&root, kept_wallet.is_some())?;
    }
    Ok(Joined { lost_blocks, ..joined })
}

/// Whether the ledger of a node is sound, and differs from the arrived one only in how far it has come.
fn is_beginning_of(own: &Ledger, arrived: &Ledger) -> bool {
    let height = own.tip().header.height.min(arrived.tip().header.height);
    let is_shared =
        matches!((own.block(height), arrived.block(height)), (Ok(Some(one)), Ok(Some(other))) if one == other);
    let has_same_epoch = own.nodes().map(|nodes| nodes.epoch) == arrived.nodes().map(|nodes| nodes.epoch);
    is_shared && has_same_epoch && own.standing() == Standing::Together && own.poisoned().is_none()
}

/// Refuse to take the chain of `block` while the buckets, the stores or the other machines of another one count on this root.
fn expect_free(root: &Root, block: &Block, force: bool) -> Result<()> {
    // Only a sound ledger of this chain can pass on what the stores have.
    if rejoin::sound_ledger(root).is_none_or(|own| own.chain_id() != block.header.chain) {
        expect_no_store(root)?;
    }
    let Some(own) = rejoin::open_as_before(root, &root.ledger()).filter(|own| own.chain_id() != block.header.chain)
    else {
        return Ok(());
    };
    if Registry::open(root.path())?.names().next().is_some() {
        return Err(rejoin::other_chain(root));
    }
    if own.standing() == Standing::Together && !force {
        let error = Error::new(
            Kind::ConfigChange,
            "this root is a node of another chain, whose machines would go on counting on it",
        );
        return Err(error.hint("run wizefs leave first, or join with another root. To abandon that chain: --force"));
    }
    Ok(())
}

/// Check a chain under stake from its first block, because the inviting node may lie about its rows.
fn check(folder: &Path) -> Result<()> {
    let report = fsck_dir(folder, &mut |_| ControlFlow::Continue(())).map_err(|e| failed(LedgerError::Store(e)))?;
    let Some(found) = report.problems.first() else { return Ok(()) };
    let error =
        Error::new(Kind::LedgerDamaged, format!("the inviting machine has sent a false chain: {}", found.problem));
    Err(error.hint("run wizefs invite on another machine, and the line that it prints here"))
}

/// The inviting node may have added this machine, although its answer is lost, or says that this is not final yet.
fn unknown_result(error: Error) -> Error {
    if !matches!(error.kind, Kind::Unreachable | Kind::NotFinal) {
        return error;
    }
    Error::new(error.kind, format!("it is unknown whether the chain lists this machine now: {error}")).hint(FINISH)
}

fn unfinished(error: &Error) -> Error {
    Error::new(error.kind, format!("the chain lists this machine, but its last blocks are not here: {error}"))
        .hint(FINISH)
}

/// Ask the inviting node whether this machine may join. Nothing changes here. Returns the name of that node.
///
/// # Errors
/// As [`join`].
pub async fn greet(root: &Root, invitation: &Invitation, joining: &Joining) -> Result<String> {
    let wallet = wallet_at(&root.wallets().join(wallets::DEFAULT))?;
    let keys = if joining.again { rejoin::new_keys(root)?.1 } else { PeerKeys::of(root)? };
    let asking = Asking::new(invitation, joining, &wallet, &keys);
    let (mut sender, _) =
        connect(&invitation.address, &keys, Expected::Digest(invitation.digest), Traffic::Messages).await?;
    let admitted: Admitted = ask(&mut sender, "/peer/join", &asking).await?;
    Ok(admitted.host)
}

fn refuse_buckets(root: &Root) -> Result<()> {
    expect_no_buckets(root, &Registry::open(root.path())?.names().map(ToString::to_string).collect::<Vec<_>>())
}

/// Refuse to replace the chain of a root that has buckets with these names.
pub fn expect_no_buckets(root: &Root, names: &[String]) -> Result<()> {
    if names.is_empty() {
        return Ok(());
    }
    let text = format!("{} has buckets of its own: {}", root.path().display(), names.join(", "));
    let error = Error::new(Kind::ConfigChange, text);
    Err(error.hint(
        "to keep them and their history, ask for the line of wizefs invite --shard. Or join with another root: wizefs --root DIR \
         join INVITATION. If this root was a node of the same chain: wizefs join INVITATION --again",
    ))
}

/// Refuse to replace the ledger that has the index of an offsite store.
pub fn expect_no_store(root: &Root) -> Result<()> {
    let error = Error::new(Kind::ConfigChange, "this root has an offsite store, whose history joining would replace");
    let hint = "wizefs offsite remove, and add a store at a new address afterwards";
    if wizefs_stores::settings::is_set(root) { Err(error.hint(hint)) } else { Ok(()) }
}

/// A chain that cannot be opened is no reason to refuse, because joining replaces it.
fn refuse_anchors(root: &Root) -> Result<()> {
    rejoin::open_as_before(root, &root.ledger()).map_or(Ok(()), |ledger| expect_no_anchors(&ledger))
}

/// Refuse to replace a main chain or a shard that no other machine has.
pub fn expect_no_anchors(ledger: &Ledger) -> Result<()> {
    let (text, end) = if ledger.standing() != Standing::Alone {
        return Ok(());
    } else if ledger.value(records::MAIN).map_err(failed)?.is_some() {
        ("this history is a shard, and joining would replace it", "wizefs leave --shard")
    } else if ledger.shards().map_err(failed)?.iter().any(|shard| shard.ended.is_none()) {
        ("this history is the main chain of shards, and joining would replace it", "wizefs leave --shard NAME")
    } else {
        return Ok(());
    };
    let hint = format!("join with another root: wizefs --root DIR join INVITATION. Or end the anchoring first: {end}");
    Err(Error::new(Kind::ConfigChange, text).hint(hint))
}

/// Load a wallet, or create it if it is missing.
pub(super) fn wallet_at(path: &Path) -> Result<Wallet> {
    if path.exists() {
        return Wallet::load(path).map_err(wallets::failed);
    }
    let made = Wallet::generate().and_then(|wallet| wallet.save(path).map(|()| wallet));
    made.map_err(wallets::failed)
}

/// Receive the whole chain into an empty folder. Returns its last block.
async fn receive(
    sender: &mut Sender,
    asking: &Asking,
    folder: &Path,
    addresses: &BTreeMap<u64, SocketAddr>,
    bytes: &dyn Fn(u64),
) -> Result<Block> {
    let store = |e| failed(LedgerError::Store(e));
    let cannot = |e: std::io::Error| Error::io(Kind::Root, format!("cannot use {}", folder.display()), &e);
    if folder.exists() {
        // This folder is left over from an interrupted attempt.
        std::fs::remove_dir_all(folder).map_err(cannot)?;
    }
    make_folder(folder, 0o700)?;
    let arrival = Arrival::begin(folder).map_err(store)?;
    let asking = serde_json::to_vec(asking).map_err(|e| Error::new(Kind::Internal, e.to_string()))?;
    let mut body = send(sender, Method::POST, "/peer/join/chain", asking).await?;
    let (mut text, mut count, mut is_whole) = (Vec::new(), 0, false);
    while let Some(frame) = body.frame().await {
        let frame = frame
            .map_err(|e| Error::new(Kind::Unreachable, format!("the transfer of the chain was interrupted: {e}")))?;
        let Ok(data) = frame.into_data() else { continue };
        count += data.len() as u64;
        bytes(count);
        text.extend_from_slice(&data);
        while let Some((length, rest)) = text.split_first_chunk::<4>() {
            let length = u32::from_be_bytes(*length) as usize;
            let Some(piece) = rest.get(..length) else { break };
            match length {
                0 => is_whole = true,
                _ => arrival.take(piece).map_err(store)?,
            }
            text.drain(..4 + length);
        }
    }
    if !is_whole {
        return Err(Error::new(Kind::Unreachable, "the transfer of the chain was interrupted")
            .hint("run the same command again"));
    }
    let addresses: Vec<_> = addresses.iter().map(|(number, address)| address_row(*number, *address)).collect();
    arrival.finish(&addresses).map_err(store)
}

/// Fetch the blocks that were sealed after the chain was sent, up to the one that makes this machine a node.
async fn follow(sender: &mut Sender, folder: &Path, wallet: &Wallet, log_key: &LogKey) -> Result<Ledger> {
    let ledger = Ledger::open(folder, OpenOptions::new(wallet.clone(), log_key.clone()));
    let unusable = |e| Error::new(Kind::LedgerDamaged, format!("the received chain cannot be used: {e}"));
    let ledger = ledger.map_err(unusable)?;
    while ledger.standing() != Standing::Together {
        let last = ledger.tip().header.height;
        let path = format!("/peer/blocks?after={last}");
        let reply = read(send(sender, Method::GET, &path, Vec::new()).await?).await?;
        let blocks = unpack_blocks(&reply).filter(|blocks| !blocks.is_empty());
        let blocks =
            blocks.ok_or_else(|| Error::new(Kind::Failed, format!("the inviting node sent no block after {last}")))?;
        for block in &blocks {
            ledger.adopt(block, &[]).map_err(failed)?;
        }
    }
    Ok(ledger)
}

/// Let two folders change places, in one step if the file system can. Otherwise a crash may leave neither at the second place.
fn exchange(one: &Path, other: &Path) -> std::io::Result<()> {
    match renameat_with(CWD, one, CWD, other, RenameFlags::EXCHANGE) {
        Err(Errno::INVAL | Errno::NOSYS | Errno::OPNOTSUPP) => exchange_in_steps(one, other),
        exchanged => Ok(exchanged?),
    }
}

fn exchange_in_steps(one: &Path, other: &Path) -> std::io::Result<()> {
    let between = other.with_extension(format!("before-joining-{}", std::process::id()));
    std::fs::rename(other, &between)?;
    std::fs::rename(one, other)?;
    std::fs::rename(&between, one)
}

/// Replace the root's own chain with the received one. The old chain is kept in a folder beside it.
fn take_over(root: &Root, arrived: &Path, log_key: &LogKey) -> Result<()> {
    let cannot = |e: std::io::Error| Error::io(Kind::Root, format!("cannot use {}", arrived.display()), &e);
    let key = root.wallets().join(".joining.key");
    match std::fs::remove_file(&key) {
        Err(e) if e.kind() != std::io::ErrorKind::NotFound => return Err(cannot(e)),
        _ => {}
    }
    log_key.save(&key).map_err(wallets::failed)?;
    let had_chain = root.log_key().exists();
    let aside = root.path().join(format!("before-joining-{}", std::process::id()));
    if had_chain {
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(&aside)
            .and_then(|()| std::fs::copy(root.log_key(), aside.join("log.key")))
            .map_err(cannot)?;
    }
    root.note_arrival()?;
    exchange(arrived, &root.ledger()).map_err(cannot)?;
    std::fs::rename(&key, root.log_key()).map_err(cannot)?;
    match had_chain {
        true => {
            let old = std::fs::remove_file(arrived.join("reserve"));
            if let Err(e) = old.or_else(|e| if e.kind() == std::io::ErrorKind::NotFound { Ok(()) } else { Err(e) }) {
                tracing::debug!(error = %e, "the reserve of the old chain stays");
            }
            std::fs::rename(arrived, aside.join("ledger")).map_err(cannot)
        }
        false => std::fs::remove_dir_all(arrived).map_err(cannot),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn folders_change_places_without_the_help_of_the_file_system() {
        let top = tempfile::tempdir().unwrap();
        let [arrived, ledger] = ["arrived", "ledger"].map(|name| top.path().join(name));
        std::fs::create_dir_all(arrived.join("new")).unwrap();
        std::fs::create_dir_all(ledger.join("old")).unwrap();

        super::exchange_in_steps(&arrived, &ledger).unwrap();
        assert!(ledger.join("new").exists() && arrived.join("old").exists());
        assert_eq!(top.path().read_dir().unwrap().count(), 2);
    }
}
