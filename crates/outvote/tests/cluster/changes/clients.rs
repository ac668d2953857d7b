//! Tests that clients, block streams and receipts keep working across epoch changes.

use super::fleet::Fleet;
use crate::support::settled;
use outvote::client::ClientError;
use outvote::committee::LatestCommittee;
use outvote::protocol::Sequence;
use outvote::{Client, KeyPair, Mode};
use std::sync::Arc;

// H22, H23, H24
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow"]
async fn a_client_with_the_first_committee_file_continues_after_all_members_are_replaced() {
    let mut fleet = Fleet::of(1, Mode::Federated).await;
    let first = fleet.cluster.committee().clone();
    let connect =
        || Client::builder(first.clone()).identity(Arc::new(KeyPair::generate().unwrap())).connect();
    let client = connect().await.unwrap();
    let stays = Client::builder(first.clone()).follow_changes(false).connect().await.unwrap();
    let mut stream = client.follow(Sequence(1)).await.unwrap();
    // R17
    let mut watch = client.watch("late");
    let unset = watch.next().await.unwrap().unwrap().answer;
    let early = settled(&client, client.submit_bytes("early").await.unwrap()).await.ticket;
    let saved = client.receipt(early, 0).await.unwrap();

    fleet.change(None, &[], 2).await;
    fleet.change(None, &[0], 1).await;
    let late = settled(&client, client.submit_bytes("late").await.unwrap()).await.ticket;
    assert_eq!(client.committee().committee, fleet.cluster.committee().committee);
    assert_ne!(watch.next().await.unwrap().unwrap().answer, unset);
    let mut streamed = Vec::new();
    while streamed.len() < 2 {
        let block = stream.next().await.unwrap().unwrap();
        streamed.extend(block.operations.iter().map(|operation| operation.payload.to_vec()));
    }
    assert_eq!(streamed, [&b"early"[..], b"late"]);

    // The former member still hands out proofs.
    let newer = connect().await.unwrap();
    // The client has seen no block yet, so a lagging member could answer a plain query.
    assert_eq!(
        newer.query_latest("late").await.unwrap().answer,
        client.query_stale("late").await.unwrap().answer
    );
    assert_eq!(stays.committee(), &first);

    // Once that member is gone, the user has to supply a machine's address.
    fleet.kill(0).await;
    assert_eq!(LatestCommittee::find(&first, &[]).await.unwrap().file, first);
    let named = &client.committee().addresses[..1];
    let mut latest = LatestCommittee::find(&first, named).await.unwrap();
    for _ in 0..10 {
        // A machine that responds slowly counts as offline.
        if latest.file == first {
            latest = LatestCommittee::find(&first, named).await.unwrap();
        }
    }
    assert_eq!(latest.file.committee, client.committee().committee);
    assert_eq!(saved.verify_in(&latest.lineage).unwrap().payload, b"early");
    let later = Client::builder(latest.file.clone()).connect().await.unwrap().receipt(late, 0).await.unwrap();
    for committee in [&first.committee, &latest.file.committee] {
        assert_eq!(later.verify(committee).unwrap().payload, b"late");
    }

    // H12: a committee is not trusted merely because it has the cluster's ID.
    let mut forged = latest.file.clone();
    forged.committee.genesis_salt[31] ^= 1;
    assert!(matches!(LatestCommittee::find(&forged, &[]).await, Err(ClientError::NoProofs)));
    fleet.cluster.stop().await;
}
