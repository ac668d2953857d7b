//! Charges the unsuccessful requests of executed blocks to their payers (P17 to P20).
//!
//! The charges depend only on the blocks, their agreed times and the application's state. Replicas
//! therefore arrive at the same debts, whatever their own clocks show.

use crate::facts::{Candidate, Fate};
use crate::payer::{Debt, Payer};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_types::disk_budget::{QUERY_BYTES, stored_bytes};
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::{Digest, PublicKey, WallTime};
use outvote_util::bounds::RecentMap;
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// B1: the minimum number of payers, and of requests without a final result, that are remembered.
const REMEMBERED: usize = 32_768;
/// P18: a debt below this size is not stored, and neither are more debts than this number.
const STORED_BYTES_MIN: u64 = 64 << 10;
const STORED_MAX: usize = 1_024;
/// P20: the free ticks that each member earns with a useful block, and the most that it can save.
const TICKS_PER_BLOCK: u64 = 2;
const TICKS_SAVED_MAX: u64 = 8;
/// A tick that takes more space than this is never free.
const FREE_TICK_BYTES_MAX: u64 = 2_048;

/// A request with results in an executed block, as far as its charge is concerned.
#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    /// The request's digest.
    pub digest: Digest,
    /// The request. Its size includes its results. If it has [succeeded](Fate::Succeeded), the size
    /// and the number of operations cover only the rejected ones, unless it has an ordered query.
    pub request: Candidate,
    /// What became of the request.
    pub fate: Fate,
    /// True if an earlier block contains the request, which has been held until now (E3).
    pub was_held: bool,
}

impl Outcome {
    /// Returns true if the request may have to be paid for.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_wasteful(&self) -> bool {
        !matches!(self.fate, Fate::Succeeded) || self.request.operations > 0
    }
}

/// The account to which the application and the ledger assign a request.
#[derive(Clone, Copy, Debug)]
pub struct Assignment {
    /// The payer for the request's author.
    pub payer: Payer,
    /// True if the application has called the author a stranger.
    pub is_declared_stranger: bool,
}

/// The effect of one request on the debts.
#[derive(Clone, Copy, Debug, Default)]
pub struct Charge {
    /// The debt that has changed.
    pub debt: Option<Debt>,
    /// P19: the bytes that no client's budget covers, for which replicas are charged.
    pub overdraft_bytes: u64,
}

/// A debt with the author of the last request that was charged to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Entry {
    /// The payer and its debt.
    pub debt: Debt,
    /// The key by which an operator can find the account.
    pub author: PublicKey,
}

/// P18: the part of the debts that survives a restart.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct StoredDebts {
    /// True once the application has called anybody a stranger.
    pub is_strict: bool,
    /// The replicas' debts, and then the clients' debts from the largest to the smallest.
    pub entries: Vec<Entry>,
}

/// What a held request was charged in advance.
#[derive(Clone, Copy, Debug)]
struct Deposit {
    payer: Payer,
    charged_bytes: u64,
    overdraft_bytes: u64,
}

/// The debts of all payers.
#[derive(Debug)]
pub struct Debts {
    entries: BTreeMap<Payer, Entry>,
    /// The requests that were committed without getting a final result.
    seen: RecentMap<Digest, Option<Deposit>>,
    /// The free ticks that have been handed out so far, and each member's position in that count.
    ticks_earned: u64,
    ticks_spent: BTreeMap<PublicKey, u64>,
    is_strict: bool,
    now: WallTime,
    members: u64,
}

impl From<StoredDebts> for Debts {
    fn from(stored: StoredDebts) -> Self {
        Self {
            entries: stored.entries.into_iter().map(|entry| (entry.debt.payer, entry)).collect(),
            seen: RecentMap::new(REMEMBERED),
            ticks_earned: TICKS_SAVED_MAX,
            ticks_spent: BTreeMap::new(),
            is_strict: stored.is_strict,
            now: WallTime(0),
            members: 1,
        }
    }
}

impl Debts {
    /// Begins a block with the agreed time `now`, which a committee of `members` has ordered. A
    /// block is useful if a command in it succeeds, or if it fires a timer.
    pub fn begin_block(&mut self, now: WallTime, members: usize, is_useful: bool) {
        self.now = now;
        self.members = members.max(1) as u64;
        self.ticks_earned += if is_useful { TICKS_PER_BLOCK } else { 0 };
        if self.entries.len() > 2 * REMEMBERED {
            self.entries = self.largest(0, REMEMBERED).map(|entry| (entry.debt.payer, entry)).collect();
        }
    }

    /// Charges a wasteful request, together with its share of the block's votes.
    pub fn charge(&mut self, outcome: &Outcome, assignment: Assignment, share_bytes: u64) -> Charge {
        self.is_strict |= assignment.is_declared_stranger;
        let Outcome { digest, request, fate, .. } = *outcome;
        let bytes = request.stored_bytes();
        if request.has_query && !injected_bugs::is_on(Bug::OrderedQueriesFree) {
            // R14: no honest replica lets such a request in, so no client's budget covers it. A
            // held one is charged in advance, while it is known which leader has proposed it.
            let advance = if fate == Fate::Held { bytes + QUERY_BYTES } else { 0 };
            let overdraft_bytes = if outcome.was_held { 0 } else { bytes + advance + share_bytes };
            return Charge { debt: None, overdraft_bytes };
        }
        let is_final = fate.is_final();
        if is_final && let Some(refund) = self.try_settle_held(outcome) {
            return refund;
        }
        // A request that was put off may be held later, and must then still leave its deposit.
        let is_seen = self.seen.get(&digest).is_some_and(|deposit| deposit.is_some() || fate != Fate::Held);
        let is_repeat = fate == Fate::Duplicate || (!is_final && is_seen);
        if is_repeat {
            return self.add(Payer::Replays, request.author, bytes + share_bytes);
        }
        if !is_final {
            self.seen.insert(digest, None);
        }
        // A session's first request has no predecessor to keep out.
        let early = if request.nonce.0 > 1 { assignment.payer.early() } else { assignment.payer };
        match fate {
            Fate::Tick if bytes <= FREE_TICK_BYTES_MAX && self.try_spend_tick(request.session) => {
                Charge::default()
            }
            Fate::Tick => Charge { debt: None, overdraft_bytes: bytes + share_bytes },
            Fate::Succeeded => self.add(assignment.payer, request.author, bytes),
            Fate::PutOff => self.add(early, request.author, bytes + share_bytes),
            Fate::Held => {
                // The request will be stored again with its results. That is charged now, while it
                // is still known which replicas have let the request in.
                let charged_bytes = 2 * bytes + share_bytes;
                let charge = self.add(early, request.author, charged_bytes);
                let overdraft_bytes = charge.overdraft_bytes;
                self.seen.insert(digest, Some(Deposit { payer: early, charged_bytes, overdraft_bytes }));
                charge
            }
            _ => self.add(assignment.payer, request.author, bytes + share_bytes),
        }
    }

    /// Refunds what a held request has not needed, once it has its final result. Returns `None` if
    /// the request was not held.
    pub fn try_settle_held(&mut self, outcome: &Outcome) -> Option<Charge> {
        let Some(Some(deposit)) = self.seen.get(&outcome.digest).copied() else {
            return outcome.was_held.then(Charge::default);
        };
        self.seen.remove(&outcome.digest);
        let Candidate { bytes, operations, .. } = outcome.request;
        let needed = 2 * stored_bytes(bytes, operations);
        let refund = deposit.charged_bytes.saturating_sub(needed.max(deposit.overdraft_bytes));
        let debt = self.entries.get_mut(&deposit.payer).map(|Entry { debt, .. }| {
            debt.paid_at = WallTime(debt.paid_at.0.saturating_sub(deposit.payer.time_us(refund)));
            *debt
        });
        Some(Charge { debt, overdraft_bytes: 0 })
    }

    /// Adds to a client's debt. The part above the payer's ceiling is an overdraft, so that a lying
    /// replica cannot shut anybody out for good.
    fn add(&mut self, payer: Payer, author: PublicKey, bytes: u64) -> Charge {
        let ceiling = payer.ceiling_bytes(self.is_strict, self.members);
        let room = ceiling.saturating_sub(payer.owed_bytes(self.debt_of(payer).paid_at, self.now));
        let debt = self.add_without_limit(payer, author, bytes.min(room));
        let is_forgiven = injected_bugs::is_on(Bug::OverdraftsForgiven);
        Charge { debt: Some(debt), overdraft_bytes: if is_forgiven { 0 } else { bytes.saturating_sub(room) } }
    }

    fn add_without_limit(&mut self, payer: Payer, author: PublicKey, bytes: u64) -> Debt {
        let paid_at = self.debt_of(payer).paid_at.max(self.now).plus(payer.time_us(bytes));
        let debt = Debt { payer, paid_at };
        self.entries.insert(payer, Entry { debt, author });
        debt
    }

    fn try_spend_tick(&mut self, member: PublicKey) -> bool {
        let spent = self.ticks_spent.entry(member).or_default();
        *spent = (*spent).max(self.ticks_earned - TICKS_SAVED_MAX);
        let has_tick = *spent < self.ticks_earned;
        *spent += u64::from(has_tick);
        has_tick
    }

    /// P20: charges an overdraft to the block's leader. An honest leader has to order what each of
    /// its peers forwards, so it pays only one member's share.
    pub fn charge_leader(&mut self, leader: PublicKey, overdraft_bytes: u64) {
        let members = if injected_bugs::is_on(Bug::LeaderPaysInFull) { 1 } else { self.members };
        self.add_without_limit(Payer::Leader(leader), leader, overdraft_bytes.div_ceil(members));
    }

    /// P20: charges an overdraft to the replica that has forwarded the request.
    pub fn charge_forwarder(&mut self, forwarder: PublicKey, overdraft_bytes: u64) {
        self.add_without_limit(Payer::Forwarder(forwarder), forwarder, overdraft_bytes);
    }

    /// Returns a payer's debt.
    #[must_use]
    pub fn debt_of(&self, payer: Payer) -> Debt {
        self.entries.get(&payer).map_or(Debt { payer, paid_at: WallTime(0) }, |entry| entry.debt)
    }

    /// Returns true once the application has called anybody a stranger.
    #[must_use]
    pub const fn is_strict(&self) -> bool {
        self.is_strict
    }

    /// P18: returns the debts that a restart must not reset.
    #[must_use]
    pub fn to_stored(&self) -> StoredDebts {
        StoredDebts {
            is_strict: self.is_strict,
            entries: self.largest(STORED_BYTES_MIN, STORED_MAX).collect(),
        }
    }

    /// Returns at most `count` debts above `bytes_min`. Those of replicas and of shared budgets
    /// come first, so that many accounts cannot displace them.
    fn largest(&self, bytes_min: u64, count: usize) -> impl Iterator<Item = Entry> + use<> {
        let owed = |entry: &Entry| entry.debt.payer.owed_bytes(entry.debt.paid_at, self.now);
        let mut entries: Vec<Entry> =
            self.entries.values().filter(|entry| owed(entry) > bytes_min).copied().collect();
        entries.sort_by_key(|entry| {
            let payer = entry.debt.payer;
            let is_kept = payer.is_shared() || matches!(payer, Payer::Leader(_) | Payer::Forwarder(_));
            (!is_kept, Reverse(owed(entry)))
        });
        entries.into_iter().take(count)
    }
}
