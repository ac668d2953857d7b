//! The entries of a status that name who has used up a budget for rejected requests (P17, P20).

use outvote_admission::{Entry, Payer, StoredDebts};
use outvote_types::{Committee, WallTime};
use serde::{Deserialize, Serialize};

/// B1: the maximum number of budgets in a status.
const BUDGETS_MAX: usize = 32;
/// The length of a key's prefix. It is enough to find a user whom the operator knows, and reveals
/// no key of a private application.
const PREFIX_DIGITS: usize = 8;
/// H34: a smaller debt does not keep a replica from rejoining automatically.
const FORGIVABLE_BYTES: u64 = 1 << 20;

/// The owner of a budget.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum BudgetOwner {
    /// A replica, for the blocks that it has proposed.
    Leader,
    /// A replica, for the requests that it has forwarded.
    Forwarder,
    /// An account of the application.
    Account,
    /// All authors without an account.
    Strangers,
    /// All requests that were committed again.
    Replays,
    /// An owner that only a later release knows.
    #[default]
    #[serde(other)]
    Unknown,
}

impl BudgetOwner {
    /// Returns the owner's label in metrics.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Forwarder => "forwarder",
            Self::Account => "account",
            Self::Strangers => "strangers",
            Self::Replays => "replays",
            Self::Unknown => "unknown",
        }
    }
}

/// A budget of which at most a quarter is left.
#[doc(hidden)]
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct UsedUpBudget {
    /// The kind of owner.
    pub owner: BudgetOwner,
    /// A replica's ID, or the beginning of the key that has last used an account. It is empty for a
    /// shared budget.
    pub name: String,
    /// The debt.
    pub owed_bytes: u64,
}

impl UsedUpBudget {
    pub(crate) fn all_of(debts: &StoredDebts, committee: &Committee, now: WallTime) -> Vec<Self> {
        let describe = |Entry { debt, author }: &Entry| {
            let owed_bytes = debt.payer.owed_bytes(debt.paid_at, now);
            let id = || committee.members.iter().position(|member| member.consensus_key == *author);
            let (owner, name) = match debt.payer {
                Payer::Leader(_) => (BudgetOwner::Leader, id()?.to_string()),
                Payer::Forwarder(_) => (BudgetOwner::Forwarder, id()?.to_string()),
                Payer::Strangers => (BudgetOwner::Strangers, String::new()),
                Payer::Replays => (BudgetOwner::Replays, String::new()),
                _ => (BudgetOwner::Account, hex::encode(&author.0[..PREFIX_DIGITS / 2])),
            };
            is_nearly_used_up(debt.payer, owed_bytes, debts.is_strict).then_some(Self {
                owner,
                name,
                owed_bytes,
            })
        };
        debts.entries.iter().filter_map(describe).take(BUDGETS_MAX).collect()
    }
}

/// A reservation can keep requests out before the whole budget is owed.
pub(crate) const fn is_nearly_used_up(payer: Payer, owed_bytes: u64, is_strict: bool) -> bool {
    owed_bytes > payer.burst_bytes(is_strict) / 4 * 3
}

/// H34: returns the IDs of the members that owe more than new keys may forgive.
pub(crate) fn members_in_debt(debts: &StoredDebts, committee: &Committee, now: WallTime) -> Vec<u16> {
    let is_in_debt = |key| {
        debts.entries.iter().any(|Entry { debt, .. }| {
            [Payer::Leader(key), Payer::Forwarder(key)].contains(&debt.payer)
                && debt.payer.owed_bytes(debt.paid_at, now) > FORGIVABLE_BYTES
        })
    };
    let members = (0..).zip(committee.members.iter());
    members.filter(|(_, member)| is_in_debt(member.consensus_key)).map(|(id, _)| id).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use outvote_admission::Debts;
    use outvote_types::disk_budget::{DAY_US, MIB};
    use outvote_types::{BoundedVec, Epoch, Member, Mode, Parameters, PublicKey};

    // H34, P20
    #[test]
    fn replicas_are_named_by_their_ids_until_their_debts_have_shrunk() {
        let key = |id: u8| PublicKey([id; 32]);
        let members = (0..4).map(|id| Member { consensus_key: key(id), link_key: key(id + 4) }).collect();
        let committee = Committee {
            genesis_salt: [0; 32],
            epoch: Epoch(0),
            mode: Mode::Byzantine,
            demo: false,
            parameters: Parameters::default(),
            members: BoundedVec::truncated(members),
        };
        let mut debts = Debts::from(StoredDebts::default());
        debts.begin_block(WallTime(0), 4, false);
        debts.charge_leader(key(0), 30 * MIB);
        debts.charge_leader(key(1), 2 * MIB);
        debts.charge_forwarder(key(3), 30 * MIB);
        let debts = debts.to_stored();
        let culprit = UsedUpBudget { owner: BudgetOwner::Forwarder, name: "3".into(), owed_bytes: 30 * MIB };
        assert_eq!(UsedUpBudget::all_of(&debts, &committee, WallTime(0)), [culprit]);
        assert_eq!(members_in_debt(&debts, &committee, WallTime(0)), [0, 3]);
        assert_eq!(UsedUpBudget::all_of(&debts, &committee, WallTime(DAY_US / 2)), []);
        assert_eq!(members_in_debt(&debts, &committee, WallTime(DAY_US / 2)), [3]);
    }
}
