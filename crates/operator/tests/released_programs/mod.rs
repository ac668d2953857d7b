//! The released programs that serve browsers compile unchanged, and the tutorial's chat opens the
//! replica directories that it wrote.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]

#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/lib.rs"]
pub(crate) mod library;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/main.rs"]
mod program;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/bin/first_steps.rs"]
mod first_steps;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/liar.rs"]
mod liar;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/programs/private_files.rs"]
mod private_files;

use library::chat::{Chat, Command, Message};
use outvote::prelude::*;
use outvote::{KeyPair, Listeners, Node, NodeDir};
use std::net::SocketAddr;
use std::sync::Arc;

const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../testing/released/6005dc19/typed.tgz");

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_released_tutorial_reads_and_extends_a_conversation_that_javascript_stored() {
    let directory = tempfile::tempdir().unwrap();
    let unpacking = std::process::Command::new("tar").args(["xf", ARCHIVE]).current_dir(&directory).status();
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
