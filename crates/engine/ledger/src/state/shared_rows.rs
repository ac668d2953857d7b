//! An ordered map of recent writes that is cheap to clone, because clones share unchanged parts.

use crate::state::backend::{Row, Value};
use crate::state::key::Key;
use std::sync::Arc;

/// A chunk with more rows is split in half.
const CHUNK_ROWS_MAX: usize = 128;

/// Sorted rows in chunks, none of which is empty. A write copies its chunk if a clone shares it.
#[derive(Clone, Default)]
pub(super) struct SharedRows(Arc<Vec<Arc<Vec<Row>>>>);

impl SharedRows {
    /// Returns the index of the chunk in which `key` belongs, which is 0 if there are none.
    fn chunk_of(&self, key: &Key) -> usize {
        self.0.partition_point(|chunk| chunk[0].0 <= *key).saturating_sub(1)
    }

    /// Sets the value of a key. `None` records its deletion.
    pub(super) fn set(&mut self, key: &Key, value: Option<Value>) {
        let index = self.chunk_of(key);
        let chunks = Arc::make_mut(&mut self.0);
        if chunks.is_empty() {
            chunks.push(Arc::default());
        }
        let chunk = Arc::make_mut(&mut chunks[index]);
        match chunk.binary_search_by(|(other, _)| other.cmp(key)) {
            Ok(at) => chunk[at].1 = value,
            Err(at) => chunk.insert(at, (key.clone(), value)),
        }
        if chunk.len() > CHUNK_ROWS_MAX {
            let upper = chunk.split_off(CHUNK_ROWS_MAX / 2);
            chunk.shrink_to_fit();
            chunks.insert(index + 1, Arc::new(upper));
        }
    }

    pub(super) fn get(&self, key: &Key) -> Option<&Row> {
        let chunk = self.0.get(self.chunk_of(key))?;
        chunk.get(chunk.binary_search_by(|(other, _)| other.cmp(key)).ok()?)
    }

    /// Returns the rows with `from <= key < to`, in key order.
    pub(super) fn range(&self, from: &Key, to: &Key) -> impl DoubleEndedIterator<Item = &Row> {
        let chunks = self.0.get(self.chunk_of(from)..=self.chunk_of(to)).unwrap_or_default();
        chunks.iter().flat_map(move |chunk| {
            let [start, end] = [from, to].map(|bound| chunk.partition_point(|(key, _)| key < bound));
            chunk.get(start..end).unwrap_or_default()
        })
    }
}
