//! Reads a status so that one malformed value does not hide the rest.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

/// The number of entries that are read from a list. A liar could otherwise turn a few bytes per
/// entry into hundreds.
const ENTRIES_MAX: usize = 256;
/// The same limit for lists of proofs, which grow with each epoch.
const PROOFS_MAX: usize = 4096;

/// Reads an object without its malformed fields. Every field of `T` must have a default.
pub(crate) fn object<T: DeserializeOwned>(mut value: Value) -> Option<T> {
    // Serde would also accept an array of the fields' values.
    if !value.is_object() {
        return None;
    }
    T::deserialize(&value).ok().or_else(|| {
        value.as_object_mut()?.retain(|name, field| {
            T::deserialize(&Value::Object(Map::from_iter([(name.clone(), field.clone())]))).is_ok()
        });
        T::deserialize(&value).ok()
    })
}

/// A malformed entry becomes the default, so that the later entries keep their positions.
fn objects<T: DeserializeOwned + Default>(values: Vec<Value>, limit: usize) -> Vec<T> {
    values.into_iter().take(limit).map(|value| object(value).unwrap_or_default()).collect()
}

pub(super) fn entries<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    list: D,
) -> Result<Vec<T>, D::Error> {
    Ok(objects(Vec::deserialize(list)?, ENTRIES_MAX))
}

pub(super) fn proofs<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    list: D,
) -> Result<Vec<T>, D::Error> {
    Ok(objects(Vec::deserialize(list)?, PROOFS_MAX))
}

pub(super) fn optional_proofs<'de, D: Deserializer<'de>, T: DeserializeOwned + Default>(
    list: D,
) -> Result<Option<Vec<T>>, D::Error> {
    proofs(list).map(Some)
}
