//! Sign an application's own statements, and verify them identically on every replica.
//!
//! A request's signature covers only its operations. For anything else that a user signs with the
//! same key, such as a message that stays outside the log, define a [`Topic`]. Its signatures are
//! valid in one cluster only, and cannot be passed off as any of the protocol's signatures.
//!
//! ```
//! use outvote_sdk::protocol::Domain;
//! use outvote_sdk::unstable::statements::Topic;
//! use outvote_sdk::{Digest, KeyPair};
//!
//! const BID: Topic = Topic::named("auction bid");
//!
//! # let cluster_id = Digest::ZERO;
//! let clients = Domain::clients(&cluster_id);
//! let ada = KeyPair::from_seed([1; 32]);
//! let signature = BID.sign(&ada, &clients, b"70 euros");
//! assert!(BID.verify(ada.public_key(), &clients, b"70 euros", signature));
//! assert!(!BID.verify(ada.public_key(), &clients, b"90 euros", signature));
//! ```
//!
//! A replica signs an [`Approval`] instead, with [`sign_approval`], and the application checks it
//! with [`is_approved`]. In `apply` and `query`, `StateReader::members` returns the [`Members`],
//! which contain the committee and both signing domains.

use outvote_crypto::{Check, Sign, Verifier, Verify as _, sign_body};
use outvote_types::caller::RESERVED_PREFIXES;
use outvote_types::{Digest, Domain, Kind, PublicKey, Signable as _, Signature};
use std::sync::LazyLock;

pub use outvote_application::Members;
pub use outvote_types::{Approval, Signed};

/// It caches keys, but the cache never affects a result.
static VERIFIER: LazyLock<Verifier> = LazyLock::new(Verifier::default);

/// One type of statement that users sign. The signature covers the cluster, the topic's name and
/// the statement's content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Topic {
    name: Option<&'static str>,
}

impl Topic {
    /// The topic whose name is the signer's public key. Nobody can find a key pair whose public key
    /// spells a name of the protocol, because those have at least 16 bytes.
    pub const SIGNER: Self = Self { name: None };

    /// Defines a topic. The name is hashed directly before the content, so none of your names may
    /// be the beginning of another. Choose at least 12 bytes if you also use [`Self::SIGNER`].
    ///
    /// # Panics
    /// Panics if the name and a name of the protocol begin with one another, because a statement
    /// could then be mistaken for the protocol's. In a constant, this is a compile error:
    ///
    /// ```compile_fail,E0080
    /// # use outvote_sdk::unstable::statements::Topic;
    /// const TOO_SHORT: Topic = Topic::named("outvote");
    /// # assert_ne!(TOO_SHORT, Topic::SIGNER);
    /// ```
    #[must_use]
    pub const fn named(name: &'static str) -> Self {
        let mut index = 0;
        while index < RESERVED_PREFIXES.len() {
            assert!(
                differ(name.as_bytes(), RESERVED_PREFIXES[index]),
                "this topic's name overlaps a name of the protocol: start it with your application's name"
            );
            index += 1;
        }
        Self { name: Some(name) }
    }

    /// Returns the bytes that `signer` signs, for test vectors and for keys held elsewhere.
    #[must_use]
    pub fn signing_bytes(self, signer: &PublicKey, clients: &Domain, content: &[u8]) -> [u8; 65] {
        let name = self.name.map_or(&signer.0[..], str::as_bytes);
        clients.signing_bytes(Kind::Question, &Digest::of_parts(&[name, content]))
    }

    /// Signs `content` for the cluster whose client signing domain is `clients`.
    #[must_use]
    pub fn sign<S: Sign + ?Sized>(self, signer: &S, clients: &Domain, content: &[u8]) -> Signature {
        signer.sign(&self.signing_bytes(&signer.public_key(), clients, content))
    }

    /// Returns true if `signer` signed `content` under this topic.
    #[must_use]
    pub fn verify(self, signer: PublicKey, clients: &Domain, content: &[u8], signature: Signature) -> bool {
        is_signed(signer, self.signing_bytes(&signer, clients, content), signature)
    }
}

/// Returns true if neither byte string begins with the other.
const fn differ(one: &[u8], other: &[u8]) -> bool {
    let mut index = 0;
    while index < one.len() && index < other.len() {
        if one[index] != other[index] {
            return true;
        }
        index += 1;
    }
    false
}

/// Returns true if `key` signed `bytes`, by the rules that replicas apply to requests. Those refuse
/// the weak keys for which anybody can sign.
///
/// Use it for an operation's author, or for a format of your own that outlives its cluster. Start
/// such a format with a digest of bytes that do not begin with [`Domain::TAG`], so that it differs
/// from everything that the protocol signs.
#[must_use]
pub fn is_signed(key: PublicKey, bytes: [u8; 65], signature: Signature) -> bool {
    VERIFIER.is_usable_key(&key) && VERIFIER.verify_one(&Check { key, bytes, signature })
}

/// Returns the result of [`is_signed`] for each key, bytes and signature, in order. It verifies
/// them in batches, which is faster, above all if the keys repeat.
#[must_use]
pub fn are_signed(statements: &[(PublicKey, [u8; 65], Signature)]) -> Vec<bool> {
    let checks: Vec<Check> =
        statements.iter().map(|&(key, bytes, signature)| Check { key, bytes, signature }).collect();
    let verdicts = VERIFIER.verify_all(&checks);
    checks
        .iter()
        .zip(verdicts)
        .map(|(check, is_valid)| is_valid && VERIFIER.is_usable_key(&check.key))
        .collect()
}

/// Signs `approval` with a replica's consensus key, in its committee's signing domain.
#[must_use]
pub fn sign_approval<S: Sign + ?Sized>(key: &S, replicas: &Domain, approval: Approval) -> Signed<Approval> {
    sign_body(key, replicas, approval)
}

/// Returns true if the committee member that `approval` names has signed it.
#[must_use]
pub fn is_approved(members: &Members, approval: &Signed<Approval>) -> bool {
    let Signed { body, signature } = approval;
    let bytes = members.replicas.signing_bytes(body.kind(), &body.digest());
    let member = members.committee.member(body.replica);
    member.is_some_and(|member| is_signed(member.consensus_key, bytes, *signature))
}
