//! Ports of replicas in this process.

use outvote_node::Listeners;
use std::net::SocketAddr;
use tokio::net::TcpSocket;

/// Connections that may wait to be taken.
const BACKLOG: u32 = 1024;

/// The ports of a replica, for as long as the cluster lasts. They are bound here and nobody listens
/// on these sockets: while the replica does not run, also where it stopped by itself, connections
/// are refused, as they should be, and the system gives the ports to nobody else.
pub(crate) struct Ports {
    pub(crate) links: SocketAddr,
    pub(crate) http: SocketAddr,
    held: Option<(TcpSocket, TcpSocket)>,
}

impl Ports {
    /// Two that are free.
    pub(crate) fn take() -> Result<Self, std::io::Error> {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        Self::at(any, any)
    }

    /// These two, where port 0 is any that is free.
    pub(crate) fn at(links: SocketAddr, http: SocketAddr) -> Result<Self, std::io::Error> {
        let (links, http) = both(links, http)?;
        Ok(Self { links: links.local_addr()?, http: http.local_addr()?, held: Some((links, http)) })
    }

    /// Holds them again where that ended, as far as that can be done.
    pub(crate) fn hold(&mut self) {
        if self.held.is_none() {
            self.held = both(self.links, self.http).ok();
        }
    }

    /// Listens on both, beside the sockets that hold them, or on these where the system lets no two
    /// share a port.
    pub(crate) fn listen(&mut self) -> Result<Listeners, std::io::Error> {
        let (links, http) = match (both(self.links, self.http), self.held.take()) {
            (Ok(beside), held) => {
                self.held = held;
                beside
            }
            (Err(_), Some(held)) => held,
            (Err(error), None) => return Err(error),
        };
        Ok(Listeners { links: links.listen(BACKLOG)?.into_std()?, http: http.listen(BACKLOG)? })
    }
}

fn both(links: SocketAddr, http: SocketAddr) -> Result<(TcpSocket, TcpSocket), std::io::Error> {
    Ok((bound(links)?, bound(http)?))
}

pub(crate) fn bound(address: SocketAddr) -> Result<TcpSocket, std::io::Error> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Neither connections that have just ended nor a socket that only holds the port keep it from
    // being used.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}
