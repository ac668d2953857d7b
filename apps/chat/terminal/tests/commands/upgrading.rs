//! A chat whose rules version is behind, because only two of its replicas approve a newer one.

use crate::PROGRAM;
use outvote::client::untyped::Outcome;
use outvote::committee::ReplicaId;
use outvote::{AppRoutes, Client, Cluster, NodeHandle};
use outvote_chat::{Access, Chat, ChatOperation, Content, NEWEST_RULES, routes};
use outvote_chat_client::session::{ChatSession, Frontend};
use outvote_chat_client::{ErrorKind, Notice};
use outvote_operator::unstable::commands::HomeDir;
use outvote_testkit::Stage;
use std::pin::Pin;
use std::sync::Arc;
use tokio::sync::Notify;
use tokio::task::block_in_place;

/// A user who stops waiting for a write when told that the chat is upgrading.
#[derive(Default)]
struct Impatient(Arc<Notify>);

impl Frontend for Impatient {
    fn notice(&self, notice: &Notice) {
        if *notice == Notice::Upgrading {
            self.0.notify_one();
        }
    }

    fn write_deadline(&self) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        let told = Arc::clone(&self.0);
        Box::pin(async move { told.notified().await })
    }
}

/// Registers Ada and posts a message, as a client of the chat's own rules version did.
async fn write_under_old_rules(home: &HomeDir) {
    let (ada, _) = home.dir().identities().load_or_create("ada").unwrap();
    let client = Client::builder(home.committee().unwrap()).identity(ada.signer()).connect().await.unwrap();
    for operation in [
        ChatOperation::Register { name: "ada".into() },
        ChatOperation::CreateRoom { room: "garden".into(), access: Access::Public },
        ChatOperation::Post { room: "garden".into(), text: "before".into() },
    ] {
        let outcome = client.submit_bytes(operation.encode()).await.unwrap().outcome;
        assert!(matches!(outcome, Outcome::Committed(_)), "{outcome:?}");
    }
}

async fn writes_wait_for_the_upgrade_from(rules: u16) {
    // Without the chat's routes, replica 2 never approves the upgrade, as a liar might not.
    let routes_of =
        |handle: &NodeHandle| if handle.me() == ReplicaId(2) { AppRoutes::new() } else { routes(handle) };
    let builder = Cluster::of(4).initial_rules(rules).without(ReplicaId(3)).routes(routes_of);
    let mut cluster = builder.start(|| Chat).await.unwrap();
    let stage = Stage::new(PROGRAM);
    std::fs::create_dir(stage.path("ada")).unwrap();
    let home = HomeDir::new(stage.path("ada"));
    home.dir().install_committee(&cluster.committee().to_toml()).unwrap();
    write_under_old_rules(&home).await;
    let history = || block_in_place(|| stage.done(&["chat", "history", "garden", "--home", "ada"]));

    // Rules version 1 would reject the reply for good, and later ones would take it.
    let session = ChatSession::new(home.dir(), Some("ada".into()), Arc::new(Impatient::default()));
    let content = Content::Text { text: "meanwhile".into(), reply: Some(0), original_time: None };
    let reply = session.compose("garden".into(), &content).await.unwrap();
    let new_room = ChatOperation::CreateRoom { room: "shed".into(), access: Access::Public };
    for operation in [new_room, reply] {
        let error = session.send(&operation).await.err().expect("the write waits");
        assert_eq!(error.kind(), ErrorKind::Pending, "{error}");
        assert!(error.to_string().contains("this chat is upgrading"), "{error}");
    }
    let read = history();
    assert!(read.out.contains("before") && !read.out.contains("meanwhile"), "{read:?}");
    assert!(read.err.contains("this chat is upgrading"), "{read:?}");
    let error = session.require_newest_rules().await.unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Unsupported, "{error}");

    cluster.start_replica(ReplicaId(3)).await.unwrap();
    session.send_queued().await.unwrap();
    assert_eq!(history().out.matches("meanwhile").count(), 1);
    let rooms = session.reader().await.unwrap().visible_rooms().await.unwrap();
    assert!(rooms.iter().any(|view| view.room == "shed"), "{rooms:?}");
}

// G2
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn an_upgrading_chat_can_be_read_and_gets_the_queued_writes_once_a_quorum_approves() {
    for rules in [1, NEWEST_RULES - 1] {
        Box::pin(writes_wait_for_the_upgrade_from(rules)).await;
    }
}
