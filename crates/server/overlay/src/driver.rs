//! The thread `overlay`. It owns the UDP socket, makes connections, and replaces iroh's endpoint
//! when that may be stuck.

use crate::connections::{Source, direct_address, key_of, remote_of};
use crate::dialling::{self, Target};
use crate::handshakes::{HANDSHAKE_TIMEOUT, Handshakes, Sender, Verdict};
use crate::peers::{Peers, is_dialable};
use crate::recovery::Watchdog;
use crate::senders::SenderWatch;
use crate::shared::{DialRequest, Shared, Socket};
use crate::{binding, introductions, stream, upkeep};
use iroh::endpoint::{Connection, Incoming, IncomingAddr};
use iroh::{EndpointAddr, EndpointId, RelayMap, TransportAddr};
use outvote_transport::limits::network;
use outvote_transport::overlay::IncomingStream;
use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, timeout};

/// How long peers get to acknowledge that the endpoint closes.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// The pause before a new endpoint. The old one's port is free only when its streams are dropped.
const REBIND_PAUSE: Duration = Duration::from_millis(200);

const NO_ROUTE: &str = "neither a relay nor a direct address is known for it (choose relays with `relays`, or set \
     `mdns = true` under [overlay] in config/config.toml if all replicas share one network)";

/// Runs one endpoint after another until the owner closes it.
pub(crate) fn run(shared: &Arc<Shared>, mut requests: mpsc::Receiver<DialRequest>) {
    while !*shared.is_stopping.borrow() {
        // Each endpoint has its own runtime, so that none of its tasks survives it.
        let served = catch_unwind(AssertUnwindSafe(|| {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let runtime = runtime.map_err(|error| error.to_string())?;
            let served = runtime.block_on(serve(shared, &mut requests));
            runtime.shutdown_timeout(CLOSE_TIMEOUT);
            served
        }));
        shared.connections().close_all();
        match served {
            Ok(Ok(None)) => return,
            Ok(Ok(Some(reason))) => tracing::info!("restarting NAT traversal, because {reason}"),
            Ok(Err(why)) => {
                let listen = shared.settings.listen;
                while let Ok(request) = requests.try_recv() {
                    let _ = request.done.send(Err(format!("cannot listen on UDP {listen}: {why}")));
                }
                shared.socket.send_replace(Socket::Failed(why));
            }
            Err(_) => tracing::warn!("restarting NAT traversal, because it panicked"),
        }
        std::thread::sleep(REBIND_PAUSE);
    }
}

/// Runs one endpoint. Returns the reason to replace it, or `None` if the owner closed it.
async fn serve(
    shared: &Arc<Shared>,
    requests: &mut mpsc::Receiver<DialRequest>,
) -> Result<Option<&'static str>, String> {
    let mut watchdog = Watchdog::new();
    let mut senders = SenderWatch::new(Instant::now());
    let relays: RelayMap = shared.relays().give_to_new_endpoint().into_iter().collect();
    let endpoint = binding::bind(shared, relays.clone()).await?;
    let upkeep = tokio::spawn(upkeep::run(Arc::clone(shared), endpoint.clone(), relays.clone()));
    let waiting = BTreeMap::new();
    let attempts = JoinSet::new();
    let mut driver = Driver { shared, endpoint: &endpoint, relays, waiting, attempts, stuck_since: None };
    let mut handshakes = Handshakes::default();
    let mut seconds = tokio::time::interval(Duration::from_secs(1));
    seconds.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let reason = loop {
        tokio::select! {
            () = shared.stopping() => break None,
            Some(request) = requests.recv() => driver.dial(request),
            Some(Ok(attempt)) = driver.attempts.join_next() => {
                if let Attempt::Dialled(_, Ok(connection)) | Attempt::Accepted(_, Some(connection)) = &attempt
                    && matches!(remote_of(connection), Some(TransportAddr::Relay(_)))
                {
                    senders.on_relayed_connection();
                }
                driver.finish(attempt, &mut watchdog);
            }
            incoming = endpoint.accept() => match incoming {
                Some(incoming) => driver.accept(incoming, &mut handshakes),
                None => break Some("its socket closed"),
            },
            _ = seconds.tick() => {
                handshakes = Handshakes::default();
                let now = Instant::now();
                if senders.flooding_relays(&endpoint, now).iter().any(|url| shared.relays().ban(url, now)) {
                    break Some("a member's relay has invented senders");
                }
                if senders.is_full(now) {
                    break Some("its relays have named too many senders");
                }
                shared.relays().lift_expired_bans(now);
                let is_stuck = watchdog.is_dial_stuck(driver.oldest_dial());
                driver.stuck_since = is_stuck.then(|| driver.stuck_since.unwrap_or(now));
                shared.relays().set_dial_stuck(is_stuck);
                if shared.relays().take_failover() {
                    break Some("a relay has failed, and a replica is unreachable");
                }
                let mut connections = shared.connections();
                connections.tick();
                if let Some(reason) = watchdog.tick(connections.has_link()) {
                    break Some(reason);
                }
            }
        }
    };
    upkeep.abort();
    drop(driver);
    shared.connections().close_all();
    // A peer that misses the notice times out instead.
    let _ = timeout(CLOSE_TIMEOUT, endpoint.close()).await;
    Ok(reason)
}

/// The outcome of a handshake.
enum Attempt {
    Dialled(PublicKey, Result<Connection, String>),
    Accepted(Source, Option<Connection>),
}

/// An attempt to connect, which all callers for the same key share.
struct Dial {
    started: Instant,
    callers: Vec<oneshot::Sender<Result<(), String>>>,
}

struct Driver<'a> {
    shared: &'a Arc<Shared>,
    endpoint: &'a iroh::Endpoint,
    /// The relays that iroh knows. If it dialled another one that needs the token, it would keep
    /// trying without it.
    relays: RelayMap,
    waiting: BTreeMap<PublicKey, Dial>,
    attempts: JoinSet<Attempt>,
    /// Since when some replica has been unreachable.
    stuck_since: Option<Instant>,
}

impl Driver<'_> {
    fn dial(&mut self, request: DialRequest) {
        let remote = request.remote;
        if self.shared.connections().newest(&remote).is_some() {
            // Here and below, a send fails only if the caller has given up.
            let _ = request.done.send(Ok(()));
            return;
        }
        if !self.waiting.contains_key(&remote) {
            self.shared.follow_dialled(remote);
            let endpoint = self.endpoint.clone();
            let target = self.target(&request);
            let shared = Arc::clone(self.shared);
            let stuck_since = self.stuck_since;
            self.attempts.spawn(async move {
                let outcome = async { dialling::connect(&shared, &endpoint, target?, stuck_since).await };
                Attempt::Dialled(remote, outcome.await)
            });
            self.listen_for(&remote);
        }
        let dial =
            self.waiting.entry(remote).or_insert(Dial { started: Instant::now(), callers: Vec::new() });
        dial.callers.push(request.done);
    }

    /// Connects to all relays if `remote` is a member, because its dial may name only one of them.
    fn listen_for(&self, remote: &PublicKey) {
        if self.shared.connections().is_member(remote) {
            self.shared.relays().wake();
        }
    }

    /// Returns the start of the oldest dial for which somebody still waits.
    fn oldest_dial(&self) -> Option<Instant> {
        self.waiting.values().filter(|dial| !dial.callers.is_empty()).map(|dial| dial.started).min()
    }

    /// Names every relay and every known address. The peer listens only at its home relay and at
    /// those that it recently sent through, and this side cannot know which they are. For a member,
    /// the result also has a shorter list to try first.
    fn target(&self, DialRequest { remote, hints, .. }: &DialRequest) -> Result<Target, String> {
        let id = EndpointId::from_bytes(&remote.0).map_err(|_| "its key is not a valid Ed25519 key")?;
        let settings = &self.shared.settings;
        let saved = settings.peers_file.as_deref().map(Peers::load).unwrap_or_default();
        let mut direct = [hints, saved.of(remote), self.shared.peers().of(remote)].concat();
        if self.relays.is_empty() {
            let trusted = self.shared.trusted_addresses(remote);
            direct.extend(trusted.unwrap_or_else(|| self.shared.connections().introduced(remote)));
        } else {
            // Many homes use the same private addresses. If the wrong replica answered first, the
            // whole dial would fail, although the relay could have carried it.
            direct.retain(|address| !saved.is_listed_for_another(remote, address));
        }
        let direct = direct.into_iter().filter(is_dialable).map(TransportAddr::Ip);
        let spare = self.shared.relays().spare();
        let relays = self.relays.urls::<Vec<_>>().into_iter().chain(spare).map(TransportAddr::Relay);
        let all = EndpointAddr::from_parts(id, direct.chain(relays));
        if all.is_empty() && !settings.mdns {
            return Err(NO_ROUTE.into());
        }
        let home = self.shared.peers().home_relay.clone().or(saved.home_relay);
        let is_member = self.shared.connections().is_member(remote);
        let first = home.filter(|_| is_member).and_then(|home| self.shared.relays().narrow(&all, &home));
        Ok(Target { all, first })
    }

    fn accept(&mut self, incoming: Incoming, handshakes: &mut Handshakes) {
        if !self.shared.is_replica {
            return incoming.ignore();
        }
        let (source, sender) = match incoming.remote_addr() {
            IncomingAddr::Ip(address) => {
                let from = network(address.ip());
                (Source::Network(from), Sender::Network(from))
            }
            IncomingAddr::Relay { url, endpoint_id } => {
                let key = PublicKey(*endpoint_id.as_bytes());
                let is_member = self.shared.connections().is_member(&key);
                let sender =
                    if is_member { Sender::RelayedMember(url, key) } else { Sender::RelayedStranger(url) };
                (Source::Relayed, sender)
            }
            // The endpoint has no other transport.
            _ => return incoming.ignore(),
        };
        match handshakes.admit(sender, source == Source::Relayed || incoming.remote_addr_validated()) {
            Verdict::Accept => {}
            Verdict::Validate => return drop(incoming.retry()),
            Verdict::Ignore => return incoming.ignore(),
        }
        self.attempts.spawn(async move {
            Attempt::Accepted(source, timeout(HANDSHAKE_TIMEOUT, incoming).await.ok().and_then(Result::ok))
        });
    }

    fn finish(&mut self, attempt: Attempt, watchdog: &mut Watchdog) {
        match attempt {
            Attempt::Dialled(remote, outcome) => {
                let outcome = outcome.map(|connection| self.adopt(connection, Source::Dialled));
                if outcome.as_ref().is_err_and(|reason| reason != NO_ROUTE) {
                    watchdog.dial_failed();
                }
                for done in self.waiting.remove(&remote).into_iter().flat_map(|dial| dial.callers) {
                    let _ = done.send(outcome.clone());
                }
            }
            Attempt::Accepted(source, Some(connection)) => {
                let remote = key_of(&connection);
                self.adopt(connection, source);
                self.listen_for(&remote);
                // A connection serves both directions, whichever side dialled it.
                for done in self.waiting.get_mut(&remote).into_iter().flat_map(|dial| dial.callers.drain(..))
                {
                    let _ = done.send(Ok(()));
                }
            }
            Attempt::Accepted(_, None) => {}
        }
    }

    fn adopt(&self, connection: Connection, source: Source) {
        if self.shared.connections().insert(connection.clone(), source) {
            if self.shared.is_replica {
                tokio::spawn(accept_streams(Arc::clone(self.shared), connection.clone()));
            }
            tokio::spawn(introductions::exchange(Arc::clone(self.shared), connection, self.relays.clone()));
        }
    }
}

/// Passes a connection's streams to the transport. Connections take turns when its queue is full.
async fn accept_streams(shared: Arc<Shared>, connection: Connection) {
    while let Ok(halves) = connection.accept_bi().await {
        let Some(count) = shared.connections().count_stream(&connection) else { return };
        let stream = stream::over_quic(halves, count);
        let incoming = IncomingStream::new(stream, key_of(&connection), direct_address(&connection));
        tokio::select! {
            // Sending fails only while the endpoint is being dropped.
            _ = shared.incoming.send(incoming) => {}
            _ = connection.closed() => return,
        }
    }
}
