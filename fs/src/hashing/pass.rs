//! Feeds a content to its hashes. A large one gets a thread for the second hash, and one that keeps it.

use super::{Hashed, Hashing};
use crate::error::FsResult;
use std::io::Write;
use std::sync::mpsc::{channel, sync_channel};
use std::thread::Builder;

/// The number of chunks that may wait for each thread. A pass that is stopped finishes these first.
const CHUNKS_AHEAD: usize = 2;

/// What a source has put into a chunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Filled {
    /// Bytes that others may follow.
    More,
    Last,
    /// Nothing, and the pass is given up.
    Stopped,
}

/// Replaces the bytes of a chunk with the next ones of a content.
type Source<'a> = &'a mut dyn FnMut(&mut Vec<u8>) -> FsResult<Filled>;

impl<W: Write> Hashing<W> {
    /// Hash all that `source` gives. Returns `None` if that stops.
    pub(crate) fn run(mut self, source: Source<'_>) -> FsResult<Option<Hashed<W>>> {
        let mut chunk: Vec<u8> = Vec::new();
        let mut filled = Filled::More;
        while filled == Filled::More {
            filled = source(&mut chunk)?;
            if filled != Filled::Stopped {
                self.update(&chunk)?;
            }
            if filled == Filled::More {
                filled = self.run_on_threads(source)?;
            }
        }
        Ok(if filled == Filled::Last { Some(self.finish()?) } else { None })
    }

    /// Hash the rest, and say how it has ended. If a thread cannot be started, this reads nothing.
    fn run_on_threads(&mut self, source: Source<'_>) -> FsResult<Filled> {
        let Hashing { content, writer, tree } = self;
        let (to_hash, read) = sync_channel::<Vec<u8>>(CHUNKS_AHEAD);
        let (to_keep, hashed) = sync_channel::<Vec<u8>>(CHUNKS_AHEAD);
        let (give_back, used) = channel::<Vec<u8>>();

        // A channel closes early only with a panic, which the scope passes on.
        let hash = move || {
            for chunk in read {
                content.update(&chunk);
                drop(to_keep.send(chunk));
            }
        };
        let keep = move || {
            for chunk in hashed {
                writer.iter().for_each(|writer| writer.write(&chunk));
                drop(give_back.send(chunk));
            }
        };

        std::thread::scope(move |scope| {
            let started = Builder::new().name("hash".into()).spawn_scoped(scope, hash);
            if let Err(error) = started.and_then(|_| Builder::new().name("keep".into()).spawn_scoped(scope, keep)) {
                tracing::debug!(%error, "a content is hashed on one thread");
                return Ok(Filled::More);
            }

            loop {
                let mut chunk = used.try_recv().unwrap_or_default();
                let filled = source(&mut chunk)?;
                if filled != Filled::Stopped {
                    tree.update(&chunk)?;
                    drop(to_hash.send(chunk));
                }
                if filled != Filled::More {
                    return Ok(filled);
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::change::ContentWriter;
    use parking_lot::Mutex;
    use std::sync::Arc;

    #[derive(Debug, Default)]
    struct Collected(Mutex<(Vec<u8>, bool)>);

    impl ContentWriter for Collected {
        fn write(&self, bytes: &[u8]) {
            self.0.lock().0.extend(bytes);
        }

        fn finish(&self, _blake3: &[u8; 32]) {
            self.0.lock().1 = true;
        }
    }

    type Pass = FsResult<Option<Hashed<Vec<u8>>>>;

    /// Give `bytes` in chunks of 10,000, and then `end`.
    fn run(bytes: &[u8], end: FsResult<Filled>) -> (Pass, (Vec<u8>, bool)) {
        let collected = Arc::new(Collected::default());
        let (mut chunks, mut end) = (bytes.chunks(10_000), Some(end));
        let hashed = Hashing::new(Vec::new()).writing_to(Some(collected.clone())).run(&mut |chunk| {
            *chunk = chunks.next().unwrap_or_default().to_vec();
            if chunk.is_empty() { end.take().unwrap() } else { Ok(Filled::More) }
        });
        (hashed, collected.0.lock().clone())
    }

    #[test]
    fn the_threads_give_the_result_of_one_and_finish_only_a_whole_content() {
        for size in [0, 5_000, 1_000_000] {
            let bytes: Vec<u8> = (0..size).map(|i| (i * 31 % 251) as u8).collect();
            let mut alone = Hashing::new(Vec::new());
            alone.update(&bytes).unwrap();
            let alone = alone.finish().unwrap();

            let (hashed, kept) = run(&bytes, Ok(Filled::Last));
            let hashed = hashed.unwrap().unwrap();
            assert_eq!((hashed.size, hashed.hashes, hashed.inner), (alone.size, alone.hashes, alone.inner));
            assert!(kept == (bytes.clone(), true));
            assert!(matches!(run(&bytes, Ok(Filled::Stopped)), (Ok(None), (_, false))));
            assert!(matches!(run(&bytes, Err(rustix::io::Errno::IO.into())), (Err(_), (_, false))));
        }
    }
}
