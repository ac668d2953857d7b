//! The attacks by a Byzantine leader.

use super::{AttackScenario, Attacker, Goal, Metric};

/// The goal under a deliberately slow leader, both over the minute that includes its detection and
/// afterwards.
const SLOW: Goal = Goal { steady: Some(0.95), ..Goal::keep(0.90) };

/// The scenarios for the fault catalogue's section on leaders.
pub(super) const ROWS: &[AttackScenario] = &[
    // Faults: F-L01
    AttackScenario {
        ids: &["L01"],
        name: "equivocate",
        attacker: Attacker::Leader("equivocate"),
        goal: Goal { evidence: true, ..Goal::keep(0.95) },
        does: "proposes different blocks with the same sequence number to two halves of the cluster",
        defence: "each PREPARE carries the leader's signed header, so replicas see both versions and \
                  replace the leader (N4, V4)",
        is_long: true,
    },
    // Faults: F-L03
    AttackScenario {
        ids: &["L03"],
        name: "slow",
        attacker: Attacker::Leader("slow"),
        goal: SLOW,
        does: "delays each proposal until just before the other replicas time out",
        defence: "a leader must propose as fast as its peers vote, or it is replaced (P10, P11)",
        is_long: true,
    },
    // Faults: F-L04
    AttackScenario {
        ids: &["L04"],
        name: "slow-1ms",
        attacker: Attacker::Leader("slow-1ms"),
        goal: SLOW,
        does: "adds a millisecond to each proposal",
        defence: "a delay of one millisecond is too small to replace a leader (P10)",
        is_long: true,
    },
    // Faults: F-L04
    AttackScenario {
        ids: &["L04"],
        name: "slow-10ms",
        attacker: Attacker::Leader("slow-10ms"),
        goal: SLOW,
        does: "adds 10 ms to each proposal",
        defence: "a leader must propose as fast as its peers vote, or it is replaced (P10, P11)",
        is_long: true,
    },
    // Faults: F-L04
    AttackScenario {
        ids: &["L04"],
        name: "slow-100ms",
        attacker: Attacker::Leader("slow-100ms"),
        goal: SLOW,
        does: "adds 100 ms to each proposal",
        defence: "a leader must propose as fast as its peers vote, or it is replaced (P10, P11)",
        is_long: true,
    },
    // Faults: F-L05
    AttackScenario {
        ids: &["L05"],
        name: "censor",
        attacker: Attacker::Leader("censor"),
        goal: Goal { measure: Metric::WorstClient, ..Goal::keep(0.90) },
        does: "never proposes the requests of one client, and serves all other clients normally",
        defence: "a request that reached other replicas and is passed over makes them suspect the leader (R4, V2)",
        is_long: true,
    },
    // Faults: F-L09
    AttackScenario {
        ids: &["L09"],
        name: "half-batch",
        attacker: Attacker::Leader("half-batch"),
        goal: Goal::keep(0.90),
        does: "sends the requests of a block to only half of its peers, withholds them from the \
               rest, and goes silent for 3 s at a time",
        defence: "a replica votes only for blocks that it has, and fetches missing batches from its peers \
                  (N9)",
        is_long: true,
    },
    // Faults: F-L12
    AttackScenario {
        ids: &["L12"],
        name: "mute-leader",
        attacker: Attacker::Leader("mute"),
        goal: Goal::keep(0.95),
        does: "goes silent while it is the leader",
        defence: "a leader that is silent for one view timeout is replaced (V1)",
        is_long: true,
    },
    // Faults: F-L16
    AttackScenario {
        ids: &["L16"],
        name: "smart",
        attacker: Attacker::Leader("smart"),
        goal: Goal::keep(0.90),
        does: "exploits the rule against slow leaders by sending half of its proposals on time and \
               half of them 400 ms late",
        defence: "replicas time waiting requests separately from slow rounds (V2, P10)",
        is_long: true,
    },
    // Faults: F-L17
    AttackScenario {
        ids: &["L17"],
        name: "tiny-batches",
        attacker: Attacker::Leader("tiny-batches"),
        goal: Goal::keep(0.90),
        does: "puts a single request into each block",
        defence: "a block that is not full counts only if it holds some of the work that was relayed to the leader (P10)",
        is_long: true,
    },
    // Faults: F-L21
    AttackScenario {
        ids: &["L21"],
        name: "storm",
        attacker: Attacker::Followers("storm"),
        goal: Goal { view_changes: Some(0), ..Goal::keep(0.80) },
        does: "f replicas constantly suspect the honest leader and demand a view change",
        defence: "f suspicions have no effect, because replicas join in only after f + 1 and change the \
                  leader after a quorum (V8, V11)",
        is_long: false,
    },
];
