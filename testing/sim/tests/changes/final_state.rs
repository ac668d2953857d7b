//! Scenarios in which a lying leader tries to stop a cluster with a membership change (H41, H42).

use super::scenarios::{SECOND, Verdict, commit, reach, require, settle};
use outvote_adversary::context::{read, send_each};
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event};
use outvote_sim::epochs::Epochs;
use outvote_sim::machine::wall_clock_at;
use outvote_sim::{Kind, Plan, RuleEffect};
use outvote_types::{
    Answer, BoundedVec, Change, Digest, Header, Instant, Message, Mode, Propose, ReplicaId, View, Vote,
};

/// The leader of view 0.
const LIAR: usize = 0;
const LEAVER: usize = 1;
/// The only honest member of the next committee that has the state.
const HOLDER: usize = 2;
const LAGGARD: usize = 3;
const NEWCOMER: usize = 4;
const FOR_GOOD_US: u64 = 3_600 * SECOND;

fn plan_with_a_lying_leader() -> Plan {
    let liars = vec![(ReplicaId(0), Behaviour::Honest)];
    Plan { clients: 1, window: 1, liars, ..Plan::with_checkpoints(7, 4, 8) }
}

/// Signs a change, and makes the leader of view 0 propose it without the conditions of H6.
fn hand_to_the_leader(epochs: &mut Epochs, change: Change) -> Verdict {
    let control = epochs.approve(epochs.sign_change(change)).map_err(|error| error.to_string())?;
    epochs.present().feed(ReplicaId(0), Event::Change(Some(control)));
    Ok(())
}

/// Scenario 83. A member and the new machine are behind the discarded blocks when the change takes
/// effect. The liar then falls silent, the removed member is switched off, and the holder restarts.
pub(crate) fn a_change_leaves_one_honest_holder() -> Verdict {
    let mut epochs = Epochs::with_quiet_nodes(plan_with_a_lying_leader());
    commit(&mut epochs, 3)?;
    epochs.propose_replacement_by(&[HOLDER], LEAVER).map_err(|refusal| refusal.to_string())?;
    reach(&mut epochs, "the new machine consents", |it| it.knows_a_consent(HOLDER))?;
    [LAGGARD, NEWCOMER].into_iter().for_each(|home| epochs.kill(home, FOR_GOOD_US));
    let behind = epochs.worlds[0].status(HOLDER).ok_or("the holder runs")?.executed;
    commit(&mut epochs, 70)?;
    let is_pruned = epochs.worlds[0].machines[HOLDER].archive.oldest() > behind.plus(8);
    require(&epochs, is_pruned, "the laggards' next blocks are discarded")?;

    let change = epochs.latest_proposal().cloned().ok_or("a change is proposed")?;
    hand_to_the_leader(&mut epochs, change)?;
    reach(&mut epochs, "the holder enters", |it| it.epoch() == 1 && it.worlds[1].status(HOLDER).is_some())?;
    [LIAR, LEAVER].into_iter().for_each(|home| epochs.kill(home, FOR_GOOD_US));
    [HOLDER, LAGGARD, NEWCOMER].into_iter().for_each(|home| epochs.kill(home, 0));

    let have_state = epochs.run_until(60 * SECOND, |it| it.has_entered(1));
    require(&epochs, have_state, "the laggards get a state")?;
    commit(&mut epochs, 10)
}

/// Proposes each final block with this value in place of its state root.
struct FalseRoot(Option<Digest>);

impl Liar for FalseRoot {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { frame, .. } = &action else { return out.push(action) };
        let Some(Message::Propose(honest)) = read(frame) else { return out.push(action) };
        if !honest.header.body.is_change() {
            return out.push(action);
        }
        let body = Header { new_view_digest: self.0, ..honest.header.body.clone() };
        let prepare = context.sign(Vote { id: body.id(), ..honest.prepare.body });
        let forged = Propose { header: context.sign(body), prepare, batches: BoundedVec::default() };
        send_each(context.others(), out, |_| Some(Message::Propose(forged.clone().into())));
    }
}

/// Scenario 84.
pub(crate) fn a_liar_names_a_false_final_state(root: Option<Digest>) -> Verdict {
    let mut epochs = Epochs::with_quiet_nodes(plan_with_a_lying_leader());
    commit(&mut epochs, 3)?;
    epochs.present().machines[LIAR].adversary.lie(Box::new(FalseRoot(root)));
    // The liar's own replica repeats its true header, which would only prove an equivocation.
    epochs.present().rule(Some(LIAR), None, Some(Kind::Prepare), RuleEffect::Drop);
    epochs.propose_replacement_by(&[1, 2, 3], LIAR).map_err(|refusal| refusal.to_string())?;
    settle(&mut epochs, 1)?;
    let final_block = epochs.lineage().proofs()[0].border();
    require(&epochs, final_block.is_some_and(|it| it.view > View(0)), "another leader ends the epoch")
}

/// The checkers compare the root that the final block names with every replica's state.
pub(crate) fn timers_fire_in_the_final_block() -> Verdict {
    let mut epochs = Epochs::new(Plan { clients: 1, ..Plan::quiet(1, 4) });
    let change_at = Instant(epochs.now_us() + SECOND);
    for nonce in 1..=20 {
        let timer = format!("at {}", wall_clock_at(change_at).0 - 500 + 50 * nonce);
        epochs.present().request(0, nonce, timer.as_bytes(), &[0]);
    }
    epochs.run_for(SECOND);
    let change = epochs.draft(Mode::Byzantine, &[3], 1).change.certifying_state();
    hand_to_the_leader(&mut epochs, change)?;
    reach(&mut epochs, "all enter", |it| it.has_entered(1))?;
    let ledger = epochs.worlds[1].machines[1].ledger.as_ref().ok_or("the member runs")?;
    let Ok(Answer::Done(fired)) = ledger.executor().query(b"fired") else { return Err("no answer".into()) };
    let fired = String::from_utf8_lossy(&fired);
    let last = epochs.lineage().base().sequence.0.to_string();
    require(&epochs, fired.lines().count() == 20, "each timer fires once")?;
    let is_in_final_block = |line: &str| line.split(' ').nth(2) == Some(&last);
    require(&epochs, fired.lines().any(is_in_final_block), "a timer fires in the final block")
}

/// Scenario 85. Returns true if the change takes effect.
pub(crate) fn members_propose_version_1(proposers: &[usize]) -> Result<bool, String> {
    let mut epochs = Epochs::with_quiet_nodes(Plan { clients: 1, ..Plan::quiet(1, 5) });
    epochs.propose_older_removal_by(proposers, 4).map_err(|refusal| refusal.to_string())?;
    let has_changed = epochs.run_until(5 * SECOND, |it| it.has_entered(1));
    require(&epochs, true, "no rule is broken").map(|()| has_changed)
}

/// Scenario 87. Clients always have requests waiting.
pub(crate) fn blocks_are_slow_to_execute() -> Verdict {
    let mut epochs = Epochs::new(Plan { clients: 2, execute_us: 700_000, ..Plan::quiet(1, 4) });
    (0..2).for_each(|client| epochs.present().add_requests(client, 1_000));
    epochs.run_for(2 * SECOND);
    let change = epochs.draft(Mode::Byzantine, &[3], 1).change.certifying_state();
    let control = epochs.approve(epochs.sign_change(change)).map_err(|error| error.to_string())?;
    for id in (0..4).map(ReplicaId) {
        epochs.present().feed(id, Event::Change(Some(control.clone())));
    }
    reach(&mut epochs, "the epoch ends", |it| it.epoch() == 1)
}
