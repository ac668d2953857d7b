//! Reads push subscriptions from a replica's own state, and decides which devices to notify.
//!
//! Subscriptions contain secrets, so no query calls these functions. They treat a corrupt record as
//! missing.

use crate::formats::{DeviceKeyStatus, PushLevel, PushSubscription, Refusal};
use crate::rules::LoadedRoom;
use crate::state::{Records, record};
use crate::{injected_bugs, keys};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{PublicKey, StateReader};

/// At the automatic level, every message notifies in rooms with at most this many members.
const SMALL_ROOM_MEMBERS: u64 = 20;

/// A subscribed device that should be notified of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Recipient {
    /// The device's user.
    pub user: PublicKey,
    /// The device's key.
    pub device: PublicKey,
}

/// Returns the user of a current device, or `None` for a recovery code and for an unknown or
/// revoked key.
#[must_use]
pub fn user_of(device: &PublicKey, state: &StateReader<'_>) -> Option<PublicKey> {
    let device = Records(*state).device(device).ok()??;
    (device.standing() == DeviceKeyStatus::Device).then_some(device.person)
}

/// Returns the keys on a user's current device list.
#[must_use]
pub fn devices_of(user: &PublicKey, state: &StateReader<'_>) -> Option<Vec<PublicKey>> {
    Some(Records(*state).list_head(user).ok()?.listed)
}

/// Returns a device's subscription.
#[must_use]
pub fn subscription(device: &PublicKey, state: &StateReader<'_>) -> Option<PushSubscription> {
    Records(*state).load(&keys::subscription(&user_of(device, state)?, device)).ok()?
}

/// G57: returns the subscribed devices that should be notified of a room's entry.
#[must_use]
pub fn recipients(room: &str, index: u64, state: &StateReader<'_>) -> Vec<Recipient> {
    if state.prefix(&keys::all_subscriptions(), 1).is_empty() {
        return Vec::new();
    }
    find_recipients(room, index, Records(*state)).unwrap_or_default()
}

/// U19: returns the subscribed devices that should be notified of a device's unconfirmed message.
#[must_use]
pub fn unconfirmed_recipients(
    room: &str,
    device: &PublicKey,
    notify: &[PublicKey],
    now: WallTime,
    state: &StateReader<'_>,
) -> Vec<Recipient> {
    let records = Records(*state);
    let may_write =
        |author: &PublicKey| records.limits(room, author).is_ok_and(|limits| limits.muted_until <= now);
    let Some(author) = user_of(device, state).filter(may_write) else { return Vec::new() };
    let find = |room| subscribers(&room, notify, |user| Ok(user != author), records);
    records.load_room(room).and_then(find).unwrap_or_default()
}

fn find_recipients(room: &str, index: u64, state: Records<'_>) -> Result<Vec<Recipient>, Refusal> {
    let room = state.load_room(room)?;
    let entry = state.entry(&room.name, index)?;
    subscribers(&room, &entry.body.notify, |user| state.counts_as_unread(&entry, Some(user)), state)
}

/// Returns the members' devices whose level asks for a message that mentions the users in `notify`.
fn subscribers(
    room: &LoadedRoom,
    notify: &[PublicKey],
    is_unread: impl Fn(PublicKey) -> Result<bool, Refusal>,
    state: Records<'_>,
) -> Result<Vec<Recipient>, Refusal> {
    let mut recipients = Vec::new();
    for user in subscribed_members(&room.name, state)? {
        if !injected_bugs::requires("push-only-unread", is_unread(user)?)
            || !state.is_open_to(&room.name, &room.record, &user)?
        {
            continue;
        }
        for (key, value) in state.0.prefix(&keys::subscriptions_of(&user), usize::MAX) {
            let (_, device) = keys::subscriber(&key).ok_or(Refusal::StateDamaged)?;
            let is_wanted = is_wanted(&record(&value)?, room, notify.contains(&user));
            if injected_bugs::requires("push-level", is_wanted) {
                recipients.push(Recipient { user, device });
            }
        }
    }
    Ok(recipients)
}

/// Returns the room's members who have a subscription. The scan alternates between the two sorted
/// key ranges, so its cost depends only on the smaller of them.
fn subscribed_members(room: &str, state: Records<'_>) -> Result<Vec<PublicKey>, Refusal> {
    let first = |from: &[u8], to: &[u8]| state.0.range(from, to, 1).pop().map(|(key, _)| key);
    let mut found = Vec::new();
    let mut from = keys::after_member(room, None);
    while let Some(key) = first(&from, &keys::end_of_members(room)) {
        let member = keys::member_key(room, &key).ok_or(Refusal::StateDamaged)?;
        let Some(key) = first(&keys::subscriptions_of(&member), &keys::end_of_subscriptions()) else { break };
        let (subscriber, _) = keys::subscriber(&key).ok_or(Refusal::StateDamaged)?;
        if subscriber == member {
            found.push(member);
            from = keys::after_member(room, Some(&member));
        } else {
            from = keys::member(room, &subscriber);
        }
    }
    Ok(found)
}

/// Returns true if an unread message in this room matches the subscription's level.
fn is_wanted(subscription: &PushSubscription, room: &LoadedRoom, is_mentioned: bool) -> bool {
    let own = subscription.rooms.iter().find(|(name, _)| *name == room.name).map(|(_, level)| *level);
    match own.filter(|level| *level != PushLevel::Automatic).unwrap_or(subscription.default_level) {
        PushLevel::Automatic => is_mentioned || room.record.members <= SMALL_ROOM_MEMBERS,
        PushLevel::Always => true,
        PushLevel::Mentions => is_mentioned,
        PushLevel::Never => false,
    }
}
