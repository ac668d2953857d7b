//! The keys of polls and profiles, which were added in rules version 10.
//!
//! | key | value |
//! | --- | --- |
//! | `V` length(1) room poll(8) 0 | [`crate::state::StoredPoll`] |
//! | `V` length(1) room poll(8) 1 index(8) | the index of this vote |
//! | `V` length(1) room poll(8) 2 person(32) | how often this user has voted |
//! | `F` 0 | the newest revision of any profile |
//! | `F` 1 person(32) | the revision of this user's profile |
//! | `F` 2 revision(8) | [`crate::ProfileView`] |
//! | `F` 3 person(32) | this user's picture |

use super::{in_room, key};
use outvote_types::PublicKey;

const POLL: u8 = b'V';
const PROFILE: u8 = b'F';

fn in_poll(room: &str, poll: u64, kind: u8, rest: &[u8]) -> Vec<u8> {
    in_room(POLL, room, &[&poll.to_be_bytes()[..], &[kind], rest].concat())
}

pub(crate) fn poll(room: &str, poll: u64) -> Vec<u8> {
    in_poll(room, poll, 0, &[])
}

pub(crate) fn vote(room: &str, poll: u64, index: u64) -> Vec<u8> {
    in_poll(room, poll, 1, &index.to_be_bytes())
}

pub(crate) fn voter(room: &str, poll: u64, person: &PublicKey) -> Vec<u8> {
    in_poll(room, poll, 2, &person.0)
}

pub(crate) fn newest_revision() -> Vec<u8> {
    vec![PROFILE, 0]
}

pub(crate) fn revision_of(person: &PublicKey) -> Vec<u8> {
    key(PROFILE, &[&[1], &person.0])
}

pub(crate) fn profile(revision: u64) -> Vec<u8> {
    key(PROFILE, &[&[2], &revision.to_be_bytes()])
}

pub(crate) fn picture(person: &PublicKey) -> Vec<u8> {
    key(PROFILE, &[&[3], &person.0])
}
