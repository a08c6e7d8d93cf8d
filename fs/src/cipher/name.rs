//! Names, link targets and extended attributes: AES-256-SIV, so that the same text is stored in the same way everywhere in a
//! bucket, and a path can be found without asking a folder for its salt.

use super::keys::BucketKeys;
use super::record::NotOpened;
use aes_siv::KeyInit;
use aes_siv::siv::Aes256Siv;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

/// Characters of a stored name that stay together. The rest of a longer one is a name of its own.
const CARRIER_CHARS: usize = 250;
/// Ends the first part of a long name. It is in no other stored name.
const CARRIER_END: u8 = b'~';
/// Longest name on the disk.
const NAME_MAX: usize = 255;
/// Texts are filled with zeros to a multiple of this, so that their length does not show.
const FILL: usize = 16;

/// What a short text is, so that none can be taken for another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Label {
    /// A name in a folder.
    Name,
    /// The target of a symbolic link.
    Target,
    /// The name of an extended attribute, without `user.`.
    Attribute,
}

impl Label {
    fn bytes(self) -> &'static [u8] {
        match self {
            Self::Name => b"name",
            Self::Target => b"target",
            Self::Attribute => b"attribute",
        }
    }
}

/// A name as it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SealedName {
    /// In its folder.
    Short(String),
    /// In a folder of its own.
    Long {
        /// That folder.
        carrier: String,
        /// The only name in it.
        rest: String,
    },
}

/// Whether a stored name is the first part of a long one.
pub fn is_carrier(stored: &[u8]) -> bool {
    stored.len() == CARRIER_CHARS + 1 && stored[CARRIER_CHARS] == CARRIER_END
}

/// Whether a name has the form of a stored one: the tag and at least one block of text, in Base64.
pub(crate) fn looks_stored(name: &[u8]) -> bool {
    is_carrier(name) || URL_SAFE_NO_PAD.decode(name).is_ok_and(|bytes| bytes.len() > FILL && bytes.len() % FILL == 0)
}

impl BucketKeys {
    fn siv(&self) -> Aes256Siv {
        Aes256Siv::new(&(*self.small).into())
    }

    /// A text without NUL as it is stored.
    pub(crate) fn seal_text(&self, text: &[u8], label: Label) -> String {
        let mut filled = text.to_vec();
        filled.resize(text.len().next_multiple_of(FILL), 0);
        let sealed = self.siv().encrypt([label.bytes()], &filled).expect("invariant: it has one label");
        URL_SAFE_NO_PAD.encode(sealed)
    }

    /// The text that was stored.
    ///
    /// # Errors
    /// [`NotOpened`].
    pub(crate) fn open_text(&self, stored: &[u8], label: Label) -> Result<Vec<u8>, NotOpened> {
        let sealed = URL_SAFE_NO_PAD.decode(stored).map_err(|_| NotOpened)?;
        let mut text = self.siv().decrypt([label.bytes()], &sealed).map_err(|_| NotOpened)?;
        while text.last() == Some(&0) {
            text.pop();
        }
        Ok(text)
    }

    /// A name as it is stored.
    pub fn seal_name(&self, name: &[u8]) -> SealedName {
        let mut sealed = self.seal_text(name, Label::Name);
        if sealed.len() <= NAME_MAX {
            return SealedName::Short(sealed);
        }
        let rest = sealed.split_off(CARRIER_CHARS);
        sealed.push(char::from(CARRIER_END));
        SealedName::Long { carrier: sealed, rest }
    }

    /// The name that is stored so in its folder.
    ///
    /// # Errors
    /// [`NotOpened`]; the first part of a long name alone is no name.
    pub fn open_name(&self, stored: &[u8]) -> Result<Vec<u8>, NotOpened> {
        self.open_text(stored, Label::Name)
    }

    /// The name whose two parts are stored so.
    ///
    /// # Errors
    /// [`NotOpened`].
    pub fn open_long_name(&self, carrier: &[u8], rest: &[u8]) -> Result<Vec<u8>, NotOpened> {
        if !is_carrier(carrier) {
            return Err(NotOpened);
        }
        self.open_text(&[&carrier[..CARRIER_CHARS], rest].concat(), Label::Name)
    }

    /// The value of the extended attribute `name` (without `user.`) as it is stored. It may end with zeros, so nothing is filled.
    pub fn seal_value(&self, name: &[u8], value: &[u8]) -> Vec<u8> {
        self.siv().encrypt([b"value", name], value).expect("invariant: it has two labels")
    }

    /// The value that was stored.
    ///
    /// # Errors
    /// [`NotOpened`].
    pub fn open_value(&self, name: &[u8], stored: &[u8]) -> Result<Vec<u8>, NotOpened> {
        self.siv().decrypt([b"value", name], stored).map_err(|_| NotOpened)
    }
}
