//! A map in the order of its keys, in which what is written often is found without a walk.

use crate::state::key::Key;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;
use std::ops::Bound;

/// Notes for each value at least. With fewer of them more keys would find their places full.
const NOTES_PER_VALUE: usize = 2;
/// Notes in a place: half a line of memory.
const NOTES: usize = 4;

/// Where a value lies, and by what its key is told from most others without a look at it, which is
/// in cold memory.
#[derive(Clone, Copy, Default)]
struct Note {
    mark: u32,
    at: u32,
}

/// Values by key. Among some thousands a walk down the tree goes through cold memory at each step,
/// which took longer than all else that a write does. So each key names a place, where it is noted
/// where its value lies.
///
/// The note says where to look, and the key that lies there whether it was right: it may say
/// anything. Whoever finds keys that share a place has some of them looked for in the tree, and no
/// more.
#[derive(Clone)]
pub(crate) struct KeyMap<T> {
    /// Keys with their values, as they came.
    values: Vec<(Key, T)>,
    /// Where each of them lies.
    order: BTreeMap<Key, usize>,
    /// A power of two, or none.
    places: Vec<[Note; NOTES]>,
}

impl<T> Default for KeyMap<T> {
    fn default() -> Self {
        Self { values: Vec::new(), order: BTreeMap::new(), places: Vec::new() }
    }
}

impl<T> KeyMap<T> {
    pub(crate) const fn len(&self) -> usize {
        self.values.len()
    }

    pub(crate) fn get(&self, key: &Key) -> Option<&T> {
        let at = self.near(key).or_else(|| self.order.get(key).copied())?;
        self.values.get(at).map(|(_, value)| value)
    }

    /// The value that lies there, with its key.
    pub(crate) fn at(&mut self, at: usize) -> Option<(&Key, &mut T)> {
        self.values.get_mut(at).map(|(key, value)| (&*key, value))
    }

    /// Where the value under `key` lies, until others are [dropped](Self::retain). If there is
    /// none, it is made.
    pub(crate) fn find_or_make<E>(
        &mut self,
        key: &Key,
        make: impl FnOnce() -> Result<T, E>,
    ) -> Result<usize, E> {
        self.near(key).map_or_else(|| self.walk(key, make), Ok)
    }

    /// Those from `from` up to `to`, or to the end, in order.
    pub(crate) fn range(&self, from: &Key, to: Option<&Key>) -> impl Iterator<Item = (&Key, &T)> {
        let upper = to.map_or(Bound::Unbounded, Bound::Excluded);
        let found = self.order.range((Bound::Included(from), upper));
        found.filter_map(move |(_, at)| self.values.get(*at)).map(|(key, value)| (key, value))
    }

    /// All of them, in order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&Key, &T)> {
        self.order.values().filter_map(|at| self.values.get(*at)).map(|(key, value)| (key, value))
    }

    /// Shows all of them, in order.
    pub(crate) fn for_each(&mut self, mut look: impl FnMut(&Key, &mut T)) {
        for at in self.order.values() {
            if let Some((key, value)) = self.values.get_mut(*at) {
                look(key, value);
            }
        }
    }

    /// Drops all others. What is left lies elsewhere then: by where each lay, this says where.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(&T) -> bool) -> Vec<usize> {
        let mut kept = 0;
        let lies_at = |(_, value): &(Key, T)| {
            let at = kept;
            kept += usize::from(is_kept(value));
            at
        };
        let moved = self.values.iter().map(lies_at).collect();
        self.values.retain(|(_, value)| is_kept(value));
        self.values.shrink_to_fit();
        self.order = self.values.iter().zip(0..).map(|((key, _), at)| (key.clone(), at)).collect();
        self.note_all();
        moved
    }

    /// Where the value of this key lies, if a note says so.
    fn near(&self, key: &Key) -> Option<usize> {
        let (place, mark) = place(key, self.places.len());
        let notes = self.places.get(place)?.iter().filter(|note| note.mark == mark);
        let mut noted = notes.map(|note| note.at as usize);
        noted.find(|at| self.values.get(*at).is_some_and(|(there, _)| there == key))
    }

    /// Looks for a value in the tree, makes it if there is none, and notes where it lies.
    fn walk<E>(&mut self, key: &Key, make: impl FnOnce() -> Result<T, E>) -> Result<usize, E> {
        let at = match self.order.entry(key.clone()) {
            Slot::Occupied(slot) => *slot.get(),
            Slot::Vacant(slot) => {
                self.values.push((key.clone(), make()?));
                *slot.insert(self.values.len() - 1)
            }
        };
        if self.places.len() * NOTES < self.values.len() * NOTES_PER_VALUE {
            self.note_all();
        } else {
            note(&mut self.places, key, at);
        }
        Ok(at)
    }

    /// Notes anew where everything lies, in as many places as it takes.
    fn note_all(&mut self) {
        let places = (self.values.len() * NOTES_PER_VALUE).div_ceil(NOTES).next_power_of_two();
        self.places = vec![[Note::default(); NOTES]; places];
        for ((key, _), at) in self.values.iter().zip(0..) {
            note(&mut self.places, key, at);
        }
    }
}

/// The place of a key among so many, and its mark there.
fn place(key: &Key, places: usize) -> (usize, u32) {
    let mixed = key.mixed();
    (mixed as usize & places.wrapping_sub(1), (mixed >> 32) as u32)
}

fn note(places: &mut [[Note; NOTES]], key: &Key, at: usize) {
    let (place, mark) = place(key, places.len());
    if let Some((notes, at)) = places.get_mut(place).zip(u32::try_from(at).ok()) {
        // What was noted first gives way.
        notes.rotate_right(1);
        notes[0] = Note { mark, at };
    }
}
