//! The reply to long work.

use crate::Progress;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use utoipa::openapi::{ObjectBuilder, OneOfBuilder, Ref, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

/// A line of the reply to long work: its progress, and last its result.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Working<T> {
    /// How far it is.
    Progress {
        /// Files and bytes so far. While the history is read, `files` counts transactions.
        progress: Progress,
    },
    /// The result.
    Done(T),
}

impl<T: ToSchema> PartialSchema for Working<T> {
    fn schema() -> RefOr<Schema> {
        let progress =
            ObjectBuilder::new().property("progress", Ref::from_schema_name(Progress::name())).required("progress");
        let about = "A line of the reply to long work: its progress, and last its result.";
        OneOfBuilder::new().item(progress).item(Ref::from_schema_name(T::name())).description(Some(about)).into()
    }
}

/// A derived schema would have one name for all results, and would not list their types.
impl<T: ToSchema> ToSchema for Working<T> {
    fn name() -> Cow<'static, str> {
        format!("Working{}", T::name()).into()
    }

    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.extend([(Progress::name().into(), Progress::schema()), (T::name().into(), T::schema())]);
        T::schemas(schemas);
    }
}
