//! A compact record of a value that may since have been overwritten.

use crate::state::backend::Value;
use crate::state::lthash::{Lanes, Seed, expand, seed};

/// For values longer than this, only a digest is kept, because one block may delete 65,536 values
/// of a megabyte each. Sessions are shorter than this.
const LONG_BYTES: usize = 1280;

/// Enough information about a key's value to compare it and to subtract it from its bucket's hash.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum FormerValue {
    /// The key has no value.
    Nothing,
    Short(Value),
    /// A long value, represented by the digest of its key-value pair.
    Long(Box<Seed>),
}

impl FormerValue {
    pub(crate) fn of(key: &[u8], value: Option<&Value>) -> Self {
        let Some(value) = value else { return Self::Nothing };
        if value.len() > LONG_BYTES {
            Self::Long(seed(key, value).into())
        } else {
            Self::Short(Value::clone(value))
        }
    }

    pub(crate) const fn exists(&self) -> bool {
        !matches!(self, Self::Nothing)
    }

    /// Returns the value if it is short enough to have been kept.
    pub(crate) const fn short(&self) -> Option<&Value> {
        if let Self::Short(value) = self { Some(value) } else { None }
    }

    /// Calls `show` with the pair's contribution to its bucket's hash, unless the key has no value.
    /// `hashed` caches the pair's digest: it is used if present, and filled in if it has to be
    /// computed.
    pub(crate) fn element(&self, key: &[u8], hashed: &mut Option<Seed>, show: impl FnOnce(&Lanes)) {
        match self {
            Self::Nothing => {}
            Self::Short(value) => show(&expand(hashed.get_or_insert_with(|| seed(key, value)))),
            Self::Long(seed) => show(&expand(seed)),
        }
    }
}
