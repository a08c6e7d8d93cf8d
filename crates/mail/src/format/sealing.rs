//! Seals and opens streams in the format age v1.

use super::invalid;
use age::armor::ArmoredReader;
use age::secrecy::SecretString;
use age::stream::StreamWriter;
use age::{DecryptError, Decryptor, Encryptor};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::io::{self, BufRead, Cursor, Read, Write};
use std::rc::Rc;
use wizefs_api::error::{Error, Kind, Result};

/// For whom something is sealed.
pub(crate) type Recipient = Box<dyn age::Recipient>;
/// Keys that may open it.
pub type Identities = Vec<Box<dyn age::Identity + Send + Sync>>;

/// The first bytes of a sealed file.
pub(crate) const MAGIC: &[u8] = b"age-encryption.org/v1\n";
/// The cost of scrypt, as the program age has it: 2^18 needs 256 MiB.
const WORK: u8 = 18;
/// The highest accepted cost: 1 GiB.
const MOST_WORK: u8 = 20;
/// The crate parses a header again after each line. This is the most bytes that it may go through in all.
/// It allows 80 recipients of any kind, or 500 with `age1` keys that are not post-quantum.
const PARSED_BYTES: usize = 32 << 20;
/// How the public keys of SSH begin, also those that age cannot use.
const SSH_TYPES: [&str; 4] = ["ssh-", "ecdsa-sha2-", "sk-ssh-", "sk-ecdsa-"];

/// Whether a word is meant as a recipient, and not as a name.
pub fn is_recipient(text: &str) -> bool {
    text.starts_with("age1") || is_ssh(text)
}

fn is_ssh(text: &str) -> bool {
    SSH_TYPES.iter().any(|start| text.starts_with(start)) && text.contains(' ')
}

/// A recipient without the comment that a key of SSH has at its end.
pub fn without_comment(text: &str) -> String {
    if is_ssh(text) { text.split_whitespace().take(2).collect::<Vec<_>>().join(" ") } else { text.to_owned() }
}

/// Whether everybody would know the secret that is shared with this key. The crate panics then.
fn is_weak(text: &str) -> bool {
    let point = bech32::decode(text).ok().and_then(|(_, bytes)| bytes.try_into().ok());
    point.is_some_and(|point| x25519_dalek::x25519([1; 32], point) == [0; 32])
}

/// Read `age1…`, `age1pq1…`, `ssh-ed25519 …` or `ssh-rsa …`.
#[expect(deprecated, reason = "versions of age before 1.3 have only X25519, and many people have only a key of SSH")]
pub(crate) fn recipient(text: &str) -> Result<Recipient> {
    if is_ssh(text) {
        return text.parse::<age::ssh::Recipient>().map(|key| Box::new(key) as Recipient).map_err(|_| {
            let error = Error::new(Kind::Usage, "the key of SSH is incomplete, or of a kind that age cannot use");
            error.hint("age takes ssh-ed25519, and ssh-rsa with 2048 bits or more")
        });
    }
    let classic = text.parse::<age::x25519::Recipient>().ok().filter(|_| !is_weak(text));
    let found = classic.map(|key| Box::new(key) as Recipient);
    found.or_else(|| Some(Box::new(text.parse::<age::pq::Recipient>().ok()?) as Recipient)).ok_or_else(|| {
        let error = Error::new(Kind::Usage, "the age recipient is mistyped, or is that of a plugin");
        error.hint("age-keygen -y KEYFILE prints the recipient of a key")
    })
}

/// Whether this process can get the memory for a cost of scrypt. The crate would abort it.
fn can_afford(work: u8) -> bool {
    let mut room = Vec::<u8>::new();
    std::hint::black_box(&mut room).try_reserve_exact(1 << (work + 10)).is_ok()
}

fn as_text(passphrase: &[u8]) -> Result<SecretString> {
    let text = std::str::from_utf8(passphrase).map(SecretString::from);
    text.map_err(|_| Error::new(Kind::Passphrase, "the passphrase is not in UTF-8"))
}

/// Everybody who knows this passphrase.
pub(crate) fn passphrase_recipient(passphrase: &[u8]) -> Result<Recipient> {
    if !can_afford(WORK) {
        return Err(Error::new(Kind::Failed, "a passphrase needs 256 MiB of memory, which are not free").without_hint());
    }
    let mut recipient = age::scrypt::Recipient::new(as_text(passphrase)?);
    recipient.set_work_factor(WORK);
    Ok(Box::new(recipient))
}

/// A passphrase as a key.
pub fn passphrase_identity(passphrase: &[u8]) -> Result<Identities> {
    let mut identity = age::scrypt::Identity::new(as_text(passphrase)?);
    identity.set_max_work_factor((1..=MOST_WORK).rfind(|work| can_afford(*work)).unwrap_or(1));
    Ok(vec![Box::new(identity)])
}

/// The keys in a file of `age-keygen`.
pub fn identities_in(text: &str) -> Option<Identities> {
    age::IdentityFile::from_buffer(wizefs_datadir::text_file::trimmed(text.as_bytes()).as_bytes())
        .ok()?
        .into_identities()
        .ok()
}

/// Bytes that were written, and not read yet.
#[derive(Clone, Default)]
pub(super) struct Ready(pub(super) Rc<RefCell<VecDeque<u8>>>);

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
pub struct Sealed<'a>(Decryptor<Box<dyn BufRead + 'a>>);

impl<'a> Sealed<'a> {
    /// Read a header of at most `most` bytes. There is a limit, because the time to parse it grows with the square of its length.
    pub fn read(input: Box<dyn Read + 'a>, most: u64) -> Result<Sealed<'a>> {
        let (left, not_sealed) =
            (Rc::new(Cell::new(most)), || invalid("it is not a sealed file, or its beginning is damaged"));
        let mut input = ArmoredReader::new(Limited { input, left: Rc::clone(&left) });
        let (mut head, mut line, mut parsed) = (Vec::new(), 0, 0);
        while !head[line..].starts_with(b"---") {
            line = head.len();
            let count = input.read_until(b'\n', &mut head).unwrap_or(0);
            parsed += head.len();
            if head.starts_with(MAGIC) && (parsed > PARSED_BYTES || count == 0 && left.get() == 0) {
                let error =
                    Error::new(Kind::Unsupported, "it has too many recipients: wizefs reads up to 80 of any kind");
                return Err(error.hint("use age -d"));
            }
            if count == 0 || !head.starts_with(MAGIC) {
                return Err(not_sealed());
            }
        }
        let whole: Box<dyn BufRead + 'a> = Box::new(Cursor::new(head).chain(input));
        let header = Decryptor::new_buffered(whole);
        left.set(u64::MAX);
        header.map(Sealed).map_err(|_| not_sealed())
    }

    pub fn needs_passphrase(&self) -> bool {
        self.0.is_scrypt()
    }

    /// The content. Reading fails where it is damaged or cut off.
    pub fn open(self, keys: &Identities) -> Result<Box<dyn Read + 'a>> {
        let needs_passphrase = self.needs_passphrase();
        match self.0.decrypt(keys.iter().map(|key| &**key as &dyn age::Identity)) {
            Ok(content) => Ok(Box::new(content)),
            Err(DecryptError::NoMatchingKeys | DecryptError::DecryptionFailed) => Err(match needs_passphrase {
                true => Error::new(Kind::Passphrase, "the passphrase is wrong"),
                false => Error::new(Kind::Unauthorised, "it is sealed for somebody else, or its beginning is damaged"),
            }),
            Err(DecryptError::ExcessiveWork { .. }) => {
                Err(Error::new(Kind::Unsupported, "its passphrase needs more memory than is free, or than 1 GiB")
                    .hint("use age -d"))
            }
            Err(_) => Err(damaged()),
        }
    }
}

/// The failure of reading a content.
pub fn damaged() -> Error {
    invalid("the sealed file is damaged or incomplete")
}
