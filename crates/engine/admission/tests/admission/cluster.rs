//! A cost model of four replicas on two cores. Each runs the real admission control.
//!
//! Consensus is reduced to its costs: a pipeline of blocks, shared verification (C21), forwarding
//! (P1 to P3) and the timeouts that replace a leader (V2, V3). The costs are estimates, chosen so
//! that the capacity resembles that of the attack benchmark. Clients cost nothing.

use crate::fixtures::{AGREED, IDLE, MS, Name, candidate, executed, name_of, raw, signed};
use outvote_admission::{Admission, Executed, Fate, Load, Policy, Standing, Turn};
use outvote_types::{Instant, Nonce};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

pub(crate) const REPLICAS: usize = 4;
const CORES: u64 = 2;
const READ_US: u64 = 5;
const DECODE_US: u64 = 5;
const SIGNATURE_US: u64 = 35;
const LOOKUP_US: u64 = 60;
const EXECUTE_US: u64 = 30;
const VOTES_US: u64 = 500;
const VIEW_TIMEOUT_US: u64 = 500 * MS;
const BATCH_MAX: usize = 800;
const PIPELINE: usize = 8;
const RELAY_PLACES: usize = 64;
/// The indexes of a replica's threads.
const SOCKETS: usize = 0;
const VERIFIER: usize = 1;
const CORE: usize = 2;
const EXECUTION: usize = 3;

enum Job {
    Nothing,
    Verify(u64, Turn),
    Vote(u64),
    Execute(Vec<Name>),
}

struct Replica {
    admission: Admission,
    /// Each thread's jobs, with their remaining cost.
    threads: [VecDeque<(u64, Job)>; 4],
    /// The verified requests, with their time of arrival.
    pool: BTreeMap<Name, Instant>,
    relays: BTreeMap<Name, Instant>,
    unexecuted: usize,
    last_executed: BTreeMap<usize, u64>,
    early: BTreeSet<Name>,
}

impl Replica {
    fn last_executed(&self, session: usize) -> u64 {
        self.last_executed.get(&session).copied().unwrap_or(0)
    }

    fn execute(&mut self, block: Vec<Name>) -> Vec<(Name, Fate)> {
        self.unexecuted -= block.len();
        let mut results = Vec::new();
        for name @ (session, nonce) in block {
            self.early.insert(name);
            let last = self.last_executed.entry(session).or_default();
            results.extend((nonce > *last + 1).then_some((name, Fate::Held)));
            while self.early.remove(&(session, *last + 1)) {
                *last += 1;
                results.push(((session, *last), Fate::Succeeded));
            }
        }
        results
    }
}

struct Block {
    requests: Vec<Name>,
    proposed: Instant,
    votes: usize,
}

pub(crate) struct Cluster {
    pub(crate) now: Instant,
    pub(crate) leader: usize,
    /// The time that a commit needs apart from processing.
    pub(crate) network_us: u64,
    pub(crate) has_suspected_leader: bool,
    pub(crate) signatures_verified: u64,
    /// The requests that replica 1 has executed since the clients last looked.
    pub(crate) results: Vec<Name>,
    policy: Policy,
    replicas: Vec<Replica>,
    /// For each proposed request, whether it is committed.
    ordered: BTreeMap<Name, bool>,
    /// The leader's unproposed requests.
    batch: VecDeque<Name>,
    blocks: BTreeMap<u64, Block>,
    sequence: u64,
    commit_us: u64,
}

impl Cluster {
    pub(crate) fn new(policy: Policy) -> Self {
        let replica = |_| Replica {
            admission: Admission::new(policy),
            threads: Default::default(),
            pool: BTreeMap::new(),
            relays: BTreeMap::new(),
            unexecuted: 0,
            last_executed: BTreeMap::new(),
            early: BTreeSet::new(),
        };
        Self {
            now: Instant(0),
            leader: 0,
            network_us: 4 * MS,
            has_suspected_leader: false,
            signatures_verified: 0,
            results: Vec::new(),
            policy,
            replicas: (0..REPLICAS).map(replica).collect(),
            ordered: BTreeMap::new(),
            batch: VecDeque::new(),
            blocks: BTreeMap::new(),
            sequence: 0,
            commit_us: 0,
        }
    }

    pub(crate) fn admission(&mut self, replica: usize) -> &mut Admission {
        &mut self.replicas[replica].admission
    }

    /// Makes the leader forget its clients, and lets the next replica lead.
    pub(crate) fn restart_leader(&mut self) {
        let old = &mut self.replicas[self.leader];
        old.admission = Admission::new(self.policy);
        old.threads[VERIFIER].clear();
        old.pool.clear();
        self.leader += 1;
        self.replicas.iter_mut().for_each(|replica| replica.relays.clear());
        self.batch = self.replicas[self.leader].pool.keys().copied().collect();
    }

    pub(crate) fn is_crowded_for(&self, connection: u64) -> bool {
        self.replicas.iter().filter(|replica| replica.admission.is_crowded_for(connection)).count() > 1
    }

    /// Returns true if the replica would read from this connection now.
    pub(crate) fn reads(&self, replica: usize, connection: u64) -> bool {
        let Replica { admission, threads, .. } = &self.replicas[replica];
        threads[SOCKETS].len() < 256 && admission.pause_us(self.now, connection) == 0
    }

    pub(crate) fn deliver(&mut self, replica: usize, connection: u64, names: &[Name]) {
        let Replica { admission, threads, .. } = &mut self.replicas[replica];
        threads[SOCKETS].push_back((READ_US * names.len() as u64, Job::Nothing));
        admission.on_requests(self.now, connection, names.iter().copied().map(raw).collect(), true);
    }

    /// Runs for one millisecond.
    pub(crate) fn step(&mut self) {
        self.now = self.now.plus(MS);
        for id in 0..REPLICAS {
            self.start_turns(id);
            if id != self.leader {
                self.relay(id);
            }
        }
        self.propose();
        // The busy threads share the cores in slices, and none can use more than one core.
        let mut left_us = CORES * MS;
        for slice in 0..20 * 4 * REPLICAS {
            let turn = slice + (self.now.0 / MS) as usize;
            left_us -= self.work(turn / 4 % REPLICAS, turn % 4, left_us.min(MS / 20));
        }
        self.commit();
    }

    fn relay_after_us(&self) -> u64 {
        (10 * MS + 3 * self.commit_us).min(VIEW_TIMEOUT_US)
    }

    fn start_turns(&mut self, id: usize) {
        let relay_after_us = if id == self.leader { 0 } else { self.relay_after_us() };
        let replica = &mut self.replicas[id];
        let pooled = replica.pool.len();
        let unexecuted = replica.unexecuted;
        replica.admission.on_load(Load {
            pooled,
            unexecuted,
            relay_after_us,
            commit_us: self.commit_us,
            ..IDLE
        });
        for (connection, turn) in replica.admission.poll(self.now) {
            let mut cost_us = 0;
            for name in turn.requests.iter().map(name_of) {
                let is_done = name.1 <= replica.last_executed(name.0);
                let is_new = !is_done && !replica.pool.contains_key(&name);
                cost_us += DECODE_US + LOOKUP_US * u64::from(is_done) + SIGNATURE_US * u64::from(is_new);
                self.signatures_verified += u64::from(is_new);
            }
            replica.threads[VERIFIER].push_back((cost_us, Job::Verify(connection, turn)));
        }
    }

    fn relay(&mut self, id: usize) {
        let now = self.now;
        let after_us = self.relay_after_us();
        let Replica { pool, relays, .. } = &mut self.replicas[id];
        self.has_suspected_leader |= relays.values().any(|since| now.since(*since) > VIEW_TIMEOUT_US);
        let is_due = |(name, since): &(&Name, &Instant)| {
            now.since(**since) >= after_us && !relays.contains_key(name) && !self.ordered.contains_key(name)
        };
        let due: Vec<Name> =
            pool.iter().filter(is_due).map(|(name, _)| *name).take(RELAY_PLACES - relays.len()).collect();
        relays.extend(due.iter().map(|name| (*name, now)));
        let cost_us = self.verify_at(self.leader, &due);
        self.replicas[self.leader].threads[CORE].extend((cost_us > 0).then_some((cost_us, Job::Nothing)));
        due.into_iter().rev().for_each(|name| self.batch.push_front(name));
    }

    /// Returns the cost of verifying those requests that the replica does not know.
    fn verify_at(&mut self, id: usize, names: &[Name]) -> u64 {
        let unknown = names.iter().filter(|name| !self.replicas[id].pool.contains_key(name)).count() as u64;
        self.signatures_verified += unknown;
        unknown * SIGNATURE_US
    }

    fn propose(&mut self) {
        let linger_us = self.commit_us.min(VIEW_TIMEOUT_US / 16);
        let is_due =
            self.blocks.values().last().is_none_or(|last| self.now.since(last.proposed) >= linger_us);
        if self.batch.is_empty()
            || self.blocks.len() >= PIPELINE
            || !(is_due || self.batch.len() >= BATCH_MAX)
        {
            return;
        }
        let mut requests: Vec<Name> = self.batch.drain(..self.batch.len().min(BATCH_MAX)).collect();
        requests
            .retain(|name| !self.ordered.contains_key(name) && self.ordered.insert(*name, false).is_none());
        self.sequence += 1;
        let verifier = (self.leader + 1 + self.sequence as usize / PIPELINE % (REPLICAS - 1)) % REPLICAS;
        for id in 0..REPLICAS {
            let verifies = id == verifier || !self.replicas[id].relays.is_empty();
            let cost_us = VOTES_US + if verifies { self.verify_at(id, &requests) } else { 0 };
            self.replicas[id].threads[CORE].push_back((cost_us, Job::Vote(self.sequence)));
        }
        self.blocks.insert(self.sequence, Block { requests, proposed: self.now, votes: 0 });
    }

    /// Lets a thread run for up to `slice_us`, and returns the time that it used.
    fn work(&mut self, id: usize, thread: usize, slice_us: u64) -> u64 {
        let mut used_us = 0;
        while let Some((cost_us, _)) = self.replicas[id].threads[thread].front_mut() {
            let part_us = (slice_us - used_us).min(*cost_us);
            *cost_us -= part_us;
            used_us += part_us;
            let finished = self.replicas[id].threads[thread].pop_front_if(|(cost_us, _)| *cost_us == 0);
            let Some((_, job)) = finished else { break };
            self.finish(id, job);
        }
        used_us
    }

    fn finish(&mut self, id: usize, job: Job) {
        let now = self.now;
        let replica = &mut self.replicas[id];
        match job {
            Job::Nothing => {}
            Job::Verify(connection, turn) => {
                for name in turn.requests.iter().map(name_of) {
                    let standing =
                        Standing { executed: Nonce(replica.last_executed(name.0)), ..Standing::default() };
                    if name.1 > standing.executed.0
                        && replica
                            .admission
                            .on_verified(now, connection, &candidate(name, 300), Some(standing))
                            .is_ok()
                        && self.ordered.get(&name) != Some(&true)
                    {
                        replica.pool.entry(name).or_insert(turn.held_since.unwrap_or(now));
                        self.batch.extend((id == self.leader).then_some(name));
                    }
                }
                replica.admission.on_turn_ended(connection, turn.reserved);
            }
            Job::Vote(sequence) => {
                let Some(block) = self.blocks.get_mut(&sequence) else { return };
                block.votes += 1;
                replica.relays.retain(|name, _| !block.requests.contains(name));
            }
            Job::Execute(block) => {
                let results = replica.execute(block);
                let summary: Vec<Executed> =
                    results.iter().map(|(name, fate)| executed(*name, 300, *fate)).collect();
                replica.admission.on_executed(now, AGREED, &summary);
                let applied = results.iter().filter(|(_, fate)| id == 1 && *fate == Fate::Succeeded);
                self.results.extend(applied.map(|(name, _)| name));
            }
        }
    }

    fn commit(&mut self) {
        let Some(first) = self.blocks.first_entry() else { return };
        let took_us = self.now.since(first.get().proposed);
        self.has_suspected_leader |= took_us > VIEW_TIMEOUT_US;
        if first.get().votes < REPLICAS || took_us < self.network_us {
            return;
        }
        let Block { requests, .. } = first.remove();
        self.commit_us = if self.commit_us == 0 { took_us } else { (7 * self.commit_us + took_us) / 8 };
        self.ordered.extend(requests.iter().map(|name| (*name, true)));
        for replica in &mut self.replicas {
            for name in &requests {
                replica.pool.remove(name);
            }
            replica.admission.on_committed(self.now, requests.iter().copied().map(signed));
            replica.unexecuted += requests.len();
            let cost_us = EXECUTE_US * requests.len() as u64;
            replica.threads[EXECUTION].push_back((cost_us, Job::Execute(requests.clone())));
        }
    }
}
