//! The keys of polls, profiles and look-alike names. Added in rules version 10:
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
//!
//! Added in rules version 11:
//!
//! | key | value |
//! | --- | --- |
//! | `N` digest(32) person(32) | empty: this user's name or display name has this confusable form |
//! | `T` person(32) | empty: this user's name or display name looked like another user's |
//! | `U` length(1) room person(32) !poll(8) | the index of a poll in which this member has voted |

use super::{in_room, key, split_in_room};
use outvote_sdk::{Digest, PublicKey};

const POLL: u8 = b'V';
const PROFILE: u8 = b'F';
const NAME_FORM: u8 = b'N';
const TWIN: u8 = b'T';
const VOTED_IN: u8 = b'U';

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

/// Returns the key prefix of the rows of all polls in a room.
pub(crate) fn polls_of(room: &str) -> Vec<u8> {
    in_room(POLL, room, &[])
}

/// Returns the half-open key range of the rows of all polls.
pub(crate) fn all_polls() -> (Vec<u8>, Vec<u8>) {
    (vec![POLL], vec![POLL + 1])
}

/// Extracts the room and the poll's index from the key of any of a poll's rows, and the user from
/// the key of a voter.
pub(crate) fn poll_row(key: &[u8]) -> Option<(String, u64, Option<PublicKey>)> {
    let (room, rest) = split_in_room(POLL, key)?;
    let (poll, rest) = rest.split_first_chunk()?;
    let voter = rest.strip_prefix(&[2]).and_then(|voter| voter.try_into().ok());
    Some((room, u64::from_be_bytes(*poll), voter.map(PublicKey)))
}

/// The poll's index is inverted, so that a scan finds the newest polls first.
pub(crate) fn voted_in(room: &str, person: &PublicKey, poll: u64) -> Vec<u8> {
    [&all_voted_in(room, person)[..], &(!poll).to_be_bytes()].concat()
}

pub(crate) fn all_voted_in(room: &str, person: &PublicKey) -> Vec<u8> {
    in_room(VOTED_IN, room, &person.0)
}

/// Returns the key prefix of the users who have a name with this confusable form.
pub(crate) fn name_form(form: &str) -> Vec<u8> {
    key(NAME_FORM, &[&Digest::of(form.as_bytes()).0])
}

pub(crate) fn name_form_of(form: &[u8], person: &PublicKey) -> Vec<u8> {
    [form, &person.0].concat()
}

pub(crate) fn twin(person: &PublicKey) -> Vec<u8> {
    key(TWIN, &[&person.0])
}

pub(crate) fn all_twins() -> Vec<u8> {
    vec![TWIN]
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
