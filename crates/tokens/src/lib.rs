//! Changes tokens: mint, give, lend and burn.

mod list;
mod people;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use sha2::{Digest, Sha256};
use std::sync::Arc;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::{BucketName, bucket_path};
use wizefs_api::{self as api, TokenAction, TokenRequest};
use wizefs_datadir::root::Root;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Draft, Hash, Ledger, Mint, Statement, TokenId, TokenOp, TxId};
use wizefs_mail::Mail;
use wizefs_replication::agreement::Agreement;
use wizefs_replication::peers::Peers;
use wizefs_storage::buckets::OpenBuckets;
use wizefs_storage::chain::Chain;
use wizefs_storage::chain::consensus::Consensus;
use wizefs_storage::files::Files;
use wizefs_storage::folders::Folders;
use wizefs_storage::log::Log;
use wizefs_storage::members::Members;
use wizefs_storage::services::Storage;
use wizefs_storage::wallets::Wallets;

/// Mints, gives, lends, burns and shows ownership tokens.
pub struct Tokens {
    root: Root,
    ledger: Arc<Ledger>,
    members: Arc<Members>,
    agreement: Arc<Agreement>,
    chain: Arc<Chain>,
    buckets: Arc<OpenBuckets>,
    files: Arc<Files>,
    log: Arc<Log>,
    wallets: Arc<Wallets>,
    mail: Arc<Mail>,
}

impl Tokens {
    pub fn new(storage: &Storage, peers: &Peers, folders: &Folders, mail: &Arc<Mail>) -> Arc<Tokens> {
        Arc::new(Tokens {
            root: storage.root.clone(),
            ledger: Arc::clone(&storage.ledger),
            members: Arc::clone(&storage.members),
            agreement: Arc::clone(&peers.agreement),
            chain: Arc::clone(&storage.chain),
            buckets: Arc::clone(&storage.buckets),
            files: Arc::clone(&folders.files),
            log: Arc::clone(&folders.log),
            wallets: Arc::clone(&folders.wallets),
            mail: Arc::clone(mail),
        })
    }

    /// Give the content of a file a token, which this node's wallet owns.
    ///
    /// # Errors
    /// [`Kind::Refused`] if the content has a token, or is encrypted and the request does not open it; as [`Files::recorded`].
    pub fn mint(&self, request: &api::MintRequest) -> Result<api::TokenChanged> {
        let (name, path) = (&request.bucket, bucket_path(&request.path.bytes())?);
        self.agreement.ready_to_decide()?;
        let known = self.ledger.bucket_named(name.as_str())?;
        if let Some(home) = known.and_then(|known| self.members.other_node(&known.record.owner)) {
            let error = Error::new(Kind::Refused, format!("the home of {name} is {home}"));
            return Err(error.hint("mint the token there, and give it to this machine"));
        }
        let bucket = self.buckets.bucket(name)?;
        self.files.recorded(name, &path)?;
        let file_name = request.path.text().rsplit('/').next().filter(|_| bucket.keys().is_none());
        let title = request.title.as_deref().or(file_name).unwrap_or_default().to_owned();
        let mint = Mint { bucket: bucket.id, path: bucket.tree_path(&path)?, title, seats: request.seats.unwrap_or(1) };
        let op = match bucket.keys() {
            None => TokenOp::Mint(mint),
            Some(keys) if request.open => {
                let (token, blake3) = self.opened_hashes(name, &path)?;
                TokenOp::MintOpened { mint, token, salt: keys.salt(&blake3) }
            }
            Some(_) => {
                let text = format!("{name} is encrypted, and a token makes the SHA-256 of the content public");
                return Err(
                    Error::new(Kind::Refused, text).hint("add --open to agree; the file and its name stay encrypted")
                );
            }
        };
        self.token_changed(&self.chain.state_on_ledger(Statement::Token(op))?)
    }

    /// SHA-256 of the content of an encrypted file, and BLAKE3 of the stored file.
    fn opened_hashes(&self, name: &BucketName, path: &BucketPath) -> Result<(TokenId, [u8; 32])> {
        let (recorded, content) = self.files.get(name, path)?;
        let (mut pieces, mut sha256) = (content.all(), Sha256::new());
        while let Some(piece) = pieces.next_piece()? {
            sha256.update(&*piece);
        }
        Ok((Hash(sha256.finalize().into()), recorded.blake3))
    }

    /// Give, lend or burn a token that a wallet here owns.
    ///
    /// # Errors
    /// [`Kind::NotFound`] for the token or the receiver; [`Kind::Passphrase`]; [`Kind::Refused`] if the rules do not allow it.
    pub fn change_token(&self, id: &TokenId, action: TokenAction, request: &TokenRequest) -> Result<api::TokenChanged> {
        self.agreement.ready_to_decide()?;
        let token = self.token_now(id, Some(&self.people()?))?;
        let Some(name) = token.wallet else {
            let owner = token.owner_name.unwrap_or(token.owner);
            return Err(Error::new(
                Kind::Refused,
                format!("the token belongs to {owner}, whose present key is not here"),
            ));
        };
        let (kept, statement) =
            (self.wallets.kept_wallet(&name)?, Statement::Token(self.token_op(id, action, request)?));
        if kept.address == self.ledger.own().address() {
            return self.token_changed(&self.chain.state_on_ledger(statement)?);
        }
        let (wallet, _) = wizefs_storage::wallets::unlock(&kept, &request.pass)?;
        let draft = Draft { time_us: api::now_us(), statement };
        self.token_changed(&self.ledger.submit(&wallet, vec![draft], &[])?[0])
    }

    /// Prepare a change for an owner who signs elsewhere. [`Wallets::sign_transfer`] takes the signature.
    ///
    /// # Errors
    /// As [`Self::change_token`].
    pub fn prepare_token(&self, id: &TokenId, wanted: &api::PrepareToken) -> Result<api::PreparedToken> {
        self.agreement.ready_to_decide()?;
        let key = self.ledger.present_key(&self.token_row(id)?.owner)?;
        let op = self.token_op(id, wanted.op, &wanted.request)?;
        let transaction = self.ledger.draft_token(&key, op)?;
        let bytes = STANDARD.encode(transaction.to_bytes());
        Ok(api::PreparedToken { v: api::V, hash: self.wallets.keep_prepared(transaction).to_string(), bytes })
    }

    fn token_op(&self, id: &TokenId, action: TokenAction, request: &TokenRequest) -> Result<TokenOp> {
        let receiver = || self.whom(request.to.as_deref().ok_or_else(|| Error::new(Kind::Usage, "name the receiver"))?);
        Ok(match action {
            TokenAction::Give => match receiver()? {
                (_, Some(to)) => TokenOp::Give { token: *id, to },
                (address, None) => {
                    let error = Error::new(Kind::NotFound, format!("the public key of {address} is not known here"));
                    return Err(error.hint("use the public key that wizefs wallet show prints for the receiver"));
                }
            },
            TokenAction::Lend => TokenOp::Lend { token: *id, to: receiver()?.0, until_us: end_of_loan(request)? },
            TokenAction::Burn => TokenOp::Burn { token: *id },
        })
    }

    /// Seal a change, and check that no other machine was faster.
    fn token_changed(&self, txid: &TxId) -> Result<api::TokenChanged> {
        self.chain.seal_or_keep()?;
        // Read first, because the effect of a pending transaction may still change.
        let sent = self.wallets.sent(txid)?;
        let Some(id) = self.ledger.token_changed_by(txid)? else {
            let error = Error::new(Kind::Refused, "nothing was changed, because another machine was faster");
            return Err(error.hint("wizefs token list shows who owns the token now"));
        };
        let token = match self.token_now(&id, Some(&self.people()?)) {
            Err(error) if error.kind == Kind::NotFound => None,
            token => Some(token?),
        };
        Ok(api::TokenChanged { sent, sha256: id.to_string(), token })
    }
}

/// When a loan expires, in microseconds; 0 to end it.
fn end_of_loan(request: &TokenRequest) -> Result<u64> {
    let usage = |text: &str| Err(Error::new(Kind::Usage, text).without_hint());
    match (request.until.as_deref().map(str::parse::<jiff::Timestamp>), request.end) {
        (None, true) => Ok(0),
        (Some(Ok(until)), false) if until > jiff::Timestamp::now() => Ok(until.as_microsecond().unsigned_abs()),
        (Some(Ok(_)), false) => usage("the end of the loan is in the past"),
        (Some(Err(_)), false) => usage("until is not a time such as 2030-02-01T12:00:00Z"),
        _ => usage("a loan needs either until or end"),
    }
}
