//! M18: programs with different wire versions refuse each other.

use crate::common::*;
use outvote_testkit::until_async;
use outvote_transport::overlay::key_address;
use outvote_transport::{
    Connector, LinkEvent, MemoryTransport, Port, TransportError, VersionMismatch, WIRE_VERSION,
    connect_client,
};

const OTHERS: [(u8, VersionMismatch); 2] =
    [(WIRE_VERSION - 1, VersionMismatch::Older), (WIRE_VERSION + 1, VersionMismatch::Newer)];

fn start(me: u16, members: &[(u8, String)], version: u8, port: impl Into<Port>) -> Member {
    let mut config = config(me, members, limits());
    config.cluster.wire_version = version;
    Member::start(config, &key(members[usize::from(me)].0), port)
}

/// Member 1 has the other version. Each member dials the other, one of them for a callback.
async fn assert_refused(
    mut members: [Member; 2],
    client: &Connector,
    address: &str,
    mismatch: VersionMismatch,
) {
    for member in &mut members {
        let is_refused = async || member.sender.refusals().1.filter(|why| why.contains("wire version"));
        until_async("the peer is refused", PATIENCE, is_refused).await;
        assert!(!matches!(member.events.try_recv(), Ok(LinkEvent::Up(_) | LinkEvent::Frames { .. })));
    }
    let error = client.connect(address, public(2), &limits()).await.unwrap_err();
    assert_eq!(error.version_mismatch(), Some(mismatch), "{error}");
    assert_eq!(error.to_string().contains("upgrade this program"), mismatch == VersionMismatch::Newer);
    assert!(members[1].clients.try_recv().is_err());
}

// Faults: F-M16
#[tokio::test]
async fn another_version_is_refused_over_tcp() {
    for (version, mismatch) in OTHERS {
        let (one, at_one) = loopback();
        let (two, at_two) = loopback();
        let addresses = [(1, at_one), (2, at_two)];
        let members = [start(0, &addresses, WIRE_VERSION, one), start(1, &addresses, version, two)];
        assert_refused(members, &Connector::default(), &addresses[1].1, mismatch).await;
    }
}

#[tokio::test]
async fn another_version_is_refused_over_an_applications_transport() {
    for (version, mismatch) in OTHERS {
        let network = MemoryTransport::default();
        let addresses = [1, 2].map(|seed| (seed, key_address(&public(seed))));
        let port = |seed| {
            let connector = Connector::new(network.for_replica(public(seed))).for_replica(public(seed));
            tokio::spawn(connector.clone().accept_streams());
            Port::new(None, connector)
        };
        let members = [start(0, &addresses, WIRE_VERSION, port(1)), start(1, &addresses, version, port(2))];
        assert_refused(members, &Connector::new(network.clone()), &addresses[1].1, mismatch).await;
    }
}

#[tokio::test]
async fn only_a_members_key_can_claim_that_the_member_has_another_version() {
    for (version, _) in OTHERS {
        let (listener, address) = loopback();
        let _stranger = start(0, &[(9, address.clone())], version, listener);
        let error = connect_client(&address, public(1), &limits()).await.unwrap_err();
        assert!(matches!(error, TransportError::WrongKey { .. }), "{error}");
    }
}

#[tokio::test]
async fn a_client_that_cannot_be_told_is_refused_and_the_operator_learns_why() {
    let (mut member, address) = alone(limits());
    for (offered, reason) in
        [(&[&b"outvote-client/1"[..]][..], "must be upgraded"), (&[], "not an Outvote client")]
    {
        assert!(crate::tls::stranger(&address, offered, true, |_| {}).await.is_err());
        let is_logged = async || member.sender.refusals().1.filter(|why| why.contains(reason));
        until_async(reason, PATIENCE, is_logged).await;
    }
    assert!(member.clients.try_recv().is_err());
}
