//! Decides whether a new type can read everything that an old type has written.

use super::{Definitions, Shape, resolved};
use std::collections::BTreeSet;

/// The fields of a struct or a tuple, or the variants of an enum. Tuple items are numbered.
type Members<'a> = Vec<(String, &'a Shape)>;

pub(super) struct Comparison<'a> {
    old_types: &'a Definitions,
    new_types: &'a Definitions,
    /// The pairs that have been compared, which ends the recursion in recursive types.
    visited: BTreeSet<(*const Shape, *const Shape)>,
    pub(super) problems: Vec<String>,
    pub(super) undescribed: Vec<String>,
}

impl<'a> Comparison<'a> {
    pub(super) const fn new(old_types: &'a Definitions, new_types: &'a Definitions) -> Self {
        Self { old_types, new_types, visited: BTreeSet::new(), problems: Vec::new(), undescribed: Vec::new() }
    }

    /// Compares two shapes. `path` leads to them, as in `value.author`.
    pub(super) fn compare(&mut self, path: &str, old: &'a Shape, new: &'a Shape) {
        let old = resolved(old, self.old_types);
        let new = resolved(new, self.new_types);
        if !self.visited.insert((std::ptr::from_ref(old), std::ptr::from_ref(new))) {
            return;
        }
        match (old, new) {
            (_, Shape::Unknown(reason)) => {
                self.undescribed.push(format!("`{path}` cannot be described, because {reason}"));
            }
            (Shape::Unknown(_), _) => {}
            (Shape::Option(old), Shape::Option(new)) => self.compare(path, old, new),
            (Shape::List(old), Shape::List(new)) => self.compare(&format!("{path}[]"), old, new),
            (Shape::Map(old_key, old), Shape::Map(new_key, new)) => {
                self.compare(&format!("{path}.key"), old_key, new_key);
                self.compare(&format!("{path}.value"), old, new);
            }
            (Shape::Enum(old), Shape::Enum(new)) => self.members(path, "variant", &named(old), &named(new)),
            _ => self.others(path, old, new),
        }
    }

    fn others(&mut self, path: &str, old: &'a Shape, new: &'a Shape) {
        let old_fields = fields(old);
        let new_fields = fields(new);
        // A struct with one field is encoded like that field, so either side may be a wrapper.
        if let Some(inner) = wrapped(new_fields.as_ref(), old_fields.as_ref(), self.new_types) {
            self.compare(path, old, inner);
        } else if let Some(inner) = wrapped(old_fields.as_ref(), new_fields.as_ref(), self.old_types) {
            self.compare(path, inner, new);
        } else if let Some(old) = old_fields
            && let Some(new) = new_fields
        {
            self.members(path, "field", &old, &new);
        } else if plain(old) != plain(new) {
            self.problems.push(format!("`{path}` changed from {} to {}", label(old), label(new)));
        }
    }

    /// Members are encoded by position. Their names only tell a move apart from a rename.
    fn members(&mut self, path: &str, kind: &str, old: &Members<'a>, new: &Members<'a>) {
        let position = |members: &Members<'a>, name: &str| members.iter().position(|(own, _)| own == name);
        let only_in = |these: &Members<'a>, those: &Members<'a>| {
            let names = these.iter().filter(|(name, _)| position(those, name).is_none());
            names.map(|(name, _)| format!("`{path}.{name}`")).collect::<Vec<_>>().join(" or ")
        };
        let moved = old.iter().enumerate().find_map(|(from, (name, _))| {
            position(new, name).filter(|to| *to != from).map(|to| (name, from + 1, to + 1))
        });
        if new.len() < old.len() {
            self.problems.push(format!("the {kind} {} was removed", only_in(old, new)));
        } else if new.len() > old.len() && kind == "field" {
            self.problems.push(format!("the {kind} {} was added", only_in(new, old)));
        } else if let Some((name, from, to)) = moved {
            self.problems.push(format!("the {kind} `{path}.{name}` moved from position {from} to {to}"));
        } else {
            for ((_, old), (name, new)) in old.iter().zip(new) {
                self.compare(&format!("{path}.{name}"), old, new);
            }
        }
    }
}

fn named(members: &[(String, Shape)]) -> Members<'_> {
    members.iter().map(|(name, shape)| (name.clone(), shape)).collect()
}

fn fields(shape: &Shape) -> Option<Members<'_>> {
    match shape {
        Shape::Unit => Some(Vec::new()),
        Shape::Struct(fields) => Some(named(fields)),
        Shape::Tuple(items) => {
            Some(items.iter().enumerate().map(|(index, item)| (index.to_string(), item)).collect())
        }
        _ => None,
    }
}

/// Returns the only field of `wrapper`, unless the two sides are better compared field by field.
fn wrapped<'a>(
    wrapper: Option<&Members<'a>>,
    other: Option<&Members<'a>>,
    types: &Definitions,
) -> Option<&'a Shape> {
    let [(name, inner)] = wrapper?.as_slice() else { return None };
    let Some(other) = other else { return Some(*inner) };
    let has_fields = fields(resolved(inner, types)).is_some();
    (has_fields && other.len() > 1 && other.iter().all(|(own, _)| own != name)).then_some(*inner)
}

/// Replaces our own types with the plain types that have the same encoding.
fn plain(shape: &Shape) -> &Shape {
    match shape {
        Shape::Time => &Shape::U64,
        Shape::PublicKey | Shape::Digest => &Shape::ByteArray(32),
        other => other,
    }
}

fn label(shape: &Shape) -> String {
    match shape {
        Shape::Unit => "()".into(),
        Shape::Bytes => "Vec<u8>".into(),
        Shape::Time => "WallTime".into(),
        Shape::ByteArray(length) => format!("[u8; {length}]"),
        Shape::Option(_) => "an Option".into(),
        Shape::List(_) => "a list".into(),
        Shape::Map(..) => "a map".into(),
        Shape::Tuple(_) => "a tuple".into(),
        Shape::Struct(_) => "a struct".into(),
        Shape::Enum(_) => "an enum".into(),
        Shape::String | Shape::PublicKey | Shape::Digest | Shape::BlobId => format!("{shape:?}"),
        other => format!("{other:?}").to_lowercase(),
    }
}
