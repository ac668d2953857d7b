//! The test plan generated from one seed: sizes, tuning parameters, network conditions and a list
//! of faults.

use crate::application::Edition;
pub use crate::fault::{Fault, Step, Trap, lie};
use crate::keys;
use crate::random::Random;
use crate::upgrades::{UPGRADE_SEEDS, Upgrade};
use outvote_adversary::Behaviour;
use outvote_ledger::InitialState;
use outvote_replica::Tunables;
use outvote_types::{BoundedVec, Committee, Epoch, Member, Mode, Parameters, Quorum, ReplicaId};

/// The seeds in which replicas erase their history (C22). Other seeds keep the runs that tests
/// cite.
pub const FORGETTING_SEEDS: std::ops::Range<u64> = 1_000_000_000..2_000_000_000;
/// The seeds in which the scripted clients salt most of their requests (M19).
pub const SALTING_SEEDS: std::ops::Range<u64> = 4_000_000_000..5_000_000_000;

/// The network conditions.
#[derive(Clone, Copy, Debug)]
pub struct Network {
    /// Shortest delay.
    pub delay_min_us: u64,
    /// Longest delay of a normal message.
    pub delay_max_us: u64,
    /// Messages lost, parts per million.
    pub loss: u64,
    /// Messages that come twice, parts per million.
    pub duplication: u64,
    /// Messages that take up to ten times as long, parts per million.
    pub straggling: u64,
    /// Whether messages of one link may overtake each other.
    pub reordering: bool,
}

impl Network {
    /// The conditions after all faults are repaired.
    #[must_use]
    pub const fn calm() -> Self {
        Self {
            delay_min_us: 200,
            delay_max_us: 1_000,
            loss: 0,
            duplication: 0,
            straggling: 0,
            reordering: false,
        }
    }
}

/// A flush with this latency never finishes. The process is killed when the faults are repaired.
pub const STUCK_US: u64 = 3_600_000_000;

/// Everything that a seed decides.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed.
    pub seed: u64,
    /// Replicas.
    pub replicas: usize,
    /// The fault tolerance mode.
    pub trust: Mode,
    /// The liars and their initial behaviours.
    pub liars: Vec<(ReplicaId, Behaviour)>,
    /// Liars that run a second instance with their key. Faults strike only the first.
    pub twins: Vec<ReplicaId>,
    /// The committee's parameters.
    pub parameters: Parameters,
    /// The number of executed blocks between state flushes, in addition to those at checkpoints.
    /// Blocks after the last flush are executed again after a crash.
    pub flush_blocks: u64,
    /// The number of blocks for which a flush stays in progress, and can be lost in a crash.
    pub flush_lasts_blocks: u32,
    /// Whether idle replicas save their state (E18), which earlier releases do not.
    pub saves_when_idle: bool,
    /// Whether archives prune all blocks that they need not keep (C2). By default a replica keeps
    /// all.
    pub gives_up_blocks: bool,
    /// The age by which replicas erase their history (C22), if they do.
    pub forget_after_us: Option<u64>,
    /// The program that has founded the cluster, if it names its logic (E23).
    pub first_edition: Option<Edition>,
    /// The changes of program, in chronological order.
    pub upgrades: Vec<Upgrade>,
    /// Tuning, the same for all.
    pub tunables: Tunables,
    /// The initial network conditions.
    pub network: Network,
    /// How long a flush takes.
    pub disk_us: u64,
    /// How long a block takes to execute.
    pub execute_us: u64,
    /// Scripted clients.
    pub clients: usize,
    /// The number of clients that use the production `outvote-session` code.
    pub sessions: usize,
    /// Requests that each client submits.
    pub requests_per_client: u64,
    /// The maximum number of requests that a client has in flight.
    pub window: u64,
    /// The pause between two requests of a client.
    pub think_us: u64,
    /// The faults and their times, in chronological order.
    pub faults: Vec<(u64, Fault)>,
    /// When all faults are repaired.
    pub heal_us: u64,
    /// The speed of each replica's timers, in thousandths of true time. A replica without an entry
    /// does not drift.
    pub timer_rates: Vec<u64>,
    /// Whether signatures are real.
    pub real_signatures: bool,
    /// Whether restarted replicas lose what was not flushed, or keep a random part of it.
    pub torn_writes: bool,
    /// Whether any sectors of an interrupted write may survive, and not only the first ones.
    pub scattered_writes: bool,
    /// The region of each replica, if they are far apart. See [`crate::network::ZONES_US`].
    pub zones: Vec<usize>,
    /// The maximum number of messages held on a clogged link. The oldest are dropped.
    pub clog_max: usize,
    /// Whether messages to a stopped replica are held until it restarts, up to `clog_max`, instead
    /// of being lost.
    pub waits_for_absent: bool,
    /// Whether disk damage may exceed what the protocol tolerates, which is one intact copy of each
    /// record and at most `f` lost voting states.
    pub beyond_bound: bool,
}

/// The number of behaviours that a seed chooses from. Newer behaviours are selected separately, so
/// that existing seeds keep their meaning.
const DRAWN: usize = 19;

/// The time at which every simulation starts.
pub const START_US: u64 = 10_000_000;

/// The rate of a timer that does not drift.
pub const TIMER_RATE_TRUE: u64 = 1_000;
/// The slowest timer.
pub const TIMER_RATE_MIN: u64 = 500;
/// The fastest timer.
pub const TIMER_RATE_MAX: u64 = 2_000;

impl Plan {
    /// A quiet cluster: nothing fails unless a test makes it.
    #[must_use]
    pub fn quiet(seed: u64, replicas: usize) -> Self {
        Self {
            seed,
            replicas,
            trust: Mode::Byzantine,
            liars: Vec::new(),
            twins: Vec::new(),
            parameters: Parameters { checkpoint_interval: 64, ..Parameters::default() },
            flush_blocks: u64::MAX,
            flush_lasts_blocks: 0,
            saves_when_idle: false,
            forget_after_us: None,
            first_edition: None,
            upgrades: Vec::new(),
            gives_up_blocks: true,
            tunables: Tunables { lease_slots: 16, ..Tunables::default() },
            network: Network::calm(),
            disk_us: 500,
            execute_us: 50,
            clients: 0,
            sessions: 0,
            requests_per_client: 0,
            window: 4,
            think_us: 1_000,
            faults: Vec::new(),
            heal_us: START_US,
            timer_rates: Vec::new(),
            real_signatures: false,
            torn_writes: true,
            scattered_writes: false,
            zones: Vec::new(),
            clog_max: 16,
            waits_for_absent: false,
            beyond_bound: false,
        }
    }

    /// Generates the plan of a seed in Byzantine mode.
    #[must_use]
    pub fn of(seed: u64, replicas: usize) -> Self {
        Self::among(Mode::Byzantine, seed, replicas)
    }

    /// Generates the plan of a seed in the given mode.
    #[must_use]
    pub fn among(trust: Mode, seed: u64, replicas: usize) -> Self {
        let mut random = Random::new(seed ^ 0x6f75_7476_6f74_6521);
        let mut plan = Self { trust, ..Self::quiet(seed, replicas) };
        let f = plan.liars_max();
        plan.real_signatures = random.chance(10_000);
        plan.parameters.checkpoint_interval = *random.pick(&[4, 8, 16, 32, 64]);
        plan.tunables.lease_slots = *random.pick(&[2, 4, 8, 16, 64, 256]);
        plan.tunables.in_flight_max = *random.pick(&[1, 2, 4, 8]);
        plan.tunables.batch_count_max = *random.pick(&[1, 2, 5, 50]);
        plan.tunables.batch_growth = *random.pick(&[1, 4, 16]);
        plan.disk_us = *random.pick(&[50, 500, 2_000, 10_000]);
        plan.execute_us = *random.pick(&[10, 100, 1_000]);
        plan.clients = random.between(1, 6) as usize;
        plan.requests_per_client = 200 / plan.clients as u64;
        plan.window = *random.pick(&[1, 2, 8]);
        plan.think_us = random.between(1_000, 60_000);
        plan.network = conditions(&mut random);
        let mut everybody: Vec<u16> = (0..replicas as u16).collect();
        let lying = random.below(f as u64 + 1);
        for _ in 0..lying {
            let liar = everybody.remove(random.below(everybody.len() as u64) as usize);
            plan.liars.push((ReplicaId(liar), behaviour(&mut random)));
        }
        plan.heal_us = START_US + random.between(2_000_000, 8_000_000);
        plan.add_faults(&mut random);
        plan.add_omissions();
        // Half of the seeds use production clients, and the others scripted ones.
        if seed & 1 == 1 {
            std::mem::swap(&mut plan.clients, &mut plan.sessions);
        }
        // A separate generator, so that timer drift does not change the rest of the plan.
        let mut drift = Random::new(seed ^ 0x7469_6d65_7273_2121);
        if drift.chance(250_000) {
            plan.timer_rates = (0..replicas).map(|_| drift.between(TIMER_RATE_MIN, TIMER_RATE_MAX)).collect();
        }
        plan.add_checkpoints();
        plan.add_old_copy();
        // With pruning, a lagging replica needs state transfer. This also uses a separate
        // generator.
        plan.gives_up_blocks = Random::new(seed ^ 0x6769_7665_735f_7570).chance(500_000);
        // Spread the requests out, or they would all finish before half of the faults have
        // occurred.
        if Random::new(seed ^ 0x6c61_7374_696e_6721).chance(150_000) {
            plan.think_us = (plan.heal_us - START_US) / plan.requests_per_client;
        }
        plan.add_swarm();
        if FORGETTING_SEEDS.contains(&seed) {
            let mut random = Random::new(seed ^ 0x666f_7267_6574_7321);
            plan.forget_after_us = Some(random.between(300_000, 3_000_000));
            plan.parameters.checkpoint_interval = plan.parameters.checkpoint_interval.min(32);
        }
        if UPGRADE_SEEDS.contains(&seed) {
            plan.add_upgrades();
        }
        plan
    }

    /// Chooses the checkpoint size and the flush settings, with a separate generator so that
    /// nothing else changes.
    fn add_checkpoints(&mut self) {
        let mut random = Random::new(self.seed ^ 0x6368_6563_6b70_6f69);
        self.parameters.checkpoint_bytes = *random.pick(&[600, 2_000, 10_000, 64 << 20]);
        self.flush_blocks = *random.pick(&[1, 3, 10, u64::MAX]);
        self.flush_lasts_blocks = *random.pick(&[0, 1, 4]);
        self.saves_when_idle = random.chance(500_000);
    }

    /// A quiet cluster with a checkpoint every so many blocks.
    #[must_use]
    pub fn with_checkpoints(seed: u64, replicas: usize, interval: u64) -> Self {
        let mut plan = Self::quiet(seed, replicas);
        plan.parameters.checkpoint_interval = interval;
        plan
    }

    fn add_faults(&mut self, random: &mut Random) {
        let kinds = random.number();
        let mut at = START_US + random.between(10_000, 1_000_000);
        while at < self.heal_us {
            let replica = ReplicaId(random.below(self.replicas as u64) as u16);
            let other = ReplicaId(random.below(self.replicas as u64) as u16);
            let until = at + random.between(20_000, 1_500_000);
            let kind = random.below(8);
            // Swarm testing: each seed enables only some kinds of fault, so that each has time to
            // take effect.
            if kinds >> kind & 1 == 1 {
                self.add(random, kind, replica, other, at, until);
            }
            at += random.between(20_000, 1_200_000);
        }
        self.faults.sort_by_key(|(at, _)| *at);
    }

    fn add(
        &mut self,
        random: &mut Random,
        kind: u64,
        replica: ReplicaId,
        other: ReplicaId,
        at: u64,
        until: u64,
    ) {
        match kind {
            0 => self.both(at, Fault::Crash(replica), until, Fault::Restart(replica)),
            1 => {
                // Several at once; now and then the whole cluster.
                let count = random.between(1, self.replicas as u64);
                for step in 0..count {
                    let id = ReplicaId(((u64::from(replica.0) + step) % self.replicas as u64) as u16);
                    let spread = random.below(3_000);
                    self.both(at + spread, Fault::Crash(id), until + spread * 7, Fault::Restart(id));
                }
            }
            2 => {
                let cut = random.number();
                let side = (0..self.replicas as u16).filter(|id| cut >> id & 1 == 1).map(ReplicaId).collect();
                self.both(at, Fault::Partition(side), until, Fault::Mend);
            }
            3 if replica != other => self.both(at, Fault::OneWay(replica, other), until, Fault::Mend),
            4 if replica != other => {
                let up = Fault::Link(replica, other, true);
                self.both(at, Fault::Link(replica, other, false), until, up);
            }
            5 => {
                let step = random.between(0, 7_200_000_000) as i64 - 3_600_000_000;
                self.faults.push((at, Fault::Clock(replica, step)));
                self.faults.push((until, Fault::Clock(replica, -step)));
            }
            6 => {
                let slow = random.between(10_000, 300_000);
                self.both(at, Fault::Disk(replica, slow), until, Fault::Disk(replica, self.disk_us));
            }
            7 => {
                self.faults.push((at, Fault::Mood(conditions(random))));
                if let Some((liar, _)) = self.liars.first() {
                    self.faults.push((until, Fault::Behave(*liar, behaviour(random))));
                }
            }
            _ => {}
        }
    }

    pub(crate) fn both(&mut self, at: u64, begin: Fault, until: u64, end: Fault) {
        self.faults.push((at, begin));
        self.faults.push((until, end));
    }

    /// The members, with the keys of this seed.
    #[must_use]
    pub fn committee(&self) -> (Committee, Quorum) {
        let member = |index: u64| {
            let consensus_key = keys::scheme(self.seed, index, self.real_signatures).public_key();
            let link_key = keys::scheme(self.seed, index + 500, self.real_signatures).public_key();
            Member { consensus_key, link_key }
        };
        let mut genesis_salt = [0; 32];
        genesis_salt[..8].copy_from_slice(&self.seed.to_le_bytes());
        if let Some(edition) = &self.first_edition {
            genesis_salt = InitialState::of(edition).mark_salt(genesis_salt);
        }
        let committee = Committee {
            genesis_salt,
            epoch: Epoch(0),
            mode: self.trust,
            demo: false,
            parameters: self.parameters,
            members: BoundedVec::truncated((0..self.replicas as u64).map(member).collect()),
        };
        let Ok(quorum) = committee.quorum() else { unreachable!("a plan has enough replicas") };
        (committee, quorum)
    }

    /// The maximum number of replicas that may lie or lose their voting state.
    pub(crate) const fn liars_max(&self) -> usize {
        match self.trust {
            Mode::Byzantine => (self.replicas - 1) / 3,
            Mode::Federated => 0,
        }
    }

    /// Returns true if the machine with this index is faulty. The second instances of twins always
    /// are.
    #[must_use]
    pub fn lies(&self, replica: ReplicaId) -> bool {
        replica.index() >= self.replicas || self.liars.iter().any(|(liar, _)| *liar == replica)
    }
}

fn behaviour(random: &mut Random) -> Behaviour {
    *random.pick(&Behaviour::ALL[..DRAWN])
}

fn conditions(random: &mut Random) -> Network {
    let delay_min_us = *random.pick(&[20, 200, 2_000, 20_000]);
    Network {
        delay_min_us,
        delay_max_us: delay_min_us * random.between(1, 10),
        loss: *random.pick(&[0, 0, 1_000, 30_000, 200_000]),
        duplication: *random.pick(&[0, 0, 10_000, 200_000]),
        straggling: *random.pick(&[0, 0, 10_000, 100_000]),
        reordering: random.chance(500_000),
    }
}
