//! Uses the extension points for a client's directory and for commands, as an application would.

use crate::Owned;
use outvote::committee::ReplicaId;
use outvote::{Cluster, Digest};
use outvote_operator::unstable::commands::{ClusterStatus, Failure, HomeDir};
use outvote_operator::unstable::console;
use outvote_operator::unstable::links::{self, LinkRoutes, RelayOptions};
use outvote_sdk::unstable::directory::{ClientDir, ClusterLocator, Error, Sender, files, settled};
use std::path::Path;

async fn start() -> Cluster {
    Cluster::start(4, || Owned(b"ada".to_vec())).await.unwrap()
}

async fn join(path: &Path, locator: &ClusterLocator) -> Result<ClientDir, Error> {
    let dir = ClientDir::new(path);
    dir.install_committee(&dir.fetch_committee(locator).await?)?;
    Ok(dir)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_directory_keeps_its_identity_requests_and_files_for_the_next_run() {
    let folder = tempfile::tempdir().unwrap();
    let cluster = start().await;
    let locator = ClusterLocator::of(cluster.committee(), None);
    let dir = join(folder.path(), &locator).await.unwrap();
    assert!(!dir.is_behind(&locator).unwrap());
    let (ada, is_new) = dir.identities().load_or_create("ada").unwrap();
    assert!(is_new);
    files::replace(&ada.data_file(&locator.cluster, "notes"), b"milk").unwrap();
    let first = Sender::new(&dir, ada, None, |_| {}).unwrap();
    first.store_for_hand_over(b"left over".to_vec()).unwrap();
    let key = first.key();
    drop(first);

    let dir = ClientDir::new(folder.path());
    let ada = dir.identities().load(None).unwrap();
    assert_eq!(files::read(&ada.data_file(&locator.cluster, "notes"), 100).unwrap(), "milk");
    let second = Sender::new(&dir, ada, None, |_| {}).unwrap();
    assert_eq!(second.key(), key);
    assert_eq!(second.waiting().unwrap(), [b"left over"]);
    settled(second.submit(b"new".to_vec()).await.unwrap()).unwrap();
    assert!(second.waiting().unwrap().is_empty());
    assert_eq!(dir.attendance().await.unwrap().reached, 4);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_leads_a_guest_only_to_the_cluster_that_it_names() {
    let folder = tempfile::tempdir().unwrap();
    let mut cluster = start().await;
    let member = HomeDir::new(folder.path().join("member"));
    join(member.path(), &ClusterLocator::of(cluster.committee(), None)).await.unwrap();
    let own = cluster.committee().committee.members[2].consensus_key;
    let locator = links::locator(&member, Some(own)).unwrap();
    assert_eq!(locator.replicas[0], cluster.committee().addresses[2]);

    let guest = HomeDir::new(folder.path().join("guest"));
    let other = ClusterLocator { cluster: Digest([7; 32]), ..locator.clone() };
    let refused = Failure::from(join(guest.path(), &other).await.unwrap_err());
    assert!(refused.to_string().contains("serves a different cluster"), "{refused}");
    assert!(guest.committee().unwrap_err().is_usage());

    let relays = RelayOptions::default();
    let routes = LinkRoutes::new(&guest, &locator, &relays).unwrap();
    let dir = routes.dir().unwrap();
    dir.install_committee(&dir.fetch_committee(&locator).await.unwrap()).unwrap();
    routes.save().unwrap();
    assert!(!LinkRoutes::new(&guest, &locator, &relays).unwrap().has_news());

    cluster.stop_replica(ReplicaId(3)).await.unwrap();
    let client = guest.dir().connect(None).await.unwrap();
    let names = ["a", "b", "c", "d"].map(String::from);
    let status = ClusterStatus::fetch(&client, &names).await.unwrap();
    assert_eq!(status.cluster, locator.cluster.to_hex());
    assert_eq!(status.replicas[3].name, "d");
    assert!(!status.replicas[3].reachable);
    cluster.stop().await;
}

#[test]
fn an_application_adds_its_own_advice_to_a_failure_and_keeps_the_exit_code() {
    let folder = tempfile::tempdir().unwrap();
    let failure = Failure::from(ClientDir::new(folder.path()).identities().load(None).unwrap_err());
    assert_eq!(failure.to_string(), "there is no identity in this directory yet");
    let advised = failure.with_message("run `guestbook sign-up`");
    assert_eq!(advised.code(), 2);
    assert_eq!(advised.to_string(), "run `guestbook sign-up`");
}

#[test]
fn json_output_has_no_raw_control_characters() {
    assert_eq!(console::json(&"a\u{9b}2J").unwrap(), r#""a\u009b2J""#);
}
