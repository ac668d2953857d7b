//! Publishes the disk space that this replica offers for blobs (`blobs.capacity`).

use super::authorization::LocalReader;
use outvote::NodeHandle;
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion, capacity_statement};
use outvote_sdk::KeyPair;
use outvote_sdk::client::ClientError;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::keys::SessionKey;
use std::sync::Arc;
use std::time::Duration;

/// The initial and the maximum delay between checks. The delay doubles each time.
const RETRY_AFTER: [Duration; 2] = [Duration::from_millis(200), Duration::from_secs(60)];

/// Starts a task that publishes this replica's capacity whenever the chat has another value for it.
/// The task ends when the node stops.
pub(super) fn start(handle: &NodeHandle) {
    let handle = handle.clone();
    tokio::spawn(async move {
        // A random session key suffices, because the operation carries the replica's signature.
        let Ok(session) = KeyPair::generate().map(Arc::new) else { return };
        let mut blocks = handle.executed();
        tokio::select! {
            () = keep_published(&handle, &session) => {}
            // The end of the block stream is the only signal that the node has stopped.
            () = async { while blocks.next().await.is_some() {} } => {}
        }
    });
}

/// G60: checks for as long as the node runs, because the chat may still have older rules, and this
/// replica may be catching up or waiting to join the committee.
async fn keep_published(handle: &NodeHandle, session: &Arc<KeyPair>) {
    let mut pause = RETRY_AFTER[0];
    loop {
        if published(handle).await.is_some_and(|bytes| bytes != handle.blob_capacity()) {
            let outcome = submit(handle, session).await;
            tracing::debug!(?outcome, "submitted this replica's capacity for files");
        }
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(RETRY_AFTER[1]);
    }
}

/// Returns the capacity that the chat has for this replica, if the chat supports blobs and this
/// replica is in the committee.
async fn published(handle: &NodeHandle) -> Option<u64> {
    let replica = LocalReader::signing(handle);
    match replica.ask(&ChatQuestion::Storage {}).await {
        Ok(ChatAnswer::Storage { capacities, .. }) => capacities.get(usize::from(handle.place()?.0)).copied(),
        _ => None,
    }
}

async fn submit(handle: &NodeHandle, session: &Arc<KeyPair>) -> Result<Outcome, ClientError> {
    let bytes = handle.blob_capacity();
    let approval = handle.approve(capacity_statement(bytes)).ok_or(ClientError::Closed)?.into();
    let session = Arc::clone(session) as SessionKey;
    let client = handle.client_builder().identity(session).connect().await?;
    Ok(client.submit_bytes(ChatOperation::SetCapacity { bytes, approval }.encode()).await?.outcome)
}
