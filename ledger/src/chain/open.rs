//! Opens a ledger: creates a new chain, or reads the existing one and decides whether it can be continued.

use super::*;
use crate::fsck::Problem;
use crate::parallel::in_parallel;
use crate::reserve::free_space;
use crate::state::Look;
use crate::state::apply::apply_pending;
use crate::voters::Voters;

/// Rows of [`Column::Meta`].
pub(crate) const GENESIS: &[u8] = b"genesis";
pub(crate) const TIP: &[u8] = b"tip";
pub(crate) const LATEST_CHECKPOINT: &[u8] = b"checkpoint";
pub(crate) const FIRST_PENDING: &[u8] = b"pending";

impl OpenOptions {
    /// Options with the default stamp and mempool limit. They do not create a chain.
    pub fn new(wallet: Wallet, log_key: LogKey) -> OpenOptions {
        let stamp_bits = crate::block::DEFAULT_STAMP_BITS;
        OpenOptions { wallet, log_key, create: false, stamp_bits, mempool_limit: MEMPOOL_LIMIT }
    }

    /// The same options, but create a new chain if there is none.
    pub fn create(self) -> OpenOptions {
        OpenOptions { create: true, ..self }
    }

    fn genesis(&self) -> std::result::Result<Genesis, OpenError> {
        if self.stamp_bits > MAX_STAMP_BITS {
            return Err(OpenError::Stamp(self.stamp_bits));
        }
        Ok(Genesis {
            version: GenesisVersion::V1,
            random: random()?,
            wallet: *self.wallet.public(),
            log_key: self.log_key.public(),
            time_us: now_us(),
            emission: EMISSION,
            reward: REWARD,
            stamp_bits: self.stamp_bits,
        })
    }
}

/// The key that verifies the checkpoints of a chain.
pub(crate) fn verifier(genesis: &Genesis) -> Vkey {
    Vkey { name: origin(&genesis.chain_id()), key: genesis.log_key }
}

impl Ledger {
    /// Open the ledger in `dir`, or create one there. A damaged ledger opens read-only, if it can be read at all and has not lost
    /// its end; see [`Ledger::poisoned`].
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open(dir: &Path, options: OpenOptions) -> std::result::Result<Ledger, OpenError> {
        // A ledger that has sealed a block or contains rows is never created again, whatever is missing from it.
        let is_made = tip::is_there(dir) || RocksStore::holds_rows(dir);
        if !is_made && !RocksStore::exists(dir) {
            if !options.create {
                return Err(OpenError::Absent);
            }
            std::fs::create_dir_all(dir).map_err(StoreError::from)?;
        }
        // Opening the store also writes.
        let reserve = Reserve::new(dir);
        if let Err(error) = reserve.ease(free_space(dir).unwrap_or(u64::MAX)) {
            tracing::warn!(%error, "cannot release the ledger's reserve");
        }
        let store = open_dir(dir, is_made).map(Arc::new).map_err(|error| match error {
            StoreError::Corrupt(reason) => OpenError::Damaged(reason),
            other => OpenError::Store(other),
        })?;
        let mut ledger = Ledger::open_store(store.clone(), options).map_err(|error| match error {
            // A store with rows once had genesis parameters.
            OpenError::Absent => OpenError::Damaged("the genesis parameters are missing".into()),
            other => other,
        })?;
        ledger.reserve = Some(reserve);
        ledger.dir = Some(dir.to_path_buf());
        crate::fsck::sweep(dir);
        ledger.space();
        if let Err(error) = tip::make(dir, &ledger.tip()) {
            // An outdated tip file does no harm, and a full disk must not keep users from removing files.
            if !tip::is_there(dir) {
                return Err(OpenError::Store(StoreError::Io(format!("cannot create the tip file: {error}"))));
            }
            tracing::warn!(%error, "cannot bring the tip file up to date");
        }
        if let Some(found) = crate::fsck::noted_damage(dir) {
            ledger.judge(Some(found));
        }
        if ledger.poisoned().is_none()
            && let Err(error) = ledger.purge()
        {
            tracing::warn!(%error, "the content of an erased transaction may still be on the disk");
        }
        if ledger.poisoned().is_none()
            && let Err(error) = store.gather()
        {
            tracing::warn!(%error, "cannot merge the small files of the store");
        }
        Ok(ledger)
    }

    /// As [`Ledger::open`], for a store that is already open.
    ///
    /// # Errors
    /// See [`OpenError`].
    pub fn open_store(store: Arc<dyn Store>, options: OpenOptions) -> std::result::Result<Ledger, OpenError> {
        let genesis = open_genesis(&*store, &options)?;
        let mut live = load(&*store, &genesis).map_err(|error| match error {
            StoreError::Corrupt(reason) => OpenError::Damaged(reason),
            other => OpenError::Store(other),
        })?;
        // Damaged parameters may name any keys.
        let other = |key| match live.tip.header.chain == genesis.chain_id() {
            true => OpenError::WrongKey(key),
            false => OpenError::Damaged("the genesis parameters are not those of the last block".into()),
        };
        let first_key = match Look(&Sealed(&*store)).first_key(options.wallet.public()) {
            // A damaged ledger is only read.
            Err(StoreError::Corrupt(reason)) => {
                live.poisoned.get_or_insert(reason);
                *options.wallet.public()
            }
            read => read?,
        };
        // A node that is no longer one of several can still read the chain.
        if live.nodes.is_none() && genesis.wallet != first_key {
            return Err(other("wallet"));
        }
        if genesis.log_key != options.log_key.public() {
            return Err(other("log key"));
        }
        Ok(Ledger::assemble(store, genesis, Owner(first_key), options, live))
    }

    pub(super) fn assemble(
        store: Arc<dyn Store>,
        genesis: Genesis,
        wallet: Owner,
        options: OpenOptions,
        live: Live,
    ) -> Ledger {
        Ledger {
            chain: genesis.chain_id(),
            store,
            dir: None,
            reserve: None,
            wallet,
            keys: Mutex::new(vec![options.wallet]),
            log_key: options.log_key,
            genesis,
            mempool_limit: options.mempool_limit.max(1),
            writer: Mutex::new(()),
            sealer: Mutex::new(()),
            // Opening a store writes what its write-ahead log has to the disk.
            synced: AtomicU64::new(live.tip.header.height),
            tip_file: Mutex::new(()),
            checked: Mutex::new(None),
            node_cache: Mutex::default(),
            pasts: past::Indexes::default(),
            previews: Mutex::default(),
            preview: None,
            live: Mutex::new(live),
            arrived: Condvar::new(),
            room: Condvar::new(),
            stalled: AtomicBool::new(false),
            failing: Mutex::new(None),
            revision: AtomicU64::new(0),
            plenty_at: AtomicU64::new(0),
            began: Instant::now(),
        }
    }
}

/// Read the genesis parameters. An empty store gets them, and its first block, if `options` allow that.
fn open_genesis(store: &dyn Store, options: &OpenOptions) -> std::result::Result<Genesis, OpenError> {
    match store.get(Column::Meta, GENESIS)? {
        Some(bytes) => {
            decode_versioned(&bytes).map_err(|error| OpenError::Damaged(format!("genesis parameters: {error}")))
        }
        None if !options.create => Err(OpenError::Absent),
        // A new genesis block would overwrite the first block of another chain.
        None if store.get(Column::Meta, TIP)?.is_some() => {
            Err(OpenError::Damaged("the genesis parameters are missing".into()))
        }
        None => {
            let genesis = options.genesis()?;
            let batch = super::seal::genesis_block(store, &genesis, &options.wallet, &options.log_key)?;
            store.write(batch, crate::store::SyncMode::Synced)?;
            Ok(genesis)
        }
    }
}

/// Open the store in `dir`. Create it unless `is_made`.
fn open_dir(dir: &Path, is_made: bool) -> std::result::Result<RocksStore, StoreError> {
    if !is_made {
        return RocksStore::open(dir);
    }
    match tip::check_blocks(dir)? {
        Some(Problem { problem, .. }) => Err(StoreError::Corrupt(problem)),
        None => RocksStore::open_existing(dir),
    }
}

/// Read what changes as the chain grows. Damage that leaves the last block readable poisons the ledger; other damage is an error.
pub(super) fn load(store: &dyn Store, genesis: &Genesis) -> std::result::Result<Live, StoreError> {
    let corrupt = |what: String| StoreError::Corrupt(what);
    let height = match store.get(Column::Meta, TIP)?.map(|bytes| <[u8; 8]>::try_from(bytes.as_slice())) {
        Some(Ok(height)) => u64::from_be_bytes(height),
        _ => return Err(corrupt("the number of the last block is missing or malformed".into())),
    };
    let bytes = store.get(Column::Blocks, &height.to_be_bytes())?;
    let bytes = bytes.ok_or_else(|| corrupt(format!("block {height} is missing")))?;
    let tip = Block::from_bytes(&bytes).map_err(|error| corrupt(format!("block {height}: {error}")))?;
    let checkpoint = store.get(Column::Meta, LATEST_CHECKPOINT)?.unwrap_or_default();
    let checkpoint = String::from_utf8_lossy(&checkpoint).into_owned();
    let first = store.get(Column::Meta, FIRST_PENDING)?.map(|bytes| <[u8; 8]>::try_from(bytes.as_slice()));
    let (edge, mempool) = (Edge::default(), Mempool::default());
    let mut live = Live { tip, checkpoint, edge, nodes: None, voters: None, mempool, poisoned: None, found: None };
    let checked = check_tip(store, genesis, height, &mut live).and_then(|()| match first {
        Some(Ok(first)) => load_pending(store, genesis, u64::from_be_bytes(first), &mut live),
        _ => Err(corrupt("the number of the first pending transaction is missing or malformed".into())),
    });
    match checked {
        Err(StoreError::Corrupt(reason)) => live.poisoned = Some(reason),
        other => other?,
    }
    Ok(live)
}

/// Check that the last block belongs to this chain and matches what is stored. Reads the right edge of the log.
fn check_tip(
    store: &dyn Store,
    genesis: &Genesis,
    height: u64,
    live: &mut Live,
) -> std::result::Result<(), StoreError> {
    let corrupt = |what: &str| Err(StoreError::Corrupt(format!("block {height}: {what}")));
    live.nodes = Look(&Sealed(store)).nodes()?;
    live.nodes.as_ref().map_or(Ok(()), Nodes::check_rules).map_err(StoreError::Corrupt)?;
    let header = &live.tip.header;
    live.voters = certified::last_voters(store)?;
    if live.nodes.as_ref().is_some_and(|nodes| Voters::changed(live.voters.as_ref(), nodes, header.log_size).is_some())
    {
        return corrupt("the stored voters do not follow from the nodes");
    }
    let is_sealer = live.nodes.is_some() || Look(&Sealed(store)).first_key(&header.sealer)? == genesis.wallet;
    if header.height != height || header.chain != genesis.chain_id() || !is_sealer {
        return corrupt("its header belongs to another chain or height");
    }
    if !live.tip.signature_holds() {
        return corrupt("its signature is not valid");
    }
    live.edge = Edge::load(store, header.log_size)?;
    if live.edge.root() != header.log_root {
        return corrupt("the log's root differs from its header's");
    }
    if map::root(store, height)? != header.state_root {
        return corrupt("the state's root differs from its header's");
    }
    let stated = Checkpoint { origin: origin(&header.chain), size: header.log_size, root: header.log_root };
    if Checkpoint::verify(&live.checkpoint, &verifier(genesis)) != Ok(stated) {
        return corrupt("the stored checkpoint does not match it");
    }
    Ok(())
}

/// Read the mempool and apply it to the sealed state.
fn load_pending(
    store: &dyn Store,
    genesis: &Genesis,
    first: u64,
    live: &mut Live,
) -> std::result::Result<(), StoreError> {
    live.mempool = Mempool::new(first);
    let mut rows = Vec::new();
    scan_prefix(store, Column::Mempool, b"", &mut |key, value| {
        if !is_marker(key, value) {
            rows.push((key.to_vec(), value.to_vec()));
        }
        ControlFlow::Continue(())
    })?;
    let decoded: Vec<_> = rows.into_iter().map(|(key, bytes)| (key, Transaction::from_bytes(&bytes), bytes)).collect();
    let holds = in_parallel(&decoded, |(_, transaction, bytes)| {
        transaction.as_ref().is_ok_and(|transaction| transaction.signature_holds(bytes))
    });
    for ((key, transaction, bytes), holds) in decoded.into_iter().zip(holds) {
        let number = live.mempool.span().next;
        let corrupt = |what: String| StoreError::Corrupt(format!("pending transaction {number}: {what}"));
        let transaction = transaction.map_err(|error| corrupt(error.to_string()))?;
        if key != number.to_be_bytes() || transaction.chain != genesis.chain_id() || !holds {
            return Err(corrupt("missing, from another chain, or its signature is not valid".into()));
        }
        let txid = Transaction::id(&bytes);
        let sealed = Sealed(store);
        let view = Layered { over: &live.mempool.overlay, base: &sealed };
        let effects = match apply_pending(&view, txid, &transaction) {
            Ok(effects) => effects,
            Err(ApplyError::Store(error)) => return Err(error),
            Err(other) => return Err(corrupt(other.to_string())),
        };
        live.mempool.push(Waiting::new(txid, &transaction, bytes, effects));
    }
    Ok(())
}
