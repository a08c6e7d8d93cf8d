//! `_redirects` of a site: where to find pages that have moved. The format is Netlify's, as far as IPFS gateways know it.

use crate::api::url::segments;
use percent_encoding::percent_decode_str;

/// The name of the file at the top of a site.
pub const FILE: &str = "_redirects";
/// The most bytes of it that are read.
pub const MOST_BYTES: u64 = 64 * 1024;
/// The statuses that a rule may give. 200 shows the other page at the old address.
const STATUSES: [u16; 9] = [200, 301, 302, 303, 307, 308, 404, 410, 451];

/// A line of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    from: Vec<Part>,
    to: String,
    status: u16,
}

/// A part of the path that a rule is for.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Text(String),
    /// `:name`: one part, whatever it is.
    Any(String),
    /// `*` at the end: everything that follows, also nothing.
    Rest,
}

/// The rules of a site.
#[derive(Debug, Default)]
pub struct Redirects {
    rules: Vec<Rule>,
    /// The numbers of the lines that are not understood, from 1. They have no effect.
    pub odd_lines: Vec<usize>,
}

impl Redirects {
    /// Read the text of the file.
    pub fn parse(text: &str) -> Redirects {
        let mut found = Redirects::default();
        for (number, line) in (1..).zip(text.lines()) {
            let words: Vec<&str> = line.split_whitespace().take_while(|word| !word.starts_with('#')).collect();
            match (words.is_empty(), rule(&words)) {
                (true, _) => {}
                (false, Some(rule)) => found.rules.push(rule),
                (false, None) => found.odd_lines.push(number),
            }
        }
        found
    }

    /// Where the first rule for this encoded path leads, and with which status.
    pub fn find(&self, path: &str) -> Option<(String, u16)> {
        let path = percent_decode_str(path).decode_utf8().ok()?;
        let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();
        self.rules.iter().find_map(|rule| Some((filled(&rule.to, &matched(&rule.from, &parts)?), rule.status)))
    }
}

fn rule(words: &[&str]) -> Option<Rule> {
    let (from, to, status) = match words {
        [from, to] => (from, to, 301),
        [from, to, status] => (from, to, status.parse().ok()?),
        _ => return None,
    };
    let is_address = to.starts_with("https://") || to.starts_with("http://");
    let is_path = to.starts_with('/') && !to.starts_with("//");
    // Another site cannot be shown here.
    let is_possible = is_path || (is_address && (300..400).contains(&status));
    if !is_possible || !STATUSES.contains(&status) || !to.bytes().all(|byte| byte.is_ascii_graphic()) {
        return None;
    }
    let parts: Vec<&str> = from.strip_prefix('/')?.split('/').filter(|part| !part.is_empty()).collect();
    let last = parts.len().saturating_sub(1);
    let part = |(at, part): (usize, &&str)| match (part.strip_prefix(':'), *part) {
        (Some(name), _) => Some(Part::Any(name.to_owned())),
        (None, "*") if at == last => Some(Part::Rest),
        (None, text) if !text.contains('*') => {
            Some(Part::Text(percent_decode_str(text).decode_utf8_lossy().into_owned()))
        }
        _ => None,
    };
    let from = parts.iter().enumerate().map(part).collect::<Option<Vec<_>>>()?;
    Some(Rule { from, to: (*to).to_owned(), status })
}

/// What the placeholders of a rule stand for in this path; `None` if the rule is for other paths.
fn matched(from: &[Part], path: &[&str]) -> Option<Vec<(String, String)>> {
    let mut found = Vec::new();
    let mut left = path.iter();
    for part in from {
        match part {
            Part::Text(text) => left.next().filter(|given| **given == text.as_str()).map(drop)?,
            Part::Any(name) => found.push((format!(":{name}"), segments(left.next()?.as_bytes()))),
            Part::Rest => {
                let rest: Vec<&str> = left.by_ref().copied().collect();
                found.push((":splat".to_owned(), segments(rest.join("/").as_bytes())));
            }
        }
    }
    left.next().is_none().then_some(found)
}

fn filled(to: &str, found: &[(String, String)]) -> String {
    // Longer names first, because `:year` begins with `:y`.
    let mut found: Vec<_> = found.iter().collect();
    found.sort_by_key(|(name, _)| std::cmp::Reverse(name.len()));
    let filled = found.into_iter().fold(to.to_owned(), |to, (name, value)| to.replace(name.as_str(), value));
    // Two slashes at the beginning would lead to another host.
    match to.starts_with('/') {
        true => format!("/{}", filled.trim_start_matches('/')),
        false => filled,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rules_lead_to_where_the_page_is_now() {
        fn check(rule: &str, path: &str, expect: Option<(&str, u16)>) {
            let found = Redirects::parse(rule).find(path);
            assert_eq!(found.as_ref().map(|(to, status)| (to.as_str(), *status)), expect, "{rule}: {path}");
        }
        check("/old /new", "/old", Some(("/new", 301)));
        check("/old /new", "/old/", Some(("/new", 301)));
        check("/old /new 302 # for now", "/old", Some(("/new", 302)));
        check("/old /new", "/older", None);
        check("/old /new", "/old/a", None);
        check("/a /b\n/a /c", "/a", Some(("/b", 301)));
        check("/:year/:month /posts/:month-:year", "/2026/12", Some(("/posts/12-2026", 301)));
        check("/:y/:year /:year/:y", "/a/b", Some(("/b/a", 301)));
        check("/blog/* /posts/:splat", "/blog/a/b%20c", Some(("/posts/a/b%20c", 301)));
        check("/blog/* /posts/:splat", "/blog", Some(("/posts/", 301)));
        check("/* /index.html 200", "/any/thing", Some(("/index.html", 200)));
        check("/shop https://shop.example/ 307", "/shop", Some(("https://shop.example/", 307)));
        check("/%C3%A4 /b", "/%C3%A4", Some(("/b", 301)));
    }

    #[test]
    fn nobody_is_led_to_another_host_by_a_rule_for_this_one() {
        let all = Redirects::parse("/* /:splat 302");
        for path in ["//evil.example", "/%2F%2Fevil.example", "/%2Fevil.example/x"] {
            let (to, _) = all.find(path).unwrap();
            assert!(to.starts_with("/evil"), "{path}: {to}");
        }
        assert_eq!(all.find("/%5Cevil.example").unwrap().0, "/%5Cevil.example");
    }

    #[test]
    fn lines_that_are_not_understood_are_named() {
        let odd = "# fine\n\n/a /b 301!\n/a b\n/a /b 500\n/x/*/y /b\n/a //evil.example\n/a https://b.example 200\n/a\n/a /b c d";
        assert_eq!(Redirects::parse(odd).odd_lines, [3, 4, 5, 6, 7, 8, 9, 10]);
    }
}
