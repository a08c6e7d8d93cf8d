//! Types for who has made a change, and why: actors, notes and `user`. FORMAT.md section 13 describes the records.

use crate::WirePath;
use crate::error::{Error, Kind};
use serde::{Deserialize, Serialize};
use wizefs_ledger::{BucketId, Hash, Pair};

/// Begins the key of a record of actors. Its id follows.
pub const WHO_KEY: &[u8] = wizefs_ledger::stake::records::WHO;
/// Begins the key of a note. Its bucket and its number follow.
pub(crate) const NOTE_KEY: &[u8] = wizefs_ledger::stake::records::NOTE;
/// The field of a request that has a note about its change.
pub const NOTE_FIELD: &str = "wizefs-note";
/// The longest note, in bytes.
const MAX_NOTE: usize = 1024;

/// Whether a user or a witness may have this name.
pub fn is_plain_name(name: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"._-".contains(&byte);
    (1..=64).contains(&name.len()) && name.bytes().all(is_allowed) && !name.starts_with(['.', '-'])
}

/// Refuse a text that cannot be a note. Returns it without the blanks around it.
pub fn note_text(text: &str) -> Result<&str, Error> {
    let problem = match text.trim() {
        "" => "a note needs a text".to_owned(),
        text if text.len() > MAX_NOTE => {
            format!("a note has at most {MAX_NOTE} bytes, and this one has {}", text.len())
        }
        text if text.contains(|c: char| c.is_control() && c != '\t') => "a note is one line of text".to_owned(),
        text => return Ok(text),
    };
    Err(Error::new(Kind::Usage, problem).without_hint())
}

/// One who has taken part in a change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Actor {
    /// `mount`, `command`, `ui`, `rest`, `dav`, `grpc` or `peer`; `others` stands for all after the eighth actor.
    pub via: String,
    /// The number of the account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<u32>,
    /// The name of the account, or of a token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// The number of the account that had logged in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<u32>,
    /// Its name, if it is another account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_user: Option<String>,
    /// The name of the program's file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// The machine that has passed the request on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// If the change is a step of a restore: the block after which that began, or its time in milliseconds if earlier changes were pending.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<u64>,
    /// Whether the change is a step of a repair.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub repair: bool,
    /// If the change puts an excluded file of an encrypted bucket: the round of the exclusions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub excluded: Option<u64>,
}

impl Actor {
    pub fn via(via: &str) -> Actor {
        Actor { via: via.to_owned(), ..Actor::default() }
    }

    /// The name of its token, if it has used one with a name.
    pub fn token_name(&self) -> Option<&str> {
        self.user.as_deref().filter(|_| self.uid.is_none())
    }

    /// The name of its account or token, or else its uid; with `@MACHINE` in a cluster.
    pub fn account(&self) -> Option<String> {
        let name = self.user.clone().or_else(|| Some(self.uid?.to_string()))?;
        match &self.node {
            Some(node) => Some(format!("{name}@{node}")),
            None => Some(name),
        }
    }

    /// Several in words, such as `ann (soffice.bin), root (cp, login bob)`.
    pub fn list(all: &[Actor]) -> String {
        all.iter().map(Actor::to_string).collect::<Vec<_>>().join(", ")
    }
}

impl std::fmt::Display for Actor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match (&self.user, self.uid) {
            (Some(user), _) => f.write_str(user),
            (None, Some(uid)) => write!(f, "uid {uid}"),
            (None, None) if self.via == "others" => f.write_str("others"),
            (None, None) => write!(f, "a {} client", self.via),
        }?;
        self.node.iter().try_for_each(|node| write!(f, "@{node}"))?;
        let login = self.login_user.as_ref().map(|user| format!("login {user}"));
        let token = self.token_name().map(|_| "token".to_owned());
        let details: Vec<String> = self.program.iter().cloned().chain(login).chain(token).collect();
        if details.is_empty() { Ok(()) } else { write!(f, " ({})", details.join(", ")) }
    }
}

/// The value of a `who/` record.
#[derive(Debug, Serialize, Deserialize)]
pub struct WhoRecord {
    /// Random text, so that nobody can guess the names from the id.
    #[serde(default)]
    pub blind: String,
    pub by: Vec<Actor>,
}

impl WhoRecord {
    pub fn id(value: &[u8]) -> [u8; 8] {
        std::array::from_fn({
            let hash = Hash::of(&[value]);
            move |at| hash.0[at]
        })
    }

    /// The id and the actors, if `pair` is such a record.
    pub fn parse(pair: &Pair) -> Option<([u8; 8], Vec<Actor>)> {
        let (id, value) = (pair.key.strip_prefix(WHO_KEY)?, whole_value(pair)?);
        let record: WhoRecord = serde_json::from_slice(value).ok()?;
        Some((WhoRecord::id(value), record.by)).filter(|(own, _)| own == id)
    }
}

/// The value that a pair sets, unless it is one of several parts or takes the place of an erased record.
pub fn whole_value(pair: &Pair) -> Option<&[u8]> {
    pair.value.as_ref().map(|part| &part.0[..]).filter(|value| !value.is_empty() && (pair.before, pair.left) == (0, 0))
}

/// The value of a `note/` record.
#[derive(Debug, Serialize, Deserialize)]
pub struct NoteRecord {
    #[serde(flatten)]
    pub path: WirePath,
    /// The number of the change that it is about; 0 for none.
    pub change: u64,
    pub text: String,
}

impl NoteRecord {
    pub fn key(bucket: &BucketId, number: u64) -> Vec<u8> {
        [NOTE_KEY, &bucket.0, &number.to_be_bytes()].concat()
    }

    /// The bucket and the number in the key of a note.
    pub fn key_parts(key: &[u8]) -> Option<(BucketId, u64)> {
        let (bucket, number) = key.strip_prefix(NOTE_KEY)?.split_first_chunk()?;
        Some((Hash(*bucket), u64::from_be_bytes(number.try_into().ok()?)))
    }

    pub fn parse(pair: &Pair) -> Option<NoteRecord> {
        serde_json::from_slice(NoteRecord::key_parts(&pair.key).and(whole_value(pair))?).ok()
    }
}

/// A step in the life of a document.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DocumentEvent {
    /// What has happened.
    pub kind: EventKind,
    /// The same number in all events of one document. Null for a folder, and for a file that was never recorded.
    pub document: Option<u64>,
}

/// What a change means to a person.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventKind {
    /// It is new, or has come back.
    Created,
    /// It has another content.
    Saved,
    /// Only its mode, owner or time has changed.
    Touched,
    /// It has another name or folder.
    Moved,
    /// It was moved into the trash.
    Trashed,
    /// It was removed.
    Deleted,
    /// The change is about a lock file, a temporary file or a backup, or happens within the trash.
    Temporary,
}

/// `wizefs note`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewNote {
    /// One line of at most 1,024 bytes.
    pub text: String,
    /// The change that it is about. The default is the last one at the path.
    #[serde(default)]
    pub txid: Option<String>,
}

/// What a token may do.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, utoipa::ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum UserRole {
    /// Read the status, the problems and the metrics
    Monitor,
    /// Read files, versions, history and proofs
    Read,
    /// Also upload, move, delete and restore files, but erase no history
    #[default]
    Write,
    /// Everything, including paths of the machine and commands
    Owner,
}

impl std::fmt::Display for UserRole {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}

/// The limits of a token.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Permissions {
    /// The default is `write`.
    #[serde(deserialize_with = "role_or_default")]
    pub role: UserRole,
    /// The only buckets that it can use. Empty for all.
    pub buckets: Vec<crate::name::BucketName>,
    /// The last day on which it works, such as 2027-03-31, in the time zone of the node.
    pub until: Option<String>,
    /// The account of the machine whose file permissions apply to it, and that owns its new files.
    pub account: Option<String>,
}

/// `null` counts as missing, as in the other fields.
fn role_or_default<'de, D: serde::Deserializer<'de>>(role: D) -> Result<UserRole, D::Error> {
    Option::deserialize(role).map(Option::unwrap_or_default)
}

/// The client of a request.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Me {
    /// [`super::V`].
    pub v: u32,
    /// The name of its token, if it has one.
    pub name: Option<String>,
    pub permissions: Permissions,
    /// Whether it may do everything, including the administration of the node.
    #[serde(default)]
    pub is_owner: bool,
}

/// Somebody who has a token with a name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct User {
    /// What the history calls them.
    pub name: String,
    /// When the token was made.
    pub added: String,
    /// The token no longer works. The name stays, because the history has it.
    pub removed: bool,
    /// Its last day has passed.
    #[serde(default)]
    pub expired: bool,
    #[serde(default)]
    pub permissions: Permissions,
    #[serde(skip)]
    pub bucket_ids: BucketIds,
}

/// Which buckets the names in a token's permissions mean. A later bucket may get the same name.
pub type BucketIds = std::collections::BTreeMap<crate::name::BucketName, String>;

/// `wizefs user list`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Users {
    /// [`super::V`].
    pub v: u32,
    /// Whether this node records who makes a change.
    pub record_who: bool,
    /// In the order in which they were added.
    pub users: Vec<User>,
}

/// `wizefs user record`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordWho {
    /// Whether this node records who makes a change.
    pub record_who: bool,
}

/// `wizefs user add`.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UserToken {
    /// [`super::V`].
    pub v: u32,
    /// What the history calls them.
    pub name: String,
    /// It is shown only this once.
    pub token: String,
}
