//! Finds the watches that a write may affect, in a time that does not depend on the other watches.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Included, Unbounded};

/// For each key prefix, the watches whose queries have read a key that starts with it.
#[derive(Debug, Default)]
pub(super) struct WatchIndex<W>(BTreeMap<Vec<u8>, BTreeSet<W>>);

impl<W: Copy + Ord> WatchIndex<W> {
    pub(super) fn insert(&mut self, prefix: &[u8], watch: W) {
        self.0.entry(prefix.to_vec()).or_default().insert(watch);
    }

    pub(super) fn remove(&mut self, prefix: &[u8], watch: W) {
        if self.0.get_mut(prefix).is_some_and(|watches| watches.remove(&watch) && watches.is_empty()) {
            self.0.remove(prefix);
        }
    }

    /// Returns the watches that are listed under any prefix of `key`.
    pub(super) fn matching(&self, mut key: &[u8]) -> Vec<W> {
        let mut found = Vec::new();
        // Every remaining prefix of `key` is also a prefix of the nearest entry below it, so each
        // step shortens the key.
        while let Some((below, watches)) = self.0.range::<[u8], _>((Unbounded, Included(key))).next_back() {
            let shared = key.iter().zip(below).take_while(|(ours, theirs)| ours == theirs).count();
            if shared < below.len() {
                key = &key[..shared];
                continue;
            }
            found.extend(watches);
            let Some(shorter) = shared.checked_sub(1) else { break };
            key = &key[..shorter];
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::WatchIndex;

    #[test]
    fn the_index_finds_exactly_the_prefixes_of_a_key() {
        let words = (0..4).flat_map(|length| (0..3u8.pow(length)).map(move |number| (length, number)));
        let words: Vec<Vec<u8>> = words
            .map(|(length, number)| (0..length).map(|place| number / 3u8.pow(place) % 3).collect())
            .collect();
        for step in 1..5 {
            let mut index = WatchIndex::default();
            words.iter().enumerate().for_each(|(watch, word)| index.insert(word, watch));
            words
                .iter()
                .enumerate()
                .filter(|(watch, _)| watch % step > 0)
                .for_each(|(watch, word)| index.remove(word, watch));
            for key in &words {
                let expected = (0..words.len())
                    .rev()
                    .filter(|watch| watch % step == 0 && key.starts_with(&words[*watch]));
                assert_eq!(index.matching(key), expected.collect::<Vec<_>>());
            }
        }
    }
}
