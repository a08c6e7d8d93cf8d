//! [`Warning`]: what the sender of a request should know about its result. `catalogue.rs` has all kinds.
//!
//! The node finds them, and sends them in `warning_list` ([`crate::Warned`]). The command line and the page only show them.

mod catalogue;

pub use catalogue::*;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::fmt::{self, Display};

/// The most items of a list in the values of a warning.
const MOST_ITEMS: usize = 100;

/// One entry of `warning_list`, which any JSON reply or its last line may have. Other replies have a header `wizefs-warning-list`
/// for each, as percent-encoded JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = ReplyWarning)]
pub struct Warning {
    /// The stable name of its kind.
    pub code: String,
    /// Each code has its own. `items` has the first 100 of `count` names, and `detail` is a text in English.
    #[schema(value_type = Object)]
    pub values: Map<String, Value>,
    /// The whole warning in English.
    pub message: String,
    /// What to do on the command line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
    /// It only explains the result, so `--quiet` hides it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub minor: bool,
}

impl Warning {
    fn new(name: &str, values: Map<String, Value>, message: String) -> Warning {
        Warning { code: name.replace('_', "-"), values, message, hint: None, minor: false }
    }

    fn minor(self) -> Warning {
        Warning { minor: true, ..self }
    }

    fn hint(self, hint: impl Into<String>) -> Warning {
        Warning { hint: Some(hint.into()), ..self }
    }
}

impl Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// The messages in one line.
pub fn joined(warnings: &[Warning]) -> String {
    Vec::from_iter(warnings.iter().map(|warning| warning.message.as_str())).join("; ")
}

/// A value of a warning.
trait Argument {
    fn add_to(&self, values: &mut Map<String, Value>, name: &str);

    /// The value in the sample of a warning.
    fn sample() -> Self
    where
        Self: Sized;
}

fn values_of(arguments: &[(&str, &dyn Argument)]) -> Map<String, Value> {
    let mut values = Map::new();
    arguments.iter().for_each(|(name, argument)| argument.add_to(&mut values, name));
    values
}

type Text<'a> = &'a dyn Display;
type Items<'a> = &'a [String];

impl Argument for Text<'_> {
    fn add_to(&self, values: &mut Map<String, Value>, name: &str) {
        values.insert(name.to_owned(), self.to_string().into());
    }

    fn sample() -> Self {
        &"sample"
    }
}

impl Argument for u64 {
    fn add_to(&self, values: &mut Map<String, Value>, name: &str) {
        values.insert(name.to_owned(), (*self).into());
    }

    fn sample() -> Self {
        7
    }
}

impl Argument for Items<'_> {
    fn add_to(&self, values: &mut Map<String, Value>, name: &str) {
        values.insert(name.to_owned(), self.iter().take(MOST_ITEMS).cloned().collect());
        values.entry("count").or_insert(self.len().into());
    }

    fn sample() -> Self {
        static ITEMS: std::sync::LazyLock<[String; 2]> = std::sync::LazyLock::new(|| ["a.txt".into(), "b.txt".into()]);
        &*ITEMS
    }
}

/// For the field `warnings` of some replies, which has only the messages.
pub(crate) mod messages {
    use super::Warning;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(warnings: &[Warning], to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(warnings.iter().map(|warning| &warning.message))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Warning>, D::Error> {
        Ok(Vec::<String>::deserialize(from)?.iter().map(|message| super::other(message)).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::catalogue::restored_beside;
    use super::*;

    #[test]
    fn a_long_list_keeps_its_count() {
        let paths: Vec<String> = (0..1000).map(|number| number.to_string()).collect();
        let warning = restored_beside(&paths);
        assert_eq!(warning.code, "restored-beside");
        assert_eq!(warning.values["count"], 1000);
        assert_eq!(warning.values["items"].as_array().unwrap().len(), MOST_ITEMS);
    }
}
