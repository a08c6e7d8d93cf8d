//! Links of a site to its own public address. Generators write them, and in a copy they lead away from it.

use super::links::{self, Link, Purpose};
use wizefs_api::error::{Error, Kind, Result};

/// The public address of a site, without the scheme: `//example.org/` or `//example.org/blog/`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Base(String);

impl Base {
    /// Read an address, such as `https://example.org/`.
    ///
    /// # Errors
    /// [`Kind::Usage`] if it is not one.
    pub(crate) fn parse(text: &str) -> Result<Base> {
        let rest =
            text.strip_prefix("https:").or_else(|| text.strip_prefix("http:")).and_then(|rest| rest.strip_prefix("//"));
        let rest = rest.map(|rest| rest.split(['?', '#']).next().unwrap_or_default().trim_end_matches('/'));
        match rest {
            Some(rest) if !rest.is_empty() && !rest.starts_with('/') => Ok(Base(format!("//{rest}/"))),
            _ => Err(Error::new(
                Kind::Usage,
                format!("{text:?} is not the address of a site, such as https://example.org/"),
            )),
        }
    }

    /// The address that the site gives itself: the canonical one of its first page, or the shortest one in its `sitemap.xml`.
    pub(crate) fn of_site(page: Option<&[u8]>, sitemap: Option<&[u8]>) -> Option<Base> {
        let page = page.unwrap_or_default();
        let canonical = links::in_page(page).into_iter().find(|link| link.purpose == Purpose::Canonical);
        let canonical = canonical.map(|link| String::from_utf8_lossy(&page[link.range]).into_owned());
        let sitemap = sitemap.map(String::from_utf8_lossy).unwrap_or_default();
        let places = sitemap.split("<loc>").skip(1).filter_map(|rest| rest.split("</loc>").next());
        let found = canonical.or_else(|| places.min_by_key(|place| place.len()).map(str::to_owned));
        Base::parse(found?.trim()).ok()
    }

    /// Whether links in this file are changed. In scripts and data, an address may be anything else.
    pub(crate) fn is_for(path: &[u8]) -> bool {
        links::finder_for(path).is_some()
    }

    /// The file at this path, with links within the site instead of those to the public address.
    pub(super) fn rewritten(&self, path: &[u8], text: &[u8]) -> Vec<u8> {
        self.replace(text, links::finder_for(path).map(|find| find(text)).unwrap_or_default())
    }

    fn replace(&self, text: &[u8], links: Vec<Link>) -> Vec<u8> {
        let (mut new, mut at) = (Vec::with_capacity(text.len()), 0);
        for link in links.into_iter().filter(|link| link.purpose != Purpose::Canonical) {
            let address = &text[link.range.clone()];
            let Some(rest) = self.below(address).or_else(|| self.below_folder(address)) else { continue };
            new.extend_from_slice(&text[at..link.range.start]);
            new.push(b'/');
            at = link.range.end - rest.len();
        }
        [&new, &text[at..]].concat()
    }

    /// What follows the public address in a link. `https://example.org.evil.example` is another address.
    fn below<'a>(&self, link: &'a [u8]) -> Option<&'a [u8]> {
        let bare = after(link, "https:").or_else(|| after(link, "http:")).unwrap_or(link);
        inside(bare, &self.0)
    }

    /// The same for a link without a host, if the site was built for a subfolder.
    fn below_folder<'a>(&self, link: &'a [u8]) -> Option<&'a [u8]> {
        let folder = &self.0[self.0.match_indices('/').nth(2)?.0..];
        inside(link, folder).filter(|_| folder != "/")
    }

    /// Whether a link leads to the public address.
    pub(super) fn has(&self, link: &[u8]) -> bool {
        self.below(link).is_some()
    }
}

fn after<'a>(text: &'a [u8], start: &str) -> Option<&'a [u8]> {
    let (head, rest) = text.split_at_checked(start.len())?;
    head.eq_ignore_ascii_case(start.as_bytes()).then_some(rest)
}

/// What follows the address of a folder in a link.
fn inside<'a>(link: &'a [u8], folder: &str) -> Option<&'a [u8]> {
    let rest = after(link, folder.trim_end_matches('/'))?;
    // Two slashes at the beginning would lead to another host.
    let slashes = rest.iter().take_while(|byte| b"/\\".contains(byte)).count();
    rest.first().is_none_or(|next| b"/?#".contains(next)).then(|| &rest[slashes..])
}

impl std::fmt::Display for Base {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "https:{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_to_the_public_address_stay_in_the_copy() {
        fn check(path: &str, text: &str) {
            let base = Base::parse("https://example.org/").unwrap();
            let new = base.rewritten(path.as_bytes(), text.replace('@', "https://example.org/").as_bytes());
            assert_eq!(String::from_utf8(new).unwrap(), text.replace('@', "/"));
        }
        check("a.html", "<a title='&lt; >'\r\nHREF = \"@posts/?a&amp;b\"><img src=@a.png srcset='@a 1x,@b 2x'>");
        check("a.html", "<p style=\"background: url( '@a.png' )\"><style>a { b: URL(@c) }</style>");
        check("a.html", "<meta http-equiv=refresh content='0; url=@new/'><form action=' @find'>");
        check(
            "a.css",
            "a { b: url(\"@a.png\") } /* url(https://example.org/) */ p { content: 'url(https://example.org/)' }",
        );
        check("a.webmanifest", r#"{"id": "https://example.org/", "start_url": "@", "icons": [{"src":"@a.png"}]}"#);
        check(
            "a.html",
            "<a href='https://example.org.evil.example/'><a href='https://b.example/https://example.org/'>",
        );
        let below = Base::parse("https://me.github.io/docs").unwrap();
        let page = b"<a href=//me.github.io/docs><a href=http://me.github.io/docs//b><a href=https://me.github.io/b>";
        assert_eq!(below.rewritten(b"a.html", page), b"<a href=/><a href=/b><a href=https://me.github.io/b>");
        assert_eq!(
            below.rewritten(b"a.html", b"<img src=/docs/a><img src=/docs2/a>"),
            b"<img src=/a><img src=/docs2/a>"
        );
        assert!(Base::parse("example.org").is_err() && Base::parse("https://").is_err());
    }

    #[test]
    fn text_and_data_stay_as_they_are() {
        let base = Base::parse("https://example.org/").unwrap();
        let page = "Cite https://example.org/1 <!-- <a href=https://example.org/> --> &lt;a href=https://example.org/&gt;
            <script>id = '<a href=https://example.org/>'</script><textarea><img src=https://example.org/></textarea>
            <p data-id=https://example.org/ title='url(https://example.org/)'><link href=https://example.org/ rel=canonical>";
        assert_eq!(String::from_utf8(base.rewritten(b"a.html", page.as_bytes())).unwrap(), page);
        assert!(!Base::is_for(b"data.json") && !Base::is_for(b"a.js"));
    }

    #[test]
    fn a_site_says_where_it_is() {
        let page = br#"<link rel="canonical" href="https://example.org/"><a href="https://example.org/a/">a</a>
            <img src=https://example.org/b.png><a href="/c/">c</a><a href="https://other.example/">d</a>"#;
        let base = Base::of_site(Some(page), None).unwrap();
        assert_eq!(base.to_string(), "https://example.org/");
        let sitemap = b"<url><loc>https://example.org/x/</loc></url><url><loc>https://example.org/</loc></url>";
        assert_eq!(Base::of_site(Some(b"<p>"), Some(sitemap)), Some(base));
        assert_eq!(Base::of_site(None, None), None);
    }
}
