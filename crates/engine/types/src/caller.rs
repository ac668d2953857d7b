//! R15: queries that name their caller. `docs/reference/answers.md` specifies the bytes.
//!
//! A caller query travels as the bytes of an ordinary query. Replicas sign the digest of those
//! bytes, so every response, shared signature and cache entry is bound to the caller.

use crate::bounded::Blob;
use crate::codec::{decode, encode};
use crate::digest::Digest;
use crate::id::WallTime;
use crate::limits::MAX_QUERY_BYTES;
use crate::signing::{Domain, Kind, PublicKey, Signature};
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// The first bytes of every caller query.
const MARK: &[u8] = b"outvote-caller/1";
/// Separates the signature of an introduction from all other signatures.
const INTRODUCTION_TAG: &[u8] = b"outvote-introduction/1";
/// The protocol's own beginnings of the bytes that are hashed for [`Kind::Question`]. Applications
/// sign their statements with the same kind, and must stay clear of these.
pub const RESERVED_PREFIXES: [&[u8]; 2] = [MARK, INTRODUCTION_TAG];
/// The longest time for which a delegation may be valid, in microseconds.
pub const MAX_DELEGATION_US: u64 = 600_000_000;

/// The subject of a caller query.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Purpose {
    /// The application's response to the query.
    Query = 0,
    /// The next nonce of the caller's session.
    NextNonce = 1,
    /// Access to a blob. The query starts with the blob's ID.
    Blob = 2,
}

/// A caller's permission for another key to present one query.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Delegation {
    /// The key that the presenting connection must have proven. For a blob, this is the link key of
    /// the replica that gets the request.
    pub presenter: PublicKey,
    /// The time at which the permission ends, by the replicas' clocks.
    pub expires: WallTime,
    /// Random bytes, which make every delegation different.
    pub nonce: [u8; 16],
    /// The caller's signature on [`CallerQuery::signing_bytes`].
    pub signature: Signature,
}

impl Delegation {
    /// Returns true if the delegation has not expired, and does not last too long.
    #[must_use]
    pub fn is_current(&self, now: WallTime) -> bool {
        self.expires.0.checked_sub(now.0).is_some_and(|left| left <= MAX_DELEGATION_US)
    }
}

/// A query together with the key that claims to ask it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CallerQuery {
    /// The subject of the query.
    pub purpose: Purpose,
    /// The caller's public key.
    pub caller: PublicKey,
    /// `None` if the connection itself has proven the caller's key.
    pub delegation: Option<Delegation>,
    /// The query, in the application's encoding.
    pub query: Blob<MAX_QUERY_BYTES>,
}

impl CallerQuery {
    /// Creates a query that the caller sends on its own connections. Returns `None` if `query` is
    /// too long.
    #[must_use]
    pub fn direct(caller: PublicKey, query: Vec<u8>) -> Option<Self> {
        Some(Self { purpose: Purpose::Query, caller, delegation: None, query: Blob::new(query)? })
    }

    /// Returns true if these bytes start like a caller query.
    #[must_use]
    pub fn is_marked(bytes: &[u8]) -> bool {
        bytes.starts_with(MARK)
    }

    /// Decodes a caller query without verifying it.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        decode(bytes.strip_prefix(MARK)?).ok()
    }

    /// Returns the bytes that are sent as the query.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [MARK, &encode(self)].concat()
    }

    /// Returns the key that a connection must have proven in order to send this query.
    #[must_use]
    pub fn presenter(&self) -> PublicKey {
        self.delegation.map_or(self.caller, |delegation| delegation.presenter)
    }

    /// Returns the bytes that the caller signs for `delegation`, whose signature is ignored.
    #[must_use]
    pub fn signing_bytes(&self, clients: &Domain, delegation: &Delegation) -> [u8; 65] {
        let body = Digest::of_parts(&[
            MARK,
            &[self.purpose as u8],
            &self.caller.0,
            &delegation.presenter.0,
            &delegation.expires.0.to_le_bytes(),
            &delegation.nonce,
            &self.query,
        ]);
        clients.signing_bytes(Kind::Question, &body)
    }
}

/// Returns the bytes that a client signs to prove its key to the replica with this link key. Only
/// that replica can read the signature, because TLS pins the same key, and no other accepts it.
#[must_use]
pub fn introduction_bytes(clients: &Domain, link_key: &PublicKey) -> [u8; 65] {
    clients.signing_bytes(Kind::Question, &Digest::of_parts(&[INTRODUCTION_TAG, &link_key.0]))
}
