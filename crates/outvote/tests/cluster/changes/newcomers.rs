//! A new machine joins only when it can really serve, and the reports say why it cannot.

use super::fleet::{Fleet, Journal};
use outvote::application::Logic;
use outvote::committee::{Member, ReplicaId};
use outvote::membership::{ChangeRejection, Learner, MembershipChangeRequest, Operator};
use outvote::replica::status::{ChangeObstacle, Standing};
use outvote::{
    Answer, Application, Cluster, Context, KeyPair, Mode, Node, NodeDir, StateReader, StateWriter,
};
use outvote_testkit::symlink;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

fn home(fleet: &Fleet, machine: u16) -> NodeDir {
    NodeDir::new(fleet.cluster.home(ReplicaId(machine)).unwrap())
}

/// Waits until each of these machines reports this obstacle to the approved change.
async fn until_obstacle(fleet: &Fleet, machines: &[u16], obstacle: ChangeObstacle) {
    let reports = |machine: &u16| {
        fleet.report(*machine).changes.first().is_some_and(|change| change.obstacle == obstacle)
    };
    fleet.until(&format!("{machines:?} report {obstacle:?}"), || machines.iter().all(reports)).await;
}

// H3, H6, H21, H25
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[cfg_attr(windows, ignore = "needs a host with Unix")]
#[cfg_attr(not(windows), ignore = "slow")]
async fn a_new_machine_with_a_wrong_address_replaces_nobody_until_it_is_corrected() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(3).await;
    let (new, newcomer) = fleet.add_machine().await;
    // The port is reserved, and refuses connections.
    let closed = tokio::net::TcpSocket::new_v4().unwrap();
    closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    home(&fleet, new).note_address(&closed.local_addr().unwrap().to_string(), "", "").unwrap();
    fleet.restart(new).await;
    let link = home(&fleet, 3).consensus_key();
    let key = fleet.data(3).with_file_name("vault.key");
    std::fs::rename(&link, &key).unwrap();
    symlink(&key, &link);

    // The proposer has the right address, but the one that the machine signs itself counts.
    let epoch = fleet.agree(None, &[3], vec![newcomer.clone()]).await;
    until_obstacle(&fleet, &[0, 1, 2, 3], ChangeObstacle::Unreachable).await;
    until_obstacle(&fleet, &[new], ChangeObstacle::FewMembersReachIt).await;
    // Without this consent, not even a lying leader could order the change.
    assert!(!fleet.handle(new).changes()[0].come[0].consented);

    let taken = fleet.cluster.committee().addresses[1].clone();
    let is_refused =
        |refusal| matches!(refusal, ChangeRejection::AddressTaken { owner, .. } if owner == "replica 1");
    assert!(is_refused(fleet.handle(0).announce_address(&taken, None).unwrap_err()));
    let alias = taken.replace("127.0.0.1", "localhost");
    assert!(is_refused(Operator::of(&home(&fleet, 0)).unwrap().announce(&alias, None).await.unwrap_err()));

    home(&fleet, new).note_address(&taken, "", "").unwrap();
    fleet.restart(new).await;
    until_obstacle(&fleet, &[0, 1, 2, 3], ChangeObstacle::WrongMachine).await;
    assert_eq!((fleet.report(0).epoch, key.exists()), (0, true));

    fleet
        .until("the address is corrected", || {
            fleet.handle(new).announce_address(&newcomer.address, None).is_ok()
        })
        .await;
    fleet.until_changed(epoch).await;
    fleet.until("the key and its link are deleted", || !key.exists() && !link.is_symlink()).await;
    fleet.write(3).await;
    fleet.assert_nothing_lost().await;
}

// H3, H6
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_new_machine_that_consented_and_then_stopped_replaces_nobody() {
    let mut fleet = Fleet::of(3, Mode::Federated).await;
    fleet.write(3).await;
    fleet.until_executed(0).await;
    let written = *fleet.handle(0).last_executed().borrow();
    let (new, newcomer) = fleet.add_machine().await;
    let request = MembershipChangeRequest { mode: None, leave: vec![ReplicaId(2)], come: vec![newcomer] };
    let id = fleet.handle(0).propose_change(request).unwrap();
    let has = |machine: u16, holds: fn(&outvote::replica::status::LearnerStatus) -> bool| {
        fleet.handle(machine).changes().first().is_some_and(|change| holds(&change.come[0]))
    };
    fleet.until("it consents", || (0..3).all(|machine| has(machine, |new| new.consented))).await;
    fleet.kill(new).await;
    let is_missed = |machine| !fleet.handle(machine).changes()[0].come[0].reached;
    fleet.until("it is missed", || (0..3).all(is_missed)).await;
    fleet.handle(1).approve_change(id).unwrap();
    until_obstacle(&fleet, &[0, 1, 2], ChangeObstacle::Unreachable).await;

    // Its copy was on disk when it consented, so it has the state without any member running.
    for machine in 0..3 {
        fleet.kill(machine).await;
    }
    fleet.restart(new).await;
    fleet.until("it has its copy", || *fleet.handle(new).last_executed().borrow() >= written).await;
    for machine in 0..3 {
        fleet.restart(machine).await;
    }
    // The member may have been killed before it had saved its approval.
    let _ = fleet.handle(1).approve_change(id);
    fleet.until_changed(1).await;
    fleet.assert_nothing_lost().await;
}

// H3, H6, H25
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_liar_cannot_block_its_replacement_by_proposing_one_of_the_new_machines_keys() {
    let mut fleet = Fleet::of(4, Mode::Byzantine).await;
    fleet.write(1).await;
    let (new, newcomer) = fleet.add_machine().await;
    fleet.kill(new).await;
    let request = |member| MembershipChangeRequest {
        mode: None,
        leave: vec![ReplicaId(3)],
        come: vec![Learner { member, ..newcomer.clone() }],
    };
    let real = newcomer.member;
    let random_key = KeyPair::generate().unwrap().public_key();
    let id = fleet.handle(0).propose_change(request(real)).unwrap();
    // Changes are listed by ID, so the liar puts a decoy on each side of the real change.
    let liar = Operator::of(&home(&fleet, 3)).unwrap();
    for is_listed_first in [true, false] {
        let mut drafts =
            std::iter::repeat_with(|| liar.draft(request(Member { link_key: random_key, ..real })).unwrap());
        let decoy = drafts.find(|decoy| (decoy.change.id() < id) == is_listed_first).unwrap();
        liar.propose(&decoy).await.unwrap();
    }
    fleet.handle(3).propose_change(request(Member { consensus_key: random_key, ..real })).unwrap();
    fleet
        .until("all changes are known", || (0..4).all(|machine| fleet.handle(machine).changes().len() == 4))
        .await;
    fleet.restart(new).await;

    let operator = Operator::of(&home(&fleet, new)).unwrap();
    operator.changes().await.unwrap();
    let announced = operator.announce(&newcomer.address, None).await;
    for machine in 1..3 {
        fleet.handle(machine).approve_change(id).unwrap();
    }
    fleet.until_changed(1).await;
    assert_eq!(fleet.members(), [0, 1, 2, new]);
    assert!(!matches!(announced, Err(ChangeRejection::AddressTaken { .. })), "{announced:?}");
    fleet.assert_nothing_lost().await;
}

// H3, H14
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_machine_with_an_emptied_data_directory_is_told_to_start_over() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    let (new, newcomer) = fleet.add_machine().await;
    fleet.kill(new).await;
    std::fs::remove_dir_all(fleet.data(new)).unwrap();
    fleet.restart(new).await;
    fleet.agree(None, &[], vec![newcomer]).await;
    until_obstacle(&fleet, &[0, new], ChangeObstacle::LostVotingState).await;
    assert!(fleet.report(0).changes[0].remedy.contains("outvote init"));
    fleet.cluster.stop().await;
}

/// The journal of a machine that executes nothing until it is released.
#[derive(Clone, Default)]
struct Stalled {
    is_released: Arc<AtomicBool>,
    applied: Arc<AtomicU64>,
}

impl Application for Stalled {
    fn apply(&self, context: &Context, operation: &[u8], state: &mut StateWriter<'_>) -> Answer {
        self.applied.fetch_add(1, Ordering::SeqCst);
        // The test owns the other reference, so its failure releases this thread too.
        while !self.is_released.load(Ordering::SeqCst) && Arc::strong_count(&self.is_released) > 1 {
            std::thread::sleep(Duration::from_millis(5));
        }
        Journal.apply(context, operation, state)
    }

    fn query(&self, query: &[u8], state: &StateReader<'_>) -> Answer {
        Journal.query(query, state)
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

// H18
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_keep_the_blocks_that_a_slow_new_machine_needs() {
    let cluster = Cluster::of(1).mode(Mode::Federated).checkpoint_interval(8);
    let mut fleet = Fleet::start(1, cluster.configure(|config| config.limits.retain_blocks = 8)).await;
    fleet.write(2).await;
    let (new, newcomer) = fleet.add_machine().await;
    fleet.kill(new).await;
    let slow = Stalled::default();
    let node = Node::open(home(&fleet, new), slow.clone()).unwrap().start().await.unwrap();
    let epoch = fleet.agree(None, &[], vec![newcomer]).await;
    fleet.until("it begins to copy", || slow.applied.load(Ordering::SeqCst) > 0).await;
    until_obstacle(&fleet, &[0], ChangeObstacle::Copying).await;
    fleet.write(60).await;
    slow.is_released.store(true, Ordering::SeqCst);
    let has_joined =
        |report: outvote::replica::Status| report.epoch == epoch && report.standing == Standing::Member;
    fleet.until("it has joined", || has_joined(node.handle().report())).await;
    // It executed every operation, so it never had to start again from a fetched state.
    let count = fleet.handle(0).query(b"count".to_vec()).await.unwrap().1;
    assert_eq!(count, Answer::done(slow.applied.load(Ordering::SeqCst).to_le_bytes().to_vec()));
    node.stop().await;
    fleet.cluster.stop().await;
}
