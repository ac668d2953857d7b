//! A device's signed statement of how far its user has read, which stays outside the log.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;
use outvote_sdk::keys::{Sign, Signature};
use outvote_sdk::protocol::{Domain, WallTime, decode, encode};
use outvote_sdk::unstable::statements::Topic;

const TOPIC: Topic = Topic::named("outvote read mark");

/// U28: how far a user has read in one room, and whether the user is typing there.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Mark {
    /// The device that signs the mark.
    pub device: PublicKey,
    /// The device's user.
    pub user: PublicKey,
    /// The room's name, as the replicas store it.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub room: String,
    /// The device's clock, which orders its marks.
    pub time: WallTime,
    /// The index of the first unread entry.
    pub next: u64,
    /// The withdrawal index of the last unconfirmed message that the user has seen.
    pub waiting: Option<u64>,
    /// False if the mark is only for the user's own devices.
    pub is_shared: bool,
    /// True while the user is typing.
    pub is_typing: bool,
}

impl Mark {
    /// Returns the mark followed by its signature.
    #[must_use]
    pub fn sign<S: Sign + ?Sized>(&self, device: &S, clients: &Domain) -> Vec<u8> {
        encode(&(self, TOPIC.sign(device, clients, &encode(self))))
    }

    /// Decodes a signed mark. Returns `None` unless its device signed it. U33: the caller must
    /// still check that the device belongs to the user.
    #[must_use]
    pub fn verify(signed: &[u8], clients: &Domain) -> Option<Self> {
        let (mark, signature): (Self, Signature) = decode(signed).ok()?;
        TOPIC.verify(mark.device, clients, &encode(&mark), signature).then_some(mark)
    }
}
