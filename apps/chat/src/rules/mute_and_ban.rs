//! Muting and banning a person for a time. `rights` says who may, and carries both out.

use super::{Result, Rules, invitations};
use crate::answer::ChatAnswer;
use crate::content::Change;
use crate::keys;
use crate::operation::Restriction;
use crate::refusal::Refusal;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime};

/// G27, G29: each holds until its time. A ban also removes.
pub(super) fn apply(
    context: &Context,
    rules: Rules,
    typed: &str,
    person: PublicKey,
    (what, until): (Restriction, WallTime),
    state: &mut Writer<'_, '_>,
) -> Result {
    let mut room = state.read().load_room(typed)?;
    room.check_outranks(context, &person)?;
    state.read().identity(&person)?.ok_or(Refusal::NoSuchKey(person))?;
    // What is over already lifts it.
    let until = if until > context.time { until } else { WallTime(0) };
    let mut limits = state.read().limits(&room.name, &person)?;
    let change = match what {
        Restriction::Mute => {
            limits.muted_until = until;
            Change::Muted
        }
        Restriction::Ban => {
            limits.banned_until = until;
            Change::Banned
        }
    };
    state.save(&keys::limits(&room.name, &person), &limits);
    let is_banned = what == Restriction::Ban && until.0 > 0;
    if is_banned && state.read().member(&room.name, &person)?.is_some() {
        room.put_out(&person, state)?;
    }
    if is_banned && rules.has_links() {
        // G23: as after a removal. Under a new name the person would come back by a link.
        invitations::end(&room.name, |_| true, state)?;
    }
    room.note(context, person, (change, until), state)?;
    Ok(ChatAnswer::Restricted { room: room.name, person, what, until_us: until.0 })
}
