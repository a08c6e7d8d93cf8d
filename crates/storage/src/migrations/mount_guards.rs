//! Moves the one guarded mountpoint that 0.2.0 noted for a bucket into the list of its guards.

use super::small_file;
use serde_json::{Value, json};
use wizefs_api::error::Result;
use wizefs_datadir::root::Root;

pub(super) fn make_list(root: &Root) -> Result<()> {
    small_file::edit_json(&root.path().join("mounts.json"), |notes| {
        let notes = notes.as_object_mut().into_iter().flat_map(|notes| notes.values_mut());
        for note in notes.filter_map(Value::as_object_mut) {
            let guarded = note.remove("guarded").filter(|guarded| !guarded.is_null());
            if let Some(guards) = note.entry("guards").or_insert_with(|| json!([])).as_array_mut() {
                guards.extend(guarded);
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_guard_joins_the_list_once() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("mounts.json");
        let old = json!({"a": {"guarded": {"path": "/a"}}, "b": {"guarded": null}, "c": {"guards": [{"path": "/c"}]}});
        std::fs::write(&file, old.to_string()).unwrap();

        for _ in ["the first time", "after a kill"] {
            make_list(&Root::new(folder.path())).unwrap();
            assert_eq!(
                serde_json::from_slice::<Value>(&std::fs::read(&file).unwrap()).unwrap(),
                json!({"a": {"guards": [{"path": "/a"}]}, "b": {"guards": []}, "c": {"guards": [{"path": "/c"}]}})
            );
        }
    }
}
