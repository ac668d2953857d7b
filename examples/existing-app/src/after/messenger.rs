//! One user's messenger.

use super::history::History;
use super::rules::{Chat, copy_messages};
use super::transport::{self, IrohTransport};
use crate::network::{self, Inbox};
use crate::{Result, spawn};
use iroh::protocol::Router;
use iroh::{Endpoint, EndpointId, SecretKey};
use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
use outvote::{KeyPair, Mode, Node, NodeDir, RunningNode, prelude::*, replica::Feed};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};

/// The public card that friends exchange, for example as a QR code.
pub(super) struct Contact {
    id: EndpointId,
    replica: PublicIdentity,
}

impl Contact {
    pub(super) fn create(directory: &Path, key: &SecretKey) -> Result<Self> {
        std::fs::create_dir_all(directory)?;
        let replica = NewReplica::new(directory.join("replica")).link_key(KeyPair::from_seed(key.to_bytes()));
        Ok(Self { id: key.public(), replica: replica.open_or_create(&Chat.into_application())? })
    }
}

/// The invitation that a group's founder sends to its members.
pub(super) struct Group {
    members: Vec<EndpointId>,
    committee: String,
}

impl Group {
    pub(super) fn found(contacts: &[Contact]) -> Result<Self> {
        let members = contacts.iter().map(|contact| contact.id).collect();
        let replicas: Vec<_> = contacts.iter().map(|contact| contact.replica.clone()).collect();
        Ok(Self { members, committee: NewCluster::new(&replicas).found(&Chat.into_application())? })
    }
}

#[derive(Debug, Serialize, Deserialize)]
enum Notice {
    Typing,
}

pub(super) struct Messenger {
    /// The friend who most recently began to type.
    pub(super) typing: watch::Receiver<Option<EndpointId>>,
    friends: Vec<EndpointId>,
    router: Router,
    node: RunningNode,
    client: TypedClient<Chat>,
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
        let key = KeyPair::from_seed(endpoint.secret_key().to_bytes());
        let (transport, streams) = IrohTransport::new(&endpoint, &friends);
        let router = Router::builder(endpoint).accept(network::PROTOCOL, inbox);
        let router = router.accept(transport::PROTOCOL, streams);
        let replica = NodeDir::new(directory.join("replica"));
        let members = contacts.iter().filter(|contact| friends.contains(&contact.id));
        let trusted = members.map(|contact| contact.replica.member());
        setup::join(&replica, &group.committee, Mode::Byzantine, trusted)?;
        let node = Node::open(replica, Chat.into_application())?.transport(transport).start().await?;
        let client = node.handle().client_builder().identity(Arc::new(key)).connect_lazy()?.typed();
        spawn(copy_messages(Feed::new(node.handle(), history.cursor()?), history));
        spawn(receive(notices, show_typing));
        Ok(Self { typing, friends, router: router.spawn(), node, client })
    }

    pub(super) async fn start_typing(&self) -> Result<()> {
        network::broadcast(self.router.endpoint(), &self.friends, &Notice::Typing).await
    }

    pub(super) async fn send(&self, text: &str) -> Result<()> {
        Ok(self.client.execute(text.into()).await?)
    }

    pub(super) async fn stop(self) -> Result<()> {
        self.node.stop().await;
        Ok(self.router.shutdown().await?)
    }
}

async fn receive(
    mut notices: mpsc::Receiver<(EndpointId, Notice)>,
    typing: watch::Sender<Option<EndpointId>>,
) -> Result<()> {
    while let Some((friend, notice)) = notices.recv().await {
        match notice {
            Notice::Typing => typing.send(Some(friend))?,
        }
    }
    Ok(())
}
