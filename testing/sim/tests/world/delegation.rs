//! Tests clusters whose followers leave proposals to their verifiers (C20, C21).

use crate::common::delegation::{WAIT_US, Writer, a_leader_forges_a_request, plan};
use crate::common::*;
use outvote_sim::{Kind, Mode, Network, Plan, RuleEffect, Run, World};

/// Commits `blocks` blocks, and returns how many verifications were skipped, and how many waits
/// were in vain.
fn skipped_and_missed(writer: &mut Writer, blocks: u64) -> (u64, u64) {
    let totals = |writer: &Writer| {
        (
            writer.world.total(|counters| counters.signatures_endorsed),
            writer.world.total(|counters| counters.endorsements_missed),
        )
    };
    let before = totals(writer);
    writer.write(blocks);
    has_no_violation(&writer.world);
    let after = totals(writer);
    (after.0 - before.0, after.1 - before.1)
}

// C21: with the leader, `2q - n` replicas verify each block.
#[test]
fn only_the_verifiers_verify_a_block() {
    for (replicas, others) in [(4, 2), (5, 2), (6, 4), (7, 4)] {
        let mut writer = Writer::warmed_up(World::new(plan(replicas)));
        assert_eq!(skipped_and_missed(&mut writer, 60), (60 * others, 0), "{replicas} replicas");
    }
}

// C21: the verifiers rotate.
#[test]
fn the_followers_share_the_work_equally() {
    let mut writer = Writer::warmed_up(World::new(plan(4)));
    let skipped = |writer: &Writer| {
        [1, 2, 3].map(|at| writer.world.machines[at].replica.as_ref().unwrap().counters().signatures_endorsed)
    };
    let before = skipped(&writer);
    writer.write(24);
    assert_eq!(skipped(&writer), before.map(|count| count + 16));
}

// C21, N6: the bursts start at every position within a verifier's turn.
#[test]
fn a_full_pipeline_misses_no_endorsement() {
    for (replicas, others) in [(4, 2), (7, 4)] {
        let mut plan = plan(replicas);
        plan.tunables.batch_count_max = 1;
        plan.tunables.batch_growth = 1;
        let mut writer = Writer::warmed_up(World::new(plan));
        let before = writer.world.total(|counters| counters.signatures_endorsed);
        for _ in 0..8 {
            (0..64).for_each(|_| writer.submit());
            let is_full = |world: &World| status(world, 0).voted.0 == status(world, 0).committed.0 + 8;
            assert!(writer.world.run_until(SECOND, is_full), "eight blocks are never in flight");
            assert!(writer.world.run_until(SECOND, |world| world.clients[0].is_done()));
            writer.write(1);
        }
        has_no_violation(&writer.world);
        assert_eq!(writer.world.total(|counters| counters.endorsements_missed), 0, "{replicas} replicas");
        assert_eq!(writer.world.total(|counters| counters.signatures_endorsed) - before, 8 * 65 * others);
    }
}

// C20, V4
// Faults: F-L08
#[test]
fn a_leader_that_forges_a_request_is_replaced_whoever_gets_the_forgery() {
    for victims in [&[1, 2, 3][..], &[2, 3], &[1, 2], &[1], &[3]] {
        assert_eq!(a_leader_forges_a_request(4, victims), None, "{victims:?}");
    }
    for victims in [&[1, 2, 3, 4, 5, 6][..], &[3, 4, 5, 6], &[2, 6]] {
        assert_eq!(a_leader_forges_a_request(7, victims), None, "{victims:?}");
    }
}

// C21: each of the two other followers waits four times for the silent verifier, and then no more.
#[test]
fn a_silent_verifier_is_awaited_four_times_and_trusted_again_when_it_recovers() {
    let mut writer = Writer::warmed_up(World::new(plan(4)));
    writer.world.rule(Some(2), None, Some(Kind::Prepare), RuleEffect::Drop);
    assert_eq!(skipped_and_missed(&mut writer, 24).1, 8);
    assert_eq!(skipped_and_missed(&mut writer, 48), (64, 0), "the other verifiers are still trusted");
    writer.world.clear_rules();
    assert_eq!(skipped_and_missed(&mut writer, 96), (128, 0), "trust returns after 32 timely votes");
    assert_eq!(skipped_and_missed(&mut writer, 24), (48, 0));
    assert_eq!(top_view(&writer.world), 0);
}

// C21
#[test]
fn a_slow_network_takes_exactly_as_long_as_without_delegation() {
    let finished_at_us = |signatures_min| {
        let network = Network { delay_min_us: 2 * WAIT_US, delay_max_us: 2 * WAIT_US, ..Network::calm() };
        let mut plan = Plan { network, ..plan(4) };
        plan.tunables.delegation_signatures_min = signatures_min;
        let writer = Writer::warmed_up(World::new(plan));
        assert_eq!(
            writer.world.total(|counters| counters.signatures_endorsed + counters.endorsements_missed),
            0
        );
        writer.world.now_us
    };
    assert_eq!(finished_at_us(Some(1)), finished_at_us(None));
}

// C21: an older program verifies every block, which makes it a good verifier.
#[test]
fn older_programs_serve_as_verifiers() {
    let mut writer = Writer::warmed_up(World::prepared(plan(4), |machine| {
        if machine.id != id(3) {
            machine.tunables.delegation_signatures_min = None;
        }
    }));
    assert_eq!(skipped_and_missed(&mut writer, 24), (16, 0));
}

// C21
#[test]
fn delegation_continues_under_the_next_leader() {
    let mut writer = Writer::warmed_up(World::new(plan(4)));
    crash(&mut writer.world, 0);
    assert!(writer.world.run_until(10 * SECOND, |world| (1..4).all(|at| status(world, at).view.0 == 1)));
    writer.write(30);
    assert_eq!(skipped_and_missed(&mut writer, 24), (16, 0));
}

// M8, C20
#[test]
fn crash_tolerant_mode_never_waits_for_an_endorsement() {
    let writer = Writer::warmed_up(World::new(Plan { trust: outvote_types::Mode::Federated, ..plan(3) }));
    assert_eq!(writer.world.total(|counters| counters.signatures_endorsed + counters.endorsements_missed), 0);
}

// C20, C21
#[test]
fn seeds_with_delegation_pass() {
    let runs =
        (400..430).map(|seed| Run::of(seed, Mode::WithinBound, Some(outvote_types::Mode::Byzantine), None));
    let delegating: Vec<Run> =
        runs.filter(|run| run.plan().tunables.delegation_signatures_min.is_some()).collect();
    assert_eq!(delegating.len(), 18);
    let mut endorsed = 0;
    let mut missed = 0;
    for run in delegating {
        let outcome = run.simulate(false);
        assert_eq!(outcome.failure(), None, "seed {}", run.seed);
        endorsed += outcome.signatures_endorsed;
        missed += outcome.endorsements_missed;
    }
    assert!(endorsed > 0 && missed > 0, "{endorsed} signatures endorsed, {missed} waits missed");
}
