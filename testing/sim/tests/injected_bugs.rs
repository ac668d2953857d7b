//! Tests the injected bugs that show only under a particular combination of events. Each has a
//! scripted scenario that passes without the bug and fails with it. `hunt.rs` covers the bugs that
//! random campaigns find, and `cargo xtask bugs` runs both.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]
#![allow(clippy::print_stdout, reason = "what caught the bug is what is wanted")]

#[path = "changes/injected_bugs.rs"]
mod changes;
#[path = "world/common/mod.rs"]
mod common;
#[path = "world/lost_lock.rs"]
mod lost_lock;
// These tests need the counters, which come with the injected bugs.
#[path = "world/operation_costs.rs"]
mod operation_costs;
#[path = "world/upgrade_bugs.rs"]
mod upgrade_bugs;

use common::*;
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Recipients};
use outvote_sim::twins::timed::{run_scenario, scenarios};
use outvote_sim::{Fault, Kind, Mode, Plan, RuleEffect, Run, World};
use outvote_types::Mode as Trust;
use outvote_types::injected_bugs::{Bug, inject};
use outvote_types::{Blob, BoundedVec, Data, Digest, Instant, Message, Vote, decode, encode};
use std::sync::{Mutex, PoisonError};

/// The injected bug is global to the process, so tests must run one at a time.
static SWITCH: Mutex<()> = Mutex::new(());

/// Twins can cause a fork if the protocol is unsound.
// Faults: F-R04
#[test]
fn twins_fork_a_quorum_that_is_one_vote_short() {
    let _guard = SWITCH.lock().unwrap_or_else(PoisonError::into_inner);
    inject(Some(Bug::QuorumOffByOne));
    let found = scenarios(4, 1, 2).iter().position(|scenario| run_scenario(scenario).is_err());
    inject(None);
    println!("QuorumOffByOne: {found:?} by twins");
    assert!(found.is_some());
}

/// Checks that a scenario passes without the bug and fails with it.
fn is_caught_on(bug: Bug, scenario: fn() -> Option<String>) {
    let _guard = SWITCH.lock().unwrap_or_else(PoisonError::into_inner);
    inject(None);
    assert_eq!(scenario(), None, "the stage is sound without {bug:?}");
    inject(Some(bug));
    let found = scenario();
    inject(None);
    println!("{bug:?}: {found:?}");
    assert!(found.is_some(), "{bug:?} goes unnoticed");
}

/// Submits more requests, and returns the first violation or stall, if any.
fn verdict(world: &mut World, requests: u64, us: u64) -> Option<String> {
    world.add_requests(0, requests);
    let done = world.run_until(us, |world| !world.checkers.found().is_empty() || world.clients[0].is_done());
    let found = world.checkers.found().first().map(|violation| violation.name.to_owned());
    found.or_else(|| (!done).then(|| String::from("stall")))
}

/// Runs the first seeds of a campaign in federated mode.
fn a_campaign_of_replicas_that_trust_each_other() -> Option<String> {
    let runs = (0..60).map(|seed| Run::of(seed, Mode::WithinBound, Some(Trust::Federated), Some(3)));
    runs.map(|run| run.simulate(false)).find_map(|outcome| outcome.failure().map(str::to_owned))
}

// Faults: F-T02
#[test]
fn a_crash_tolerant_vote_sent_before_it_is_durable_is_caught() {
    is_caught_on(Bug::CommitBeforeLock, a_campaign_of_replicas_that_trust_each_other);
}

// Faults: F-T03
#[test]
fn a_vote_for_a_block_of_an_earlier_view_is_caught() {
    is_caught_on(Bug::OldBlocksVotedFor, a_campaign_of_replicas_that_trust_each_other);
}

#[test]
fn dropping_a_salt_is_caught() {
    is_caught_on(Bug::SaltDropped, || {
        let mut world = with(Plan::quiet(outvote_sim::SALTING_SEEDS.start, 4));
        verdict(&mut world, 3, 60 * SECOND)
    });
}

/// The first copy of every VIEWCHANGE is lost.
fn the_first_view_changes_are_lost() -> Option<String> {
    let mut world = cluster(4);
    world.rule(None, None, Some(Kind::ViewChange), RuleEffect::DropFirst);
    crash(&mut world, 0);
    verdict(&mut world, 3, 60 * SECOND)
}

#[test]
fn a_view_change_sent_once_is_caught() {
    is_caught_on(Bug::ViewChangeSentOnce, the_first_view_changes_are_lost);
}

// D23
#[test]
fn keeping_a_lock_whose_certificate_is_lost_is_caught() {
    is_caught_on(Bug::UnprovenLockKept, lost_lock::a_needed_replica_loses_the_certificate_of_its_lock);
}

/// The first copy of every vote is lost.
fn the_first_votes_are_lost() -> Option<String> {
    let mut world = cluster(4);
    world.rule(None, None, Some(Kind::Prepare), RuleEffect::DropFirst);
    world.rule(None, None, Some(Kind::Commit), RuleEffect::DropFirst);
    verdict(&mut world, 3, 60 * SECOND)
}

#[test]
fn votes_sent_once_are_caught() {
    is_caught_on(Bug::VotesSentOnce, the_first_votes_are_lost);
}

#[test]
fn slowing_down_beside_older_programs_is_caught() {
    is_caught_on(Bug::SlowsDownUnasked, quiet::an_idle_leader_beside_older_programs);
}

#[test]
fn suspecting_a_productive_leader_at_once_is_caught() {
    is_caught_on(Bug::BusyLeaderSuspected, || {
        busy_leaders::is_replaced(800_000, 8).then(|| "leader replaced".into())
    });
}

#[test]
fn blaming_the_leader_for_a_pause_is_caught() {
    is_caught_on(Bug::OwnPauseIgnored, || {
        leader_changes::followers_pause_in_turn(Trust::Byzantine, 4, 600_000)
    });
}

#[test]
fn excusing_every_pause_is_caught() {
    is_caught_on(Bug::EveryPauseExcused, leader_changes::a_censor_that_halts_its_followers);
}

#[test]
fn timing_a_leader_that_may_not_propose_is_caught() {
    is_caught_on(Bug::BlockedLeaderTimed, leader_changes::a_leader_with_a_backlog);
}

#[test]
fn excusing_a_censor_with_a_full_pipeline_is_caught() {
    is_caught_on(Bug::BlockedCensorExcused, leader_changes::a_censor_with_a_full_pipeline);
}

#[test]
fn forgiving_debts_at_a_restart_is_caught() {
    is_caught_on(Bug::DebtsLostAtRestart, budgets::a_liar_leads_with_junk);
}

#[test]
fn forgiving_overdrafts_is_caught() {
    is_caught_on(Bug::OverdraftsForgiven, || budgets::liars_forward_junk(4, &[3]));
}

#[test]
fn letting_a_leader_order_queries_for_free_is_caught() {
    is_caught_on(Bug::OrderedQueriesFree, budgets::a_liar_leads_with_ordered_queries);
}

#[test]
fn charging_a_leader_in_full_for_its_peers_is_caught() {
    is_caught_on(Bug::LeaderPaysInFull, || budgets::liars_forward_junk(7, &[5, 6]));
}

#[test]
fn ordering_whatever_a_peer_forwards_is_caught() {
    is_caught_on(Bug::ForwardersUnlimited, || budgets::liars_forward_junk(4, &[3]));
}

#[test]
fn counting_forwarded_requests_too_late_is_caught() {
    is_caught_on(Bug::ForwardedCostNotReserved, || budgets::liars_forward_junk(4, &[3]));
}

#[test]
fn taking_junk_from_dropped_blocks_for_free_is_caught() {
    is_caught_on(Bug::DroppedBlocksFree, budgets::a_liar_leaves_junk_to_the_next_leader);
}

#[test]
fn forwarding_more_than_the_leader_accepts_is_caught() {
    is_caught_on(Bug::FollowerIgnoresOwnBudget, budgets::an_honest_follower_forwards_costly_requests);
}

#[test]
fn reserving_for_a_request_without_a_timer_is_caught() {
    is_caught_on(Bug::UntimedReservationKept, budgets::a_censor_ties_up_its_followers_budgets);
}

#[test]
fn preparing_far_ahead_of_the_charges_is_caught() {
    is_caught_on(Bug::ChargesNotAwaited, budgets::a_liar_outruns_execution);
}

#[test]
fn keeping_an_overdrawn_leader_is_caught() {
    is_caught_on(Bug::LeadersUnlimited, budgets::a_liar_leads_with_junk);
}

#[test]
fn voting_for_an_overdrawn_leader_is_caught() {
    is_caught_on(Bug::OverdrawnLeaderPrepared, budgets::a_liar_stays_in_office);
}

#[test]
fn using_the_disk_reserve_for_requests_is_caught() {
    is_caught_on(Bug::ReserveUsedForRequests, budgets::a_liar_ignores_the_disk_alarm);
}

#[test]
fn a_fixed_time_for_proposing_is_caught() {
    is_caught_on(Bug::IdleLimitFixed, || leader_changes::a_leader_with_a_full_pipeline(8));
}

#[test]
fn counting_stale_suspicions_is_caught() {
    is_caught_on(Bug::StaleSuspectsCount, leader_changes::unrelated_suspicions);
}

#[test]
fn joining_a_suspicion_during_a_commit_is_caught() {
    is_caught_on(Bug::JoinsBeforeCommit, leader_changes::two_suspicions_and_slow_commits);
}

#[test]
fn a_leader_that_gives_up_alone_is_caught() {
    is_caught_on(Bug::LeaderGivesUpAlone, leader_changes::a_commit_that_is_late_only_at_the_leader);
}

#[test]
fn staying_quiet_while_a_peer_has_a_request_is_caught() {
    is_caught_on(Bug::PeersStayQuiet, quiet::a_request_for_a_frozen_quiet_leader);
}

fn the_state_is_lost_and_the_log_is_not() -> Option<String> {
    let mut world = a_state_below_the_lock();
    verdict(&mut world, 5, 30 * SECOND)
}

#[test]
fn a_lock_lowered_by_state_transfer_is_caught() {
    is_caught_on(Bug::LockLoweredByTransfer, the_state_is_lost_and_the_log_is_not);
}

fn a_long_chain_of_a_low_view_meets_a_short_one_of_a_high_view() -> Option<String> {
    verdict(&mut long_against_short(), 3, 60 * SECOND)
}

#[test]
fn ranking_by_sequence_first_is_caught() {
    is_caught_on(Bug::RankBySequence, a_long_chain_of_a_low_view_meets_a_short_one_of_a_high_view);
}

/// Checkpoints are triggered by size, and replicas restart between two of them from a flushed
/// state.
fn replicas_restart_between_checkpoints() -> Option<String> {
    let mut plan = Plan::with_checkpoints(3, 4, 1_000);
    plan.parameters.checkpoint_bytes = 2_000;
    plan.flush_blocks = 1;
    let mut world = with(plan);
    for index in [1, 2, 3] {
        let found = verdict(&mut world, 3, 30 * SECOND);
        if found.is_some() {
            return found;
        }
        crash(&mut world, index);
        restart(&mut world, index);
    }
    verdict(&mut world, 20, 30 * SECOND)
}

#[test]
fn a_byte_count_lost_at_restart_is_caught() {
    is_caught_on(Bug::CheckpointBytesForgotten, replicas_restart_between_checkpoints);
}

fn those_who_had_the_state_have_lost_it() -> Option<String> {
    let mut world = a_transfer_that_nobody_can_finish();
    let last = status(&world, 1).stable;
    let found = verdict(&mut world, 40, 60 * SECOND);
    found.or_else(|| (!has_checkpoint_above(&mut world, last)).then(|| String::from("no checkpoint")))
}

#[test]
fn waiting_forever_for_a_stuck_transfer_is_caught() {
    is_caught_on(Bug::StuckTransferKept, those_who_had_the_state_have_lost_it);
}

fn everybody_with_the_state_restarts() -> Option<String> {
    verdict(&mut all_who_have_the_state_restart(), 10, 60 * SECOND)
}

#[test]
fn a_snapshot_that_dies_with_its_process_is_caught() {
    is_caught_on(Bug::SnapshotDiesWithProcess, everybody_with_the_state_restarts);
    is_caught_on(Bug::SnapshotDiesWithProcess, || {
        verdict(&mut stalls::the_holders_restart_with_gaps_in_their_archives(), 1, 120 * SECOND)
    });
}

fn a_liar_chooses_the_stable_checkpoint() -> Option<String> {
    verdict(&mut stalls::a_checkpoint_becomes_stable_after_its_snapshot_is_gone(), 1, 120 * SECOND)
}

#[test]
fn a_late_checkpoint_that_leaves_nothing_to_serve_is_caught() {
    is_caught_on(Bug::LateCheckpointReplacesServed, a_liar_chooses_the_stable_checkpoint);
}

#[test]
fn a_laggard_that_refuses_the_only_state_is_caught() {
    is_caught_on(Bug::OlderStateRefused, a_liar_chooses_the_stable_checkpoint);
}

fn the_holders_restart_late() -> Option<String> {
    verdict(&mut stalls::the_holders_restart_long_after_the_last_stable_checkpoint(), 1, 120 * SECOND)
}

#[test]
fn a_savepoint_above_the_stable_checkpoint_is_caught() {
    is_caught_on(Bug::SavepointPassesStable, the_holders_restart_late);
}

#[test]
fn a_checkpoint_vote_that_overtakes_the_log_is_caught() {
    is_caught_on(Bug::CheckpointBeforeLog, || {
        verdict(&mut stalls::the_holders_lose_power_right_after_a_checkpoint(), 1, 120 * SECOND)
    });
}

fn the_space_for_held_requests_is_full() -> Option<String> {
    let (mut world, early) = stalls::a_request_is_early_while_the_space_for_held_requests_is_full();
    (!stalls::is_executed_everywhere(&mut world, &early)).then(|| String::from("stall"))
}

#[test]
fn an_early_request_that_is_forgotten_is_caught() {
    is_caught_on(Bug::EarlyRequestsDropped, the_space_for_held_requests_is_full);
}

/// A replica that was needed in two view changes has its disk restored from before them.
fn a_disk_is_put_back_from_an_old_copy() -> Option<String> {
    let mut world = cluster(4);
    let _ = verdict(&mut world, 3, 10 * SECOND);
    world.inject_fault(&Fault::CopyDisk(id(3)));
    for victim in [0, 1] {
        crash(&mut world, victim);
        let found = verdict(&mut world, 3, 10 * SECOND);
        if found.is_some() {
            return found;
        }
        restart(&mut world, victim);
    }
    world.inject_fault(&Fault::OldCopy(id(3)));
    let stall = verdict(&mut world, 3, 10 * SECOND).filter(|name| name == "stall");
    world.run_for(SECOND);
    // Look for the resulting damage, and skip the violation that only reports the ignored reminder.
    let harm = world.checkers.found().iter().find(|violation| violation.name != "rollback");
    harm.map(|violation| violation.name.to_owned()).or(stall)
}

/// The replica shows the leader a lower lock than it did before, which only D18 prevents.
// Faults: F-S14
#[test]
fn an_old_copy_that_keeps_voting_is_caught() {
    is_caught_on(Bug::RollbackUnnoticed, a_disk_is_put_back_from_an_old_copy);
}

/// Sends state buckets with false values under a valid manifest.
struct BucketCorruptor;
impl Liar for BucketCorruptor {
    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { frame, to, .. } = &action else { return out.push(action) };
        match decode::<Message>(frame) {
            Ok(Message::Data(Data::Bucket { checkpoint, bucket, after, pairs, last })) => {
                let mut pairs = pairs.into_inner();
                for (_, value) in &mut pairs {
                    *value = Blob::new(value.iter().map(|byte| byte ^ 1).collect()).unwrap_or_default();
                }
                let pairs = BoundedVec::truncated(pairs);
                let data = Message::Data(Data::Bucket { checkpoint, bucket, after, pairs, last });
                out.push(Action::Send { to: *to, urgent: false, frame: encode(&data).into() });
            }
            _ => out.push(action),
        }
    }
}

/// A replica that is far behind fetches the state while one of its peers lies.
fn a_laggard_among_corrupt_answers() -> Option<String> {
    let mut plan = Plan::with_checkpoints(3, 4, 4);
    plan.liars = vec![(id(0), Behaviour::Honest)];
    let mut world = with(plan);
    world.machines[0].adversary.lie(Box::new(BucketCorruptor));
    world.inject_fault(&Fault::Partition(vec![id(3)]));
    for _ in 0..60 {
        let found = verdict(&mut world, 1, 10 * SECOND);
        if found.is_some() {
            return found;
        }
    }
    // For a while, it receives data only from the liar.
    for from in [1, 2] {
        world.rule(Some(from), Some(3), Some(Kind::Data), RuleEffect::Drop);
    }
    world.links.heal_links();
    world.run_for(5 * SECOND);
    world.links.rules.clear();
    world.run_for(15 * SECOND);
    verdict(&mut world, 20, 30 * SECOND)
}

// Faults: F-S21
#[test]
fn an_unchecked_bucket_is_caught() {
    is_caught_on(Bug::BucketUnchecked, a_laggard_among_corrupt_answers);
}

/// A leader whose block timestamps are an hour off.
fn a_forger_leads() -> Option<String> {
    let mut world = with_liars(4, &[(0, Behaviour::Forge)]);
    verdict(&mut world, 30, 60 * SECOND)
}

// Faults: F-C02
#[test]
fn an_unchecked_time_is_caught() {
    is_caught_on(Bug::TimestampUnchecked, a_forger_leads);
}

#[test]
fn an_endorsement_by_too_few_replicas_is_caught() {
    is_caught_on(Bug::EndorsedByTooFew, || delegation::a_leader_forges_a_request(4, &[1, 2, 3]));
}

#[test]
fn an_endorsement_of_another_block_is_caught() {
    is_caught_on(Bug::EndorsedByOtherBlock, || delegation::a_leader_forges_a_request(4, &[3]));
}

/// Proposes blocks whose parent nobody knows.
struct OrphanProposer;
impl Liar for OrphanProposer {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { frame, .. } = &action else { return out.push(action) };
        match decode::<Message>(frame) {
            Ok(Message::Propose(mut propose)) if propose.header.body.sequence.0 > 1 => {
                propose.header.body.parent = Digest([7; 32]);
                let vote = Vote { id: propose.header.body.id(), ..propose.prepare.body };
                propose.header = context.sign(propose.header.body);
                propose.prepare = context.sign(vote);
                let frame = encode(&Message::Propose(propose)).into();
                out.push(Action::Send { to: Recipients::Others, urgent: true, frame });
            }
            _ => out.push(action),
        }
    }
}

fn an_orphan_is_proposed() -> Option<String> {
    let mut world = with_liars(4, &[(0, Behaviour::Honest)]);
    world.machines[0].adversary.lie(Box::new(OrphanProposer));
    verdict(&mut world, 10, 60 * SECOND)
}

// Faults: F-L07
#[test]
fn an_unchecked_parent_is_caught() {
    is_caught_on(Bug::ParentUnchecked, an_orphan_is_proposed);
}

/// A replica is cut off from its peers but not from clients. One session writes. Then the other
/// sessions, which have not seen the write, ask for the latest state with their tenth request.
fn a_laggard_answers_first() -> Option<String> {
    let plan = Plan { trust: Trust::Federated, sessions: 16, requests_per_client: 9, ..Plan::quiet(1, 3) };
    let mut world = with(plan);
    world.run_for(2 * SECOND);
    world.inject_fault(&Fault::Partition(vec![id(2)]));
    for sessions in [0..1, 1..16] {
        for session in sessions {
            world.sessions[session].add_requests(1);
            world.on_session(session);
        }
        world.run_for(2 * SECOND);
    }
    verdict(&mut world, 1, 60 * SECOND)
}

// R10
// Faults: F-K16
#[test]
fn using_the_lowest_lock_for_a_latest_query_is_caught() {
    is_caught_on(Bug::LowestLockIsLatest, a_laggard_answers_first);
}

#[test]
fn a_timer_that_depends_on_the_leader_is_caught() {
    is_caught_on(Bug::OnlyLeaderTicks, timers::timer_under_a_censor);
}

#[test]
fn forgetting_without_a_stable_checkpoint_is_caught() {
    is_caught_on(Bug::ForgetsWithoutCheckpoint, forgetting::without_a_stable_checkpoint);
}

#[test]
fn forgetting_without_a_savepoint_is_caught() {
    is_caught_on(Bug::ForgetsWithoutSavepoint, forgetting::idle_while_a_member_is_away);
}

#[test]
fn unlimited_checkpoint_requests_are_caught() {
    is_caught_on(Bug::CheckpointRequestsUnlimited, checkpoint_requests::a_liar_that_keeps_requesting);
}

#[test]
fn a_restart_that_forgets_the_last_checkpoints_second_is_caught() {
    is_caught_on(Bug::CheckpointSecondForgotten, checkpoint_requests::restarts_between_requests);
}

#[test]
fn a_checkpoint_request_that_is_not_repeated_is_caught() {
    is_caught_on(Bug::CheckpointRequestedOnce, checkpoint_requests::a_checkpoint_without_enough_votes);
}

#[test]
fn an_idle_cluster_that_never_forgets_is_caught() {
    is_caught_on(Bug::IdleClusterNeverForgets, forgetting::idle_while_a_member_is_away);
}
