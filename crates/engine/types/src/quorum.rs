//! Quorum arithmetic for every committee size, in both fault tolerance modes.
//!
//! | | Byzantine | crash-tolerant (`federated`) |
//! | --- | --- | --- |
//! | lying replicas tolerated, `f` | `floor((n-1)/3)` | 0 |
//! | quorum size, `q` | `ceil(2n/3)` | `floor(n/2) + 1` |
//! | replicas that may be offline | `n - q` | `n - q` |
//! | weak quorum (includes an honest replica), `w` | `f + 1` | 1 |
//! | replicas needed to overrule a replica's own state | `f + 1` | `q` |
//!
//! Do not use the textbook formula `2f + 1` for `q`. With n = 5 two such sets could share only one
//! replica, which might lie, and with n = 6 they could be disjoint.
//!
//! `quorum/federated.rs` lists the other differences between the two modes.

mod federated;

use crate::committee::Mode;
use crate::id::{ReplicaId, View};
use crate::injected_bugs::{self, Bug};
use crate::limits::MAX_REPLICAS;
use core::fmt;

/// The quorum sizes for a given number of replicas and fault tolerance mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quorum {
    mode: Mode,
    n: usize,
}

/// An unsupported committee size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuorumError {
    /// The committee has no members.
    #[error("a committee needs at least one replica")]
    Empty,
    /// Fewer than four replicas cannot outvote a single liar.
    #[error(
        "{0} replicas cannot outvote a liar: use at least 4, or, if you trust all of them, the \
         crash-tolerant mode (`Mode::Federated`)"
    )]
    TooFew(usize),
    /// The committee has more replicas than the wire format supports.
    #[error("{0} replicas exceed the limit of {MAX_REPLICAS} per committee")]
    TooMany(usize),
}

impl Quorum {
    /// Returns the quorum sizes for `n` replicas in `mode`.
    ///
    /// # Errors
    /// Fails if `n` exceeds [`MAX_REPLICAS`] or is below the mode's minimum, which is 4 in
    /// Byzantine mode and 1 in crash-tolerant mode.
    pub const fn of(mode: Mode, n: usize) -> Result<Self, QuorumError> {
        match mode {
            // Q3: fewer than four replicas cannot outvote a liar.
            Mode::Byzantine if n < 4 => Err(QuorumError::TooFew(n)),
            Mode::Federated if n == 0 => Err(QuorumError::Empty),
            _ if n > MAX_REPLICAS => Err(QuorumError::TooMany(n)),
            _ => Ok(Self { mode, n }),
        }
    }

    /// Returns the number of replicas.
    #[must_use]
    pub const fn n(self) -> usize {
        self.n
    }

    /// Returns the number of lying (Byzantine) replicas that the committee tolerates.
    #[must_use]
    pub const fn f(self) -> usize {
        // Q1: f = floor((n - 1) / 3) in Byzantine mode.
        match self.mode {
            Mode::Byzantine => (self.n - 1) / 3,
            Mode::Federated => 0,
        }
    }

    /// Returns the number of matching valid votes needed for a decision. Any two quorums share at
    /// least `f + 1` members.
    #[must_use]
    pub fn quorum(self) -> usize {
        // Q1: q = ceil(2n / 3), so any two quorums share an honest replica. If no replica lies, a
        // majority is enough.
        let quorum = match self.mode {
            Mode::Byzantine => (2 * self.n).div_ceil(3),
            Mode::Federated => self.n / 2 + 1,
        };
        quorum - usize::from(injected_bugs::is_on(Bug::QuorumOffByOne))
    }

    /// Returns the size of a weak quorum, `f + 1`, which always includes an honest replica.
    #[must_use]
    pub const fn weak(self) -> usize {
        // Q2: any f + 1 replicas include an honest one. That suffices to accept a reply or to fetch
        // data, but never for a certificate.
        self.f() + 1
    }

    /// Returns how many replicas any two quorums share: `2q - n`. The log is safe only while that
    /// many always include an honest replica. In Byzantine mode, the number is at least `f + 1`.
    #[must_use]
    pub fn overlap(self) -> usize {
        self.quorum().saturating_mul(2).saturating_sub(self.n())
    }

    /// Returns the number of replicas that may be offline without stopping progress: `n - q`.
    #[must_use]
    pub fn away(self) -> usize {
        self.n - self.quorum()
    }

    /// Returns the number of replicas that must contradict a replica before it discards its own
    /// state (C4) or stops trusting a leader (V8, P11).
    #[must_use]
    pub fn overruling(self) -> usize {
        match self.mode {
            Mode::Byzantine => self.weak(),
            // No replica lies in this mode, but a single one may have a corrupt disk or a bad
            // connection, so require a quorum.
            Mode::Federated => self.quorum(),
        }
    }

    /// Returns the maximum number of replicas that one membership change may remove from a
    /// committee of this size, or add to reach this size.
    #[must_use]
    pub fn changes_at_once(self) -> usize {
        // H4: the limit is the number of tolerated faults, but at least one.
        match self.mode {
            Mode::Byzantine => self.f(),
            Mode::Federated => self.away().max(1),
        }
    }

    /// Returns the leader of `view`.
    #[must_use]
    pub const fn leader(self, view: View) -> ReplicaId {
        // Q6: leadership is round-robin. The remainder is below MAX_REPLICAS, so the cast is
        // lossless.
        ReplicaId((view.0 % self.n as u64) as u16)
    }

    /// Returns true if `id` is a valid replica ID in this committee.
    #[must_use]
    pub const fn has(self, id: ReplicaId) -> bool {
        (id.0 as usize) < self.n
    }

    /// Returns all replica IDs in ascending order.
    pub fn members(self) -> impl Iterator<Item = ReplicaId> {
        (0..self.n).map(|index| ReplicaId(index as u16))
    }
}

/// Describes the faults that the cluster tolerates, in the wording shared by all reports and
/// startup messages.
impl fmt::Display for Quorum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let n = self.n;
        let votes = self.quorum();
        let s = |count| if count == 1 { "" } else { "s" };
        match self.mode {
            Mode::Byzantine => {
                write!(f, "{n} replicas outvote {} liar{}, {votes} votes decide, ", self.f(), s(self.f()))?
            }
            Mode::Federated if n == 1 => return f.write_str("1 replica decides alone, and is believed"),
            Mode::Federated => write!(f, "{n} replicas trust each other, {votes} votes decide, ")?,
        }
        match self.away() {
            0 => f.write_str("none may be offline")?,
            away => write!(f, "{away} may be offline")?,
        }
        match self.mode {
            Mode::Byzantine => Ok(()),
            Mode::Federated => f.write_str("; a replica that lies is believed"),
        }
    }
}
