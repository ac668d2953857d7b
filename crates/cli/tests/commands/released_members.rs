//! Tests that a cluster with the data of an earlier release starts, and can then change its
//! membership.

use crate::released::{archive, releases, unpacked};
use outvote::committee::{Member, ReplicaId};
use outvote::membership::{Learner, MembershipChangeRequest};
use outvote::replica::Listeners;
use outvote::{Application, CommitteeFile, Node, NodeDir, RunningNode};
use outvote_chat::Chat;
use outvote_testkit::until_async;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(120);

async fn listeners() -> Listeners {
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    Listeners {
        links: outvote_transport::bind(any).unwrap(),
        http: tokio::net::TcpListener::bind(any).await.unwrap(),
    }
}

async fn start(home: &NodeDir, listeners: Listeners, application: impl Application) -> RunningNode {
    Node::open(home.clone(), application).unwrap().listeners(listeners).start().await.unwrap()
}

/// Starts the replicas whose directories are in `folder`, at new addresses.
pub(crate) async fn start_on_free_ports<A: Application>(
    folder: &Path,
    application: impl Fn() -> A,
) -> (CommitteeFile, Vec<RunningNode>) {
    let home = |name: String| NodeDir::new(folder.join(name));
    let mut file = home("replica-0".into()).load_committee().unwrap();
    let mut sockets = Vec::new();
    for address in &mut file.addresses {
        sockets.push(listeners().await);
        *address = sockets.last().unwrap().links.local_addr().unwrap().to_string();
    }
    // Other processes may use the HTTP ports here.
    file.http.fill(String::new());
    let mut nodes = Vec::new();
    for (place, listeners) in sockets.into_iter().enumerate() {
        let home = home(format!("replica-{place}"));
        home.install(&file).unwrap();
        nodes.push(start(&home, listeners, application()).await);
    }
    (file, nodes)
}

/// A new machine takes the place of the first one.
async fn replace_one(folder: &Path) {
    let (file, mut nodes) = start_on_free_ports(folder, || Chat).await;
    let listeners = listeners().await;
    let links = listeners.links.local_addr().unwrap();
    let http = listeners.http.local_addr().unwrap();
    let (new, keys) = NodeDir::init(folder.join("new"), links, http).unwrap();
    new.install(&file).unwrap();
    let member = Member { consensus_key: keys.consensus.public_key(), link_key: keys.link.public_key() };
    let come = vec![Learner { member, address: links.to_string(), http: String::new(), name: "dee".into() }];
    let stored = *nodes[1].handle().last_executed().borrow();
    nodes.push(start(&new, listeners, Chat).await);
    let id = nodes[1]
        .handle()
        .propose_change(MembershipChangeRequest { mode: None, leave: vec![ReplicaId(0)], come })
        .unwrap();
    for node in &nodes[2..=file.committee.quorum().unwrap().quorum()] {
        until_async("the change is known", TIMEOUT, async || {
            node.handle().approve_change(id).is_ok().then_some(())
        })
        .await;
    }
    // A stable checkpoint of the next committee shows that a quorum has one state.
    let has_state = |node: &RunningNode| {
        let report = node.handle().report();
        let own = report.replicas.get(usize::from(report.me));
        report.epoch == 1 && own.is_some_and(|own| own.stable_checkpoint > stored.0 && !own.repairing)
    };
    until_async("all have entered", TIMEOUT, async || nodes[1..].iter().all(has_state).then_some(())).await;
    assert_eq!(nodes[1].handle().machine_names()[0], "dee");
    for node in nodes {
        node.stop().await;
    }
}

/// The archives that hold a chat whose replicas can move to other ports.
const CHATS: [&str; 9] = [
    "demo",
    "federated",
    "browser",
    "browser-polls",
    "forgotten",
    "killed",
    "old-rules",
    "polls",
    "unconfirmed",
];

/// The new member has no data, and must reach the state of the stored replicas.
#[test]
#[ignore = "slow"]
fn a_released_cluster_replaces_a_member() {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    for release in releases() {
        for name in CHATS.into_iter().filter(|name| archive(&release, name).is_some()) {
            let stage = unpacked(&release, name);
            // A release's snapshot was saved from its demo, which only `outvote demo` still starts.
            for entry in std::fs::read_dir(stage.path("demo")).unwrap() {
                let marker = entry.unwrap().path().join(".outvote-saved");
                if marker.exists() {
                    std::fs::remove_file(marker).unwrap();
                }
            }
            // A membership change has signed a replica's address, so such a chat cannot move here.
            // In `released_private.rs`, a replica without data joins a chat of that kind.
            if stage.path("demo/replica-0/data/log").exists() {
                runtime.block_on(replace_one(&stage.path("demo")));
            }
        }
    }
}
