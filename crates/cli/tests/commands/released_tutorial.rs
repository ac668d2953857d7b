//! The tutorial of 86cc97e4, ported to today's library, opens the replica directories that it
//! wrote. The tests of `examples/tutorial` open those of later tutorials.

mod chat;

use crate::released::{fourth_release, unpacked};
use crate::released_members::start_on_free_ports;
use chat::{Chat, Command};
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
    let lobby = ada.query_latest("lobby".into()).await.unwrap();
    assert_eq!(
        lobby.iter().map(ToString::to_string).collect::<Vec<_>>(),
        ["[lobby 1] ada: typed and stored", "[lobby 2] ada: after the upgrade"]
    );
    for node in nodes {
        node.stop().await;
    }
}
