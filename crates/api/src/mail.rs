//! Types for contacts, messages and boxes: `contact`, `share`, `open`, `chat`, `box`.

use crate::name::BucketName;
use crate::{Call, CallState, Passphrase};
use serde::{Deserialize, Serialize};

/// What wizefs keeps in a bucket that it made by itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BucketRole {
    /// The contacts and conversations of this root.
    Messages,
    /// Sealed letters that wait for other people.
    Boxes,
}

/// `wizefs contact card`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct CardRequest {
    /// A new name for the card.
    pub name: Option<String>,
}

/// The card of this root.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct OwnCard {
    /// [`super::V`].
    pub v: u32,
    /// The name on it.
    pub name: String,
    /// The address of the wallet that signs.
    pub address: String,
    /// The recipient for people who have only age.
    pub age: String,
    /// Where letters for this root wait.
    pub r#box: Option<String>,
    /// The text to give to others.
    pub card: String,
}

/// `wizefs contact add`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct NewContact {
    /// The text of a card, an age recipient, or the address of a stranger who has written.
    pub card: String,
}

/// A person.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Contact {
    /// The name that you chose; for a stranger, the address.
    pub name: String,
    /// Whether this is a stranger who has written.
    pub request: bool,
    /// The name on the card, which its owner chose.
    pub card_name: Option<String>,
    /// The address of the wallet; null for a person who has only age.
    pub address: Option<String>,
    /// Where letters wait for this person; null if they go by hand.
    pub r#box: Option<String>,
    /// 60 digits that are the same on both sides if both have the right card.
    pub code: Option<String>,
    /// The newest message.
    pub last: Option<Message>,
}

/// `wizefs contact list`, and `wizefs chat` without a name.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Contacts {
    /// [`super::V`].
    pub v: u32,
    /// Contacts by name, then strangers.
    pub contacts: Vec<Contact>,
    /// Why contacts that cannot be read are left out.
    #[serde(default)]
    pub problems: Vec<String>,
}

/// A contact that was added or removed.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ContactChanged {
    /// [`super::V`].
    pub v: u32,
    /// The contact.
    pub contact: Contact,
}

/// A file or folder in a bucket.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct FileAt {
    /// The bucket.
    pub bucket: BucketName,
    /// The path.
    pub path: String,
    /// Only the bytes from the first number to the second one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub range: Option<[u64; 2]>,
}

/// `wizefs share` and `wizefs chat WHO TEXT`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct NewMessage {
    /// At most 64 KiB.
    pub text: String,
    /// Files and folders, with at most 1000 files in all.
    pub files: Vec<FileAt>,
    /// When the share ends, in RFC 3339.
    pub until: Option<String>,
    /// Make a sealed file, even if the contact has a box.
    pub by_hand: bool,
    /// For the recipient `passphrase`: the passphrase, in Base64.
    #[schema(value_type = Option<String>)]
    pub passphrase: Option<Passphrase>,
    /// A step of a call, instead of text and files.
    pub call: Option<Call>,
    /// For an answer or an end: the id of the offer.
    pub re: Option<String>,
}

/// How far a message has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Delivery {
    /// The box has not taken it yet.
    Waiting,
    /// The box has taken it.
    Posted,
    /// It is a sealed file that the sender passes on.
    ByHand,
    /// The recipient has it.
    Received,
    /// It will not be delivered.
    Failed,
}

/// A file in a message.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MessageFile {
    /// Its name, with slashes if it is in a folder.
    pub name: String,
    /// Its size.
    pub size: u64,
    /// Its SHA-256.
    pub sha256: String,
    /// The first and last byte, if it is a part of a file.
    pub range: Option<[u64; 2]>,
    /// Whether a proof shows that the sender's ledger has this content, and that it is not foreign there.
    pub proven: bool,
    /// Whether its proof says that it came from outside wizefs. A file that was moved after its last save has no proof.
    #[serde(default)]
    pub foreign: bool,
    /// Where a received file is; null for a sent one, and after the end.
    pub at: Option<FileAt>,
}

/// A message of a conversation.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Message {
    /// 32 hex digits.
    pub id: String,
    /// The other side: a contact, the address of a stranger, an age recipient, or `passphrase`.
    pub who: String,
    /// Whether this root wrote it.
    pub mine: bool,
    /// The address of the wallet that signed it.
    pub from: String,
    /// When it was written, by the clock of the sender.
    pub time: String,
    /// The text.
    pub text: String,
    /// The files.
    pub files: Vec<MessageFile>,
    /// When the share ends.
    pub until: Option<String>,
    /// How far it has come.
    pub state: Delivery,
    /// Why it waits, or has failed.
    pub problem: Option<String>,
    /// The time of the signed receipt.
    pub received: Option<String>,
    /// When the share ended, if it has.
    pub ended: Option<String>,
    /// When the recipient's wizefs signed that it removed the files.
    pub removed: Option<String>,
    /// The signed note, for `wizefs proof`.
    pub note: FileAt,
    /// The sealed file to pass on by hand. Remove it when you have fetched it.
    pub sealed: Option<FileAt>,
    /// Only if it is a step of a call.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call: Option<Call>,
    /// Only for an offer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_state: Option<CallState>,
}

/// Messages, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Messages {
    /// [`super::V`].
    pub v: u32,
    /// The messages.
    pub messages: Vec<Message>,
    /// What could not be read, sent or fetched.
    pub problems: Vec<String>,
    /// Only for a conversation: its folder. Recordings are stored there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub folder: Option<FileAt>,
}

impl Messages {
    /// These messages, without problems.
    pub fn of(messages: Vec<Message>) -> Messages {
        Messages { v: crate::V, messages, problems: Vec::new(), folder: None }
    }
}

/// Something has changed in a conversation, or about a contact.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MessageEvent {
    /// [`super::V`].
    pub v: u32,
    /// When.
    pub time: String,
    /// The contact, or the address of a stranger.
    pub who: String,
    /// The message, if the change is about one.
    pub id: Option<String>,
}

/// `wizefs box add`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(default)]
pub struct NewBox {
    /// The most bytes that may wait. The default is 1 GiB.
    pub quota: Option<u64>,
    /// The address at which others reach `--site-listen`.
    pub at: Option<String>,
}

/// What the owner of a box needs to use it.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct BoxLine {
    /// [`super::V`].
    #[serde(default)]
    pub v: u32,
    /// The address of the host, and the secret of the box.
    pub line: String,
    /// In a request: allow plain HTTP to another machine.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub insecure: bool,
}

/// A box that this root keeps for somebody.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct HostedBox {
    /// The name that the host chose.
    pub name: String,
    /// The hash of its secret.
    pub id: String,
    /// The most bytes that may wait.
    pub quota: u64,
    /// Number of waiting letters.
    pub letters: u64,
    /// Their total size.
    pub bytes: u64,
}

/// A box from which this root fetches its letters.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UsedBox {
    /// The address of its host.
    pub at: String,
    /// The hash of its secret.
    pub id: String,
    /// Why the last attempt to fetch has failed.
    pub problem: Option<String>,
}

/// `wizefs box list`.
#[derive(Debug, Clone, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Boxes {
    /// [`super::V`].
    pub v: u32,
    /// Boxes for others.
    pub hosted: Vec<HostedBox>,
    /// Your boxes. The last one is on your card.
    pub used: Vec<UsedBox>,
}
