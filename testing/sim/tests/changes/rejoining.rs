//! Scenarios in which a member that has lost its disk rejoins, or somebody pretends to (H33, H34).

use super::scenarios::{SECOND, Verdict, commit, reach, require, settle};
use outvote_adversary::Behaviour;
use outvote_sim::Plan;
use outvote_sim::epochs::Epochs;
use outvote_types::{Mode, ReplicaId};

const FOR_GOOD_US: u64 = 3_600 * SECOND;
/// An honest member that stays online.
const WITNESS: usize = 1;

fn cluster(trust: Mode, replicas: usize, liar: Option<Behaviour>) -> Result<Epochs, String> {
    let liars = liar.map(|behaviour| (ReplicaId(0), behaviour)).into_iter().collect();
    let plan = Plan { trust, liars, clients: 1, window: 1, ..Plan::with_checkpoints(3, replicas, 8) };
    let mut epochs = Epochs::with_quiet_nodes(plan);
    epochs.allow_rejoining();
    commit(&mut epochs, 40)?;
    Ok(epochs)
}

/// Waits until only approvals are missing, and checks that no member gives one by itself.
fn nobody_approves(epochs: &mut Epochs) -> Verdict {
    let epoch = epochs.epoch();
    let before = epochs.automatic_approvals();
    reach(epochs, "the new machine consents", |it| it.knows_a_consent(WITNESS))?;
    let has_approved = epochs.run_until(30 * SECOND, |it| it.automatic_approvals() > before);
    require(epochs, !has_approved && epochs.epoch() == epoch, "nobody approves")
}

/// Scenario 78.
pub(crate) fn a_member_loses_its_disk_twice(trust: Mode, replicas: usize, lost: usize) -> Verdict {
    let mut epochs = cluster(trust, replicas, None)?;
    epochs.kill(lost, FOR_GOOD_US);
    let restored = epochs.restore(lost);
    commit(&mut epochs, 20)?;
    settle(&mut epochs, 1)?;
    // The cluster now commits only if the restored member votes.
    epochs.kill(WITNESS, FOR_GOOD_US);
    commit(&mut epochs, 10)?;
    let world = epochs.present();
    let kind = world.begin_backup(lost).and_then(|capture| world.restore_backup(&capture));
    require(&epochs, kind.is_some(), "a backup in the new epoch can be restored")?;
    epochs.kill(WITNESS, 0);
    epochs.kill(restored, FOR_GOOD_US);
    epochs.restore(restored);
    nobody_approves(&mut epochs)
}

/// Scenario 79.
pub(crate) fn a_thief_has_the_key_of_an_online_member() -> Verdict {
    let mut epochs = cluster(Mode::Byzantine, 4, None)?;
    epochs.restore(3);
    nobody_approves(&mut epochs)?;
    // The request must not wait for the member's next outage, but a later restore still works.
    epochs.kill(3, FOR_GOOD_US);
    nobody_approves(&mut epochs)?;
    epochs.restore(3);
    settle(&mut epochs, 1)
}

/// Scenario 80.
pub(crate) fn a_liar_wants_the_place_of_an_offline_member() -> Verdict {
    let mut epochs = cluster(Mode::Byzantine, 4, None)?;
    epochs.kill(3, FOR_GOOD_US);
    epochs.propose_replacement_by(&[0], 3).map_err(|refusal| refusal.to_string())?;
    nobody_approves(&mut epochs)
}

/// Scenario 81.
pub(crate) fn a_proven_liar_asks_for_new_keys() -> Verdict {
    let mut epochs = cluster(Mode::Byzantine, 4, Some(Behaviour::Equivocate))?;
    reach(&mut epochs, "the lie is proven", |it| (1..4).all(|home| it.has_evidence(home, ReplicaId(0))))?;
    epochs.kill(0, FOR_GOOD_US);
    epochs.restore(0);
    nobody_approves(&mut epochs)
}

/// Scenario 82.
pub(crate) fn a_member_tries_to_escape_its_replacement() -> Verdict {
    let mut epochs = cluster(Mode::Byzantine, 4, None)?;
    epochs.kill(3, FOR_GOOD_US);
    epochs.propose_replacement_by(&[0, 1], 3).map_err(|refusal| refusal.to_string())?;
    epochs.restore(3);
    nobody_approves(&mut epochs)
}

/// Scenario 86. The first operator approves only before the member rejoins, and the other two only
/// afterwards.
pub(crate) fn a_member_rejoins_while_one_operator_wants_it_replaced() -> Verdict {
    let mut epochs = cluster(Mode::Byzantine, 4, None)?;
    epochs.kill(3, FOR_GOOD_US);
    epochs.propose_replacement_by(&[0], 3).map_err(|refusal| refusal.to_string())?;
    let wanted = epochs.latest_proposal().ok_or("a change is proposed")?.come[0];
    epochs.restore(3);
    settle(&mut epochs, 1)?;
    require(&epochs, epochs.lineage().present().members[3] != wanted, "the member rejoins first")?;
    epochs.approve_latest_by(&[1, 2]);
    reach(&mut epochs, "the member is replaced", |it| it.lineage().present().members[3] == wanted)?;
    settle(&mut epochs, 2)
}
