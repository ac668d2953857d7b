//! Device pairing: an existing device opens an offer, and the new device responds. `set_devices`
//! then adds the new device to the user's list.

use super::{ActingDevice, Outcome, Result};
use crate::formats::{ChatAnswer, DeviceRefusal, MAX_DEVICE_LABEL_BYTES, Proposal, Refusal};
use crate::keys::{self, DeviceRecordKind};
use crate::state::{Offer, Writer};
use outvote_sdk::protocol::WallTime;
use outvote_sdk::{Context, PublicKey};

/// The maximum time for which a pairing offer stays open.
const OFFER_US: u64 = 10 * 60 * 1_000_000;

/// G42: opens a pairing offer, replacing the user's previous one. An expiry time in the past only
/// withdraws the previous offer.
pub(super) fn offer(
    context: &Context,
    acting: &ActingDevice,
    key: PublicKey,
    until: WallTime,
    state: &mut Writer<'_, '_>,
) -> Result {
    let person = context.author;
    let until = until.min(WallTime(context.time.0.saturating_add(OFFER_US)));
    let is_open = until > context.time;
    // Check this before deleting the previous offer. Otherwise the same offer could be reopened and
    // accept a second response.
    if is_open && state.read().is_key_taken(&key)? {
        return Err(Refusal::Device(DeviceRefusal::KeyTaken));
    }
    end(&person, |_| true, state)?;
    if is_open {
        let offer = Offer { person, by: acting.device, until, answer: None };
        state.save(&keys::of_devices(DeviceRecordKind::Offer, &key), &offer);
        state.save(&keys::of_devices(DeviceRecordKind::OfferOf, &person), &key);
    }
    Ok(ChatAnswer::DeviceOffered { until_us: until.0 })
}

/// G42: records a new device's response to an offer. The offer's key is the author, and the new
/// device is the session. An offer accepts only one response, which clients authenticate
/// themselves; see [`crate::devices::PairingSecret`].
pub(super) fn propose(
    context: &Context,
    encryption_key: [u8; 32],
    label: String,
    state: &mut Writer<'_, '_>,
) -> Result {
    if label.len() > MAX_DEVICE_LABEL_BYTES {
        return Err(Refusal::BadOperation("label"));
    }
    let is_open = |offer: &Offer| offer.answer.is_none() && context.time < offer.until;
    let offer = state
        .read()
        .offer(&context.author)?
        .filter(is_open)
        .ok_or(Refusal::Device(DeviceRefusal::OfferOver))?;
    if state.read().is_key_taken(&context.session)? {
        return Err(Refusal::Device(DeviceRefusal::KeyTaken));
    }
    let answer = Some(Proposal { device: context.session, encryption_key, label });
    state.save(&keys::of_devices(DeviceRecordKind::Offer, &context.author), &Offer { answer, ..offer });
    Ok(ChatAnswer::DeviceProposed {})
}

/// Deletes the user's pairing offer if `is_over` returns true for it.
pub(super) fn end(
    person: &PublicKey,
    is_over: impl Fn(&Offer) -> bool,
    state: &mut Writer<'_, '_>,
) -> Outcome<()> {
    if let Some((key, _)) = state.read().offer_of(person)?.filter(|(_, offer)| is_over(offer)) {
        state.0.delete(&keys::of_devices(DeviceRecordKind::Offer, &key));
        state.0.delete(&keys::of_devices(DeviceRecordKind::OfferOf, person));
    }
    Ok(())
}
