//! Replaces a user's device list. The authorisation rules, which clients also check, are in
//! `devices/lists.rs`. This file adds the checks that need the replicas' state.

use super::{ActingDevice, DAY_US, Outcome, Result, offers, quota, sealing};
use crate::devices::{DeviceState, ListOutcome, ProposedList};
use crate::formats::{ChatAnswer, DeviceList, DeviceRefusal, Refusal, SignedList, SignedOperation};
use crate::injected_bugs;
use crate::keys::{self, DeviceRecordKind, QuotaKind};
use crate::state::{Device, Offer, Records, Writer};
use outvote_sdk::{Context, PublicKey};
use std::collections::BTreeMap;

/// The number of device list changes per user and day. Beyond it, each older key gets one more
/// change.
const LISTS_A_DAY: u64 = 20;

/// G37: applies a new device list, or stores it until a second device signs it (G39).
pub(super) fn apply(
    context: &Context,
    acting: &ActingDevice,
    list: &DeviceList,
    state: &mut Writer<'_, '_>,
) -> Result {
    let person = context.author;
    let signed = acting.signed()?;
    let head = state.read().list_head(&person)?;
    let mut ballots = state.read().ballots(&person)?;
    ballots.retain(|ballot| ballot.author != acting.device);
    let mut same: Vec<_> = ballots.iter().filter(|ballot| ballot.payload == signed.payload).collect();
    let named = list.keys().map(|(listed, _)| listed.key).chain(same.iter().map(|ballot| ballot.author));
    let before = load(&person, named.chain(head.listed.clone()).chain([acting.device]), state.read())?;
    let keys = before.iter().map(|(key, device)| (*key, device.known.clone())).collect();
    let mut lists = DeviceState { head, keys };

    let step = ProposedList { list, signer: acting.device, second: None, time: context.time };
    let mut second = None;
    if lists.take(step).map_err(Refusal::Device)? == ListOutcome::Pending {
        // Try the oldest co-signer first, because older keys make a stronger recovery override.
        same.sort_by_key(|ballot| before.get(&ballot.author).map(|device| device.known.age));
        let is_valid = |ballot: &&SignedOperation| {
            lists.take(ProposedList { second: Some(ballot.author), ..step }).is_ok()
        };
        second = same.into_iter().find(is_valid).cloned();
        if second.is_none() {
            ballots.push(signed.clone());
            state.save(&keys::of_devices(DeviceRecordKind::Ballots, &person), &ballots);
            return Ok(ChatAnswer::DevicesSet { number: list.number, waits: true });
        }
    }
    check_new_keys(context, list, &before, state.read())?;
    count(context, &acting.device, &before, state)?;
    let kept = SignedList { time: context.time, signed: signed.clone(), second };
    state.save(&keys::device_list(&person, list.number), &kept);
    save(context, lists, &before, state);
    let is_over =
        |offer: &Offer| !list.has(&offer.by) || offer.answer.iter().any(|answer| list.has(&answer.device));
    offers::end(&person, is_over, state)?;
    if before.iter().any(|(key, device)| device.known.struck.is_none() && !list.has(key)) {
        sealing::on_device_revoked(&person, state)?;
    }
    // G56: a revoked device loses its push subscription, and does not regain it if it is restored.
    if state.read().rules()?.has_push() && !injected_bugs::is_on("push-revoked") {
        for revoked in before.keys().filter(|key| !list.has(key)) {
            state.0.delete(&keys::subscription(&person, revoked));
        }
    }
    Ok(ChatAnswer::DevicesSet { number: list.number, waits: false })
}

/// Loads the records of those `keys` that belong, or once belonged, to this user.
fn load(
    person: &PublicKey,
    keys: impl Iterator<Item = PublicKey>,
    state: Records<'_>,
) -> Outcome<BTreeMap<PublicKey, Device>> {
    let mut devices = BTreeMap::new();
    for key in keys {
        devices.extend(
            state.device(&key)?.filter(|device| device.person == *person).map(|device| (key, device)),
        );
    }
    Ok(devices)
}

/// G38: checks that each new key is unused, and that each new device consented, either by
/// responding to the pairing offer or by submitting the list itself.
fn check_new_keys(
    context: &Context,
    list: &DeviceList,
    known: &BTreeMap<PublicKey, Device>,
    state: Records<'_>,
) -> Outcome<()> {
    let answer = state.offer_of(&context.author)?.and_then(|(_, offer)| offer.answer);
    for (new, is_code) in list.keys().filter(|(listed, _)| !known.contains_key(&listed.key)) {
        if state.is_key_taken(&new.key)? {
            return Err(Refusal::Device(DeviceRefusal::KeyTaken));
        }
        let has_answered =
            answer.iter().any(|it| (it.device, it.encryption_key) == (new.key, new.encryption_key));
        if !is_code && !has_answered && new.key != context.session {
            return Err(Refusal::Device(DeviceRefusal::NotProposed));
        }
    }
    Ok(())
}

/// G44: enforces the daily quota of list changes. Once it is exhausted, each key that was listed
/// before today may sign one more list, so that a thief cannot lock out the owner by using up the
/// quota every day.
fn count(
    context: &Context,
    signer: &PublicKey,
    known: &BTreeMap<PublicKey, Device>,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    let is_older =
        known.get(signer).is_some_and(|device| device.known.since.0 / DAY_US < context.time.0 / DAY_US);
    match quota::count(context, QuotaKind::Lists, &context.author.0, 1, LISTS_A_DAY, state) {
        Err(Refusal::QuotaUsedUp) if is_older && !injected_bugs::is_on("list-one-more") => {
            quota::count(context, QuotaKind::LastList, &signer.0, 1, 1, state)
        }
        counted => counted,
    }
}

fn save(
    context: &Context,
    lists: DeviceState,
    before: &BTreeMap<PublicKey, Device>,
    state: &mut Writer<'_, '_>,
) {
    let person = context.author;
    for (key, known) in lists.keys {
        let used = before.get(&key).map_or(context.time, |device| device.used);
        state.save(&keys::device(&key), &Device { person, used, known });
    }
    state.save(&keys::of_devices(DeviceRecordKind::Head, &person), &lists.head);
    state.0.delete(&keys::of_devices(DeviceRecordKind::Ballots, &person));
}
