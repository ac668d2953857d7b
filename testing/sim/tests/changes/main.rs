//! Tests membership changes with scripted scenarios and a campaign of random seeds. Set
//! `OUTVOTE_CHANGE_SEEDS=FIRST..END` for a longer campaign.
#![allow(clippy::unwrap_used, clippy::print_stdout, reason = "a test stops at the first surprise")]

mod final_state;
mod first_checkpoint;
mod former_members;
mod readiness;
mod rejoining;
mod scenarios;

use outvote_sim::campaign::cores;
use outvote_sim::epochs::{run_seed, search};
use outvote_types::{Digest, Mode};

/// The length of the default campaign. A shorter run, such as one failing seed, cannot be expected
/// to contain every kind of fault.
const DEFAULT_SEEDS: u64 = 20;

// H2, H3, H6, H18
#[test]
#[ignore = "slow"]
fn changes_under_all_faults_break_no_rule_and_complete() {
    let seeds = std::env::var("OUTVOTE_CHANGE_SEEDS").unwrap_or_else(|_| format!("0..{DEFAULT_SEEDS}"));
    let (first, end) = seeds
        .split_once("..")
        .and_then(|(first, end)| Some((first.parse::<u64>().ok()?, end.parse::<u64>().ok()?)))
        .filter(|(first, end)| first < end)
        .expect("OUTVOTE_CHANGE_SEEDS must be a range that is not empty, such as 179..180");
    let story = search(first..end, cores(), 20);
    println!("{:?}", story.counts);
    story.failures.iter().for_each(|(seed, failure)| println!("seed {seed}: {failure}"));
    assert!(story.failures.is_empty());
    if end - first < DEFAULT_SEEDS {
        return;
    }
    let transitions = ["byzantine", "federated", "to_byzantine", "to_federated"];
    let others = [
        ["killed_entering", "killed_outside", "crash", "partition"],
        ["state_copied", "state_fetched_outside", "consent", "newcomer_vanishes"],
        ["newcomer_unreachable", "newcomer_without_vote", "lie_about_reach", "lie_about_copy"],
    ];
    let others = others.into_iter().flatten().chain(["approval_of_stranger", "approval_of_other_change"]);
    let others = others.chain(["forged_final_block", "forged_longer_chain"]);
    for word in transitions.map(|word| format!("border_{word}")).into_iter().chain(others.map(String::from)) {
        assert!(story.counts.get(&*word) > Some(&0), "no {word}");
    }
}

// H30, H31
#[test]
fn former_members_cannot_mislead_a_client_that_joins_late() {
    former_members::the_founder_lies_to_late_clients().unwrap();
}

// H31
#[test]
fn a_late_client_may_refuse_when_a_lone_former_member_ties_with_a_lone_honest_server() {
    assert_eq!([110, 506].map(|seed| run_seed(seed).failures), [[], []]);
}

// H18
#[test]
fn blocks_are_kept_for_a_new_machine_that_the_next_quorum_needs() {
    assert_eq!(run_seed(179).failures, []);
}

// H6
#[test]
fn a_change_waits_for_a_member_that_needs_missing_blocks() {
    readiness::the_next_quorum_needs_a_member_behind_a_gap().unwrap();
}

// H6
#[test]
fn a_member_that_is_fetching_a_state_does_not_count_itself() {
    readiness::a_lagging_member_judges_itself().unwrap();
    assert_eq!(run_seed(15_270).failures, []);
}

// H6, H7
#[test]
fn a_member_that_falls_behind_keeps_its_submitted_change() {
    readiness::a_member_falls_behind_after_submitting().unwrap();
}

// C16, Scenario 72
#[test]
fn a_laggard_gets_a_state_although_a_liar_chose_the_first_stable_checkpoint() {
    for holders_restart in [false, true] {
        first_checkpoint::a_liar_completes_the_first_checkpoint_late(holders_restart).unwrap();
    }
}

// C17, Scenario 73
#[test]
fn a_laggard_gets_a_state_although_the_first_stable_checkpoint_is_only_gossiped() {
    for holders_restart in [false, true] {
        first_checkpoint::a_liar_only_gossips_the_first_checkpoint(holders_restart).unwrap();
    }
}

// C17, Scenario 74
#[test]
fn a_gossiped_checkpoint_is_still_served_after_the_next_change() {
    first_checkpoint::another_change_follows_a_gossiped_checkpoint().unwrap();
}

// H33, H34, Scenario 78
#[test]
fn a_member_that_lost_its_disk_rejoins_by_itself_once_a_day() {
    for (mode, replicas, lost) in [(Mode::Byzantine, 4, 0), (Mode::Byzantine, 4, 3), (Mode::Federated, 3, 2)]
    {
        rejoining::a_member_loses_its_disk_twice(mode, replicas, lost).unwrap();
    }
}

// H34, Scenario 79
#[test]
fn a_stolen_key_does_not_replace_a_member_that_is_online() {
    rejoining::a_thief_has_the_key_of_an_online_member().unwrap();
}

// H34, Scenario 80
#[test]
fn one_member_cannot_have_another_replaced() {
    rejoining::a_liar_wants_the_place_of_an_offline_member().unwrap();
}

// H34, Scenario 81
#[test]
fn a_proven_liar_cannot_rejoin_with_new_keys() {
    rejoining::a_proven_liar_asks_for_new_keys().unwrap();
}

// H34, Scenario 82
#[test]
fn rejoining_does_not_cancel_a_change_that_honest_operators_want() {
    rejoining::a_member_tries_to_escape_its_replacement().unwrap();
}

// H43, Scenario 86
#[test]
fn a_removal_keeps_its_approvals_when_the_member_rejoins() {
    rejoining::a_member_rejoins_while_one_operator_wants_it_replaced().unwrap();
}

// H41, C18, Scenario 83
#[test]
fn one_honest_holder_serves_the_final_state_to_all_laggards() {
    final_state::a_change_leaves_one_honest_holder().unwrap();
}

// H41, Scenario 84
#[test]
fn a_final_block_with_a_false_or_missing_state_root_is_not_committed() {
    for root in [Some(Digest::ZERO), None] {
        final_state::a_liar_names_a_false_final_state(root).unwrap();
    }
}

// H41, E14
#[test]
fn the_final_state_root_covers_the_timers_of_the_final_block() {
    final_state::timers_fire_in_the_final_block().unwrap();
}

// H41, T1, Scenario 87
#[test]
fn a_change_takes_effect_although_each_block_runs_for_longer_than_the_view_timeout() {
    final_state::blocks_are_slow_to_execute().unwrap();
}

// H42, Scenario 85
#[test]
fn no_honest_member_approves_a_version_1_change() {
    assert_eq!(final_state::members_propose_version_1(&[0]), Ok(false));
    assert_eq!(final_state::members_propose_version_1(&[0, 1]), Ok(false));
}

// C18, Scenario 75
#[test]
fn an_overtaken_member_gets_the_final_state_after_the_others_have_restarted() {
    first_checkpoint::a_change_overtakes_a_member_and_the_others_restart().unwrap();
}

// C18, Scenario 76
#[test]
fn an_overtaken_member_gets_the_final_state_after_two_changes() {
    first_checkpoint::two_changes_overtake_a_member().unwrap();
}

// C18, Scenario 77
#[test]
fn an_overtaken_member_does_not_take_the_final_state_on_one_members_word() {
    first_checkpoint::only_one_member_vouches_for_the_final_state().unwrap();
}

// C20, C21
#[test]
#[ignore = "slow"]
fn delegation_continues_after_a_membership_change() {
    let summary = search(400..408, 1, 1);
    assert_eq!(summary.failures, []);
    assert!(summary.counts.contains_key("endorsement_after_border"), "{:?}", summary.counts);
}

#[test]
fn a_seed_with_membership_changes_is_reproducible() {
    assert_eq!(run_seed(4), run_seed(4));
}

// H8, H9, Scenario 52, Scenario 60
#[test]
fn only_one_of_two_conflicting_changes_ends_the_epoch() {
    scenarios::a_liar_proposes_two_changes().unwrap();
}

// Scenario 53
#[test]
fn a_leaving_member_keeps_serving_if_only_it_has_the_proof() {
    scenarios::only_the_one_who_leaves_has_the_proof().unwrap();
}

// H8, H10, Scenario 54
#[test]
fn a_final_block_committed_three_views_later_is_the_same_for_all_replicas() {
    scenarios::three_views_end_above_the_final_block().unwrap();
}

// H13, H14, Scenario 55
#[test]
fn one_half_or_all_replicas_can_be_killed_at_each_step_of_an_epoch_change() {
    for (mode, killed) in
        [Mode::Byzantine, Mode::Federated].into_iter().flat_map(|it| [(it, 1), (it, 2), (it, 4)])
    {
        assert_eq!(scenarios::killed_on_the_way(mode, killed), Ok(()), "{mode:?}, {killed}");
    }
    scenarios::the_new_log_is_lost().unwrap();
}

// H11, Scenario 56
#[test]
fn signatures_of_former_members_do_not_count() {
    scenarios::a_removed_liar_votes_on().unwrap();
}

// H20, Scenario 57
#[test]
fn a_member_that_was_offline_for_three_changes_catches_up_and_votes() {
    scenarios::away_for_three_changes().unwrap();
}

// H14, H16, Scenario 58
#[test]
fn neither_a_wiped_member_nor_an_old_copy_votes_in_the_next_epoch() {
    scenarios::a_wiped_member_enters_a_new_epoch().unwrap();
    scenarios::a_copy_from_the_previous_epoch_is_restored().unwrap();
}

// H2, H5, Scenario 59, Scenario 63
#[test]
fn a_leader_that_proposes_stale_or_forged_approvals_is_replaced() {
    scenarios::approvals_end_with_their_epoch().unwrap();
    scenarios::a_trusted_leader_forges_approvals().unwrap();
}

// H7, Scenario 61
#[test]
fn a_liar_that_holds_back_its_removal_is_removed() {
    scenarios::a_liar_holds_back_its_removal().unwrap();
}

// H10, Scenario 62
#[test]
fn false_proofs_end_no_epoch() {
    scenarios::false_proofs_are_brought().unwrap();
    scenarios::a_trusted_commit_is_not_signed().unwrap();
}

// Scenario 64
#[test]
fn no_block_is_lost_with_the_disk_of_the_first_replica_in_the_new_epoch() {
    scenarios::the_first_to_enter_loses_its_disk().unwrap();
}

// H4, Scenario 33, Scenario 65
#[test]
fn a_cluster_grows_to_ten_and_shrinks_with_a_partition_after_each_change() {
    scenarios::from_one_to_ten_and_back().unwrap();
}

// E3, Scenario 67
#[test]
fn a_request_held_before_the_final_block_runs_once_after_it() {
    scenarios::a_request_is_held_across_epochs().unwrap();
}

// H15
#[test]
fn a_view_starts_on_the_final_block_if_the_first_leader_never_appears() {
    scenarios::the_first_leader_of_an_epoch_is_away().unwrap();
}

// E13, E15
#[test]
fn a_timer_from_the_previous_epoch_fires_once_on_old_and_new_members() {
    use outvote_sim::{Plan, epochs::Epochs, machine::wall_clock_at};
    use outvote_types::{Answer, Instant};

    let mut epochs = Epochs::new(Plan { clients: 1, ..Plan::quiet(1, 4) });
    let due_us = epochs.now_us() + 20 * scenarios::SECOND;
    let timer = format!("at {}", wall_clock_at(Instant(due_us)).0);
    epochs.present().request(0, 1, timer.as_bytes(), &[0]);
    epochs.run_for(scenarios::SECOND);
    epochs.change(Mode::Byzantine, &[0], 1).unwrap();
    scenarios::reach(&mut epochs, "all enter", |it| it.has_entered(1)).unwrap();
    for (until_us, count) in [(due_us - 1, 0), (due_us + scenarios::SECOND, 1)] {
        epochs.run_for(until_us - epochs.now_us());
        for machine in &epochs.worlds[1].machines {
            let answer = machine.ledger.as_ref().unwrap().executor().query(b"fired");
            let Ok(Answer::Done(fired)) = answer else { panic!("{answer:?}") };
            assert_eq!(String::from_utf8_lossy(&fired).lines().count(), count);
        }
    }
    assert_eq!(epochs.violation(), None);
}
