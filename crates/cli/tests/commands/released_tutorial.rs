//! The released tutorial compiles unchanged, and opens the replica directories that it wrote.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]

#[rustfmt::skip]
#[path = "../../../../testing/released/86cc97e4/tutorial/src/lib.rs"]
pub(crate) mod library;
#[rustfmt::skip]
#[path = "../../../../testing/released/86cc97e4/tutorial/src/main.rs"]
mod program;
#[rustfmt::skip]
#[path = "../../../../testing/released/86cc97e4/tutorial/src/bin/first_steps.rs"]
mod first_steps;
#[rustfmt::skip]
#[path = "../../../../testing/released/86cc97e4/tutorial/liar.rs"]
mod liar;

use crate::released::{fourth_release, unpacked};
use crate::released_members::start_on_free_ports;
use library::{Chat, Command};
use outvote::keys::{KeyFile, KeyRole};
use outvote::prelude::*;
use std::sync::Arc;

#[tokio::test(flavor = "multi_thread")]
async fn the_released_tutorial_reads_and_extends_its_stored_tables() {
    let stage = unpacked(&fourth_release(), "typed");
    let (committee, nodes) = start_on_free_ports(&stage.path("demo/net"), || Chat.into_application()).await;
    let key = KeyFile::load_or_create(stage.path("demo/ada.key"), KeyRole::Client).unwrap();
    let ada = Client::builder(committee).identity(Arc::new(key)).connect().await.unwrap().typed::<Chat>();

    ada.execute(Command::Send { room: "lobby".into(), text: "after the upgrade".into() }).await.unwrap();
    let lobby = ada.query("lobby".into()).await.unwrap();
    assert_eq!(
        lobby.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["[lobby 1] ada: typed and stored", "[lobby 2] ada: after the upgrade"]
    );
    for node in nodes {
        node.stop().await;
    }
}
