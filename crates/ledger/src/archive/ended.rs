//! Which block executed a request: the index by which what became of it is found again.
//!
//! A session's nonces follow one another (E2), so those that a commit takes along share a row, or a
//! few. With a row for each, half of what a commit inserts was this index.

use super::{ArchiveStore, PAGE_ROWS, REQUESTS, Row, decoded};
use crate::error::ExecutionError;
use crate::state::{Key, KeyMap};
use outvote_types::{Nonce, PublicKey, Sequence, encode};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt;
use std::ops::Bound;

/// Nonces that may share a row. A search looks through the rows of one such span, mostly a few.
const SPAN: u64 = 256;

/// Where requests of one session and span came to their end. Where blocks were executed anew, the
/// last time counts.
type BlockByNonce = BTreeMap<Nonce, Sequence>;

/// Requests that came to their end, by session and span.
#[derive(Default)]
pub(super) struct EndedRequests(KeyMap<BlockByNonce>);

impl fmt::Debug for EndedRequests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EndedRequests").field("spans", &self.0.len()).finish_non_exhaustive()
    }
}

impl EndedRequests {
    /// Adds one that ended in this block, which is the latest so far.
    pub(super) fn add(&mut self, session: PublicKey, nonce: Nonce, at: Sequence) {
        let make = || Ok::<_, Infallible>(BlockByNonce::new());
        let Ok(span) = self.0.find_or_make(&span_of(&session, nonce), make);
        if let Some((_, places)) = self.0.at(span) {
            places.insert(nonce, at);
        }
    }

    /// The block in which it ended.
    pub(super) fn find(&self, session: &PublicKey, nonce: Nonce) -> Option<Sequence> {
        self.0.get(&span_of(session, nonce))?.get(&nonce).copied()
    }

    /// The rows of all of them.
    pub(super) fn write(&self, changes: &mut Vec<Row>) {
        // Neighbours in the table one after another: the database finds the same page again.
        for (span, places) in self.0.iter() {
            let last = places.values().max().copied().unwrap_or_default();
            changes.push((REQUESTS, row(span, last), Some(encode(places))));
        }
    }
}

/// What the rows of one session and span begin with.
fn span_of(session: &PublicKey, nonce: Nonce) -> Key {
    Key::of(&[&session.0, &(nonce.0 / SPAN).to_be_bytes()])
}

/// A row's key. Among those of one span the latest comes first.
fn row(span: &[u8], last: Sequence) -> Vec<u8> {
    [span, &(!last.0).to_be_bytes()].concat()
}

/// The row that goes with this block, if there is one: where this request ended in it, and no later
/// one of the row did.
pub(super) fn row_until(session: &PublicKey, nonce: Nonce, last: Sequence) -> Vec<u8> {
    row(&span_of(session, nonce), last)
}

/// The block in which a request ended, as the rows say.
pub(super) fn find(
    store: &dyn ArchiveStore,
    session: &PublicKey,
    nonce: Nonce,
) -> Result<Option<Sequence>, ExecutionError> {
    let now = store.snapshot()?;
    let mut from = row_until(session, nonce, Sequence(u64::MAX));
    let end = row_until(session, nonce, Sequence(0));
    loop {
        let page = now.range(REQUESTS, Bound::Included(&from), Bound::Included(&end), PAGE_ROWS)?;
        for (_, places) in &page.rows {
            if let Some(at) = decoded::<BlockByNonce>(REQUESTS, places)?.get(&nonce) {
                return Ok(Some(*at));
            }
        }
        match page.next {
            Some(next) => from = next,
            None => return Ok(None),
        }
    }
}
