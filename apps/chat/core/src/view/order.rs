//! U17: puts a room's texts into the order in which people saw them.

use super::{MessageId, Stamp};
use outvote_sdk::PublicKey;
use std::collections::{BTreeMap, BTreeSet};

/// A text can name another that is at most this many entries away.
pub const NAME_REACH: u64 = 500;

/// An entry's position, and the messages that it names.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Link {
    /// The entry's index, or an unconfirmed message's position in the order of arrival.
    pub position: u64,
    /// The ID of the entry, which others can name only if it is a text.
    pub id: MessageId,
    is_text: bool,
    pub(super) stamp: Option<Stamp>,
}

impl Link {
    /// Reads a user's plain content. For a deleted entry, pass no content.
    #[must_use]
    pub fn new(position: u64, author: &PublicKey, content: &[u8]) -> Self {
        let is_text = matches!(content, [0, _, ..]);
        Self { position, id: MessageId::of(author, content), is_text, stamp: Stamp::read(content) }
    }
}

/// The positions of the texts with each ID.
#[derive(Clone, Debug, Default)]
pub(super) struct Positions(BTreeSet<(MessageId, u64)>);

impl Positions {
    pub(super) fn insert(&mut self, link: &Link) {
        if link.is_text {
            self.0.insert((link.id, link.position));
        }
    }

    pub(super) fn forget_below(&mut self, position: u64) {
        self.0.retain(|(_, other)| *other >= position);
    }

    /// Returns the positions of the texts with this ID that the entry at `from` can name.
    pub(super) fn near(&self, id: MessageId, from: u64) -> impl Iterator<Item = u64> + '_ {
        let range = (id, from.saturating_sub(NAME_REACH))..=(id, from.saturating_add(NAME_REACH));
        self.0.range(range).map(|(_, position)| *position)
    }
}

/// Returns the offsets of the links in the order of their display. The links must be sorted by
/// their positions.
#[must_use]
pub fn conversation_order(links: &[Link]) -> Vec<usize> {
    let mut positions = Positions::default();
    links.iter().for_each(|link| positions.insert(link));
    let named = |link: &Link| {
        let ids = link.stamp.iter().flat_map(|stamp| &stamp.after);
        ids.filter_map(|id| positions.near(*id, link.position).next()).collect()
    };
    let order = sort(links.iter().map(|link| (link.position, named(link))).collect());
    order
        .iter()
        .filter_map(|position| links.binary_search_by_key(position, |link| link.position).ok())
        .collect()
}

/// Takes each position with those that it must follow, and returns the positions in order. There is
/// no cycle, because a text's ID is a hash of the IDs that it names.
pub(super) fn sort(named: Vec<(u64, BTreeSet<u64>)>) -> Vec<u64> {
    let mut missing = BTreeMap::new();
    let mut followers = BTreeMap::<u64, Vec<u64>>::new();
    let mut order = Vec::with_capacity(named.len());
    for (position, mut names) in named {
        names.retain(|name| *name > position || missing.contains_key(name));
        if !names.is_empty() {
            missing.insert(position, names.len());
            names.into_iter().for_each(|name| followers.entry(name).or_default().push(position));
            continue;
        }
        order.push(position);
        let mut released = BTreeSet::new();
        let mut listed = Some(position);
        while let Some(position) = listed {
            for follower in followers.remove(&position).unwrap_or_default() {
                if let Some(count) = missing.remove(&follower).filter(|count| *count > 1) {
                    missing.insert(follower, count - 1);
                } else {
                    released.insert(follower);
                }
            }
            listed = released.pop_first();
            order.extend(listed);
        }
    }
    order.extend(missing.keys());
    order
}
