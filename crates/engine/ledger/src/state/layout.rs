//! The layout of the backend's single key space.
//!
//! | Key prefix | Contents | In the state digest |
//! | --- | --- | --- |
//! | `00 m ..` | Local metadata: format, genesis, origin, progress, debts, state transfer flags | no |
//! | `00 b row` | Bucket hashes of 2048 bytes each. The backend chooses how many share a row | no |
//! | `00 i bucket key` | The bucket index, which lists each bucket's keys with empty values | no |
//! | `00 k key` | An author that has had a successful command, with an empty value | no |
//! | `01 a` | The limits shared by all sessions | yes |
//! | `01 d` | The logic that each member has declared, until the cluster adopts one | yes |
//! | `01 s key` | A session | yes |
//! | `01 h key nonce` | A held request | yes |
//! | `01 l` | The active logic, and the logic that each member has declared | yes |
//! | `01 t a account` | The number of an account's pending timers | yes |
//! | `01 t c` | The last timer's ID, and the number of pending timers | yes |
//! | `01 t i id` | A timer's time, and its account if it has one | yes |
//! | `01 t q time id` | A timer's operation | yes |
//! | `02 ..` | The application's keys | yes |
//!
//! The bucket index costs one small write per inserted or deleted key, and none for a changed
//! value. On disk it takes about as much space as the keys themselves. In return, a bucket can be
//! served to a peer without reading any other bucket.

use crate::state::key::Key;
use outvote_application::MAX_APPLICATION_KEY_BYTES;
use outvote_types::{Nonce, PublicKey, WallTime};
use std::ops::RangeInclusive;

pub(crate) const FORMAT: &[u8] = b"\x00mformat";
/// The version under [`FORMAT`] once the archive has a block in the compact encoding. Nothing else
/// differs from the previous version.
pub(crate) const COMPACT_FORMAT: u32 = 4;
pub(crate) const GENESIS: &[u8] = b"\x00mgenesis";
/// The key for the application's block numbering offset, present if this cluster was started from
/// another cluster's snapshot.
pub(crate) const ORIGIN: &[u8] = b"\x00morigin";
pub(crate) const EXECUTED: &[u8] = b"\x00mexecuted";
/// The key for the last flushed block that followed a checkpoint within one second (C26).
pub(crate) const RECENT_CHECKPOINT: &[u8] = b"\x00mrecent-checkpoint";
/// The key for the debts of accounts and replicas (P18).
pub(crate) const DEBTS: &[u8] = b"\x00mdebts";
pub(crate) const INSTALLING: &[u8] = b"\x00minstalling";
/// The key that marks a just finished state transfer, which makes any savepoint obsolete. If the
/// replaced state was wrong, the value holds the block that it had reached.
pub(crate) const INSTALLED: &[u8] = b"\x00minstalled";
const APPLICATION: u8 = 2;
/// The start and exclusive end of the key range that the state digest covers.
pub(crate) const DIGESTED: (&[u8], &[u8]) = (&[1], &[3]);

/// The start and exclusive end of the key range that holds the bucket hashes.
pub(crate) const SUMS: (&[u8], &[u8]) = (&[0, b'b'], &[0, b'b' + 1]);

/// Returns the key and the buckets of each row of bucket hashes, given `sums` hashes per row.
pub(crate) fn sum_rows(sums: u8) -> impl Iterator<Item = ([u8; 3], RangeInclusive<u8>)> {
    (0..=u8::MAX).step_by(usize::from(sums.max(1))).map(move |first| sum_row(sums, first))
}

/// Returns the key and the buckets of the row that holds the hash of `bucket`.
pub(crate) fn sum_row(sums: u8, bucket: u8) -> ([u8; 3], RangeInclusive<u8>) {
    let sums = sums.max(1);
    let row = bucket / sums;
    let first = row * sums;
    ([0, b'b', row], first..=first.saturating_add(sums - 1))
}

pub(crate) fn index(bucket: u8, key: &[u8]) -> Vec<u8> {
    index_key(bucket, key).to_vec()
}

/// Returns the bucket index entry for `key`, as a `Key`.
pub(crate) fn index_key(bucket: u8, key: &[u8]) -> Key {
    Key::of(&[&[0, b'i', bucket], key])
}

/// Returns the state key that a bucket index entry refers to.
pub(crate) fn indexed(index: &[u8]) -> &[u8] {
    index.get(3..).unwrap_or_default()
}

/// Returns the exclusive end of the index entries for `bucket`.
pub(crate) fn index_end(bucket: u8) -> Vec<u8> {
    bucket.checked_add(1).map_or_else(|| vec![0, b'i' + 1], |next| vec![0, b'i', next])
}

pub(crate) fn success(author: &PublicKey) -> Key {
    Key::of(&[&[0, b'k'], &author.0])
}

pub(crate) fn admission() -> Key {
    Key::of(&[&[1, b'a']])
}

pub(crate) fn session(key: &PublicKey) -> Key {
    Key::of(&[&[1, b's'], &key.0])
}

pub(crate) fn held(key: &PublicKey, nonce: Nonce) -> Key {
    Key::of(&[&[1, b'h'], &key.0, &nonce.0.to_be_bytes()])
}

pub(crate) fn is_session(key: &[u8]) -> bool {
    key.starts_with(b"\x01s")
}

pub(crate) fn is_held(key: &[u8]) -> bool {
    key.starts_with(b"\x01h")
}

pub(crate) const LOGIC: &[u8] = b"\x01l";
pub(crate) const ADOPTION: &[u8] = b"\x01d";

pub(crate) const TIMER_COUNTS: &[u8] = b"\x01tc";
/// The start and exclusive end of the key range that holds the timers in the order of firing.
pub(crate) const TIMER_QUEUE: (&[u8], &[u8]) = (b"\x01tq", b"\x01tr");

pub(crate) fn timers_of(account: &[u8]) -> Key {
    Key::of(&[b"\x01ta", account])
}

pub(crate) fn timer_time(id: u64) -> Key {
    Key::of(&[b"\x01ti", &id.to_be_bytes()])
}

pub(crate) fn queued_timer(time: WallTime, id: u64) -> Key {
    Key::of(&[TIMER_QUEUE.0, &time.0.to_be_bytes(), &id.to_be_bytes()])
}

/// Returns the time and the ID in a key that `queued_timer` has made.
pub(crate) fn timer_in(key: &[u8]) -> Option<(WallTime, u64)> {
    let (time, id) = key.strip_prefix(TIMER_QUEUE.0)?.split_first_chunk()?;
    Some((WallTime(u64::from_be_bytes(*time)), u64::from_be_bytes(id.try_into().ok()?)))
}

pub(crate) fn is_timer(key: &[u8]) -> bool {
    key.starts_with(b"\x01t")
}

pub(crate) fn application(key: &[u8]) -> Key {
    Key::of(&[&[APPLICATION], key])
}

/// Converts a bound of an application's range read to a backend key. An overlong bound is shortened
/// without changing which valid keys sort below it. This limits memory use, because the bound may
/// come from a client and empty ranges are cached (B1).
pub(crate) fn application_bound(key: &[u8]) -> Key {
    match key.split_at_checked(MAX_APPLICATION_KEY_BYTES) {
        Some((first, rest)) if !rest.is_empty() => Key::of(&[&[APPLICATION], first, &[0]]),
        _ => application(key),
    }
}

/// Returns the exclusive end of the application's key range.
pub(crate) fn application_end() -> Key {
    Key::of(&[&[APPLICATION + 1]])
}

/// Returns true if `key` belongs to the replicated state rather than to this replica's local data.
pub(crate) fn is_digested(key: &[u8]) -> bool {
    key >= DIGESTED.0 && key < DIGESTED.1
}

/// Returns the smallest key that is greater than `key`.
pub(crate) fn just_above(key: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(key.len() + 1);
    out.extend_from_slice(key);
    out.push(0);
    out
}
