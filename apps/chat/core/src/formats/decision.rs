//! The decisions that the replicas' owners make together, and their view of storage use.

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::protocol::encode;
use outvote_sdk::{Digest, PublicKey};
use serde::Serialize;

/// An action that needs the approval of a quorum of replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum Decision {
    /// Deletes a user's reserved and posted blobs. Their messages stay.
    ReleaseFiles {
        /// The user.
        person: PublicKey,
        /// Whether to include the blobs of the names that are charged to this user.
        with_guests: bool,
    } = 0,
    /// Makes a user the lobby's only owner.
    TransferLobby {
        /// The new owner.
        person: PublicKey,
    } = 1,
}

impl Decision {
    /// Returns the digest that a replica signs to approve this decision.
    #[must_use]
    pub fn statement(&self) -> Digest {
        Digest::of_parts(&[b"outvote chat decision", &encode(self)])
    }
}

/// The storage that one user's blobs occupy, in bytes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize, Serialize)]
#[non_exhaustive]
pub struct UserUsage {
    /// The user's name.
    pub name: String,
    /// The user's own reserved and posted blobs.
    pub own: u64,
    /// The blobs of the names that are charged to this user.
    pub guests: u64,
    /// The name of the user to whom this user is charged, if there is one.
    pub charged_to: Option<String>,
}
