//! The roster (member list) of an encrypted room, and the digests and signatures that bind a room
//! key to it. Replicas and clients share this code.
//!
//! A rotation has a separate signature over its ID, because verifying the operation's signature
//! would mean fetching up to 64 KB of wrapped keys.
//!
//! An admission names the guest's device list. Otherwise, replicas could choose a list that
//! includes a stolen phone, or put the guest's key on an accomplice's list.

use crate::formats::SignedOperation;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::keys::Signature;
use outvote_sdk::unstable::statements::is_signed;
use outvote_sdk::{Digest, PublicKey};

/// The maximum number of devices and recovery codes for which one rotation wraps the room key.
pub const MAX_READERS: usize = 800;
/// The size in bytes of a room key that is wrapped for one recipient.
pub const WRAPPED_KEY_BYTES: usize = 80;
/// The maximum size in bytes of the encrypted room keys in one `ShareKeys` operation.
pub const MAX_SHARE_BYTES: usize = 60 * 1024;
/// The `first_key` value of an invitation that grants no access to earlier messages.
pub const FROM_NOW_ON: u64 = 0;
/// The kind byte of the system notice that marks where a room became encrypted. The notice has no
/// fields.
pub const SEALED_NOTE: u8 = 132;
/// The domain separation byte between the ID and the commitment in a rotation's signed bytes.
const ROTATION_KIND: u8 = 23;

/// A roster entry: one member of an encrypted room, with that member's devices.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RosterEntry {
    /// The member's public key.
    pub person: PublicKey,
    /// The member's name.
    #[borsh(deserialize_with = "outvote_sdk::unstable::encoding::text")]
    pub name: String,
    /// The number of the oldest room key that the member is allowed to have.
    pub first_key: u64,
    /// The number of the member's device list that this entry reflects.
    pub list: u32,
    /// The devices and recovery codes on that list, in ascending order.
    pub keys: Vec<PublicKey>,
}

/// The members of an encrypted room, and its valid invitation links.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Roster {
    /// The members, in ascending order of public key.
    pub seats: Vec<RosterEntry>,
    /// The public keys of the invitation links, in ascending order.
    pub links: Vec<PublicKey>,
}

impl Roster {
    /// Returns the digest with which a rotation refers to this roster.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// Returns a user's roster entry, or `None` if the user is not a member.
    #[must_use]
    pub fn seat(&self, person: &PublicKey) -> Option<&RosterEntry> {
        self.seats.binary_search_by_key(person, |entry| entry.person).ok().map(|at| &self.seats[at])
    }

    /// Computes the difference from this roster to `next`, and attaches the admissions that justify
    /// it.
    #[must_use]
    pub fn step_to(&self, next: &Self, admissions: Vec<Admission>) -> RosterDiff {
        let people = self.seats.iter().map(|entry| entry.person);
        RosterDiff {
            admissions,
            gone: people.filter(|person| next.seat(person).is_none()).collect(),
            seats: next
                .seats
                .iter()
                .filter(|entry| self.seat(&entry.person) != Some(entry))
                .cloned()
                .collect(),
            links: next.links.clone(),
        }
    }
}

/// A signed `Admit`, `CreateTicket` or `RedeemTicket` operation, which authorises adding a user or
/// a link to a roster.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Admission {
    /// The operation with its author's signature.
    pub signed: SignedOperation,
    /// The user whose device signed the operation. For `RedeemTicket`, which the link's key signs,
    /// it is the guest.
    pub person: PublicKey,
    /// The number of that user's device list at the time of the operation.
    pub list: u32,
}

/// The difference between two consecutive rosters.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RosterDiff {
    /// All admissions between the two rosters, in order, including those of users who have left
    /// again.
    pub admissions: Vec<Admission>,
    /// The users who are no longer members.
    pub gone: Vec<PublicKey>,
    /// The roster entries that are new or have changed.
    pub seats: Vec<RosterEntry>,
    /// The complete list of invitation links in the new roster.
    pub links: Vec<PublicKey>,
}

/// The fields from which a rotation's ID is computed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize)]
pub struct RotationHeader<'a> {
    /// The device that generated the room key.
    pub device: PublicKey,
    /// The room's name.
    pub room: &'a str,
    /// The ID of the previous rotation, or zeros for the first rotation.
    pub previous: Digest,
    /// The digest of the new roster; see [`Roster::digest`].
    pub roster: Digest,
    /// A hash of the room key, with which recipients verify the key.
    pub commitment: [u8; 32],
}

impl RotationHeader<'_> {
    /// Returns the rotation's ID, to which messages and the next rotation refer.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::of_prefixed(b"outvote rotation", self)
    }

    /// Returns the bytes that the device signs. They do not depend on the cluster's ID.
    #[must_use]
    pub fn signing_bytes(&self) -> [u8; 65] {
        let mut bytes = [ROTATION_KIND; 65];
        bytes[..32].copy_from_slice(&self.id().0);
        bytes[33..].copy_from_slice(&self.commitment);
        bytes
    }

    /// Returns true if `signature` is the device's valid signature on this header.
    #[must_use]
    pub fn is_signed(&self, signature: Signature) -> bool {
        is_signed(self.device, self.signing_bytes(), signature)
    }
}

/// Returns the digest of the recipients' encryption keys for `RotateKey`, including the zeros for
/// devices that have no key.
#[must_use]
pub fn readers_digest(readers: &[[u8; 32]]) -> Digest {
    Digest::of(readers.as_flattened())
}

/// Computes the `previous` field of a `RedeemTicket` for an encrypted room. It covers the user as
/// well as the rotation, because the signature identifies only a device, and anybody could put that
/// device on their own list.
#[must_use]
pub fn guest_mark(newest: &Digest, person: &PublicKey, list: u32) -> Digest {
    Digest::of_prefixed(b"outvote guest", &(newest, person, list))
}

/// Returns true if the name has the form that clients generate randomly for a new encrypted room:
/// 32 hexadecimal digits.
#[must_use]
pub fn is_random_name(room: &str) -> bool {
    room.len() == 32 && room.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
}

/// K12: formats a rotation's ID as the room's safety number, which members compare: twenty digits
/// in groups of five.
#[must_use]
pub fn safety_number_of(id: &Digest) -> String {
    let group = |bytes: &[u8]| bytes.iter().fold(0_u64, |value, byte| value << 8 | u64::from(*byte));
    let groups = id.0.chunks(5).take(4).map(|bytes| format!("{:05}", group(bytes) % 100_000));
    groups.collect::<Vec<_>>().join(" ")
}
