//! The lobby of a new chat. Only operations can write the state, so queries are answered as if the
//! lobby already existed until the chat's first operation stores it.

use super::{Records, Room, Staff};
use crate::formats::{Access, LOBBY};
use crate::keys;
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{WallTime, encode};

/// A key-value pair of the state.
pub(crate) type Row = (Vec<u8>, Vec<u8>);

/// G6: returns the state rows of an empty lobby.
pub(crate) fn lobby_rows(owner: Option<PublicKey>, created: WallTime) -> Vec<Row> {
    let room =
        Room { access: Access::Public, owner: owner.unwrap_or_default(), created, next_index: 0, members: 0 };
    let staff = Staff { owners: owner.into_iter().collect(), ..Staff::default() };
    vec![(keys::room(LOBBY), encode(&room)), (keys::staff(LOBBY), encode(&staff))]
}

impl Records<'_> {
    /// Returns the lobby's virtual rows until the chat's first operation stores them, and no rows
    /// afterwards.
    pub(crate) fn unwritten_rows(&self) -> Vec<Row> {
        let is_unwritten = self.initial_rules() > 1 && self.stored_rules() == Ok(None);
        if is_unwritten { lobby_rows(None, WallTime(0)) } else { Vec::new() }
    }

    /// Returns the value for a key, falling back to the lobby's virtual rows.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        match self.0.get(key) {
            None if key.ends_with(LOBBY.as_bytes()) => {
                self.unwritten_rows().into_iter().find(|(row, _)| row == key).map(|(_, value)| value)
            }
            stored => stored,
        }
    }
}
