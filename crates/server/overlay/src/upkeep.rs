//! The periodic work of an endpoint: it follows the list of relays, checks them, and saves
//! addresses.

use crate::binding::ALPN;
use crate::error::with_causes;
use crate::mdns;
use crate::peers::{Peers, rank};
use crate::record::Routes;
use crate::records::AddressRecords;
use crate::relay::FULL;
use crate::shared::{Shared, Socket};
use iroh::{Endpoint, RelayConfig, RelayMap, SecretKey, Watcher as _};
use iroh_relay::client::{ClientBuilder, ConnectError};
use iroh_relay::protos::handshake::Error::ServerDeniedAuth;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant, UNIX_EPOCH};

const INTERVAL: Duration = Duration::from_secs(1);
const RELAY_CHECK_TIMEOUT: Duration = Duration::from_secs(5);
/// Enough for a dial to queue its first packet.
const FIRST_PACKET_TIME: Duration = Duration::from_millis(100);
/// How many of this machine's own addresses are saved, besides loopback.
const OWN_ADDRESSES_MAX: usize = 7;

/// Runs until it is aborted. `relays` is the map that `endpoint` uses.
pub(crate) async fn run(shared: Arc<Shared>, endpoint: Endpoint, relays: RelayMap) {
    let (mut saved, mut saved_records) = Default::default();
    let mut needs_mdns = shared.settings.mdns;
    let mut has_warned = false;
    let started = Instant::now();
    let mut kept = None;
    let mut has_had_home = false;
    loop {
        // Multicast fails until the machine has joined a network.
        match needs_mdns.then(|| mdns::start(&endpoint, shared.is_replica)) {
            Some(Err(error)) if !std::mem::replace(&mut has_warned, true) => {
                tracing::warn!("cannot look for replicas on the local network yet: {error}");
            }
            Some(Ok(())) => needs_mdns = false,
            _ => {}
        }
        let home = endpoint.home_relay_status().get().into_iter().find(|status| status.is_connected());
        shared.relays().set_home(home.as_ref().map(|status| status.url().clone()));
        // Only the first home is saved, because iroh alternates between similar relays.
        if let Some(home) = home.as_ref().filter(|_| !has_had_home) {
            shared.peers().home_relay = Some(home.url().clone());
            has_had_home = true;
        }
        rest_or_wake(&shared, &endpoint, &mut kept).await;
        follow_relays(&shared, &endpoint, &relays).await;
        let is_settled = relays.is_empty() || home.is_some();
        let addresses = own_addresses(&endpoint);
        // The first check waits, because this replica's own relay starts after its endpoint.
        if (shared.is_replica || shared.relays().may_need_failover()) && started.elapsed() >= INTERVAL {
            for relay in shared.relays().start_checks(Instant::now()) {
                tokio::spawn(check_and_use(Arc::clone(&shared), endpoint.clone(), relays.clone(), relay));
            }
            stay_connected(&shared, &endpoint, &relays);
        }
        if shared.is_replica {
            save_addresses(&shared, &addresses, &mut saved).await;
        }
        update_records(&shared, &addresses, &mut saved_records).await;
        shared.socket.send_replace(Socket::Open { addresses, is_settled });
        tokio::time::sleep(INTERVAL).await;
    }
}

/// Uses fewer relays while all connections are direct, and all relays otherwise. iroh forgets its
/// public address when it stops asking relays for that address, so this function registers the
/// current addresses as external ones until iroh asks again. `kept` lists those addresses.
async fn rest_or_wake(shared: &Shared, endpoint: &Endpoint, kept: &mut Option<Vec<SocketAddr>>) {
    let is_direct = shared.connections().are_links_direct();
    let is_client_relayed = shared.connections().is_client_relayed();
    shared.relays().set_direct(is_direct, Instant::now());
    let is_asking = shared.relays().update_asking(is_client_relayed, Instant::now());
    if is_asking {
        for address in kept.take().unwrap_or_default() {
            endpoint.remove_external_addr(&address).await;
        }
    } else if kept.is_none() {
        for address in kept.insert(endpoint.addr().ip_addrs().copied().collect()) {
            endpoint.add_external_addr(*address).await;
        }
    }
}

/// Gives iroh the relays that were added to the list, and takes away those that were removed.
async fn follow_relays(shared: &Shared, endpoint: &Endpoint, relays: &RelayMap) {
    let given = relays.relays::<Vec<_>>();
    let wanted = shared.relays().give();
    for relay in given.iter().filter(|relay| !wanted.contains(relay)) {
        endpoint.remove_relay(&relay.url).await;
    }
    for relay in wanted.iter().filter(|relay| !given.contains(relay)) {
        endpoint.insert_relay(relay.url.clone(), Arc::clone(relay)).await;
    }
}

/// Checks a relay, and connects the endpoint to it if it is one of several and works.
async fn check_and_use(shared: Arc<Shared>, endpoint: Endpoint, relays: RelayMap, relay: Arc<RelayConfig>) {
    let outcome = check_relay(&endpoint, &relay, shared.is_replica).await;
    shared.relays().finish_check(&relay.url, outcome);
    follow_relays(&shared, &endpoint, &relays).await;
    stay_connected(&shared, &endpoint, &relays);
}

/// Makes iroh stay connected to every relay in use, by dialling an unused key there. Otherwise it
/// would listen only at its home relay, and redirect packets for other relays to that one, even if
/// it lies.
fn stay_connected(shared: &Shared, endpoint: &Endpoint, relays: &RelayMap) {
    let due = shared.relays().start_keep_alives(Instant::now());
    for nobody in due.into_iter().filter(|nobody| nobody.relay_urls().all(|url| relays.contains(url))) {
        let endpoint = endpoint.clone();
        tokio::spawn(async move {
            let _ = tokio::time::timeout(FIRST_PACKET_TIME, endpoint.connect(nobody, ALPN)).await;
        });
    }
}

/// Logs in at a relay, with a new key so that the endpoint's own connection stays in place.
async fn check_relay(endpoint: &Endpoint, relay: &RelayConfig, is_replica: bool) -> Result<(), String> {
    let resolver = endpoint.dns_resolver().map_err(|error| with_causes(&error))?.clone();
    let mut client = ClientBuilder::new(relay.url.clone(), SecretKey::generate(), resolver)
        .tls_client_config(endpoint.tls_config().clone());
    if let Some(token) = &relay.auth_token {
        client = client.auth_token(token);
    }
    let connected = tokio::time::timeout(RELAY_CHECK_TIMEOUT, client.connect()).await;
    match connected.map_err(|_| "it does not answer")? {
        // Members have reserved places. If this counted as a failure, a liar could fill an honest
        // relay with non-members, and so move every replica to the liar's own relay.
        Err(ConnectError::Handshake { source: ServerDeniedAuth { reason, .. }, .. })
            if is_replica && reason == FULL =>
        {
            Ok(())
        }
        outcome => outcome.map(drop).map_err(|error| with_causes(&error)),
    }
}

/// Returns this endpoint's direct addresses. Loopback comes last, for clients on this machine.
fn own_addresses(endpoint: &Endpoint) -> Vec<SocketAddr> {
    let mut addresses: Vec<_> = endpoint.addr().ip_addrs().copied().collect();
    addresses.sort_by_key(rank);
    addresses.truncate(OWN_ADDRESSES_MAX);
    let local = endpoint.bound_sockets().into_iter().min_by_key(SocketAddr::is_ipv6).map(|bound| {
        if bound.ip().is_unspecified() { (Ipv4Addr::LOCALHOST, bound.port()).into() } else { bound }
    });
    addresses.extend(local.filter(|local| !addresses.contains(local)));
    addresses
}

/// Signs a member's current routes, and writes the records to the file if they differ from `saved`.
async fn update_records(shared: &Arc<Shared>, own: &[SocketAddr], saved: &mut AddressRecords) {
    {
        let mut book = shared.book();
        if shared.is_replica && book.followed.contains(&shared.key()) {
            let is_local = shared.settings.listen.ip().is_loopback();
            let addresses = own.iter().copied().filter(|address| is_local || !address.ip().is_loopback());
            let now_seconds = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
            book.records.sign(
                &shared.secret,
                Routes::new(&shared.settings.own_relay, addresses),
                now_seconds,
            );
        }
        if book.records == *saved {
            return;
        }
        saved.clone_from(&book.records);
    }
    shared.apply_records();
    let shared = Arc::clone(shared);
    // A panic is reported where it happens.
    let _ = tokio::task::spawn_blocking(move || shared.save_records()).await;
}

/// Records this endpoint's addresses and those at which members are connected, and writes them to
/// the file if they differ from `saved`.
async fn save_addresses(shared: &Shared, own: &[SocketAddr], saved: &mut Peers) {
    let members = shared.connections().member_addresses();
    let current = {
        let mut peers = shared.peers();
        peers.set(shared.key(), own.iter().copied());
        members.into_iter().for_each(|(key, address)| peers.set(key, [address]));
        peers.clone()
    };
    let Some(path) = shared.settings.peers_file.clone().filter(|_| current != *saved) else { return };
    saved.clone_from(&current);
    // The write waits for the disk, which must not delay packets.
    if let Ok(Err(error)) = tokio::task::spawn_blocking(move || current.merge_into(&path)).await {
        tracing::warn!("{error}");
    }
}
