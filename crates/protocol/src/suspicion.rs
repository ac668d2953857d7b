//! Why a replica wants another leader (V1 to V9).

use core::fmt;

/// A reason to replace a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Suspicion {
    /// V1: no message of the leader came, and no vote for a new block.
    LeaderSilent,
    /// V2: it orders others' requests and leaves out one that it was given.
    RequestBypassed,
    /// V3: a block that this replica voted for is not agreed on in time.
    BlockStuck,
    /// V4: it signed what no rule allows.
    LeaderMisbehaved,
    /// V4, D10: it asks to be replaced itself.
    LeaderResigned,
    /// V5: it proposes what it is given much later than its peers vote.
    LeaderSlow,
    /// V6: nothing was agreed on under it in time.
    ViewStuck,
    /// V7: too many replicas may not vote under it any more.
    TooManySitOut,
    /// V8: others suspect it, and nothing is agreed on here either.
    OthersSuspect,
    /// V9: its authenticated link is down.
    LinkDown,
    /// D10, D28: this replica leads and cannot go on.
    HandingOver,
    /// P12: it has had its turn.
    TenureOver,
    /// H7: it does not order a change of the members that is complete.
    ChangeHeldBack,
}

impl Suspicion {
    /// V10: whether a sign of life of the leader resolves it.
    pub(crate) const fn ends_with_a_sign_of_life(self) -> bool {
        matches!(self, Self::LeaderSilent | Self::LinkDown)
    }

    /// V10: whether a commit resolves it.
    pub(crate) const fn ends_with_a_commit(self) -> bool {
        let is_about_commits = matches!(self, Self::BlockStuck | Self::ViewStuck | Self::OthersSuspect);
        is_about_commits || self.ends_with_a_sign_of_life()
    }

    /// V10: whether nothing resolves it but the end of the view.
    pub(crate) const fn is_final(self) -> bool {
        matches!(self, Self::LeaderMisbehaved | Self::LeaderResigned | Self::HandingOver)
    }
}

impl fmt::Display for Suspicion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LeaderSilent => "the leader is silent",
            Self::RequestBypassed => "the leader leaves out a request",
            Self::BlockStuck => "a proposed block is not agreed on",
            Self::LeaderMisbehaved => "the leader broke a rule",
            Self::LeaderResigned => "the leader asks to be replaced",
            Self::LeaderSlow => "the leader is much slower than the others",
            Self::ViewStuck => "nothing is agreed on under this leader",
            Self::TooManySitOut => "too many replicas cannot vote under this leader",
            Self::OthersSuspect => "others suspect the leader, and nothing is agreed on",
            Self::LinkDown => "the link to the leader is down",
            Self::HandingOver => "this replica leads and cannot go on",
            Self::TenureOver => "the leader has had its turn",
            Self::ChangeHeldBack => "the leader holds back a change of the members",
        })
    }
}
