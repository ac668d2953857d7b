//! Decides whether a request's payer can afford it (P17).
//!
//! The ledger charges every executed block, whichever replica admitted its requests (`debts`). This
//! module works on a copy of those debts, and adds the requests that are still in progress.

use crate::allowance::Allowance;
use crate::facts::{Busy, Candidate, Executed, Fate, Standing};
use crate::payer::{Debt, Payer};
use crate::reservations::Reservations;
use crate::scarce_space::ScarceSpace;
use outvote_application::Account;
use outvote_types::checkpoint::FIRST_TICK_NONCE;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Digest, Instant, Nonce, PublicKey, WallTime};
use outvote_util::bounds::RecentMap;

/// The minimum number of authors, accounts and requests remembered.
pub(crate) const REMEMBERED: usize = 32_768;
/// When to retry if the obstacle is a request in progress.
const RETRY_SOON: Busy = Busy { retry_after_ms: 50 };
/// The answer to a client that replays a replica's tick, or sends an ordered query.
const RETRY_NEVER: Busy = Busy { retry_after_ms: u32::MAX };
/// The application is asked again about a named account's request that may cost more than this. A
/// user who has just been removed can then send little before the replica notices.
const UNCHECKED_BYTES_MAX: u64 = 48 << 10;
/// P26: the payer under which requests that have passed a trial are reserved. Nobody has this key.
const TRIALS: Payer = Payer::Key(PublicKey([0; 32]));

#[derive(Clone, Copy, Debug, Default)]
struct Author {
    account: Account,
    /// False if the application must be asked again.
    is_current: bool,
    has_succeeded: bool,
}

impl Author {
    const fn payer(&self, key: PublicKey) -> Payer {
        Payer::of(key, self.account, self.has_succeeded)
    }
}

#[derive(Debug)]
pub(crate) struct Budgets {
    authors: RecentMap<PublicKey, Author>,
    /// The time by which each payer's debt is paid. The ledger repeats a forgotten entry.
    paid_at: RecentMap<Payer, WallTime>,
    /// The latest agreed time, and when this replica learned of it.
    agreed: (WallTime, Instant),
    reservations: Reservations,
    /// The requests that were committed without a final result, and that anybody could send again.
    unfinished: RecentMap<(PublicKey, Nonce)>,
    /// P26: pays for the requests that have passed a trial, and have then not succeeded.
    trials: Allowance,
    scarce_space: ScarceSpace,
    /// True once the application has called anybody a stranger.
    is_strict: bool,
    /// The key with which this replica submits its approvals of new rules (E17).
    pub(crate) own_key: Option<PublicKey>,
    pub(crate) is_disk_nearly_full: bool,
}

impl Budgets {
    pub(crate) fn new() -> Self {
        Self {
            authors: RecentMap::new(REMEMBERED),
            paid_at: RecentMap::new(REMEMBERED),
            agreed: (WallTime(0), Instant(0)),
            reservations: Reservations::default(),
            unfinished: RecentMap::new(REMEMBERED),
            trials: Allowance::default(),
            scarce_space: ScarceSpace::new(),
            is_strict: false,
            own_key: None,
            is_disk_nearly_full: false,
        }
    }

    /// P18: follows the agreed time. Between blocks, it advances with the monotonic clock.
    pub(crate) fn note_agreed_time(&mut self, now: Instant, agreed: WallTime) {
        if agreed > self.agreed.0 {
            self.agreed = (agreed, now);
        }
    }

    /// Returns what is left of a payer's burst, or the time until anything is left.
    fn rest_bytes(&self, now: Instant, payer: Payer, is_strict: bool) -> Result<u64, Busy> {
        let agreed_now = self.agreed.0.plus(now.since(self.agreed.1));
        let paid_at = self.paid_at.get(&payer).copied().unwrap_or_default();
        let owed = payer.owed_bytes(paid_at, agreed_now);
        let burst = payer.burst_bytes(is_strict);
        burst.checked_sub(owed).ok_or_else(|| {
            let wait_ms = u32::try_from(payer.time_us(owed - burst) / 1_000).unwrap_or(u32::MAX);
            Busy { retry_after_ms: wait_ms.max(RETRY_SOON.retry_after_ms) }
        })
    }

    fn author(&self, key: &PublicKey) -> Author {
        self.authors.get(key).copied().unwrap_or_default()
    }

    /// An author without a success is always looked up, because its account may depend on whether
    /// the command carries an invitation.
    pub(crate) fn needs_standing(&self, request: &Candidate) -> bool {
        let author = self.author(&request.author);
        let payer = author.payer(request.author);
        let is_costly = request.stored_bytes() > UNCHECKED_BYTES_MAX;
        self.is_disk_nearly_full
            || !(author.is_current && author.has_succeeded)
            || payer == Payer::Strangers
            || (is_costly && matches!(payer, Payer::Named(_)))
            || request.nonce >= FIRST_TICK_NONCE
    }

    pub(crate) fn are_strangers_limited(&self, now: Instant) -> bool {
        let burst = Payer::Strangers.burst_bytes(true);
        !self.rest_bytes(now, Payer::Strangers, true).is_ok_and(|rest| rest >= burst / 4 * 3)
    }

    /// Takes over what the ledger knows. A debt that is already known is at least as recent.
    fn learn(&mut self, now: Instant, standing: &Standing) {
        self.is_strict |= standing.is_strict || standing.account == Account::Stranger;
        self.note_agreed_time(now, standing.agreed_time);
        for Debt { payer, paid_at } in standing.debts.into_iter().flatten() {
            if self.paid_at.renew(&payer).is_none() {
                self.paid_at.insert(payer, paid_at);
            }
        }
    }

    /// Decides on a request whose session has executed the nonces up to `executed`. Returns its
    /// account, if the application has named one.
    pub(crate) fn admit(
        &mut self,
        now: Instant,
        request: &Candidate,
        standing: Option<Standing>,
        executed: Nonce,
    ) -> Result<Option<Digest>, Busy> {
        // R14: "invalid" would be wrong, because a block from before the upgrade may have it.
        if request.has_query {
            return Err(RETRY_NEVER);
        }
        if self.own_key == Some(request.session) {
            return Ok(None);
        }
        // P20: a replica pays for its own ticks, so a client must not be able to add them.
        if request.nonce >= FIRST_TICK_NONCE && standing.is_none_or(|standing| standing.is_tick) {
            return Err(RETRY_NEVER);
        }
        let mut author = self.author(&request.author);
        if let Some(standing) = &standing {
            self.learn(now, standing);
            let has_succeeded = standing.has_succeeded || author.has_succeeded;
            author = Author { account: standing.account, is_current: true, has_succeeded };
        }
        let has_account = author.payer(request.author) != Payer::Strangers;
        let payer = standing.and_then(|standing| standing.sender());
        let payer = payer.unwrap_or(author.payer(request.author));
        if self.is_disk_nearly_full {
            let may_write = payer != Payer::Strangers || !self.is_strict;
            self.scarce_space.admit(now, request, standing, may_write)?;
        }
        let is_strict = self.is_strict || standing.is_none();
        let mut decision = self.check(now, request, payer, executed, is_strict);
        // P26: the ledger charges the strangers if the request fails after all.
        if decision.is_err()
            && payer == Payer::Strangers
            && standing.is_some_and(|standing| standing.has_passed_trial)
            && self.reservations.try_add(
                now,
                request,
                TRIALS,
                request.stored_bytes(),
                self.trials.rest_bytes(now),
            )
        {
            decision = Ok(());
        }
        author.is_current &= decision.is_ok();
        // Unknown strangers are not recorded, so that they cannot evict the accounts.
        if (standing.is_some() || decision.is_err())
            && (has_account || self.authors.get(&request.author).is_some())
        {
            self.authors.insert(request.author, author);
        }
        decision.map(|()| if let Payer::Named(name) = payer { Some(name) } else { None })
    }

    /// Checks every budget to which the ledger might charge the request.
    fn check(
        &mut self,
        now: Instant,
        request: &Candidate,
        payer: Payer,
        executed: Nonce,
        is_strict: bool,
    ) -> Result<(), Busy> {
        let lead = request.nonce.since(executed);
        let mut rest = self.rest_bytes(now, payer, is_strict)?;
        if lead > 1 {
            rest = rest.min(self.rest_bytes(now, payer.early(), is_strict)?);
        }
        let may_be_replay = executed.since(request.nonce) >= NONCE_WINDOW
            || (lead != 1 && self.unfinished.get(&(request.session, request.nonce)).is_some());
        let (payer, rest) = if may_be_replay {
            (Payer::Replays, self.rest_bytes(now, Payer::Replays, is_strict)?)
        } else {
            (payer, rest)
        };
        // An account is charged afterwards.
        if !payer.is_shared() {
            return Ok(());
        }
        // A request must fit into a shared budget, or a large one would lock out the small ones for
        // hours. An early request must leave half of it for its predecessors.
        let kept = if lead > 1 { payer.burst_bytes(is_strict) / 2 } else { 0 };
        let room = rest.saturating_sub(kept);
        let is_reserved = self.reservations.try_add(now, request, payer, request.stored_bytes(), room);
        if is_reserved { Ok(()) } else { Err(RETRY_SOON) }
    }

    pub(crate) fn turns_away(&self, now: Instant, request: &Candidate, standing: &Standing) -> bool {
        let has_succeeded = standing.has_succeeded || self.author(&request.author).has_succeeded;
        let is_stranger = Payer::of(request.author, standing.account, has_succeeded) == Payer::Strangers
            && standing.sender().is_none()
            // P26: an existing session may belong to a user whose success is not recorded.
            && (standing.account != Account::Author || standing.executed == Nonce(0));
        let is_strict = self.is_strict || standing.account == Account::Stranger;
        let is_early = request.nonce.since(standing.executed) > 1;
        let kept = if is_early { Payer::Strangers.burst_bytes(is_strict) / 2 } else { 0 };
        let rest = self.rest_bytes(now, Payer::Strangers, is_strict);
        is_stranger
            && request.nonce > standing.executed
            && !rest.is_ok_and(|rest| rest >= kept + request.stored_bytes())
    }

    pub(crate) fn account_of(&self, key: &PublicKey) -> Option<Digest> {
        match self.author(key).payer(*key) {
            Payer::Named(name) => Some(name),
            Payer::Key(key) => Some(Digest(key.0)),
            _ => None,
        }
    }

    /// Ends old reservations. The caller must know that requests are not merely piling up.
    pub(crate) fn expire_reservations(&mut self, now: Instant) {
        self.reservations.expire(now);
    }

    /// Ends a request's reservation, and takes over the ledger's charge for it.
    pub(crate) fn on_executed(&mut self, now: Instant, Executed { request, fate, debt, .. }: &Executed) {
        if self.reservations.remove(request) == Some(TRIALS) && *fate != Fate::Succeeded {
            self.trials.spend(now, request);
        }
        let mut author = self.authors.renew(&request.author).copied().unwrap_or_default();
        if *fate == Fate::Succeeded && !author.has_succeeded {
            author.has_succeeded = true;
            self.authors.insert(request.author, author);
        }
        if matches!(fate, Fate::Held | Fate::PutOff | Fate::NonceReused | Fate::Duplicate) {
            self.unfinished.insert((request.session, request.nonce), ());
        }
        let Some(Debt { payer, paid_at }) = *debt else { return };
        self.paid_at.insert(payer, paid_at);
        if author.is_current && (*fate != Fate::Succeeded || request.operations > 0) {
            self.authors.insert(request.author, Author { is_current: false, ..author });
        }
    }
}
