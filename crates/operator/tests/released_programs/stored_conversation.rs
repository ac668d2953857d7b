//! Opens the replica directories in a release's `typed.tgz` with the tutorial of that release,
//! which the test program provides under the name `my_chat`.

use my_chat::chat::{Chat, Command, Message};
use outvote::prelude::*;
use outvote::{KeyPair, Listeners, Node, NodeDir};
use std::net::SocketAddr;
use std::sync::Arc;

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/released");

/// Adds a message to the stored conversation, and checks that the conversation has both messages.
pub(crate) async fn read_and_extend(release: &str) {
    let archive = format!("{RELEASED}/{release}/typed.tgz");
    let directory = tempfile::tempdir().unwrap();
    let unpacking = std::process::Command::new("tar").args(["xf", &archive]).current_dir(&directory).status();
    assert!(unpacking.unwrap().success());
    let homes = [0, 1, 2, 3].map(|id| NodeDir::new(directory.path().join(format!("typed/net/replica-{id}"))));

    // The stored ports may be in use here.
    let any_port = SocketAddr::from(([127, 0, 0, 1], 0));
    let sockets = [(); 4].map(|()| outvote_transport::bind(any_port).unwrap());
    let mut committee = homes[0].load_committee().unwrap();
    committee.addresses = sockets.iter().map(|socket| socket.local_addr().unwrap().to_string()).collect();
    committee.http.fill(String::new());
    let mut nodes = Vec::new();
    for (home, links) in homes.into_iter().zip(sockets) {
        home.install(&committee).unwrap();
        let http = tokio::net::TcpListener::bind(any_port).await.unwrap();
        let node = Node::open(home, Chat.into_application()).unwrap();
        nodes.push(node.listeners(Listeners { links, http }).start().await.unwrap());
    }

    // The archive's `read.js` gave Ben this key.
    let key = Arc::new(KeyPair::from_seed([2; 32]));
    let ben = Client::builder(committee).identity(key).connect().await.unwrap().typed::<Chat>();
    ben.execute(Command::Send { to: "ada".into(), text: "after the upgrade".into(), seconds: 3600 })
        .await
        .unwrap();
    let expected = [("ben", "after the upgrade"), ("ada", "typed and stored")]
        .map(|(sender, text)| Message { sender: sender.into(), text: text.into() });
    assert_eq!(ben.query("ada".into()).await.unwrap(), expected);
    for node in nodes {
        node.stop().await;
    }
}
