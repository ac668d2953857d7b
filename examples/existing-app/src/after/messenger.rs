//! One user's messenger.

use super::history::History;
use crate::network::{self, Key, Stream};
use crate::{Result, Screen, spawn};
use iroh::Endpoint;
use iroh::protocol::Router;
use outvote::peer::{self, Event, Events, Invitation, OwnRows, Peer, Write};
use outvote::{KeyPair, PublicKey};
use serde::{Deserialize, Serialize};
use std::path::Path;
use tokio::sync::mpsc;

#[derive(Debug, Serialize, Deserialize)]
enum Notice {
    Typing,
}

pub(super) struct Messenger {
    friends: Vec<Key>,
    router: Router,
    directory: std::path::PathBuf,
    pub(super) peer: Peer<OwnRows<i64, String>>,
}

impl Messenger {
    pub(super) async fn start(directory: &Path, endpoint: Endpoint, screen: Screen) -> Result<Self> {
        let friends = screen.friends();
        let history = History::open(directory)?;
        let (listener, notices) = network::listen(&friends);
        let router = Router::builder(endpoint.clone()).accept(network::PROTOCOL, listener);
        let (listener, streams) = network::listen(&friends);
        let key = KeyPair::from_seed(endpoint.secret_key().to_bytes());
        let transport = peer::transport(move |to| network::connect(endpoint.clone(), to, b"votes"), streams);
        let peer = Peer::open(directory.join("outvote"), OwnRows::new("messages"), key, transport).await?;
        let events = peer.events(history.cursor()?);
        spawn(receive(notices, screen.clone()));
        crate::spawn_blocking(move || follow(events, &screen, history));
        let router = router.accept(b"votes", listener).spawn();
        Ok(Self { friends, router, directory: directory.into(), peer })
    }

    pub(super) async fn join(&self, invitation: &Invitation) -> Result<()> {
        let old = tokio::task::block_in_place(|| History::open(&self.directory)?.messages())?;
        self.peer.join(invitation, self.friends.iter().copied().map(PublicKey)).await?;
        for ((time, _), text) in old.into_iter().filter(|((_, author), _)| *author == self.peer.key().0) {
            self.write(time, Some(text)).await?;
        }
        Ok(())
    }

    pub(super) async fn start_typing(&self) -> Result<()> {
        network::broadcast(self.router.endpoint(), &self.friends, &Notice::Typing).await
    }

    /// Writes, edits or deletes this user's message of that time.
    pub(super) async fn write(&self, time: i64, text: Option<String>) -> Result<()> {
        Ok(self.peer.send(Write::Rows(vec![(time, text)])).await?)
    }

    pub(super) async fn stop(self) -> Result<()> {
        self.peer.stop().await;
        Ok(self.router.shutdown().await?)
    }
}

fn follow(mut events: Events<(i64, PublicKey), String>, screen: &Screen, mut history: History) -> Result<()> {
    while let Some(event) = events.blocking_next() {
        match event {
            Event::Data { rows, cursor, replaces_all } => history.apply(rows, cursor, replaces_all)?,
            news => screen.show(news.describe(|who| screen.name(&who.0))),
        }
    }
    Ok(())
}

async fn receive(mut notices: mpsc::Receiver<(Key, Stream)>, screen: Screen) -> Result<()> {
    while let Some((friend, stream)) = notices.recv().await {
        match network::read_notice(stream).await? {
            Notice::Typing => screen.show(format!("{} is typing", screen.name(&friend))),
        }
    }
    Ok(())
}
