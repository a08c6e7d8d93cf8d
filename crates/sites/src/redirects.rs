//! `_redirects` of a site: where to find pages that have moved. The format is Netlify's, without proxies, other hosts and conditions.

use percent_encoding::{CONTROLS, percent_decode_str, utf8_percent_encode};
use wizefs_api::url::{segment, segments};

/// The name of the file at the top of a site.
pub const FILE: &str = "_redirects";
/// The most bytes of it that are read.
pub const MOST_BYTES: u64 = 1 << 20;
/// The statuses that a rule may give. 200 shows the other page at the old address.
const STATUSES: [u16; 9] = [200, 301, 302, 303, 307, 308, 404, 410, 451];

/// A line of the file.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Rule {
    from: Vec<Part>,
    /// The parameters that the query must have.
    query: Vec<(String, Part)>,
    to: String,
    status: u16,
    /// Whether it counts although there is a page.
    is_forced: bool,
}

/// Where a rule leads.
pub struct Route {
    pub to: String,
    pub status: u16,
    pub is_forced: bool,
}

/// Placeholders, and the encoded text that they stand for.
type Values = Vec<(String, String)>;

/// A part of the path that a rule is for.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Text(String),
    /// `:name`: one part, whatever it is.
    Any(String),
    /// `*` at the end, and the text before it in its part: everything that follows, also nothing.
    Rest(String),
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

    /// Where the first rule for this encoded path leads. The query is passed on, unless the rule deals with it.
    pub fn lookup(&self, path: &str, query: &str) -> Option<Route> {
        let decoded = percent_decode_str(path).decode_utf8().ok()?;
        let parts: Vec<&str> = decoded.split('/').filter(|part| !part.is_empty()).collect();
        self.rules.iter().find_map(|rule| {
            let mut values = matched(&rule.from, &parts, decoded.ends_with('/'))?;
            values.extend(matched_query(&rule.query, query)?);
            let to = filled(&rule.to, &values);
            // `/a /a/ 301!` also matches `/a/`.
            if to == path && (300..400).contains(&rule.status) {
                return None;
            }
            let is_passed_on = !query.is_empty() && rule.query.is_empty() && !to.contains('?');
            let (page, fragment) = to.split_at(to.find('#').unwrap_or(to.len()));
            let to = if is_passed_on { format!("{page}?{query}{fragment}") } else { to };
            Some(Route { to, status: rule.status, is_forced: rule.is_forced })
        })
    }
}

fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

fn part_of(text: &str) -> Option<Part> {
    let plain = || (!text.contains('*')).then(|| Part::Text(decoded(text)));
    text.strip_prefix(':').map(|name| Part::Any(name.to_owned())).or_else(plain)
}

fn rule(words: &[&str]) -> Option<Rule> {
    let is_address = |to: &str| to.starts_with("https://") || to.starts_with("http://");
    // Such a rule was saved in another encoding than UTF-8, and would never match.
    if words.iter().any(|word| word.contains(char::REPLACEMENT_CHARACTER)) {
        return None;
    }
    let (from, words) = words.split_first()?;
    let (query, words) = words.split_at(words.iter().position(|word| word.starts_with('/') || is_address(word))?);
    let (to, status) = match words {
        [to] => (to, "301"),
        [to, status] => (to, *status),
        _ => return None,
    };
    let (is_forced, status) = (status.ends_with('!'), status.strip_suffix('!').unwrap_or(status).parse().ok()?);
    // Another site cannot be shown here.
    let is_possible = if is_address(to) { (300..400).contains(&status) } else { !to.starts_with("//") };
    if !is_possible || !STATUSES.contains(&status) {
        return None;
    }
    let parts: Vec<&str> = from.strip_prefix('/')?.split('/').filter(|part| !part.is_empty()).collect();
    let part = |(at, part): (usize, &&str)| match part.strip_suffix('*') {
        Some(start) if at + 1 == parts.len() => Some(Part::Rest(decoded(start))),
        _ => part_of(part),
    };
    let parameter = |word: &&str| word.split_once('=').and_then(|(name, value)| Some((decoded(name), part_of(value)?)));
    Some(Rule {
        from: parts.iter().enumerate().map(part).collect::<Option<_>>()?,
        query: query.iter().map(parameter).collect::<Option<_>>()?,
        to: utf8_percent_encode(to, CONTROLS).to_string(),
        status,
        is_forced,
    })
}

/// What the placeholders of a rule stand for in this path; `None` if the rule is for other paths.
fn matched(from: &[Part], path: &[&str], is_folder: bool) -> Option<Values> {
    let mut found = Vec::new();
    let mut left = path.iter();
    for part in from {
        match part {
            Part::Text(text) => left.next().filter(|given| **given == text.as_str()).map(drop)?,
            Part::Any(name) => found.push((format!(":{name}"), segments(left.next()?.as_bytes()))),
            Part::Rest(start) => {
                let rest: Vec<&str> = left.by_ref().copied().chain(is_folder.then_some("")).collect();
                found.push((":splat".to_owned(), segments(rest.join("/").strip_prefix(start)?.as_bytes())));
            }
        }
    }
    left.next().is_none().then_some(found)
}

/// As [`matched`], for the parameters that a rule wants.
fn matched_query(wanted: &[(String, Part)], query: &str) -> Option<Values> {
    let mut found = Vec::new();
    for (name, part) in wanted {
        let (_, value) = url::form_urlencoded::parse(query.as_bytes()).find(|(given, _)| given == name)?;
        match part {
            Part::Any(name) => found.push((format!(":{name}"), segment(value.as_bytes()))),
            Part::Text(text) | Part::Rest(text) => (*text == value).then_some(())?,
        }
    }
    Some(found)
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
            let found = Redirects::parse(rule).lookup(path, "");
            assert_eq!(found.as_ref().map(|route| (route.to.as_str(), route.status)), expect, "{rule}: {path}");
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
        check("/ä /ö", "/%C3%A4", Some(("/%C3%B6", 301)));
        check("/blog/* /posts/:splat", "/blog/a/", Some(("/posts/a/", 301)));
        check("/v1* /old:splat", "/v1.2/a", Some(("/old.2/a", 301)));
        check("/a /a/ 301!", "/a/", None);
    }

    #[test]
    fn a_query_chooses_a_rule_or_is_passed_on() {
        let rules = Redirects::parse("/shop id=:id /item/:id 302!\n/shop all=yes /list\n/shop /new#top\n/own /new?a=1");
        let route = |path, query| rules.lookup(path, query).map(|route| (route.to, route.is_forced)).unwrap();
        assert_eq!(route("/shop", "x=1&id=a%2Fb"), ("/item/a%2Fb".into(), true));
        assert_eq!(route("/shop", "all=yes"), ("/list".into(), false));
        assert_eq!(route("/shop", "all=no").0, "/new?all=no#top");
        assert_eq!(route("/own", "b=2").0, "/new?a=1");
    }

    #[test]
    fn nobody_is_led_to_another_host_by_a_rule_for_this_one() {
        let all = Redirects::parse("/* /:splat 302");
        for path in ["//evil.example", "/%2F%2Fevil.example", "/%2Fevil.example/x"] {
            let to = all.lookup(path, "").unwrap().to;
            assert!(to.starts_with("/evil"), "{path}: {to}");
        }
        assert_eq!(all.lookup("//%5Cevil.example", "").unwrap().to, "/%5Cevil.example");
    }

    #[test]
    fn lines_that_are_not_understood_are_named() {
        let odd = "# fine\n\n/a /b 301 Country=de\n/a b\n/a /b 500\n/x/*/y /b\n/a //evil.example\n/a https://b.example 200\n/a\n/a /b c d";
        assert_eq!(Redirects::parse(odd).odd_lines, [3, 4, 5, 6, 7, 8, 9, 10]);
    }

    #[test]
    fn a_rule_that_is_not_utf8_is_reported_and_such_a_comment_is_not() {
        let rules = Redirects::parse(&wizefs_datadir::text_file::trimmed(b"# f\xfcr alle\n/\xfcber /about\n/a /b\n"));
        assert_eq!(rules.odd_lines, [2]);
    }
}
