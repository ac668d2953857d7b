//! Members with key addresses, in place of the transport tests' members with TCP addresses.

pub(crate) use crate::tcp::{Member, PATIENCE, limits, within};

use crate::tcp;
use outvote_crypto::KeyPair;
use outvote_overlay::{Endpoint, Settings};
use outvote_transport::overlay::key_address;
use outvote_transport::{Connector, Limits, LinkKey, LinksConfig, Port};
use outvote_types::{Digest, PublicKey};
use std::cell::RefCell;
use std::net::SocketAddr;
use std::sync::{Arc, LazyLock};

pub(crate) const CLUSTER: Digest = Digest([7; 32]);

/// The endpoint through which all clients in this process dial.
static CLIENTS: LazyLock<Arc<Endpoint>> = LazyLock::new(|| Arc::new(Endpoint::for_client(settings())));

pub(crate) fn connector() -> Connector {
    Connector::with_overlay(CLIENTS.clone())
}

thread_local! {
    /// The UDP addresses of the members that this test has started.
    static STARTED: RefCell<Vec<(PublicKey, Vec<SocketAddr>)>> = RefCell::default();
}

pub(crate) fn settings() -> Settings {
    Settings::new(SocketAddr::from(([127, 0, 0, 1], 0)), CLUSTER)
}

/// Each test has its own keys, because the clients of all tests share one endpoint.
pub(crate) fn key_pair(seed: u8) -> KeyPair {
    KeyPair::from_seed(key_seed(seed))
}

pub(crate) fn key_seed(seed: u8) -> [u8; 32] {
    Digest::of(format!("{:?} {seed}", std::thread::current().name()).as_bytes()).0
}

pub(crate) fn public(seed: u8) -> PublicKey {
    key_pair(seed).public_key()
}

/// Returns the members with the keys 1 and 2, at their key addresses.
pub(crate) fn two_members() -> Vec<(u8, String)> {
    [1, 2].map(|seed| (seed, key_address(&public(seed)))).into()
}

/// Starts the member `me` on an endpoint that the caller has set up.
pub(crate) fn start_on(endpoint: Arc<Endpoint>, me: u16, members: &[(u8, String)], limits: Limits) -> Member {
    start_with(endpoint, tcp::config(me, members, limits), members)
}

/// Like `start_on`, with a configuration that the caller has changed.
pub(crate) fn start_with(
    endpoint: Arc<Endpoint>,
    mut config: LinksConfig,
    members: &[(u8, String)],
) -> Member {
    config.members.iter_mut().zip(members).for_each(|(member, (seed, _))| member.link_key = public(*seed));
    let own = key_pair(members[config.me.index()].0);
    Member::start(config, &LinkKey::new(own), Port::new(None, Connector::with_overlay(endpoint)))
}

/// Starts a member at a new UDP port. It knows the earlier members' addresses, but they do not know
/// its address.
async fn start(me: u16, members: &[(u8, String)], limits: Limits) -> Member {
    start_on(known_endpoint(members[usize::from(me)].0).await, me, members, limits)
}

/// Binds an endpoint for the member with this key, which clients and later members can find.
pub(crate) async fn known_endpoint(seed: u8) -> Arc<Endpoint> {
    let own = key_pair(seed);
    let endpoint = Arc::new(Endpoint::for_replica(&own, settings()));
    let addresses = endpoint.bind().await.unwrap();
    CLIENTS.set_addresses(own.public_key(), &addresses);
    STARTED.with_borrow_mut(|started| {
        started.iter().for_each(|(key, addresses)| endpoint.set_addresses(*key, addresses));
        started.push((own.public_key(), addresses));
    });
    endpoint
}

pub(crate) async fn pair(limits: Limits) -> (Member, Member, Vec<(u8, String)>) {
    let members = two_members();
    let mut a = start(0, &members, limits.clone()).await;
    let mut b = start(1, &members, limits).await;
    a.until_up(1).await;
    b.until_up(0).await;
    (a, b, members)
}

pub(crate) async fn restart(me: u16, members: &[(u8, String)]) -> Member {
    start(me, members, limits()).await
}

pub(crate) async fn with_clients() -> (Member, String) {
    (start(0, &two_members(), limits()).await, key_address(&public(1)))
}

/// Waits until `find` returns a value.
pub(crate) async fn until<T>(mut find: impl FnMut() -> Option<T>) -> T {
    outvote_testkit::until_async("the endpoint reaches the expected state", PATIENCE, async || find()).await
}
