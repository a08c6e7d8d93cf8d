//! Unpacks a member from any position, and checks it at the end: length, CRC-32, and the authentication code of AES.

use super::decrypt::Input;
use super::inflate::{Inflate, Resume};
use super::member::Member;
use super::method;
use super::windows::Windows;
use bzip2::bufread::BzDecoder;
use crc32fast::Hasher;
use deflate64::Deflate64Decoder;
use std::io::{self, BufReader, Read};

/// Number of compressed bytes that are read at once.
const INPUT_BYTES: usize = 64 * 1024;
/// Largest memory that a Zstandard frame may need, as a power of two: 128 MiB, as in `zstd` itself.
const ZSTD_WINDOW_LOG_MAX: u32 = 27;

type Packed = BufReader<Input>;

enum Body {
    Stored(Input),
    Deflate(Box<Inflate>),
    Deflate64(Box<Deflate64Decoder<Packed>>),
    Bzip2(Box<BzDecoder<Packed>>),
    Zstd(Box<zstd::Decoder<'static, Packed>>),
}

/// Reads content in order.
pub(crate) struct Decoder {
    body: Body,
    /// Number of bytes returned so far.
    pub(crate) at: u64,
    crc: Hasher,
}

/// A position in a member at which a decoder can start.
pub(crate) struct Place {
    /// Number of bytes of content before it.
    pub(crate) at: u64,
    /// CRC of everything before. `None` if the position comes from the index of the archive.
    crc: Option<Hasher>,
    resume: Resume,
}

impl Place {
    /// A position that the archive itself lists. Nothing after it refers to earlier content.
    pub(crate) fn named(at: u64, input: Input) -> Self {
        Self { at, crc: None, resume: Resume::fresh(input) }
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

impl Decoder {
    /// Start at the beginning.
    ///
    /// # Errors
    /// `Unsupported` for an unknown method, or the error of reading.
    pub(crate) fn start(member: &Member, input: Input) -> io::Result<Self> {
        let packed = |input| BufReader::with_capacity(INPUT_BYTES, input);
        let body = match member.method {
            method::STORED => Body::Stored(input),
            method::DEFLATE => Body::Deflate(Box::new(Inflate::new(input))),
            method::DEFLATE64 => Body::Deflate64(Box::new(Deflate64Decoder::with_buffer(packed(input)))),
            method::BZIP2 => Body::Bzip2(Box::new(BzDecoder::new(packed(input)))),
            method::ZSTD | method::ZSTD_OLD => {
                let mut decoder = zstd::Decoder::with_buffer(packed(input))?;
                decoder.window_log_max(ZSTD_WINDOW_LOG_MAX)?;
                Body::Zstd(Box::new(decoder))
            }
            _ => return Err(io::ErrorKind::Unsupported.into()),
        };
        Ok(Self { body, at: 0, crc: Hasher::new() })
    }

    /// Start at a noted position. Also returns whether the CRC covers everything before it.
    ///
    /// # Errors
    /// The error of reading.
    pub(crate) fn resume(place: &Place) -> io::Result<(Self, bool)> {
        let body = Body::Deflate(Box::new(Inflate::resume(&place.resume)?));
        let crc = place.crc.clone();
        let whole = crc.is_some();
        Ok((Self { body, at: place.at, crc: crc.unwrap_or_default() }, whole))
    }

    /// Whether it may need up to 128 MiB of memory, as Zstandard does.
    pub(crate) fn is_large(&self) -> bool {
        matches!(self.body, Body::Zstd(_))
    }

    /// Whether the current position can be noted. With `cheaply`, only if little data must be kept for it.
    pub(crate) fn can_note(&self, cheaply: bool) -> bool {
        match &self.body {
            Body::Deflate(inflate) if cheaply => inflate.is_between(),
            Body::Deflate(inflate) => inflate.is_caught_up(),
            _ => false,
        }
    }

    /// Note the current position.
    pub(crate) fn note(&self, windows: &Windows) -> Option<Place> {
        let Body::Deflate(inflate) = &self.body else { return None };
        let resume = inflate.place(self.at, windows)?;
        Some(Place { at: self.at, crc: Some(self.crc.clone()), resume })
    }

    /// Read some content. With `stop`, the decoder stops at positions that can be noted.
    ///
    /// # Errors
    /// The content is damaged, or shorter than the archive says.
    pub(crate) fn read(&mut self, out: &mut [u8], stop: bool) -> io::Result<usize> {
        let read = match &mut self.body {
            Body::Stored(input) => input.read(out),
            Body::Deflate(inflate) => inflate.read(out, stop),
            Body::Deflate64(decoder) => decoder.read(out),
            Body::Bzip2(decoder) => decoder.read(out),
            Body::Zstd(decoder) => decoder.read(out),
        }?;
        if read == 0 && !out.is_empty() {
            return Err(invalid("its content is shorter than the archive says"));
        }
        self.crc.update(&out[..read]);
        self.at += read as u64;
        Ok(read)
    }

    /// Call this after the last byte. It checks that nothing follows, and that the content is correct. `whole` says that the CRC
    /// covers the content from the beginning.
    ///
    /// # Errors
    /// The content does not match the archive.
    pub(crate) fn finish(self, member: &Member, whole: bool) -> io::Result<()> {
        self.finish_counting(member, whole).map(drop)
    }

    /// As [`Decoder::finish`]. Returns how many compressed bytes follow the end of the stream.
    pub(crate) fn finish_counting(mut self, member: &Member, whole: bool) -> io::Result<u64> {
        let mut more = [0];
        let follows = match &mut self.body {
            Body::Stored(input) => input.read(&mut more),
            Body::Deflate(inflate) => inflate.read(&mut more, false),
            Body::Deflate64(decoder) => decoder.read(&mut more),
            Body::Bzip2(decoder) => decoder.read(&mut more),
            Body::Zstd(decoder) => decoder.read(&mut more),
        }?;
        if follows > 0 {
            return Err(invalid("its content is longer than the archive says"));
        }
        let unused = match &mut self.body {
            Body::Stored(_) => 0,
            Body::Deflate(inflate) => inflate.drain()?,
            Body::Deflate64(decoder) => io::copy(decoder.get_mut(), &mut io::sink())?,
            Body::Bzip2(decoder) => io::copy(decoder.get_mut(), &mut io::sink())?,
            Body::Zstd(decoder) => io::copy(decoder.get_mut(), &mut io::sink())?,
        };
        if whole && member.crc.is_some_and(|crc| crc != self.crc.finalize()) {
            return Err(invalid("its checksum is wrong"));
        }
        Ok(unused)
    }
}
