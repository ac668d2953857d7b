//! One user's messenger.

use super::history::History;
use crate::network::{self, Inbox};
use crate::{Result, spawn};
use iroh::protocol::Router;
use iroh::{Endpoint, EndpointId, SecretKey};
use serde::{Deserialize, Serialize};
use std::path::Path;
use tokio::sync::{mpsc, watch};

/// The public card that friends exchange, for example as a QR code.
pub(super) struct Contact {
    id: EndpointId,
}

impl Contact {
    pub(super) fn create(directory: &Path, key: &SecretKey) -> Result<Self> {
        std::fs::create_dir_all(directory)?;
        Ok(Self { id: key.public() })
    }
}

/// The invitation that a group's founder sends to its members.
pub(super) struct Group {
    members: Vec<EndpointId>,
}

impl Group {
    pub(super) fn found(contacts: &[Contact]) -> Result<Self> {
        let members = contacts.iter().map(|contact| contact.id).collect();
        Ok(Self { members })
    }
}

#[derive(Debug, Serialize, Deserialize)]
enum Notice {
    Typing,
    Message(String),
}

pub(super) struct Messenger {
    /// The friend who most recently began to type.
    pub(super) typing: watch::Receiver<Option<EndpointId>>,
    friends: Vec<EndpointId>,
    router: Router,
    directory: std::path::PathBuf,
}

impl Messenger {
    pub(super) async fn start(
        directory: &Path,
        endpoint: Endpoint,
        contacts: &[Contact],
        group: &Group,
    ) -> Result<Self> {
        let known = contacts.iter().map(|contact| contact.id);
        let friends: Vec<_> = known.filter(|id| group.members.contains(id)).collect();
        let history = History::open(directory)?;
        let (inbox, notices) = Inbox::new(&friends);
        let (show_typing, typing) = watch::channel(None);
        let router = Router::builder(endpoint).accept(network::PROTOCOL, inbox);
        spawn(receive(notices, show_typing, history));
        Ok(Self { typing, friends, router: router.spawn(), directory: directory.into() })
    }

    pub(super) async fn start_typing(&self) -> Result<()> {
        network::broadcast(self.router.endpoint(), &self.friends, &Notice::Typing).await
    }

    pub(super) async fn send(&self, text: &str) -> Result<()> {
        let endpoint = self.router.endpoint();
        History::open(&self.directory)?.add(vec![(*endpoint.id().as_bytes(), text.into())])?;
        network::broadcast(endpoint, &self.friends, &Notice::Message(text.into())).await
    }

    pub(super) async fn stop(self) -> Result<()> {
        Ok(self.router.shutdown().await?)
    }
}

async fn receive(
    mut notices: mpsc::Receiver<(EndpointId, Notice)>,
    typing: watch::Sender<Option<EndpointId>>,
    mut history: History,
) -> Result<()> {
    while let Some((friend, notice)) = notices.recv().await {
        match notice {
            Notice::Typing => typing.send(Some(friend))?,
            Notice::Message(text) => history.add(vec![(*friend.as_bytes(), text)])?,
        }
    }
    Ok(())
}
