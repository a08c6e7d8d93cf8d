//! Finds the links in pages, style sheets and manifests. The files are bytes, because they may have any encoding.

use html5gum::emitters::callback::{CallbackEmitter, CallbackEvent};
use html5gum::{Span, Tokenizer};
use std::convert::Infallible;
use std::ops::Range;

/// What a browser does with a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// A reader may go there.
    Followed,
    /// It is a part of the page.
    Loaded,
    /// It names the page itself.
    Canonical,
    /// It is for other programs, such as the address of a feed.
    Other,
}

/// The place of an address in a file.
#[derive(Debug)]
pub(super) struct Link {
    pub(super) range: Range<usize>,
    pub(super) purpose: Purpose,
}

/// Returns the links of a file in their order.
pub(super) type Finder = fn(&[u8]) -> Vec<Link>;

/// The relations of a `link` element that a browser loads.
const LOADED: [&[u8]; 5] = [b"stylesheet", b"icon", b"preload", b"modulepreload", b"manifest"];

/// How the links of the file at this path are found, if it has any.
pub(super) fn finder_for(path: &[u8]) -> Option<Finder> {
    match path.rsplit(|byte| *byte == b'.').next()?.to_ascii_lowercase().as_slice() {
        b"html" | b"htm" => Some(in_page),
        b"css" => Some(|text| in_style(text, 0..text.len())),
        b"webmanifest" => Some(in_manifest),
        _ => None,
    }
}

/// The start tag that was read last.
#[derive(Default)]
struct Tag {
    name: Vec<u8>,
    /// Each with the place of its value.
    attributes: Vec<(Vec<u8>, Range<usize>)>,
}

pub(super) fn in_page(page: &[u8]) -> Vec<Link> {
    let (mut links, mut tag, mut style) = (Vec::new(), Tag::default(), None);
    let mut emitter = CallbackEmitter::new(|event: CallbackEvent<'_>, span: Span<usize>| -> Option<Infallible> {
        match event {
            CallbackEvent::OpenStartTag { name } => tag = Tag { name: name.to_vec(), attributes: Vec::new() },
            CallbackEvent::AttributeName { name } => tag.attributes.push((name.to_vec(), 0..0)),
            CallbackEvent::AttributeValue { .. } => tag.attributes.last_mut()?.1 = trimmed(page, span.start..span.end),
            CallbackEvent::CloseStartTag { .. } => {
                links.extend(tag.links(page));
                style = (tag.name == b"style").then_some(span.end);
            }
            CallbackEvent::EndTag { .. } => links.extend(in_style(page, style.take()?..span.start)),
            _ => {}
        }
        None
    });
    emitter.naively_switch_states(true);
    Tokenizer::new_with_emitter(page, emitter).for_each(drop);
    links.retain(|link| !link.range.is_empty());
    links
}

impl Tag {
    fn has_word(&self, page: &[u8], attribute: &[u8], word: &[u8]) -> bool {
        let values = self.attributes.iter().filter(|(name, _)| name == attribute);
        let mut words = values.flat_map(|(_, value)| page[value.clone()].split(u8::is_ascii_whitespace));
        words.any(|found| found.eq_ignore_ascii_case(word))
    }

    fn links(&self, page: &[u8]) -> Vec<Link> {
        let of_attribute = |(name, value): &(Vec<u8>, Range<usize>)| {
            let one = |purpose| vec![Link { range: value.clone(), purpose }];
            match (self.name.as_slice(), name.as_slice()) {
                (b"link", b"href") if self.has_word(page, b"rel", b"canonical") => one(Purpose::Canonical),
                (b"link", b"href") if LOADED.iter().any(|rel| self.has_word(page, b"rel", rel)) => one(Purpose::Loaded),
                (b"link", b"href") => one(Purpose::Other),
                (b"a" | b"area" | b"base", b"href") | (_, b"action" | b"formaction") => one(Purpose::Followed),
                (_, b"src" | b"poster") | (b"object", b"data") | (b"image" | b"use", b"href" | b"xlink:href") => {
                    one(Purpose::Loaded)
                }
                (_, b"srcset" | b"imagesrcset") => in_source_set(page, value.clone()),
                (_, b"style") => in_style(page, value.clone()),
                (b"meta", b"content") if self.has_word(page, b"http-equiv", b"refresh") => {
                    let start = end_of(page, value.clone(), |byte| byte == b'=') + 1;
                    vec![Link { range: trimmed(page, start..value.end), purpose: Purpose::Followed }]
                }
                _ => Vec::new(),
            }
        };
        self.attributes.iter().flat_map(of_attribute).collect()
    }
}

/// The position of the first byte in a range that ends something, or else the end of the range.
fn end_of(text: &[u8], range: Range<usize>, is_end: impl Fn(u8) -> bool) -> usize {
    range.clone().find(|at| is_end(text[*at])).unwrap_or(range.end)
}

/// A range without the blanks and quotes around its text.
fn trimmed(text: &[u8], range: Range<usize>) -> Range<usize> {
    let is_text = |at: &usize| text.get(*at).is_some_and(|byte| !byte.is_ascii_whitespace() && !b"'\"".contains(byte));
    range.clone().find(is_text).zip(range.rev().find(is_text)).map_or(0..0, |(first, last)| first..last + 1)
}

/// The addresses in `a.png 1x, b.png 2x`. An address itself may have commas.
fn in_source_set(text: &[u8], Range { start: mut at, end }: Range<usize>) -> Vec<Link> {
    let mut links = Vec::new();
    while at < end {
        let start = end_of(text, at..end, |byte| !byte.is_ascii_whitespace() && byte != b',');
        let blank = end_of(text, start..end, |byte| byte.is_ascii_whitespace());
        let is_bare = text[start..blank].ends_with(b",");
        links.push(Link { range: start..blank - usize::from(is_bare), purpose: Purpose::Loaded });
        at = if is_bare { blank } else { end_of(text, blank..end, |byte| byte == b',') };
    }
    links
}

/// The end of the string whose quote is at the start of a range.
fn end_of_string(text: &[u8], Range { start, end }: Range<usize>) -> usize {
    let mut at = start + 1;
    while at < end && text[at] != text[start] && text[at] != b'\n' {
        at += if text[at] == b'\\' { 2 } else { 1 };
    }
    at.min(end)
}

/// The addresses of `url()` and `@import`, outside comments and other strings.
fn in_style(text: &[u8], Range { start: mut at, end }: Range<usize>) -> Vec<Link> {
    let (mut links, mut wants_link) = (Vec::new(), false);
    let mut add = |range| links.push(Link { range: trimmed(text, range), purpose: Purpose::Loaded });
    while at < end {
        let begins = |word: &[u8]| text[at..end].get(..word.len()).is_some_and(|head| head.eq_ignore_ascii_case(word));
        (at, wants_link) = match text[at] {
            _ if begins(b"/*") => {
                ((at + 2..end).find(|at| text[*at..].starts_with(b"*/")).unwrap_or(end) + 2, wants_link)
            }
            _ if begins(b"url(") => (at + 4, true),
            _ if begins(b"@import") => (at + 7, true),
            // This address is only a name.
            _ if begins(b"@namespace") => (end_of(text, at..end, |byte| byte == b';'), false),
            byte if byte.is_ascii_whitespace() => (at + 1, wants_link),
            b'"' | b'\'' => {
                let last = end_of_string(text, at..end);
                wants_link.then(|| add(at..last));
                (last + 1, false)
            }
            _ if wants_link => {
                let last = end_of(text, at..end, |byte| byte == b')');
                add(at..last);
                (last + 1, false)
            }
            _ => (at + 1, false),
        };
    }
    links
}

/// The values of the members of a web manifest that are addresses.
fn in_manifest(text: &[u8]) -> Vec<Link> {
    let (mut links, mut at, mut name) = (Vec::new(), 0, 0..0);
    while let Some(start) = (at..text.len()).find(|at| text[*at] == b'"') {
        let end = end_of_string(text, start..text.len());
        let is_value = text[at..start].trim_ascii() == b":";
        if is_value && matches!(&text[name], b"start_url" | b"scope" | b"src" | b"url") {
            links.push(Link { range: start + 1..end, purpose: Purpose::Other });
        }
        (name, at) = (start + 1..end, end + 1);
    }
    links
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const PARTS: [&str; 20] = [
        "<a href=",
        "<img srcset=",
        "<style>",
        "</style>",
        "<p style=",
        "<meta http-equiv=refresh content=",
        ">",
        "\"",
        "'",
        " ",
        "\r\n",
        ",",
        "url(",
        ")",
        "/*",
        "\\",
        "&amp;",
        "ü\0",
        "\"src\":",
        "=",
    ];

    proptest! {
        #[test]
        fn links_are_in_the_file_and_in_order(parts in prop::collection::vec(prop::sample::select(&PARTS[..]), 0..24)) {
            let text = parts.concat();
            for path in ["a.html", "a.css", "a.webmanifest"] {
                let mut at = 0;
                for Link { range, .. } in finder_for(path.as_bytes()).unwrap()(text.as_bytes()) {
                    prop_assert!(text.as_bytes().get(range.clone()).is_some() && (range.is_empty() || at <= range.start));
                    at = at.max(range.end);
                }
            }
        }
    }
}
