//! `restore --to`: fetches the stream of a tree, and refuses beforehand what is in its way.

use super::Request;
use super::unpack::{Destination, Obstacle};
use crate::api::{Restored, TreeLine};
use crate::client::{Client, decode_line, ended_early};
use crate::error::{Error, Kind, Result, listed};
use crate::terminal::{Measure, Progress, Terminal};
use std::path::Path;

/// A part of the stream.
enum Part<'a> {
    Line(TreeLine),
    Bytes(&'a [u8]),
}

/// Write what `request` names into `folder`.
pub(super) fn into_folder(out: &Terminal, client: &Client, request: &Request<'_>, folder: &Path) -> Result<Restored> {
    let mut destination = Destination::new(folder, request.args.force)?;
    let progress = Progress::start(out, format!("restoring {}", request.shown()), Measure::Bytes, None);
    let lost = if destination.is_used() { look_ahead(client, request, &destination)? } else { 0 };
    if request.args.dry_run {
        return Ok(Restored { lost, ..fetch(client, &request.uri("tree", true), |_| Ok(()))? });
    }
    let mut foreign = Vec::new();
    let result = fetch(client, &request.uri("tree", false), |part| {
        match part {
            Part::Line(TreeLine::Start { bytes, .. }) => progress.set_total(bytes),
            Part::Line(TreeLine::Entry(entry)) => {
                destination.add(&entry)?;
                foreign.extend(entry.is_foreign.then(|| entry.path.text().to_owned()));
            }
            Part::Line(TreeLine::Abandoned) => destination.abandon(),
            Part::Line(TreeLine::Data { .. } | TreeLine::Done(_)) => {}
            Part::Bytes(bytes) => {
                destination.write(bytes)?;
                progress.add(bytes.len() as u64);
            }
        }
        Ok(())
    })?;
    destination.finish()?;
    drop(progress);
    if !foreign.is_empty() {
        out.alert(&format!("foreign, so nobody vouches for the content: {}", listed(&foreign)));
    }
    Ok(Restored { lost, ..result })
}

/// Fetch the entries without their bytes, and refuse the tree if something is in its way. Returns how many files would be replaced.
fn look_ahead(client: &Client, request: &Request<'_>, destination: &Destination<'_>) -> Result<u64> {
    let mut obstacles = Vec::new();
    let mut replaced = 0;
    // Otherwise a content that is not kept would hide the obstacles, and its hint would lead to `--force`.
    fetch(client, &request.uri_with("tree", true, true), |part| {
        if let Part::Line(TreeLine::Entry(entry)) = part {
            match destination.obstacle(&entry)? {
                Some(Obstacle::Stays(why)) => obstacles.push(why),
                Some(Obstacle::IsReplaced) => replaced += 1,
                None => {}
            }
        }
        Ok(())
    })?;
    if obstacles.is_empty() {
        return Ok(replaced);
    }
    let error = Error::new(Kind::FileExists, format!("nothing was restored: {}", listed(&obstacles)));
    Err(error.hint("choose an empty folder; --force replaces files and links, but no folders"))
}

/// Pass each part of the stream to `each`, and return its result.
fn fetch(client: &Client, uri: &str, mut each: impl FnMut(Part<'_>) -> Result<()>) -> Result<Restored> {
    let (mut line, mut bytes_left, mut result) = (Vec::new(), 0_u64, None);
    let split = |mut chunk: &[u8]| {
        while !chunk.is_empty() {
            if bytes_left > 0 {
                let bytes;
                (bytes, chunk) = chunk.split_at(bytes_left.min(chunk.len() as u64) as usize);
                bytes_left -= bytes.len() as u64;
                each(Part::Bytes(bytes))?;
                continue;
            }
            let text;
            (text, chunk) =
                chunk.split_at(chunk.iter().position(|byte| *byte == b'\n').map_or(chunk.len(), |at| at + 1));
            line.extend_from_slice(text);
            if line.ends_with(b"\n") {
                match decode_line(&std::mem::take(&mut line))? {
                    TreeLine::Data { size } => bytes_left = size,
                    TreeLine::Done(done) => result = Some(*done),
                    other => each(Part::Line(other))?,
                }
            }
        }
        Ok(())
    };
    client.download(uri, |_| (), split)?;
    result.ok_or_else(ended_early)
}
