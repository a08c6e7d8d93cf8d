//! [`Caller`]: the client of a request, or the node itself. There is none by default.

use super::Access;
use super::reach::can_reach;
use crate::chain::attribution;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::{Arc, LazyLock, OnceLock};
use wizefs_api::error::{Error, Kind, Result};
use wizefs_api::name::BucketName;
use wizefs_api::{Actor, BucketIds, Permissions, User, UserRole};
use wizefs_datadir::accounts::Account;
use wizefs_fs::Credentials;
use wizefs_ledger::Ledger;

/// What a request requires of its caller. A caller with an account has only the needs that say so.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    /// Any role, also with an account. The handler leaves out what the caller may not see.
    Any,
    /// The health of the whole node.
    Monitor,
    /// As `Monitor`, also with an account, because the reply names no file.
    Metrics,
    /// Reading everything in the bucket of the request, or in all buckets if it names none.
    Read,
    /// As `Read`, also with an account. The handler passes its caller to each operation on a file.
    ReadFiles,
    /// Reading some bucket, also with an account. The handler checks or filters the buckets.
    ReadSome,
    /// Changing everything in the bucket of the request, or in all buckets if it names none.
    Write,
    /// As `Write`, also with an account. The handler passes its caller to each operation on a file.
    WriteFiles,
    /// The role `owner`.
    Owner,
    /// A path of the machine. Only the role `owner` can name one.
    Path,
}

impl Need {
    /// The lowest role that has it.
    pub fn role(self) -> UserRole {
        match self {
            Need::Any | Need::Monitor | Need::Metrics => UserRole::Monitor,
            Need::Read | Need::ReadFiles | Need::ReadSome => UserRole::Read,
            Need::Write | Need::WriteFiles => UserRole::Write,
            Need::Owner | Need::Path => UserRole::Owner,
        }
    }

    fn admits_accounts(self) -> bool {
        matches!(self, Need::Any | Need::Metrics | Need::ReadFiles | Need::ReadSome | Need::WriteFiles)
    }
}

/// How sure the node is that the owner is asking in person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Presence {
    /// It may be any program.
    None,
    /// A session of the interface that somebody with the owner's rights has opened.
    Session,
    /// The command line, the role `owner`, or a session of the node's own account.
    Owner,
}

/// Who is asking, and what they may do. It is cheap to clone.
#[derive(Debug, Clone)]
pub struct Caller(Arc<Details>);

#[derive(Debug)]
struct Details {
    /// What the ledger records.
    actor: Actor,
    /// `None` for a client that has not logged in.
    role: Option<UserRole>,
    presence: Presence,
    /// Its access token, if that has a name.
    token: Option<User>,
    account: Option<AccountId>,
    /// Looked up at the first need, because that may wait for a directory service.
    found_account: OnceLock<Result<Account>>,
}

#[derive(Debug)]
enum AccountId {
    Name(String),
    Number(u32),
}

impl Details {
    fn new(actor: Actor, role: Option<UserRole>) -> Details {
        Details { actor, role, presence: Presence::None, token: None, account: None, found_account: OnceLock::new() }
    }
}

impl Caller {
    /// The node itself, for its background work and for the files that it keeps for its features.
    pub fn node() -> &'static Caller {
        static NODE: LazyLock<Caller> = LazyLock::new(|| Caller::owner(Actor::via("command"), Presence::Owner));
        &NODE
    }

    /// A client that has proven the owner's rights without a named token.
    pub fn owner(actor: Actor, presence: Presence) -> Caller {
        Caller(Arc::new(Details { presence, ..Details::new(actor, Some(UserRole::Owner)) }))
    }

    /// An account of this machine that is admitted without a token. It has at most the role `write`, for that account.
    pub fn of_account(uid: u32, actor: Actor) -> Caller {
        let account = Some(AccountId::Number(uid));
        Caller(Arc::new(Details { account, ..Details::new(actor, Some(UserRole::Write)) }))
    }

    /// A client with a named token. With an account, it is never the owner.
    pub fn of_token(token: User, actor: Actor) -> Caller {
        let account = token.permissions.account.clone().map(AccountId::Name);
        let (role, presence) = match token.permissions.role {
            UserRole::Owner if account.is_some() => (UserRole::Write, Presence::None),
            UserRole::Owner => (UserRole::Owner, Presence::Owner),
            role => (role, Presence::None),
        };
        Caller(Arc::new(Details { presence, token: Some(token), account, ..Details::new(actor, Some(role)) }))
    }

    /// The client of another machine of the cluster, which has stated its [`Caller::limits`].
    pub fn forwarded(actor: Actor, limits: Option<Permissions>) -> Caller {
        let Some(permissions) = limits else { return Caller::owner(actor, Presence::None) };
        let (name, added) = (actor.user.clone().unwrap_or_default(), String::new());
        let token = User { name, added, removed: false, expired: false, permissions, bucket_ids: BucketIds::new() };
        Caller::of_token(token, actor)
    }

    /// A client that has not logged in.
    pub fn stranger() -> Caller {
        Caller(Arc::new(Details::new(Actor::via("rest"), None)))
    }

    pub fn actor(&self) -> &Actor {
        &self.0.actor
    }

    pub fn token(&self) -> Option<&User> {
        self.0.token.as_ref()
    }

    pub fn presence(&self) -> Presence {
        self.0.presence
    }

    /// Whether it may destroy contents that have no version, and see all buckets.
    pub fn is_owner(&self) -> bool {
        self.0.role == Some(UserRole::Owner)
    }

    /// Whether some buckets are hidden from it. The role `monitor` sees the state of all.
    pub fn is_filtered(&self) -> bool {
        !matches!(self.0.role, Some(UserRole::Monitor | UserRole::Owner))
    }

    /// Whether file permissions apply to it.
    pub fn has_account(&self) -> bool {
        self.0.account.is_some()
    }

    /// The first call may block.
    fn account(&self) -> Result<Option<&Account>> {
        let Some(id) = &self.0.account else { return Ok(None) };
        let found = self.0.found_account.get_or_init(|| match id {
            AccountId::Name(name) => Account::named(name),
            AccountId::Number(uid) => Account::numbered(*uid),
        });
        found.as_ref().map(Some).map_err(|error| Error { kind: Kind::Unauthorised, ..error.clone() })
    }

    /// The user and the groups of its account, if it has one.
    ///
    /// # Errors
    /// [`Kind::Unauthorised`] if the account is gone.
    pub fn credentials(&self) -> Result<Option<&Credentials>> {
        Ok(self.account()?.map(|account| &account.credentials))
    }

    /// Whether the role `write` only lets it read. Its uploads would belong to the node, so it could not change them again.
    pub fn cannot_own_uploads(&self) -> bool {
        // A node of root need not look up the account.
        self.0.role == Some(UserRole::Write)
            && !rustix::process::geteuid().is_root()
            && matches!(self.account(), Ok(Some(account)) if !account.can_own_uploads())
    }

    /// The role that applies to its requests.
    fn role(&self) -> Option<UserRole> {
        if self.cannot_own_uploads() { Some(UserRole::Read) } else { self.0.role }
    }

    /// Its limits, as a token states them. `None` for an owner without a named token.
    pub fn limits(&self) -> Result<Option<Permissions>> {
        let role = self.role().ok_or_else(|| self.refusal("it has not logged in"))?;
        if let Some(token) = self.token() {
            return Ok(Some(Permissions { role, ..token.permissions.clone() }));
        }
        let account = self.account()?.map(|account| account.name.clone());
        Ok((!self.is_owner()).then(|| Permissions { role, account, ..Permissions::default() }))
    }

    /// The only buckets that it can use. Empty for all.
    fn buckets(&self) -> &[BucketName] {
        self.token().map_or(&[], |token| &token.permissions.buckets)
    }

    /// Whether it may not know the owner's contacts, which are paths in the buckets of the mail. It may if its token names those.
    pub fn is_kept_from_mail(&self) -> bool {
        !self.is_owner() && self.buckets().is_empty()
    }

    /// A token for some buckets does not cover earlier ones of their names, and a deleted bucket has no permissions to check.
    pub(crate) fn sees_deleted_buckets(&self) -> bool {
        self.buckets().is_empty() && !self.has_account()
    }

    fn covers(&self, access: &Access, bucket: Option<&BucketName>) -> bool {
        let Some(name) = bucket else { return self.buckets().is_empty() };
        if self.buckets().is_empty() {
            let is_reachable = |who: Option<&Credentials>| who.is_none_or(|who| can_reach(access, who, name));
            return !access.catalog.is_mail(name) && self.credentials().is_ok_and(is_reachable);
        }
        let id = self.token().and_then(|token| token.bucket_ids.get(name));
        self.buckets().contains(name) && id.is_none_or(|id| is_named(&access.ledger, id, name))
    }

    fn has_role_for(&self, access: &Access, need: Need, bucket: Option<&BucketName>) -> bool {
        match (self.role(), need) {
            (_, Need::Any) => true,
            (None, _) => false,
            (Some(UserRole::Owner), _) => true,
            (Some(UserRole::Monitor), _) => need.role() == UserRole::Monitor,
            (_, Need::ReadSome) => true,
            (_, Need::Owner | Need::Path) | (Some(UserRole::Read), Need::Write | Need::WriteFiles) => false,
            _ => self.covers(access, bucket),
        }
    }

    pub fn allows(&self, access: &Access, need: Need, bucket: Option<&BucketName>) -> bool {
        (need.admits_accounts() || !self.has_account()) && self.has_role_for(access, need, bucket)
    }

    /// Whether it may know a bucket, and ask for its files.
    pub fn can_read(&self, access: &Access, bucket: &BucketName) -> bool {
        self.allows(access, Need::ReadFiles, Some(bucket))
    }

    /// As [`Caller::can_read`] for the transaction at this index, which may be of an earlier bucket of that name.
    pub fn can_read_at(&self, access: &Access, bucket: &BucketName, index: Option<u64>) -> bool {
        let is_of_present = |index: u64| {
            let ever = access.ledger.buckets_ever_named(bucket.as_str());
            ever.is_ok_and(|ever| ever.last().is_some_and(|present| present.opened <= index))
        };
        (self.sees_deleted_buckets() || index.is_none_or(is_of_present)) && self.can_read(access, bucket)
    }

    /// The refusal does not say whether the bucket exists.
    pub fn require(&self, access: &Access, need: Need, bucket: Option<&BucketName>) -> Result<()> {
        if self.allows(access, need, bucket) {
            return Ok(());
        }
        if self.has_role_for(access, need, bucket) {
            let error = self.refusal("the request does not check the permissions of an account");
            return Err(error.hint("it needs an access token without --as"));
        }
        if need == Need::WriteFiles && self.cannot_own_uploads() {
            let error =
                self.refusal("its account can only read, because only a node that runs as root can give files to it");
            return Err(error.hint("the owner of the node can make an access token without --as, or trust the account with wizefs node --owner NAME"));
        }

        let scope = match (need, bucket) {
            (Need::Path, _) => ", because it names a path of the machine",
            (Need::Owner | Need::ReadSome, _) => "",
            (_, Some(_)) => " for this bucket",
            (_, None) => " for all buckets",
        };
        let depends_on_place = self.has_account() && self.buckets().is_empty() && bucket.is_some();
        let hint = match self.token() {
            _ if depends_on_place && self.has_role_for(access, need, None) => {
                "an account gets only the buckets whose folder or mount it can reach, and those that its access token names with --bucket"
            }
            Some(_) => "the owner of the node can change that with wizefs user set",
            None => "the owner of the node can make an access token with wizefs user add",
        };
        Err(self.refusal(&format!("the request needs the role {}{scope}", need.role())).hint(hint))
    }

    /// Refuse a request with one of these paths, unless the caller may name paths of the machine.
    pub fn require_for_paths(&self, access: &Access, paths: &[&Option<std::path::PathBuf>]) -> Result<()> {
        if paths.iter().any(|path| path.is_some()) { self.require(access, Need::Path, None) } else { Ok(()) }
    }

    fn refusal(&self, why: &str) -> Error {
        let name = match self.actor().token_name() {
            Some(name) => format!("the token of {name}"),
            None => self.actor().to_string(),
        };
        Error::new(Kind::Unauthorised, format!("{name} may not do this: {why}"))
    }

    /// Do `work`, so that the ledger names this caller for its changes. [`wizefs_fs::Actors::carry`] passes that on to other threads.
    pub async fn attributing<T>(&self, work: impl Future<Output = T>) -> T {
        let (actors, mut work) = (attribution::client(self.actor()), pin!(work));
        poll_fn(|context| {
            let _acting = actors.act();
            work.as_mut().poll(context)
        })
        .await
    }

    /// Create files or folders, which belong to its account if it has one.
    pub(crate) fn uploading<T>(&self, create: impl FnOnce() -> T) -> Result<T> {
        let owner = self.account()?;
        Ok(wizefs_fs::uploading(owner.map(|owner| (owner.credentials.uid, owner.gid)), create))
    }
}

/// Whether the bucket with this id exists under this name. An error denies access.
fn is_named(ledger: &Ledger, id: &str, name: &BucketName) -> bool {
    matches!(ledger.bucket_named(name.as_str()), Ok(Some(bucket)) if bucket.id.to_string() == id)
}
