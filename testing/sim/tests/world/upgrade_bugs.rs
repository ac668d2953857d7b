//! The injected bugs in the rules for changing the logic (E23 to E28). `injected_bugs.rs` runs
//! these tests.

use crate::common::upgrades;
use crate::is_caught_on;
use outvote_types::injected_bugs::Bug;

#[test]
fn a_program_that_executes_blocks_of_another_logic_is_caught() {
    is_caught_on(Bug::OtherLogicExecutes, upgrades::a_rolling_upgrade);
}

#[test]
fn discarding_the_saved_state_of_another_logic_is_caught() {
    is_caught_on(Bug::SavepointOfOtherLogicRestored, upgrades::all_stop_at_once);
}

#[test]
fn a_switch_of_the_logic_without_a_quorum_is_caught() {
    is_caught_on(Bug::SwitchWithoutQuorum, upgrades::one_replica_declares_another_logic);
}

#[test]
fn a_declaration_that_only_the_leader_gets_is_caught() {
    is_caught_on(Bug::DeclarationOnlyToLeader, upgrades::a_leader_skips_the_last_declaration);
}

#[test]
fn ordering_requests_without_the_active_logic_is_caught() {
    is_caught_on(Bug::WaitingReplicaOrdersRequests, upgrades::three_return_to_a_busy_old_leader);
}

#[test]
fn a_waiting_replica_that_endorses_no_checkpoint_is_caught() {
    is_caught_on(Bug::CheckpointNotEndorsed, upgrades::a_rolling_upgrade_without_the_last_replica);
}

#[test]
fn a_clean_stop_that_leaves_pending_blocks_is_caught() {
    is_caught_on(Bug::StopsWithPendingBlocks, upgrades::all_stop_at_once);
}

#[test]
fn ordering_requests_before_the_adoption_of_a_logic_is_caught() {
    is_caught_on(Bug::OrdersBeforeAdoption, upgrades::two_programs_start_a_cluster_without_a_name);
}
