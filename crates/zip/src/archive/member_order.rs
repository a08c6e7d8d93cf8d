//! The order of members, in the directory and in a rewritten file.
//!
//! A directory comes before its contents. Programs that unpack create a directory for the first member in it, and several do not
//! set its mode and time if its own record comes later. A member that is replaced keeps its place, because programs expect some
//! members in a certain place, such as the manifest of a JAR. The first member of an EPUB or OpenDocument file is `mimetype`,
//! which is stored and has no extra fields (OCF 3.3, section 4.3.2).

use super::format::MIMETYPE;
use super::plan::{Changed, Made, Plan};
use super::table::Table;
use super::writer::Placed;
use crate::kind::Kind;
use std::collections::{BTreeMap, HashMap};

/// A member of the new file.
#[derive(Debug, Clone, Copy)]
pub(super) enum Item<'a> {
    /// An unchanged entry.
    Stays(u32),
    /// An entry with another path, mode or time.
    Moves(&'a Changed),
    /// A new member.
    Makes(&'a Made<'a>),
}

/// The positions of new members among the existing entries.
pub(super) struct Order<T> {
    /// New members by the entry that follows them.
    pub(super) before: BTreeMap<u32, Vec<T>>,
    /// New members after all entries.
    pub(super) last: Vec<T>,
}

impl<T> Order<T> {
    fn among(table: &Table, plan: &Plan<'_>, new: Vec<T>, path_and_kind: impl Fn(&T) -> (Vec<u8>, bool)) -> Self {
        let mut order = Self { before: BTreeMap::new(), last: Vec::new() };
        for one in new {
            let (path, is_directory) = path_and_kind(&one);
            let replaced = table.find(&path).filter(|number| plan.leaving.contains(number));
            // A new member gets the position of the one that it replaces.
            let first_below =
                || table.below(&[&path[..], b"/"].concat()).iter().copied().min().filter(|_| is_directory);
            match replaced.into_iter().chain(first_below()).min() {
                Some(number) => order.before.entry(number).or_default().push(one),
                None => order.last.push(one),
            }
        }
        for together in order.before.values_mut().chain([&mut order.last]) {
            *together = parents_first(std::mem::take(together), &path_and_kind);
        }
        order
    }
}

impl Order<Placed> {
    /// The order of `placed` in the directory that `plan` makes from `table`.
    pub(super) fn of(table: &Table, plan: &Plan<'_>, placed: Vec<Placed>) -> Self {
        Self::among(table, plan, placed, path_of)
    }
}

/// The path of a member, and whether it is a directory.
pub(super) fn path_of(placed: &Placed) -> (Vec<u8>, bool) {
    (placed.path.clone(), placed.entry.kind == Some(Kind::Directory))
}

/// Move directories before their contents, and keep the order of everything else.
pub(super) fn parents_first<T>(items: Vec<T>, path_and_kind: impl Fn(&T) -> (Vec<u8>, bool)) -> Vec<T> {
    let paths: Vec<(Vec<u8>, bool)> = items.iter().map(path_and_kind).collect();
    let of_directories = paths.iter().enumerate().filter(|(_, (_, is_directory))| *is_directory);
    let directories: HashMap<&[u8], usize> = of_directories.map(|(at, (path, _))| (&path[..], at)).collect();
    if directories.is_empty() {
        return items;
    }
    let mut left: Vec<Option<T>> = items.into_iter().map(Some).collect();
    let mut ordered = Vec::with_capacity(left.len());
    for (at, (path, _)) in paths.iter().enumerate() {
        if left[at].is_none() {
            continue;
        }
        for cut in (0..path.len()).filter(|&cut| path[cut] == b'/') {
            let parent = directories.get(&path[..cut]).and_then(|&parent| left[parent].take());
            ordered.extend(parent);
        }
        ordered.extend(left[at].take());
    }
    ordered
}

/// All members after `plan`, in the order of a new file. With `is_big`, the archive is not written as a whole at every commit, so
/// its first member should stay for long. If the current first member is removed, use a directory, or else the oldest member.
pub(super) fn of_file<'a>(table: &Table, plan: &'a Plan<'_>, is_big: bool) -> Vec<Item<'a>> {
    let path_and_kind = |item: &Item<'_>| match item {
        Item::Stays(number) => {
            (table.path(*number).to_vec(), table.entries[*number as usize].kind == Some(Kind::Directory))
        }
        Item::Moves(changed) => {
            let path = changed.path.as_deref().unwrap_or_else(|| table.path(changed.old));
            (path.to_vec(), table.entries[changed.old as usize].kind == Some(Kind::Directory))
        }
        Item::Makes(made) => (made.path.clone(), made.is_directory()),
    };
    let moves = plan.changed.iter().filter(|changed| changed.moves).map(Item::Moves);
    let mut order = Order::among(table, plan, moves.chain(plan.made.iter().map(Item::Makes)).collect(), path_and_kind);
    let moving: std::collections::BTreeSet<u32> =
        plan.changed.iter().filter(|changed| changed.moves).map(|changed| changed.old).collect();
    let mut items = Vec::with_capacity(table.entries.len() + plan.made.len());
    for (number, entry) in (0..).zip(&table.entries) {
        items.extend(order.before.remove(&number).unwrap_or_default());
        let is_hidden_twin = entry.kind.is_none() && table.find(table.path(number)).is_some();
        if !plan.leaving.contains(&number) && !moving.contains(&number) && !is_hidden_twin {
            items.push(Item::Stays(number));
        }
    }
    items.extend(order.last);
    let mut items = parents_first(items, path_and_kind);
    if is_big && !matches!(items.first(), Some(Item::Stays(_))) {
        let stays = |item: &Item<'_>| match item {
            Item::Stays(number) => Some(&table.entries[*number as usize]),
            _ => None,
        };
        let directory =
            items.iter().position(|item| stays(item).is_some_and(|entry| entry.kind == Some(Kind::Directory)));
        let oldest = || {
            (0..items.len())
                .filter(|&at| stays(&items[at]).is_some())
                .min_by_key(|&at| stays(&items[at]).map(|entry| entry.mtime_ns))
        };
        let anchor = directory.or_else(oldest);
        anchor.into_iter().for_each(|at| items[..=at].rotate_right(1));
    }
    if let Some(at) = items.iter().position(|item| path_and_kind(item) == (MIMETYPE.to_vec(), false)) {
        items[..=at].rotate_right(1);
    }
    items
}
