//! The bytes that every signature covers: `domain (32 bytes) || kind (1 byte) || SHA-256(canonical
//! body) (32 bytes)`.
//!
//! The domain binds a signature to a protocol version, cluster, epoch and configuration, and the
//! kind binds it to a message type. A message's ID is the digest of its canonical body and never
//! includes the signature.

use crate::codec::DecodeError;
use crate::digest::{Digest, compare};
use crate::id::{Epoch, ReplicaId};
use alloc::string::String;
use borsh::{BorshDeserialize, BorshSerialize};
use core::cmp::Ordering;
use core::fmt;
use core::str::FromStr;

/// The 32 bytes of an Ed25519 public key. This type does not check that they are a valid curve
/// point; `outvote-crypto` does.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct PublicKey(pub [u8; 32]);

impl Ord for PublicKey {
    #[inline]
    fn cmp(&self, other: &Self) -> Ordering {
        compare(&self.0, &other.0)
    }
}

impl PartialOrd for PublicKey {
    #[inline]
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PublicKey {
    /// Formats the key as 64 lower-case hexadecimal characters.
    #[must_use]
    pub fn to_hex(&self) -> String {
        Digest(self.0).to_hex()
    }

    /// Parses 64 hexadecimal characters.
    #[must_use]
    pub fn from_hex(text: &str) -> Option<Self> {
        Digest::from_hex(text).map(|digest| Self(digest.0))
    }
}

impl FromStr for PublicKey {
    type Err = DecodeError;

    fn from_str(text: &str) -> Result<Self, DecodeError> {
        Self::from_hex(text).ok_or_else(|| DecodeError {
            expected: "public key",
            reason: "a public key consists of 64 hexadecimal digits".into(),
        })
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "key {:?}", Digest(self.0))
    }
}

/// An Ed25519 signature, as its 64 bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct Signature(pub [u8; 64]);

impl Default for Signature {
    fn default() -> Self {
        Self([0; 64])
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sig {:02x}{:02x}", self.0[0], self.0[1])
    }
}

/// The type of a signed body. The numbers are part of the wire format and are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Kind {
    /// A client's request.
    Request = 1,
    /// An author's signature on a single operation within a request.
    Operation = 2,
    /// A leader's header.
    Header = 3,
    /// A PREPARE vote.
    Prepare = 4,
    /// A COMMIT vote.
    Commit = 5,
    /// A SUSPECT message, which asks to replace the leader.
    Suspect = 6,
    /// The head of a VIEWCHANGE.
    ViewChange = 7,
    /// A NEWVIEW.
    NewView = 8,
    /// A leader's HEARTBEAT.
    Heartbeat = 9,
    /// A STATUS message, which reports a replica's progress to its peers.
    Status = 10,
    /// A CHECKPOINT vote.
    Checkpoint = 11,
    /// A REPLY for one block.
    Reply = 12,
    /// A FETCH request for missing blocks or state.
    Fetch = 13,
    /// A response to a query that did not go through consensus.
    Outcome = 14,
    /// A replica's approval of a statement defined by the application.
    Approval = 15,
    /// A user's signed query, or another statement that the application defines.
    Question = 16,
    /// A replica's approval of a membership change.
    ChangeApproval = 17,
    /// A joining replica's consent to the membership change that adds it.
    Consent = 18,
    /// A request to copy state or blocks outside the consensus protocol.
    Copying = 19,
    /// An announcement of a replica's network address.
    Address = 20,
    /// A replica's status report to clients.
    StatusStatement = 21,
    /// A batch of responses to queries that did not go through consensus.
    Outcomes = 22,
}

/// A signing domain: the first 32 signed bytes, which identify the protocol, cluster, epoch and
/// configuration that a signature belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Domain(Digest);

impl Domain {
    /// The protocol name and version, hashed first into every domain.
    pub const TAG: &'static [u8] = b"outvote/v1";

    /// Returns the signing domain for replicas.
    #[must_use]
    pub fn replicas(cluster: &Digest, epoch: Epoch, config: &Digest) -> Self {
        // M2: a signature from another cluster, epoch or configuration must not verify.
        Self(Digest::of_parts(&[Self::TAG, &cluster.0, &epoch.0.to_le_bytes(), &config.0]))
    }

    /// Returns the signing domain for clients and authors. It always uses epoch 0 and a zero
    /// configuration digest, because a pending request must stay valid across a membership change
    /// (`docs/adr/signatures.md#clients-sign-under-epoch-0`).
    #[must_use]
    pub fn clients(cluster: &Digest) -> Self {
        // M3: a pending request must stay valid across a membership change.
        Self::replicas(cluster, Epoch(0), &Digest::ZERO)
    }

    /// Returns the bytes to sign for a message of type `kind` whose body has the digest `body`.
    #[must_use]
    pub fn signing_bytes(&self, kind: Kind, body: &Digest) -> [u8; 65] {
        let mut bytes = [0; 65];
        bytes[..32].copy_from_slice(&self.0.0);
        bytes[32] = kind as u8;
        bytes[33..].copy_from_slice(&body.0);
        bytes
    }
}

/// A message body that a replica can sign.
pub trait Signable: BorshSerialize {
    /// Returns the message type, which is part of the signed bytes.
    fn kind(&self) -> Kind;

    // M4: never infer the signer from the connection on which a message arrived.
    /// Returns the ID of the signing replica, which is stored in the body.
    fn signer(&self) -> ReplicaId;

    /// Returns the body's digest, which serves as its ID.
    fn digest(&self) -> Digest {
        // M5: the ID covers the canonical body only, never a signature.
        Digest::of_canonical(self)
    }
}

/// A message body and its signature. The signature is not known to be valid unless the value is
/// wrapped in [`crate::Verified`].
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub struct Signed<B> {
    /// The signed message.
    pub body: B,
    /// The signature, supposedly by the replica that the body names as its signer.
    pub signature: Signature,
}
