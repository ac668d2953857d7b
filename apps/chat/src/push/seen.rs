//! `Seen`, a device's signed acknowledgement of messages, and its rate limit.
//!
//! A replica forwards an acknowledgement's bytes to the client port of every other member. An older
//! replica closes that connection, which carries nothing else. A liar gains nothing by forging or
//! replaying an acknowledgement: a forgery fails the signature check, and a replay acknowledges no
//! new block.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_chat_core::VERIFIER;
use outvote_crypto::{Check, Sign, Verify as _};
use outvote_types::{Digest, Domain, Kind, PublicKey, Sequence, Signature, decode, encode};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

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
        encode(&(self, signer.sign(&self.signing_bytes(clients))))
    }

    /// Decodes a signed acknowledgement. Returns `None` unless its device signed it.
    #[must_use]
    pub fn verify(signed: &[u8], clients: &Domain) -> Option<Self> {
        let (seen, signature): (Self, Signature) = decode(signed).ok()?;
        let check = Check { key: seen.device, bytes: seen.signing_bytes(clients), signature };
        (VERIFIER.is_usable_key(&seen.device) && VERIFIER.verify_one(&check)).then_some(seen)
    }

    /// The hashed bytes of a signed query begin with the signer's key instead of this prefix, so
    /// neither signature is valid for the other.
    fn signing_bytes(&self, clients: &Domain) -> [u8; 65] {
        clients.signing_bytes(Kind::Question, &Digest::of_prefixed(b"outvote seen", self))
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
