//! Seals and opens streams in the format age v1.

use super::invalid;
use crate::error::{Error, Kind, Result};
use age::armor::ArmoredReader;
use age::secrecy::SecretString;
use age::stream::StreamWriter;
use age::{DecryptError, Decryptor, Encryptor};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, BufReader, Read, Write};
use std::rc::Rc;

/// For whom something is sealed.
pub(crate) type Recipient = Box<dyn age::Recipient>;
/// Keys that may open it.
pub(crate) type Identities = Vec<Box<dyn age::Identity + Send + Sync>>;

/// The first bytes of a sealed file.
pub(crate) const MAGIC: &[u8] = b"age-encryption.org/v1\n";
/// The cost of scrypt, as the program age has it: 2^18 needs 256 MiB.
const WORK: u8 = 18;
/// The highest accepted cost: 1 GiB.
const MOST_WORK: u8 = 20;

/// Whether a word is meant as a recipient, and not as a name.
pub(crate) fn is_recipient(text: &str) -> bool {
    text.starts_with("age1")
}

/// Read `age1…` or `age1pq1…`.
#[expect(deprecated, reason = "versions of age before 1.3 have only X25519")]
pub(crate) fn recipient(text: &str) -> Result<Recipient> {
    let found = text.parse::<age::x25519::Recipient>().map(|key| Box::new(key) as Recipient);
    found.or_else(|_| text.parse::<age::pq::Recipient>().map(|key| Box::new(key) as Recipient)).map_err(|_| {
        let error = Error::new(Kind::Usage, "the age recipient is mistyped, or is that of a plugin");
        error.hint("age-keygen -y KEYFILE prints the recipient of a key")
    })
}

fn as_text(passphrase: &[u8]) -> Result<SecretString> {
    let text = std::str::from_utf8(passphrase).map(SecretString::from);
    text.map_err(|_| Error::new(Kind::Passphrase, "the passphrase is not in UTF-8"))
}

/// Everybody who knows this passphrase.
pub(crate) fn passphrase_recipient(passphrase: &[u8]) -> Result<Recipient> {
    let mut recipient = age::scrypt::Recipient::new(as_text(passphrase)?);
    recipient.set_work_factor(WORK);
    Ok(Box::new(recipient))
}

/// A passphrase as a key.
pub(crate) fn passphrase_identity(passphrase: &[u8]) -> Result<Identities> {
    let mut identity = age::scrypt::Identity::new(as_text(passphrase)?);
    identity.set_max_work_factor(MOST_WORK);
    Ok(vec![Box::new(identity)])
}

/// The keys in a file of `age-keygen`.
pub(crate) fn identities_in(text: &str) -> Option<Identities> {
    age::IdentityFile::from_buffer(crate::text_file::trimmed(text.as_bytes()).as_bytes()).ok()?.into_identities().ok()
}

/// Sealed bytes that were not read yet.
#[derive(Clone, Default)]
struct Ready(Rc<RefCell<VecDeque<u8>>>);

impl Write for Ready {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.borrow_mut().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// A content that is sealed while it is read.
pub(crate) struct Sealing<'a> {
    content: &'a mut dyn Read,
    writer: Option<StreamWriter<Ready>>,
    ready: Ready,
}

/// Seal a content with a fresh key.
pub(crate) fn seal<'a>(recipient: &Recipient, content: &'a mut dyn Read) -> Result<Sealing<'a>> {
    let failed = |why: String| Error::new(Kind::Usage, format!("cannot seal for this recipient: {why}")).without_hint();
    let ready = Ready::default();
    let encryptor = Encryptor::with_recipients(std::iter::once(&**recipient)).map_err(|e| failed(e.to_string()))?;
    let writer = encryptor.wrap_output(ready.clone()).map_err(|e| failed(e.to_string()))?;
    Ok(Sealing { content, writer: Some(writer), ready })
}

impl Read for Sealing<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while !out.is_empty() && self.ready.0.borrow().is_empty() {
            let Some(writer) = &mut self.writer else { break };
            match self.content.read(out)? {
                0 => drop(self.writer.take().map(StreamWriter::finish).transpose()?),
                count => writer.write_all(&out[..count])?,
            }
        }
        self.ready.0.borrow_mut().read(out)
    }
}

/// An input with a limit that is lifted after the header.
struct Limited<'a> {
    input: Box<dyn Read + 'a>,
    left: Rc<Cell<u64>>,
}

impl Read for Limited<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let count = (&mut self.input).take(self.left.get()).read(out)?;
        self.left.set(self.left.get() - count as u64);
        Ok(count)
    }
}

/// A sealed file, binary or as text, whose header was read.
pub(crate) struct Sealed<'a>(Decryptor<ArmoredReader<BufReader<Limited<'a>>>>);

impl<'a> Sealed<'a> {
    /// Read a header of at most `most` bytes. There is a limit, because the time to parse it grows with the square of its length.
    pub(crate) fn read(input: Box<dyn Read + 'a>, most: u64) -> Result<Sealed<'a>> {
        let left = Rc::new(Cell::new(most));
        let header = Decryptor::new_buffered(ArmoredReader::new(Limited { input, left: Rc::clone(&left) }));
        left.set(u64::MAX);
        header.map(Sealed).map_err(|_| invalid("it is not a sealed file, or its beginning is damaged"))
    }

    pub(crate) fn needs_passphrase(&self) -> bool {
        self.0.is_scrypt()
    }

    /// The content. Reading fails where it is damaged or cut off.
    pub(crate) fn open(self, keys: &Identities) -> Result<Box<dyn Read + 'a>> {
        let needs_passphrase = self.needs_passphrase();
        match self.0.decrypt(keys.iter().map(|key| &**key as &dyn age::Identity)) {
            Ok(content) => Ok(Box::new(content)),
            Err(DecryptError::NoMatchingKeys | DecryptError::DecryptionFailed) => Err(match needs_passphrase {
                true => Error::new(Kind::Passphrase, "the passphrase is wrong"),
                false => Error::new(Kind::Unauthorised, "it is sealed for somebody else, or its beginning is damaged"),
            }),
            Err(DecryptError::ExcessiveWork { .. }) => {
                Err(Error::new(Kind::Unsupported, "its passphrase needs more than 1 GiB of memory").hint("use age -d"))
            }
            Err(_) => Err(damaged()),
        }
    }
}

/// The failure of reading a content.
pub(crate) fn damaged() -> Error {
    invalid("the sealed file is damaged or incomplete")
}
