//! Sessions as they are worked on: decoded once, encoded once per digest or flush, however many
//! requests they had between. Where they are few they stay decoded after a flush.

use crate::execution::session::{Session, SessionError, decode_session};
use crate::state::{Key, StateSource as _, Store, Value, layout};
use outvote_types::PublicKey;
use outvote_types::codec::encode_into;
use outvote_types::planted::{self, Bug};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry as Slot;

/// What a session takes in memory, roughly; counted with what waits for a flush.
const SESSION_BYTES: usize = 1536;
/// If there are more after a flush, all of them go.
const KEPT_MAX: usize = 256;

/// A session, and what the store has of it.
#[derive(Clone)]
pub(crate) struct CachedSession {
    pub(crate) session: Session,
    /// Where the store has it.
    place: Key,
    stored: Option<Value>,
    is_changed: bool,
}

impl CachedSession {
    /// Whether the agreed state does not know it yet.
    pub(crate) fn is_new(&self) -> bool {
        self.stored.is_none() && !self.is_changed
    }

    /// E8: it belongs into the agreed state, from which nothing ever removes a session.
    pub(crate) fn mark_changed(&mut self) {
        self.is_changed = true;
    }
}

/// The sessions since the last flush, and a few from before it.
#[derive(Default)]
pub(crate) struct SessionCache {
    sessions: BTreeMap<PublicKey, CachedSession>,
    /// How many were there after the last flush. They are few, and wait for nothing.
    kept: usize,
    /// Where sessions are encoded.
    room: Vec<u8>,
}

impl SessionCache {
    /// A session to work on, which may not exist yet.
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

    /// Where a session stands that may not exist yet.
    pub(crate) fn look(&self, store: &Store, key: &PublicKey) -> Result<Session, SessionError> {
        match self.sessions.get(key) {
            Some(found) => Ok(found.session.clone()),
            None => load(store, key).map(|found| found.session),
        }
    }

    /// Brings the store up to date.
    pub(crate) fn write_back(&mut self, store: &mut Store) {
        let is_due =
            |cached: &&mut CachedSession| cached.is_changed && !planted::is_on(Bug::SessionsNotFlushed);
        for cached in self.sessions.values_mut().filter(is_due) {
            self.room.clear();
            encode_into(&cached.session, &mut self.room);
            let value = Value::from(&self.room[..]);
            store.write_known(&cached.place, cached.stored.as_ref(), Value::clone(&value));
            cached.stored = Some(value);
            cached.is_changed = false;
        }
    }

    /// All of them are written back, and in a flush.
    pub(crate) fn on_flush(&mut self) {
        if self.sessions.len() > KEPT_MAX || planted::is_on(Bug::SessionsNotFlushed) {
            self.sessions.clear();
        }
        self.kept = self.sessions.len();
    }

    /// Forgets all of them: the store has others now.
    pub(crate) fn clear(&mut self) {
        self.sessions.clear();
        self.kept = 0;
    }

    /// Bytes in memory that wait for a flush, roughly.
    pub(crate) fn bytes(&self) -> usize {
        (self.sessions.len() - self.kept) * SESSION_BYTES
    }
}

fn load(store: &Store, key: &PublicKey) -> Result<CachedSession, SessionError> {
    let place = layout::session(key);
    let stored = store.get(&place).map_err(Some)?;
    let session = stored.as_ref().map_or_else(|| Ok(Session::new()), |bytes| decode_session(bytes))?;
    Ok(CachedSession { session, place, stored, is_changed: false })
}
