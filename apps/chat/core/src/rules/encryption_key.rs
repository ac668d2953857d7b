//! Publishes a device's encryption key.

use super::{ActingDevice, Result, quota};
use crate::formats::{ChatAnswer, DeviceRefusal, Refusal};
use crate::keys::{self, DeviceRecordKind, QuotaKind};
use crate::state::Writer;
use outvote_sdk::Context;

/// The maximum number of encryption keys that a device can publish per day.
const KEYS_A_DAY: u64 = 4;

/// G43: stores a device's new encryption key. Its version must be exactly the next one, so that an
/// old key cannot be replayed, and a copy of the device cannot exhaust the version numbers.
pub(super) fn apply(
    context: &Context,
    acting: &ActingDevice,
    key: [u8; 32],
    version: u32,
    state: &mut Writer<'_, '_>,
) -> Result {
    let signed = acting.signed()?;
    let mut device = state.read().device(&acting.device)?.ok_or(Refusal::NotRegistered)?;
    let next = device.known.version.saturating_add(1);
    if version != next {
        return Err(Refusal::Device(DeviceRefusal::NextVersion(next)));
    }
    quota::count(context, QuotaKind::EncryptionKeys, &acting.device.0, 1, KEYS_A_DAY, state)?;
    device.known.encryption_key = key;
    device.known.version = version;
    state.save(&keys::device(&acting.device), &device);
    state.save(&keys::of_devices(DeviceRecordKind::EncryptionKey, &acting.device), signed);
    Ok(ChatAnswer::EncryptionKeySet { version })
}
