//! Builds a type's shape by probing each of its parts once.

use crate::schema::probe::{Found, Name, Probe, Step};
use outvote_application::schema::{Definitions, NEEDS_TYPES, Shape};
use std::mem::take;

/// Generated TypeScript uses these global types, so no definition may hide them.
const RESERVED_NAMES: [&str; 3] = ["Date", "Map", "Uint8Array"];

/// The most levels within one definition. A `transparent` type that contains itself has no name at
/// which the recursion could end.
const MAX_NESTING: usize = 24;

/// The most items of a tuple that are probed. A type with its own length prefix may ask for a tuple
/// of `usize::MAX` items, and read only some of them.
const MAX_TUPLE_ITEMS: usize = 1024;

const OWN_CODEC: &str = "it implements `Codec` itself";
const REFUSED: &str = "it uses `alias` or `flatten`, or it comes after a tuple item or map key that \
                       validates its contents or starts with a recursive variant";

#[derive(Default)]
pub(crate) struct Tracer {
    pub(crate) types: Definitions,
    /// The structs and enums that were met, each with its name in `types`.
    seen: Vec<(Name, String)>,
    path: Vec<Step>,
    /// The number of steps since the innermost definition began.
    nesting: usize,
    /// Skips the rest of a field that is nested too deeply, because it may branch at every level.
    is_endless: bool,
}

impl Tracer {
    pub(crate) fn trace(&mut self, probe: Option<Probe>) -> Shape {
        probe
            .map_or_else(|| Shape::Unknown(OWN_CODEC.into()), |probe| self.describe(probe, probe.follow(&[])))
    }

    fn describe(&mut self, probe: Probe, found: Found) -> Shape {
        let (Found::Newtype(name @ Some((serde_name, _)))
        | Found::Tuple(name @ Some((serde_name, _)), _)
        | Found::Struct(name @ Some((serde_name, _)), _)
        | Found::Enum(name @ Some((serde_name, _)), _)) = found
        else {
            return self.expand(probe, found);
        };
        if let Some((_, known)) = self.seen.iter().find(|(seen, _)| *seen == name) {
            return Shape::Ref(known.clone());
        }
        let unique = self.unique_name(serde_name);
        self.seen.push((name, unique.clone()));
        let outer = (take(&mut self.nesting), take(&mut self.is_endless));
        let shape = self.expand(probe, found);
        (self.nesting, self.is_endless) = outer;
        self.types.insert(unique.clone(), shape);
        Shape::Ref(unique)
    }

    /// Returns an identifier for a type. Each use of a generic type gets its own, as in `Result2`.
    fn unique_name(&self, serde_name: &str) -> String {
        let mut base = serde_name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
        if !base.starts_with(|letter: char| letter.is_ascii_uppercase()) {
            base.insert(0, '_');
        }
        let mut name = base.clone();
        let mut number = 1;
        while RESERVED_NAMES.contains(&name.as_str()) || self.seen.iter().any(|(_, taken)| *taken == name) {
            number += 1;
            name = format!("{base}{number}");
        }
        name
    }

    fn expand(&mut self, probe: Probe, found: Found) -> Shape {
        self.is_endless |= self.nesting > MAX_NESTING;
        if self.is_endless {
            return Shape::Unknown("it is nested too deeply".into());
        }
        let mut child = |index| self.child(probe, index);
        match found {
            Found::Scalar(shape) => shape,
            Found::Option => Shape::Option(child(0).into()),
            Found::Newtype(_) => Shape::Newtype(child(0).into()),
            Found::Map => Shape::Map(child(0).into(), child(1).into()),
            Found::List => match child(0) {
                Shape::U8 => Shape::Bytes,
                item => Shape::List(item.into()),
            },
            Found::Array(0) => Shape::Tuple(Vec::new()),
            Found::Array(count) => match child(0) {
                Shape::U8 => Shape::ByteArray(count),
                item => Shape::Tuple(vec![item; count]),
            },
            Found::Tuple(_, count) if count > MAX_TUPLE_ITEMS => {
                Shape::Unknown("it is a tuple with too many items".into())
            }
            Found::Tuple(_, count) => Shape::Tuple((0..count).map(child).collect()),
            Found::Struct(_, names) | Found::Enum(_, names) => {
                let named: Vec<_> = names
                    .iter()
                    .enumerate()
                    .map(|(index, name)| ((*name).to_owned(), child(index)))
                    .collect();
                // Serde lists aliases among the names, so surplus names make all names unreliable.
                if matches!(named.last(), Some((_, Shape::Unknown(reason))) if reason == REFUSED) {
                    Shape::Unknown(REFUSED.into())
                } else if matches!(found, Found::Enum(..)) {
                    Shape::Enum(named)
                } else {
                    Shape::Struct(named)
                }
            }
            Found::Any => Shape::Unknown(NEEDS_TYPES.into()),
            Found::Refused => Shape::Unknown(REFUSED.into()),
        }
    }

    fn child(&mut self, probe: Probe, index: usize) -> Shape {
        let mut found = Found::Refused;
        let depth = self.path.len();
        for is_shortcut in [true, false] {
            if matches!(found, Found::Refused) {
                self.path.truncate(depth);
                self.path.push(Step { index, is_shortcut });
                found = probe.follow(&self.path);
            }
        }
        self.nesting += 1;
        let shape = self.describe(probe, found);
        self.nesting -= 1;
        self.is_endless &= self.nesting > 0;
        self.path.truncate(depth);
        shape
    }
}
