//! The ID of a stored request, which also decides how the request is salted (R13).

use crate::random::random_bytes;
use outvote_types::SALT_BYTES;
use serde::{Deserialize, Serialize};

/// The bit of a numeric ID that says that the request has a salted author's signature.
const SALTED_SIGNATURE: u64 = 1 << 52;

/// Identifies a request within its outbox. It is random, because another process may hold a request
/// that it could not write to the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(untagged)]
pub enum EntryId {
    /// The salt in the request's body (M19).
    Salt(#[serde(with = "hex")] [u8; SALT_BYTES]),
    /// A release before 0.2 stored the request, which must be signed as that release signed it.
    Number(u64),
}

impl EntryId {
    pub(super) fn random() -> Self {
        Self::Salt(random_bytes())
    }

    /// Returns the salt of the request's body.
    pub(super) fn body_salt(self) -> Option<[u8; SALT_BYTES]> {
        match self {
            Self::Salt(salt) => Some(salt),
            Self::Number(_) => None,
        }
    }

    /// Returns the salt of the author's signature, if an earlier release made one.
    pub(super) fn signature_salt(self) -> Option<[u8; 8]> {
        match self {
            Self::Number(id) if id & SALTED_SIGNATURE != 0 => Some(id.to_le_bytes()),
            _ => None,
        }
    }
}
