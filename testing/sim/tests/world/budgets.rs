//! Liars can waste only a bounded amount of disk space, and honest users keep writing.

use crate::common::budgets::*;

// Faults: F-X21
// P19, P21
#[test]
fn a_liar_that_forwards_junk_gets_only_its_budget() {
    assert_eq!(liars_forward_junk(4, &[3]), None);
}

// P20
#[test]
#[ignore = "slow"]
fn two_liars_that_forward_junk_cannot_overdraw_an_honest_leader() {
    assert_eq!(liars_forward_junk(7, &[5, 6]), None);
}

// P18, V27
#[test]
#[ignore = "slow"]
fn neither_a_new_turn_nor_a_restart_gives_a_lying_leader_a_new_allowance() {
    assert_eq!(a_liar_leads_with_junk(), None);
}

// V27
#[test]
#[ignore = "slow"]
fn an_overdrawn_leader_gets_no_votes_while_it_is_still_in_office() {
    assert_eq!(a_liar_stays_in_office(), None);
}

// P21
#[test]
fn a_liars_dropped_blocks_count_against_its_own_budget() {
    assert_eq!(a_liar_leaves_junk_to_the_next_leader(), None);
}

// P23
#[test]
#[ignore = "slow"]
fn followers_execute_a_leaders_blocks_before_they_prepare_many_more() {
    assert_eq!(a_liar_outruns_execution(), None);
}

// D30
#[test]
fn a_full_cluster_erases_its_history_although_a_liar_ignores_the_alarm() {
    assert_eq!(a_liar_ignores_the_disk_alarm(), None);
}

// P22
#[test]
fn an_honest_follower_forwards_no_more_than_the_leader_accepts() {
    assert_eq!(an_honest_follower_forwards_costly_requests(), None);
}

// P22
#[test]
fn a_censor_cannot_keep_its_followers_from_timing_it() {
    assert_eq!(a_censor_ties_up_its_followers_budgets(), None);
}

// P17, P18
#[test]
fn neither_a_wrong_clock_nor_a_restart_gives_strangers_a_new_budget() {
    assert_eq!(strangers_try_every_replica(), None);
}

// R14
#[test]
fn an_honest_leader_orders_no_query_whoever_sends_it() {
    assert_eq!(ordered_queries_reach_an_honest_leader(), None);
}

// R14, V27
#[test]
fn a_leader_pays_for_the_ordered_queries_that_it_proposes() {
    assert_eq!(a_liar_leads_with_ordered_queries(), None);
}
