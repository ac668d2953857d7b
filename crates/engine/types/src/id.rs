//! Integer newtypes for identifiers, counters and times.

use borsh::{BorshDeserialize, BorshSerialize};
use core::fmt;

macro_rules! number {
    ($(#[$doc:meta])* $name:ident($inner:ty)) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
        #[derive(serde::Serialize, serde::Deserialize)]
        #[serde(transparent)]
        pub struct $name(pub $inner);

        impl $name {
            /// Returns the next value. Saturates, so that a maliciously chosen `MAX` cannot cause
            /// an overflow.
            #[must_use]
            pub const fn next(self) -> Self {
                Self(self.0.saturating_add(1))
            }

            /// Adds `count`, saturating at the maximum.
            #[must_use]
            pub const fn plus(self, count: $inner) -> Self {
                Self(self.0.saturating_add(count))
            }

            /// Returns `self - earlier`, or 0 if `earlier` is greater.
            #[must_use]
            pub const fn since(self, earlier: Self) -> $inner {
                self.0.saturating_sub(earlier.0)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "{}", self.0)
            }
        }
    };
}

number! {
    /// A member's index in the committee.
    ReplicaId(u16)
}
number! {
    /// A numbered period with one leader, like a term in Raft. `leader(view) = members[view mod
    /// n]`.
    View(u64)
}
number! {
    /// A block's position in the log. Genesis is 0, and the first block is 1.
    Sequence(u64)
}
number! {
    /// A numbered period with one committee. Ranks, persisted voting state and signing domains are
    /// all specific to an epoch.
    Epoch(u64)
}
number! {
    /// The number of a request within its client session, starting at 1.
    Nonce(u64)
}
number! {
    /// A monotonic time in microseconds since an origin chosen by the caller. Used only for local
    /// timers, and never agreed between replicas.
    Instant(u64)
}
number! {
    /// Microseconds since the Unix epoch. Replicas agree on this time in block headers, and it is
    /// the only time that applications see. In `apply`, take it from `Context::time` or
    /// `Context::after`, because the system clock differs between replicas.
    WallTime(u64)
}

impl ReplicaId {
    /// Returns the ID as a `usize`, for indexing.
    #[must_use]
    pub const fn index(self) -> usize {
        self.0 as usize
    }
}

/// The rank of a quorum certificate. Ranks compare by view first and then by sequence number (Q5).
/// The opposite order caused a safety bug in the Zyzzyva protocol.
///
/// The derived ordering depends on the order of the fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
#[cfg_attr(not(feature = "injected-bugs"), derive(PartialOrd, Ord))]
pub struct Rank {
    /// The view in which the certified block was proposed.
    pub view: View,
    /// The certified block's sequence number.
    pub sequence: Sequence,
}

#[cfg(feature = "injected-bugs")]
impl PartialOrd for Rank {
    fn partial_cmp(&self, other: &Self) -> Option<core::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(feature = "injected-bugs")]
impl Ord for Rank {
    fn cmp(&self, other: &Self) -> core::cmp::Ordering {
        if crate::injected_bugs::is_on(crate::injected_bugs::Bug::RankBySequence) {
            return (self.sequence, self.view).cmp(&(other.sequence, other.view));
        }
        (self.view, self.sequence).cmp(&(other.view, other.sequence))
    }
}
