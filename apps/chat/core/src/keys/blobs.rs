//! The key layout for blobs. Blob IDs sort in log order, so reservations sort by expiry time.
//!
//! | key | value |
//! | --- | --- |
//! | `B` `b` id(44) | [`crate::state::StoredBlob`] |
//! | `B` `r` id(44) | this blob is unposted; since version 7, the `B` `p` keys that count it |
//! | `B` `a` length(1) room person(32) digest(32) id(44) | since version 8, an unposted blob's ID |
//! | `B` `m` length(1) room index(8) | the ID of this message's blob, and its approvals |
//! | `B` `u` | the bytes that all blobs count towards the quota |
//! | `B` `u` person(32) | the bytes that this user's blobs count towards the quota |
//! | `B` `g` person(32) | the same for all names that are charged to this user |
//! | `B` `l` link(32) | since version 9, the same for all accounts that joined through this link |
//! | `B` `p` pool(1) key(32) | the bytes of this [`Pool`]'s unposted reservations |
//! | `B` `c` key(32) | [`crate::state::Capacity`] of the replica with this consensus key |

use super::{in_room, key};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::{Digest, PublicKey};

const BLOBS: u8 = b'B';

pub(crate) fn blob(id: BlobId) -> Vec<u8> {
    key(BLOBS, &[b"b", &id.to_bytes()])
}

/// Returns the exclusive end of a scan over all blobs.
pub(crate) fn end_of_blobs() -> Vec<u8> {
    vec![BLOBS, b'b' + 1]
}

pub(crate) fn reservation(id: BlobId) -> Vec<u8> {
    key(BLOBS, &[b"r", &id.to_bytes()])
}

pub(crate) fn all_reservations() -> Vec<u8> {
    key(BLOBS, &[b"r"])
}

/// Returns the prefix of the keys that list an author's reservations for one file in one room.
pub(crate) fn reservations_by(room: &str, author: &PublicKey, digest: Digest) -> Vec<u8> {
    key(BLOBS, &[&in_room(b'a', room, &author.0), &digest.0])
}

pub(crate) fn reservation_by(room: &str, author: &PublicKey, id: BlobId) -> Vec<u8> {
    [&reservations_by(room, author, id.digest())[..], &id.to_bytes()].concat()
}

/// Extracts the ID from the key of a blob or a reservation.
pub(crate) fn id(key: &[u8]) -> Option<BlobId> {
    BlobId::from_bytes(key.get(2..)?)
}

pub(crate) fn of_message(room: &str, index: u64) -> Vec<u8> {
    key(BLOBS, &[&in_room(b'm', room, &index.to_be_bytes())])
}

pub(crate) fn total_usage() -> Vec<u8> {
    key(BLOBS, &[b"u"])
}

pub(crate) fn usage_of(person: &PublicKey) -> Vec<u8> {
    key(BLOBS, &[b"u", &person.0])
}

pub(crate) fn guest_usage_of(account: &PublicKey) -> Vec<u8> {
    key(BLOBS, &[b"g", &account.0])
}

pub(crate) fn link_usage_of(link: &PublicKey) -> Vec<u8> {
    key(BLOBS, &[b"l", &link.0])
}

/// Returns the half-open key range of every user's own usage.
pub(crate) fn all_own_usage() -> (Vec<u8>, Vec<u8>) {
    (usage_of(&PublicKey([0; 32])), vec![BLOBS, b'u' + 1])
}

pub(crate) fn all_guest_usage() -> Vec<u8> {
    key(BLOBS, &[b"g"])
}

/// A group of names whose unposted reservations are capped together. The variants correspond to
/// the fields of [`crate::state::Sponsors`].
#[derive(Clone, Copy)]
#[repr(u8)]
pub(crate) enum Pool {
    Account = 0,
    Link = 1,
    Root = 2,
}

pub(crate) fn unposted(pool: Pool, owner: &PublicKey) -> Vec<u8> {
    key(BLOBS, &[b"p", &[pool as u8], &owner.0])
}

pub(crate) fn capacity(replica: &PublicKey) -> Vec<u8> {
    key(BLOBS, &[b"c", &replica.0])
}
