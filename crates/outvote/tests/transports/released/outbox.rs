//! The file of a released `Outbox`, whose requests are salted (R13).

use super::apps::{Command, Messenger, Rows, all_rows, key_pair};
use super::recording::Recording;
use crate::peers::PATIENCE;
use outvote::client::untyped::Outcome;
use outvote::client::{Outbox, OutboxEvent};
use outvote::prelude::*;
use outvote::replica::start_single;
use outvote_sdk::client::decode_output;
use outvote_sdk::codec::Codec;
use std::sync::{Arc, Mutex};
use tokio::time::timeout;

#[derive(Deserialize)]
struct StoredOutbox {
    waiting: Vec<StoredRequest>,
    /// The rows after the released library has delivered every request.
    delivered: Rows,
}

#[derive(Deserialize)]
struct StoredRequest {
    command: Command,
    /// Whether the server had executed the request, although the outbox had not learnt that yet.
    is_executed: bool,
    /// The command's output, or `None` if the rules reject it.
    output: Option<i64>,
}

fn output_of(outcome: &Outcome) -> Option<i64> {
    let Outcome::Committed(done) = outcome else { return None };
    decode_output::<Messenger>(done.answer().unwrap()).ok()
}

/// An executed request runs again if today's library signs other bytes than the release did.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_released_outbox_delivers_each_request_once_and_in_order() {
    for recording in Recording::all("outbox") {
        let StoredOutbox { waiting, mut delivered } = recording.expected();
        let reports = Arc::new(Mutex::new(Vec::new()));
        let collected = Arc::clone(&reports);
        let outbox = Outbox::new(recording.folder().join("ada.outbox"), Arc::new(key_pair("ada")));
        let outbox = outbox.on_event(move |event| {
            if let OutboxEvent::Delivered { operation, outcome, .. } = event {
                collected.lock().unwrap().push((operation.to_vec(), outcome.map(output_of)));
            }
        });
        let operations: Vec<_> = waiting.iter().map(|request| request.command.to_bytes().unwrap()).collect();
        assert_eq!(outbox.waiting().unwrap(), operations);

        let server =
            start_single(recording.folder().join("server"), Messenger.into_application()).await.unwrap();
        let client = server.client().await.unwrap();
        timeout(PATIENCE, outbox.flush(&client)).await.unwrap().unwrap();
        assert!(outbox.waiting().unwrap().is_empty());
        let (reported, outputs): (Vec<_>, Vec<_>) = reports.lock().unwrap().drain(..).unzip();
        assert_eq!(reported, operations);
        for (request, output) in waiting.iter().zip(outputs) {
            // An outbox waits only briefly for the outcome of a request that has run before.
            let is_unknown = request.is_executed && output.is_none();
            assert!(is_unknown || output == Some(request.output), "{:?}: {output:?}", request.command);
        }

        let command = Command::Edit(0, "after the upgrade".into()).to_bytes().unwrap();
        timeout(PATIENCE, outbox.submit(&client, command)).await.unwrap().unwrap();
        delivered.insert("ada/000".into(), "after the upgrade".into());
        let reader = client.typed::<Messenger>();
        assert_eq!(all_rows(async |cursor| reader.query_latest(cursor).await.unwrap()).await, delivered);
        server.stop().await;
    }
}
