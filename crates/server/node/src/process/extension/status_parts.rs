//! An application's own parts of a replica's status.

use crate::process::status::tolerant;
use crate::process::{Status, locked};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::sync::Mutex;

type Notes = fn(&Status) -> Vec<Note>;

static REGISTERED: Mutex<BTreeMap<&str, Notes>> = Mutex::new(BTreeMap::new());

/// A field of the replica's status that belongs to the application. Every client can read it, so
/// it must contain no secret.
///
/// The type must be a struct with the attribute `#[serde(default)]`, so that one malformed field
/// does not hide the others.
pub trait StatusPart: Serialize + DeserializeOwned {
    /// The field's name. It must differ from those of the status's own fields.
    const NAME: &'static str;

    /// Returns the problems that `doctor` shows. A liar can claim any value, so `doctor` escapes
    /// and shortens the texts, and a note never makes it fail.
    fn notes(&self) -> Vec<Note>;
}

/// A problem that an application reports about one replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// A description of the problem.
    pub message: String,
    /// The action that solves it.
    pub remedy: String,
}

/// Makes this process keep a part when it reads a status, and show it in `status --output json` and
/// `doctor`. Registering a part again changes nothing.
///
/// # Panics
/// Panics if the status has a field with this name.
pub fn register_status_part<P: StatusPart>() {
    let notes: Notes = |status| status_part::<P>(status).map(|part| part.notes()).unwrap_or_default();
    locked(&REGISTERED).insert(P::NAME, notes);
    // A status reads its own fields first, so only a free name reaches the parts.
    let sample = Status::from_json(json!({(P::NAME): {}}).to_string()).unwrap_or_default();
    let is_free = sample.app_parts.0.contains_key(P::NAME);
    assert!(is_free, "the status has its own field `{}`: choose another name", P::NAME);
}

/// Returns the application's part of a status, if the replica has published one.
#[must_use]
pub fn status_part<P: StatusPart>(status: &Status) -> Option<P> {
    tolerant::object(status.app_parts.0.get(P::NAME)?.clone())
}

/// Returns the names of the registered parts.
#[must_use]
pub fn status_part_names() -> Vec<&'static str> {
    locked(&REGISTERED).keys().copied().collect()
}

/// Returns the notes of all registered parts of a status, each with its part's name.
#[must_use]
pub fn status_notes(status: &Status) -> Vec<(&'static str, Note)> {
    let registered = locked(&REGISTERED).clone();
    let of_part =
        |(name, notes): (&'static str, Notes)| notes(status).into_iter().map(move |note| (name, note));
    registered.into_iter().flat_map(of_part).collect()
}

/// The application's parts of one status, by their names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub(crate) struct StatusParts(Map<String, Value>);

impl StatusParts {
    pub(crate) fn insert(&mut self, name: &str, part: Value) {
        self.0.insert(name.into(), part);
    }
}

impl<'de> Deserialize<'de> for StatusParts {
    /// Keeps the registered parts among the fields that a status does not know.
    fn deserialize<D: Deserializer<'de>>(unknown_fields: D) -> Result<Self, D::Error> {
        let mut fields: Map<String, Value> = Map::deserialize(unknown_fields)?;
        let names = status_part_names();
        fields.retain(|name, _| names.contains(&name.as_str()));
        Ok(Self(fields))
    }
}
