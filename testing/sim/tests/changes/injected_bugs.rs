//! Tests that injected bugs in membership changes are detected. Each has a scenario that passes
//! without the bug and fails with it. `cargo xtask bugs` runs these tests.

#[allow(dead_code, reason = "only some scenarios are used here")]
#[path = "final_state.rs"]
mod final_state;
#[allow(dead_code, reason = "only some scenarios are used here")]
#[path = "first_checkpoint.rs"]
mod first_checkpoint;
#[path = "former_members.rs"]
mod former_members;
#[allow(dead_code, reason = "only some scenarios are used here")]
#[path = "readiness.rs"]
mod readiness;
#[allow(dead_code, reason = "only some scenarios are used here")]
#[path = "rejoining.rs"]
mod rejoining;
#[allow(dead_code, reason = "only some scenarios are used here")]
#[path = "scenarios.rs"]
mod scenarios;

use super::SWITCH;
use first_checkpoint::*;
use outvote_types::injected_bugs::{Bug, inject};
use outvote_types::{Digest, Mode};
use readiness::{a_lagging_member_judges_itself, the_next_quorum_needs_a_member_behind_a_gap};
use scenarios::*;
use std::sync::PoisonError;

/// Checks that a scenario passes without the bug, and fails with the expected error when the bug is
/// injected.
fn is_caught_on(bug: Bug, scenario: fn() -> Verdict, expected: &str) {
    let _guard = SWITCH.lock().unwrap_or_else(PoisonError::into_inner);
    inject(None);
    assert_eq!(scenario(), Ok(()), "the stage is sound without {bug:?}");
    inject(Some(bug));
    let found = scenario();
    inject(None);
    println!("{bug:?}: {found:?}");
    assert!(found.is_err_and(|found| found.starts_with(expected)), "{bug:?} does not come to `{expected}`");
}

macro_rules! caught {
    ($($test:ident: $bug:ident, $scenario:expr, $expected:literal;)*) => {
        $(#[test]
        fn $test() {
            is_caught_on(Bug::$bug, $scenario, $expected);
        })*
    };
}

caught! {
    ending_an_epoch_after_prepares_is_caught: EndsOnPrepares, three_views_end_above_the_final_block, "durable-commit";
    a_proof_one_commit_short_is_caught: ProofOneCommitShort, false_proofs_are_brought, "not so: a false proof";
    blocks_above_the_final_block_are_caught: CommitsAboveFinalBlock, three_views_end_above_the_final_block, "border";
    a_second_change_is_caught: AnythingAboveChange, a_liar_proposes_two_changes, "above-change";
    a_change_that_is_overlooked_is_caught: ChangeBelowUnseen, three_views_end_above_the_final_block, "above-change";
    refusing_blocks_above_an_empty_block_is_caught: NothingAboveEmptyBlock, three_views_end_above_the_final_block, "stall";
    closing_the_next_epoch_too_is_caught: FinalBlockClosesNextEpoch, the_first_leader_of_an_epoch_is_away, "not so: three go on";
    entering_at_the_certified_block_is_caught: EntersAtCertifiedBlock, three_views_end_above_the_final_block, "border";
    a_final_block_ranked_as_genesis_is_caught: FinalBlockRanksAsGenesis, the_first_leader_of_an_epoch_is_away, "not so: three go on";
    old_keys_that_count_are_caught: OldKeysCount, a_removed_liar_votes_on, "not so: no view ends";
    an_old_quorum_is_caught: OldQuorumCounts, from_one_to_ten_and_back, "border";
    an_unverified_change_is_caught: ChangeUnchecked, a_trusted_leader_forges_approvals, "validity";
    entering_before_the_state_is_caught: EntersBeforeState, away_for_three_changes, "entry";
    a_vote_before_the_first_lease_is_caught: VotesBeforeFirstLease, || killed_on_the_way(Mode::Byzantine, 1), "lease";
    an_old_log_that_stays_open_is_caught: OldLogStaysOpen, the_new_log_is_lost, "entry";
    a_vote_regained_in_a_new_epoch_is_caught: NewEpochHealsLostDisk, a_wiped_member_enters_a_new_epoch, "entry";
    entering_without_reminders_is_caught: EntersUnreminded, a_copy_from_the_previous_epoch_is_restored, "equivocation";
    ignoring_missing_blocks_is_caught: ChangeIgnoresDiscardedBlocks, the_next_quorum_needs_a_member_behind_a_gap, "not so: the change waits";
    forgetting_an_earlier_gap_is_caught: ChangeForgetsEarlierGaps, the_next_quorum_needs_a_member_behind_a_gap, "not so: the change waits";
    a_laggard_that_counts_itself_is_caught: LaggardCountsItself, a_lagging_member_judges_itself, "not so: the change waits";
    following_the_founders_handover_is_caught: MostHandoversWin, former_members::the_founder_lies_to_late_clients, "late-client";
    discarding_the_first_snapshots_is_caught: FirstSnapshotsDiscarded, || a_liar_completes_the_first_checkpoint_late(true), "not so: the laggard gets a state";
    ignoring_a_gossiped_checkpoint_is_caught: GossipedCheckpointIgnored, || a_liar_only_gossips_the_first_checkpoint(false), "not so: the laggard gets a state";
    forgetting_a_gossiped_checkpoint_is_caught: ChangeForgetsCheckpoint, another_change_follows_a_gossiped_checkpoint, "not so: the laggard gets a state";
    withholding_the_final_state_is_caught: FinalStateWithheld, a_change_overtakes_a_member_and_the_others_restart, "not so: the laggard gets a state";
    trusting_one_member_for_the_final_state_is_caught: FinalStateFromOneMember, only_one_member_vouches_for_the_final_state, "not so: the laggard refuses";
    a_change_that_certifies_no_state_is_caught: ChangeWithoutCertifiedState, final_state::a_change_leaves_one_honest_holder, "not so: the laggards get a state";
    an_unchecked_final_state_root_is_caught: FinalRootUnchecked, || final_state::a_liar_names_a_false_final_state(Some(Digest::ZERO)), "state";
    escaping_a_removal_by_rejoining_is_caught: RemovalEscaped, rejoining::a_member_rejoins_while_one_operator_wants_it_replaced, "not so: the member is replaced";
    replacing_an_online_member_is_caught: OnlineMemberRejoins, rejoining::a_thief_has_the_key_of_an_online_member, "not so: nobody approves";
    a_replacement_that_its_member_never_requested_is_caught: AnybodyRequestsRejoining, rejoining::a_liar_wants_the_place_of_an_offline_member, "not so: nobody approves";
}
