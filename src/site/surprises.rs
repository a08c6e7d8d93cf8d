//! What in a site does not work as its author may expect.

use super::base::Base;
use super::links::{self, Purpose};
use super::source::{Content, SourceFile};
use super::sums::{MOST_FILES, MOST_SUMS};
use super::{MOST_BYTES, is_page};
use percent_encoding::percent_decode_str;
use std::collections::BTreeSet;
use url::Url;
use wizefs_api::warning::{self, Warning};
use wizefs_sites::redirects::{self, Redirects};

/// Where the site is taken to be.
const HERE: &str = "http://site.invalid/";
/// What a line of the sums has besides its path, in bytes.
const LINE_BYTES: usize = 67;

/// Looks at the files of a site, one after the other.
pub(crate) struct Surprises<'a> {
    paths: BTreeSet<&'a [u8]>,
    /// The address that the site gives itself.
    public: Option<Base>,
    /// How many links lead there.
    pub(crate) links: usize,
    rules: Redirects,
    has_too_many_rules: bool,
    bytes: u64,
    /// The other hosts from which pages load something.
    hosts: BTreeSet<String>,
    /// What pages load from the site, although it has no such file.
    missing: BTreeSet<String>,
}

impl<'a> Surprises<'a> {
    /// `read` gives the content of one of the files.
    pub(crate) fn new(files: &'a [SourceFile], read: &mut dyn FnMut(&SourceFile) -> Option<Content>) -> Surprises<'a> {
        let mut content = |path: &str| read(files.iter().find(|file| file.path == path.as_bytes())?);
        let [page, sitemap] = ["index.html", "sitemap.xml"].map(|path| content(path)?.text);
        let rules = content(redirects::FILE);
        Surprises {
            paths: files.iter().map(|file| file.path.as_slice()).collect(),
            public: Base::of_site(page.as_deref(), sitemap.as_deref()),
            links: 0,
            has_too_many_rules: rules.as_ref().is_some_and(|rules| rules.size > redirects::MOST_BYTES),
            rules: Redirects::parse(&wizefs_datadir::text_file::trimmed(
                &rules.and_then(|it| it.text).unwrap_or_default(),
            )),
            bytes: 0,
            hosts: BTreeSet::new(),
            missing: BTreeSet::new(),
        }
    }

    pub(crate) fn look(&mut self, path: &[u8], content: &Content) {
        self.bytes += content.size;
        let (Some(text), Some(find)) = (&content.text, links::finder_for(path)) else { return };
        let Ok(here) = Url::parse(&format!("{HERE}{}", wizefs_api::url::segments(path))) else { return };
        for link in find(text) {
            let address = &text[link.range];
            if self.public.as_ref().is_some_and(|public| public.has(address)) {
                self.links += usize::from(matches!(link.purpose, Purpose::Followed | Purpose::Loaded));
            } else if link.purpose == Purpose::Loaded
                && let Ok(url) = here.join(&String::from_utf8_lossy(address))
            {
                // Style sheets often name pictures that no page uses.
                let is_needed = is_page(path);
                match url.host_str() {
                    Some(host) if url.host() != here.host() => _ = self.hosts.insert(host.to_owned()),
                    Some(_) if is_needed && !self.has(url.path()) => _ = self.missing.insert(url.path().to_owned()),
                    _ => {}
                }
            }
        }
    }

    fn has(&self, address: &str) -> bool {
        let path: Vec<u8> = percent_decode_str(address.trim_matches('/')).collect();
        let is_there = |ending: &str| self.paths.contains([&path, ending.as_bytes()].concat().as_slice());
        path.is_empty()
            || ["", ".html", "/index.html"].into_iter().any(is_there)
            || self.rules.lookup(address, "").is_some()
    }

    /// The public address, if links lead there.
    pub(crate) fn links_to(&self) -> Option<String> {
        self.public.as_ref().filter(|_| self.links > 0).map(Base::to_string)
    }

    /// A sentence for each other surprise.
    pub(crate) fn warnings(&self) -> Vec<Warning> {
        let about = |names: &BTreeSet<String>, warn: fn(&[String]) -> Warning| {
            (!names.is_empty()).then(|| warn(&Vec::from_iter(names.iter().cloned())))
        };
        let lines: Vec<String> = self.rules.odd_lines.iter().map(ToString::to_string).collect();
        let has_top = self.paths.contains(&b"index.html"[..]) || self.rules.lookup("/", "").is_some();
        let sums: usize = self.paths.iter().map(|path| path.len() + LINE_BYTES).sum();
        let is_higher_up = |path: &String| path.match_indices('/').any(|(at, _)| self.has(&path[at..]));
        let is_for_subfolder = self.missing.iter().all(is_higher_up);
        let warnings = [
            (!has_top).then(warning::site_without_index),
            about(&self.hosts, warning::site_loads_from_others),
            about(
                &self.missing,
                if is_for_subfolder { warning::site_for_subfolder } else { warning::site_lacks_files },
            ),
            self.has_too_many_rules.then(|| warning::redirects_too_large(redirects::MOST_BYTES)),
            (!lines.is_empty()).then(|| warning::redirects_ignored(&lines)),
            (self.bytes > MOST_BYTES).then(|| warning::site_too_large(MOST_BYTES)),
            (self.paths.len() > MOST_FILES || sums > MOST_SUMS).then(warning::site_too_many_files),
        ];
        warnings.into_iter().flatten().collect()
    }
}
