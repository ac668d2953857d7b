//! The index from a request to the block that contains its final result.
//!
//! A session's nonces are consecutive (E2), so its requests within one commit share one or a few
//! rows. One row per request would make this index half of everything that a commit inserts.

use super::{ArchiveStore, PAGE_ROWS, REQUESTS, Row, decoded};
use crate::error::ExecutionError;
use crate::state::{Key, KeyMap};
use outvote_types::{Nonce, PublicKey, Sequence, encode};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fmt;
use std::ops::Bound;

/// The size of a span: a range of nonces that may share a row. A lookup scans the rows of one span,
/// which are usually few.
const SPAN: u64 = 256;

/// Maps the nonces of one session and span to the blocks with their final results. If blocks were
/// re-executed, the latest execution wins.
type BlockByNonce = BTreeMap<Nonce, Sequence>;

/// Finished requests, grouped by session and nonce span.
#[derive(Default)]
pub(super) struct FinishedRequests(KeyMap<BlockByNonce>);

impl fmt::Debug for FinishedRequests {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EndedRequests").field("spans", &self.0.len()).finish_non_exhaustive()
    }
}

impl FinishedRequests {
    /// Records that a request finished in block `at`, which must be the latest block so far.
    pub(super) fn add(&mut self, session: PublicKey, nonce: Nonce, at: Sequence) {
        let make = || Ok::<_, Infallible>(BlockByNonce::new());
        let Ok(span) = self.0.find_or_make(&span_of(&session, nonce), make);
        if let Some((_, places)) = self.0.at(span) {
            places.insert(nonce, at);
        }
    }

    /// Returns the block in which the request finished.
    pub(super) fn find(&self, session: &PublicKey, nonce: Nonce) -> Option<Sequence> {
        self.0.get(&span_of(session, nonce))?.get(&nonce).copied()
    }

    /// Appends the index rows for all recorded requests to `changes`.
    pub(super) fn write(&self, changes: &mut Vec<Row>) {
        // Write in key order, so that consecutive rows hit the same database page.
        for (span, places) in self.0.iter() {
            let last = places.values().max().copied().unwrap_or_default();
            changes.push((REQUESTS, row(span, last), Some(encode(places))));
        }
    }
}

/// Returns the key prefix shared by the rows of one session and span.
fn span_of(session: &PublicKey, nonce: Nonce) -> Key {
    Key::of(&[&session.0, &(nonce.0 / SPAN).to_be_bytes()])
}

/// Returns a row's key. The sequence number is inverted so that the newest row of a span sorts
/// first.
fn row(span: &[u8], last: Sequence) -> Vec<u8> {
    [span, &(!last.0).to_be_bytes()].concat()
}

/// Returns the key of the row in this request's span whose latest block is `last`. If such a row
/// exists, it is deleted together with that block.
pub(super) fn row_until(session: &PublicKey, nonce: Nonce, last: Sequence) -> Vec<u8> {
    row(&span_of(session, nonce), last)
}

/// Looks up in the database the block in which a request finished.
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
