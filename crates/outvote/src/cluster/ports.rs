//! Reserves TCP ports for in-process replicas.

use outvote_node::Listeners;
use std::net::SocketAddr;
use tokio::net::TcpSocket;

/// The listen backlog: the maximum number of connections that wait to be accepted.
const BACKLOG: u32 = 1024;

/// Reserves a replica's two ports for the lifetime of the cluster, using sockets that are bound but
/// do not listen. While the replica is stopped or has failed, connections are refused, and the
/// operating system does not assign the ports to another process.
pub(crate) struct Ports {
    pub(crate) links: SocketAddr,
    pub(crate) http: SocketAddr,
    held: Option<(TcpSocket, TcpSocket)>,
}

impl Ports {
    /// Reserves two free loopback ports.
    pub(crate) fn take() -> Result<Self, std::io::Error> {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        Self::at(any, any)
    }

    /// Reserves the given addresses. Port 0 selects any free port.
    pub(crate) fn at(links: SocketAddr, http: SocketAddr) -> Result<Self, std::io::Error> {
        let (links, http) = both(links, http)?;
        Ok(Self { links: links.local_addr()?, http: http.local_addr()?, held: Some((links, http)) })
    }

    /// Tries to reserve the ports again if the reservation was released.
    pub(crate) fn hold(&mut self) {
        if self.held.is_none() {
            self.held = both(self.links, self.http).ok();
        }
    }

    /// Listens on both ports with new sockets, keeping the reservation. If the operating system
    /// does not let two sockets share a port, listens on the reserving sockets instead.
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
    // Allow binding despite recently closed connections or a socket that only reserves the port.
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}
