//! Quorum arithmetic for every committee size, in both kinds of trust.
//!
//! | | byzantine | federated |
//! | --- | --- | --- |
//! | liars outvoted, `f` | `floor((n-1)/3)` | 0 |
//! | votes that decide, `q` | `ceil(2n/3)` | `floor(n/2) + 1` |
//! | may be away | `n - q` | `n - q` |
//! | enough to believe, `w` | `f + 1` | 1 |
//! | enough to overrule what a replica holds itself | `f + 1` | `q` |
//!
//! `q` is never "2f+1": at n = 5 two such "quorums" share one member, at n = 6 none.
//!
//! `quorum/federated.rs` lists what else differs between the two.

mod federated;

use crate::committee::Mode;
use crate::id::{ReplicaId, View};
use crate::limits::MAX_REPLICAS;
use crate::planted::{self, Bug};
use core::fmt;

/// The sizes that follow from the number of replicas, and from how far they trust each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Quorum {
    mode: Mode,
    n: usize,
}

/// A committee size that cannot be served.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuorumError {
    /// There is no member.
    #[error("a committee has at least one replica")]
    Empty,
    /// Fewer than four replicas cannot outvote a single liar.
    #[error(
        "{0} replicas cannot outvote a liar: use at least 4, or, if you trust all of them, the federated mode (`--mode federated`)"
    )]
    TooFew(usize),
    /// More than the wire format carries.
    #[error("{0} replicas are more than the {MAX_REPLICAS} that one committee may have")]
    TooMany(usize),
}

impl Quorum {
    /// The arithmetic for `n` replicas.
    ///
    /// # Errors
    /// When `n` is above [`MAX_REPLICAS`], or too small for its mode: 4 where replicas may lie, 1
    /// where they do not.
    pub const fn of(mode: Mode, n: usize) -> Result<Self, QuorumError> {
        match mode {
            // Q3: fewer than four replicas cannot outvote a liar.
            Mode::Byzantine if n < 4 => Err(QuorumError::TooFew(n)),
            Mode::Federated if n == 0 => Err(QuorumError::Empty),
            _ if n > MAX_REPLICAS => Err(QuorumError::TooMany(n)),
            _ => Ok(Self { mode, n }),
        }
    }

    /// How many replicas there are.
    #[must_use]
    pub const fn n(self) -> usize {
        self.n
    }

    /// How many liars are outvoted.
    #[must_use]
    pub const fn f(self) -> usize {
        // Q1: f = floor((n - 1) / 3), where anybody may lie.
        match self.mode {
            Mode::Byzantine => (self.n - 1) / 3,
            Mode::Federated => 0,
        }
    }

    /// How many identical valid votes decide. Two quorums share at least `f + 1` members.
    #[must_use]
    pub fn quorum(self) -> usize {
        // Q1: q = ceil(2n / 3), so two quorums meet in a correct replica. Where all are correct, a
        // majority does.
        let quorum = match self.mode {
            Mode::Byzantine => (2 * self.n).div_ceil(3),
            Mode::Federated => self.n / 2 + 1,
        };
        quorum - usize::from(planted::is_on(Bug::QuorumOffByOne))
    }

    /// How many must say the same so that one of them is honest: `f + 1`.
    #[must_use]
    pub const fn weak(self) -> usize {
        // Q2: one of f + 1 is correct; enough for answers and pulls, never for a certificate.
        self.f() + 1
    }

    /// How many may be away while the others go on deciding: `n - q`.
    #[must_use]
    pub fn away(self) -> usize {
        self.n - self.quorum()
    }

    /// How many must contradict a replica before it gives up what it holds itself: its state (C4),
    /// or its trust in a leader (V8, P11).
    #[must_use]
    pub fn overruling(self) -> usize {
        match self.mode {
            Mode::Byzantine => self.weak(),
            // No member lies, but one disk may rot, and one link may be bad.
            Mode::Federated => self.quorum(),
        }
    }

    /// How many members may leave a committee of these sizes at once, or come to make one.
    #[must_use]
    pub fn changes_at_once(self) -> usize {
        // H4: as many as may fail, and always one.
        match self.mode {
            Mode::Byzantine => self.f(),
            Mode::Federated => self.away().max(1),
        }
    }

    /// Who leads `view`.
    #[must_use]
    pub const fn leader(self, view: View) -> ReplicaId {
        // Q6: members lead in turn. The remainder is below MAX_REPLICAS, so the cast loses nothing.
        ReplicaId((view.0 % self.n as u64) as u16)
    }

    /// Whether `id` names a member.
    #[must_use]
    pub const fn has(self, id: ReplicaId) -> bool {
        (id.0 as usize) < self.n
    }

    /// All members, in order.
    pub fn members(self) -> impl Iterator<Item = ReplicaId> {
        (0..self.n).map(|index| ReplicaId(index as u16))
    }
}

/// What a cluster survives, in the words that every report and greeting has for it.
impl fmt::Display for Quorum {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (n, votes) = (self.n, self.quorum());
        let s = |count| if count == 1 { "" } else { "s" };
        match self.mode {
            Mode::Byzantine => {
                write!(f, "{n} replicas outvote {} liar{}, {votes} decide, ", self.f(), s(self.f()))?
            }
            Mode::Federated if n == 1 => return f.write_str("1 replica decides alone, and is believed"),
            Mode::Federated => write!(f, "{n} replicas trust each other, {votes} decide, ")?,
        }
        match self.away() {
            0 => f.write_str("none may be away")?,
            away => write!(f, "{away} may be away")?,
        }
        match self.mode {
            Mode::Byzantine => Ok(()),
            Mode::Federated => f.write_str("; a replica that lies is believed"),
        }
    }
}
