//! Reads the central directory, which decides what is in an archive.

use super::charset::{Charset, Guess};
use super::convention::Convention;
use super::extent::Extent;
use super::finder;
use super::raw_name::RawName;
use crate::error::{ZipError, ZipResult};
use rawzip::{FileReader, ZipArchive, ZipFileHeaderRecord, ZipLocator};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

/// Size of the buffer for the directory. One record can have 196,653 bytes.
const BUFFER_BYTES: usize = 1024 * 1024;

/// The error for an archive with this problem.
pub(crate) fn broken(problem: impl std::fmt::Display) -> ZipError {
    ZipError::Archive(problem.to_string())
}

/// The directory of an archive.
pub(crate) struct Directory {
    pub(crate) archive: ZipArchive<FileReader>,
    file: Arc<File>,
    buffer: Vec<u8>,
    /// Number of members.
    pub(crate) members: u64,
    /// How to read names that do not declare their encoding.
    pub(crate) charset: Charset,
    /// Positions of the members, in order. Set only if the directory contains just their low bits.
    places: Option<Vec<u64>>,
}

impl Directory {
    /// Find the directory of `file`, count its records, and learn from all names how to read them.
    ///
    /// # Errors
    /// [`ZipError::Archive`] if there is none, or if it is damaged.
    pub(crate) fn read(file: &File, convention: Convention) -> ZipResult<Self> {
        let mut buffer = vec![0; BUFFER_BYTES];
        let located = ZipLocator::new().locate_in_file(file.try_clone()?, &mut buffer);
        let archive = located.map_err(|(_, error)| broken(format!("not a zip archive: {error}")))?;
        let mut end = [0; 20];
        file.read_exact_at(&mut end, archive.eocd_offset())?;
        // With zip64, these fields may refer to the other end record.
        if end[4..8] != [0; 4] && end[4..8] != [0xFF; 4] {
            return Err(broken("a part of a split archive"));
        }
        if archive.directory_offset() > file.metadata()?.len() {
            return Err(broken("the central directory lies outside the file"));
        }
        let mut guess = Guess::by(convention);
        let mut members: u64 = 0;
        let stated = u64::from(u32::from_le_bytes([end[16], end[17], end[18], end[19]]));
        let mut places = finder::Places::of(file, archive.directory_offset(), stated);
        let mut records = archive.entries(&mut buffer);
        while let Some(record) = records.next_entry().map_err(broken)? {
            guess.see(&RawName::of(&record));
            members += 1;
            if let Some(places) = &mut places {
                places.find(record.local_header_offset(), record.file_path().as_bytes())?;
            }
        }
        // Archives with more than 65,535 members and no zip64 contain only the low bits of the number.
        let stated = archive.entries_hint();
        if members != stated && (members & 0xFFFF) != stated {
            return Err(broken(format!("the central directory has {members} members, but the archive says {stated}")));
        }
        let places = places.map(finder::Places::all);
        Ok(Self { archive, file: Arc::new(file.try_clone()?), buffer, members, charset: guess.charset(), places })
    }

    /// Visit every record, in order.
    ///
    /// # Errors
    /// The error of `visit`, or [`ZipError::Archive`].
    pub(crate) fn each(
        &mut self,
        visit: &mut dyn FnMut(&ZipFileHeaderRecord<'_>, Extent) -> ZipResult<()>,
    ) -> ZipResult<()> {
        let end = self.archive.directory_offset();
        let mut records = self.archive.entries(&mut self.buffer);
        let mut number = 0;
        while let Some(record) = records.next_entry().map_err(broken)? {
            let mut extent = Extent::of(&record);
            if let Some(places) = &self.places {
                extent.place = places[number];
                let next = places.get(number + 1).copied().unwrap_or(end);
                extent.packed = finder::packed(&extent, record.file_path().as_bytes().len(), next);
            }
            extent.size = finder::size(&self.file, &record, &extent);
            visit(&record, extent)?;
            number += 1;
        }
        Ok(())
    }
}
