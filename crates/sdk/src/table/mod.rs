//! Typed, ordered tables in the replicated state. Start with [`Table`].

mod bounds;
mod changes;
mod checks;
mod iter;
mod key;
mod list;
mod upgrades;

pub use bounds::{KeyPrefix, KeyRange};
pub use changes::Changes;
pub(crate) use checks::Checks;
pub use iter::Iter;
pub use key::{AsKey, Key};
pub use list::{KeyShape, TableList};

use crate::codec::{Codec, with_scratch};
use outvote_application::rules::format_key;
use outvote_application::{StateReader, StateWriter};
use std::fmt;
use std::marker::PhantomData;
use std::ops::Bound;
use upgrades::{Former, MAX_UPGRADES};

/// Read access to the state. A function that takes `&impl ReadState` can be called from both
/// `apply` and `query`.
pub trait ReadState {
    /// Returns a read-only view of the state.
    fn as_reader(&self) -> StateReader<'_>;

    /// Returns the active [rules version](crate::StateMachine::RULES), which is the same on every
    /// replica. It is always 1 in `init`, whose writes must never change.
    fn rules(&self) -> u16 {
        crate::rules::active(&self.as_reader())
    }
}

impl ReadState for StateReader<'_> {
    fn as_reader(&self) -> StateReader<'_> {
        *self
    }
}

impl ReadState for StateWriter<'_> {
    fn as_reader(&self) -> StateReader<'_> {
        self.reader()
    }
}

/// A named, ordered map from keys of type `K` to values of type `V` in the replicated state.
///
/// A `Table` holds no data. Declare it as a constant, and pass the state to each method:
///
/// ```
/// use outvote_sdk::prelude::*;
///
/// const MESSAGES: Table<(String, u64), String> = Table::new("messages");
///
/// fn post(state: &mut StateWriter<'_>, room: &str, text: String) {
///     let last = MESSAGES.prefix(state, room).next_back();
///     let index = last.map_or(0, |((_, index), _)| index + 1);
///     MESSAGES.insert(state, &(room, index), &text);
/// }
/// ```
///
/// Entries are sorted by key, and tuples by their first component, then their second, and so on.
/// See [`Key`] for the key types. Values may be of any serde type, and [`codec`](crate::codec)
/// lists the changes to that type that keep old data readable. For a single value, use `()` as the
/// key. Make a table [`tracked`](Self::tracked) if apps keep a copy of it.
///
/// # Failures
///
/// The methods return no errors. Instead, every replica rejects the whole command and rolls back
/// its writes, with one of these codes:
///
/// | Code | Cause |
/// | --- | --- |
/// | `key-too-long` | The table's name and the encoded key exceed 1022 bytes together |
/// | `value-too-long` | An encoded value exceeds 1 MiB |
/// | `too-much-written` | One command writes more than 16 MiB |
/// | `unwritable-table` | A value cannot be encoded or, [in tests](crate::codec), read back |
/// | `unlisted-table` | In tests, [`tables`](crate::StateMachine::tables) does not list the table |
/// | `unreadable-table` | A stored key or value does not match the table's types |
///
/// Your code keeps running after such a failure, but further writes may be ignored and iterators
/// may end early. If it keeps using the state, the replica soon stops it by unwinding, so a loop
/// such as "remove entries until none is left" always ends.
///
/// That happens after 256 further uses of the state. The replica then reports the first failure,
/// and hides the command's content from other clients.
///
/// # Layout
///
/// An entry is stored under the table's name, a zero byte and the encoded key. Renaming a table
/// therefore hides its data, and two tables with the same name share their data.
pub struct Table<K, V> {
    name: &'static str,
    former: [Option<Former<V>>; MAX_UPGRADES],
    is_tracked: bool,
    types: PhantomData<fn() -> (K, V)>,
}

impl<K: Key, V: Codec> Table<K, V> {
    /// Declares a table. The name must be unique within the application.
    ///
    /// # Panics
    /// Panics if `name` contains a zero byte. In a constant, that is a compile error.
    #[must_use]
    pub const fn new(name: &'static str) -> Self {
        let mut index = 0;
        while index < name.len() {
            assert!(name.as_bytes()[index] != 0, "a table's name must not contain a zero byte");
            index += 1;
        }
        Self { name, former: [None; MAX_UPGRADES], is_tracked: false, types: PhantomData }
    }

    /// Returns the table's name.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        self.name
    }

    /// Returns the value for `key`, if there is one.
    #[must_use]
    pub fn get(&self, state: &impl ReadState, key: &(impl AsKey<K> + ?Sized)) -> Option<V> {
        let state = self.checked(state);
        self.with_key(key, |key| self.decode_value(state, key, &state.get(key)?))
    }

    /// Returns true if the table has a value for `key`.
    #[must_use]
    pub fn contains_key(&self, state: &impl ReadState, key: &(impl AsKey<K> + ?Sized)) -> bool {
        self.with_key(key, |key| self.checked(state).get(key).is_some())
    }

    /// Stores `value` under `key`, replacing any previous value.
    pub fn insert(&self, state: &mut StateWriter<'_>, key: &(impl AsKey<K> + ?Sized), value: &V) {
        self.with_key(key, |bytes| {
            let key_length = bytes.len();
            let version = self.active_format(self.checked(state));
            let written = if let Some(format) = self.former_format(version) {
                (format.write)(value, bytes)
            } else {
                let written = value.write_bytes(bytes);
                checks::check_readable::<V>(
                    state.reader(),
                    self.name,
                    written.as_ref().map(|()| &bytes[key_length..]),
                );
                written
            };
            if version > 1 {
                state.put(&format_key(self.name, &bytes[..key_length]), &version.to_le_bytes());
            }
            match written {
                Ok(()) => state.put(&bytes[..key_length], &bytes[key_length..]),
                Err(error) => {
                    // This text is replicated and must never change.
                    let name = self.name;
                    let reason = error.replicated_reason();
                    let message = format!("a value cannot be stored in table `{name}`, because {reason}");
                    state.reader().reject("unwritable-table", &message);
                }
            }
            if self.is_tracked {
                self.record(state, bytes[..key_length].to_vec());
            }
        });
    }

    /// Removes the entry for `key`. Does nothing if there is none.
    pub fn remove(&self, state: &mut StateWriter<'_>, key: &(impl AsKey<K> + ?Sized)) {
        self.with_key(key, |key| {
            if self.is_tracked && state.get(key).is_some() {
                self.record(state, key.clone());
            }
            state.delete(key);
            if self.active_format(self.checked(state)) > 1 {
                state.delete(&format_key(self.name, key));
            }
        });
    }

    /// Iterates over all entries.
    pub fn iter<'a>(&self, state: &'a impl ReadState) -> Iter<'a, K, V> {
        self.starting_with(self.checked(state), self.start())
    }

    /// Iterates over the entries whose keys are in `range`, such as `(room, 100)..(room, 200)`.
    pub fn range<'a>(&self, state: &'a impl ReadState, range: impl KeyRange<K>) -> Iter<'a, K, V> {
        let at = |key| self.with_key(key, |key| key.clone());
        let above = |key| self.with_key(key, |key| [key, &[0][..]].concat());
        let (lower, upper) = range.ends();
        let from = match lower {
            Bound::Included(key) => at(key),
            Bound::Excluded(key) => above(key),
            Bound::Unbounded => self.start(),
        };
        let to = match upper {
            Bound::Included(key) => above(key),
            Bound::Excluded(key) => at(key),
            Bound::Unbounded => prefix_end(&self.start()),
        };
        Iter::new(*self, self.checked(state), from, to)
    }

    /// Iterates over the entries whose keys start with `prefix`.
    ///
    /// For a tuple key, the prefix is one or more whole components, so the prefix `"ab"` matches
    /// `("ab", 1)` but not `("abc", 1)`. For a `String` or `Vec<u8>` key, it works like
    /// `starts_with`.
    pub fn prefix<'a, Shape>(
        &self,
        state: &'a impl ReadState,
        prefix: &(impl KeyPrefix<K, Shape> + ?Sized),
    ) -> Iter<'a, K, V> {
        let mut from = self.start();
        prefix.write_prefix(&mut from);
        self.starting_with(self.checked(state), from)
    }

    /// Returns the state's reader. Every method that uses the state must call this.
    fn checked<'a>(&self, state: &'a impl ReadState) -> StateReader<'a> {
        let state = state.as_reader();
        checks::check_listed(state, self.name);
        state
    }

    fn starting_with<'a>(&self, state: StateReader<'a>, prefix: Vec<u8>) -> Iter<'a, K, V> {
        let end = prefix_end(&prefix);
        Iter::new(*self, state, prefix, end)
    }

    /// Returns the bytes with which all of this table's state keys start.
    fn start(&self) -> Vec<u8> {
        [self.name.as_bytes(), &[0]].concat()
    }

    /// Calls `work` with a temporary buffer that holds the state key for `key`.
    fn with_key<T>(&self, key: &(impl AsKey<K> + ?Sized), work: impl FnOnce(&mut Vec<u8>) -> T) -> T {
        with_scratch(|bytes| {
            bytes.extend_from_slice(self.name.as_bytes());
            bytes.push(0);
            key.write_key(bytes);
            work(bytes)
        })
    }

    fn decode_key(&self, state: StateReader<'_>, state_key: &[u8]) -> Option<K> {
        let mut bytes = state_key.get(self.name.len() + 1..)?;
        let key = K::read_key(&mut bytes).filter(|_| bytes.is_empty());
        if key.is_none() {
            self.reject_unreadable(state, "key", "it does not match its declared type");
        }
        key
    }

    fn decode_value(&self, state: StateReader<'_>, key: &[u8], bytes: &[u8]) -> Option<V> {
        self.read_value(state, key, bytes)
            .map_err(|error| self.reject_unreadable(state, "value", error.replicated_reason()))
            .ok()
    }

    fn reject_unreadable(&self, state: StateReader<'_>, part: &str, reason: &str) {
        // This text is replicated and must never change.
        let message = format!("a {part} in table `{}` cannot be read, because {reason}", self.name);
        state.reject("unreadable-table", &message);
    }
}

/// Returns the smallest key above all keys that start with `prefix`. Such a key exists, because
/// every prefix contains the zero byte after the table's name.
fn prefix_end(prefix: &[u8]) -> Vec<u8> {
    let last = prefix.iter().rposition(|byte| *byte < u8::MAX).unwrap_or(0);
    [&prefix[..last], &[prefix[last] + 1]].concat()
}

impl<K, V> Clone for Table<K, V> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<K, V> Copy for Table<K, V> {}

impl<K, V> fmt::Debug for Table<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Table").field(&self.name).finish()
    }
}
