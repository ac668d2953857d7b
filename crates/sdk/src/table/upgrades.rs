//! Tables whose value type has changed. An entry keeps its format until it is written again.

use crate::codec::{Codec, CodecError};
use crate::schema::Probe;
use crate::table::{Key, ReadState as _, Table};
use outvote_application::StateReader;
use outvote_application::rules::{format_key, version_at};

/// The most earlier types that a table can have. A constant cannot allocate a list.
pub(super) const MAX_UPGRADES: usize = 8;

/// The rules version that replaced an earlier type, and the conversions of that type.
pub(super) type Former<V> = (u16, fn() -> Format<V>);

/// Reads and writes a `V` as one of its table's types.
pub(super) struct Format<V> {
    read: fn(&[u8]) -> Result<V, CodecError>,
    pub(super) write: fn(&V, &mut Vec<u8>) -> Result<(), CodecError>,
    pub(super) probe: Option<Probe>,
}

fn format_of<V: From<Old>, Old: Codec + for<'a> From<&'a V>>() -> Format<V> {
    Format {
        read: |bytes| Old::from_bytes(bytes).map(V::from),
        write: |value, bytes| Old::from(value).write_bytes(bytes),
        probe: Old::shape_probe(),
    }
}

impl<K: Key, V: Codec> Table<K, V> {
    /// Declares that the values had the type `Old` before the
    /// [rules version](crate::StateMachine::RULES) `version`, as in
    /// `Table::new("notes").upgrades::<OldNote>(2)`. Call it once for each change, oldest first.
    ///
    /// Your code sees only `V`. Until `version` is active, the table converts values to `Old` and
    /// stores them exactly as the older program does. Old entries are converted whenever they are
    /// read, so the switch takes no time, and the program must keep `Old` forever. Each entry of a
    /// newer type takes a second key in the state, which records that type.
    ///
    /// # Panics
    /// Panics unless the versions ascend from at least 2, or after eight upgrades. In a constant,
    /// that is a compile error.
    #[must_use]
    pub const fn upgrades<Old>(mut self, version: u16) -> Self
    where
        V: From<Old>,
        Old: Codec + for<'a> From<&'a V>,
    {
        assert!(self.former[MAX_UPGRADES - 1].is_none(), "a table can have at most eight upgrades");
        let mut index = 0;
        let mut previous = 1;
        while let Some((until, _)) = self.former[index] {
            index = index + 1;
            previous = until;
        }
        assert!(version > previous, "the versions of a table's upgrades must ascend from at least 2");
        self.former[index] = Some((version, format_of::<V, Old>));
        self
    }

    /// Returns the rules version that introduced the type which the active rules write.
    pub(super) fn active_format(&self, state: StateReader<'_>) -> u16 {
        if self.former[0].is_none() {
            return 1;
        }
        let rules = state.rules();
        self.former.iter().flatten().map(|(until, _)| *until).rfind(|until| *until <= rules).unwrap_or(1)
    }

    /// Returns the earlier type that a rules version writes, or `None` if it writes `V`.
    pub(super) fn former_format(&self, version: u16) -> Option<Format<V>> {
        self.former
            .iter()
            .map_while(|former| *former)
            .find(|(until, _)| version < *until)
            .map(|(_, format)| format())
    }

    /// Decodes the value of the entry at the state key `key`.
    pub(super) fn read_value(
        &self,
        state: StateReader<'_>,
        key: &[u8],
        bytes: &[u8],
    ) -> Result<V, CodecError> {
        if self.former[0].is_none() {
            return V::from_bytes(bytes);
        }
        let version = version_at(&state, &format_key(self.name, key)).unwrap_or(1);
        self.former_format(version).map_or_else(|| V::from_bytes(bytes), |format| (format.read)(bytes))
    }
}
