//! Members without a relay tell each other the addresses at which they see other endpoints.
//!
//! A join token leads only to the inviter. On a network that drops multicast, the other machines
//! have no other way to find each other. Each list travels on a unidirectional stream, in the
//! format of [`Peers`]. Only a member's list is used, and only as a hint for dialling.

use crate::connections::key_of;
use crate::peers::Peers;
use crate::shared::Shared;
use iroh::RelayMap;
use iroh::endpoint::Connection;
use std::sync::Arc;
use std::time::Duration;

/// Each connection carries at most one list per interval, in each direction.
const INTERVAL: Duration = Duration::from_secs(1);
/// Enough for the largest committee and all other connections. A longer list is ignored.
const LIST_BYTES_MAX: usize = 32 << 10;

/// Exchanges lists until the connection closes. `relays` is the map that the endpoint uses.
pub(crate) async fn exchange(shared: Arc<Shared>, connection: Connection, relays: RelayMap) {
    tokio::select! {
        _ = connection.closed() => {}
        _ = send(&shared, &connection, &relays) => {}
        () = receive(&shared, &connection) => {}
    }
}

/// Sends the list whenever it has changed. Returns if the connection fails.
async fn send(shared: &Shared, connection: &Connection, relays: &RelayMap) -> Option<()> {
    let mut sent = Peers::default();
    loop {
        if relays.is_empty() && shared.connections().is_member(&key_of(connection)) {
            // This includes non-members, because members must reach a new machine before it joins.
            let current = shared.connections().direct_addresses();
            if current != sent {
                // Dropping the stream finishes it.
                connection.open_uni().await.ok()?.write_all(current.to_text().as_bytes()).await.ok()?;
                sent = current;
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn receive(shared: &Shared, connection: &Connection) {
    while let Ok(mut stream) = connection.accept_uni().await {
        if let Ok(bytes) = stream.read_to_end(LIST_BYTES_MAX).await {
            let list = Peers::parse(&String::from_utf8_lossy(&bytes));
            shared.connections().set_introductions(connection, list);
        }
        drop(stream);
        tokio::time::sleep(INTERVAL).await;
    }
}
