//! `restore --by`: limits a restore to the paths that one account has changed.

use super::compare::Difference;
use super::{Job, content_of};
use crate::error::{Error, Kind, Result};
use crate::node::errors;
use crate::who::Records;
use std::collections::HashSet;
use std::ops::ControlFlow;
use wizefs_fs::BucketPath;
use wizefs_ledger::{Content, Entry, FileOp, History, Logged, Order, TreePath};

/// What the account has done since the moment of the restore. All paths are the stored ones.
#[derive(Default)]
pub(super) struct Footprint {
    paths: HashSet<Vec<u8>>,
    /// The paths that it has moved or removed, with all below them.
    trees: HashSet<Vec<u8>>,
    /// The contents that it has written. They stay its own when somebody else changes their mode.
    contents: HashSet<[u8; 32]>,
    /// The contents that others have recorded.
    other_contents: HashSet<[u8; 32]>,
}

fn hash_of(content: &Content) -> Option<[u8; 32]> {
    match content {
        Content::File { hashes, .. } => hashes.map(|hashes| hashes.blake3),
        Content::Symlink { target } => Some(blake3::hash(target).into()),
    }
}

/// The folders above a path, without the root.
fn folders_of(path: &[u8]) -> impl Iterator<Item = &[u8]> {
    (0..path.len()).filter(|at| path[*at] == b'/').map(|at| &path[..at])
}

fn key(path: &TreePath) -> Vec<u8> {
    path.as_bytes().to_vec()
}

impl Footprint {
    /// `None` if the restore names no account.
    pub(super) fn of(job: &Job<'_>) -> Result<Option<Footprint>> {
        let Some(account) = &job.query.by else { return Ok(None) };
        let mut footprint = Footprint::default();
        let mut records = Records::default();
        let mut result = Ok(());

        let history = History::Bucket(job.then.id);
        let visited = job.node.ledger.visit_history(&history, Order::OldestFirst, Some(job.then.end), &mut |logged| {
            let Some(logged) = logged else { return ControlFlow::Continue(()) };
            result = records.of(&job.node.attribution, &logged).map(|record| {
                let mut actors = record.iter().flat_map(|record| &record.by);
                footprint.add(&logged, actors.any(|actor| actor.account().as_ref() == Some(account)));
            });
            if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        visited.and(result).map_err(errors::ledger)?;

        if footprint.paths.is_empty() {
            let name = &job.then.name;
            let error = Error::new(Kind::NotFound, format!("no change of {name} since then is recorded for {account}"));
            return Err(error.hint(format!("wizefs log {name} shows the accounts")));
        }
        Ok(Some(footprint))
    }

    fn add(&mut self, logged: &Logged, is_own: bool) {
        let Some(body) = logged.transaction.as_ref().and_then(|transaction| transaction.file()) else { return };

        match &body.op {
            FileOp::Put(put) | FileOp::Accept(put) if is_own => {
                self.paths.insert(key(&put.path));
                self.contents.extend(hash_of(&put.content));
            }
            FileOp::Put(put) | FileOp::Accept(put) => self.other_contents.extend(hash_of(&put.content)),
            _ if !is_own => {}
            FileOp::Mkdir { path, .. } | FileOp::Rmdir { path } => self.paths.extend([key(path)]),
            FileOp::Remove { path } => self.add_tree(path),
            FileOp::Rename { from: a, to: b } | FileOp::Exchange { a, b } => {
                self.add_tree(a);
                self.add_tree(b);
            }
        }
    }

    fn add_tree(&mut self, path: &TreePath) {
        self.paths.insert(key(path));
        self.trees.insert(key(path));
    }

    fn has_path(&self, path: &[u8]) -> bool {
        self.paths.contains(path) || folders_of(path).any(|folder| self.trees.contains(folder))
    }

    /// Whether the path should be restored, if it has this entry now.
    pub(super) fn covers(&self, path: &[u8], entry: Option<&Entry>) -> bool {
        let hash = entry.and_then(content_of).and_then(hash_of);
        let is_of_others =
            hash.is_some_and(|hash| self.other_contents.contains(&hash) && !self.contents.contains(&hash));
        self.has_path(path) && !is_of_others
    }

    /// Keep only the differences to undo. Returns the paths of the account that stay, because others have saved them since.
    pub(super) fn narrow(&self, differences: &mut Vec<Difference>) -> Vec<BucketPath> {
        let is_covered = |it: &Difference| self.covers(it.path.as_bytes(), it.recorded.as_ref());
        let mut of_others = Vec::new();
        let mut needed_folders = HashSet::new();
        let mut occupied_folders = HashSet::new();

        for difference in differences.iter() {
            let folders = folders_of(difference.path.as_bytes()).map(<[u8]>::to_vec);
            if !is_covered(difference) {
                if self.has_path(difference.path.as_bytes()) && !difference.has_wanted {
                    of_others.push(difference.path.clone());
                }
                occupied_folders.extend(folders.filter(|_| difference.present.is_some()));
            } else if difference.wanted.is_some() {
                needed_folders.extend(folders);
            }
        }

        differences.retain(|difference| {
            let path = difference.path.as_bytes();
            if difference.wanted.as_ref().is_some_and(|wanted| wanted.entry.is_directory()) {
                is_covered(difference) || difference.present.is_none() && needed_folders.contains(path)
            } else {
                is_covered(difference) && !occupied_folders.contains(path)
            }
        });
        of_others
    }
}
