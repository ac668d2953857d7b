//! One user's messenger.

use super::{history::History, rules::Chat};
use crate::network::{self, Key, Stream};
use crate::{Result, Screen, spawn};
use iroh::Endpoint;
use iroh::protocol::Router;
use outvote::peer::{self, Event, Peer};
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
    pub(super) peer: Peer<Chat>,
}

impl Messenger {
    pub(super) async fn start(directory: &Path, endpoint: Endpoint, screen: Screen) -> Result<Self> {
        let friends = screen.friends();
        let history = History::open(directory)?;
        let (listener, notices) = network::listen(&friends);
        let router = Router::builder(endpoint.clone()).accept(network::PROTOCOL, listener);
        let (listener, streams) = network::listen(&friends);
        let key = outvote::KeyPair::from_seed(endpoint.secret_key().to_bytes());
        let transport = peer::transport(move |to| network::connect(endpoint.clone(), to, b"votes"), streams);
        let peer = Peer::open(directory.join("outvote"), Chat, key, transport).await?;
        spawn(receive(notices, screen.clone()));
        let reader = peer.clone();
        crate::spawn_blocking(move || follow(&reader, &screen, history));
        Ok(Self { friends, router: router.accept(b"votes", listener).spawn(), peer })
    }

    pub(super) async fn start_typing(&self) -> Result<()> {
        network::broadcast(self.router.endpoint(), &self.friends, &Notice::Typing).await
    }

    /// Writes, edits or deletes this user's message of that time.
    pub(super) async fn write(&self, time: i64, text: Option<String>) -> Result<()> {
        Ok(self.peer.send(vec![(time, text)]).await?)
    }

    pub(super) async fn stop(self) -> Result<()> {
        self.peer.stop().await;
        Ok(self.router.shutdown().await?)
    }
}

fn follow(peer: &Peer<Chat>, screen: &Screen, mut history: History) -> Result<()> {
    let mut events = peer.events(history.cursor()?);
    while let Some(event) = events.blocking_next() {
        match event {
            Event::Data { rows, cursor } => history.apply(rows, cursor)?,
            Event::Health(health) => screen.show(health.describe(|who| screen.name(&who.0))),
            Event::Liar { who, .. } => screen.show(format!("{} has lied", screen.name(&who.0))),
            Event::Proposal(change) => screen.show(format!("proposed: {change:?}")),
            Event::Failed(error) => return Err(error.into()),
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
