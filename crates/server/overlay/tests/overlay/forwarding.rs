//! A client without any route of its own uses the connections of the replica on its machine.

use crate::common::*;
use outvote_overlay::{Endpoint, ForwardedClient, Forwarder};
use outvote_transport::overlay::Overlay as _;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::Arc;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

#[tokio::test]
async fn a_replica_forwards_a_bounded_number_of_streams_for_those_who_can_read_its_directory() {
    let directory = tempfile::tempdir().unwrap();
    let [file, forged] = ["forwarding", "forged"].map(|name| directory.path().join(name));
    let [own, other] = [1, 2].map(|seed| Arc::new(Endpoint::for_replica(&key_pair(seed), settings())));
    own.set_addresses(public(2), &other.bind().await.unwrap());
    let _link = own.open(public(2), &[]).await.unwrap();
    let forwarder = Forwarder::start(own.clone(), file.clone()).await.unwrap();
    assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o600);
    let client = ForwardedClient::new(Endpoint::for_client(settings()), file.clone());

    assert!(client.open(public(2), &[]).await.is_err(), "a connection alone does not make a member");
    own.set_members(&[1, 2, 3].map(public));

    let mut content = std::fs::read(&file).unwrap();
    content[0] ^= 1;
    std::fs::write(&forged, content).unwrap();
    let stranger = ForwardedClient::new(Endpoint::for_client(settings()), forged);
    let (wrong_secret, not_connected) =
        tokio::join!(stranger.open(public(2), &[]), client.open(public(3), &[]));
    for refused in [wrong_secret, not_connected] {
        assert!(refused.unwrap_err().to_string().contains("neither a relay nor a direct address"));
    }

    let opening = (0..9).map(|_| client.open(public(2), &[]));
    let mut streams: Vec<_> = futures_util::future::join_all(opening).await.into_iter().flatten().collect();
    assert_eq!(streams.len(), 8);
    streams[0].write_u8(7).await.unwrap();
    let _accepted = other.accept().await;
    let mut to_own = client.open(public(1), &[]).await.unwrap();
    drop(own.accept().await);
    assert!(to_own.read_u8().await.is_err(), "the end of a stream is forwarded too");

    drop(forwarder);
    assert!(!file.exists() && streams[0].read_u8().await.is_err());
}
