//! Replicas send their members' address records to every connected replica and client.
//!
//! Each list travels on a unidirectional stream, with one record per line. Members without a relay
//! add the addresses at which they see other endpoints, in the format of [`Peers`]. Those unsigned
//! lines lead to machines that have no record, such as joining machines. If enough members agree,
//! they also correct an outdated record.

use crate::connections::key_of;
use crate::peers::Peers;
use crate::record::Record;
use crate::shared::Shared;
use iroh::RelayMap;
use iroh::endpoint::Connection;
use std::sync::Arc;
use std::time::Duration;

/// Each connection carries at most one list per interval, in each direction.
const INTERVAL: Duration = Duration::from_secs(1);
/// Enough for the largest committee and all other connections. A longer list is ignored.
const LIST_BYTES_MAX: usize = 128 << 10;

/// Exchanges lists until the connection closes. `relays` is the map that the endpoint uses.
pub(crate) async fn exchange(shared: Arc<Shared>, connection: Connection, relays: RelayMap) {
    tokio::select! {
        _ = connection.closed() => {}
        _ = send(&shared, &connection, &relays), if shared.is_replica => {}
        () = receive(&shared, &connection) => {}
    }
}

/// Sends the list whenever it has changed. Returns if the connection fails.
async fn send(shared: &Shared, connection: &Connection, relays: &RelayMap) -> Option<()> {
    let mut sent = String::new();
    loop {
        let mut current = shared.book().records.to_text();
        if relays.is_empty() && shared.connections().is_member(&key_of(connection)) {
            current += &shared.connections().direct_addresses().to_text();
        }
        if current != sent {
            // Dropping the stream finishes it.
            connection.open_uni().await.ok()?.write_all(current.as_bytes()).await.ok()?;
            sent = current;
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn receive(shared: &Shared, connection: &Connection) {
    let mut is_first = true;
    while let Ok(mut stream) = connection.accept_uni().await {
        if let Ok(bytes) = stream.read_to_end(LIST_BYTES_MAX).await {
            let text = String::from_utf8_lossy(&bytes);
            let list = Peers::parse(&text);
            let records = Record::parse_all(&text).collect();
            shared.connections().set_introductions(connection, list, records);
            // A command exits as soon as it has its response, so its packets wait for this write.
            if shared.apply_records() && is_first && !shared.is_replica {
                shared.save_records();
            }
        }
        is_first = false;
        drop(stream);
        tokio::time::sleep(INTERVAL).await;
    }
}
