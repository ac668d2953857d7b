//! The cluster keeps working in awkward situations, and keeps a leader that does its job.

use tiny_bft::liar::Lie;
use tiny_bft::message::Message;
use tiny_bft::replica::Config;
use tiny_bft::simulator::{ADA, BEN, CY, DEE, Simulator};

#[test]
fn heartbeats_keep_an_idle_leader_in_office() {
    let mut simulator = Simulator::of_four(&[]);
    simulator.run_for(10_000);
    assert_eq!(simulator.story(), Vec::<String>::new());
}

#[test]
fn a_silent_leader_is_replaced_after_500_ms_even_if_nobody_posts() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Silent)]);
    simulator.run_for(490);
    assert_eq!(simulator.member(CY).replica.active_leader(), Some(ADA));
    simulator.run_for(20);
    assert_eq!(simulator.member(CY).replica.active_leader(), Some(BEN));
}

#[test]
fn a_new_leader_stays_in_office_for_the_next_block() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Silent)]);
    simulator.post(CY, "Dinner at 7");
    assert_eq!(simulator.finish_within(600), Ok(()));
    simulator.post(CY, "Bring a salad");
    assert_eq!(simulator.finish_within(50), Ok(()));
}

#[test]
fn a_busy_leader_cannot_ignore_one_user() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Censor)]);
    simulator.post(DEE, "Can I come?");
    for number in 0..35 {
        simulator.post(BEN, &format!("Note {number}"));
        simulator.run_for(20);
    }
    assert!(simulator.member(DEE).client.is_idle());
}

#[test]
fn a_slow_network_does_not_let_a_leader_ignore_one_user() {
    let mut simulator = Simulator::new(4, Config::default(), &[(ADA, Lie::Censor)]);
    simulator.slow_down(2490);
    simulator.post(DEE, "Can I come?");
    for number in 0..30 {
        simulator.post(ADA, &format!("Note {number}"));
        simulator.run_for(10_000);
    }
    assert!(simulator.member(DEE).client.is_idle());
}

#[test]
fn the_timeout_shrinks_again_once_the_ignored_request_is_applied() {
    let mut simulator = Simulator::of_four(&[(ADA, Lie::Censor)]);
    simulator.post(DEE, "Can I come?");
    assert_eq!(simulator.finish_within(600), Ok(()));
    simulator.drop_if(|from, _, _| from == BEN);
    simulator.run_for(600);
    assert_eq!(simulator.member(DEE).replica.active_leader(), Some(CY));
}

#[test]
fn a_replica_that_gave_up_alone_rejoins_the_others() {
    // Only Ben gets Dee's request, because her own replica ignores it. At first nobody hears Ben.
    let mut simulator = Simulator::of_four(&[(DEE, Lie::Censor)]);
    let is_hidden = |from, to, message: &Message| {
        from == DEE && to != BEN && matches!(message, Message::Request(_))
    };
    simulator.drop_if(move |from, to, message| from == BEN || is_hidden(from, to, message));
    simulator.post(DEE, "Dinner at 7");
    simulator.run_for(600);
    assert_eq!(simulator.member(BEN).replica.active_leader(), None);
    simulator.drop_if(is_hidden);
    simulator.post(CY, "Bring a salad");
    simulator.run_for(1000);
    assert_eq!(simulator.member(BEN).replica.active_leader(), Some(ADA));
}

#[test]
fn a_client_cannot_depose_a_leader_by_hiding_a_request_from_it() {
    let mut simulator = Simulator::of_four(&[]);
    simulator.drop_if(|from, to, message| {
        from == DEE && to == ADA && matches!(message, Message::Request(_))
    });
    simulator.post(DEE, "Dinner at 7");
    assert_eq!(simulator.finish_within(400), Ok(()));
    assert_eq!(simulator.member(BEN).replica.active_leader(), Some(ADA));
}

#[test]
fn a_replica_that_is_cut_off_does_not_run_ahead() {
    let mut simulator = Simulator::of_four(&[]);
    simulator.drop_if(|from, to, _| from == DEE || to == DEE);
    simulator.run_for(20_000);
    // Dee returns just as Ada fails, so the others need her in view 1.
    simulator.drop_if(|from, to, _| from == ADA || to == ADA);
    simulator.post(BEN, "Dinner at 7");
    simulator.run_for(700);
    assert!(simulator.member(BEN).client.is_idle());
}

#[test]
fn a_replica_that_was_cut_off_gets_the_missed_blocks() {
    let mut simulator = Simulator::of_four(&[]);
    simulator.drop_if(|from, to, _| from == DEE || to == DEE);
    for number in 0..50 {
        simulator.post(BEN, &format!("Note {number}"));
        simulator.run_for(50);
    }
    simulator.heal();
    assert_eq!(simulator.finish_within(400), Ok(()));
}

#[test]
fn the_timeout_grows_until_it_suits_a_slow_network() {
    let mut simulator = Simulator::of_four(&[]);
    simulator.delay_up_to(20_000);
    simulator.post(BEN, "Dinner at 7");
    assert_eq!(simulator.finish_within(120_000), Ok(()));
}

#[test]
fn the_largest_timeout_does_not_overflow() {
    let config = Config {
        timeout: u64::MAX,
        ..Config::default()
    };
    let mut simulator = Simulator::new(
        4,
        config,
        &[(CY, Lie::FalseReport), (DEE, Lie::FalseReport)],
    );
    simulator.run_for(1000);
}

#[test]
fn waiting_requests_are_batched_up_to_the_chosen_size() {
    let config = Config {
        batch_size: 4,
        ..Config::default()
    };
    let mut simulator = Simulator::new(4, config, &[]);
    for number in 0..10 {
        simulator.post(BEN, &format!("Note {number}"));
    }
    assert_eq!(simulator.finish_within(400), Ok(()));
    let blocks = simulator.member(CY).replica.committed_blocks();
    let sizes: Vec<usize> = blocks.map(|block| block.requests.len()).collect();
    assert_eq!(sizes, [1, 4, 4, 1]);
}
