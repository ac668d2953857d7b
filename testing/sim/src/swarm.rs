//! Further groups of faults for swarm testing. Each seed enables only a few groups, so that each
//! has time to take effect.
//!
//! Every group has its own random number generator, so adding a group does not change what the
//! others do in a seed. The codes in the groups' comments refer to rows of the fault catalogue,
//! `testing/faults.txt`.

use crate::fault::{Fault, Step, Trap};
use crate::network::ZONES_US;
use crate::plan::{Network, Plan, START_US, STUCK_US};
use crate::random::Random;
use outvote_adversary::Behaviour;
use outvote_types::ReplicaId;

/// One year, microseconds.
const YEAR_US: i64 = 31_557_600_000_000;

/// A group of faults: the salt of its generator, its probability in parts per million, and the
/// function that adds it to a plan.
type Group = (u64, u64, fn(&mut Plan, &mut Random));

const GROUPS: &[Group] = &[
    // Faults: F-N04
    (0x666c_6170_7069_6e67, 60_000, flapping_partition),
    // Faults: F-N06
    (0x7368_6170_6573_2121, 80_000, odd_shapes),
    // Faults: F-N07
    (0x636c_6965_6e74_2121, 80_000, clients_lose_the_leader),
    // Faults: F-N08, F-N09
    (0x636c_6f67_6765_6421, 100_000, swizzle_clog),
    // Faults: F-P01, F-P02
    (0x6d61_696c_626f_7865, 300_000, mailboxes),
    // Faults: F-N18
    (0x6173_796e_6368_726f, 40_000, asynchrony),
    // Faults: F-N19
    (0x626c_6970_2121_2121, 60_000, blip),
    // Faults: F-N20
    (0x7a6f_6e65_732d_3531, 60_000, zones),
    // Faults: F-P05, F-P06, F-C04
    (0x7061_7573_6573_2121, 120_000, pauses),
    // Faults: F-P03, F-P13, F-S22, F-S23
    (0x7472_6170_732d_2d2d, 250_000, traps),
    // Faults: F-P14
    (0x6e65_7374_6564_2121, 60_000, nested_crashes),
    // Faults: F-C01, F-C05
    (0x7965_6172_732d_2d2d, 50_000, years),
    // Faults: F-S06
    (0x7363_6174_7465_7265, 500_000, scattered_writes),
    // Faults: F-S01
    (0x6673_796e_6366_6169, 80_000, failing_flushes),
    // Faults: F-S02
    (0x6469_736b_6675_6c6c, 60_000, full_disks),
    // Faults: F-S16
    (0x7374_7563_6b21_2121, 40_000, stuck_disk),
    // Faults: F-S17
    (0x756e_7265_6164_6162, 80_000, unreadable),
    // Faults: F-S07, F-S24
    (0x6269_742d_726f_7421, 120_000, rot),
    // Faults: F-S08
    (0x7374_6174_652d_6c6f, 60_000, lost_state),
    // Faults: F-S01
    (0x736c_6f77_2d73_7461, 150_000, slow_state),
    // Faults: F-S09, F-S10
    (0x6c6f_7374_2d77_7269, 300_000, lost_writes),
    // Faults: F-R31, F-R32
    (0x686f_6d65_636f_6d65, 50_000, long_absence),
    // Faults: F-N18
    (0x736c_6f77_6261_636b, 10_000, asynchronous_state_transfer),
];

impl Plan {
    /// Adds the groups that this seed selects.
    pub(crate) fn add_swarm(&mut self) {
        for (salt, parts_per_million, group) in GROUPS {
            let mut random = Random::new(self.seed ^ salt);
            if random.chance(*parts_per_million) {
                group(self, &mut random);
            }
        }
        self.faults.sort_by_key(|(at, _)| *at);
    }

    /// In half of the seeds, turns the first liar that behaves honestly into an omitter, and takes
    /// an honest replica offline so that all the omitter's messages are needed. A separate
    /// generator leaves other seeds unchanged.
    pub(crate) fn add_omissions(&mut self) {
        let mut random = Random::new(self.seed ^ 0x6f6d_6974_7465_6421);
        let idle = self.liars.iter_mut().find(|(_, behaviour)| *behaviour == Behaviour::Honest);
        let Some((_, behaviour)) = idle.filter(|_| random.chance(500_000)) else { return };
        *behaviour = Behaviour::Omit;
        let absent = self.any_honest_replica(&mut random);
        let at = self.moment(&mut random);
        let until = at + random.between(500_000, 8_000_000);
        self.both(at, Fault::Crash(absent), until, Fault::Restart(absent));
    }

    fn moment(&self, random: &mut Random) -> u64 {
        random.between(START_US + 10_000, self.heal_us - 1)
    }

    fn any_replica(&self, random: &mut Random) -> ReplicaId {
        ReplicaId(random.below(self.replicas as u64) as u16)
    }

    /// Returns a random honest replica.
    fn any_honest_replica(&self, random: &mut Random) -> ReplicaId {
        let honest: Vec<ReplicaId> =
            (0..self.replicas as u16).map(ReplicaId).filter(|id| !self.lies(*id)).collect();
        *random.pick(&honest)
    }
}

/// Repeatedly splits and rejoins the network, at varying intervals.
fn flapping_partition(plan: &mut Plan, random: &mut Random) {
    let cut = random.number();
    let side: Vec<ReplicaId> =
        (0..plan.replicas as u16).filter(|id| cut >> id & 1 == 1).map(ReplicaId).collect();
    let mut at = plan.moment(random);
    let mut lasts = random.between(50_000, 400_000);
    for _ in 0..random.between(3, 8) {
        plan.both(at, Fault::Partition(side.clone()), at + lasts, Fault::Mend);
        at += 2 * lasts;
        lasts = lasts * random.between(5, 18) / 10;
    }
}

/// A ring, or two halves with a bridge.
fn odd_shapes(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let until = at + random.between(200_000, 3_000_000);
    let shape = if random.chance(500_000) { Fault::Ring } else { Fault::Bridge(plan.any_replica(random)) };
    plan.both(at, shape, until, Fault::Mend);
}

fn clients_lose_the_leader(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    plan.both(at, Fault::ClientsLoseLeader, at + random.between(100_000, 3_000_000), Fault::ClientsBack);
}

/// Links are stopped one by one, and come back in another order.
fn swizzle_clog(plan: &mut Plan, random: &mut Random) {
    plan.clog_max = random.between(2, 20) as usize;
    let begin = plan.moment(random);
    let middle = begin + random.between(50_000, 1_500_000);
    let end = middle + random.between(50_000, 3_000_000);
    for _ in 0..random.between(1, plan.replicas as u64 * 2) {
        let from = plan.any_replica(random);
        let to = plan.any_replica(random);
        if from != to {
            let at = random.between(begin, middle);
            let until = random.between(middle, end);
            plan.both(at, Fault::Clog(from, to), until, Fault::Unclog(from, to));
        }
    }
}

/// Holds messages for a stopped replica, as a real node does with half a megabyte. The restarted
/// process first receives messages meant for its predecessor.
fn mailboxes(plan: &mut Plan, _: &mut Random) {
    plan.waits_for_absent = true;
    plan.clog_max = plan.clog_max.max(256);
}

/// Makes message delays long and unpredictable until the faults are repaired.
fn asynchrony(plan: &mut Plan, random: &mut Random) {
    plan.network = asynchronous_network(random);
}

fn asynchronous_network(random: &mut Random) -> Network {
    Network {
        delay_min_us: 1_000,
        delay_max_us: random.between(500_000, 4_000_000),
        loss: 0,
        duplication: 0,
        straggling: 50_000,
        reordering: true,
    }
}

/// Takes an honest replica offline until its peers have pruned the blocks that it needs, and makes
/// the network asynchronous when it returns. With `asynchrony` alone, too few blocks commit for any
/// replica to need a state transfer.
fn asynchronous_state_transfer(plan: &mut Plan, random: &mut Random) {
    let absent = plan.any_honest_replica(random);
    let away_us = START_US + random.between(20_000, 500_000);
    let back_us = away_us + random.between(3_000_000, 6_000_000);
    plan.both(away_us, Fault::Crash(absent), back_us, Fault::Restart(absent));
    plan.faults.push((back_us, Fault::Mood(asynchronous_network(random))));
    plan.heal_us = plan.heal_us.max(back_us + random.between(5_000_000, 40_000_000));
    plan.gives_up_blocks = true;
    plan.parameters.checkpoint_interval = 4;
    plan.tunables.batch_count_max = 1;
    plan.tunables.batch_growth = 1;
}

fn blip(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    plan.both(at, Fault::Blip, at + random.between(100_000, 2_000_000), Fault::BlipOver);
}

fn zones(plan: &mut Plan, random: &mut Random) {
    plan.zones = (0..plan.replicas).map(|_| random.below(ZONES_US.len() as u64) as usize).collect();
}

/// One, more than `f`, or all processes are stopped for a while.
fn pauses(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let until = at + random.between(50_000, 5_000_000);
    let first = plan.any_honest_replica(random);
    let count = *random.pick(&[1, 1, (plan.replicas as u64 - 1) / 3 + 1, plan.replicas as u64]);
    for step in 0..count {
        let id = ReplicaId(((u64::from(first.0) + step) % plan.replicas as u64) as u16);
        // Liars are not paused, because the rollback checker limits how long they take to verify a
        // reminder.
        if !plan.lies(id) {
            plan.both(
                at + random.below(1_000),
                Fault::Pause(id),
                until + random.below(1_000),
                Fault::Resume(id),
            );
        }
    }
}

/// Kills replicas at random protocol steps.
fn traps(plan: &mut Plan, random: &mut Random) {
    for _ in 0..random.between(1, 4) {
        let at = plan.moment(random);
        let trap = Trap {
            leader_only: random.chance(500_000),
            step: *random.pick(&Step::ALL),
            is_done: random.chance(500_000),
            down_us: random.between(1_000, 800_000),
        };
        plan.faults.push((at, Fault::Trap(trap)));
    }
}

/// Cuts the power again while a replica is recovering.
fn nested_crashes(plan: &mut Plan, random: &mut Random) {
    let id = plan.any_honest_replica(random);
    let mut at = plan.moment(random);
    for _ in 0..5 {
        let up = at + random.between(1_000, 100_000);
        plan.both(at, Fault::Crash(id), up, Fault::Restart(id));
        at = up + random.between(100, 30_000);
    }
}

fn years(plan: &mut Plan, random: &mut Random) {
    let id = plan.any_replica(random);
    let at = plan.moment(random);
    let step = if random.chance(500_000) { YEAR_US } else { -YEAR_US };
    plan.both(at, Fault::Clock(id, step), at + random.between(100_000, 2_000_000), Fault::Clock(id, -step));
}

const fn scattered_writes(plan: &mut Plan, _: &mut Random) {
    plan.scattered_writes = true;
}

fn failing_flushes(plan: &mut Plan, random: &mut Random) {
    for _ in 0..random.between(1, 3) {
        let at = plan.moment(random);
        let id = plan.any_replica(random);
        plan.faults.push((at, Fault::FlushFails(id, random.between(10_000, 1_000_000))));
    }
}

/// One disk is full, or all are.
fn full_disks(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let first = plan.any_replica(random);
    let until = at + random.between(100_000, 3_000_000);
    let count = if random.chance(200_000) { plan.replicas as u64 } else { 1 };
    for step in 0..count {
        let id = ReplicaId(((u64::from(first.0) + step) % plan.replicas as u64) as u16);
        plan.both(
            at + random.below(50_000),
            Fault::DiskFull(id),
            until + random.below(50_000),
            Fault::DiskSpace(id),
        );
        // A restart while the disk is still full must fail again.
        plan.faults.push((random.between(at + 1, until), Fault::Restart(id)));
    }
}

/// Makes a flush hang. The process is killed after a while, or when the faults are repaired.
fn stuck_disk(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let id = plan.any_replica(random);
    plan.faults.push((at, Fault::Disk(id, STUCK_US)));
    if random.chance(500_000) {
        let until = at + random.between(100_000, 2_000_000);
        plan.faults.push((until, Fault::Disk(id, plan.disk_us)));
        plan.both(until, Fault::Crash(id), until + 20_000, Fault::Restart(id));
    }
}

fn unreadable(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let id = plan.any_replica(random);
    plan.both(at, Fault::Unreadable(id), at + random.between(200_000, 4_000_000), Fault::Readable(id));
}

/// Corrupts different records on one or several disks.
fn rot(plan: &mut Plan, random: &mut Random) {
    let count = if random.chance(300_000) { plan.replicas as u64 } else { 1 };
    let at = plan.moment(random);
    for _ in 0..count * random.between(1, 3) {
        let id = plan.any_replica(random);
        let at = at + random.below(500_000);
        plan.both(
            at,
            Fault::Rot(id, random.number()),
            at + random.between(1_000, 500_000),
            Fault::Restart(id),
        );
    }
}

fn lost_state(plan: &mut Plan, random: &mut Random) {
    let at = plan.moment(random);
    let id = plan.any_replica(random);
    plan.both(at, Fault::LoseState(id), at + random.between(1_000, 500_000), Fault::Restart(id));
}

/// Makes state commits slow, so that checkpoints overlap them. Without new blocks, a commit takes
/// 23 ms, 0.3 s or 3 s.
fn slow_state(plan: &mut Plan, random: &mut Random) {
    plan.flush_lasts_blocks = *random.pick(&[6, 40, 400]);
}

/// Makes one disk lose acknowledged writes. They may include the voting state, so its replica
/// counts as faulty.
fn lost_writes(plan: &mut Plan, random: &mut Random) {
    if plan.liars.len() >= plan.liars_max() {
        return;
    }
    let victim = plan.any_honest_replica(random);
    plan.liars.push((victim, Behaviour::Honest));
    let at = plan.moment(random);
    match random.below(4) {
        0 => plan.faults.push((at, Fault::LoseWrite(victim, None))),
        1 => plan.faults.push((at, Fault::LoseWrite(victim, Some(random.number())))),
        2 => plan.faults.push((at, Fault::LoseSuffix(victim, random.between(1, 120)))),
        // On a faulty replica any record may be corrupted, even the latest voting state.
        _ => plan.faults.push((at, Fault::Rot(victim, random.number()))),
    }
    let until = at + random.between(1_000, 800_000);
    plan.both(until, Fault::Crash(victim), until + random.between(1_000, 300_000), Fault::Restart(victim));
}

/// Takes an honest replica offline for a long time, with the maximum number of liars, so that a
/// quorum needs the liars' votes. They cooperate at first and then withhold messages, either early,
/// so that views fail, or after many blocks. Sometimes all other replicas restart just before the
/// absent one returns, and lose their volatile state. Each request gets its own block and many are
/// in flight, which fills tables that other seeds never fill.
fn long_absence(plan: &mut Plan, random: &mut Random) {
    let mut liars = Vec::new();
    while plan.liars.len() < plan.liars_max() {
        let liar = plan.any_honest_replica(random);
        plan.liars.push((liar, Behaviour::Honest));
        liars.push(liar);
    }
    if liars.is_empty() {
        return;
    }
    let absent = plan.any_honest_replica(random);
    let away_us = START_US + random.between(20_000, 1_000_000);
    let back_us = away_us + random.between(3_000_000, 9_000_000);
    plan.both(away_us, Fault::Crash(absent), back_us, Fault::Restart(absent));
    let turn_us = if random.chance(500_000) { away_us + random.below(1_500_000) } else { back_us - 1_000 };
    for liar in liars {
        let behaviour = *random.pick(&[Behaviour::Hoard, Behaviour::Omit]);
        plan.faults.push((turn_us, Fault::Behave(liar, behaviour)));
    }
    if random.chance(500_000) {
        let keep = |id: &ReplicaId| *id != absent && !plan.lies(*id);
        let others: Vec<ReplicaId> = (0..plan.replicas as u16).map(ReplicaId).filter(keep).collect();
        for id in others {
            let at = back_us - random.between(20_000, 300_000);
            plan.both(at, Fault::Crash(id), at + random.between(1_000, 15_000), Fault::Restart(id));
        }
    }
    plan.heal_us = plan.heal_us.max(back_us + random.between(10_000, 1_000_000));
    plan.parameters.checkpoint_interval = *random.pick(&[4, 8, 64, 1_024]);
    plan.tunables.in_flight_max = *random.pick(&[8, 64, 256]);
    plan.tunables.batch_count_max = 1;
    plan.tunables.batch_growth = 1;
    plan.window = 64;
    plan.requests_per_client = plan.requests_per_client.max(plan.window);
}

impl Plan {
    /// Generates a plan in which disks lose more than the protocol can repair. No replica lies, so
    /// any divergence is a bug.
    #[must_use]
    pub fn beyond_bound(seed: u64, replicas: usize) -> Self {
        let mut plan = Self::quiet(seed, replicas);
        let mut random = Random::new(seed ^ 0x6265_796f_6e64_2121);
        plan.beyond_bound = true;
        plan.parameters.checkpoint_interval = *random.pick(&[4, 8, 16, 64]);
        plan.parameters.checkpoint_bytes = *random.pick(&[2_000, 10_000, 64 << 20]);
        plan.gives_up_blocks = random.chance(500_000);
        plan.scattered_writes = random.chance(500_000);
        plan.disk_us = *random.pick(&[50, 500, 2_000]);
        plan.clients = random.between(1, 3) as usize;
        plan.requests_per_client = 40 / plan.clients as u64;
        plan.think_us = random.between(1_000, 40_000);
        plan.heal_us = START_US + random.between(1_500_000, 3_000_000);
        // Damage the disks either simultaneously or one after another.
        let spread = *random.pick(&[1, 1_000_000]);
        let at = plan.moment(&mut random);
        let victims = random.between(2, replicas as u64);
        let first = plan.any_replica(&mut random);
        for step in 0..victims {
            let id = ReplicaId(((u64::from(first.0) + step) % replicas as u64) as u16);
            let at = at + random.below(spread);
            for _ in 0..random.between(1, 12) {
                plan.faults.push((at, Fault::Rot(id, random.number())));
            }
            if random.chance(200_000) {
                plan.faults.push((at, Fault::LoseState(id)));
            }
            plan.faults.push((at + random.between(1_000, 500_000), Fault::Restart(id)));
        }
        plan.faults.sort_by_key(|(at, _)| *at);
        plan
    }
}
