//! Scenarios in which liars try to fill the honest replicas' disks (P18 to P23, V27, D30). Each
//! returns a failure, so that it also catches injected bugs.

use super::leader_changes::{MILLISECOND, suspicions, working};
use super::{SECOND, converges, crash, id, read, restart, status};
use outvote_adversary::context::send;
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_crypto::sign_request;
use outvote_replica::{Action, Event, Recipients, Space, Suspicion};
use outvote_sim::{Kind, Plan, RuleEffect, World, keys};
use outvote_types::{
    Batch, Blob, BoundedVec, Domain, FromLedger, Hashed, Instant, Message, Nonce, Operation, Propose,
    Request, RequestBody, Vote, decode, encode, merkle,
};

const MIB: u64 = 1 << 20;
const DAY_US: i64 = 86_400_000_000;
/// A command that the application rejects, and whose author it calls a stranger.
const JUNK: &[u8] = b"no entry";

/// Knows nothing of its debts, and so keeps to no budget. It forwards only what a scenario makes it
/// forward.
struct Spendthrift;

impl Liar for Spendthrift {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        (!matches!(event, Event::FromLedger(FromLedger::Debts(_)))).then_some(event)
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        if !matches!(read(&action), Some(Message::Relay(_))) {
            out.push(action);
        }
    }
}

/// A cluster in which two users keep writing, and the liars' supply of new keys.
struct Attack {
    world: World,
    keys_used: u64,
}

type Verdict = Result<(), String>;

fn require(condition: bool, failure: impl FnOnce() -> String) -> Verdict {
    if condition { Ok(()) } else { Err(failure()) }
}

impl Attack {
    fn new(mut plan: Plan, liars: &[usize]) -> Self {
        plan.liars = liars.iter().map(|liar| (id(*liar), Behaviour::Honest)).collect();
        let mut world = working(plan, 2);
        for liar in liars {
            world.machines[*liar].adversary.lie(Box::new(Spendthrift));
        }
        Self { world, keys_used: 0 }
    }

    /// Signs the first request of a new key.
    fn request(&mut self, operations: Vec<Operation>) -> Request {
        self.keys_used += 1;
        self.request_of_last_key(1, operations)
    }

    fn request_of_last_key(&mut self, nonce: u64, operations: Vec<Operation>) -> Request {
        let scheme = keys::scheme(self.world.plan.seed, 10_000 + self.keys_used, false);
        let operations = BoundedVec::truncated(operations);
        let body = RequestBody { session: scheme.public_key(), nonce: Nonce(nonce), salt: None, operations };
        let request = sign_request(&*scheme, &Domain::clients(&self.world.committee.cluster_id()), body);
        self.world.checkers.on_signed(&request);
        request
    }

    /// Signs requests that take 1 MiB of disk space each.
    fn large(&mut self, start: &[u8], count: usize) -> Vec<Request> {
        let mut payload = start.to_vec();
        payload.resize(1_100, b'.');
        let operation = Operation { author: None, query: false, payload: Blob::new(payload).unwrap() };
        (0..count).map(|_| self.request(vec![operation.clone(); 256])).collect()
    }

    /// The liar forwards requests to the leader, if that is honest.
    fn forward(&mut self, liar: usize, start: &[u8], count: usize) {
        let leader = status(&self.world, liar).leader;
        let bytes = encode(&Message::Relay(BoundedVec::truncated(self.large(start, count))));
        if !self.world.plan.lies(leader) {
            self.world.feed(leader, Event::Frame { from: id(liar), bytes });
        }
    }

    /// The liar puts requests into its own pool, past admission control, while it leads.
    fn propose(&mut self, liar: usize, start: &[u8], count: usize) {
        if status(&self.world, liar).leader == id(liar) {
            let requests = self.large(start, count).into_iter();
            let verified = requests.filter_map(|request| self.world.machines[liar].admit(request)).collect();
            self.world.feed(id(liar), Event::Requests(verified));
        }
    }

    /// Repeats an attack every 20 ms.
    fn repeat(&mut self, rounds: usize, mut attack: impl FnMut(&mut Self)) -> Verdict {
        for _ in 0..rounds {
            attack(self);
            self.world.run_for(20 * MILLISECOND);
            if let Some(violation) = self.world.checkers.found().first() {
                return Err(format!("{}: {}", violation.name, violation.detail));
            }
        }
        Ok(())
    }

    fn wasted_mib(&self) -> u64 {
        self.world.checkers.wasted_bytes() / MIB
    }

    fn wastes(&self, range: std::ops::RangeInclusive<u64>) -> Verdict {
        require(range.contains(&self.wasted_mib()), || format!("{} MiB, not {range:?}", self.wasted_mib()))
    }

    /// Checks that an existing user and an invited newcomer can write.
    fn users_write(&mut self) -> Verdict {
        let before = self.world.clients[1].done;
        let newcomer = self.world.add_client(0);
        self.world.request(newcomer, 1, b"invited", &[1, 2]);
        let have_written =
            |world: &World| world.clients[1].done >= before + 3 && world.clients[newcomer].is_done();
        require(self.world.run_until(5 * SECOND, have_written), || String::from("the users cannot write"))
    }

    fn nobody_is_suspected(&self) -> Verdict {
        let counts = suspicions(&self.world);
        require(counts.is_empty(), || format!("an honest leader is suspected: {counts:?}"))
    }

    fn skip_days(&mut self, days: i64) {
        self.world.machines.iter_mut().for_each(|machine| machine.clock_us += days * DAY_US);
    }
}

/// Runs `liars` as followers that forward junk, today and two days later.
pub fn liars_forward_junk(replicas: usize, liars: &[usize]) -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, replicas), liars);
    let forward = |attack: &mut Attack| liars.iter().for_each(|liar| attack.forward(*liar, JUNK, 6));
    // The strangers' ceiling, and each liar's own budget apart from its last reservation.
    let burst = 4 * (replicas as u64 + 1) + 32 * liars.len() as u64;
    let mut play = || {
        // The first requests arrive all at once, and take all of the liars' places in the pool.
        (0..11).for_each(|_| forward(&mut attack));
        attack.repeat(30, forward)?;
        attack.wastes(burst - 7 * liars.len() as u64..=burst)?;
        attack.users_write()?;
        attack.nobody_is_suspected()?;
        let before = attack.wasted_mib();
        attack.skip_days(1);
        attack.users_write()?;
        attack.repeat(30, forward)?;
        let daily = 16 + 32 * liars.len() as u64;
        attack.wastes(before + daily / 2..=before + daily + 1)?;
        attack.users_write()
    };
    play().err()
}

/// A liar leads, while leaders take turns of half a second. All replicas restart in between.
pub fn a_liar_leads_with_junk() -> Option<String> {
    let mut plan = Plan::quiet(102, 4);
    plan.parameters.tenure_ms = 500;
    plan.flush_blocks = 4;
    let mut attack = Attack::new(plan, &[0]);
    let propose = |attack: &mut Attack| attack.propose(0, JUNK, 16);
    let mut play = || {
        attack.repeat(150, |attack| {
            if attack.wasted_mib() < 250 {
                propose(attack);
            }
        })?;
        attack.wastes(148..=200)?;
        let first_turn = attack.wasted_mib();
        attack.users_write()?;
        for index in 0..4 {
            crash(&mut attack.world, index);
            restart(&mut attack.world, index);
        }
        let view = status(&attack.world, 1).view.0;
        attack.repeat(500, |attack| {
            if attack.wasted_mib() <= first_turn + 8 {
                propose(attack);
            }
        })?;
        require(status(&attack.world, 1).view.0 > view + 4, || String::from("the liar had no second turn"))?;
        // The next leader takes a little from the liar's dropped blocks, but only once (P21).
        attack.wastes(first_turn..=first_turn + 8)?;
        attack.users_write()?;
        let is_named = suspicions(&attack.world).contains_key(&Suspicion::LeaderOverdrawn);
        require(is_named, || String::from("the liar was never suspected for its debt"))
    };
    play().err()
}

/// A liar leads, and the network loses the followers' requests for a new leader.
pub fn a_liar_stays_in_office() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[0]);
    attack.world.rule(None, None, Some(Kind::Suspect), RuleEffect::Drop);
    let mut play = || {
        attack.repeat(16, |attack| attack.propose(0, JUNK, 16))?;
        attack.wastes(148..=200)?;
        attack.world.clear_rules();
        attack.users_write()
    };
    play().err()
}

/// A liar proposes junk that gets no certificate, so the next leader finds it in dropped blocks
/// (P7).
pub fn a_liar_leaves_junk_to_the_next_leader() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[0]);
    attack.world.rule(None, None, Some(Kind::Prepare), RuleEffect::Drop);
    attack.propose(0, JUNK, 12);
    let is_replaced = attack.world.run_until(5 * SECOND, |world| status(world, 1).leader == id(1));
    attack.world.clear_rules();
    let mut play = || {
        require(is_replaced, || String::from("the liar still leads"))?;
        attack.users_write()?;
        attack.wastes(0..=2)
    };
    play().err()
}

/// The disks are nearly full, and a lying leader proposes faster than its followers execute.
pub fn a_liar_outruns_execution() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[0]);
    (1..4).for_each(|index| attack.world.set_space(id(index), Space::Scarce));
    // The liar's own ledger reports at once, so it never pauses for a backlog.
    attack.world.plan.execute_us = 40 * MILLISECOND;
    let mut play = || {
        attack.repeat(16, |attack| attack.propose(0, JUNK, 16))?;
        attack.repeat(200, |_| ())?;
        attack.wastes(16..=148 + 16 + 4)
    };
    play().err()
}

/// The disks are down to their reserves. The liar is a user too, ignores the alarm, and first leads
/// and then forwards. The others must store none of its writes, and must still erase their history.
pub fn a_liar_ignores_the_disk_alarm() -> Option<String> {
    let plan = Plan { forget_after_us: Some(4 * SECOND), ..Plan::quiet(102, 4) };
    let mut attack = Attack::new(plan, &[0]);
    (1..4).for_each(|index| attack.world.set_space(id(index), Space::Reserve));
    let mut play = || {
        attack.repeat(10, |_| ())?;
        let operations = attack.world.checkers.committed_operations();
        attack.propose(0, b"invited", 4);
        let is_replaced = attack.world.run_until(10 * SECOND, |world| status(world, 1).leader != id(0));
        require(is_replaced, || String::from("the liar still leads"))?;
        attack.repeat(2, |attack| attack.forward(0, b"invited", 4))?;
        let forgotten = |world: &World| world.faults.get("history_forgotten").copied().unwrap_or(0);
        let has_forgotten = attack.world.run_until(30 * SECOND, |world| forgotten(world) >= 4);
        require(has_forgotten, || String::from("the history is not erased"))?;
        let added = attack.world.checkers.committed_operations() - operations;
        require(added == 0, || format!("{added} writes went into the reserve"))?;
        (1..4).for_each(|index| attack.world.set_space(id(index), Space::Enough));
        attack.users_write()
    };
    play().err()
}

/// Returns a command followed by ordered queries, which together take 1 MiB of disk space.
fn command_with_queries() -> Vec<Operation> {
    let query = Operation { author: None, query: true, payload: Blob::new(vec![b'.'; 1_100]).unwrap() };
    [commands(1), vec![query; 255]].concat()
}

fn commands(count: usize) -> Vec<Operation> {
    vec![Operation { author: None, query: false, payload: Blob::new(b"invited".to_vec()).unwrap() }; count]
}

/// A client sends ordered queries to every replica, and a liar forwards others to the leader.
pub fn ordered_queries_reach_an_honest_leader() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[3]);
    let requests = [(); 2].map(|()| attack.request(command_with_queries()));
    attack.world.submit_to(&requests[0], &[0, 1, 2]);
    let bytes = encode(&Message::Relay(BoundedVec::truncated(vec![requests[1].clone()])));
    attack.world.feed(id(0), Event::Frame { from: id(3), bytes });
    let mut play = || {
        attack.repeat(60, |_| ())?;
        let is_executed = |one: &Request| attack.world.machines[0].has_executed(&one.body.session, Nonce(1));
        require(!requests.iter().any(is_executed), || String::from("a query was ordered"))?;
        attack.users_write()?;
        attack.nobody_is_suspected()
    };
    play().err()
}

/// Proposes requests that an honest core would not order, in place of its next batch, and then
/// falls silent.
struct Smuggler(Option<Vec<Request>>);

impl Liar for Smuggler {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { frame, .. } = &action else { return out.push(action) };
        let Some(Message::Propose(propose)) = decode(frame).ok() else {
            return out.extend(self.0.is_some().then_some(action));
        };
        let Some(original) = propose.batches.first() else {
            return out.extend(self.0.is_some().then_some(action));
        };
        let Some(requests) = self.0.take() else { return };
        let batch =
            Hashed::new(Batch { requests: BoundedVec::truncated(requests), ..Batch::clone(original) });
        let mut body = propose.header.body.clone();
        body.batches = BoundedVec::truncated(vec![batch.reference()]);
        body.payload_root = merkle::root(&batch.payload_leaves());
        let prepare = context.sign(Vote { id: body.id(), ..propose.prepare.body });
        let forged =
            Propose { header: context.sign(body), prepare, batches: BoundedVec::truncated(vec![batch]) };
        out.push(send(Recipients::Others, &Message::Propose(Box::new(forged))));
    }
}

/// A liar proposes ordered queries behind commands that succeed, and others that are held. Together
/// they exceed its budget, but neither kind does alone.
pub fn a_liar_leads_with_ordered_queries() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[0]);
    let mut requests: Vec<Request> = (0..12).map(|_| attack.request(command_with_queries())).collect();
    for _ in 0..41 {
        attack.keys_used += 1;
        requests.push(attack.request_of_last_key(2, command_with_queries()[..2].to_vec()));
    }
    attack.world.machines[0].adversary.lie(Box::new(Smuggler(Some(requests))));
    let is_named = |world: &World| suspicions(world).contains_key(&Suspicion::LeaderOverdrawn);
    let was_named = attack.world.run_until(2 * SECOND, is_named);
    let verdict = require(was_named, || String::from("the liar was never suspected for its debt"));
    verdict.and_then(|()| attack.users_write()).err()
}

/// Many clients reach only one follower. Each sends a long request, for which the leader has to
/// reserve 3 MiB of that follower's budget.
pub fn an_honest_follower_forwards_costly_requests() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[]);
    let requests: Vec<Request> = (0..64).map(|_| attack.request(commands(200))).collect();
    requests.iter().for_each(|request| attack.world.submit_to(request, &[1]));
    let are_executed = |world: &World| {
        requests.iter().all(|request| world.machines[0].has_executed(&request.body.session, Nonce(1)))
    };
    // A request that the leader drops is resent only after half a view timeout (T6).
    let is_done = attack.world.run_until(240 * MILLISECOND, are_executed);
    attack.nobody_is_suspected().and(require(is_done, || String::from("a request is left"))).err()
}

/// A censor's accomplice sends the followers costly requests in descending order, so that each
/// takes over the timer of the one before (P2). The censor ignores them all.
pub fn a_censor_ties_up_its_followers_budgets() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[0]);
    for nonce in (1..=6).rev() {
        let request = attack.request_of_last_key(nonce, commands(200));
        if nonce == 6 {
            attack.world.machines[0].adversary.censor(request.body.session);
        }
        attack.world.submit_to(&request, &[1, 2, 3]);
        attack.world.run_for(30 * MILLISECOND);
    }
    let is_replaced = attack.world.run_until(5 * SECOND, |world| status(world, 1).leader != id(0));
    require(is_replaced, || String::from("the censor still leads")).err()
}

/// Strangers send junk to every honest replica, whose clocks are days apart.
pub fn strangers_try_every_replica() -> Option<String> {
    let mut attack = Attack::new(Plan::quiet(102, 4), &[]);
    attack.world.machines[3].clock_us += 3 * DAY_US;
    let submit = |attack: &mut Attack| {
        for replica in 0..4 {
            attack.large(JUNK, 4).iter().for_each(|request| attack.world.submit_to(request, &[replica]));
        }
    };
    let mut play = || {
        attack.repeat(10, submit)?;
        attack.repeat(50, |_| ())?;
        crash(&mut attack.world, 3);
        restart(&mut attack.world, 3);
        converges(&mut attack.world);
        attack.repeat(10, submit)?;
        attack.repeat(50, |_| ())?;
        attack.wastes(3..=16)?;
        attack.users_write()
    };
    play().err()
}
