//! Per-view state, which is reset at every view change.
//!
//! A view is a numbered period with one leader, like a term in Raft.

use crate::agreement::shared_commits::DeferredCommit;
use crate::record::Justification;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{
    Digest, Header, Instant, NewView, ReplicaId, Sequence, TimeoutCertificate, View, WallTime,
};

/// Whether the view change into this view has finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    /// The replica has entered the view but does not know its base block yet.
    Changing,
    /// The base block is known, so the replica can vote.
    Normal,
}

/// Which blocks may be proposed and prepared on top of a block in the current view (H8).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AllowedChildren {
    /// Any block, because the chain contains no membership change.
    Anything,
    /// Only an empty block. The chain has a membership change from an earlier view, and only a new
    /// block on top can commit it (N10).
    EmptyBlock,
    /// No block. The chain has a membership change, and a block of this view can already commit it.
    Nothing,
}

impl AllowedChildren {
    /// Returns which blocks may follow `header`, or `None` if `header` itself is not allowed here.
    pub(crate) fn after(self, header: &Header) -> Option<Self> {
        match self {
            _ if injected_bugs::is_on(Bug::AnythingAboveChange) => Some(Self::Anything),
            Self::Anything => Some(if header.is_change() { Self::Nothing } else { Self::Anything }),
            // Requests after a membership change would be certified but never executed.
            Self::EmptyBlock => (header.batches.is_empty() && !header.is_change()).then_some(Self::Nothing),
            Self::Nothing => None,
        }
    }
}

/// The last block of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Tip {
    pub(crate) sequence: Sequence,
    pub(crate) id: Digest,
    pub(crate) time: WallTime,
    /// Computed while the block and all its ancestors were stored, so it stays correct if they are
    /// later discarded (C7).
    pub(crate) above: AllowedChildren,
}

/// This replica's state in the current view.
#[derive(Debug)]
pub(crate) struct CurrentView {
    /// The view number, which never decreases (D21).
    pub(crate) view: View,
    /// The view's leader (Q6).
    pub(crate) leader: ReplicaId,
    pub(crate) mode: Mode,
    /// The proof that allowed entering this view, which is forwarded to lagging replicas (T4).
    /// [`Justification::Genesis`] in a view above 0 means that the disk lost the proof (D26).
    pub(crate) justification: Justification,
    /// Whether the running process entered the view, as opposed to restarting in it. Only then does
    /// the replica act on a NEWVIEW (V21).
    pub(crate) entered_here: bool,
    /// Whether this process may propose in this view, because it sent the NEWVIEW or is starting
    /// view 0 for the first time (D7).
    pub(crate) leads: bool,
    /// Whether the replica abstains because it restarted in this view. It then prepares no block at
    /// or below its lease (D7).
    pub(crate) sitting_out: bool,
    /// The block whose child may be prepared next: the last prepared header, the view's base, or a
    /// certified block. Its sequence number only increases (N10).
    pub(crate) voted: Option<Tip>,
    /// The block from which voting started in this view: the view's base, or the certified block
    /// that the replica fast-forwarded to. That block and its ancestors are certified.
    pub(crate) base: Sequence,
    /// The highest sequence number for which this replica has queued a COMMIT in this view (N12).
    pub(crate) committed_vote: Sequence,
    /// This replica's COMMIT that only the leader has received so far (N19).
    pub(crate) unshared: Option<DeferredCommit>,
    /// Whether this replica has proposed a block in this view.
    pub(crate) proposed: bool,
    /// This view's NEWVIEW, once received. It is kept for lagging replicas and as possible
    /// evidence.
    pub(crate) new_view: Option<NewView>,
    /// When the replica entered the view.
    pub(crate) entered_at: Instant,
    /// Whether a block of this view has been committed.
    pub(crate) has_committed: bool,
    /// When the last message from the leader, or the last vote for a new slot, arrived.
    pub(crate) leader_heard: Instant,
    /// The highest sequence number for which a vote was seen in this view.
    pub(crate) highest_slot: Sequence,
    /// A shorter first view timeout in microseconds, for a leader that has long been silent (T2).
    pub(crate) first_view_timeout_us: Option<u64>,
    /// Whether the replica has already reported that this leader's timestamps disagree with the
    /// local clock.
    pub(crate) is_untimely_reported: bool,
}

impl CurrentView {
    /// Creates the state for a view that starts at `now`.
    pub(crate) const fn begin(
        view: View,
        leader: ReplicaId,
        justification: Justification,
        now: Instant,
    ) -> Self {
        Self {
            view,
            leader,
            mode: Mode::Changing,
            justification,
            entered_here: true,
            leads: false,
            sitting_out: false,
            voted: None,
            base: Sequence(0),
            committed_vote: Sequence(0),
            unshared: None,
            proposed: false,
            new_view: None,
            entered_at: now,
            has_committed: false,
            leader_heard: now,
            highest_slot: Sequence(0),
            first_view_timeout_us: None,
            is_untimely_reported: false,
        }
    }

    /// D26: returns true if the disk lost the proof that justified entering this view.
    pub(crate) fn lacks_justification(&self) -> bool {
        self.justification.view() != self.view
    }

    /// D26: returns true if the view's justification was lost and `timeout` can replace it.
    pub(crate) fn lacks_timeout(&self, timeout: &TimeoutCertificate) -> bool {
        self.lacks_justification() && timeout.view.next() == self.view
    }
}
