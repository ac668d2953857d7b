//! Tests a follower that leaves a proposal's client signatures to the block's verifiers (C20, C21).

use crate::family::{Family, WALL_US, replica_id};
use crate::intake::{NOW_US, frame, recovered};
use outvote_crypto::Check;
use outvote_replica::{Action, Event, JobId, MAX_DEFERRED_PROPOSALS, Note, Record, Replica};
use outvote_types::{Instant, Message, Phase, Propose, Request, Signature, WallTime, decode};

const SIGNATURES_MIN: usize = 16;
/// How long a verification job takes during the warm-up.
const VERIFYING_US: u64 = 2_000;

/// The last replica of a committee, whose disk is instant and whose jobs finish when the test says.
struct Follower {
    family: Family,
    n: usize,
    replica: Replica,
    now_us: u64,
    /// The last proposal, which the next one extends.
    last: Option<Propose>,
    jobs: Vec<(JobId, Vec<Check>)>,
    sent: Vec<Message>,
    logged_blocks: usize,
    notes: Vec<Note>,
}

impl Follower {
    /// Commits blocks until the follower trusts all verifiers. Replica 1 verifies the next block.
    fn warmed_up(n: usize) -> Self {
        let family = Family::of(n);
        let mut config = family.config(n - 1);
        config.tunables.delegation_signatures_min = Some(SIGNATURES_MIN);
        let now = Instant(NOW_US);
        let wall = WallTime(WALL_US);
        let (replica, first) = Replica::recover(config, recovered(&family), family.scheme(n - 1), now, wall);
        let jobs = Vec::new();
        let sent = Vec::new();
        let notes = Vec::new();
        let mut follower =
            Self { family, n, replica, now_us: NOW_US, last: None, jobs, sent, logged_blocks: 0, notes };
        follower.perform(first);
        for _ in 1..8 * (n - 1) {
            follower.commit_block(false);
        }
        follower.sent.clear();
        follower.notes.clear();
        follower.logged_blocks = 0;
        follower
    }

    /// Commits the next block, and returns true if the follower waited for its verifiers.
    fn commit_block(&mut self, is_late: bool) -> bool {
        let propose = self.hear_proposal(self.requests(SIGNATURES_MIN));
        let has_waited = self.jobs.is_empty();
        self.now_us += VERIFYING_US;
        self.finish_jobs();
        if is_late {
            self.pass(WAIT_US);
            self.finish_jobs();
        }
        self.hear_votes(&propose);
        has_waited
    }

    fn hear_votes(&mut self, propose: &Propose) {
        let others = self.n - 1;
        (1..others).for_each(|voter| self.hear_prepare(voter, propose));
        for voter in 0..others {
            let commit = self.family.vote(voter, Phase::Commit, &propose.header.body);
            self.step(frame(voter, &Message::Commit(commit)));
        }
        assert_eq!(self.replica.status().committed, propose.header.body.sequence);
    }

    /// Commits blocks until replica 1 of four has verified `count`, of which `is_late` selects the
    /// late ones. Returns for each of them whether the follower waited.
    fn waits_for_replica_1(&mut self, count: usize, is_late: impl Fn(usize) -> bool) -> Vec<bool> {
        let commit = |index| {
            while !(self.next_sequence() / 8).is_multiple_of(3) {
                self.commit_block(false);
            }
            self.commit_block(is_late(index))
        };
        (0..count).map(commit).collect()
    }

    fn next_sequence(&self) -> u64 {
        self.last.as_ref().map_or(1, |last| last.header.body.sequence.0 + 1)
    }

    fn requests(&self, count: usize) -> Vec<Request> {
        (0..count).map(|client| self.family.request(client, self.next_sequence(), b"signed")).collect()
    }

    fn requests_with_forgery(&self) -> Vec<Request> {
        let mut requests = self.requests(SIGNATURES_MIN);
        requests[7].signature.0[5] ^= 1;
        requests
    }

    fn next_proposal(&self, requests: Vec<Request>) -> Propose {
        let Propose { header, batches, .. } = self.family.propose(self.next_sequence(), requests);
        let mut header = header.body;
        header.parent = self.last.as_ref().map_or(header.parent, |last| last.prepare.body.id);
        header.time = WallTime(WALL_US + header.sequence.0);
        Propose {
            prepare: self.family.vote(0, Phase::Prepare, &header),
            header: self.family.sign(0, header),
            batches,
        }
    }

    fn hear_proposal(&mut self, requests: Vec<Request>) -> Propose {
        let propose = self.next_proposal(requests);
        self.step(frame(0, &Message::Propose(Box::new(propose.clone()))));
        self.last.insert(propose).clone()
    }

    fn hear_prepare(&mut self, voter: usize, propose: &Propose) {
        self.step(frame(voter, &self.family.prepare(voter, &propose.header)));
    }

    /// Lets time pass, with a tick whenever the replica asks for one.
    fn pass(&mut self, us: u64) {
        let end_us = self.now_us + us;
        while let Some(wake) = self.replica.wake_at().filter(|wake| wake.0 <= end_us) {
            self.now_us = self.now_us.max(wake.0);
            self.step(Event::Tick);
        }
        self.now_us = end_us;
    }

    fn finish_jobs(&mut self) {
        for (job, checks) in std::mem::take(&mut self.jobs) {
            self.step(Event::Checked { job, verdicts: self.family.scheme(0).verify(&checks) });
        }
    }

    fn step(&mut self, event: Event) {
        let actions = self.replica.step(Instant(self.now_us), WallTime(WALL_US), event);
        self.replica.assert_invariants();
        self.perform(actions);
    }

    fn perform(&mut self, actions: Vec<Action>) {
        for action in actions {
            match action {
                Action::Write { ticket, records } => {
                    self.logged_blocks += records.iter().filter(|it| matches!(it, Record::Block(_))).count();
                    self.step(Event::Durable(ticket));
                }
                Action::Send { frame, .. } => self.sent.push(decode(&frame).unwrap()),
                Action::Verify { job, checks, .. } => self.jobs.push((job, checks)),
                Action::Note(note) => self.notes.push(note),
                _ => {}
            }
        }
    }

    fn prepares(&self) -> usize {
        self.sent.iter().filter(|message| matches!(message, Message::Prepare(_))).count()
    }

    fn has_fetched(&self) -> bool {
        self.sent.iter().any(|message| matches!(message, Message::Fetch(_)))
    }

    fn suspects(&self) -> bool {
        self.sent.iter().any(|message| matches!(message, Message::Suspect(_)))
    }

    /// Returns true if the follower has neither verified, logged nor prepared a block.
    fn is_waiting(&self) -> bool {
        self.jobs.is_empty() && self.logged_blocks == 0 && self.prepares() == 0
    }
}

/// C21: the wait for a block of `SIGNATURES_MIN` requests.
const WAIT_US: u64 = VERIFYING_US * 3 + 1_000;

#[test]
fn an_endorsed_block_is_prepared_without_verifying_it() {
    let mut follower = Follower::warmed_up(4);
    let propose = follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    assert!(follower.is_waiting());
    follower.hear_prepare(1, &propose);
    assert_eq!((follower.prepares(), follower.logged_blocks), (1, 1));
    assert_eq!(follower.notes, [Note::Unverified { sequence: propose.header.body.sequence }], "X6");
    follower.pass(10 * WAIT_US);
    assert!(follower.jobs.is_empty() && !follower.has_fetched());
}

#[test]
fn a_small_block_is_verified_at_once() {
    let mut follower = Follower::warmed_up(4);
    follower.hear_proposal(follower.requests(SIGNATURES_MIN - 1));
    follower.finish_jobs();
    assert_eq!(follower.prepares(), 1);
}

// C20: two liars cannot fork five replicas, so they must not be able to endorse a block.
#[test]
fn five_replicas_need_three_votes_for_an_endorsement() {
    let mut follower = Follower::warmed_up(5);
    let propose = follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    follower.hear_prepare(1, &propose);
    assert!(follower.is_waiting());
    follower.hear_prepare(2, &propose);
    assert_eq!(follower.prepares(), 1);
}

// C20
#[test]
fn a_leader_cannot_endorse_its_own_block() {
    let mut follower = Follower::warmed_up(4);
    let propose = follower.hear_proposal(follower.requests_with_forgery());
    follower.hear_prepare(0, &propose);
    follower.step(frame(1, &follower.family.prepare(0, &propose.header)));
    let Message::Prepare(mut unsigned) = follower.family.prepare(1, &propose.header) else { unreachable!() };
    unsigned.vote.signature = Signature([1; 64]);
    follower.step(frame(0, &Message::Prepare(unsigned)));
    assert!(follower.is_waiting());
}

// C20, M9
#[test]
fn an_endorsement_does_not_cover_batches_with_other_signatures() {
    let mut follower = Follower::warmed_up(4);
    let real = follower.next_proposal(follower.requests(SIGNATURES_MIN));
    let forged = follower.next_proposal(follower.requests_with_forgery());
    [0, 1].into_iter().for_each(|voter| follower.hear_prepare(voter, &real));
    let swapped = Propose { batches: forged.batches.clone(), ..real };
    for propose in [swapped, forged] {
        follower.step(frame(0, &Message::Propose(Box::new(propose))));
    }
    assert_eq!((follower.prepares(), follower.logged_blocks), (0, 0));
}

#[test]
fn a_block_is_verified_once_its_endorsement_is_overdue() {
    let mut follower = Follower::warmed_up(4);
    follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    follower.pass(WAIT_US - 1);
    assert!(follower.is_waiting());
    follower.pass(1);
    assert_eq!(follower.jobs.len(), 1);
    // N9: batches that are being verified are not fetched, however long that takes.
    follower.pass(300_000);
    follower.finish_jobs();
    assert!(follower.prepares() == 1 && !follower.has_fetched());
}

// C21
#[test]
fn the_wait_exceeds_the_verification_by_at_most_33_ms_and_ends_after_125_ms() {
    for (signatures, wait_us) in [(129, 49_375), (130, 49_583), (400, 83_333), (800, 125_000)] {
        let mut follower = Follower::warmed_up(4);
        let requests = (1..=signatures).map(|nonce| follower.family.request(1, nonce, b"many"));
        follower.hear_proposal(requests.collect());
        follower.pass(wait_us - 1);
        assert!(follower.is_waiting(), "{signatures} signatures");
        follower.pass(1);
        assert_eq!(follower.jobs.len(), 1, "{signatures} signatures");
    }
}

// C21
#[test]
fn a_slow_job_for_another_follower_does_not_extend_the_wait() {
    let mut follower = Follower::warmed_up(4);
    let forwarded = follower.next_proposal(follower.requests(SIGNATURES_MIN));
    follower.step(frame(1, &Message::Propose(Box::new(forwarded))));
    assert_eq!(follower.jobs.len(), 1);
    follower.now_us += 20 * VERIFYING_US;
    follower.finish_jobs();
    follower.commit_block(false);
    follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    assert!(follower.jobs.is_empty());
    follower.pass(WAIT_US);
    assert_eq!(follower.jobs.len(), 1);
}

// C21
#[test]
fn a_verifier_may_be_late_for_one_block_in_five_but_not_more() {
    for (period, stays_trusted) in [(3, false), (4, false), (5, true), (6, true)] {
        let waits = Follower::warmed_up(4).waits_for_replica_1(48, |index| index % period == period - 1);
        assert!(waits[36..].iter().all(|has_waited| *has_waited == stays_trusted), "{period}: {waits:?}");
    }
}

// C21: the warm-up leaves the verifier barely trusted, so it must make up for all eight waits.
#[test]
fn a_verifier_pays_for_every_wait_of_a_missed_pipeline() {
    let mut follower = Follower::warmed_up(4);
    let burst: Vec<_> = (0..8).map(|_| follower.hear_proposal(follower.requests(SIGNATURES_MIN))).collect();
    assert!(follower.is_waiting());
    follower.pass(WAIT_US + 1);
    follower.finish_jobs();
    for propose in &burst {
        follower.hear_votes(propose);
    }
    let waits = follower.waits_for_replica_1(33, |_| false);
    assert_eq!(waits.iter().position(|has_waited| *has_waited), Some(32));
}

// V4, B3
#[test]
fn a_forgery_that_is_found_after_the_wait_is_the_leaders_fault() {
    let mut follower = Follower::warmed_up(4);
    follower.hear_proposal(follower.requests_with_forgery());
    follower.pass(WAIT_US);
    follower.finish_jobs();
    assert!(follower.suspects());
    assert_eq!((follower.prepares(), follower.logged_blocks), (0, 0));
    assert_eq!(follower.replica.bad_signatures(replica_id(0)), 1);
}

#[test]
fn a_late_endorsement_overtakes_the_verification() {
    let mut follower = Follower::warmed_up(4);
    let propose = follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    follower.pass(WAIT_US);
    [1, 2].into_iter().for_each(|voter| follower.hear_prepare(voter, &propose));
    assert_eq!(follower.prepares(), 1);
    follower.finish_jobs();
    assert!(follower.prepares() == 1 && !follower.has_fetched());
}

// X6: the leader and the verifier both lie.
// Faults: F-L22
#[test]
fn a_forgery_that_is_found_after_its_endorsement_is_reported() {
    let mut follower = Follower::warmed_up(4);
    let propose = follower.hear_proposal(follower.requests_with_forgery());
    follower.pass(WAIT_US);
    follower.hear_prepare(1, &propose);
    follower.finish_jobs();
    let forged = Note::Forged { sequence: propose.header.body.sequence, leader: replica_id(0) };
    assert!(follower.notes.contains(&forged), "{:?}", follower.notes);
    assert_eq!(follower.replica.bad_signatures(replica_id(0)), 1);
}

// C9
#[test]
fn a_proposal_that_arrives_after_its_endorsement_is_neither_verified_nor_fetched() {
    let mut follower = Follower::warmed_up(4);
    let propose = follower.next_proposal(follower.requests(SIGNATURES_MIN));
    [1, 2].into_iter().for_each(|voter| follower.hear_prepare(voter, &propose));
    follower.step(frame(0, &Message::Propose(Box::new(propose))));
    assert!(follower.prepares() == 1 && follower.jobs.is_empty() && !follower.has_fetched());
}

// M7
#[test]
fn an_endorsed_signature_is_not_cached_as_verified() {
    let mut follower = Follower::warmed_up(4);
    let requests = follower.requests(SIGNATURES_MIN);
    let propose = follower.hear_proposal(requests.clone());
    follower.hear_prepare(1, &propose);
    follower.hear_proposal(requests);
    follower.pass(WAIT_US);
    assert_eq!(follower.jobs.iter().map(|(_, checks)| checks.len()).collect::<Vec<_>>(), [SIGNATURES_MIN]);
}

// P10
#[test]
fn a_follower_that_times_the_leader_does_not_wait() {
    let mut follower = Follower::warmed_up(4);
    follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    // This request has waited so long that it is relayed at once.
    let request = outvote_crypto::Checker::own_request(follower.family.request(200, 1, b"ignored"));
    follower.step(Event::HeldRequests(vec![(Instant(1), request)]));
    assert!(follower.sent.iter().any(|message| matches!(message, Message::Relay(_))));
    follower.pass(0);
    assert_eq!(follower.jobs.len(), 1);
    follower.hear_proposal(follower.requests(SIGNATURES_MIN));
    assert_eq!(follower.jobs.len(), 2);
}

// C21
#[test]
fn a_verifier_is_not_penalised_while_the_follower_times_the_leader() {
    let mut follower = Follower::warmed_up(4);
    let ignored = follower.family.request(200, 1, b"ignored");
    let verified = outvote_crypto::Checker::own_request(ignored.clone());
    follower.step(Event::HeldRequests(vec![(Instant(1), verified)]));
    assert_eq!(follower.waits_for_replica_1(5, |_| true), [false; 5]);
    let propose = follower.hear_proposal(vec![ignored]);
    follower.finish_jobs();
    follower.hear_votes(&propose);
    assert_eq!(follower.waits_for_replica_1(1, |_| false), [true]);
}

// B1
#[test]
fn a_leader_cannot_make_a_follower_defer_more_than_a_pipeline() {
    let mut follower = Follower::warmed_up(4);
    let propose = Message::Propose(Box::new(follower.next_proposal(follower.requests(SIGNATURES_MIN))));
    (0..MAX_DEFERRED_PROPOSALS).for_each(|_| follower.step(frame(0, &propose)));
    assert!(follower.is_waiting());
    follower.step(frame(0, &propose));
    assert_eq!(follower.jobs.len(), 1);
}
