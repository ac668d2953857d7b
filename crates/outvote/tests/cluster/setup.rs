//! Tests founding, joining, backing up and restoring as calls, with replicas that open no port.

use crate::feed::{Notes, load, next};
use crate::support::until;
use outvote::committee::Member;
use outvote::membership::MembershipChangeRequest;
use outvote::peer::Invitation;
use outvote::prelude::*;
use outvote::replica::{Feed, FeedError, Node, NodeDir, NodeHandle, RunningNode};
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity, Refusal, Restore, SetupError};
use outvote::transport::MemoryTransport;
use outvote::{Application, CommitteeFile, KeyPair, Mode};
use std::fmt::Debug;
use std::fs;
use std::sync::Arc;
use tempfile::TempDir;

fn notes() -> impl Application {
    Notes::default().into_application()
}

/// Returns the key by which the application's own network knows a peer.
fn peer_key(seed: u8) -> KeyPair {
    KeyPair::from_seed([seed; 32])
}

#[track_caller]
fn assert_refused<T: Debug>(result: Result<T, SetupError>, reason: &str) {
    assert!(matches!(&result, Err(SetupError::Refused(_, text)) if text.contains(reason)), "{result:?}");
}

fn create(root: &TempDir, id: u8) -> Result<PublicIdentity, SetupError> {
    let name = format!("peer-{id}");
    NewReplica::new(root.path().join(&name)).name(name).link_key(peer_key(id)).open_or_create(&notes())
}

/// Replicas that have founded a cluster, but do not run yet.
struct Group {
    root: TempDir,
    network: MemoryTransport,
    identities: Vec<PublicIdentity>,
    mode: Mode,
    committee: Invitation,
}

impl Group {
    fn found(count: u8, mode: Mode) -> Self {
        outvote_testkit::raise_open_file_limit();
        let root = tempfile::tempdir().unwrap();
        // The identities travel as text.
        let identities: Vec<PublicIdentity> =
            (0..count).map(|id| create(&root, id).unwrap().to_string().parse().unwrap()).collect();
        let committee = NewCluster::new(&identities).mode(mode).found(&notes()).unwrap();
        let group = Self { root, network: MemoryTransport::new(), identities, mode, committee };
        for id in 0..count {
            setup::join(&group.dir(id), &group.committee, group.mode, group.members()).unwrap();
        }
        group
    }

    fn dir(&self, id: u8) -> NodeDir {
        NodeDir::new(self.root.path().join(format!("peer-{id}")))
    }

    fn create(&self, id: u8) -> Result<PublicIdentity, SetupError> {
        create(&self.root, id)
    }

    fn members(&self) -> Vec<Member> {
        self.identities.iter().map(PublicIdentity::member).collect()
    }

    async fn start(&self, id: u8) -> RunningNode {
        let transport = self.network.for_replica(self.dir(id).keys().unwrap().link.public_key());
        Node::open(self.dir(id), notes()).unwrap().transport(transport).start().await.unwrap()
    }

    async fn start_all(&self) -> Vec<RunningNode> {
        let mut nodes = Vec::new();
        for id in (0..).take(self.identities.len()) {
            nodes.push(self.start(id).await);
        }
        nodes
    }

    async fn back_up(&self, id: u8) -> u64 {
        let dir = self.dir(id);
        let to = self.root.path().join("backup");
        tokio::task::spawn_blocking(move || setup::back_up(&dir, to, notes()))
            .await
            .unwrap()
            .unwrap()
            .block()
            .0
    }

    fn restore(&self, id: u8) -> Restore {
        Restore::new(&self.dir(id)).backup(self.root.path().join("backup"))
    }
}

async fn write(node: &RunningNode, text: &str) {
    let builder = node.handle().client_builder().identity(Arc::new(KeyPair::generate().unwrap()));
    builder.connect().await.unwrap().typed::<Notes>().execute(text.into()).await.unwrap();
}

async fn until_voting(node: &NodeHandle) {
    until("the replica votes", || node.place().is_some_and(|me| node.report().entered.contains(&me.0))).await;
}

async fn stop(nodes: Vec<RunningNode>) {
    for node in nodes {
        node.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn four_peers_found_a_cluster_with_their_own_link_keys() {
    let group = Group::found(4, Mode::Byzantine);
    assert_eq!(group.identities[1].member().link_key, peer_key(1).public_key());
    // A program repeats both calls at every start.
    assert_eq!(group.create(1).unwrap(), group.identities[1]);
    setup::join(&group.dir(1), &group.committee, group.mode, group.members()).unwrap();
    // Its user has deleted a contact.
    setup::join(&group.dir(1), &group.committee, group.mode, group.members().into_iter().skip(1)).unwrap();
    let nodes = group.start_all().await;
    assert_eq!(nodes[0].handle().machine_names(), ["peer-0", "peer-1", "peer-2", "peer-3"]);
    write(&nodes[0], "hello").await;
    assert_eq!(next(&mut Feed::new(nodes[3].handle(), Cursor::START)).await.unwrap().command, "hello");
    stop(nodes).await;
}

#[test]
fn unsuitable_names_addresses_identities_and_members_are_refused() {
    let group = Group::found(1, Mode::Federated);
    let new = || NewReplica::new(group.dir(1).root());
    assert_refused(new().name("two words").open_or_create(&notes()), "one word");
    for address in ["ada.example.org", "0.0.0.0:4100", "a@b:1"] {
        assert_refused(
            new().address(address, "127.0.0.1:0".parse().unwrap()).open_or_create(&notes()),
            "HOST:PORT",
        );
    }
    assert!(!group.dir(1).root().exists());
    let other_key = NewReplica::new(group.dir(0).root()).link_key(peer_key(9));
    assert_refused(other_key.open_or_create(&notes()), "never overwritten");

    let own = &group.identities[0];
    let line = own.to_string();
    for end in 0..line.len() {
        assert_refused(line[..end].parse::<PublicIdentity>(), "not a replica's public identity");
    }
    assert_eq!(serde_json::from_str::<PublicIdentity>(&serde_json::to_string(own).unwrap()).unwrap(), *own);
    assert_refused(NewCluster::new(&group.identities).found(&notes()), "4");
    assert_refused(NewCluster::new(&[own.clone(), own.clone()]).mode(Mode::Federated).found(&notes()), "key");
    assert_refused(NewCluster::new(&[]).mode(Mode::Federated).found(&notes()), "committee");
}

// H29
#[test]
fn a_replica_joins_only_one_cluster_and_only_with_the_expected_mode_and_members() {
    let group = Group::found(3, Mode::Federated);
    let newcomer = group.dir(3);
    group.create(3).unwrap();
    assert_refused(
        setup::join(&newcomer, &group.committee, group.mode, group.members().into_iter().take(2)),
        "member 2",
    );
    assert_refused(group.committee.to_string()[..200].parse::<Invitation>(), "committee file");
    assert_refused(setup::join(&newcomer, &group.committee, Mode::Byzantine, group.members()), "mode");
    let mut demo = CommitteeFile::parse(&group.committee.to_string()).unwrap();
    demo.committee.demo = true;
    assert_refused(
        setup::join(&newcomer, &demo.to_toml().parse().unwrap(), group.mode, group.members()),
        "demo",
    );
    // A founder must not be able to give different parts of the group different clusters.
    let part = [group.create(3).unwrap(), group.identities[0].clone()];
    let split = NewCluster::new(&part).mode(group.mode).found(&notes()).unwrap();
    let refused = setup::join(&newcomer, &split, group.mode, group.members());
    assert!(matches!(refused, Err(SetupError::Refused(Refusal::MissingMember(_), _))), "{refused:?}");
    assert_eq!(setup::invitation(&newcomer).unwrap(), None);

    let second = NewCluster::new(&group.identities).mode(Mode::Federated).found(&notes()).unwrap();
    assert_refused(setup::join(&group.dir(0), &second, group.mode, group.members()), "another cluster");
    assert_eq!(setup::invitation(&group.dir(0)).unwrap(), Some(group.committee));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_key_that_is_reused_with_an_empty_directory_cannot_vote() {
    let group = Group::found(4, Mode::Byzantine);
    let dir = group.dir(3);
    fs::remove_dir_all(dir.root()).unwrap();
    assert_ne!(group.create(3).unwrap().member().consensus_key, group.members()[3].consensus_key);
    assert_refused(setup::join(&dir, &group.committee, group.mode, group.members()), "restore a backup");
    // Nor does it help to install the committee file by hand.
    fs::write(dir.committee(), group.committee.to_string()).unwrap();
    let node =
        Node::open(dir, notes()).unwrap().transport(group.network.for_replica(peer_key(3).public_key()));
    let refused = node.start().await.map(drop);
    assert!(matches!(refused, Err(outvote::NodeError::NotAMember { .. })), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_fifth_peer_joins_a_running_cluster() {
    let group = Group::found(4, Mode::Byzantine);
    let mut nodes = group.start_all().await;
    write(&nodes[0], "early").await;
    let newcomer = group.create(4).unwrap();
    let committee = setup::invitation(&group.dir(0)).unwrap().unwrap();
    setup::join(&group.dir(4), &committee, group.mode, group.members()).unwrap();
    nodes.push(group.start(4).await);
    assert_eq!(next(&mut Feed::new(nodes[4].handle(), Cursor::START)).await, Err(FeedError::NotAMember));
    let request =
        MembershipChangeRequest { come: vec![newcomer.learner()], ..MembershipChangeRequest::default() };
    let change = nodes[0].handle().propose_change(request).unwrap();
    for node in &nodes[1..3] {
        until("the change is known", || node.handle().approve_change(change).is_ok()).await;
    }
    until_voting(nodes[4].handle()).await;
    // Five replicas need four votes, which now include the newcomer's.
    nodes.remove(3).stop().await;
    write(&nodes[3], "late").await;
    let mut feed = Feed::new(nodes[3].handle(), Cursor::START);
    assert_eq!(load(&mut feed).await.first().unwrap(), "early");

    // The founders' file does not replace the later one.
    setup::join(&group.dir(0), &group.committee, group.mode, group.members()).unwrap();
    let latest = setup::invitation(&group.dir(0)).unwrap().unwrap();
    assert_eq!(CommitteeFile::parse(&latest.to_string()).unwrap().committee.members[4], newcomer.member());
    stop(nodes).await;
}

// H33
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_peer_that_has_lost_its_disk_votes_again_after_a_restore() {
    let group = Group::found(4, Mode::Byzantine);
    let mut nodes = group.start_all().await;
    write(&nodes[3], "saved").await;
    next(&mut Feed::new(nodes[3].handle(), Cursor::START)).await.unwrap();
    assert!(group.back_up(3).await > 0);
    assert!(group.restore(3).run(notes()).is_err(), "the replica is running");
    nodes.pop().unwrap().stop().await;
    fs::remove_dir_all(group.dir(3).root()).unwrap();
    write(&nodes[0], "missed").await;

    let restored = group.restore(3).link_key(peer_key(33)).run(notes()).unwrap();
    assert_eq!((restored.name(), restored.member().link_key), ("peer-3", peer_key(33).public_key()));
    nodes.push(group.start(3).await);
    until_voting(nodes[3].handle()).await;
    assert_eq!(nodes[3].handle().committee().committee.members[3], restored.member());
    nodes.remove(1).stop().await;
    write(&nodes[2], "again").await;
    let mut feed = Feed::new(nodes[2].handle(), Cursor::START);
    assert_eq!(load(&mut feed).await[..2], ["saved", "missed"]);
    stop(nodes).await;
}

// H33
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_changes_only_a_directory_that_needs_it_and_can_be_repeated() {
    let group = Group::found(4, Mode::Byzantine);
    group.start(3).await.stop().await;
    assert_eq!(group.back_up(3).await, 0);
    assert_refused(group.restore(3).run(notes()), "still has its data");
    assert_refused(group.restore(2).run(notes()), "other keys");
    assert_refused(Restore::new(&group.dir(7)).run(notes()), "no replica");
    assert_refused(group.restore(7).run(crate::support::Counter::default()), "another application");
    assert_refused(group.restore(7).link_key(peer_key(3)).run(notes()), "Pass a new key");
    assert_refused(setup::back_up(&group.dir(7), group.dir(8).root(), notes()), "no replica");
    assert!(!group.dir(7).root().exists());

    // A replica that has only lost its data needs no backup.
    fs::remove_dir_all(group.dir(2).root().join("data")).unwrap();
    let restore = || Restore::new(&group.dir(2)).link_key(peer_key(22)).run(notes()).unwrap();
    let restored = restore();
    assert_ne!(restored.member().consensus_key, group.members()[2].consensus_key);
    assert_eq!(restore(), restored);

    let key = group.root.path().join("backup/generation-1/keys/consensus.key");
    fs::remove_file(key).unwrap();
    let damaged = group.restore(7).run(notes());
    assert!(
        matches!(&damaged, Err(SetupError::Backup(text)) if text.contains("consensus.key")),
        "{damaged:?}"
    );
    assert!(!group.dir(7).root().exists());
}
