//! Records the shapes of an application's types in its replica directory, and refuses a program
//! whose types cannot read the stored data. The record is not part of the replicated state.

mod comparison;
mod json;
mod record;

pub(crate) use json::read_entries;
pub use json::{RawEntry, decode_entry, read_rows};
pub use outvote_ledger::schema::{Definitions, Schema, Shape, TableShape, WriteCheck};
pub use record::Upgrade;

/// The most levels that a value can have.
const MAX_DEPTH: usize = 128;

/// Returns the shape behind any references and newtypes, which add nothing to the encoding.
#[must_use]
pub fn resolved<'a>(mut shape: &'a Shape, types: &'a Definitions) -> &'a Shape {
    for _ in 0..MAX_DEPTH {
        shape = match shape {
            Shape::Ref(name) => types.get(name).unwrap_or(shape),
            Shape::Newtype(inner) => inner,
            _ => break,
        };
    }
    shape
}

/// Returns a sentence for each part of a type that cannot be described. `place` names the type.
#[must_use]
pub fn undescribed(place: &str, shape: &Shape, types: &Definitions) -> Vec<String> {
    let mut comparison = comparison::Comparison::new(types, types);
    comparison.compare(place, shape, shape);
    comparison.undescribed
}

/// Returns the names of the variants of `Command`, or none if it is not an enum.
pub(crate) fn command_variants(Schema { interface: [(_, command), ..], types, .. }: &Schema) -> Vec<String> {
    let Shape::Enum(variants) = resolved(command, types) else { return Vec::new() };
    variants.iter().map(|(name, _)| name.clone()).collect()
}
