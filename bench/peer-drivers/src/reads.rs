//! Measures etcd's reads, with and without concurrent writes to other keys.

use crate::etcd::Member;
use crate::load::{Load, Measured, drive};
use crate::target::{Kind, leader};
use serde::Serialize;
use std::sync::Arc;

/// The number of keys to read, which is the same as in `outvote bench --readers`.
const KEYS: u64 = 4096;
/// The size of an Outvote key-value operation without its value. It is subtracted so that both
/// systems store values of the same size.
const OPERATION_OVERHEAD_BYTES: usize = 17;
/// The maximum number of puts that etcd accepts in one transaction.
const PUTS_MAX: u64 = 128;

/// The parameters of the readers.
#[derive(Clone, Copy, Debug)]
pub struct Readers {
    /// The number of readers, each with one read in flight.
    pub count: usize,
    /// The number of shared connections, spread evenly across the members.
    pub connections: usize,
    /// Whether reads are local to a member instead of linearizable.
    pub serializable: bool,
}

/// The results of a read load.
#[derive(Clone, Debug, Serialize)]
pub struct Read {
    /// The results for the reads.
    #[serde(flatten)]
    pub reads: Measured,
    /// The writes committed per second during the measurement.
    pub writes_per_s: f64,
}

fn key(number: u64) -> Vec<u8> {
    (number % KEYS).to_be_bytes().into()
}

/// Writes the keys, unless an earlier load has.
async fn fill(leader: &Member, value: &[u8]) -> Result<(), String> {
    if leader.get(key(KEYS - 1), false).await?.as_deref() == Some(value) {
        return Ok(());
    }
    for first in (0..KEYS).step_by(PUTS_MAX as usize) {
        leader.put_all((first..first + PUTS_MAX).map(|number| (key(number), value.into())).collect()).await?;
    }
    Ok(())
}

/// Writes the keys, then reads them while the clients of `load` write. Reads go to the members in
/// turn, as in etcd's own client. Writes go to the leader.
///
/// # Errors
/// Fails if the cluster cannot serve the load.
pub async fn read(addresses: &[String], readers: Readers, load: &Load) -> Result<Read, String> {
    let leader = Member::new(&addresses[leader(Kind::Etcd, addresses).await?])?;
    let value: Arc<[u8]> = vec![b'v'; load.payload.bytes().saturating_sub(OPERATION_OVERHEAD_BYTES)].into();
    fill(&leader, &value).await?;
    let connections = readers.connections.min(readers.count).max(1).next_multiple_of(addresses.len());
    let members = addresses.iter().cycle().take(connections).map(|address| Member::new(address));
    let members: Arc<[Member]> = members.collect::<Result<_, _>>()?;
    for member in members.iter() {
        // After a linearizable read this member has all keys.
        member.get(key(0), false).await?;
    }
    let get = move |client: usize, number: u64| {
        let members = members.clone();
        let value = value.clone();
        // Each client cycles through all keys from its own offset.
        let key = key(client as u64 * 7919 + number * 613);
        async move {
            let member = &members[(client + number as usize) % members.len()];
            match member.get(key, readers.serializable).await? {
                Some(found) if found == *value => Ok(()),
                _ => Err("a read does not find what was written".to_owned()),
            }
        }
    };
    let payload = load.payload.clone();
    let put = move |client, number| {
        let leader = leader.clone();
        let (key, value) = payload.operation(client, number);
        async move { leader.put(key, value).await }
    };
    let writes = async {
        if load.clients == 0 { Ok(0.0) } else { drive(load, put).await.map(|writes| writes.ops_per_s) }
    };
    let reading = Load { clients: readers.count, ..load.clone() };
    let (reads, writes_per_s) = tokio::try_join!(drive(&reading, get), writes)?;
    Ok(Read { reads: reads.served()?, writes_per_s })
}
