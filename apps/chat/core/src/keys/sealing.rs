//! The key layout for encrypted rooms. `room` is prefixed with its length if further parts follow.
//!
//! | key | value |
//! | --- | --- |
//! | `j` `h` room | the room's current encryption status (`Head`) |
//! | `j` `r` room | the newest [`crate::sealed::Roster`] |
//! | `j` `e` room | since version 10, the IDs of replaced or outdated keys that are still usable |
//! | `j` `p` person(32) room | this member's `first_key` |
//! | `j` `a` room number(4) | a [`crate::sealed::Admission`] since the newest rotation |
//! | `j` `l` room key(32) | the number of the newest rotation when this link was created |
//! | `j` `q` room person(32) device(32) | [`crate::sealed::KeyRequest`] |
//! | `w` room number(8) | [`crate::sealed::Rotation`] |
//! | `z` `w` room key(32) number(8) | that rotation's room key, wrapped for this device or code |
//! | `z` `s` room key(32) number(8) | room keys that were shared with this device or code |

use super::{in_room, key};
use outvote_sdk::PublicKey;

const ROOM_STATE: u8 = b'j';
const ROTATION: u8 = b'w';
const FOR_READER: u8 = b'z';

fn below(tag: u8, second: u8, room: &str, rest: &[&[u8]]) -> Vec<u8> {
    key(tag, &[&in_room(second, room, &rest.concat())])
}

pub(crate) fn head(room: &str) -> Vec<u8> {
    key(ROOM_STATE, &[b"h", room.as_bytes()])
}

pub(crate) fn roster(room: &str) -> Vec<u8> {
    key(ROOM_STATE, &[b"r", room.as_bytes()])
}

pub(crate) fn earlier_keys(room: &str) -> Vec<u8> {
    key(ROOM_STATE, &[b"e", room.as_bytes()])
}

pub(crate) fn roster_entry(person: &PublicKey, room: &str) -> Vec<u8> {
    key(ROOM_STATE, &[b"p", &person.0, room.as_bytes()])
}

pub(crate) fn admission(room: &str, number: u32) -> Vec<u8> {
    below(ROOM_STATE, b'a', room, &[&number.to_be_bytes()])
}

pub(crate) fn all_admissions(room: &str) -> Vec<u8> {
    below(ROOM_STATE, b'a', room, &[])
}

pub(crate) fn link(room: &str, link: &PublicKey) -> Vec<u8> {
    below(ROOM_STATE, b'l', room, &[&link.0])
}

pub(crate) fn request(room: &str, person: &PublicKey, device: &PublicKey) -> Vec<u8> {
    below(ROOM_STATE, b'q', room, &[&person.0, &device.0])
}

pub(crate) fn requests_of(room: &str, person: &PublicKey) -> Vec<u8> {
    below(ROOM_STATE, b'q', room, &[&person.0])
}

pub(crate) fn all_requests(room: &str) -> Vec<u8> {
    below(ROOM_STATE, b'q', room, &[])
}

pub(crate) fn rotation(room: &str, number: u64) -> Vec<u8> {
    in_room(ROTATION, room, &number.to_be_bytes())
}

pub(crate) fn wrapped(room: &str, reader: &PublicKey, number: u64) -> Vec<u8> {
    below(FOR_READER, b'w', room, &[&reader.0, &number.to_be_bytes()])
}

pub(crate) fn share(room: &str, reader: &PublicKey, number: u64) -> Vec<u8> {
    below(FOR_READER, b's', room, &[&reader.0, &number.to_be_bytes()])
}
