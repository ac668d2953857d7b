//! Who is in a sealed room, and the digests and signatures that bind a room key to that.
//! Replicas and clients compute them alike.

use crate::rules::upgrade::VERIFIER;
use crate::signed_operation::SignedOperation;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::{Check, Verify as _};
use outvote_types::{Digest, PublicKey, Signature};

/// Keys for which one rotation wraps the room key at most.
pub const MAX_READERS: usize = 800;
/// Bytes of a room key that is wrapped for one reader.
pub const WRAPPED_KEY_BYTES: usize = 80;
/// Bytes of the room keys that one operation shares at most.
pub const MAX_SHARE_BYTES: usize = 60 * 1024;
/// The `first_key` of an invitation that gives no history.
pub const FROM_NOW_ON: u64 = 0;
/// The kind of the replicas' note that a room is sealed from here on. It has no fields.
pub const SEALED_NOTE: u8 = 132;
/// What stands between the id and the commitment in what a rotation's author signs.
const ROTATION_KIND: u8 = 23;

/// A person on a roster.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Seat {
    /// Who.
    pub person: PublicKey,
    /// Their name.
    #[borsh(deserialize_with = "outvote_types::bounded::text")]
    pub name: String,
    /// The number of the oldest room key that they may have.
    pub first_key: u64,
    /// The number of their list of devices.
    pub list: u32,
    /// The devices and recovery codes of that list, ascending.
    pub keys: Vec<PublicKey>,
}

/// Who is in a room, and which invitation links lead there.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Roster {
    /// Ascending by person.
    pub seats: Vec<Seat>,
    /// The keys of the links, ascending.
    pub links: Vec<PublicKey>,
}

impl Roster {
    /// What a rotation names it by.
    #[must_use]
    pub fn digest(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// The seat of this person.
    #[must_use]
    pub fn seat(&self, person: &PublicKey) -> Option<&Seat> {
        self.seats.binary_search_by_key(person, |seat| seat.person).ok().map(|at| &self.seats[at])
    }

    /// What has to be said to get from this roster to the next one.
    #[must_use]
    pub fn step_to(&self, next: &Self, admissions: Vec<Admission>) -> Step {
        let people = self.seats.iter().map(|seat| seat.person);
        Step {
            admissions,
            gone: people.filter(|person| next.seat(person).is_none()).collect(),
            seats: next.seats.iter().filter(|seat| self.seat(&seat.person) != Some(seat)).cloned().collect(),
            links: next.links.clone(),
        }
    }
}

/// A signed `Admit`, `CreateTicket` or `RedeemTicket`.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Admission {
    /// The operation.
    pub signed: SignedOperation,
    /// Whose device signed it; of a `RedeemTicket`, the guest.
    pub person: PublicKey,
    /// The number of that person's list at the time.
    pub list: u32,
}

/// From one roster to the next.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Step {
    /// All who came in between, in order, also those who left again.
    pub admissions: Vec<Admission>,
    /// The people who have no seat any more.
    pub gone: Vec<PublicKey>,
    /// The seats that are new or changed.
    pub seats: Vec<Seat>,
    /// All links of the next roster.
    pub links: Vec<PublicKey>,
}

/// All that a rotation's id covers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize)]
pub struct RotationHeader<'a> {
    /// The device that made the key.
    pub device: PublicKey,
    /// For which room.
    pub room: &'a str,
    /// The id of the rotation before; zeros for the first.
    pub previous: Digest,
    /// See [`Roster::digest`].
    pub roster: Digest,
    /// What tells the room key from any other.
    pub commitment: [u8; 32],
}

impl RotationHeader<'_> {
    /// What messages and the next rotation name it by.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::of_prefixed(b"outvote rotation", self)
    }

    /// What the device signs. Nothing in it depends on the cluster.
    #[must_use]
    pub fn signing_bytes(&self) -> [u8; 65] {
        let mut bytes = [ROTATION_KIND; 65];
        bytes[..32].copy_from_slice(&self.id().0);
        bytes[33..].copy_from_slice(&self.commitment);
        bytes
    }

    /// Whether this is the device's signature.
    #[must_use]
    pub fn is_signed(&self, signature: Signature) -> bool {
        let check = Check { key: self.device, bytes: self.signing_bytes(), signature };
        VERIFIER.is_usable_key(&self.device) && VERIFIER.verify_one(&check)
    }
}

/// What `RotateKey` names the encryption keys by for which it wraps, zeros included.
#[must_use]
pub fn readers_digest(readers: &[[u8; 32]]) -> Digest {
    Digest::of(readers.as_flattened())
}

/// The `previous` of a `RedeemTicket` into a sealed room. It names the person too: the signature
/// names a device alone, which anybody could put on a list of their own.
#[must_use]
pub fn guest_mark(newest: &Digest, person: &PublicKey, list: u32) -> Digest {
    Digest::of_prefixed(b"outvote guest", &(newest, person, list))
}

/// Whether this is a name that clients draw for a new sealed room: 32 hexadecimal digits.
#[must_use]
pub fn is_drawn_name(room: &str) -> bool {
    room.len() == 32 && room.bytes().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'))
}

/// K12: the twenty digits of a rotation's id that members compare, in groups of five.
#[must_use]
pub fn room_digits(id: &Digest) -> String {
    let group = |bytes: &[u8]| bytes.iter().fold(0_u64, |value, byte| value << 8 | u64::from(*byte));
    let groups = id.0.chunks(5).take(4).map(|bytes| format!("{:05}", group(bytes) % 100_000));
    groups.collect::<Vec<_>>().join(" ")
}
