//! Epoch changes. The final block of an epoch contains a membership change, and file formats call
//! it the border. This module defines the proof that a final block was committed, the next
//! committee, and the starting point of the next epoch.

use crate::block::Header;
use crate::bounded::BoundedVec;
use crate::change::{ChangeError, SignedChange};
use crate::committee::Committee;
use crate::digest::Digest;
use crate::evidence::is_header_allowed;
use crate::id::{Epoch, Rank, ReplicaId, Sequence, View, WallTime};
use crate::injected_bugs::{self, Bug};
use crate::quorum::Quorum;
use crate::rules_mark::salt_with_rules_version;
use crate::signing::PublicKey;
use crate::vote::{Certificate, Phase};
use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};

/// Maximum number of headers in a `EpochChangeProof`. A proof grows by one header for each view
/// that ended between the proposal of the epoch's final block and its commit.
pub const MAX_BORDER_HEADERS: usize = 4096;

/// An epoch change proof: shows that the final block of an epoch was committed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct EpochChangeProof {
    /// The header of the epoch's final block, followed by those of the empty blocks up to the
    /// certified block.
    pub headers: BoundedVec<Header, MAX_BORDER_HEADERS>,
    /// The outgoing committee's commit certificate for the last header in `headers`.
    pub certificate: Certificate,
}

/// The reason why an epoch change proof was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EpochChangeError {
    /// A chain of committees does not start with the genesis committee.
    #[error(
        "a committee of epoch {0} can be trusted only with the epoch change proofs that lead to it \
        from the first committee"
    )]
    NotFirst(Epoch),
    /// The proof ends a different epoch than the verifying committee's.
    #[error("the proof ends epoch {found}, but a proof for epoch {expected} is needed")]
    OtherEpoch {
        /// The epoch of the verifying committee.
        expected: Epoch,
        /// The epoch that the proof ends.
        found: Epoch,
    },
    /// The headers do not form a chain from a membership change through empty blocks to the
    /// certified block (H10).
    #[error(
        "the proof's headers do not form a chain from a membership change, through empty blocks, to \
        the certified block"
    )]
    NoChain,
    /// The commit certificate is invalid.
    #[error("the epoch's final block lacks COMMIT votes from a quorum of the outgoing committee")]
    NotCommitted,
    /// The membership change is invalid.
    #[error("the membership change in the proof is invalid: {0}")]
    Change(#[from] ChangeError),
    /// Two valid proofs name different final blocks for the same epoch.
    #[error(
        "epoch {epoch} has two different final blocks, so more of its members lied than the cluster \
         tolerates; these signed both: {}. Ask the operators which committee is the real one",
        names(signers)
    )]
    TwoBorders {
        /// The epoch with two final blocks.
        epoch: Epoch,
        /// The replicas of that epoch whose COMMIT votes appear in both proofs.
        signers: Vec<ReplicaId>,
    },
}

fn names(signers: &[ReplicaId]) -> alloc::string::String {
    signers.iter().map(|id| alloc::format!("member {id}")).collect::<Vec<_>>().join(", ")
}

impl EpochChangeProof {
    /// Returns the header of the epoch's final block, or `None` if the proof has no headers.
    #[must_use]
    pub fn border(&self) -> Option<&Header> {
        self.headers.first()
    }

    /// Returns the epoch that the proof claims to end.
    #[must_use]
    pub fn epoch(&self) -> Option<Epoch> {
        self.border().map(|final_block| final_block.epoch)
    }

    /// H41: returns the state root after the final block, if this proof certifies one. The proof
    /// must have been verified.
    #[must_use]
    pub fn certified_state_root(&self) -> Option<Digest> {
        let final_block = self.border()?;
        // H42: under version 1, the voters do not check the field, so a liar can fill it freely.
        let is_checked = SignedChange::of(final_block)?.change.certifies_state();
        final_block.new_view_digest.filter(|_| is_checked)
    }

    /// Checks everything except signatures, and returns the header of the epoch's final block.
    ///
    /// # Errors
    /// Fails if the proof is malformed for a committee with this `quorum` and `epoch`, regardless
    /// of its signatures.
    pub fn check_form(&self, quorum: Quorum, epoch: Epoch) -> Result<&Header, EpochChangeError> {
        let (final_block, above) = self.headers.split_first().ok_or(EpochChangeError::NoChain)?;
        if final_block.epoch != epoch {
            return Err(EpochChangeError::OtherEpoch { expected: epoch, found: final_block.epoch });
        }
        SignedChange::in_header(final_block, quorum)?;
        let mut last = final_block;
        for header in above {
            // H8, H10: blocks after the epoch's final block must be empty, because their contents
            // would be certified but never executed.
            let is_child = header.parent == last.id() && header.sequence.since(last.sequence) == 1;
            if !is_child || !header.batches.is_empty() || header.is_change() {
                return Err(EpochChangeError::NoChain);
            }
            last = header;
        }
        let certificate = &self.certificate;
        let are_allowed = self.headers.iter().all(|header| is_header_allowed(header, quorum, epoch));
        if !are_allowed || certificate.id != last.id() || certificate.rank() != last.rank() {
            return Err(EpochChangeError::NoChain);
        }
        let is_final = (certificate.phase == Phase::Commit || injected_bugs::is_on(Bug::EndsOnPrepares))
            && certificate.is_well_formed(quorum);
        if is_final { Ok(final_block) } else { Err(EpochChangeError::NotCommitted) }
    }
}

impl Committee {
    /// Returns the next committee, assuming that `border` is the final block of this committee's
    /// epoch. Does not verify signatures.
    ///
    /// # Errors
    /// Fails if the header does not carry a membership change that this committee may make.
    pub fn after(&self, final_block: &Header) -> Result<Self, ChangeError> {
        let change = SignedChange::in_header(final_block, self.quorum()?)?.change;
        // H11: the salt chains the committees, so each committee's digest covers its entire
        // history.
        let salt = Digest::of_parts(&[b"outvote/border", &self.config_digest().0, &final_block.id().0]);
        let next = Self {
            genesis_salt: salt_with_rules_version(salt.0, self.initial_rules()),
            epoch: self.epoch.next(),
            mode: if injected_bugs::is_on(Bug::OldQuorumCounts) && change.come.len() >= change.leave.len() {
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

/// The block on which an epoch builds: genesis, or the final block of the previous epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EpochBase {
    /// The base block's sequence number.
    pub sequence: Sequence,
    /// The base block's ID.
    pub id: Digest,
    /// The base block's timestamp.
    pub time: WallTime,
    /// The keys of all earlier committees (H1).
    pub former_keys: BTreeSet<PublicKey>,
}

impl EpochBase {
    /// Returns the base of a cluster's first epoch.
    #[must_use]
    pub fn genesis(first: &Committee) -> Self {
        Self {
            sequence: Sequence(0),
            id: first.genesis_id(),
            time: WallTime(0),
            former_keys: BTreeSet::new(),
        }
    }

    /// Returns the rank of a lock on the base block.
    #[must_use]
    pub fn rank(&self) -> Rank {
        if injected_bugs::is_on(Bug::FinalBlockRanksAsGenesis) {
            return Rank::default();
        }
        // H15: view 0 ranks below every certificate of the new epoch, no matter in which view the
        // base block was ordered.
        Rank { view: View(0), sequence: self.sequence }
    }
}
