//! Stores and removes a device's Web Push subscription.

use super::{ActingDevice, Result};
use crate::formats::{ChatAnswer, MAX_NAME_BYTES, PushSubscription, Refusal};
use crate::keys;
use crate::state::Writer;
use outvote_sdk::Context;

const MAX_ENDPOINT_BYTES: usize = 2048;
const MAX_PAYLOAD_BYTES: usize = 1024;
/// The name of a direct message room is one byte longer than any other name.
const MAX_ROOM_BYTES: usize = MAX_NAME_BYTES + 1;

/// G56: replaces or removes the subscription of the device that submitted the operation. The
/// endpoint is checked only before sending, because each operator decides which hosts to allow.
pub(super) fn apply(
    context: &Context,
    acting: &ActingDevice,
    subscription: Option<PushSubscription>,
    state: &mut Writer<'_, '_>,
) -> Result {
    let key = keys::subscription(&context.author, &acting.device);
    match &subscription {
        Some(subscription) if is_within_limits(subscription) => state.save(&key, subscription),
        Some(_) => return Err(Refusal::BadOperation("push subscription")),
        None => state.0.delete(&key),
    }
    Ok(ChatAnswer::PushSet {})
}

fn is_within_limits(subscription: &PushSubscription) -> bool {
    (1..=MAX_ENDPOINT_BYTES).contains(&subscription.endpoint.len())
        && subscription.payload.len() <= MAX_PAYLOAD_BYTES
        && subscription.rooms.iter().all(|(room, _)| room.len() <= MAX_ROOM_BYTES)
}
