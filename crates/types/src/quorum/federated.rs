//! All that the federated mode does otherwise, besides the sizes in [`Quorum`]'s table.
//!
//! Members may crash there, but none lies. Each difference is one question here, and the rules ask
//! that question, never for the mode. To find where it matters, search for its name.

use super::Quorum;
use crate::committee::Mode;

impl Quorum {
    const fn is_federated(self) -> bool {
        matches!(self.mode, Mode::Federated)
    }

    /// N18: the leader's own PREPARE is the prepare certificate. No follower prepares, so one round
    /// of votes decides.
    #[must_use]
    pub const fn prepares_alone(self) -> bool {
        self.is_federated()
    }

    /// D7: a restarted follower prepares nothing up to its lease. Only in byzantine mode: a
    /// follower that never prepares has forgotten no PREPARE.
    #[must_use]
    pub const fn sits_out_after_restart(self) -> bool {
        !self.prepares_alone()
    }

    /// N19: a follower's own COMMIT and the leader's are a quorum, so followers do not wait for
    /// each other's.
    #[must_use]
    pub const fn commits_through_leader(self) -> bool {
        self.prepares_alone() && matches!(self.n, 2 | 3)
    }

    /// W7: a block whose time is far off waits for another member's vote. In byzantine mode the
    /// PREPAREs of a quorum have judged that time already (W2).
    #[must_use]
    pub const fn doubts_leaders_clock(self) -> bool {
        self.prepares_alone()
    }

    /// C12: no PREPARE echoes a header, so a replica that cannot hear the leader has to ask the
    /// other voters for blocks.
    #[must_use]
    pub const fn only_leader_shows_blocks(self) -> bool {
        self.prepares_alone()
    }

    /// M8: what a member says on its own link counts as checked, and so does each request that it
    /// passes on or proposes.
    #[must_use]
    pub const fn takes_members_word(self) -> bool {
        self.is_federated()
    }

    /// P1: a follower passes a request to the leader without waiting, since its client has sent it
    /// to no other replica.
    #[must_use]
    pub const fn relays_at_once(self) -> bool {
        self.is_federated()
    }

    /// R8: a client listens only to the replicas that it asked, and is told of each new leader.
    #[must_use]
    pub const fn one_answer_suffices(self) -> bool {
        self.is_federated()
    }

    /// The name that released programs know.
    #[doc(hidden)]
    #[must_use]
    pub const fn trusts_members(self) -> bool {
        self.is_federated()
    }
}
