//! Reads the proof in a page that the interface has saved with "Make a proof". Nothing in the page is run or believed.

use wizefs_datadir::text_file;

/// The texts in such a page.
#[derive(Debug, PartialEq, Eq)]
pub struct Page {
    pub proof: Option<String>,
    pub state: Option<String>,
    pub open: Option<String>,
}

impl Page {
    /// Returns `None` if the text is not a page with a proof.
    pub fn parse(text: &str) -> Option<Page> {
        let start = text.find(r#"id="given" data-proof=""#).filter(|_| text.starts_with('<'))?;
        let (tag, _) = text[start..].split_once("\">")?;
        let attribute = |name: &str| {
            let value = tag.split_once(&format!(" data-{name}=\""))?.1.split('"').next()?;
            Some(text_file::tidy(unescaped(value).as_bytes())).filter(|value| !value.is_empty())
        };
        Some(Page { proof: attribute("proof"), state: attribute("state"), open: attribute("open") })
    }
}

/// The interface writes each special character as `&#NUMBER;`.
fn unescaped(value: &str) -> String {
    let mut parts = value.split("&#");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let decoded = part.split_once(';').and_then(|(code, rest)| Some((char::from_u32(code.parse().ok()?)?, rest)));
        text += &decoded.map_or_else(|| format!("&#{part}"), |(special, rest)| format!("{special}{rest}"));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_page_with_a_proof_is_read() {
        let page = "<!doctype html><div hidden id=\"given\" data-proof=\"a&#38;b&#x\" data-state=\"\"></div>";
        assert_eq!(Page::parse(page), Some(Page { proof: Some("a&b&#x\n".into()), state: None, open: None }));
        assert_eq!(Page::parse(&page[1..]), None);
        assert_eq!(Page::parse(&page[..60]), None);
        assert_eq!(Page::parse(include_str!("../../../../ui/dist/check.html")), None);
    }
}
