//! Who acts: a device signs, and its person stands in its place.

use super::{Outcome, Rules};
use crate::device_store::Device;
use crate::devices::{DeviceRefusal, Standing};
use crate::keys::{self, OfDevices};
use crate::operation::ChatOperation;
use crate::planted;
use crate::refusal::Refusal;
use crate::signed_operation::SignedOperation;
use crate::store::Writer;
use outvote_ledger::Context;
use outvote_types::PublicKey;

/// When a device was last used is written down when it is older than this.
const USE_STEP_US: u64 = 60 * 1_000_000;

/// The key behind an operation.
pub(super) struct Acting {
    /// The author's; the guest's where somebody comes in by a link.
    pub(super) device: PublicKey,
    signed: Option<SignedOperation>,
}

impl Acting {
    /// G37: the operation with its author's own signature, for rules that keep it for clients.
    pub(super) fn signed(&self) -> Outcome<&SignedOperation> {
        self.signed.as_ref().ok_or(Refusal::Device(DeviceRefusal::Unsigned))
    }

    /// G41: notes which device makes a link, so that it ends with that one.
    pub(super) fn makes_link(&self, link: &PublicKey, state: &mut Writer<'_, '_>) -> Outcome<()> {
        if !state.read().rules()?.has_devices() {
            return Ok(());
        }
        if state.read().is_key_taken(link)? {
            return Err(Refusal::BadOperation("invitation"));
        }
        state.save(&keys::of_devices(OfDevices::LinkMaker, link), &self.device);
        Ok(())
    }
}

/// G36: the context with the person in the device's place. Codes, and keys that were struck off,
/// only sign lists. A key that is nobody's stands for itself.
pub(super) fn resolve(
    context: &Context,
    rules: Rules,
    operation: &ChatOperation,
    state: &mut Writer<'_, '_>,
) -> Outcome<(Context, Acting)> {
    let is_guest = matches!(operation, ChatOperation::RedeemTicket { .. });
    let key = if is_guest { context.session } else { context.author };
    if !rules.has_devices() {
        return Ok((*context, Acting { device: key, signed: None }));
    }
    let acting = Acting { device: key, signed: SignedOperation::of(context, operation, state.0) };
    let Some(device) = state.read().device(&key)? else { return Ok((*context, acting)) };
    match device.standing() {
        Standing::Device => {}
        _ if matches!(operation, ChatOperation::SetDevices { .. }) => {}
        _ if planted::is_on("devices-alone-write") => {}
        Standing::Code => return Err(Refusal::Device(DeviceRefusal::IsCode)),
        Standing::StruckOff => return Err(Refusal::Device(DeviceRefusal::StruckOff)),
    }
    let person = device.person;
    if context.time.0 >= device.used.0.saturating_add(USE_STEP_US) {
        state.save(&keys::device(&key), &Device { used: context.time, ..device });
    }
    let context = if is_guest {
        Context { session: person, ..*context }
    } else {
        Context { author: person, ..*context }
    };
    Ok((context, acting))
}
