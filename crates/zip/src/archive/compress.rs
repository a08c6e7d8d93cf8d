//! Hashes and compresses new content.
//!
//! It does this in independent pieces, so that all cores are used and a reader can start at every piece.

use super::format::{DEFLATE, STORED, Steps};
use crate::error::{ZipError, ZipResult};
use crc32fast::Hasher;
use flate2::{Compress, Compression, FlushCompress, Status};
use rustix::io::Errno;
use std::fs::File;
use std::os::unix::fs::FileExt;

/// Size of the content of a piece.
pub(super) const PIECE_BYTES: usize = 128 * 1024;
/// Larger members are compressed in pieces.
pub(super) const WHOLE_MAX: u64 = 256 * 1024;
/// Number of pieces that are compressed at the same time.
const BATCH_PIECES: usize = 32;
/// Largest number of piece offsets in the directory entry of one member, with 4 bytes each.
const STEPS_MAX: u64 = 4000;
/// Content is stored unless deflate saves at least this part of it: 1/32.
const SAVING: u64 = 32;

/// Fills a buffer with the content from a position.
type ReadAt<'a> = Box<dyn Fn(u64, &mut [u8]) -> ZipResult<()> + Sync + 'a>;

/// Where content comes from.
pub(super) enum Input<'a> {
    File(File),
    Bytes(&'a [u8]),
    /// A member with some ranges replaced, read at any position.
    Parts(ReadAt<'a>),
}

impl Input<'_> {
    /// Fill `out` with the content from `at` on.
    ///
    /// # Errors
    /// `ESTALE` if the file has become shorter.
    pub(super) fn fill(&self, at: u64, out: &mut [u8]) -> ZipResult<()> {
        match self {
            Self::File(file) => file.read_exact_at(out, at).map_err(|error| match error.kind() {
                std::io::ErrorKind::UnexpectedEof => ZipError::os("the source became shorter", Errno::STALE),
                _ => error.into(),
            }),
            Self::Bytes(bytes) => {
                let from = usize::try_from(at).unwrap_or(usize::MAX);
                let part = bytes.get(from..).and_then(|rest| rest.get(..out.len()));
                out.copy_from_slice(part.ok_or(Errno::INVAL)?);
                Ok(())
            }
            Self::Parts(read) => read(at, out),
        }
    }
}

/// The result of compressing a content.
#[derive(Debug, Clone)]
pub(super) struct Packed {
    pub(super) method: u16,
    pub(super) crc: u32,
    pub(super) blake3: [u8; 32],
    pub(super) packed: u64,
    pub(super) steps: Option<Steps>,
}

/// The largest number of bytes that `size` bytes of content can become.
pub(super) fn bound(size: u64) -> u64 {
    size + size / 1000 + 1024
}

fn failed(problem: impl std::fmt::Display) -> ZipError {
    ZipError::os(format!("deflate: {problem}"), Errno::IO)
}

/// Compress one piece. `last` ends the stream. Any other piece ends at a byte boundary, and the next one does not refer to it.
///
/// # Errors
/// The error of the compressor.
pub(super) fn deflate(content: &[u8], last: bool) -> ZipResult<Vec<u8>> {
    let mut engine = Compress::new(Compression::new(6), false);
    let mut out = Vec::with_capacity(usize::try_from(bound(content.len() as u64)).unwrap_or(usize::MAX));
    let flush = if last { FlushCompress::Finish } else { FlushCompress::Full };
    loop {
        let read = usize::try_from(engine.total_in()).unwrap_or(usize::MAX);
        let room = out.capacity() - out.len();
        let status = engine.compress_vec(&content[read..], &mut out, flush).map_err(failed)?;
        let all_read = engine.total_in() == content.len() as u64;
        let done = if last { status == Status::StreamEnd } else { all_read && out.len() < out.capacity() };
        if done {
            return Ok(out);
        }
        if out.len() == out.capacity() || room == 0 {
            out.reserve(out.capacity().max(1024));
        }
    }
}

/// Describe content that is stored without compression.
pub(super) fn stored(content: &[u8]) -> Packed {
    Packed {
        method: STORED,
        crc: crc32fast::hash(content),
        blake3: blake3::hash(content).into(),
        packed: content.len() as u64,
        steps: None,
    }
}

/// Compress content that fits into memory. Returns no bytes if it should be stored.
///
/// # Errors
/// The error of the compressor.
pub(super) fn whole(content: &[u8]) -> ZipResult<(Packed, Option<Vec<u8>>)> {
    let size = content.len() as u64;
    let mut packed = stored(content);
    let bytes = if content.is_empty() { Vec::new() } else { deflate(content, true)? };
    if content.is_empty() || !pays(size, bytes.len() as u64) {
        return Ok((packed, None));
    }
    packed.method = DEFLATE;
    packed.packed = bytes.len() as u64;
    Ok((packed, Some(bytes)))
}

fn pays(size: u64, packed: u64) -> bool {
    packed <= size - size / SAVING && packed < size
}

/// Compress `size` bytes, and pass the result to `take` in order. The content need not fit into memory.
///
/// # Errors
/// The error of reading, compressing or `take`.
pub(super) fn stream(input: &Input<'_>, size: u64, take: &mut dyn FnMut(&[u8]) -> ZipResult<()>) -> ZipResult<Packed> {
    let log2 = steps_log2(size);
    let mut state = Streaming {
        crc: Hasher::new(),
        blake3: blake3::Hasher::new(),
        written: 0,
        steps: Steps { log2, offsets: Vec::new() },
    };
    let mut deflated = None;
    let mut at = 0;
    let mut batch = vec![0; usize::try_from(size).unwrap_or(usize::MAX).min(BATCH_PIECES * PIECE_BYTES)];
    while at < size {
        let count = usize::try_from(size - at).unwrap_or(usize::MAX).min(batch.len());
        let content = &mut batch[..count];
        input.fill(at, content)?;
        state.crc.update(content);
        state.blake3.update(content);
        let last = at + count as u64 == size;
        // If the size fits into 32 bits but the largest compressed size does not, store the member. Otherwise its header could be
        // longer than planned.
        let may_deflate = size >= u64::from(u32::MAX) || bound(size) < u64::from(u32::MAX);
        let pieces = if may_deflate && deflated.unwrap_or(true) { Some(deflate_all(content, last)?) } else { None };
        if deflated.is_none() {
            let made = pieces.iter().flatten().map(|piece| piece.len() as u64).sum();
            deflated = Some(pieces.is_some() && pays(count as u64, made));
        }
        match pieces.filter(|_| deflated == Some(true)) {
            Some(pieces) => state.take_pieces(at, &pieces, take)?,
            None => {
                take(content)?;
                state.written += count as u64;
            }
        }
        at += count as u64;
    }
    let deflated = deflated == Some(true);
    Ok(Packed {
        method: if deflated { DEFLATE } else { STORED },
        crc: state.crc.finalize(),
        blake3: state.blake3.finalize().into(),
        packed: state.written,
        steps: deflated.then_some(state.steps),
    })
}

/// Logarithm of the distance between two positions that the directory lists.
fn steps_log2(size: u64) -> u8 {
    let mut log2 = PIECE_BYTES.trailing_zeros() as u8;
    while size >> log2 > STEPS_MAX {
        log2 += 1;
    }
    log2
}

struct Streaming {
    crc: Hasher,
    blake3: blake3::Hasher,
    written: u64,
    steps: Steps,
}

impl Streaming {
    fn take_pieces(
        &mut self,
        mut at: u64,
        pieces: &[Vec<u8>],
        take: &mut dyn FnMut(&[u8]) -> ZipResult<()>,
    ) -> ZipResult<()> {
        for piece in pieces {
            if at > 0 && at.is_multiple_of(1 << self.steps.log2) {
                self.steps.offsets.push(self.written);
            }
            take(piece)?;
            self.written += piece.len() as u64;
            at += PIECE_BYTES as u64;
        }
        Ok(())
    }
}

/// Compress all pieces of a batch, on all cores.
fn deflate_all(content: &[u8], last: bool) -> ZipResult<Vec<Vec<u8>>> {
    let pieces: Vec<&[u8]> = content.chunks(PIECE_BYTES).collect();
    let is_last = |number: usize| last && number + 1 == pieces.len();
    on_all_cores(pieces.len(), &|number| deflate(pieces[number], is_last(number)))
}

/// Call `work` for each number below `count`, on all cores. Returns the results in order.
///
/// # Errors
/// The first error of `work`.
pub(super) fn on_all_cores<T: Send>(count: usize, work: &(dyn Fn(usize) -> ZipResult<T> + Sync)) -> ZipResult<Vec<T>> {
    let threads = std::thread::available_parallelism().map_or(1, usize::from).min(count).min(8);
    if threads <= 1 {
        return (0..count).map(work).collect();
    }
    let next = std::sync::atomic::AtomicUsize::new(0);
    let part = || {
        let mut done = Vec::new();
        loop {
            let number = next.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
            if number >= count {
                return done;
            }
            done.push((number, work(number)));
        }
    };
    let mut results: Vec<(usize, ZipResult<T>)> = std::thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(part)).collect();
        let mut results = part();
        for other in others {
            match other.join() {
                Ok(done) => results.extend(done),
                Err(panic) => std::panic::resume_unwind(panic),
            }
        }
        results
    });
    results.sort_by_key(|(number, _)| *number);
    results.into_iter().map(|(_, result)| result).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Read;

    fn inflated(bytes: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        flate2::read::DeflateDecoder::new(bytes).read_to_end(&mut out).unwrap();
        out
    }

    fn text(len: usize) -> Vec<u8> {
        (0_u64..).flat_map(|i| format!("{} ", i * i).into_bytes()).take(len).collect()
    }

    #[test]
    fn pieces_are_one_stream_and_each_can_be_begun_at() {
        for len in [1, PIECE_BYTES - 1, PIECE_BYTES, PIECE_BYTES + 1, 5_000_000] {
            let content = text(len);
            let mut out = Vec::new();
            let take = &mut |bytes: &[u8]| {
                out.extend_from_slice(bytes);
                Ok(())
            };
            let packed = stream(&Input::Bytes(&content), len as u64, take).unwrap();
            assert_eq!((packed.packed, packed.crc), (out.len() as u64, crc32fast::hash(&content)), "{len}");
            assert_eq!(packed.blake3, *blake3::hash(&content).as_bytes());
            if packed.method == STORED {
                assert_eq!(out, content);
                continue;
            }
            assert_eq!(inflated(&out), content);
            let steps = packed.steps.unwrap();
            assert_eq!(steps.offsets.len(), (len - 1) >> steps.log2);
            for (number, &offset) in steps.offsets.iter().enumerate() {
                let from = (number + 1) << steps.log2;
                assert_eq!(inflated(&out[offset as usize..]), content[from..]);
            }
        }
    }

    #[test]
    fn what_deflate_does_not_make_smaller_is_stored() {
        let mut noise = vec![0; 3_000_000];
        blake3::Hasher::new().finalize_xof().fill(&mut noise);
        assert_eq!(whole(&noise[..50_000]).unwrap().0.method, STORED);
        let mut out = Vec::new();
        let take = &mut |bytes: &[u8]| {
            out.extend_from_slice(bytes);
            Ok(())
        };
        let packed = stream(&Input::Bytes(&noise), 3_000_000, take).unwrap();
        assert_eq!((packed.method, packed.steps), (STORED, None));
        assert_eq!(out, noise);
        assert_eq!(whole(b"").unwrap().0.packed, 0);
        let zeros = vec![0; 100_000];
        let (packed, bytes) = whole(&zeros).unwrap();
        assert_eq!(packed.method, DEFLATE);
        assert_eq!(inflated(&bytes.unwrap()), zeros);
    }
}
