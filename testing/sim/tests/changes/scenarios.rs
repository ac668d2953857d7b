//! Scripted membership change scenarios. They return their failure instead of panicking, so that
//! they can also run with injected bugs.

use outvote_adversary::context::{read, send, send_each};
use outvote_adversary::{Behaviour, Liar, LiarContext};
use outvote_replica::{Action, Event, Note, Record, Suspicion};
use outvote_sim::epochs::Epochs;
use outvote_sim::{Fault, Kind, Plan, RuleEffect};
use outvote_types::Mode::{Byzantine, Federated};
use outvote_types::{
    BoundedVec, Certificate, EpochChangeProof, Header, Instant, Message, Mode, Phase, Propose, ReplicaId,
    Signature, SignedChange, Suspect, TimeoutCertificate, Verified, View, Vote, encode,
};

pub(crate) const SECOND: u64 = 1_000_000;

pub(crate) type Verdict = Result<(), String>;

pub(crate) fn require(epochs: &Epochs, holds: bool, what: &str) -> Verdict {
    match epochs.violation() {
        Some(violation) => Err(format!("{}: {}", violation.name, violation.detail)),
        None if holds => Ok(()),
        None => Err(format!("not so: {what}")),
    }
}

pub(crate) fn reach(epochs: &mut Epochs, what: &str, condition: impl FnMut(&Epochs) -> bool) -> Verdict {
    let holds = epochs.run_until(30 * SECOND, condition);
    require(epochs, holds, what)
}

pub(crate) fn settle(epochs: &mut Epochs, epoch: usize) -> Verdict {
    epochs.settle(epoch).map_or(Ok(()), Err)
}

pub(crate) fn ask(epochs: &mut Epochs, requests: u64) {
    epochs.present().add_requests(0, requests);
}

pub(crate) fn commit(epochs: &mut Epochs, requests: u64) -> Verdict {
    ask(epochs, requests);
    reach(epochs, "the requests are committed", |it| it.worlds[it.epoch()].clients[0].is_done())
}

/// Starts a cluster that has done some work, and whose client keeps submitting for a while.
fn cluster(trust: Mode, n: usize, liar: Option<(u16, Behaviour)>) -> Epochs {
    let liars = liar.map(|(id, behaviour)| (ReplicaId(id), behaviour)).into_iter().collect();
    let plan =
        Plan { trust, liars, clients: 1, requests_per_client: 40, think_us: 10_000, ..Plan::quiet(1, n) };
    let mut epochs = Epochs::new(plan);
    if trust == Federated {
        // Disconnect clients from the liar, because in this mode they would trust it.
        epochs.present().links.without_clients.extend(liar.map(|(id, _)| ReplicaId(id)));
    }
    epochs.run_for(SECOND / 10);
    epochs
}

fn is_observer(epochs: &Epochs, epoch: usize, place: usize) -> bool {
    epochs.worlds.get(epoch).and_then(|world| world.status(place)).is_some_and(|status| status.observer)
}

/// Proposes a different change to half of the replicas, and proposes it on top of the first one in
/// each later view.
struct TwoChanges(SignedChange);

impl Liar for TwoChanges {
    fn act(&mut self, context: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { frame, .. } = &action else { return out.push(action) };
        let Some(Message::Propose(first)) = read(frame) else { return out.push(action) };
        let header = &first.header.body;
        if !header.is_change() && header.view == View(0) {
            return out.push(action);
        }
        let body = Header { control: self.0.to_blob(), ..header.clone() };
        let prepare = context.sign(Vote { id: body.id(), ..first.prepare.body });
        let second = Propose { header: context.sign(body), prepare, batches: BoundedVec::default() };
        let is_second = |peer| header.view > View(0) || context.is_in_second_half(peer, header.view);
        send_each(context.others(), out, |peer| {
            Some(Message::Propose(if is_second(peer) { second.clone().into() } else { first.clone() }))
        });
    }
}

/// Scenarios 52 and 60. COMMITs are lost until the liar has led a second view.
pub(crate) fn a_liar_proposes_two_changes() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((0, Behaviour::Honest)));
    let second = epochs.draft(Byzantine, &[0], 1);
    let second = epochs.approve(second).unwrap().into_inner();
    epochs.run_for(SECOND);
    epochs.present().machines[0].adversary.lie(Box::new(TwoChanges(second)));
    epochs.present().rule(None, None, Some(Kind::Commit), RuleEffect::Drop);
    epochs.change(Byzantine, &[0], 1).unwrap();
    reach(&mut epochs, "five views end", |it| it.worlds[0].status(1).is_some_and(|it| it.view > View(4)))?;
    epochs.within(0, |world| world.clear_rules());
    ask(&mut epochs, 5);
    settle(&mut epochs, 1)?;
    let members = epochs.homes[4..].iter().filter(|home| home.placement.is_some()).count();
    require(&epochs, members == 1, "one of the two newcomers is a member")
}

/// Scenario 53. Only member 3, which is leaving, receives the COMMITs. Then the liar goes silent.
pub(crate) fn only_the_one_who_leaves_has_the_proof() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((1, Behaviour::Honest)));
    epochs.run_for(SECOND);
    (0..3).for_each(|to| epochs.present().rule(None, Some(to), Some(Kind::Commit), RuleEffect::Drop));
    epochs.present().rule(None, None, Some(Kind::Certificate), RuleEffect::Drop);
    epochs.change(Byzantine, &[3], 1).unwrap();
    reach(&mut epochs, "the epoch ends", |it| it.epoch() == 1)?;
    for epoch in [0, 1] {
        epochs.within(epoch, |world| world.inject_fault(&Fault::Behave(ReplicaId(1), Behaviour::Mute)));
    }
    ask(&mut epochs, 5);
    settle(&mut epochs, 1)?;
    require(&epochs, epochs.worlds[1].faults.get("state_copied") >= Some(&3), "the others copy the state")
}

/// Scenario 54. Clients keep submitting requests meanwhile.
pub(crate) fn three_views_end_above_the_final_block() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.run_for(SECOND);
    epochs.present().rule(None, None, Some(Kind::Commit), RuleEffect::Drop);
    epochs.change(Byzantine, &[3], 1).unwrap();
    epochs.run_for(SECOND / 10);
    ask(&mut epochs, 5);
    reach(&mut epochs, "three views end", |it| it.worlds[0].status(0).is_some_and(|it| it.view >= View(3)))?;
    require(&epochs, epochs.epoch() == 0, "no epoch ends without COMMITs")?;
    epochs.within(0, |world| world.clear_rules());
    settle(&mut epochs, 1)?;
    require(&epochs, epochs.lineage().proofs()[0].headers.len() == 4, "the proof leads over three blocks")
}

/// Scenario 55. `killed` replicas are killed when they get the proof, again after each step of
/// entering the epoch, and once more after they have voted.
pub(crate) fn killed_on_the_way(mode: Mode, killed: usize) -> Verdict {
    let mut epochs = cluster(mode, 4, None);
    epochs.change(mode, &[], 1).unwrap();
    reach(&mut epochs, "the epoch ends", |it| it.epoch() == 1)?;
    let proof = epochs.lineage().proofs()[0].clone();
    for home in 0..killed {
        epochs.kill(home, 5 * SECOND);
        epochs.bring(home, proof.clone()).unwrap();
    }
    for _ in 0..4 {
        for home in 0..killed {
            epochs.take_entry_step(home);
        }
        epochs.run_for(SECOND / 2);
    }
    reach(&mut epochs, "all enter", |it| it.has_entered(1))?;
    epochs.run_for(SECOND / 20);
    (0..killed).for_each(|home| epochs.kill(home, SECOND / 10));
    ask(&mut epochs, 5);
    settle(&mut epochs, 1)?;
    require(&epochs, (0..5).all(|place| !is_observer(&epochs, 1, place)), "all vote")
}

/// Scenario 55, last row. The old log still exists, because the member arrives late and receives no
/// stable checkpoint.
pub(crate) fn the_new_log_is_lost() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.kill(2, SECOND);
    epochs.change(Byzantine, &[3], 1).unwrap();
    reach(&mut epochs, "the epoch ends", |it| it.epoch() == 1)?;
    for kind in [Kind::Checkpoint, Kind::Stable] {
        epochs.present().rule(None, Some(2), Some(kind), RuleEffect::Drop);
    }
    reach(&mut epochs, "all enter", |it| it.has_entered(1))?;
    epochs.run_for(SECOND / 10);
    epochs.lose_newest_log(2);
    reach(&mut epochs, "it follows as an observer", |it| is_observer(it, 1, 2))?;
    settle(&mut epochs, 1)
}

/// Scenario 56. All members receive signatures from the first committee, and signatures that the
/// removed liar made for its old index in either epoch.
pub(crate) fn a_removed_liar_votes_on() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((3, Behaviour::Equivocate)));
    epochs.change(Byzantine, &[3], 1).unwrap();
    settle(&mut epochs, 1)?;
    let view = epochs.worlds[1].status(0).unwrap().view;
    let vote = |home: usize, epoch| {
        let replica = ReplicaId(home as u16);
        (replica, epochs.sign(home, epoch, Suspect { view, replica }).signature)
    };
    let old = [vote(0, 0), vote(1, 0), vote(2, 0)];
    for votes in [old, [vote(0, 1), vote(1, 1), vote(3, 0)], [vote(0, 1), vote(1, 1), vote(3, 1)]] {
        let timeout =
            Message::Timeout(TimeoutCertificate { view, votes: BoundedVec::truncated(votes.into()) });
        for to in 0..3 {
            epochs
                .present()
                .feed(ReplicaId(to), Event::Frame { from: ReplicaId(3), bytes: encode(&timeout) });
        }
    }
    epochs.run_for(SECOND / 10);
    require(&epochs, epochs.worlds[1].status(0).unwrap().view == view, "no view ends by former keys")
}

/// Scenario 57. All other members are replaced while member 0 is offline. Then it is needed for a
/// quorum.
pub(crate) fn away_for_three_changes() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.kill(0, 3_600 * SECOND);
    for place in 1..4 {
        epochs.change(Byzantine, &[place], 1).unwrap();
        reach(&mut epochs, "a newcomer votes", |it| {
            it.worlds
                .get(place)
                .and_then(|world| world.status(place))
                .is_some_and(|it| it.committed >= it.stable && it.stable.0 > 0)
        })?;
    }
    epochs.homes[0].down_until_us = 0;
    reach(&mut epochs, "it enters", |it| it.has_entered(3))?;
    epochs.kill(epochs.home_at(3, 2), 3_600 * SECOND);
    ask(&mut epochs, 5);
    reach(&mut epochs, "it votes", |it| it.worlds[3].all_clients_done())
}

/// Scenario 58.
pub(crate) fn a_wiped_member_enters_a_new_epoch() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((1, Behaviour::Honest)));
    epochs.wipe(1);
    epochs.change(Byzantine, &[], 1).unwrap();
    reach(&mut epochs, "it follows as an observer", |it| is_observer(it, 1, 1))?;
    settle(&mut epochs, 1)
}

/// Scenario 58. The restored replica leads view 0 of the new epoch, and would propose its first
/// block again.
pub(crate) fn a_copy_from_the_previous_epoch_is_restored() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.change(Byzantine, &[3], 1).unwrap();
    settle(&mut epochs, 1)?;
    epochs.present().rule(None, Some(0), None, RuleEffect::Hold);
    epochs.present().inject_fault(&Fault::OldCopy(ReplicaId(0)));
    epochs.run_for(SECOND / 10);
    epochs.present().clear_rules();
    reach(&mut epochs, "it is found out", |it| is_observer(it, 1, 0))?;
    settle(&mut epochs, 1)
}

/// Scenario 59. A change approved in the first epoch is proposed in the second.
pub(crate) fn approvals_end_with_their_epoch() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((0, Behaviour::Honest)));
    let stale = epochs.draft(Byzantine, &[], 1);
    epochs.change(Byzantine, &[3], 1).unwrap();
    settle(&mut epochs, 1)?;
    is_refused(&mut epochs, stale)
}

/// Has the lying leader propose `control`, and checks that the others refuse it.
fn is_refused(epochs: &mut Epochs, control: SignedChange) -> Verdict {
    let epoch = epochs.epoch();
    epochs.present().feed(ReplicaId(0), Event::Change(Some(Verified::assume_verified(control))));
    epochs.run_for(SECOND / 5);
    let is_blamed = |note: &Note| matches!(note, Note::Suspected { reason: Suspicion::LeaderMisbehaved, .. });
    let is_blamed = epochs.worlds[epoch].notes.iter().any(|(_, _, note)| is_blamed(note));
    require(epochs, is_blamed && epochs.epoch() == epoch, "the leader is blamed at once")?;
    epochs.present().feed(ReplicaId(0), Event::Change(None));
    ask(epochs, 5);
    reach(epochs, "the others go on", |it| it.worlds[epoch].all_clients_done())
}

/// Scenario 63.
pub(crate) fn a_trusted_leader_forges_approvals() -> Verdict {
    let mut epochs = cluster(Federated, 3, Some((0, Behaviour::Honest)));
    epochs.run_for(SECOND);
    let mut control = epochs.draft(Federated, &[2], 1);
    let own = control.approvals[0];
    control.approvals = BoundedVec::truncated(vec![own, (ReplicaId(1), own.1)]);
    is_refused(&mut epochs, control)
}

/// A leader that follows the rules, but ignores membership changes.
struct ChangeIgnorer;

impl Liar for ChangeIgnorer {
    fn on_event(&mut self, _: &mut LiarContext, _: Instant, event: Event) -> Option<Event> {
        (!matches!(event, Event::Change(_))).then_some(event)
    }

    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        out.push(action);
    }
}

/// Scenario 61.
pub(crate) fn a_liar_holds_back_its_removal() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, Some((0, Behaviour::Honest)));
    epochs.present().machines[0].adversary.lie(Box::new(ChangeIgnorer));
    epochs.change(Byzantine, &[0], 1).unwrap();
    epochs.run_for(10 * SECOND);
    require(&epochs, epochs.epoch() == 0, "it has ten seconds")?;
    epochs.run_for(SECOND);
    require(&epochs, epochs.has_entered(1), "it is removed")?;
    settle(&mut epochs, 1)
}

/// Scenario 62. The epoch's last block is prepared, but not committed while the false proofs are
/// tried.
pub(crate) fn false_proofs_are_brought() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.run_for(SECOND);
    epochs.present().rule(None, None, Some(Kind::Commit), RuleEffect::Drop);
    epochs.change(Byzantine, &[0], 1).unwrap();
    epochs.run_for(SECOND / 5);
    let is_final_block = |record: Record| match record {
        Record::Block(block) => Some(block.header.body.clone()).filter(Header::is_change),
        _ => None,
    };
    let final_block =
        epochs.worlds[0].machines[1].disk.records().into_iter().find_map(is_final_block).unwrap();
    // The first of the three signatures is blank, or from the new member, or valid but for the
    // wrong phase.
    for (phase, first) in [(Phase::Commit, None), (Phase::Commit, Some(4)), (Phase::Prepare, Some(0))] {
        let view = final_block.view;
        let sequence = final_block.sequence;
        let id = final_block.id();
        let vote = |(replica, home): (u16, Option<usize>)| {
            let vote = Vote { phase, view, sequence, id, replica: ReplicaId(replica) };
            (vote.replica, home.map_or_else(Signature::default, |home| epochs.sign(home, 0, vote).signature))
        };
        let votes = BoundedVec::truncated((0..).zip([first, Some(1), Some(2)]).map(vote).collect());
        let certificate = Certificate { phase, view, sequence, id, votes };
        let proof =
            EpochChangeProof { headers: BoundedVec::truncated(vec![final_block.clone()]), certificate };
        let is_refused = epochs.bring(1, proof).is_err();
        require(&epochs, is_refused, "a false proof is refused")?;
    }
    epochs.within(0, |world| world.clear_rules());
    settle(&mut epochs, 1)
}

/// Corrupts the signature of each COMMIT.
struct Unsigned;

impl Liar for Unsigned {
    fn act(&mut self, _: &mut LiarContext, _: Instant, action: Action, out: &mut Vec<Action>) {
        let Action::Send { to, frame, .. } = &action else { return out.push(action) };
        let Some(Message::Commit(mut vote)) = read(frame) else { return out.push(action) };
        vote.signature = Signature::default();
        out.push(send(*to, &Message::Commit(vote)));
    }
}

/// The leader commits the epoch's last block using a COMMIT that it trusts without checking, and
/// whose signature is invalid.
pub(crate) fn a_trusted_commit_is_not_signed() -> Verdict {
    let mut epochs = cluster(Federated, 3, Some((1, Behaviour::Honest)));
    epochs.run_for(SECOND);
    epochs.kill(2, 3_600 * SECOND);
    epochs.present().machines[1].adversary.lie(Box::new(Unsigned));
    epochs.present().rule(None, None, Some(Kind::Certificate), RuleEffect::Hold);
    let before = epochs.worlds[0].status(0).unwrap().committed;
    epochs.change(Federated, &[1], 1).unwrap();
    epochs.run_for(SECOND);
    let has_committed = epochs.worlds[0].status(0).is_some_and(|status| status.committed == before.next());
    require(&epochs, has_committed && epochs.homes[0].lineage.epoch().0 == 0, "it waits for a good proof")?;
    epochs.within(0, |world| world.clear_rules());
    reach(&mut epochs, "the other's certificate is one", |it| it.homes[0].placement == Some((1, 0)))
}

/// Scenario 64. Member 1 is offline while members 0 and 2 commit the epoch's last blocks. Then 0
/// loses its disk and 2 leaves.
pub(crate) fn the_first_to_enter_loses_its_disk() -> Verdict {
    let mut epochs = cluster(Federated, 3, None);
    epochs.kill(1, 3 * SECOND);
    epochs.run_for(SECOND);
    epochs.change(Federated, &[2], 1).unwrap();
    epochs.homes[3].down_until_us = epochs.now_us() + 3 * SECOND;
    reach(&mut epochs, "one enters", |it| it.homes[0].placement == Some((1, 0)))?;
    epochs.wipe(0);
    epochs.homes[0].down_until_us = epochs.now_us() + 10 * SECOND;
    ask(&mut epochs, 5);
    reach(&mut epochs, "the other two go on", |it| it.worlds[1].all_clients_done())?;
    settle(&mut epochs, 1)
}

/// Scenario 65.
pub(crate) fn from_one_to_ten_and_back() -> Verdict {
    let mut epochs = cluster(Federated, 1, None);
    let up = [(Federated, 0, 2), (Byzantine, 0, 1), (Byzantine, 0, 1), (Byzantine, 0, 2), (Byzantine, 0, 3)];
    let down = [3, 2, 1].map(|leave| (Byzantine, leave, 0)).into_iter().chain([(Federated, 1, 0); 3]);
    let mut sizes = Vec::new();
    for (epoch, (mode, leave, come)) in (1..).zip(up.into_iter().chain(down)) {
        ask(&mut epochs, 10);
        epochs.change(mode, &(0..leave).collect::<Vec<_>>(), come).map_err(|error| error.to_string())?;
        reach(&mut epochs, "the epoch ends", |it| it.epoch() == epoch)?;
        let n = epochs.present().quorum.n();
        sizes.push(n);
        epochs.present().inject_fault(&Fault::Partition((0..n as u16 / 2).map(ReplicaId).collect()));
        ask(&mut epochs, 10);
        epochs.run_for(2 * SECOND);
        epochs.present().inject_fault(&Fault::Mend);
        reach(&mut epochs, "all is done", |it| it.has_entered(epoch) && it.worlds[epoch].all_clients_done())?;
    }
    require(&epochs, sizes == [3, 4, 5, 7, 10, 7, 5, 4, 3, 2, 1], "the sizes")?;
    settle(&mut epochs, 11)
}

/// Scenario 67. A liar relays only nonce 2. Nonce 1 arrives in the next epoch.
pub(crate) fn a_request_is_held_across_epochs() -> Verdict {
    let liars = vec![(ReplicaId(3), Behaviour::Honest)];
    let mut epochs = Epochs::new(Plan { liars, clients: 1, ..Plan::quiet(1, 4) });
    epochs.run_for(SECOND / 10);
    let second = epochs.present().request(0, 2, b"second", &[]);
    let bytes = encode(&Message::Relay(BoundedVec::truncated(vec![second])));
    epochs.present().feed(ReplicaId(0), Event::Frame { from: ReplicaId(3), bytes });
    epochs.run_for(SECOND / 10);
    let checkers = &epochs.worlds[0].checkers;
    require(
        &epochs,
        (checkers.height(), checkers.committed_operations()) == (2, 0),
        "it is ordered, and held",
    )?;
    epochs.change(Byzantine, &[3], 1).unwrap();
    reach(&mut epochs, "all enter", |it| it.has_entered(1))?;
    epochs.present().request(0, 1, b"first", &[0]);
    epochs.run_for(SECOND / 10);
    let world = &epochs.worlds[1];
    require(&epochs, world.all_clients_done() && world.checkers.committed_operations() == 2, "both have run")
}

/// The next epoch's first leader is down, so its second view builds directly on the previous
/// epoch's last block.
pub(crate) fn the_first_leader_of_an_epoch_is_away() -> Verdict {
    let mut epochs = cluster(Byzantine, 4, None);
    epochs.change(Byzantine, &[0], 1).unwrap();
    epochs.homes[4].down_until_us = epochs.now_us() + 20 * SECOND;
    reach(&mut epochs, "the epoch ends", |it| it.epoch() == 1)?;
    ask(&mut epochs, 5);
    let is_done = epochs.run_until(5 * SECOND, |it| it.worlds[1].all_clients_done());
    require(&epochs, is_done, "three go on")
}
