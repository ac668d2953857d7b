//! A write-back cache of decoded sessions. A session is decoded once, and encoded once per state
//! digest or flush, however many requests it has in between. If the cache is small, it survives a
//! flush.

use crate::execution::session::{Session, SessionError, decode_session};
use crate::state::{Key, StateSource as _, Store, Value, layout};
use outvote_types::PublicKey;
use outvote_types::codec::encode_into;
use outvote_types::injected_bugs::{self, Bug};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;

/// The approximate memory used by a cached session without its result leaves. Both count towards
/// the unflushed bytes.
const SESSION_BYTES: usize = 1536;
/// The cache is cleared after a flush if it has more than this many sessions.
const KEPT_MAX: usize = 256;

/// A decoded session and its last stored encoding.
#[derive(Clone)]
pub(crate) struct CachedSession {
    pub(crate) session: Session,
    /// The session's key in the store.
    place: Key,
    stored: Option<Value>,
    is_changed: bool,
}

impl CachedSession {
    /// Returns true if the session does not exist in the replicated state yet.
    pub(crate) fn is_new(&self) -> bool {
        self.stored.is_none() && !self.is_changed
    }

    /// E8: marks the session for writing to the replicated state, from which sessions are never
    /// removed.
    pub(crate) fn mark_changed(&mut self) {
        self.is_changed = true;
    }
}

/// The sessions used since the last flush, and a few from before it.
#[derive(Default)]
pub(crate) struct SessionCache {
    sessions: BTreeMap<PublicKey, CachedSession>,
    /// The number of sessions kept at the last flush. They do not count as unflushed.
    kept: usize,
    /// The growth of the sessions' result leaves since the last flush, in bytes.
    leaf_bytes: usize,
    /// A reusable buffer for encoding sessions.
    room: Vec<u8>,
}

impl SessionCache {
    /// Returns the session for modification, loading it if necessary. An unknown key gets a new
    /// session.
    pub(crate) fn open(
        &mut self,
        store: &Store,
        key: &PublicKey,
    ) -> Result<&mut CachedSession, SessionError> {
        match self.sessions.entry(*key) {
            Slot::Occupied(slot) => Ok(slot.into_mut()),
            Slot::Vacant(slot) => Ok(slot.insert(load(store, key)?)),
        }
    }

    /// Records that a session's result leaves took `before` bytes, and now take `after`.
    pub(crate) const fn replace_leaves(&mut self, before: usize, after: usize) {
        self.leaf_bytes = (self.leaf_bytes + after).saturating_sub(before);
    }

    /// Returns a copy of the session without caching it. An unknown key gets a new session.
    pub(crate) fn peek(&self, store: &Store, key: &PublicKey) -> Result<Session, SessionError> {
        match self.sessions.get(key) {
            Some(found) => Ok(found.session.clone()),
            None => load(store, key).map(|found| found.session),
        }
    }

    /// Writes all changed sessions to the store.
    pub(crate) fn write_back(&mut self, store: &mut Store) {
        let is_due =
            |cached: &&mut CachedSession| cached.is_changed && !injected_bugs::is_on(Bug::SessionsNotFlushed);
        for cached in self.sessions.values_mut().filter(is_due) {
            self.room.clear();
            encode_into(&cached.session, &mut self.room);
            let value = Value::from(&self.room[..]);
            store.write_known(&cached.place, cached.stored.as_ref(), Value::clone(&value));
            cached.stored = Some(value);
            cached.is_changed = false;
        }
    }

    /// Evicts the sessions if there are many. Called once all of them are written back and included
    /// in a flush.
    pub(crate) fn on_flush(&mut self) {
        if self.sessions.len() > KEPT_MAX || injected_bugs::is_on(Bug::SessionsNotFlushed) {
            self.sessions.clear();
        }
        self.kept = self.sessions.len();
        self.leaf_bytes = 0;
    }

    /// Discards all cached sessions, because the store's contents have been replaced.
    pub(crate) fn clear(&mut self) {
        self.sessions.clear();
        self.kept = 0;
        self.leaf_bytes = 0;
    }

    /// Returns the approximate memory used by sessions loaded since the last flush.
    pub(crate) fn bytes(&self) -> usize {
        (self.sessions.len() - self.kept) * SESSION_BYTES + self.leaf_bytes
    }
}

fn load(store: &Store, key: &PublicKey) -> Result<CachedSession, SessionError> {
    let place = layout::session(key);
    let stored = store.get(&place).map_err(Some)?;
    let session = stored.as_ref().map_or_else(|| Ok(Session::new()), |bytes| decode_session(bytes))?;
    Ok(CachedSession { session, place, stored, is_changed: false })
}
