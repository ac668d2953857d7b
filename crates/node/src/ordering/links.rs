//! Joins the transport's links to the core.

use super::{CoreEvent, CoreSender};
use crate::process::{Identity, NodeError};
use outvote_transport::{ClientConnection, LinkEvent, LinkKey, Links, LinksConfig, PeerAddress, Port};
use std::sync::Arc;
use tokio::runtime::Handle;
use tokio::sync::mpsc;

/// Clients that wait to be taken over at most.
const CLIENTS_WAITING_MAX: usize = 64;

/// The running links and the clients that come through the same listener.
pub(crate) struct StartedLinks {
    pub(crate) links: Links,
    pub(crate) clients: mpsc::Receiver<ClientConnection>,
}

/// Listens, dials the other members and feeds the core, whose thread serves the urgent links. So
/// many clients may be connected. Without a core there are clients alone.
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
    // The other members come as clients, too, to ask how this one is (`members`). They take no
    // place from people.
    let places = clients_max + committee.members.len() - 1;
    let limits = outvote_transport::Limits {
        clients_max: places,
        // A gateway, a bench or a crowd behind one address is an ordinary client here, which makes
        // room when others come (B1).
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
        // The core is gone only when the node stops. What waits for it is bounded by each
        // connection's budget.
        let _ = core.as_ref().map(|core| core.send(event));
    });
    let links = Links::start_at(links_config, key, port, sink, Some(client_sender))?;
    Ok(StartedLinks { links, clients })
}
