//! The names of the files in a bag. They must unpack on every system, and other programs for bags must find them.

use super::litter::is_system_name;
use super::table::escaped;
use icu_normalizer::ComposingNormalizerBorrowed;
use std::collections::HashSet;

/// The folder of the files.
pub(crate) const DATA: &str = "data";
/// The longest name on most systems, in bytes.
pub(super) const MAX_NAME: usize = 255;
/// What is kept of the beginning and of the extension of a numbered name, in bytes.
const KEPT: (usize, usize) = (200, 16);

/// Unicode form NFC, in which names are compared, because some systems store another one.
pub(super) fn composed(name: &str) -> String {
    ComposingNormalizerBorrowed::new_nfc().normalize(name).into_owned()
}

fn safe(component: &[u8]) -> String {
    let mut name = escaped(component, "~", "%~<>:\"|?*");
    if let Some(rest) = name.strip_suffix('.') {
        name = format!("{rest}~2E");
    } else if let Some(rest) = name.strip_suffix(' ') {
        name = format!("{rest}~20");
    }
    name
}

/// Whether Windows takes the name for a device.
fn is_reserved(name: &str) -> bool {
    let stem = name.split('.').next().unwrap_or_default().trim_end().to_ascii_uppercase();
    let is_port =
        |kind| stem.strip_prefix(kind).is_some_and(|rest| rest.len() == 1 && rest.as_bytes()[0].is_ascii_digit());
    ["CON", "PRN", "AUX", "NUL"].contains(&stem.as_str()) || is_port("COM") || is_port("LPT")
}

/// Programs for bags cut off a blank, and unzip a semicolon with digits.
fn loses_its_end(name: &str) -> bool {
    name.ends_with(char::is_whitespace) || name.trim_end_matches(|letter: char| letter.is_ascii_digit()).ends_with(';')
}

/// The extension stays, so that the file still opens.
fn numbered(name: &str, number: u64) -> String {
    let is_long = name.len() > KEPT.0;
    if name.starts_with('.') && is_system_name(name) && !is_long && !loses_its_end(name) {
        return format!("~~{number}{name}");
    }
    let is_extension = |at: &usize| !(is_long && name.len() - at > KEPT.1 || loses_its_end(name));
    let dot = if is_reserved(name) { name.find('.') } else { name.rfind('.') };
    let (stem, extension) = name.split_at(dot.filter(is_extension).unwrap_or(name.len()));
    format!("{}~~{number}{extension}", &stem[..stem.floor_char_boundary(KEPT.0)])
}

/// The name of the folder at the top of an archive with this name.
pub fn top_folder(stem: &[u8]) -> String {
    let mut level = Level::default();
    level.enter(stem);
    level.name
}

/// Whether `name` is a name in the bag for `path`.
pub(super) fn is_name_of(name: &str, path: &[u8]) -> bool {
    let fits = |(given, component): (&str, &[u8])| {
        let safe = safe(component);
        let is_numbered = |(at, _): (usize, &str)| {
            let rest = &given[at + 1..];
            let digits = rest.strip_prefix('~').map_or(0, |rest| rest.bytes().take_while(u8::is_ascii_digit).count());
            let is_end = |end: &str| safe.ends_with(end) && (safe.len() > KEPT.0 || at + end.len() == safe.len());
            safe.starts_with(&given[..at]) && (1..=digits).any(|digits| is_end(&rest[1 + digits..]))
        };
        given == safe || given.len() <= MAX_NAME && given.match_indices('~').any(is_numbered)
    };
    let Some(given) = name.strip_prefix(DATA).and_then(|rest| rest.strip_prefix('/')) else { return false };
    let components = || path.split(|byte| *byte == b'/');
    given.split('/').count() == components().count() && given.split('/').zip(components()).all(fits)
}

/// Gives names to paths. All paths in a folder must come one after the other.
#[derive(Default)]
pub struct Namer {
    /// The components of the last path.
    levels: Vec<Level>,
}

#[derive(Default)]
struct Level {
    component: Vec<u8>,
    name: String,
    /// The names in its folder so far, without case and normal form.
    taken: HashSet<String>,
    /// How many of them have a number.
    numbered: u64,
}

impl Namer {
    pub fn name(&mut self, path: &[u8]) -> String {
        let mut name = DATA.to_owned();
        for (depth, component) in path.split(|byte| *byte == b'/').enumerate() {
            if self.levels.get(depth).is_none_or(|level| level.component != component) {
                self.levels.resize_with(depth + 1, Level::default);
                self.levels[depth].enter(component);
            }
            name.extend(["/", &self.levels[depth].name]);
        }
        name
    }
}

impl Level {
    fn enter(&mut self, component: &[u8]) {
        (self.component, self.name) = (component.to_vec(), safe(component));
        let is_taken = !self.taken.insert(composed(&self.name).to_uppercase().to_lowercase());
        let is_special = is_reserved(&self.name) || is_system_name(&self.name);
        if is_taken || self.name.len() > MAX_NAME || is_special || loses_its_end(&self.name) {
            self.numbered += 1;
            self.name = numbered(&self.name, self.numbered);
        }
    }
}
