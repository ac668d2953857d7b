//! Maps each injected bug to the test that must detect it.

/// The test that must detect a bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Detector {
    /// A simulator campaign, which must find the bug within this many seeds.
    Campaign(u64),
    /// An ordinary test, which must fail when the bug is enabled. The fields are the crate's
    /// directory, the test program and the test's name.
    Test(&'static str, &'static str, &'static str),
    /// A scripted simulator test, which enables the bug itself and fails if no checker notices.
    Scenario(&'static str),
}

/// An injected bug and the test that must detect it.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The bug's name.
    pub bug: &'static str,
    /// The test that must detect the bug.
    pub detector: Detector,
    /// True if detection takes more than a few seconds. `cargo xtask bugs --quick` omits it.
    pub is_slow: bool,
}

/// The crate and the test program that run a campaign against one bug.
pub(super) const CAMPAIGN_PROGRAM: (&str, &str) = ("sim", "hunt");
pub(super) const CAMPAIGN_TEST: &str = "a_campaign_finds_the_injected_bug";
/// The crate and the test program that hold the scripted tests.
pub(super) const SCENARIO_PROGRAM: (&str, &str) = ("sim", "injected_bugs");

const fn campaign(bug: &'static str, seeds: u64) -> Row {
    Row { bug, detector: Detector::Campaign(seeds), is_slow: false }
}

const fn slow_campaign(bug: &'static str, seeds: u64) -> Row {
    Row { bug, detector: Detector::Campaign(seeds), is_slow: true }
}

const fn scenario(bug: &'static str, test: &'static str) -> Row {
    Row { bug, detector: Detector::Scenario(test), is_slow: false }
}

const fn test(bug: &'static str, package: &'static str, program: &'static str, test: &'static str) -> Row {
    Row { bug, detector: Detector::Test(package, program, test), is_slow: false }
}

/// One row for each injected bug.
#[rustfmt::skip]
pub const ROWS: &[Row] = &[
    campaign("QuorumOffByOne", 60),
    scenario("RankBySequence", "ranking_by_sequence_first_is_caught"),
    // Faults: F-R08
    campaign("VerifySaysYes", 400),
    campaign("CommitAfterPrepare", 60),
    campaign("LockLostAtRestart", 60),
    slow_campaign("LeaseLostAtRestart", 400),
    campaign("PrepareBeyondLease", 60),
    // Faults: F-P15
    campaign("SendBeforeDurable", 60),
    campaign("VotesAgainAfterRestart", 60),
    slow_campaign("NewViewAfterRestart", 400),
    scenario("LockLoweredByTransfer", "a_lock_lowered_by_state_transfer_is_caught"),
    scenario("UnprovenLockKept", "keeping_a_lock_whose_certificate_is_lost_is_caught"),
    scenario("ViewChangeSentOnce", "a_view_change_sent_once_is_caught"),
    scenario("SlowsDownUnasked", "slowing_down_beside_older_programs_is_caught"),
    scenario("BusyLeaderSuspected", "suspecting_a_productive_leader_at_once_is_caught"),
    scenario("OwnPauseIgnored", "blaming_the_leader_for_a_pause_is_caught"),
    scenario("EveryPauseExcused", "excusing_every_pause_is_caught"),
    scenario("BlockedLeaderTimed", "timing_a_leader_that_may_not_propose_is_caught"),
    scenario("BlockedCensorExcused", "excusing_a_censor_with_a_full_pipeline_is_caught"),
    scenario("IdleLimitFixed", "a_fixed_time_for_proposing_is_caught"),
    scenario("StaleSuspectsCount", "counting_stale_suspicions_is_caught"),
    scenario("DebtsLostAtRestart", "forgiving_debts_at_a_restart_is_caught"),
    scenario("OverdraftsForgiven", "forgiving_overdrafts_is_caught"),
    scenario("OrderedQueriesFree", "letting_a_leader_order_queries_for_free_is_caught"),
    scenario("LeaderPaysInFull", "charging_a_leader_in_full_for_its_peers_is_caught"),
    scenario("ForwardersUnlimited", "ordering_whatever_a_peer_forwards_is_caught"),
    scenario("ForwardedCostNotReserved", "counting_forwarded_requests_too_late_is_caught"),
    scenario("DroppedBlocksFree", "taking_junk_from_dropped_blocks_for_free_is_caught"),
    scenario("FollowerIgnoresOwnBudget", "forwarding_more_than_the_leader_accepts_is_caught"),
    scenario("UntimedReservationKept", "reserving_for_a_request_without_a_timer_is_caught"),
    scenario("ChargesNotAwaited", "preparing_far_ahead_of_the_charges_is_caught"),
    scenario("LeadersUnlimited", "keeping_an_overdrawn_leader_is_caught"),
    scenario("OverdrawnLeaderPrepared", "voting_for_an_overdrawn_leader_is_caught"),
    scenario("ReserveUsedForRequests", "using_the_disk_reserve_for_requests_is_caught"),
    scenario("JoinsBeforeCommit", "joining_a_suspicion_during_a_commit_is_caught"),
    scenario("LeaderGivesUpAlone", "a_leader_that_gives_up_alone_is_caught"),
    scenario("PeersStayQuiet", "staying_quiet_while_a_peer_has_a_request_is_caught"),
    scenario("VotesSentOnce", "votes_sent_once_are_caught"),
    scenario("ParentUnchecked", "an_unchecked_parent_is_caught"),
    scenario("EndorsedByTooFew", "an_endorsement_by_too_few_replicas_is_caught"),
    scenario("EndorsedByOtherBlock", "an_endorsement_of_another_block_is_caught"),
    campaign("TimestampUnchecked", 60),
    campaign("NeverSuspects", 60),
    campaign("RequestsForgotten", 60),
    campaign("RollbackUnnoticed", 60),
    campaign("CacheUnbounded", 60),
    campaign("LeaseOffByOne", 60),
    campaign("AncestorsNotCommitted", 60),
    campaign("CommitBeforeLock", 60),
    campaign("ViewChangeBeforeLock", 60),
    campaign("LockGoesDown", 60),
    campaign("ViewNotPromised", 60),
    // Faults: F-T03
    scenario("OldBlocksVotedFor", "a_vote_for_a_block_of_an_earlier_view_is_caught"),
    slow_campaign("SitsOutTooShort", 400),
    campaign("ProposesOwnClock", 60),
    campaign("OpenSlotTolerated", 60),
    campaign("RelaysToLastLeader", 60),
    scenario("EndsOnPrepares", "changes::ending_an_epoch_after_prepares_is_caught"),
    scenario("ProofOneCommitShort", "changes::a_proof_one_commit_short_is_caught"),
    scenario("CommitsAboveFinalBlock", "changes::blocks_above_the_final_block_are_caught"),
    scenario("AnythingAboveChange", "changes::a_second_change_is_caught"),
    scenario("ChangeBelowUnseen", "changes::a_change_that_is_overlooked_is_caught"),
    scenario("NothingAboveEmptyBlock", "changes::refusing_blocks_above_an_empty_block_is_caught"),
    scenario("FinalBlockClosesNextEpoch", "changes::closing_the_next_epoch_too_is_caught"),
    scenario("EntersAtCertifiedBlock", "changes::entering_at_the_certified_block_is_caught"),
    scenario("FinalBlockRanksAsGenesis", "changes::a_final_block_ranked_as_genesis_is_caught"),
    scenario("OldKeysCount", "changes::old_keys_that_count_are_caught"),
    scenario("OldQuorumCounts", "changes::an_old_quorum_is_caught"),
    scenario("ChangeUnchecked", "changes::an_unverified_change_is_caught"),
    scenario("EntersBeforeState", "changes::entering_before_the_state_is_caught"),
    scenario("VotesBeforeFirstLease", "changes::a_vote_before_the_first_lease_is_caught"),
    scenario("OldLogStaysOpen", "changes::an_old_log_that_stays_open_is_caught"),
    scenario("NewEpochHealsLostDisk", "changes::a_vote_regained_in_a_new_epoch_is_caught"),
    scenario("EntersUnreminded", "changes::entering_without_reminders_is_caught"),
    campaign("GateOffByOne", 60),
    campaign("DuplicateExecuted", 60),
    campaign("HeldOutOfOrder", 60),
    scenario("BucketUnchecked", "an_unchecked_bucket_is_caught"),
    campaign("CheckpointBytesForgotten", 60),
    scenario("StuckTransferKept", "waiting_forever_for_a_stuck_transfer_is_caught"),
    test("SilentPeerAwaitedAgain", "sim", "world", "past_seeds::a_state_transfer_waits_only_once_for_a_silent_peer"),
    test("SilenceForgiven", "ledger", "ledger", "transfers::a_peer_that_falls_silent_is_asked_only_once_after_starting_over"),
    test("AmbiguousGoneForgotten", "replica", "replica", "fetched_state::an_ambiguous_gone_response_repeats_the_state_request"),
    scenario("SnapshotDiesWithProcess", "a_snapshot_that_dies_with_its_process_is_caught"),
    campaign("HeldNotReleased", 60),
    scenario("OnlyLeaderTicks", "a_timer_that_depends_on_the_leader_is_caught"),
    test("GracePeriodSkipped", "ledger", "ledger", "changed_programs::a_quorum_switches_the_rules_only_after_a_week"),
    test("SavedWithoutSavepoint", "ledger", "ledger", "saving::a_restart_can_begin_at_the_last_checkpoint_or_at_the_saved_state"),
    test("EarlyCheckpointSkipped", "ledger", "ledger", "saving::a_start_between_checkpoints_requests_one_checkpoint"),
    scenario("OtherLogicExecutes", "upgrade_bugs::a_program_that_executes_blocks_of_another_logic_is_caught"),
    scenario("SavepointOfOtherLogicRestored", "upgrade_bugs::discarding_the_saved_state_of_another_logic_is_caught"),
    scenario("SwitchWithoutQuorum", "upgrade_bugs::a_switch_of_the_logic_without_a_quorum_is_caught"),
    scenario("DeclarationOnlyToLeader", "upgrade_bugs::a_declaration_that_only_the_leader_gets_is_caught"),
    scenario("WaitingReplicaOrdersRequests", "upgrade_bugs::ordering_requests_without_the_active_logic_is_caught"),
    scenario("CheckpointNotEndorsed", "upgrade_bugs::a_waiting_replica_that_endorses_no_checkpoint_is_caught"),
    scenario("StopsWithPendingBlocks", "upgrade_bugs::a_clean_stop_that_leaves_pending_blocks_is_caught"),
    scenario("OrdersBeforeAdoption", "upgrade_bugs::ordering_requests_before_the_adoption_of_a_logic_is_caught"),
    scenario("ForgetsWithoutCheckpoint", "forgetting_without_a_stable_checkpoint_is_caught"),
    scenario("ForgetsWithoutSavepoint", "forgetting_without_a_savepoint_is_caught"),
    scenario("CheckpointRequestsUnlimited", "unlimited_checkpoint_requests_are_caught"),
    scenario("CheckpointSecondForgotten", "a_restart_that_forgets_the_last_checkpoints_second_is_caught"),
    scenario("CheckpointRequestedOnce", "a_checkpoint_request_that_is_not_repeated_is_caught"),
    scenario("IdleClusterNeverForgets", "an_idle_cluster_that_never_forgets_is_caught"),
    scenario("SaltDropped", "dropping_a_salt_is_caught"),
    campaign("SessionsNotFlushed", 60),
    campaign("OldValueStaysInSum", 60),
    campaign("ExecutedMarkForgotten", 60),
    campaign("SnapshotBeforeFlush", 60),
    scenario("CheckpointBeforeLog", "a_checkpoint_vote_that_overtakes_the_log_is_caught"),
    campaign("CheckpointToldEarly", 60),
    campaign("BytesSinceCheckpointKept", 60),
    scenario("LateCheckpointReplacesServed", "a_late_checkpoint_that_leaves_nothing_to_serve_is_caught"),
    scenario("OlderStateRefused", "a_laggard_that_refuses_the_only_state_is_caught"),
    scenario("SavepointPassesStable", "a_savepoint_above_the_stable_checkpoint_is_caught"),
    scenario("EarlyRequestsDropped", "an_early_request_that_is_forgotten_is_caught"),
    campaign("OneWordIsEnough", 60),
    campaign("RetriesUnderNewNonce", 60),
    scenario("LowestLockIsLatest", "using_the_lowest_lock_for_a_latest_query_is_caught"),
    scenario("MostHandoversWin", "changes::following_the_founders_handover_is_caught"),
    campaign("StrangerApprovalCounts", 60),
    campaign("ApprovalOfOtherChangeCounts", 60),
    campaign("ConsentsBeforeFlush", 60),
    campaign("ConsentsUnreached", 60),
    campaign("UnreachableCountsAsReady", 60),
    scenario("ChangeIgnoresDiscardedBlocks", "changes::ignoring_missing_blocks_is_caught"),
    scenario("ChangeForgetsEarlierGaps", "changes::forgetting_an_earlier_gap_is_caught"),
    scenario("LaggardCountsItself", "changes::a_laggard_that_counts_itself_is_caught"),
    scenario("FirstSnapshotsDiscarded", "changes::discarding_the_first_snapshots_is_caught"),
    scenario("GossipedCheckpointIgnored", "changes::ignoring_a_gossiped_checkpoint_is_caught"),
    scenario("ChangeForgetsCheckpoint", "changes::forgetting_a_gossiped_checkpoint_is_caught"),
    scenario("FinalStateWithheld", "changes::withholding_the_final_state_is_caught"),
    scenario("FinalStateFromOneMember", "changes::trusting_one_member_for_the_final_state_is_caught"),
    scenario("ChangeWithoutCertifiedState", "changes::a_change_that_certifies_no_state_is_caught"),
    scenario("FinalRootUnchecked", "changes::an_unchecked_final_state_root_is_caught"),
    scenario("RemovalEscaped", "changes::escaping_a_removal_by_rejoining_is_caught"),
    scenario("OnlineMemberRejoins", "changes::replacing_an_online_member_is_caught"),
    scenario("AnybodyRequestsRejoining", "changes::a_replacement_that_its_member_never_requested_is_caught"),
    test("LongJobsUndivided", "schedules", "workers", "no_member_waits_for_the_whole_of_another_members_long_job"),
    test("EndHeardByOne", "schedules", "workers", "a_shutdown_at_any_moment_stops_every_thread_and_keeps_no_job"),
    test("WokenTooEarly", "schedules", "workers", "every_job_is_verified_once_and_no_thread_exits_before_shutdown"),
    test("WokenForGood", "schedules", "workers", "every_job_is_verified_once_and_no_thread_exits_before_shutdown"),
    test("CommitNotAwaited", "schedules", "committer", "dropping_the_committer_at_any_moment_waits_for_the_commit_in_progress"),
    test("PausedUnseen", "schedules", "client_queue", "a_paused_stream_resumes_when_its_queue_is_short_despite_other_writers"),
    test("MarkClearedEarly", "schedules", "client_queue", "a_paused_stream_resumes_when_its_queue_is_short_despite_other_writers"),
    test("FrameAnnouncedEarly", "schedules", "outbox", "no_frame_is_lost_and_each_senders_frames_stay_in_order"),
    test("WakeNotPassedOn", "schedules", "outbox", "a_task_that_takes_over_a_queue_is_woken_for_the_remaining_frames"),
    test("DirectoryUnsynced", "storage", "storage", "log_crash::a_crash_while_writing_the_first_voting_state_leaves_it_complete_or_lost"),
    test("SegmentWithoutPromise", "storage", "storage", "log_crash::a_log_survives_crash_after_crash"),
    test("DraftUnsynced", "storage", "storage", "folder::a_crash_at_any_point_leaves_a_complete_owner_file_or_none"),
];
