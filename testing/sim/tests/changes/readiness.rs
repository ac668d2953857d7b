//! Scenarios in which operators approve a change that must wait for a member (H6).

use super::scenarios::{SECOND, Verdict, commit, reach, require, settle};
use outvote_sim::epochs::Epochs;
use outvote_sim::{Fault, Kind, Plan, RuleEffect};
use outvote_types::Mode::Federated;
use outvote_types::ReplicaId;

const LAGGARD: usize = 2;

/// Starts three crash-tolerant members and one client, and runs them until their logs have dropped
/// the first blocks.
fn cluster_with_history(gives_up_blocks: bool) -> Result<Epochs, String> {
    let plan = Plan::with_checkpoints(1, 3, 4);
    let mut epochs =
        Epochs::with_nodes(Plan { trust: Federated, clients: 1, window: 1, gives_up_blocks, ..plan });
    commit(&mut epochs, 70)?;
    Ok(epochs)
}

/// No member prunes blocks, but two of three have fetched a state and so lack the blocks that the
/// third needs next. That member is only a few blocks behind, and the next quorum would need it.
pub(crate) fn the_next_quorum_needs_a_member_behind_a_gap() -> Verdict {
    let mut epochs = cluster_with_history(false)?;
    epochs.present().rule(None, Some(LAGGARD), None, RuleEffect::Drop);
    commit(&mut epochs, 12)?;
    let behind = epochs.worlds[0].status(LAGGARD).ok_or("the laggard runs")?.executed;
    for place in [1, 0] {
        epochs.within(0, |world| {
            world.inject_fault(&Fault::Crash(ReplicaId(place)));
            world.machines[usize::from(place)].wipe_state();
            world.inject_fault(&Fault::Restart(ReplicaId(place)));
        });
        let has_gap =
            |it: &Epochs| it.worlds[0].machines[usize::from(place)].archive.oldest() > behind.next();
        commit(&mut epochs, 8)?;
        reach(&mut epochs, "a state is fetched", has_gap)?;
    }
    epochs.propose_removal(Federated, 0).map_err(|refusal| refusal.to_string())?;
    let has_changed = epochs.run_until(10 * SECOND, |it| it.epoch() > 0);
    require(&epochs, !has_changed, "the change waits")?;
    epochs.within(0, |world| world.clear_rules());
    settle(&mut epochs, 1)
}

/// The next quorum would need a member that is behind the discarded blocks. That member cannot
/// fetch a state yet, so it must not submit the change, which it would propose as leader.
pub(crate) fn a_lagging_member_judges_itself() -> Verdict {
    let mut epochs = cluster_with_history(true)?;
    epochs.present().rule(None, Some(LAGGARD), None, RuleEffect::Drop);
    commit(&mut epochs, 72)?;
    epochs.within(0, |world| world.clear_rules());
    epochs.present().rule(None, Some(LAGGARD), Some(Kind::Data), RuleEffect::Drop);
    commit(&mut epochs, 12)?;
    epochs.propose_removal(Federated, 0).map_err(|refusal| refusal.to_string())?;
    let submits = epochs.run_until(10 * SECOND, |it| it.reports_obstacle(LAGGARD, "ordering"));
    let waits = epochs.reports_obstacle(LAGGARD, "next-members-not-ready");
    require(&epochs, waits && !submits, "the change waits")?;
    epochs.within(0, |world| world.clear_rules());
    settle(&mut epochs, 1)
}

/// The leader does not propose a change, because it cannot hear a member that the next quorum
/// needs. That member submits the change, and then falls behind the stable checkpoint.
pub(crate) fn a_member_falls_behind_after_submitting() -> Verdict {
    let mut epochs = cluster_with_history(true)?;
    epochs.present().inject_fault(&Fault::OneWay(ReplicaId(LAGGARD as u16), ReplicaId(0)));
    // Let the leader's last status of that member expire.
    epochs.run_for(10 * SECOND);
    epochs.propose_removal(Federated, 0).map_err(|refusal| refusal.to_string())?;
    reach(&mut epochs, "the member submits", |it| it.reports_obstacle(LAGGARD, "ordering"))?;
    // Maintenance runs at least once a second.
    epochs.run_for(SECOND);
    for kind in [Kind::Propose, Kind::Data] {
        epochs.present().rule(None, Some(LAGGARD), Some(kind), RuleEffect::Drop);
    }
    commit(&mut epochs, 8)?;
    let is_behind = |it: &Epochs| it.worlds[0].status(LAGGARD).is_some_and(|it| it.executed < it.stable);
    reach(&mut epochs, "the member falls behind", is_behind)?;
    epochs.run_for(2 * SECOND);
    require(&epochs, epochs.reports_obstacle(LAGGARD, "ordering"), "the change stays submitted")
}
