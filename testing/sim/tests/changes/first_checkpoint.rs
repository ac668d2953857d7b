//! Scenarios in which a liar controls the first stable checkpoint after a membership change (C16
//! to C18).

use super::scenarios::{SECOND, Verdict, commit, reach, require};
use outvote_adversary::Behaviour;
use outvote_ledger::state::MAX_SNAPSHOTS;
use outvote_replica::Event;
use outvote_sim::epochs::Epochs;
use outvote_sim::{Kind, Plan, RuleEffect};
use outvote_types::{CheckpointCertificate, Message, Mode, ReplicaId, Sequence, encode};

/// The honest members that have the state.
const HOLDERS: [usize; 2] = [0, 2];
const LIAR: ReplicaId = ReplicaId(1);
const LAGGARD: usize = 3;
/// A downtime that outlasts the scenario.
const FOR_GOOD_US: u64 = 3_600 * SECOND;

/// Starts a cluster in which the laggard is offline and behind the discarded blocks.
fn cluster_with_a_laggard(replicas: usize) -> Result<Epochs, String> {
    let liars = vec![(LIAR, Behaviour::Honest)];
    let mut plan = Plan { clients: 1, window: 1, liars, ..Plan::with_checkpoints(7, replicas, 64) };
    // A checkpoint is due every few blocks because of their size.
    plan.parameters.checkpoint_bytes = 1_000;
    plan.flush_blocks = 1;
    let mut epochs = Epochs::with_quiet_nodes(plan);
    commit(&mut epochs, 3)?;
    epochs.kill(LAGGARD, FOR_GOOD_US);
    commit(&mut epochs, 70)?;
    let is_pruned = HOLDERS.iter().all(|at| epochs.worlds[0].machines[*at].archive.oldest() > Sequence(8));
    require(&epochs, is_pruned, "the laggard's next blocks are discarded")?;
    Ok(epochs)
}

/// Removes the last member. The change is handed to the replicas directly, without the conditions
/// of H6. In the new epoch, the liar sends no CHECKPOINT votes or certificates to its peers.
fn remove_a_member(epochs: &mut Epochs) -> Verdict {
    let epoch = epochs.epoch();
    let leaver = epochs.present().machines.len() - 1;
    // The liar learns of the change late, so that it enters the epoch after its links are filtered.
    for kind in [Kind::Commit, Kind::Certificate] {
        epochs.present().rule(None, Some(LIAR.index()), Some(kind), RuleEffect::Drop);
    }
    epochs.change(Mode::Byzantine, &[leaver], 0).map_err(|error| error.to_string())?;
    reach(epochs, "the epoch ends", |it| it.epoch() > epoch)?;
    for kind in [Kind::Checkpoint, Kind::Stable] {
        epochs.present().rule(Some(LIAR.index()), None, Some(kind), RuleEffect::Drop);
    }
    epochs.kill(leaver, FOR_GOOD_US);
    Ok(())
}

/// Keeps the liar from completing further certificates, which its node would gossip.
fn stop_certificates(epochs: &mut Epochs) {
    epochs.present().rule(None, Some(LIAR.index()), Some(Kind::Checkpoint), RuleEffect::Drop);
}

fn holders_are_stable_at(epochs: &Epochs, checkpoint: Sequence) -> bool {
    HOLDERS.iter().all(|at| epochs.worlds[1].status(*at).is_some_and(|it| it.stable == checkpoint))
}

/// Runs the new epoch for many checkpoints, and then stops the liar. Nothing can commit until the
/// laggard has a state. Unless the holders restart, they still have the previous epoch's last
/// stable checkpoint. Also returns an early certificate that consensus has never seen.
fn withhold_checkpoints(holders_restart: bool) -> Result<(Epochs, CheckpointCertificate), String> {
    let mut epochs = cluster_with_a_laggard(5)?;
    remove_a_member(&mut epochs)?;
    commit(&mut epochs, 1)?;
    if holders_restart {
        HOLDERS.into_iter().for_each(|home| epochs.kill(home, 0));
    }
    commit(&mut epochs, 10)?;
    let early = epochs.present().machines[LIAR.index()].disk.stable().cloned();
    stop_certificates(&mut epochs);
    // Each round contains at least one checkpoint.
    for _ in 0..=MAX_SNAPSHOTS {
        commit(&mut epochs, 5)?;
    }
    require(&epochs, holders_are_stable_at(&epochs, Sequence(0)), "the epoch has no stable checkpoint")?;
    epochs.kill(LIAR.index(), FOR_GOOD_US);
    Ok((epochs, early.ok_or("the liar has every vote")?))
}

/// Starts the laggard, and returns true if it enters the latest epoch within `patience_us`.
fn the_laggard_enters(epochs: &mut Epochs, patience_us: u64) -> bool {
    epochs.kill(LAGGARD, 0);
    epochs.run_until(patience_us, |it| it.worlds[it.epoch()].status(LAGGARD).is_some())
}

/// Starts the laggard, and checks that the cluster recovers without the liar.
fn the_laggard_returns(mut epochs: Epochs) -> Verdict {
    let has_state = the_laggard_enters(&mut epochs, 120 * SECOND);
    require(&epochs, has_state, "the laggard gets a state")?;
    the_cluster_recovers(epochs)
}

fn the_cluster_recovers(mut epochs: Epochs) -> Verdict {
    // The fetched state survives a restart, although its certificate is not in the laggard's log.
    epochs.kill(LAGGARD, 0);
    commit(&mut epochs, 10)?;
    let are_freed = HOLDERS.iter().all(|at| {
        let ledger = epochs.worlds[epochs.epoch()].machines[*at].ledger.as_ref();
        ledger.is_some_and(|ledger| ledger.executor().snapshots().len() <= MAX_SNAPSHOTS)
    });
    require(&epochs, are_freed, "the surplus snapshots are discarded")
}

/// Scenario 72. The liar's last act is to pass an early certificate to consensus.
pub(crate) fn a_liar_completes_the_first_checkpoint_late(holders_restart: bool) -> Verdict {
    let (mut epochs, early) = withhold_checkpoints(holders_restart)?;
    let bytes = encode(&Message::Stable(early.clone()));
    for at in HOLDERS {
        epochs.present().feed(ReplicaId(at as u16), Event::Frame { from: LIAR, bytes: bytes.clone() });
    }
    reach(&mut epochs, "the liar's checkpoint is stable", |it| holders_are_stable_at(it, early.sequence))?;
    the_laggard_returns(epochs)
}

/// Scenario 73. The liar's certificates spread only through the client port, which the filters on
/// its links do not affect. The laggard therefore refuses the previous epoch's state (H20).
pub(crate) fn a_liar_only_gossips_the_first_checkpoint(holders_restart: bool) -> Verdict {
    the_laggard_returns(withhold_checkpoints(holders_restart)?.0)
}

/// Scenario 74. A gossiped certificate is enough for the next change (H6), after which the laggard
/// refuses the only checkpoint that consensus has seen. The liar then completes no certificate.
pub(crate) fn another_change_follows_a_gossiped_checkpoint() -> Verdict {
    let mut epochs = cluster_with_a_laggard(6)?;
    remove_a_member(&mut epochs)?;
    commit(&mut epochs, 10)?;
    // Give the gossip time to spread.
    epochs.run_for(5 * SECOND);
    require(&epochs, holders_are_stable_at(&epochs, Sequence(0)), "the epoch has no stable checkpoint")?;
    remove_a_member(&mut epochs)?;
    stop_certificates(&mut epochs);
    commit(&mut epochs, 10)?;
    epochs.kill(LIAR.index(), FOR_GOOD_US);
    // A laggard that runs a release without C18 accepts only the state from between the changes.
    let has_state = the_laggard_enters(&mut epochs, 120 * SECOND);
    let is_earlier = epochs.worlds[2].machines[LAGGARD].archive.oldest() <= epochs.lineage().base().sequence;
    require(&epochs, has_state && is_earlier, "the laggard gets a state from between the changes")?;
    the_cluster_recovers(epochs)
}

/// Removes a member while the liar prevents every stable checkpoint of the new epoch.
fn remove_a_member_without_checkpoints(epochs: &mut Epochs) -> Verdict {
    remove_a_member(epochs)?;
    stop_certificates(epochs);
    commit(epochs, 10)
}

/// The holders restart after a change, so they have no stable checkpoint of any epoch left.
fn overtake_the_laggard() -> Result<Epochs, String> {
    let mut epochs = cluster_with_a_laggard(5)?;
    remove_a_member_without_checkpoints(&mut epochs)?;
    HOLDERS.into_iter().for_each(|home| epochs.kill(home, 0));
    commit(&mut epochs, 10)?;
    require(&epochs, holders_are_stable_at(&epochs, Sequence(0)), "the epoch has no stable checkpoint")?;
    Ok(epochs)
}

/// Scenario 75.
pub(crate) fn a_change_overtakes_a_member_and_the_others_restart() -> Verdict {
    let mut epochs = overtake_the_laggard()?;
    epochs.kill(LIAR.index(), FOR_GOOD_US);
    the_laggard_returns(epochs)
}

/// Scenario 76. The holders' only stable checkpoint is two epochs old, so the laggard refuses it.
pub(crate) fn two_changes_overtake_a_member() -> Verdict {
    let mut epochs = cluster_with_a_laggard(6)?;
    remove_a_member_without_checkpoints(&mut epochs)?;
    remove_a_member_without_checkpoints(&mut epochs)?;
    epochs.kill(LIAR.index(), FOR_GOOD_US);
    the_laggard_returns(epochs)
}

/// Scenario 77. The laggard cannot know whether the only member that responds is the liar.
pub(crate) fn only_one_member_vouches_for_the_final_state() -> Verdict {
    let mut epochs = overtake_the_laggard()?;
    epochs.kill(LIAR.index(), FOR_GOOD_US);
    epochs.kill(HOLDERS[1], FOR_GOOD_US);
    epochs.kill(LAGGARD, 0);
    let has_trusted = epochs.run_until(10 * SECOND, |it| it.is_copying_state(LAGGARD));
    require(&epochs, !has_trusted, "the laggard refuses one member's word")?;
    epochs.kill(HOLDERS[1], 0);
    the_laggard_returns(epochs)
}
