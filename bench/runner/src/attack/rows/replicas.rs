//! The attacks by Byzantine replicas other than the leader.

use super::{AttackScenario, Attacker, Goal};

/// The scenarios for the fault catalogue's section on replicas.
pub(super) const ROWS: &[AttackScenario] = &[
    // Faults: F-R01
    AttackScenario {
        ids: &["R01"],
        name: "mute",
        attacker: Attacker::Followers("mute"),
        goal: Goal::keep(0.99),
        does: "stops sending messages to anybody",
        defence: "a quorum suffices, so no replica waits for the last f votes (Q1)",
        is_long: false,
    },
    // Faults: F-R03
    AttackScenario {
        ids: &["R03"],
        name: "double-votes",
        attacker: Attacker::Followers("equivocate"),
        goal: Goal { evidence: true, ..Goal::keep(0.95) },
        does: "votes for two different blocks in one slot, and sends each vote to half of its peers",
        defence: "two quorums share an honest replica; the two signatures together are proof of the lie (N4, X1)",
        is_long: false,
    },
    // Faults: F-R07
    AttackScenario {
        ids: &["R07"],
        name: "replay",
        attacker: Attacker::Followers("replay"),
        goal: Goal::keep(0.95),
        does: "resends old messages from itself and from other replicas",
        defence: "each vote counts once, and known or old votes are dropped before verification (N16, B2)",
        is_long: false,
    },
    // Faults: F-R08
    AttackScenario {
        ids: &["R08"],
        name: "forge",
        attacker: Attacker::Followers("forge"),
        goal: Goal::keep(0.95),
        does: "sends invalid signatures, votes in the names of other replicas, and claims without proof",
        defence: "a message counts only if the replica that it names has signed it (M4, M8)",
        is_long: false,
    },
    // Faults: F-R14
    AttackScenario {
        ids: &["R14"],
        name: "jump",
        attacker: Attacker::Followers("jump"),
        goal: Goal { view_changes: Some(0), ..Goal::keep(0.95) },
        does: "claims in every message to be 2^60 views ahead",
        defence: "entering a view needs a quorum's signatures, and only one message per sender is stored \
                  (V12, B2)",
        is_long: false,
    },
    // Faults: F-R18
    AttackScenario {
        ids: &["R18"],
        name: "ask-for-state",
        attacker: Attacker::Followers("ask-for-state"),
        goal: Goal::keep(0.95),
        does: "requests the whole state and all blocks from its peers, thousands of times",
        defence: "responses to each peer have a rate limit, and bulk data uses another connection than \
                  votes (C10, B3)",
        is_long: false,
    },
    // Faults: F-R19
    AttackScenario {
        ids: &["R19"],
        name: "late-votes",
        attacker: Attacker::Followers("late-votes"),
        goal: Goal { p99_ratio: Some(1.2), ..Goal::keep(0.99) },
        does: "always votes last, 50 ms after everybody else",
        defence: "the votes that come first decide (Q1, N16)",
        is_long: false,
    },
    // Faults: F-R20
    AttackScenario {
        ids: &["R20"],
        name: "corrupt-answers",
        attacker: Attacker::Followers("corrupt-answers"),
        goal: Goal::keep(0.98),
        does: "sends clients false but correctly signed replies, and sends peers false data",
        defence: "a client needs f + 1 matching replies, and replicas check fetched data against signed \
                  digests (R2, C10)",
        is_long: false,
    },
    // Faults: F-R25
    AttackScenario {
        ids: &["R25"],
        name: "flood",
        attacker: Attacker::Followers("flood"),
        goal: Goal::keep(0.85),
        does: "sends sixteen valid but useless messages to every peer for each message that the \
               protocol requires",
        defence: "each peer has its own bounded queue, and old votes are dropped without verification (B2, \
                  B3)",
        is_long: false,
    },
    // Faults: F-R31
    AttackScenario {
        ids: &["R31"],
        name: "omit",
        attacker: Attacker::Followers("omit"),
        goal: Goal::keep(0.95),
        does: "omits one kind of message, starting with COMMIT, and switches to another kind after \
               ten seconds",
        defence: "a quorum suffices, and a replica asks the next peer if one withholds data (Q1, C10, D23)",
        is_long: false,
    },
    // Faults: F-R32
    AttackScenario {
        ids: &["R32"],
        name: "hoard",
        attacker: Attacker::Followers("hoard"),
        goal: Goal::keep(0.95),
        does: "helps to certify blocks but sends no COMMIT, and advertises its state and blocks \
               without serving them",
        defence: "a quorum suffices, and a returning replica fetches missing data from the others (Q1, C9, \
                  C11)",
        is_long: false,
    },
];
