//! The records of the write-ahead log, which hold the state that must survive a crash (D rules).

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::limits::MAX_REPLICAS;
use outvote_types::{
    Block, BoundedVec, Certificate, CheckpointCertificate, Digest, Epoch, EpochBase, Evidence, NewView, Rank,
    Sequence, Signature, SignedHeader, TimeoutCertificate, View,
};

/// The proof that allowed a replica to enter its view. It is forwarded to lagging replicas.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Justification {
    /// View 0 needs no proof.
    Genesis,
    /// A quorum suspected the previous view's leader.
    Timeout(TimeoutCertificate),
    /// The view's leader sent a valid NEWVIEW.
    NewView(Box<NewView>),
    /// A quorum has already voted in the view.
    Certificate(Certificate),
}

impl Justification {
    /// Returns the view that this proof allows a replica to enter (V12).
    #[must_use]
    pub const fn view(&self) -> View {
        match self {
            Self::Genesis => View(0),
            Self::Timeout(timeout) => timeout.view.next(),
            Self::NewView(new_view) => new_view.signed.body.view,
            Self::Certificate(certificate) => certificate.view,
        }
    }
}

/// The persisted voting state, comparable to Raft's `currentTerm` and `votedFor`. Each record is
/// stored twice within one write, because no peer can restore it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct VotingState {
    /// Increases with each record. A counter lower than one seen before indicates a rolled-back
    /// disk.
    pub counter: u64,
    /// The epoch of the committee in which the replica votes.
    pub epoch: Epoch,
    /// The highest view that the replica has entered.
    pub view: View,
    /// The lease: the highest sequence number that the replica may have prepared in this view.
    pub lease: Sequence,
    /// The rank of the lock, which is the replica's highest certificate.
    pub high_rank: Rank,
    /// The ID of the locked block.
    pub high_id: Digest,
}

/// The epoch that marks a key as retired from voting (D24). No committee has this epoch.
const NEVER: Epoch = Epoch(u64::MAX);

impl VotingState {
    /// Returns the voting state of a log without any votes. H15: nothing carries over from an
    /// earlier epoch.
    pub(crate) fn first(epoch: Epoch, base: &EpochBase) -> Self {
        Self {
            counter: 0,
            epoch,
            view: View(0),
            lease: Sequence(0),
            high_rank: base.rank(),
            high_id: base.id,
        }
    }

    /// Returns a voting state that forbids all further voting.
    pub(crate) const fn retired(self) -> Self {
        Self { counter: self.counter.saturating_add(1), epoch: NEVER, ..self }
    }

    pub(crate) fn is_retired(&self) -> bool {
        self.epoch == NEVER
    }
}

/// A record of the write-ahead log. Large, rare variants are boxed, because most records are small.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Record {
    /// The voting state. The storage layer writes it twice, to different sectors within one write.
    Promise(VotingState),
    /// The proof for entering a view. It precedes that view's voting state in the same group.
    Justification(Justification),
    /// A block with its batches. The `Arc` avoids copying a block that is in memory anyway.
    Block(Arc<Block>),
    /// A prepare or commit certificate.
    Certificate(Certificate),
    /// The certificate of a stable checkpoint.
    Stable(CheckpointCertificate),
    /// Evidence that a replica lied.
    Evidence(Box<Evidence>),
    /// A fetched state was installed, and the log continues after its checkpoint.
    Installed {
        /// The checkpoint certificate that proves the state.
        certificate: CheckpointCertificate,
        /// The header of the checkpoint's block.
        header: Box<SignedHeader>,
    },
    /// This key must never vote again, for example because the disk is an old copy (D18).
    Retired,
    /// A version of the engine's rules, with every replica's approval. Stored logs contain this
    /// record. It is never written, and has no effect.
    EngineCertificate(u8, BoundedVec<Signature, MAX_REPLICAS>),
}

/// The first byte of an encoded [`Record::Block`].
const BLOCK_TAG: u8 = 2;

impl Record {
    /// Returns the sequence number of an encoded block record, or `None` for other records. Only
    /// the header is decoded, so that recovery can cheaply skip blocks executed long ago.
    #[must_use]
    pub fn block_sequence(encoded: &[u8]) -> Option<Sequence> {
        let (tag, mut header) = encoded.split_first()?;
        let header = (*tag == BLOCK_TAG).then(|| SignedHeader::deserialize(&mut header).ok())?;
        header.map(|header| header.body.sequence)
    }
}

/// Whether a replica may vote, judging by the voting state on its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Voting {
    /// The voting state is intact.
    Allowed,
    /// The voting state is intact, but earlier records of the same unfinished write may be missing.
    /// No message depended on that write (D13), so a lock whose certificate is missing can be
    /// ignored.
    AllowedAfterGap {
        /// The last voting state before the gap, which names the previous lock.
        before: VotingState,
    },
    /// The voting state is intact, but another process deliberately uses the same key, so rollback
    /// detection (D18) is disabled. Only the simulator uses this, to model a liar.
    Twin,
    /// The voting state is lost or belongs to another replica or epoch. The replica follows the log
    /// and serves data, but never votes with this key.
    Observer {
        /// The rule number and a short explanation.
        why: &'static str,
    },
}

/// The data that the storage layer found on disk at startup.
#[derive(Clone, Debug)]
pub struct Recovered {
    /// The log's intact records in order, including the latest voting state.
    pub records: Vec<Record>,
    /// The sequence number and ID of the last executed block. At genesis, these are 0 and the
    /// genesis ID.
    pub executed: (Sequence, Digest),
    /// The header of the last executed block, or `None` at genesis.
    pub executed_header: Option<SignedHeader>,
    /// Whether the voting state allows voting.
    pub voting: Voting,
    /// Whether this is the first start after `init`. The replica has then never voted and need not
    /// abstain.
    pub first_start: bool,
}
