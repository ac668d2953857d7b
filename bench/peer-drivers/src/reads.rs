//! Measures etcd's reads, with and without concurrent writes to other keys.

use crate::etcd::Member;
use crate::load::{Load, Measured, drive};
use crate::target::{Kind, leader};
use serde::Serialize;
use std::sync::Arc;

/// Keys that are read: as many as in `outvote bench --readers`.
const KEYS: u64 = 4096;
/// What an operation of Outvote's store has besides its value, so that values are of one size.
const OPERATION_OVERHEAD_BYTES: usize = 17;
/// Puts that etcd takes in one transaction.
const PUTS_MAX: u64 = 128;

/// Who reads, and how.
#[derive(Clone, Copy, Debug)]
pub struct Readers {
    /// Each has one read in flight.
    pub count: usize,
    /// Connections that they share; each member gets as many as the others.
    pub connections: usize,
    /// Whether they take what a member has, and not the latest.
    pub serializable: bool,
}

/// What was measured.
#[derive(Clone, Debug, Serialize)]
pub struct Read {
    /// Of the reads.
    #[serde(flatten)]
    pub reads: Measured,
    /// What the writers committed meanwhile, a second.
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

/// Writes the keys, and reads them while the clients of `load` write. Each read goes to the next
/// member, as etcd's own client does it; writes go to the leader.
///
/// # Errors
/// When the cluster fails it, or does not find what was written.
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
        let (members, value) = (members.clone(), value.clone());
        // Each client goes through all keys, from a place of its own.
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
        let (leader, (key, value)) = (leader.clone(), payload.operation(client, number));
        async move { leader.put(key, value).await }
    };
    let writes = async {
        if load.clients == 0 { Ok(0.0) } else { drive(load, put).await.map(|writes| writes.ops_per_s) }
    };
    let reading = Load { clients: readers.count, ..load.clone() };
    let (reads, writes_per_s) = tokio::try_join!(drive(&reading, get), writes)?;
    Ok(Read { reads: reads.served()?, writes_per_s })
}
