//! How a new chat begins: with the rules that its committee names, and with a lobby.
//!
//! Only operations write the state. So the first one writes down rules and lobby, and until then
//! questions are answered as if the lobby stood there.

use super::{LOBBY, Outcome, Rules, migration};
use crate::keys;
use crate::operation::Access;
use crate::records::{Room, Staff};
use crate::store::{Records, Writer};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime, encode};

/// A key and its value.
type Row = (Vec<u8>, Vec<u8>);

/// G1: the rules that hold. The chat's first operation writes them down, so that a snapshot takes
/// them along.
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

/// G6: the rows of a lobby that nobody is in yet.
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

    /// The lobby's rows, as long as the chat's first operation has not written them.
    pub(crate) fn unwritten_rows(&self) -> Vec<Row> {
        let is_unwritten = self.initial_rules() > 1 && self.stored_rules() == Ok(None);
        if is_unwritten { lobby_rows(None, WallTime(0)) } else { Vec::new() }
    }

    /// The value under a key, also of an unwritten row.
    pub(crate) fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        match self.0.get(key) {
            None if key.ends_with(LOBBY.as_bytes()) => {
                self.unwritten_rows().into_iter().find(|(row, _)| row == key).map(|(_, value)| value)
            }
            stored => stored,
        }
    }
}
