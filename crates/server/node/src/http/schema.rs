//! Helpers that build JSON Schema values for describing routes.

use outvote_types::limits::MAX_QUERY_BYTES;
use serde_json::{Map, Value, json};

/// Returns the schema for any string.
#[must_use]
pub fn text() -> Value {
    json!({"type": "string"})
}

/// Returns the schema for a string that is one of `words`.
#[must_use]
pub fn one_of(words: &[&str]) -> Value {
    json!({"type": "string", "enum": words})
}

/// Returns the schema for bytes in lowercase hexadecimal, as used in responses.
#[must_use]
pub fn hexadecimal() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-f]*$"})
}

/// Returns the schema for an input of 1 to `max` bytes in hexadecimal.
#[must_use]
pub fn bytes(max: usize) -> Value {
    json!({"type": "string", "pattern": "^([0-9a-fA-F]{2})+$", "maxLength": 2 * max})
}

/// Returns the schema for an input of exactly `length` bytes in hexadecimal.
#[must_use]
pub fn fixed_bytes(length: usize) -> Value {
    json!({"type": "string", "pattern": format!("^[0-9a-fA-F]{{{}}}$", 2 * length)})
}

/// Returns the schema for an application's encoded query as an input, in hexadecimal.
#[must_use]
pub fn query() -> Value {
    json!({"type": "string", "pattern": "^([0-9a-fA-F]{2})*$", "maxLength": 2 * MAX_QUERY_BYTES})
}

/// Returns the schema for a public key as an input: 32 bytes in hexadecimal.
#[must_use]
pub fn key() -> Value {
    fixed_bytes(32)
}

/// Returns the schema for a signed 64-bit integer.
#[must_use]
pub fn whole() -> Value {
    json!({"type": "integer", "minimum": i64::MIN, "maximum": i64::MAX})
}

/// Returns the schema for a non-negative integer.
#[must_use]
pub fn count() -> Value {
    json!({"type": "integer", "minimum": 0})
}

/// Returns the schema for an integer from 0 to `max`.
#[must_use]
pub fn up_to(max: u64) -> Value {
    json!({"type": "integer", "minimum": 0, "maximum": max})
}

/// Returns the schema for a boolean.
#[must_use]
pub fn flag() -> Value {
    json!({"type": "boolean"})
}

/// Returns the schema for the name of a demo replica's behaviour. Without the `demo` feature, it
/// accepts any string.
#[must_use]
pub fn behaviour() -> Value {
    #[cfg(feature = "demo")]
    let shape = one_of(&outvote_adversary::Behaviour::ALL.map(outvote_adversary::Behaviour::name));
    #[cfg(not(feature = "demo"))]
    let shape = text();
    shape
}

/// Returns the schema for an array whose items match `of`.
#[must_use]
pub fn list(of: Value) -> Value {
    json!({"type": "array", "items": of})
}

/// Returns the schema for a value that matches `shape` or is `null`.
#[must_use]
pub fn maybe(shape: Value) -> Value {
    json!({"anyOf": [shape, {"type": "null"}]})
}

/// Returns the schema for an object with exactly these fields.
#[must_use]
pub fn object(fields: &[(&str, Value)]) -> Value {
    let names: Vec<&str> = fields.iter().map(|(name, _)| *name).collect();
    let shapes: Map<String, Value> =
        fields.iter().map(|(name, shape)| ((*name).into(), shape.clone())).collect();
    json!({"type": "object", "properties": shapes, "required": names, "additionalProperties": false})
}

/// Returns the schema for an object with these fields and possibly others. `about` is its
/// description, and should say where the other fields are documented.
#[must_use]
pub fn open_object(fields: &[(&str, Value)], about: &str) -> Value {
    let mut shape = object(fields);
    shape["additionalProperties"] = true.into();
    shape["description"] = about.into();
    shape
}
