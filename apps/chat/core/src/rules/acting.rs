//! Resolves the device that signed an operation to the user on whose behalf it acts.

use super::Outcome;
use crate::formats::{ChatOperation, DeviceKeyStatus, DeviceRefusal, Refusal, Rules, SignedOperation};
use crate::injected_bugs;
use crate::keys::{self, DeviceRecordKind};
use crate::state::{Device, Writer};
use outvote_sdk::{Context, PublicKey};

/// A device's last-used time is updated at most once per this interval.
const USE_STEP_US: u64 = 60 * 1_000_000;

/// The device that submitted an operation, and its signature if it signed the operation itself.
pub(super) struct ActingDevice {
    /// The author's key, or the guest's key if the operation redeems an invitation link.
    pub(super) device: PublicKey,
    signed: Option<SignedOperation>,
}

impl ActingDevice {
    /// G37: returns the operation with its author's own signature, which some rules store for
    /// clients to verify. Fails if there is no such signature.
    pub(super) fn signed(&self) -> Outcome<&SignedOperation> {
        self.signed.as_ref().ok_or(Refusal::Device(DeviceRefusal::Unsigned))
    }

    /// G41: records which device creates a link, so that revoking the device invalidates the link.
    pub(super) fn record_link_creator(&self, link: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
        if !state.read().rules()?.has_devices() {
            return Ok(());
        }
        if state.read().is_key_taken(link)? {
            return Err(Refusal::BadOperation("invitation"));
        }
        state.save(&keys::of_devices(DeviceRecordKind::LinkCreator, link), &self.device);
        Ok(())
    }
}

/// G36: returns the context with the device's key replaced by its user's key. Recovery codes and
/// revoked keys may only sign device lists. A key that belongs to no user is left unchanged.
pub(super) fn resolve(
    context: &Context,
    rules: Rules,
    operation: &ChatOperation,
    state: &mut Writer<'_, '_>,
) -> Outcome<(Context, ActingDevice)> {
    let is_guest = matches!(operation, ChatOperation::RedeemTicket { .. });
    let key = if is_guest { context.session } else { context.author };
    if !rules.has_devices() {
        return Ok((*context, ActingDevice { device: key, signed: None }));
    }
    let acting = ActingDevice { device: key, signed: SignedOperation::of(context, operation, state.0) };
    let person = user_of(context, key, matches!(operation, ChatOperation::SetDevices { .. }), state)?;
    let context = if is_guest {
        Context { session: person, ..*context }
    } else {
        Context { author: person, ..*context }
    };
    Ok((context, acting))
}

/// Returns the user for whom this key acts, and records that the device was used.
pub(super) fn user_of(
    context: &Context,
    key: PublicKey,
    signs_device_list: bool,
    state: &mut Writer<'_, '_>,
) -> Outcome<PublicKey> {
    let Some(device) = state.read().device(&key)? else { return Ok(key) };
    match device.standing() {
        DeviceKeyStatus::Device => {}
        _ if signs_device_list => {}
        _ if injected_bugs::is_on("devices-alone-write") => {}
        DeviceKeyStatus::Code => return Err(Refusal::Device(DeviceRefusal::IsCode)),
        DeviceKeyStatus::Revoked => return Err(Refusal::Device(DeviceRefusal::Revoked)),
    }
    let person = device.person;
    if context.time.0 >= device.used.0.saturating_add(USE_STEP_US) {
        state.save(&keys::device(&key), &Device { used: context.time, ..device });
    }
    Ok(person)
}
