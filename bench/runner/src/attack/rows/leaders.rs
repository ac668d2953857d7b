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
        defence: "every vote carries the leader's header, so the two meet and prove the lie; the leader is replaced (N4, V4)",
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
        defence: "the same; a millisecond lies within what any leader may take (P10)",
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
        defence: "nobody votes for what it does not hold; what is missing is fetched from others (N9)",
        is_long: true,
    },
    // Faults: F-L12
    AttackScenario {
        ids: &["L12"],
        name: "mute-leader",
        attacker: Attacker::Leader("mute"),
        goal: Goal::keep(0.95),
        does: "goes silent while it is the leader",
        defence: "a leader must be heard from within the window, or it is replaced (V1)",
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
        defence: "patience with the requests that wait is counted apart from the number of late rounds (V2, P10)",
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
        defence: "f accusations move nobody: f + 1 are needed to join in, a quorum to change the leader (V8, V11)",
        is_long: false,
    },
];
