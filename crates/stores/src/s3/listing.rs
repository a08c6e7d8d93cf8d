//! Parses one page of a listing. Its XML namespace does not matter, because providers use different ones.

use crate::store::Listed;
use percent_encoding::percent_decode_str;
use std::collections::BTreeMap;
use xml::reader::{EventReader, XmlEvent};

/// The classes that need a restore before a read. Google's `ARCHIVE` and Amazon's `GLACIER_IR` do not.
const COLD_CLASSES: [&str; 2] = ["GLACIER", "DEEP_ARCHIVE"];
const MAX_DEPTH: usize = 16;

pub struct Page {
    pub(super) objects: Vec<(String, Listed)>,
    /// What asks for the next page.
    pub(super) token: Option<String>,
}

/// The texts of elements, by their names.
type Fields = BTreeMap<String, String>;

fn object(mut fields: Fields) -> Option<(String, Listed)> {
    let key = percent_decode_str(fields.get("Key")?).decode_utf8_lossy().into_owned();
    let size = fields.get("Size").and_then(|size| size.parse().ok()).unwrap_or(0);
    let cold_class = fields.remove("StorageClass").filter(|class| COLD_CLASSES.contains(&class.as_str()));
    Some((key, Listed { size, cold_class }))
}

/// `None` if the listing is invalid, or cannot be continued.
pub fn parse(body: &[u8]) -> Option<Page> {
    let mut open: Vec<String> = Vec::new();
    let mut of_page = Fields::new();
    let mut of_object = Fields::new();
    let mut objects: Vec<(String, Listed)> = Vec::new();

    for event in EventReader::new(body.trim_ascii_start()) {
        match event.ok()? {
            XmlEvent::StartElement { name, .. } => {
                open.push(name.local_name);
                if open[0] != "ListBucketResult" || open.len() > MAX_DEPTH {
                    return None;
                }
            }
            XmlEvent::Characters(text) | XmlEvent::CData(text) => {
                let fields = if open.len() > 2 { &mut of_object } else { &mut of_page };
                fields.insert(open.last()?.clone(), text.trim().to_owned());
            }
            XmlEvent::EndElement { name } => {
                open.pop();
                if name.local_name == "Contents" {
                    objects.push(object(std::mem::take(&mut of_object))?);
                }
            }
            _ => {}
        }
    }

    let token = of_page.remove("NextContinuationToken");
    if token.is_none() && of_page.get("IsTruncated").is_some_and(|text| text == "true") {
        return None;
    }
    Some(Page { objects, token })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_namespace_is_read_and_half_a_listing_is_not() {
        let object = "<Contents><Key>a%2Fsteps/1</Key><Size>7</Size><StorageClass>GLACIER</StorageClass></Contents>";
        for space in ["", "xmlns='http://doc.s3.amazonaws.com/2006-03-01'"] {
            let page = parse(format!("<ListBucketResult {space}>{object}</ListBucketResult>").as_bytes()).unwrap();
            assert_eq!(page.objects, [("a/steps/1".into(), Listed { size: 7, cold_class: Some("GLACIER".into()) })]);
        }

        let nested = format!("<ListBucketResult>{}", "<a>".repeat(10_000));
        for body in [
            "<html></html>",
            "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
            "<ListBucketResult><Contents><Key>a",
            &nested,
        ] {
            assert!(parse(body.as_bytes()).is_none());
        }
    }
}
