//! DNS lookups. An unresponsive name server can block a lookup for half a minute, which must not
//! delay anything else.

use crate::admission::Admission;
use crate::key_address::{is_reserved, key_in_address};
use crate::links::PeerAddress;
use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs as _};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use tokio::sync::watch;

/// The result of a lookup, or `None` while it is running.
type LookupResult = Option<Result<Vec<SocketAddr>, Arc<io::Error>>>;

/// The running lookups of this process. Concurrent callers share one lookup per name.
static RUNNING_LOOKUPS: Mutex<BTreeMap<String, watch::Receiver<LookupResult>>> = Mutex::new(BTreeMap::new());

fn running_lookups() -> MutexGuard<'static, BTreeMap<String, watch::Receiver<LookupResult>>> {
    // Ignoring poisoning is safe, because no panic can leave an entry half updated.
    RUNNING_LOOKUPS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Resolves `host:port` to socket addresses. A key address has none, and is never sent to DNS. This
/// is cancel-safe, and the caller must apply a timeout.
///
/// # Errors
/// Fails if the address is malformed or the name cannot be resolved.
pub(crate) async fn look_up(address: &str) -> io::Result<Vec<SocketAddr>> {
    if let Ok(number) = address.parse() {
        return Ok(vec![number]);
    }
    if is_reserved(address) {
        let reason = "the part before .outvote.alt must be a link key of 52 characters";
        return key_in_address(address)
            .map(|_| Vec::new())
            .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidInput, reason));
    }
    let mut found = begin(address)?;
    // The lookup thread always sends its result before it exits.
    let found = found.wait_for(Option::is_some).await.map_err(io::Error::other)?.clone();
    let found = found.unwrap_or_else(|| Ok(Vec::new()));
    found.map_err(|error| io::Error::new(error.kind(), error.to_string()))
}

/// Joins the running lookup for this name, or starts one. The lookup has its own thread, because a
/// runtime waits for its blocking tasks at shutdown, which would delay an exit or a restart.
fn begin(address: &str) -> io::Result<watch::Receiver<LookupResult>> {
    let mut names = running_lookups();
    if let Some(found) = names.get(address) {
        return Ok(found.clone());
    }
    let (sender, found) = watch::channel(None);
    let name = address.to_owned();
    thread::Builder::new().name("names".into()).spawn(move || {
        let addresses = name.to_socket_addrs().map(Iterator::collect).map_err(Arc::new);
        running_lookups().remove(&name);
        // Ignore a send error, because the caller may have given up.
        let _ = sender.send(Some(addresses));
    })?;
    names.insert(address.to_owned(), found.clone());
    Ok(found)
}

/// Resolves the replicas' addresses in the background, and reserves handshake capacity for them.
pub(crate) fn reserve_handshakes(members: Vec<PeerAddress>, admission: &Arc<Admission>) {
    for PeerAddress { address, .. } in members {
        let admission = Arc::clone(admission);
        tokio::spawn(async move {
            match look_up(&address).await {
                Ok(found) => found.iter().for_each(|found| admission.add_member(found.ip())),
                Err(error) => tracing::warn!(address, %error, "cannot resolve a member's address"),
            }
        });
    }
}
