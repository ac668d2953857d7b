//! Charges invited names to their inviters. Any user can create a room and invite new names to it,
//! so a quota per name alone would limit nobody.

use super::Outcome;
use crate::formats::{LOBBY, Role};
use crate::keys::{self, blobs as rows};
use crate::state::{Records, Sponsors, Writer};
use outvote_sdk::PublicKey;

impl Records<'_> {
    pub(super) fn is_host(&self, person: &PublicKey) -> Outcome<bool> {
        Ok(self.load_room(LOBBY)?.staff.role(person) >= Role::Moderator || self.owns_replica(person)?)
    }
}

/// G64: records the sponsors of a name that was registered through `inviter`'s link.
pub(crate) fn record(
    person: &PublicKey,
    (inviter, link): (PublicKey, PublicKey),
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let of_inviter = state.read().sponsors(&inviter)?;
    let inherited = of_inviter.unwrap_or(Sponsors { account: inviter, link: None, root: inviter });
    let sponsors = if state.read().is_host(&inviter)? {
        Sponsors { account: *person, link: Some(link), root: inherited.root }
    } else {
        inherited
    };
    state.save(&keys::sponsors(person), &sponsors);
    // During the migration, the user may already have blobs.
    move_usage(person, u64::saturating_add, state)
}

/// G64: stops charging a user to anybody else, because the user now owns a replica.
pub(super) fn remove(person: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
    if state.read().sponsors(person)?.is_some() {
        move_usage(person, u64::saturating_sub, state)?;
        state.0.delete(&keys::sponsors(person));
    }
    Ok(())
}

/// Returns the keys of the storage counters that a user shares with an account and a link.
pub(super) fn shared_usage_keys(person: &PublicKey, state: Records<'_>) -> Outcome<Vec<Vec<u8>>> {
    let of_account = state.charged_to(person)?.map(|account| rows::guest_usage_of(&account));
    Ok(of_account.into_iter().chain(state.link_of(person)?.map(|link| rows::link_usage_of(&link))).collect())
}

/// Adds a user's storage to the counters that the user shares, or subtracts it.
fn move_usage(person: &PublicKey, change: fn(u64, u64) -> u64, state: &mut Writer<'_, '_>) -> Outcome<()> {
    let own = state.read().usage(&rows::usage_of(person))?;
    for key in shared_usage_keys(person, state.read())?.into_iter().filter(|_| own > 0) {
        let used = change(state.read().usage(&key)?, own);
        state.save(&key, &used);
    }
    Ok(())
}
