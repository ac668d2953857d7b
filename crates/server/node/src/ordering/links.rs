//! Connects the transport layer's peer connections to the core.

use super::{CoreEvent, CoreSender};
use crate::process::{Identity, NodeError};
use outvote_transport::{ClientConnection, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, Port};
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

/// The maximum number of accepted client connections that wait for the dispatcher.
const CLIENTS_WAITING_MAX: usize = 64;

/// The running peer connections, and the client connections that arrive on the same port.
pub(crate) struct StartedLinks {
    pub(crate) links: Links,
    pub(crate) clients: mpsc::Receiver<ClientConnection>,
}

/// Listens on `port`, connects to the other members, and forwards their events to the core, whose
/// thread serves the urgent connections. Allows `clients_max` client connections. If `core` is
/// `None`, only clients are accepted.
pub(crate) fn start_links(
    identity: &Identity,
    key: &LinkKey,
    clients_max: usize,
    port: &Port,
    core: Option<(CoreSender, Option<Handle>)>,
) -> Result<StartedLinks, NodeError> {
    let committee = &identity.committee.committee;
    let (core, urgent) = core.unzip();
    let members = committee.members.iter().zip(&identity.committee.addresses).filter(|_| core.is_some());
    let members: Vec<_> = members
        .map(|(member, address)| PeerAddress { link_key: member.link_key, address: address.clone() })
        .collect();
    // The other members also connect as clients, to poll this replica's status (`members`). Add
    // slots for them, so that they do not reduce the users' limit.
    let places = clients_max + committee.members.len() - 1;
    let limits = outvote_transport::Limits {
        clients_max: places,
        // No per-address limit applies, because a gateway, a benchmark or many users behind one
        // address are legitimate. Their connections are evicted when other clients need slots (B1).
        clients_per_ip_max: places,
        ..outvote_transport::Limits::default()
    };
    let links_config =
        LinksConfig { me: identity.me, cluster: committee.into(), members, limits, urgent: urgent.flatten() };
    let (client_sender, clients) = mpsc::channel(CLIENTS_WAITING_MAX);
    let sink = Arc::new(move |event| {
        let event = match event {
            LinkEvent::Up(peer) => CoreEvent::Link { peer, up: true },
            LinkEvent::Down(peer) => CoreEvent::Link { peer, up: false },
            LinkEvent::Duplicate(peer) => CoreEvent::Duplicate(peer),
            LinkEvent::Younger { shown_by, earlier_us } => CoreEvent::Younger { shown_by, earlier_us },
            LinkEvent::Frames { peer, frames, hold, .. } => CoreEvent::Frames { peer, frames, hold },
        };
        // Sending fails only if the node is stopping. Each connection's byte budget bounds the
        // core's queue.
        let _ = core.as_ref().map(|core| core.send(event));
    });
    let links = Links::start_at(links_config, key, port, sink, Some(client_sender))?;
    Ok(StartedLinks { links, clients })
}
