//! Membership changes, and the signatures required before a change can be ordered. The wire format
//! is:
//!
//! ```text
//! change  = mode u8 ‖ expires_us u64 ‖ list(leaves u16) ‖ list(consensus_key[32] ‖ link_key[32])
//! control = 1 u8 ‖ change ‖ list(member u16 ‖ approval[64]) ‖ list(consent[64])
//! ```

use crate::block::{Header, MAX_CONTROL_BYTES};
use crate::bounded::{Blob, BoundedVec};
use crate::codec::{decode, encode};
use crate::committee::{Committee, Member, Mode};
use crate::digest::Digest;
use crate::id::{ReplicaId, WallTime};
use crate::limits::MAX_REPLICAS;
use crate::quorum::{Quorum, QuorumError};
use crate::signing::{Domain, Kind, PublicKey, Signable, Signature};
use crate::vote::is_ascending_quorum;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// The tag byte at the start of a header's `control` field for a membership change. No other tag
/// exists.
const CHANGE_OF_MEMBERS: u8 = 1;

/// H42: the bits of `expires` that hold a change's version.
const VERSION_BITS: u64 = 0xFF << 56;
/// The value of those bits in version 2.
const VERSION_2: u64 = 2 << 56;

/// A membership change: the difference between the current committee and the next one.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Change {
    /// The next committee's fault tolerance mode.
    pub mode: Mode,
    /// The expiry time, whose top byte may hold the change's version (H42). Read it with
    /// [`deadline`](Self::deadline).
    pub expires: WallTime,
    /// The replicas that leave, in ascending order.
    pub leave: BoundedVec<ReplicaId, MAX_REPLICAS>,
    /// The replicas that join, in the order in which they are assigned replica IDs.
    pub come: BoundedVec<Member, MAX_REPLICAS>,
}

/// The reason why a membership change is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// The header's `control` field is absent or does not encode a membership change.
    #[error("the block does not contain a membership change")]
    NoChange,
    /// The change would leave both the members and the mode unchanged.
    #[error("there is nothing to change: no member is added or removed, and the mode stays the same")]
    Empty,
    /// The list of leaving replicas names a non-member or is not strictly ascending.
    #[error(
        "the members to remove must belong to the current committee, and be listed once each in ascending order"
    )]
    Strangers,
    /// The next committee is too small or too large for its mode.
    #[error(transparent)]
    Size(#[from] QuorumError),
    /// Too many replicas leave in one change.
    #[error("{count} members would leave at once, but the limit is {most}: split this into several changes")]
    TooManyLeave {
        /// The number of replicas that would leave.
        count: usize,
        /// The maximum number that may leave.
        most: usize,
    },
    /// Too many replicas join in one change.
    #[error("{count} members would join at once, but the limit is {most}: split this into several changes")]
    TooManyCome {
        /// The number of replicas that would join.
        count: usize,
        /// The maximum number that may join.
        most: usize,
    },
    /// A joining replica's key belongs to a current or former member, or appears twice in the
    /// change.
    #[error(
        "the key {} belongs to a current or former member, or is listed twice: a joining replica needs \
         new keys from a new replica directory",
        .0.to_hex()
    )]
    UsedKey(PublicKey),
    /// A joining replica's key is malformed or weak, so no honest key generator could have produced
    /// it.
    #[error("the key {} is unusable: ask its owner for the one in their public identity", .0.to_hex())]
    UnusableKey(PublicKey),
    /// The change does not have exactly a quorum of approvals.
    #[error("a change needs approvals from exactly {0} different members, in ascending order")]
    Approvals(usize),
    /// The change does not have exactly one consent from each joining replica.
    #[error("a change needs the consent of each joining replica, in the order in which they are listed")]
    Consents,
    /// The signature of an approval or a consent is invalid.
    #[error("an approval or a consent is not signed for this change and the current committee")]
    BadSignature,
    /// The block that carries the change is dated after the change's expiry, or also contains
    /// batches.
    #[error("the block that contains the change is past the change's deadline, or is not empty")]
    Misplaced,
}

impl Change {
    /// Returns the change's ID, which is the digest of its encoding.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// Returns the time after which no block may carry this change.
    #[must_use]
    pub const fn deadline(&self) -> WallTime {
        if self.certifies_state() { WallTime(self.expires.0 & !VERSION_BITS) } else { self.expires }
    }

    /// H42: returns true if this is a version 2 change. Its block names the state from which the
    /// next committee starts, and the voters check that state (H41).
    #[doc(hidden)]
    #[must_use]
    pub const fn certifies_state(&self) -> bool {
        self.expires.0 & VERSION_BITS == VERSION_2
    }

    /// Returns this change in version 2, which has another ID.
    #[doc(hidden)]
    #[must_use]
    pub const fn certifying_state(mut self) -> Self {
        self.expires = WallTime((self.expires.0 & !VERSION_BITS) | VERSION_2);
        self
    }

    /// Returns the message that `replica` signs to approve this change.
    #[doc(hidden)]
    #[must_use]
    pub fn approval_of(&self, replica: ReplicaId) -> ChangeApproval {
        ChangeApproval { change: self.id(), replica }
    }

    /// Returns the bytes that the joining replica with consensus key `key` signs to consent, in the
    /// current committee's signing domain.
    #[doc(hidden)]
    #[must_use]
    pub fn consent_bytes(&self, present: &Domain, key: &PublicKey) -> [u8; 65] {
        present.signing_bytes(Kind::Consent, &Digest::of_parts(&[&self.id().0, &key.0]))
    }

    /// Returns the quorum sizes of the next committee.
    ///
    /// # Errors
    /// Fails if a committee with the quorum sizes `present` may not make this change.
    #[doc(hidden)]
    pub fn quorum_after(&self, present: Quorum) -> Result<Quorum, ChangeError> {
        let leave = self.leave.len();
        let joining = self.come.len();
        if !self.leave.is_sorted_by(|a, b| a < b) || !self.leave.iter().all(|id| present.has(*id)) {
            return Err(ChangeError::Strangers);
        }
        let next = Quorum::of(self.mode, present.n() - leave + joining)?;
        if leave == 0 && joining == 0 && next == present {
            return Err(ChangeError::Empty);
        }
        // H4: this limit ensures that an honest remaining replica has the epoch's final block, and
        // that the remaining replicas form a quorum of the next committee.
        if leave > present.changes_at_once() {
            return Err(ChangeError::TooManyLeave { count: leave, most: present.changes_at_once() });
        }
        // H4: a single replica may add any number at once, because growing one by one would pass
        // through a committee of two, which tolerates no failure.
        if joining > next.changes_at_once() && present.n() > 1 {
            return Err(ChangeError::TooManyCome { count: joining, most: next.changes_at_once() });
        }
        Ok(next)
    }

    /// Returns the members of the next committee. Does not check for reuse of former members' keys.
    ///
    /// # Errors
    /// Fails if the committee `present` may not make this change.
    #[doc(hidden)]
    pub fn members_after(&self, present: &Committee) -> Result<Vec<Member>, ChangeError> {
        self.quorum_after(present.quorum()?)?;
        let mut keys = alloc::collections::BTreeSet::<PublicKey>::new();
        let is_used = |key: &PublicKey| present.has_key(key) || !keys.insert(*key);
        if let Some(key) = self.come.iter().flat_map(Member::keys).find(is_used) {
            return Err(ChangeError::UsedKey(key));
        }
        // H1: joining replicas take over the IDs of leaving replicas, and any others are appended.
        let mut members = present.members.to_vec();
        for (place, newcomer) in self.leave.iter().zip(self.come.iter()) {
            members[place.index()] = *newcomer;
        }
        members.extend(self.come.iter().skip(self.leave.len()));
        // H1: fill the remaining gaps, highest first, by moving the last member into each.
        for place in self.leave.iter().skip(self.come.len()).rev() {
            members.swap_remove(place.index());
        }
        Ok(members)
    }
}

/// A replica's approval of a membership change, given on its operator's instruction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChangeApproval {
    /// The ID of the approved change.
    pub change: Digest,
    /// The approving replica.
    pub replica: ReplicaId,
}

impl Signable for ChangeApproval {
    fn kind(&self) -> Kind {
        // H2: use a separate kind, because a replica signs an `Approval` for any statement that the
        // application asks it to.
        Kind::ChangeApproval
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A membership change with all required signatures, as stored in a header's `control` field.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedChange {
    /// The membership change.
    pub change: Change,
    /// Approvals from exactly a quorum of the current committee, in ascending order of replica ID.
    pub approvals: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
    /// One consent signature per joining replica, in the order of `change.come`.
    pub consents: BoundedVec<Signature, MAX_REPLICAS>,
}

impl SignedChange {
    /// Decodes the membership change in `header`, if there is one.
    #[must_use]
    pub fn of(header: &Header) -> Option<Self> {
        let (kind, rest) = header.control.as_ref()?.split_first()?;
        (*kind == CHANGE_OF_MEMBERS).then(|| decode(rest).ok())?
    }

    /// Encodes the change for a header's `control` field. A well-formed change always fits.
    #[must_use]
    pub fn to_blob(&self) -> Option<Blob<MAX_CONTROL_BYTES>> {
        Blob::new(encode(&(CHANGE_OF_MEMBERS, self)))
    }

    /// Checks everything except signatures.
    ///
    /// # Errors
    /// Fails if a committee with the quorum sizes `present` may not order this change.
    pub fn check_form(&self, present: Quorum) -> Result<(), ChangeError> {
        self.change.quorum_after(present)?;
        // H2, H5: require exactly a quorum of approvals, so that the size of a change is bounded.
        let signers = self.approvals.iter().map(|(id, _)| *id);
        if self.approvals.len() != present.quorum() || !is_ascending_quorum(signers, present) {
            return Err(ChangeError::Approvals(present.quorum()));
        }
        if self.consents.len() == self.change.come.len() { Ok(()) } else { Err(ChangeError::Consents) }
    }

    /// Decodes the membership change in `header` and checks everything except signatures.
    ///
    /// # Errors
    /// Fails if the header carries no change, or a change that is not allowed in this header.
    pub fn in_header(header: &Header, present: Quorum) -> Result<Self, ChangeError> {
        let control = Self::of(header).ok_or(ChangeError::NoChange)?;
        control.check_form(present)?;
        // H2: judge expiry by the block's timestamp, never by the local clock. Every release must
        // reach the same verdict, so only the voters enforce a version 2 change's deadline (H41).
        let is_late = header.time > control.change.expires;
        if is_late || !header.batches.is_empty() { Err(ChangeError::Misplaced) } else { Ok(control) }
    }
}
