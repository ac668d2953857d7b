//! The parties that pay for unsuccessful requests, and their budgets (P17).

use borsh::{BorshDeserialize, BorshSerialize};
use outvote_application::Account;
use outvote_types::disk_budget::{DAY_US, MIB, REPLICA_BURST_BYTES, REPLICA_DAILY_BYTES};
use outvote_types::{Digest, PublicKey, WallTime};

/// The strangers' burst in an application that knows its users. Elsewhere, every honest user begins
/// as a stranger, so the burst is larger.
const STRICT_BURST_BYTES: u64 = 4 * MIB;
/// P19: the most that the requests in one replica's window can cost (P14).
const WINDOW_BYTES: u64 = 160 * MIB;

/// The owner of a budget. Replicas store this type, so a new variant belongs at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize)]
pub enum Payer {
    /// All authors without an account.
    Strangers,
    /// All requests that are committed again. Anybody can replay a request, so its author is not
    /// charged twice.
    Replays,
    /// An account that the application has named.
    Named(Digest),
    /// A key that is its own account.
    Key(PublicKey),
    /// A named account's requests that came before their predecessors. They have their own budget,
    /// so that they cannot keep those predecessors out.
    EarlyNamed(Digest),
    /// The same for a key.
    EarlyKey(PublicKey),
    /// P20: the replica with this voting key, for the blocks that it proposes.
    Leader(PublicKey),
    /// P20: the replica with this voting key, for the requests that it forwards.
    Forwarder(PublicKey),
}

impl Payer {
    /// Returns the payer for an author with this account.
    #[must_use]
    pub const fn of(author: PublicKey, account: Account, has_succeeded: bool) -> Self {
        match account {
            Account::Named(name) => Self::Named(name),
            Account::Author if has_succeeded => Self::Key(author),
            _ => Self::Strangers,
        }
    }

    /// Returns the payer for this payer's early requests.
    #[must_use]
    pub const fn early(self) -> Self {
        match self {
            Self::Named(name) => Self::EarlyNamed(name),
            Self::Key(key) => Self::EarlyKey(key),
            shared => shared,
        }
    }

    /// Returns the debt up to which this payer's requests are admitted. `is_strict` means that the
    /// application calls some authors strangers.
    #[must_use]
    pub const fn burst_bytes(self, is_strict: bool) -> u64 {
        match self {
            Self::Strangers if is_strict => STRICT_BURST_BYTES,
            Self::Strangers => 32 * MIB,
            Self::Replays => 8 * MIB,
            Self::Named(_) | Self::EarlyNamed(_) => 64 * MIB,
            Self::Key(_) | Self::EarlyKey(_) => 256 * MIB,
            Self::Leader(_) | Self::Forwarder(_) => REPLICA_BURST_BYTES,
        }
    }

    const fn daily_bytes(self) -> u64 {
        match self {
            Self::Strangers | Self::Replays => 16 * MIB,
            Self::Named(_) | Self::EarlyNamed(_) => 256 * MIB,
            // Some applications reject commands routinely, such as attempts to take a lock.
            Self::Key(_) | Self::EarlyKey(_) => 16_384 * MIB,
            Self::Leader(_) | Self::Forwarder(_) => REPLICA_DAILY_BYTES,
        }
    }

    /// P19: returns the highest debt that honest replicas can cause, if each of the `members`
    /// admits as much as it may just before the budget is used up.
    pub(crate) const fn ceiling_bytes(self, is_strict: bool, members: u64) -> u64 {
        let burst = self.burst_bytes(is_strict);
        let in_progress = if self.is_shared() { burst } else { WINDOW_BYTES };
        burst + members * in_progress
    }

    /// Returns true if unrelated clients share this budget. Their requests' costs are reserved in
    /// advance.
    pub(crate) const fn is_shared(self) -> bool {
        matches!(self, Self::Strangers | Self::Replays)
    }

    /// Returns the time in which the daily allowance pays for `bytes`.
    pub(crate) const fn time_us(self, bytes: u64) -> u64 {
        bytes.saturating_mul(DAY_US / self.daily_bytes())
    }

    /// Returns the bytes that are still owed at `now`, if the debt is paid at `paid_at`.
    #[must_use]
    pub const fn owed_bytes(self, paid_at: WallTime, now: WallTime) -> u64 {
        paid_at.since(now) / (DAY_US / self.daily_bytes())
    }
}

/// What a payer owes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Debt {
    /// The owner of the budget.
    pub payer: Payer,
    /// The agreed time by which the daily allowance will have paid the debt.
    pub paid_at: WallTime,
}
