//! Reads a file of a bucket on another thread, so that a disk which hangs does not stop the backup of the other buckets.

use crate::buckets::stored::StoredFiles;
use std::io::{self, Cursor, Read};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::time::Duration;
use wizefs_fs::BucketPath;
use wizefs_fs::error::FsResult;
use wizefs_peer::Wanted;

/// The pieces that are read ahead.
const AHEAD: usize = 4;
const TICK: Duration = Duration::from_millis(100);

pub(super) struct FileReader<'a> {
    pieces: Receiver<io::Result<Vec<u8>>>,
    piece: Cursor<Vec<u8>>,
    /// Whether to wait no longer.
    gives_up: &'a dyn Fn() -> bool,
}

fn read(files: &StoredFiles, path: &BucketPath, wanted: Wanted, to: &SyncSender<io::Result<Vec<u8>>>) -> FsResult<()> {
    let mut pieces = files.open(path, wanted)?.all();
    while let Some(piece) = pieces.next_piece()?
        && to.send(Ok(piece.to_vec())).is_ok()
    {}
    Ok(())
}

impl<'a> FileReader<'a> {
    pub(super) fn begin(
        files: StoredFiles,
        path: BucketPath,
        wanted: Wanted,
        gives_up: &'a dyn Fn() -> bool,
    ) -> io::Result<FileReader<'a>> {
        let (sender, pieces) = sync_channel(AHEAD);
        std::thread::Builder::new().name("offsite-read".to_owned()).spawn(move || {
            if let Err(error) = read(&files, &path, wanted, &sender) {
                // That fails only if the reader has given up.
                drop(sender.send(Err(io::Error::other(error))));
            }
        })?;
        Ok(FileReader { pieces, piece: Cursor::default(), gives_up })
    }
}

impl Read for FileReader<'_> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        while self.piece.position() == self.piece.get_ref().len() as u64 {
            match self.pieces.recv_timeout(TICK) {
                Ok(piece) => self.piece = Cursor::new(piece?),
                Err(RecvTimeoutError::Timeout) if (self.gives_up)() => return Err(io::ErrorKind::TimedOut.into()),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return Ok(0),
            }
        }
        self.piece.read(bytes)
    }
}
