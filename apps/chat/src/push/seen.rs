//! `Seen`, a device's signed acknowledgement of messages, and its rate limit.
//!
//! A replica forwards an acknowledgement's bytes to the client port of every other member. An older
//! replica closes that connection, which carries nothing else. A liar gains nothing by forging or
//! replaying an acknowledgement: a forgery fails the signature check, and a replay acknowledges no
//! new block.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::keys::{Sign, Signature};
use outvote_sdk::protocol::{Domain, Sequence, decode, encode};
use outvote_sdk::unstable::statements::Topic;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

const TOPIC: Topic = Topic::named("outvote seen");

/// The period over which acknowledgements are counted.
const WINDOW: Duration = Duration::from_secs(10);
/// B3: the number of different acknowledgements that one device may send per period.
const PER_DEVICE_MAX: u32 = 50;
/// B1: the number of devices that may send acknowledgements in one period.
const DEVICES_MAX: usize = 65_536;

/// A device's statement that its user needs no notification of the messages up to a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Seen {
    /// The device's key.
    pub device: PublicKey,
    /// The block, numbered as in signed responses. The index of a withdrawal instead names an
    /// unconfirmed message, and covers those that arrived before it.
    pub block: Sequence,
    /// True if the user is looking at the device, so that all of the user's devices are meant.
    pub focused: bool,
}

impl Seen {
    /// The size of a signed acknowledgement in bytes.
    pub const SIGNED_BYTES: usize = 105;

    /// Returns the acknowledgement followed by its signature.
    pub fn sign(&self, signer: &impl Sign, clients: &Domain) -> Vec<u8> {
        encode(&(self, TOPIC.sign(signer, clients, &encode(self))))
    }

    /// Decodes a signed acknowledgement. Returns `None` unless its device signed it.
    #[must_use]
    pub fn verify(signed: &[u8], clients: &Domain) -> Option<Self> {
        let (seen, signature): (Self, Signature) = decode(signed).ok()?;
        TOPIC.verify(seen.device, clients, &encode(&seen), signature).then_some(seen)
    }
}

/// The rate limit's decision about an acknowledgement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// It should be forwarded to the other replicas.
    New,
    /// An earlier one covers it. It does not count, so replays cannot use up a device's allowance.
    Repeated,
    /// The device has exceeded its allowance.
    TooMany,
}

#[derive(Debug, Default)]
struct Admitted {
    count: u32,
    /// The highest block of any acknowledgement.
    block: Sequence,
    /// The highest block of a focused acknowledgement.
    focused_block: Sequence,
}

/// Limits the authenticated acknowledgements that one replica forwards.
#[derive(Debug, Default)]
pub struct SeenLimit {
    window_start: Option<Instant>,
    devices: BTreeMap<PublicKey, Admitted>,
}

impl SeenLimit {
    /// Counts an acknowledgement if it is new and within the limit.
    pub fn admit(&mut self, now: Instant, seen: &Seen) -> Admission {
        if self.window_start.is_none_or(|start| now >= start + WINDOW) {
            *self = Self { window_start: Some(now), devices: BTreeMap::new() };
        }
        if self.devices.len() >= DEVICES_MAX && !self.devices.contains_key(&seen.device) {
            return Admission::TooMany;
        }
        let admitted = self.devices.entry(seen.device).or_default();
        let highest = if seen.focused { &mut admitted.focused_block } else { &mut admitted.block };
        if seen.block <= *highest {
            return Admission::Repeated;
        }
        if admitted.count == PER_DEVICE_MAX {
            return Admission::TooMany;
        }
        *highest = seen.block;
        admitted.block = admitted.block.max(seen.block);
        admitted.count += 1;
        Admission::New
    }
}
