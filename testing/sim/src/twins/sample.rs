//! Generates random Twins scenarios from a seed. They are longer, larger and less regular than
//! those that can be enumerated exhaustively.

use super::orbits::canonical;
use super::scenario::{Partition, Round, RoundLeader, Scenario};
use crate::random::Random;
use outvote_types::ReplicaId;

/// The maximum number of rounds in a random scenario.
const ROUNDS_MAX: u64 = 12;

/// Probabilities, in parts per million.
const OFTEN: u64 = 500_000;
const SOMETIMES: u64 = 200_000;
const SELDOM: u64 = 60_000;

/// The scenario of a seed; without `replicas` the seed chooses between 4 and 7.
#[must_use]
pub fn sample(seed: u64, replicas: Option<usize>, rounds: Option<u32>) -> Scenario {
    let mut random = Random::new(seed ^ 0x7477_696e_735f_7365);
    let replicas = replicas.unwrap_or(if random.chance(600_000) { 4 } else { 7 });
    let count = 1 + random.below((replicas as u64 - 1) / 3);
    let mut twins: Vec<ReplicaId> = Vec::new();
    while (twins.len() as u64) < count {
        let twin = ReplicaId(random.below(replicas as u64) as u16);
        if !twins.contains(&twin) {
            twins.push(twin);
        }
    }
    twins.sort_unstable();
    let instance_count = replicas + twins.len();
    let length = rounds.map_or_else(|| random.between(2, ROUNDS_MAX), u64::from);
    // Swarm testing: each seed enables only some kinds of fault.
    let profile = SamplingProfile { kinds: random.number(), sets: random.between(2, 3) };
    let mut rounds: Vec<Round> = Vec::new();
    for place in 0..length {
        let fresh = round(&mut random, &profile, instance_count, &twins, replicas, place);
        let again =
            rounds.last().filter(|_| fresh.lead == RoundLeader::Stays && random.chance(OFTEN)).cloned();
        // A continued view often keeps its partition, which grows chains that few replicas know.
        rounds.push(again.map_or(fresh, |before| Round { lead: RoundLeader::Stays, ..before }));
    }
    let order = random.chance(OFTEN).then(|| random.below(1 << 32));
    let fenced = random.chance(SELDOM);
    Scenario { replicas, twins, rounds, order, fenced }
}

struct SamplingProfile {
    kinds: u64,
    sets: u64,
}

impl SamplingProfile {
    fn knows(&self, random: &mut Random, kind: u32, chance: u64) -> bool {
        self.kinds >> kind & 1 == 1 && random.chance(chance)
    }
}

fn round(
    random: &mut Random,
    profile: &SamplingProfile,
    instance_count: usize,
    twins: &[ReplicaId],
    replicas: usize,
    place: u64,
) -> Round {
    // Twins lead more often than other replicas, because only they can lie.
    let leader = if random.chance(OFTEN) {
        *random.pick(twins)
    } else {
        ReplicaId(random.below(replicas as u64) as u16)
    };
    // Make one side large, so that it often has a quorum.
    let large = 500_000 + random.below(400_000);
    let sets: Partition = (0..instance_count)
        .map(|_| if random.chance(large) { 0 } else { random.below(profile.sets) as u8 })
        .collect();
    let mut round = Round::new(leader, canonical(&sets));
    if place > 0 && profile.knows(random, 0, SOMETIMES) {
        round.lead = RoundLeader::Stays;
    }
    round.no_commits = profile.knows(random, 1, OFTEN);
    if profile.knows(random, 2, SOMETIMES) {
        // Deliver the votes to few instances, often just one, so that only it has a certificate.
        let one = 1u32 << random.below(instance_count as u64);
        let more = if random.chance(OFTEN) { random.below(1 << instance_count) as u32 } else { 0 };
        round.prepares_to = Some(one | more);
    }
    while round.deaf.len() < 6 && profile.knows(random, 3, OFTEN) {
        let from = random.below(instance_count as u64) as u8;
        let to = random.below(instance_count as u64) as u8;
        if from != to {
            round.deaf.push((from, to));
        }
    }
    if place > 0 && profile.knows(random, 4, SOMETIMES) {
        round.lagging = random.below(1 << instance_count) as u32;
    }
    round
}
