//! The key of an S3 bucket, from the files in which people have it, or from the usual variables.

use crate::{Slot, settings};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;
use wizefs_api::error::{Error, Kind, Result};
use wizefs_datadir::root::Root;
use wizefs_datadir::text_file;
use zeroize::Zeroizing;

pub(super) const FILE: &str = "key";
const FORMS: &str = "it may have the id and the secret in two lines, or be an AWS credentials file, an .s3cfg, or the CSV or JSON file that the provider offers";

/// It has no `Debug`, so that no trace shows it.
#[derive(Clone)]
pub struct Credentials {
    pub id: String,
    pub secret: Zeroizing<String>,
    /// Of a key that expires.
    pub token: Option<Zeroizing<String>>,
}

/// Values with their names, as the file has them.
type Fields<'t> = Vec<(&'t str, &'t str)>;

/// The cells of a line of CSV. A password in it may have any character.
fn cells(line: &str, separator: char) -> impl Iterator<Item = &str> {
    let mut is_quoted = false;
    line.split(move |character| {
        is_quoted ^= character == '"';
        character == separator && !is_quoted
    })
}

/// The texts in an object and in those below it.
fn json_fields(json: &Value) -> Fields<'_> {
    let mut fields = Fields::new();
    for (name, value) in json.as_object().into_iter().flatten() {
        match value {
            Value::String(text) => fields.push((name, text)),
            below => fields.extend(json_fields(below)),
        }
    }
    fields
}

impl Credentials {
    pub(crate) fn missing() -> Error {
        let error = Error::new(Kind::Usage, "an S3 store needs a key");
        error.hint("give --keyfile FILE, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY")
    }

    /// `None` unless each part is one word.
    pub(crate) fn new(id: &str, secret: &str, token: Option<&str>) -> Option<Credentials> {
        let word = |text: &str| {
            let word = text.trim().trim_matches(['"', '\'']);
            (!word.is_empty() && word.bytes().all(|byte| byte.is_ascii_graphic())).then(|| word.to_owned())
        };
        Some(Credentials { id: word(id)?, secret: word(secret)?.into(), token: token.and_then(word).map(Into::into) })
    }

    fn of_fields(fields: &Fields<'_>) -> Option<Credentials> {
        let value = |endings: &[&str]| {
            let letters = |name: &str| name.replace(|it: char| !it.is_ascii_alphabetic(), "").to_ascii_lowercase();
            let is_it =
                |name: &str, ending: &str| name.ends_with(ending) && !name.ends_with(&format!("secret{ending}"));
            let found = fields.iter().find(|(name, _)| endings.iter().any(|ending| is_it(&letters(name), ending)));
            found.map(|(_, value)| *value)
        };
        let secret = value(&["secretaccesskey", "secretkey"])?;
        Credentials::new(value(&["accesskeyid"]).or_else(|| value(&["accesskey"]))?, secret, value(&["sessiontoken"]))
    }

    /// The key in a file. Of several profiles, that is the named one, or else `default`.
    ///
    /// # Errors
    /// Why the text has no key. It begins with "it".
    pub fn parse(bytes: &[u8], profile: Option<&str>) -> Result<Credentials, String> {
        if let Some(flaw) = text_file::flaw(bytes) {
            return Err(flaw);
        }
        let text = Zeroizing::new(text_file::trimmed(bytes));
        if let Ok(json) = serde_json::from_str::<Value>(&text) {
            return Credentials::of_fields(&json_fields(&json)).ok_or_else(|| "it has no key".to_owned());
        }
        let lines: Vec<&str> = text.lines().filter(|line| !line.is_empty() && !line.starts_with(['#', ';'])).collect();
        let (mut sections, mut section) = (BTreeMap::<&str, Fields<'_>>::new(), "default");
        for line in &lines {
            match line.strip_prefix('[').and_then(|line| line.strip_suffix(']')) {
                Some(name) => section = name.trim().trim_start_matches("profile ").trim(),
                None => sections.entry(section).or_default().extend(line.split_once('=')),
            }
        }
        let mut keys: BTreeMap<&str, Credentials> =
            sections.iter().filter_map(|(name, fields)| Some((*name, Credentials::of_fields(fields)?))).collect();
        let has_profiles = lines.iter().any(|line| line.starts_with('['));
        if let Some(first) = keys.keys().next().copied() {
            let wanted = profile.filter(|_| has_profiles).unwrap_or(if keys.len() == 1 { first } else { "default" });
            return keys
                .remove(wanted)
                .ok_or_else(|| format!("it has no profile {wanted}; AWS_PROFILE names another one"));
        }
        let of_table = |separator| match lines[..] {
            [head, row] => Credentials::of_fields(&cells(head, separator).zip(cells(row, separator)).collect()),
            _ => None,
        };
        let plain = || match lines[..] {
            [id, ..] if id.contains(['=', ',', '[']) => None,
            [id, secret] => Credentials::new(id, secret, None),
            [id, secret, token] => Credentials::new(id, secret, Some(token)),
            _ => None,
        };
        [',', ';', '\t'].into_iter().find_map(of_table).or_else(plain).ok_or_else(|| "it has no key".to_owned())
    }

    /// The error for a text that [`Credentials::parse`] refuses.
    pub fn unusable(what: &str, why: &str) -> Error {
        Error::new(Kind::Usage, format!("cannot use {what}: {why}")).hint(FORMS)
    }

    /// The key in `file`, or else that in the variables. It is looked for nowhere else.
    pub fn find(file: Option<&Path>) -> Result<Credentials> {
        let variable = |name: &str| std::env::var(name).ok().filter(|text| !text.is_empty()).map(Zeroizing::new);
        let Some(file) = file else {
            let (id, secret) = variable("AWS_ACCESS_KEY_ID")
                .zip(variable("AWS_SECRET_ACCESS_KEY"))
                .ok_or_else(Credentials::missing)?;
            let token = variable("AWS_SESSION_TOKEN");
            return Credentials::new(&id, &secret, token.as_ref().map(|it| it.as_str()))
                .ok_or_else(Credentials::missing);
        };
        let profile = variable("AWS_PROFILE");
        let parsed = Credentials::parse(&settings::read_secret(file)?, profile.as_ref().map(|it| it.as_str()));
        parsed.map_err(|why| Credentials::unusable(&file.display().to_string(), &why))
    }

    /// The key as a file that [`Credentials::parse`] reads.
    pub fn to_text(&self) -> Zeroizing<String> {
        let token = self.token.as_ref().map_or("", |token| token.as_str());
        let (id, secret) = (&self.id, self.secret.as_str());
        Zeroizing::new(format!("aws_access_key_id={id}\naws_secret_access_key={secret}\naws_session_token={token}\n"))
    }

    pub fn load(root: &Root, of: &settings::Settings) -> Result<Credentials> {
        let path = Credentials::path(root, of.slot);
        if !path.exists() {
            let error = Error::new(Kind::Unauthorised, "this machine does not have the key of the store");
            return Err(
                error.hint(format!("wizefs offsite add {} --keyfile FILE", wizefs_api::name::pasted(&of.store)))
            );
        }
        Credentials::parse(&settings::read_secret(&path)?, None)
            .map_err(|why| wizefs_datadir::config::unreadable(&path, &why))
    }

    /// Where a root keeps the key of a store.
    pub fn path(root: &Root, slot: Slot) -> std::path::PathBuf {
        slot.folder(root).join(FILE)
    }

    pub fn save(&self, root: &Root, slot: Slot) -> Result<()> {
        settings::save_secret(root, slot, FILE, self.to_text().as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_is_read_from_each_file_in_which_people_have_it() {
        let parsed =
            |text: &[u8], profile| Credentials::parse(text, profile).map(|key| (key.id, key.secret.to_string()));
        let profiles = "[other]\naws_access_key_id=A\naws_secret_access_key=B\n\n[default]\n; mine\nAWS_ACCESS_KEY_ID = ID\naws_secret_access_key = s/+=\n";
        let saved = Credentials::new("ID", "s/+=", None).unwrap().to_text();
        for text in [
            "ID\ns/+=",
            "\u{feff} ID \r\n\r\ns/+=\r\n",
            profiles,
            &saved,
            "[default]\naccess_key = ID\naccess_token =\nsecret_key = s/+=",
            r#"{"url":"http://a","accessKey":"ID","secretKey":"s/+=","api":"s3v4"}"#,
            r#"{"AccessKey": {"UserName": "ann", "AccessKeyId": "ID", "SecretAccessKey": "s/+="}}"#,
            "[profile backup]\naws_access_key_id=ID\naws_secret_access_key=s/+=",
            "export AWS_ACCESS_KEY_ID=\"ID\"\nexport AWS_SECRET_ACCESS_KEY='s/+='",
            "AWSAccessKeyId=ID\nAWSSecretKey=s/+=",
            "\u{feff}Access key ID,Secret access key\r\nID,s/+=\r\n",
            "Access key ID;Secret access key\nID;s/+=",
            "User name,Password,Access key ID,Secret access key,Console login link\nann,\"a,b=\",ID,s/+=,https://a",
        ] {
            let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
            for bytes in [text.as_bytes(), &utf16] {
                assert_eq!(parsed(bytes, None), Ok(("ID".into(), "s/+=".into())), "{text}");
            }
        }
        assert_eq!(parsed(profiles.as_bytes(), Some("other")), Ok(("A".into(), "B".into())));
        assert!(parsed(profiles.as_bytes(), Some("third")).unwrap_err().contains("no profile third"));
        for text in ["", "ID", "User name,Password\nann,a", "[default]\nregion=a", "a b\nc d"] {
            assert!(parsed(text.as_bytes(), None).is_err(), "{text}");
        }
    }
}
