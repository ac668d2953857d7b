//! Loads rustdoc's JSON files, and follows references from one crate into another.

use serde_json::Value;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The items of several crates.
#[derive(Debug, Default)]
pub struct Index {
    crates: BTreeMap<String, Value>,
    /// Maps an item's kind and the path of its definition to its crate and its ID there.
    definitions: BTreeMap<(String, String), (String, String)>,
}

/// A function, type, field or other item.
#[derive(Clone, Copy)]
pub(super) struct Item<'a> {
    /// The document of the item's crate. IDs are meaningful only within one document.
    pub(super) document: &'a Value,
    pub(super) value: &'a Value,
}

impl Index {
    /// Reads every JSON file in `directory`.
    ///
    /// # Errors
    /// When a file cannot be read or parsed, or there is none.
    pub fn read(directory: &Path) -> Result<Self, String> {
        let failed = |path: &Path, error: String| format!("cannot read {}: {error}", path.display());
        let mut index = Self::default();
        for entry in fs::read_dir(directory).map_err(|error| failed(directory, error.to_string()))? {
            let path = entry.map_err(|error| failed(directory, error.to_string()))?.path();
            let name = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".json"));
            let Some(name) = name else { continue };
            let bytes = fs::read(&path).map_err(|error| failed(&path, error.to_string()))?;
            let document =
                serde_json::from_slice(&bytes).map_err(|error| failed(&path, error.to_string()))?;
            index.add(name, document);
        }
        if index.crates.is_empty() {
            return Err(failed(directory, "it contains no JSON from rustdoc".to_owned()));
        }
        Ok(index)
    }

    fn add(&mut self, name: &str, document: Value) {
        for (id, summary) in document["paths"].as_object().into_iter().flatten() {
            if summary["crate_id"] == 0 {
                self.definitions.insert(definition(summary), (name.to_owned(), id.clone()));
            }
        }
        self.crates.insert(name.to_owned(), document);
    }

    /// The root module of a crate.
    pub(super) fn root(&self, name: &str) -> Option<Item<'_>> {
        let document = self.crates.get(name)?;
        self.resolve(document, &document["root"])
    }

    /// The item that `id` refers to in `document`, unless it belongs to a third-party crate.
    pub(super) fn resolve<'a>(&'a self, document: &'a Value, id: &Value) -> Option<Item<'a>> {
        let id = id.to_string();
        if let Some(value) = document["index"].get(&id).filter(|value| value["crate_id"] == 0) {
            return Some(Item { document, value });
        }
        let (name, id) = self.definitions.get(&definition(document["paths"].get(&id)?))?;
        let document = self.crates.get(name)?;
        Some(Item { document, value: document["index"].get(id)? })
    }

    /// The items that `parent` lists by their IDs.
    pub(super) fn children<'a>(&'a self, parent: Item<'a>, ids: &Value) -> Vec<Item<'a>> {
        elements(ids).filter_map(|id| self.resolve(parent.document, id)).collect()
    }

    /// Every `impl` block, except the copies of blanket implementations that rustdoc adds.
    pub(super) fn impls(&self) -> impl Iterator<Item = Item<'_>> {
        let items = self.crates.values().flat_map(|document| {
            let values = document["index"].as_object().into_iter().flat_map(|index| index.values());
            values.filter(|value| value["crate_id"] == 0).map(move |value| Item { document, value })
        });
        items.filter(|item| item.kind() == "impl" && item.inner()["blanket_impl"].is_null())
    }
}

impl<'a> Item<'a> {
    pub(super) fn name(self) -> &'a str {
        text(&self.value["name"])
    }

    /// Such as `struct` or `function`.
    pub(super) fn kind(self) -> &'a str {
        tagged(&self.value["inner"]).0
    }

    /// The data that is specific to the item's kind.
    pub(super) fn inner(self) -> &'a Value {
        tagged(&self.value["inner"]).1
    }

    /// The path at which the item is defined, which may pass through private modules.
    pub(super) fn path(self) -> String {
        definition(&self.document["paths"][self.value["id"].to_string()]).1
    }

    pub(super) fn is_public(self) -> bool {
        self.value["visibility"] == "public"
    }

    pub(super) fn has_attribute(self, word: &str) -> bool {
        elements(&self.value["attrs"]).any(|attribute| attribute == word || attribute["other"] == word)
    }
}

fn definition(summary: &Value) -> (String, String) {
    let path: Vec<&str> = elements(&summary["path"]).map(text).collect();
    (text(&summary["kind"]).to_owned(), path.join("::"))
}

/// Splits a serialized enum into the variant's name and its data.
pub(super) fn tagged(value: &Value) -> (&str, &Value) {
    let entry = value.as_object().and_then(|object| object.iter().next());
    entry.map_or((text(value), &Value::Null), |(tag, data)| (tag.as_str(), data))
}

pub(super) fn elements(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
