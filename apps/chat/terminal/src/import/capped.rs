//! A JSON list with a limit on its length. Without one, a file of tiny elements would need many
//! times its own size in memory.

use serde::Deserialize;
use serde::de::{Deserializer, Error as _, SeqAccess, Visitor};
use std::fmt;
use std::fmt::Formatter;
use std::marker::PhantomData;

/// The maximum number of messages in one import.
pub(super) const MESSAGES_MAX: usize = 500_000;

/// A list of at most [`MESSAGES_MAX`] elements.
pub(super) struct Capped<T>(pub(super) Vec<T>);

/// Returns the error text for an import that exceeds the limit.
pub(super) fn too_many_messages() -> String {
    format!("one import is limited to {MESSAGES_MAX} messages. Split the file, or export a shorter period")
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Capped<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_seq(Elements(PhantomData))
    }
}

struct Elements<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for Elements<T> {
    type Value = Capped<T>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("a list")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Capped<T>, A::Error> {
        let mut elements = Vec::new();
        while let Some(element) = list.next_element()? {
            if elements.len() == MESSAGES_MAX {
                return Err(A::Error::custom(too_many_messages()));
            }
            elements.push(element);
        }
        Ok(Capped(elements))
    }
}
