//! Large requests are nested, and their operations have receipts.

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

// M15, M17
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_burst_of_commands_is_nested_from_the_first_block() {
    let cluster = Cluster::start(4, || Echo).await.unwrap();
    let builder = Client::builder(cluster.committee().clone());
    let builder = builder.identity_at(Arc::new(KeyPair::generate().unwrap()), Nonce(1));
    let client = builder.connect_timeout(Duration::from_secs(120)).connect().await.unwrap();
    assert_eq!(format_of_a_burst(&client).await, "outvote-receipt/3");
}
