//! Tests how much disk space rejected requests can take (P17 to P20).

use crate::fixtures::*;
use outvote_admission::{
    Admission, Assignment, Candidate, Debts, Executed, Fate, Outcome, Payer, Policy, Standing, StoredDebts,
};
use outvote_application::Account;
use outvote_types::{Digest, Instant, Nonce, PublicKey, encode};
use std::collections::BTreeSet;

const DAY: u64 = 86_400 * SECOND;
const NOW: Instant = Instant(30 * DAY);
const MIB: usize = 1 << 20;

/// One replica's admission control, and the debts that its ledger would keep.
struct Replica {
    admission: Admission,
    debts: Debts,
    successes: BTreeSet<PublicKey>,
    now: Instant,
    overdraft_bytes: u64,
}

impl Replica {
    fn new() -> Self {
        Self::with(StoredDebts::default())
    }

    fn with(stored: StoredDebts) -> Self {
        let admission = Admission::new(Policy::default());
        Self { admission, debts: stored.into(), successes: BTreeSet::new(), now: NOW, overdraft_bytes: 0 }
    }

    /// Returns a replica on which new keys with this account have used up their budget.
    fn exhausted(account: Account) -> Self {
        let mut replica = Self::new();
        for (mut sessions, bytes) in [(100..200, MIB), (200..5_000, 1)] {
            assert!(sessions.any(|session| !replica.passes((session, 1), bytes, account, Fate::Rejected)));
        }
        replica
    }

    fn payer(&self, request: &Candidate, account: Account) -> Payer {
        Payer::of(request.author, account, self.successes.contains(&request.author))
    }

    fn standing(&self, request: &Candidate, account: Account) -> Standing {
        let payer = self.payer(request, account);
        let payers = [payer, payer.early(), Payer::Strangers, Payer::Replays];
        Standing {
            account,
            has_succeeded: self.successes.contains(&request.author),
            is_strict: self.debts.is_strict(),
            agreed_time: AGREED,
            debts: Some(payers.map(|payer| self.debts.debt_of(payer))),
            ..Standing::default()
        }
    }

    fn admits_request(&mut self, request: &Candidate, account: Account) -> bool {
        let standing = self.admission.needs_standing(request).then(|| self.standing(request, account));
        self.admission.on_verified(self.now, 0, request, standing).is_ok()
    }

    fn admits(&mut self, name: Name, bytes: usize, account: Account) -> bool {
        self.admits_request(&candidate(name, bytes), account)
    }

    /// Executes a block with one request.
    fn execute(&mut self, executed: Executed, account: Account) {
        let Executed { request, fate, .. } = executed;
        let time = AGREED.plus(self.now.since(NOW));
        self.successes.extend((fate == Fate::Succeeded).then_some(request.author));
        self.debts.begin_block(time, 4, fate == Fate::Succeeded);
        let digest = Digest::of(&encode(&(request.session, request.nonce)));
        let outcome = Outcome { digest, request, fate, was_held: false };
        let payer = self.payer(&request, account);
        let assignment = Assignment { payer, is_declared_stranger: account == Account::Stranger };
        let charge = self.debts.charge(&outcome, assignment, 0);
        self.overdraft_bytes += charge.overdraft_bytes;
        self.admission.on_executed(self.now, time, &[Executed { debt: charge.debt, ..executed }]);
    }

    /// Submits a request, and executes it if it is admitted.
    fn passes(&mut self, name: Name, bytes: usize, account: Account, fate: Fate) -> bool {
        let is_admitted = self.admits(name, bytes, account);
        if is_admitted {
            self.execute(executed(name, bytes, fate), account);
        }
        is_admitted
    }
}

// P17, P19
#[test]
fn strangers_who_attack_all_replicas_at_once_add_less_than_50_mib_a_day_and_overdraw_nothing() {
    for (bytes, fate) in [(100, Fate::Rejected), (MIB, Fate::Rejected), (60_000, Fate::PutOff)] {
        let mut replicas = [(); 4].map(|()| Replica::new());
        let mut session = 0;
        for day in 0..3 {
            let mut disk_bytes = 0;
            for now in (0..1_440).map(|minute| NOW.plus(day * DAY + minute * 60 * SECOND)) {
                let mut block = Vec::new();
                for replica in &mut replicas {
                    replica.now = now;
                    while block.len() < 100_000 && replica.admits((session, 1), bytes, Account::Stranger) {
                        block.push(executed((session, 1), bytes, fate));
                        session += 1;
                    }
                    assert!(replica.admits((usize::MAX, 1), 500, Account::named("invitation")));
                }
                disk_bytes += block.len() * (3 * bytes + 768);
                for replica in &mut replicas {
                    block.iter().for_each(|request| replica.execute(*request, Account::Stranger));
                }
            }
            assert!((5 * MIB..50 * MIB).contains(&disk_bytes), "{fate:?}, day {day}: {disk_bytes} bytes");
        }
        assert_eq!(replicas[0].overdraft_bytes, 0);
    }
}

#[test]
fn new_keys_with_large_successful_commands_are_never_delayed() {
    for account in [Account::Author, Account::Stranger] {
        let mut replica = Replica::new();
        assert!((0..1_000).all(|session| replica.passes((session, 1), MIB, account, Fate::Succeeded)));
    }
}

#[test]
fn a_new_key_may_have_thousands_of_commands_rejected() {
    let mut replica = Replica::new();
    assert!((1..4_000).all(|nonce| replica.passes((1, nonce), 200, Account::Author, Fate::Rejected)));
}

#[test]
fn held_requests_cannot_lock_out_their_predecessor_and_are_refunded() {
    let mut replica = Replica::new();
    for session in 0..100 {
        let is_held = |nonce: &u64| replica.passes((session, *nonce), MIB, Account::Author, Fate::Held);
        let held: Vec<u64> = (2..60).filter(is_held).collect();
        // Each is stored twice, which takes 6 of the 16 MiB that early requests may use.
        assert_eq!(held.len(), 3);
        assert!(replica.passes((session, 1), MIB, Account::Author, Fate::Succeeded));
        for nonce in held {
            replica.execute(executed((session, nonce), 0, Fate::Succeeded), Account::Author);
        }
    }
}

#[test]
fn a_success_or_the_replicas_own_key_exempts_from_the_strangers_budget() {
    let mut replica = Replica::exhausted(Account::Author);
    replica.execute(executed((1, 1), 0, Fate::Succeeded), Account::Author);
    replica.execute(executed((2, 1), 0, Fate::Rejected), Account::Author);
    replica.admission.set_own_key(key(3));
    replica.successes.insert(key(4));
    let are_admitted = [1, 2, 3, 4].map(|session| replica.admits((session, 2), 100, Account::Author));
    assert_eq!(are_admitted, [true, false, true, true]);
}

// P26
#[test]
fn a_passed_trial_admits_only_that_request() {
    let mut replica = Replica::exhausted(Account::Author);
    let request = candidate((1, 1), 100);
    let standing = Standing { has_passed_trial: true, ..replica.standing(&request, Account::Author) };
    assert_eq!(replica.admission.on_verified(NOW, 0, &request, Some(standing)), Ok(()));
    assert!(!replica.admits((1, 2), 100, Account::Author));
}

// P26
#[test]
fn requests_that_pass_a_trial_and_then_fail_share_a_small_budget() {
    let mut replica = Replica::exhausted(Account::Author);
    let is_admitted = |session: &usize| {
        let request = candidate((*session, 1), MIB);
        let standing = Standing { has_passed_trial: true, ..replica.standing(&request, Account::Author) };
        let is_admitted = replica.admission.on_verified(NOW, 0, &request, Some(standing)).is_ok();
        replica.execute(executed((*session, 1), MIB, Fate::Rejected), Account::Author);
        is_admitted
    };
    assert_eq!((1..99).take_while(is_admitted).count(), 2);
}

// P19
#[test]
fn a_request_that_is_put_off_and_then_held_still_pays_for_its_second_copy() {
    let mut replica = Replica::new();
    let ada = Account::named("ada");
    for fate in [Fate::PutOff, Fate::Held] {
        replica.execute(executed((1, 70), MIB, fate), ada);
    }
    let payer = replica.payer(&candidate((1, 70), MIB), ada).early();
    assert!(payer.owed_bytes(replica.debts.debt_of(payer).paid_at, AGREED) > 9 * MIB as u64);
}

// P19
#[test]
fn an_account_pays_for_its_own_rejections_but_not_for_replays() {
    let ada = Account::named("ada");
    let ben = Account::named("ben");
    let mut replica = Replica::exhausted(ada);
    assert!(replica.passes((1, 1), MIB, ben, Fate::Succeeded));
    for (nonce, fate) in [(1, Fate::Duplicate), (1, Fate::NonceReused), (3, Fate::Held), (99, Fate::PutOff)] {
        (0..1_000).for_each(|_| replica.execute(executed((1, nonce), MIB, fate), ben));
        assert!(!replica.admits((1, nonce), MIB, ben), "{fate:?}");
    }
    assert!(replica.admits((1, 2), MIB, ben) && replica.admits((1, 4), MIB, ben));
    assert!(replica.overdraft_bytes > 11_000 * MIB as u64);
    assert!(!replica.admits((2, 1), 1, ada));
    replica.now = NOW.plus(DAY / 24);
    assert!(replica.admits((2, 1), 1, ada));
}

// P18
#[test]
fn a_restart_keeps_the_debts() {
    for account in [Account::Stranger, Account::Author, Account::named("ada")] {
        let mut replica = Replica::with(Replica::exhausted(account).debts.to_stored());
        assert!(!replica.admits((1, 1), 1_000, account), "{account:?}");
        replica.now = NOW.plus(DAY / 24);
        assert!(replica.admits((1, 1), 1_000, account), "{account:?}");
    }
}

// P27
#[test]
fn a_user_who_sends_a_strangers_operation_is_admitted_and_pays_for_it() {
    let mut replica = Replica::exhausted(Account::Stranger);
    let mut sends = |session_account, nonce| {
        let request = Candidate { author: key(2), ..candidate((1, nonce), MIB) };
        let standing = Standing {
            account: Account::Stranger,
            session_account: Some(session_account),
            executed: Nonce(nonce - 1),
            ..replica.standing(&request, session_account)
        };
        let is_turned_away = replica.admission.turns_away(NOW, &request, &standing);
        let is_admitted = replica.admission.on_verified(NOW, 0, &request, Some(standing)).is_ok();
        if is_admitted {
            replica
                .execute(Executed { request, ..executed((1, nonce), MIB, Fate::Rejected) }, session_account);
        }
        is_admitted && !is_turned_away
    };
    assert!(!sends(Account::Stranger, 1));
    // Each request costs 3 MiB of the account's 64.
    assert_eq!((1..100).take_while(|nonce| sends(Account::named("ada"), *nonce)).count(), 22);
}

#[test]
fn a_removed_user_can_send_no_large_request_and_becomes_a_stranger_after_one_rejection() {
    let mut replica = Replica::exhausted(Account::Stranger);
    for session in [1, 2] {
        assert!(replica.passes((session, 1), 100, Account::named("ada"), Fate::Succeeded));
    }
    assert!(!replica.admits((2, 2), MIB, Account::Stranger));
    let are_admitted = [2, 3].map(|nonce| replica.passes((1, nonce), 100, Account::Stranger, Fate::Rejected));
    assert_eq!(are_admitted, [true, false]);
}

#[test]
fn an_invitation_covers_only_the_commands_that_carry_it() {
    let mut replica = Replica::exhausted(Account::Stranger);
    assert!(replica.passes((1, 1), 100, Account::named("invitation"), Fate::Rejected));
    assert!(replica.admits((1, 2), 100, Account::named("invitation")));
    assert!(!replica.admits((1, 3), 100, Account::Stranger));
}

#[test]
fn lost_requests_do_not_use_up_the_budget() {
    let mut replica = Replica::new();
    assert_eq!(
        [3, 4, 5].map(|session| replica.admits((session, 1), MIB, Account::Stranger)),
        [true, false, false]
    );
    replica.now = NOW.plus(5 * SECOND);
    assert!(replica.admits((5, 1), MIB, Account::Stranger));
}

// E15, P20
#[test]
fn each_member_earns_its_own_free_ticks_and_no_client_can_replay_one() {
    let mut replica = Replica::new();
    let mut nonces = 1 << 63..;
    let mut free_ticks = |replica: &mut Replica, member| {
        let before = replica.overdraft_bytes;
        let is_free = |nonce: &u64| {
            replica.execute(executed((member, *nonce), 0, Fate::Tick), Account::Author);
            replica.overdraft_bytes == before
        };
        nonces.by_ref().take_while(is_free).count()
    };
    assert_eq!([1, 1, 2].map(|member| free_ticks(&mut replica, member)), [8, 0, 8]);
    assert!(replica.passes((9, 1), 100, Account::Author, Fate::Succeeded));
    assert_eq!([1, 2, 3].map(|member| free_ticks(&mut replica, member)), [2, 2, 8]);
    let tick = candidate((1, 1 << 63), 0);
    let standing = Standing { is_tick: true, ..replica.standing(&tick, Account::Author) };
    assert!(replica.admission.on_verified(NOW, 0, &tick, Some(standing)).is_err());
}

// D29
#[test]
fn a_nearly_full_disk_admits_deletions_and_a_few_writes_that_block_them() {
    let mut replica = Replica::new();
    let ada = Account::named("ada");
    replica.admission.set_disk_nearly_full(true);
    assert!(!replica.admits((1, 1), 100, ada));
    let deletion = Standing { account: ada, only_deletes: true, ..Standing::default() };
    assert_eq!(replica.admission.on_verified(NOW, 0, &candidate((1, 60), 100), Some(deletion)), Ok(()));
    assert!(!replica.admits((1, 61), 100, ada));
    assert_eq!((1..60).filter(|nonce| replica.admits((1, *nonce), MIB, ada)).count(), 3);
    replica.admission.set_disk_nearly_full(false);
    assert!(replica.admits((1, 61), 100, ada));
}

#[test]
fn an_accounts_early_requests_are_limited_too() {
    let mut replica = Replica::new();
    let link = Account::named("link");
    let stored = (0..100).filter(|session| replica.passes((*session, 2), MIB, link, Fate::PutOff));
    assert_eq!(stored.count(), 22);
    assert!(replica.admits((100, 2), MIB, Account::named("ada")));
}

// R14
#[test]
fn no_account_may_send_an_ordered_query() {
    let mut replica = Replica::new();
    let query = Candidate { has_query: true, ..candidate((1, 1), 100) };
    for account in [Account::named("ada"), Account::Author, Account::Stranger] {
        assert!(!replica.admits_request(&query, account) && replica.admits((1, 1), 100, account));
    }
}

#[test]
fn a_small_first_command_is_admitted_a_minute_after_an_attack() {
    let mut replica = Replica::exhausted(Account::Author);
    replica.now = NOW.plus(60 * SECOND);
    assert!(replica.admits((1, 1), 200, Account::Author));
}
