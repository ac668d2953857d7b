//! One attack for each chapter of the guide. Each test passes, until you make the chapter's edit.

use tiny_bft::liar::Lie;
use tiny_bft::message::{Message, Phase};
use tiny_bft::simulator::{ADA, BEN, CY, DEE, Simulator};

/// A stalled run can have thousands of events, and the first ones explain it.
const STORY_LINES: usize = 30;

/// Finishes the run, and fails with its story if a guarantee was broken.
#[track_caller]
fn assert_survives(mut simulator: Simulator) {
    if let Err(failure) = simulator.finish_within(5000) {
        let mut story = simulator.story();
        if story.len() > STORY_LINES {
            story.truncate(STORY_LINES);
            story.push("...".to_string());
        }
        panic!("{}\n{failure}", story.join("\n"));
    }
}

#[test]
fn a_liar_cannot_vote_for_others() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::ForgeVotes)]);
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn a_liar_cannot_vote_three_times() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::RepeatVotes)]);
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn a_two_faced_leader_is_outvoted() {
    let liars = [(ADA, Lie::TwoFaced)];
    let mut simulator = Simulator::of_four(&liars);
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn six_replicas_cannot_split_into_two_quorums() {
    let mut simulator = Simulator::with_story(6, &[]);
    // Ada leads view 0 on one side, and Ben leads view 1 on the other.
    let is_with_ada = |id: usize| id.is_multiple_of(2);
    simulator.drop_if(move |from, to, _| is_with_ada(from) != is_with_ada(to));
    simulator.narrate(ADA, "can reach only Cy and Eve");
    simulator.narrate(BEN, "can reach only Dee and Flo");
    simulator.post(CY, "Dinner at 7");
    simulator.post(DEE, "Dinner is cancelled");
    simulator.run_for(1000);
    simulator.heal();
    assert_survives(simulator);
}

#[test]
fn a_prepared_block_is_not_final() {
    let mut simulator = Simulator::of_four(&[]);
    // Ada's request reaches only her own replica, and only Dee receives the PREPARE votes.
    simulator.drop_if(|_, to, message| match message {
        Message::Request(_) => true,
        Message::Vote(vote) => vote.body.phase == Phase::Prepare && to != DEE,
        _ => false,
    });
    simulator.narrate(DEE, "is the only one whom the PREPARE votes will reach");
    simulator.post(ADA, "Dinner at 7");
    simulator.run_for(50);
    // Dee loses her connection. Ada loses hers too, but only until the others have given up on her.
    simulator.drop_if(|from, to, _| from == DEE || to == DEE || from == ADA || to == ADA);
    simulator.narrate(ADA, "went offline");
    simulator.narrate(DEE, "went offline");
    simulator.post(BEN, "Dinner is cancelled");
    simulator.run_for(500);
    simulator.drop_if(|from, to, _| from == DEE || to == DEE);
    simulator.narrate(ADA, "came back online");
    simulator.run_for(500);
    simulator.heal();
    simulator.narrate(DEE, "came back online");
    assert_survives(simulator);
}

#[test]
fn a_new_leader_cannot_replace_a_committed_block() {
    let mut simulator = Simulator::of_four(&[(BEN, Lie::Overwrite)]);
    // In view 0, only Dee receives the COMMIT votes, and she cannot pass the block on.
    simulator.drop_if(|from, to, message| match message {
        Message::Vote(vote) => vote.body.view == 0 && vote.body.phase == Phase::Commit && to != DEE,
        _ => from == DEE,
    });
    simulator.narrate(
        DEE,
        "is the only one whom the COMMIT votes of view 0 will reach",
    );
    simulator.narrate(
        DEE,
        "cannot be heard, because the network loses all that she sends",
    );
    simulator.post(CY, "Dinner at 7");
    simulator.run_for(2000);
    simulator.heal();
    simulator.narrate(DEE, "can be heard again");
    assert_survives(simulator);
}

#[test]
fn a_silent_leader_is_replaced() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Silent)]);
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn a_leader_cannot_ignore_one_user() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Censor)]);
    simulator.post(DEE, "Can I come?");
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn one_liar_cannot_depose_a_leader() {
    let mut simulator = Simulator::of_four(&[(DEE, Lie::FalseReport)]);
    simulator.run_for(100);
    simulator.post(BEN, "Dinner at 7");
    assert_survives(simulator);
}

#[test]
fn a_leader_cannot_post_a_message_twice() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Replay)]);
    simulator.post(BEN, "I owe Ada 10 euros");
    simulator.post(CY, "Noted");
    assert_survives(simulator);
}

#[test]
fn a_client_is_not_fooled_by_one_reply() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::FalseReply)]);
    simulator.drop_if(|from, to, _| from != ADA && to != ADA);
    simulator.narrate(ADA, "is the only one whom the others can reach for 50 ms");
    simulator.post(BEN, "Dinner at 7");
    simulator.post(DEE, "Can I come?");
    simulator.run_for(50);
    simulator.heal();
    assert_survives(simulator);
}
