//! The reasons for which a replica asks for a new leader (V1 to V9).

use core::fmt;

/// A reason to replace a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Suspicion {
    /// V1: neither a message from the leader nor a vote for a new block arrived in time.
    LeaderSilent,
    /// V2: the leader skips a relayed request while it orders others.
    RequestBypassed,
    /// V3: a block that this replica voted for was not committed in time.
    BlockStuck,
    /// V4: the leader signed a message that breaks the rules.
    LeaderMisbehaved,
    /// V4, D10: the leader asked to be replaced.
    LeaderResigned,
    /// V5: the leader proposes much more slowly than its peers vote.
    LeaderSlow,
    /// V6: nothing was committed in this view in time.
    ViewStuck,
    /// V7: too many replicas abstain in this view to form a quorum.
    TooManyAbstain,
    /// V8: other replicas suspect the leader, and this replica sees no commits either.
    OthersSuspect,
    /// V9: the authenticated connection to the leader is down.
    LinkDown,
    /// D10, D28: this replica is the leader and cannot continue.
    HandingOver,
    /// P12: the leader's scheduled turn is over.
    TenureOver,
    /// H7: the leader does not propose a fully signed membership change.
    ChangeHeldBack,
    /// V27: the leader's blocks have wasted more disk space than its budget allows.
    LeaderOverdrawn,
}

impl Suspicion {
    /// Returns the reason's label in metrics and benchmark reports.
    #[must_use]
    pub const fn label(self) -> &'static str {
        match self {
            Self::LeaderSilent => "leader_silent",
            Self::RequestBypassed => "request_skipped",
            Self::BlockStuck => "block_stuck",
            Self::LeaderMisbehaved => "leader_misbehaved",
            Self::LeaderResigned => "leader_resigned",
            Self::LeaderSlow => "leader_slow",
            Self::ViewStuck => "view_stuck",
            Self::TooManyAbstain => "too_many_abstain",
            Self::OthersSuspect => "others_suspect",
            Self::LinkDown => "connection_down",
            Self::HandingOver => "handing_over",
            Self::TenureOver => "tenure_over",
            Self::ChangeHeldBack => "change_held_back",
            Self::LeaderOverdrawn => "leader_overdrawn",
        }
    }

    /// V10: returns true if any sign of life from the leader resolves this suspicion.
    pub(crate) const fn is_resolved_by_heartbeat(self) -> bool {
        matches!(self, Self::LeaderSilent | Self::LinkDown)
    }

    /// V10: returns true if a commit resolves this suspicion.
    pub(crate) const fn ends_with_a_commit(self) -> bool {
        let is_about_commits = matches!(self, Self::BlockStuck | Self::ViewStuck | Self::OthersSuspect);
        is_about_commits || self.is_resolved_by_heartbeat()
    }

    /// V10: returns true if this suspicion lasts until the view ends.
    pub(crate) const fn is_final(self) -> bool {
        matches!(self, Self::LeaderMisbehaved | Self::LeaderResigned | Self::HandingOver)
    }
}

impl fmt::Display for Suspicion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LeaderSilent => "the leader is not responding",
            Self::RequestBypassed => "the leader is ignoring a request",
            Self::BlockStuck => "a proposed block was not committed in time",
            Self::LeaderMisbehaved => "the leader violated the protocol",
            Self::LeaderResigned => "the leader asked to be replaced",
            Self::LeaderSlow => "the leader is much slower than the others",
            Self::ViewStuck => "no blocks are being committed under this leader",
            Self::TooManyAbstain => "too many replicas cannot vote under this leader",
            Self::OthersSuspect => "other replicas suspect the leader, and no blocks are being committed",
            Self::LinkDown => "the connection to the leader is down",
            Self::HandingOver => "this replica is the leader and cannot make progress",
            Self::TenureOver => "the leader's term has ended",
            Self::ChangeHeldBack => "the leader is withholding a membership change",
            Self::LeaderOverdrawn => "the leader has wasted too much disk space",
        })
    }
}
