//! A change of the members, and the signatures that let it be ordered.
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

/// What a header's `control` begins with when it changes the members. There is no other kind.
const CHANGE_OF_MEMBERS: u8 = 1;

/// Who the next committee is, said as its difference from the present one.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Change {
    /// The next committee's kind of trust.
    pub mode: Mode,
    /// No block of a later time may carry it.
    pub expires: WallTime,
    /// Who leaves, ascending.
    pub leave: BoundedVec<ReplicaId, MAX_REPLICAS>,
    /// Who comes, in the order of their places.
    pub come: BoundedVec<Member, MAX_REPLICAS>,
}

/// Why a change cannot be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChangeError {
    /// The header has no `control`, or other bytes there.
    #[error("the block carries no change of the members")]
    NoChange,
    /// All would stay as it is.
    #[error("nobody leaves, nobody comes, and the mode stays: there is nothing to change")]
    Empty,
    /// Those who leave are not members in ascending order.
    #[error("those who leave must be members of the present committee, each named once, in ascending order")]
    Strangers,
    /// The next committee is too small or too large for its mode.
    #[error(transparent)]
    Size(#[from] QuorumError),
    /// Too many leave at once.
    #[error("{count} members would leave at once, and {most} may: make several changes, one after the other")]
    TooManyLeave {
        /// How many would.
        count: usize,
        /// How many may.
        most: usize,
    },
    /// Too many come at once.
    #[error("{count} members would come at once, and {most} may: make several changes, one after the other")]
    TooManyCome {
        /// How many would.
        count: usize,
        /// How many may.
        most: usize,
    },
    /// A newcomer's key is or was a member's, or stands twice in the change.
    #[error(
        "the key {} is or was a member's, or is named twice: a newcomer needs the keys of a new home (`outvote init`)",
        .0.to_hex()
    )]
    UsedKey(PublicKey),
    /// A key that no honest key generator makes.
    #[error("the key {} is unusable: ask its owner for the one that `outvote init` printed", .0.to_hex())]
    UnusableKey(PublicKey),
    /// Not exactly a quorum of approvals.
    #[error("a change takes the approvals of exactly {0} different members, in ascending order")]
    Approvals(usize),
    /// Not one consent for each newcomer.
    #[error("a change takes the consent of each newcomer, in their order")]
    Consents,
    /// An approval or a consent does not hold.
    #[error("an approval or a consent is not signed for this change and the present committee")]
    BadSignature,
    /// The block that carries it is too late, or has batches as well.
    #[error("the block that carries the change is later than the change allows, or is not empty")]
    Misplaced,
}

impl Change {
    /// The change's identity.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// What a member signs to approve it.
    #[must_use]
    pub fn approval_of(&self, replica: ReplicaId) -> ChangeApproval {
        ChangeApproval { change: self.id(), replica }
    }

    /// What the newcomer with this consensus key signs, in the present committee's domain.
    #[must_use]
    pub fn consent_bytes(&self, present: &Domain, key: &PublicKey) -> [u8; 65] {
        present.signing_bytes(Kind::Consent, &Digest::of_parts(&[&self.id().0, &key.0]))
    }

    /// The sizes of the next committee.
    ///
    /// # Errors
    /// When a committee of the present sizes may not make this change.
    pub fn quorum_after(&self, present: Quorum) -> Result<Quorum, ChangeError> {
        let (leave, come) = (self.leave.len(), self.come.len());
        if !self.leave.is_sorted_by(|a, b| a < b) || !self.leave.iter().all(|id| present.has(*id)) {
            return Err(ChangeError::Strangers);
        }
        let next = Quorum::of(self.mode, present.n() - leave + come)?;
        if leave == 0 && come == 0 && next == present {
            return Err(ChangeError::Empty);
        }
        // H4: a correct member that stays has the border, and those who stay are the next quorum.
        if leave > present.changes_at_once() {
            return Err(ChangeError::TooManyLeave { count: leave, most: present.changes_at_once() });
        }
        // H4: of two members none may be away, so one that is alone takes in all at once.
        if come > next.changes_at_once() && present.n() > 1 {
            return Err(ChangeError::TooManyCome { count: come, most: next.changes_at_once() });
        }
        Ok(next)
    }

    /// The members of the next committee. Knows nothing of former members' keys.
    ///
    /// # Errors
    /// When the present committee may not make this change.
    pub fn members_after(&self, present: &Committee) -> Result<Vec<Member>, ChangeError> {
        self.quorum_after(present.quorum()?)?;
        let mut keys: alloc::collections::BTreeSet<PublicKey> = present.keys().collect();
        if let Some(key) = self.come.iter().flat_map(Member::keys).find(|key| !keys.insert(*key)) {
            return Err(ChangeError::UsedKey(key));
        }
        // H1: newcomers take the places of those who leave, and more are appended.
        let mut members = present.members.to_vec();
        for (place, newcomer) in self.leave.iter().zip(self.come.iter()) {
            members[place.index()] = *newcomer;
        }
        members.extend(self.come.iter().skip(self.leave.len()));
        // H1: the last member moves into the highest place that is left over, and so on.
        for place in self.leave.iter().skip(self.come.len()).rev() {
            members.swap_remove(place.index());
        }
        Ok(members)
    }
}

/// A member's yes to a change, which its operator gave.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct ChangeApproval {
    /// The change's identity.
    pub change: Digest,
    /// Who agrees.
    pub replica: ReplicaId,
}

impl Signable for ChangeApproval {
    fn kind(&self) -> Kind {
        // H2: a member signs an `Approval` for whatever the application asks.
        Kind::ChangeApproval
    }
    fn signer(&self) -> ReplicaId {
        self.replica
    }
}

/// A change with all the signatures that it takes: what a header's `control` holds.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Control {
    /// The change.
    pub change: Change,
    /// Of exactly a quorum, ascending.
    pub approvals: BoundedVec<(ReplicaId, Signature), MAX_REPLICAS>,
    /// Of each newcomer, in their order.
    pub consents: BoundedVec<Signature, MAX_REPLICAS>,
}

impl Control {
    /// What this header carries, if that is a change.
    #[must_use]
    pub fn of(header: &Header) -> Option<Self> {
        let (kind, rest) = header.control.as_ref()?.split_first()?;
        (*kind == CHANGE_OF_MEMBERS).then(|| decode(rest).ok())?
    }

    /// As a header carries it. Each one that is well-formed fits.
    #[must_use]
    pub fn to_blob(&self) -> Option<Blob<MAX_CONTROL_BYTES>> {
        Blob::new(encode(&(CHANGE_OF_MEMBERS, self)))
    }

    /// All that can be judged without keys.
    ///
    /// # Errors
    /// When a committee of these sizes may not order it.
    pub fn check_form(&self, present: Quorum) -> Result<(), ChangeError> {
        self.change.quorum_after(present)?;
        // H2, H5: exactly so many, so that a change has a bounded size.
        let signers = self.approvals.iter().map(|(id, _)| *id);
        if self.approvals.len() != present.quorum() || !is_ascending_quorum(signers, present) {
            return Err(ChangeError::Approvals(present.quorum()));
        }
        if self.consents.len() == self.change.come.len() { Ok(()) } else { Err(ChangeError::Consents) }
    }

    /// The change in this header, as far as it can be judged without keys.
    ///
    /// # Errors
    /// When there is none, or none that this header may carry.
    pub fn in_header(header: &Header, present: Quorum) -> Result<Self, ChangeError> {
        let control = Self::of(header).ok_or(ChangeError::NoChange)?;
        control.check_form(present)?;
        // H2: the block's own time decides, and no clock.
        let is_late = header.time > control.change.expires;
        if is_late || !header.batches.is_empty() { Err(ChangeError::Misplaced) } else { Ok(control) }
    }
}
