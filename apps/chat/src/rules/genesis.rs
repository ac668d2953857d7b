//! Initialises a new chat with the rules version from its committee file, and with a lobby.
//!
//! Only operations can write the state, so the chat's first operation stores the rules version and
//! the lobby. Until then, queries are answered as if the lobby already existed.

use super::{LOBBY, Outcome, Rules, migration};
use crate::keys;
use crate::operation::Access;
use crate::records::{Room, Staff};
use crate::store::{Records, Writer};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime, encode};

/// A key-value pair of the state.
type Row = (Vec<u8>, Vec<u8>);

/// G1: returns the current rules version. The chat's first operation stores the version in the
/// state, so that snapshots include it.
pub(super) fn begin(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<Rules> {
    if let Some(rules) = state.read().stored_rules()? {
        return Ok(rules);
    }
    let rules = Rules { version: state.read().initial_rules(), since: context.time };
    if !rules.are_first() {
        state.save(&keys::rules(), &rules);
        (2..=rules.version).try_for_each(|version| migration::prepare(version, context, state))?;
    }
    Ok(rules)
}

/// G6: returns the state rows of an empty lobby.
pub(super) fn lobby_rows(owner: Option<PublicKey>, created: WallTime) -> Vec<Row> {
    let room =
        Room { access: Access::Public, owner: owner.unwrap_or_default(), created, next_index: 0, members: 0 };
    let staff = Staff { owners: owner.into_iter().collect(), ..Staff::default() };
    vec![(keys::room(LOBBY), encode(&room)), (keys::staff(LOBBY), encode(&staff))]
}

impl Records<'_> {
    pub(super) fn initial_rules(&self) -> u16 {
        self.0.members().map_or(1, |members| members.committee.initial_rules())
    }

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
