//! Tracks the chat's current time and each user's last day of activity.

use super::{DAY_US, Outcome, blobs};
use crate::formats::Refusal;
use crate::keys;
use crate::state::{Records, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// The chat's stored time is updated at most once per this interval.
const TIME_STEP_US: u64 = 60 * 1_000_000;

/// G5: checks that the author is registered, and records that they were active today.
pub(super) fn check_in(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    state.read().identity(&context.author)?.ok_or(Refusal::NotRegistered)?;
    note(context, state)
}

/// Updates the chat's stored time and the author's last day of activity.
pub(super) fn note(context: &Context, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if context.time.0 >= state.read().time()?.0.saturating_add(TIME_STEP_US) {
        state.save(&keys::time(), &context.time);
        // G58: a rejected reservation undoes its own clean-up, so other operations must clean up
        // too.
        if state.read().rules()?.has_blobs() {
            blobs::release_expired(context.time, state)?;
        }
    }
    let key = keys::seen(&context.author);
    let day = context.time.0 / DAY_US;
    if state.read().load::<u64>(&key)? != Some(day) {
        state.save(&key, &day);
    }
    Ok(())
}

impl Records<'_> {
    /// Returns the chat's time, which is the time of the last operation, or up to a minute earlier.
    pub(crate) fn time(&self) -> Outcome<WallTime> {
        Ok(self.load(&keys::time())?.unwrap_or_default())
    }

    /// Returns the end of the day on which a user was last active. For a user without recorded
    /// activity, returns the time at which the current rules took effect.
    pub(super) fn last_seen(&self, person: &PublicKey) -> Outcome<WallTime> {
        match self.load::<u64>(&keys::seen(person))? {
            Some(day) => Ok(WallTime(day.saturating_add(1).saturating_mul(DAY_US))),
            None => Ok(self.rules()?.since),
        }
    }
}
