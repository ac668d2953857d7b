//! Who acts in the chat, and when each person last did.

use super::{DAY_US, Outcome};
use crate::keys;
use crate::refusal::Refusal;
use crate::store::{Records, Writer};
use outvote_ledger::Context;
use outvote_types::{PublicKey, WallTime};

/// The chat's own time is written down when it is older than this.
const TIME_STEP_US: u64 = 60 * 1_000_000;

/// G5: the author has a name, and was here today.
pub(super) fn check_in(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    state.read().identity(&context.author)?.ok_or(Refusal::NotRegistered)?;
    note(context, state)
}

/// Notes that time has passed, and that the author is here.
pub(super) fn note(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if context.time.0 >= state.read().time()?.0.saturating_add(TIME_STEP_US) {
        state.save(&keys::time(), &context.time);
    }
    let key = keys::seen(&context.author);
    let day = context.time.0 / DAY_US;
    if state.read().load::<u64>(&key)? != Some(day) {
        state.save(&key, &day);
    }
    Ok(())
}

impl Records<'_> {
    /// The chat's own time: that of the last operation, up to a minute old.
    pub(crate) fn time(&self) -> Outcome<WallTime> {
        Ok(self.load(&keys::time())?.unwrap_or_default())
    }

    /// When somebody last did something, by the day. Of those who did nothing since that is noted,
    /// it is when that began.
    pub(super) fn last_seen(&self, person: &PublicKey) -> Outcome<WallTime> {
        match self.load::<u64>(&keys::seen(person))? {
            Some(day) => Ok(WallTime(day.saturating_add(1).saturating_mul(DAY_US))),
            None => Ok(self.rules()?.since),
        }
    }
}
