//! All the ways in which crash-tolerant ("federated") mode differs from Byzantine mode, apart from
//! the sizes in [`Quorum`].
//!
//! In crash-tolerant mode, replicas may crash but never lie. Each difference has its own predicate
//! here, and the protocol code calls the predicate instead of checking the mode. Search for a
//! predicate's name to see where that difference applies.

use super::Quorum;
use crate::committee::Mode;

impl Quorum {
    const fn is_federated(self) -> bool {
        matches!(self.mode, Mode::Federated)
    }

    /// N18: returns true if the leader's own PREPARE vote is a complete prepare certificate.
    /// Followers then send no PREPARE, so a block commits after one round of votes.
    #[must_use]
    pub const fn prepares_alone(self) -> bool {
        self.is_federated()
    }

    /// D7: returns true if a restarted follower abstains from PREPARE votes up to its lease. This
    /// is only needed in Byzantine mode, because a follower that never sends PREPARE cannot have
    /// forgotten one.
    #[must_use]
    pub const fn sits_out_after_restart(self) -> bool {
        !self.prepares_alone()
    }

    /// N19: returns true if a follower's COMMIT vote and the leader's form a quorum, so that
    /// followers need not wait for each other's votes.
    #[must_use]
    pub const fn commits_through_leader(self) -> bool {
        self.prepares_alone() && matches!(self.n, 2 | 3)
    }

    /// W7: returns true if a block whose timestamp is far from the local clock must wait for
    /// another member's vote. In Byzantine mode, a quorum has already checked the timestamp before
    /// voting PREPARE (W2).
    #[must_use]
    pub const fn doubts_leaders_clock(self) -> bool {
        self.prepares_alone()
    }

    /// C12: returns true if only the leader distributes headers, because there are no PREPARE votes
    /// to carry copies. A replica that cannot reach the leader must then fetch blocks from the
    /// other voters.
    #[must_use]
    pub const fn only_leader_shows_blocks(self) -> bool {
        self.prepares_alone()
    }

    /// M8: returns true if messages on a member's authenticated connection are trusted without
    /// signature verification, including the requests that it relays or proposes.
    #[must_use]
    pub const fn takes_members_word(self) -> bool {
        self.is_federated()
    }

    /// P1: returns true if a follower relays a request to the leader immediately, because the
    /// client has sent it to no other replica.
    #[must_use]
    pub const fn relays_at_once(self) -> bool {
        self.is_federated()
    }

    /// R8: returns true if one replica's response is enough. The client then listens only to the
    /// replicas that it contacted, and is notified of each new leader.
    #[must_use]
    pub const fn one_answer_suffices(self) -> bool {
        self.is_federated()
    }
}
