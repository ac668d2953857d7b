//! The border between two epochs: its proof, the committee behind it, and where that one begins.

use crate::block::Header;
use crate::bounded::BoundedVec;
use crate::change::{ChangeError, Control};
use crate::committee::Committee;
use crate::digest::Digest;
use crate::evidence::is_header_allowed;
use crate::id::{Epoch, Rank, ReplicaId, Sequence, View, WallTime};
use crate::planted::{self, Bug};
use crate::quorum::Quorum;
use crate::rules_mark::marked_salt;
use crate::signing::PublicKey;
use crate::vote::{Certificate, Phase};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// Headers in a border proof at most: one more for each view that ended between the border's
/// proposal and its commit.
pub const MAX_BORDER_HEADERS: usize = 4096;

/// That an epoch has ended with this block.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BorderProof {
    /// The border, and the empty blocks from there up to the certified one.
    pub headers: BoundedVec<Header, MAX_BORDER_HEADERS>,
    /// COMMITs of the committee that ends, for the last of them.
    pub certificate: Certificate,
}

/// Why a border proof is not believed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BorderError {
    /// A line of committees begins with another than the first one.
    #[error("a committee of epoch {0} is believed only with the proofs from the first committee on")]
    NotFirst(Epoch),
    /// It is for another committee to judge.
    #[error("the proof ends epoch {found}, and the one of epoch {expected} is needed")]
    OtherEpoch {
        /// The epoch of the committee that was to judge it.
        expected: Epoch,
        /// The proof's.
        found: Epoch,
    },
    /// The headers are not what H10 asks for.
    #[error("the proof's headers do not lead from a change over empty blocks to the certified block")]
    NoChain,
    /// The certificate does not hold.
    #[error("no quorum of the committee that ends has signed COMMIT for the border")]
    NotCommitted,
    /// The change does not hold.
    #[error("the border's change is not valid: {0}")]
    Change(#[from] ChangeError),
    /// One epoch has ended in two ways.
    #[error(
        "epoch {epoch} has two borders, so more of its members' keys lie than can be outvoted; these signed both: {}. \
         Ask the members which committee is theirs",
        names(signers)
    )]
    TwoBorders {
        /// Which.
        epoch: Epoch,
        /// The members of that epoch whose COMMITs are in both proofs.
        signers: Vec<ReplicaId>,
    },
}

fn names(signers: &[ReplicaId]) -> alloc::string::String {
    signers.iter().map(|id| alloc::format!("member {id}")).collect::<Vec<_>>().join(", ")
}

impl BorderProof {
    /// The border's header; `None` in a proof without any.
    #[must_use]
    pub fn border(&self) -> Option<&Header> {
        self.headers.first()
    }

    /// The epoch that it claims to end.
    #[must_use]
    pub fn epoch(&self) -> Option<Epoch> {
        self.border().map(|border| border.epoch)
    }

    /// All that can be judged without keys; gives the border.
    ///
    /// # Errors
    /// When no signatures could make it a proof for a committee of these sizes and this epoch.
    pub fn check_form(&self, quorum: Quorum, epoch: Epoch) -> Result<&Header, BorderError> {
        let (border, above) = self.headers.split_first().ok_or(BorderError::NoChain)?;
        if border.epoch != epoch {
            return Err(BorderError::OtherEpoch { expected: epoch, found: border.epoch });
        }
        Control::in_header(border, quorum)?;
        let mut last = border;
        for header in above {
            // H8, H10: whatever stood above the border would be certified and never executed.
            let is_child = header.parent == last.id() && header.sequence.since(last.sequence) == 1;
            if !is_child || !header.batches.is_empty() || header.is_change() {
                return Err(BorderError::NoChain);
            }
            last = header;
        }
        let certificate = &self.certificate;
        let are_allowed = self.headers.iter().all(|header| is_header_allowed(header, quorum, epoch));
        if !are_allowed || certificate.id != last.id() || certificate.rank() != last.rank() {
            return Err(BorderError::NoChain);
        }
        let is_final = (certificate.phase == Phase::Commit || planted::is_on(Bug::EndsOnPrepares))
            && certificate.is_well_formed(quorum);
        if is_final { Ok(border) } else { Err(BorderError::NotCommitted) }
    }
}

impl Committee {
    /// The committee that follows this one if this header is its border. Checks no signature.
    ///
    /// # Errors
    /// When the header carries no change that this committee may make.
    pub fn after(&self, border: &Header) -> Result<Self, ChangeError> {
        let change = Control::in_header(border, self.quorum()?)?.change;
        // H11: so each committee's digest covers all that led to it.
        let salt = Digest::of_parts(&[b"outvote/border", &self.config_digest().0, &border.id().0]);
        let next = Self {
            genesis_salt: marked_salt(salt.0, self.initial_rules()),
            epoch: self.epoch.next(),
            mode: if planted::is_on(Bug::OldQuorumCounts) && change.come.len() >= change.leave.len() {
                self.mode
            } else {
                change.mode
            },
            demo: self.demo,
            parameters: self.parameters,
            members: BoundedVec::truncated(change.members_after(self)?),
        };
        Ok(next.in_epoch(self.epoch.next(), self.cluster_id()))
    }
}

/// Where an epoch begins: at genesis, or at the border of the one before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Base {
    /// That block's place.
    pub sequence: Sequence,
    /// The block.
    pub id: Digest,
    /// Its time.
    pub time: WallTime,
    /// The keys of all earlier committees (H1).
    pub former_keys: BTreeSet<PublicKey>,
}

impl Base {
    /// Of a cluster's first committee.
    #[must_use]
    pub fn genesis(first: &Committee) -> Self {
        Self {
            sequence: Sequence(0),
            id: first.genesis_id(),
            time: WallTime(0),
            former_keys: BTreeSet::new(),
        }
    }

    /// The rank of a lock on it.
    #[must_use]
    pub fn rank(&self) -> Rank {
        if planted::is_on(Bug::BorderRanksAsGenesis) {
            return Rank::default();
        }
        // H15: below each certificate of the epoch, whichever view ordered the border.
        Rank { view: View(0), sequence: self.sequence }
    }
}
