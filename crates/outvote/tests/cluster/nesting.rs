//! Large requests are nested once the replicas support that, and their operations have receipts.

use crate::batching::{Echo, count_for, issue, result};
use outvote::protocol::Nonce;
use outvote::{Client, Cluster, KeyPair};
use std::sync::Arc;
use std::time::Duration;

/// Executes many commands at once. Returns the format of the receipt with the highest index.
async fn format_of_a_burst(client: &Client) -> String {
    let mut results = Vec::new();
    for (command, execution) in issue(client, "post", 600) {
        let executed = result(execution).await;
        results.push((count_for(&command, &executed), command, executed));
    }
    assert!(results.windows(2).all(|pair| pair[0].0 + 1 == pair[1].0), "each command runs once");
    let (_, command, executed) = results.iter().max_by_key(|(.., executed)| executed.index).unwrap();
    let receipt = client.receipt_for(executed).await.unwrap();
    let proven = receipt.verify(&client.committee().committee).unwrap();
    assert_eq!((&proven.payload[..], &proven.answer), (command.as_bytes(), &executed.answer));
    assert_eq!(client.receipt_at(executed.sequence, executed.position).await.unwrap().format, receipt.format);
    receipt.format
}

async fn client_of(cluster: &Cluster, nests: bool) -> Client {
    let builder = Client::builder(cluster.committee().clone()).nest_requests(nests);
    let builder = builder.identity_at(Arc::new(KeyPair::generate().unwrap()), Nonce(1));
    builder.connect_timeout(Duration::from_secs(120)).connect().await.unwrap()
}

// M15, M17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_nests_its_requests_after_the_switch_unless_it_opts_out() {
    let cluster = Cluster::start(4, || Echo).await.unwrap();
    let client = client_of(&cluster, true).await;
    let nests = async { while format_of_a_burst(&client).await != "outvote-receipt/3" {} };
    tokio::time::timeout(Duration::from_secs(120), nests).await.expect("a request is nested");
    let client = client_of(&cluster, false).await;
    for _ in 0..3 {
        assert_eq!(format_of_a_burst(&client).await, "outvote-receipt/1");
    }
}
