//! Tests reminders, with which replicas show a peer its own highest signed statements (D22).

use crate::cluster::{Cluster, signed};
use crate::rollback::ordered;
use outvote_types::{Message, Phase, Rank, Reminder, ReplicaId, Sequence, Status, View, Vote};

fn reminders(cluster: &Cluster, i: usize) -> Vec<Reminder> {
    let sent = cluster.nodes[i].sent.iter();
    sent.filter_map(|m| if let Message::Reminder(r) = m { Some((**r).clone()) } else { None }).collect()
}

// D22, B2: a reminder holds the highest statement of each kind. Statements that the receiver's
// voting state allows cost it no signature check.
#[test]
fn a_new_connection_starts_with_a_reminder_of_the_highest_statements() {
    let mut cluster = Cluster::started(4);
    ordered(&mut cluster, 1..=5);
    cluster.link(1, 3, false);
    let before = cluster.nodes[1].sent.len();
    cluster.link(1, 3, true);
    let Some(Message::Reminder(reminder)) = cluster.nodes[1].sent.get(before) else {
        panic!("{:?}", cluster.nodes[1].sent.get(before));
    };
    assert_eq!(reminder.signer(), Some(ReplicaId(3)));
    let highest = |phase| {
        let votes = cluster.nodes[3].sent.iter().filter_map(|message| match message {
            Message::Prepare(prepare) => Some(prepare.vote.body),
            Message::Commit(vote) => Some(vote.body),
            _ => None,
        });
        votes.filter(|vote| vote.phase == phase).map(|vote| vote.rank()).max()
    };
    let rank = |vote: &Option<outvote_types::Signed<Vote>>| vote.as_ref().map(|vote| vote.body.rank());
    assert_eq!(rank(&reminder.prepare), highest(Phase::Prepare));
    assert_eq!(rank(&reminder.commit), highest(Phase::Commit));
    assert!(!cluster.replica(3).is_worth_verifying(ReplicaId(1), &Message::Reminder(reminder.clone())));
    assert!(
        !cluster.replica(2).is_worth_verifying(ReplicaId(1), &Message::Reminder(reminder.clone())),
        "of another"
    );
}

// D22, T4: a STATUS that claims less than its sender has signed is answered with those statements,
// at a limited rate.
// Faults: F-S14
#[test]
fn an_outdated_status_is_answered_with_a_reminder() {
    let mut cluster = Cluster::started(4);
    ordered(&mut cluster, 1..=5);
    cluster.run_ms(100);
    let now = cluster.replica(3).status();
    let status = |view, rank, sitting_out| Status {
        view,
        rank,
        committed: now.committed,
        stable: now.stable,
        sitting_out,
        replica: ReplicaId(3),
    };
    let lower = Rank { view: View(0), sequence: Sequence(now.high_rank.sequence.0 - 1) };
    for (shown, count) in [
        (status(now.view, now.high_rank, false), 0),
        (status(now.view, lower, false), 1),
        (status(now.view, now.high_rank, true), 1),
    ] {
        let before = reminders(&cluster, 1).len();
        cluster.give(3, 1, Message::Status(signed(shown)));
        cluster.give(3, 1, Message::Status(signed(shown)));
        assert_eq!(reminders(&cluster, 1).len() - before, count, "{shown:?}");
        cluster.run_ms(100);
    }
}
