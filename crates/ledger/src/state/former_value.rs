//! What is remembered of values that readers may not see any more.

use crate::state::backend::Value;
use crate::state::lthash::{Lanes, Seed, expand, seed};

/// Of a longer value only the digest stays: one block may delete 65,536 values, each of a megabyte.
/// Sessions are shorter.
const LONG_BYTES: usize = 1280;

/// Enough of a key's value to know it again, and to take it out of the sum of its bucket.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum FormerValue {
    /// There is none.
    Nothing,
    Short(Value),
    /// The pair's seed.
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

    pub(crate) const fn is_there(&self) -> bool {
        !matches!(self, Self::Nothing)
    }

    /// The value, if it is kept.
    pub(crate) const fn short(&self) -> Option<&Value> {
        if let Self::Short(value) = self { Some(value) } else { None }
    }

    /// Shows what the pair adds to the sum of its bucket, where there is a value. `hashed` is its
    /// seed, if the caller has that; where it has to be made, it is left there.
    pub(crate) fn element(&self, key: &[u8], hashed: &mut Option<Seed>, show: impl FnOnce(&Lanes)) {
        match self {
            Self::Nothing => {}
            Self::Short(value) => show(&expand(hashed.get_or_insert_with(|| seed(key, value)))),
            Self::Long(seed) => show(&expand(seed)),
        }
    }
}
