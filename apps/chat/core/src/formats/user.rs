//! The operations and queries for profiles and polls.
//!
//! [`ChatOperation`](super::ChatOperation), [`ChatQuestion`] and their result type are released and
//! cannot grow, so these formats are separate types. Their variant numbers start at 227.

use super::{ChatError, ChatQuestion, EntryView, ProfileView};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::Sign;
use outvote_types::limits::MAX_OPERATION_BYTES;
use outvote_types::{Answer, Blob, DecodeError, Digest, Domain, PublicKey, WallTime, decode, encode};

/// An operation of a registered user, since rules version 10.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum UserOperation {
    /// Changes the author's profile. A field that is `None` stays unchanged.
    SetProfile {
        /// The new display name. An empty one removes it.
        #[borsh(deserialize_with = "outvote_types::bounded::maybe_text")]
        display_name: Option<String>,
        /// The new picture. An empty one removes it.
        picture: Option<Blob<MAX_OPERATION_BYTES>>,
        /// Whether the user shares read marks.
        shares_reading: Option<bool>,
    } = 227,
    /// Returns the digest of a closed poll and its votes, which the receipt then proves.
    CertifyPoll {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The poll's index.
        index: u64,
    } = 228,
}

impl UserOperation {
    /// Returns the canonical encoding of the operation.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Decodes an operation.
    ///
    /// # Errors
    /// Fails unless the bytes are exactly the canonical encoding of an operation.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        decode(bytes)
    }
}

/// A query that a registered user must sign, since rules version 10.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum UserQuery {
    /// Lists the profiles that have changed, in the order of their revisions.
    Profiles {
        /// Lists only profiles with a higher revision. Revisions count from 1.
        after: u64,
    } = 229,
    /// Fetches a user's picture.
    Picture {
        /// The user.
        person: PublicKey,
    } = 230,
    /// Fetches a poll and a page of its votes.
    Poll {
        /// The room's name.
        #[borsh(deserialize_with = "outvote_types::bounded::text")]
        room: String,
        /// The poll's index.
        index: u64,
        /// Lists only votes with a higher index.
        after: u64,
    } = 231,
}

impl UserQuery {
    /// Returns the canonical encoding of the query.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        encode(self)
    }

    /// Wraps this query in `Signed`, with a signature by `signer`.
    #[must_use]
    pub fn signed<S: Sign + ?Sized>(&self, signer: &S, clients: &Domain, asked: WallTime) -> ChatQuestion {
        ChatQuestion::of_signed_bytes(self.encode(), signer, clients, asked)
    }
}

/// The result of a [`UserOperation`], or the response to a [`UserQuery`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
#[non_exhaustive]
pub enum UserAnswer {
    /// The profile was changed.
    ProfileSet = 227,
    /// The poll is closed.
    PollCertified {
        /// The [`crate::poll_digest`] of its last vote.
        digest: Digest,
    } = 228,
    /// A page of profiles.
    Profiles {
        /// The profiles, in the order of their revisions.
        profiles: Vec<ProfileView>,
        /// The highest revision of any profile, or 0.
        newest: u64,
    } = 229,
    /// A user's picture.
    Picture {
        /// The file, which is empty if the user has no picture.
        bytes: Vec<u8>,
    } = 230,
    /// A poll and a page of its votes.
    Poll {
        /// The poll's entry.
        poll: EntryView,
        /// The votes, in the order of their indices.
        votes: Vec<EntryView>,
        /// The number of all votes.
        total: u64,
        /// True if a block has reached the deadline.
        is_closed: bool,
    } = 231,
}

impl UserAnswer {
    /// Decodes a response from the cluster.
    ///
    /// # Errors
    /// Fails if the cluster rejected the request, or if the response has another type.
    pub fn parse(answer: &Answer) -> Result<Self, ChatError> {
        match answer {
            Answer::Done(bytes) => Ok(decode(bytes)?),
            Answer::Refused { code, message } => {
                Err(ChatError::Refused { code: code.clone(), message: message.clone() })
            }
        }
    }
}
