//! Serves the client port of a node whose consensus core is not running: a new machine, a member
//! that is behind, or a former member.

use super::BAD_SIGNATURE_PAUSE;
use crate::serving::{BlobService, Services, ServingState};
use outvote_transport::{ClientConnection, FrameReader, FrameWriter};
use outvote_types::{Blob, ToClient, ToReplica, decode, encode};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// B3: the pause after each message from a connection, which limits its rate.
const PAUSE: Duration = Duration::from_millis(1);

/// Spawns a task for each client connection. Aborting this task closes all connections.
pub(crate) async fn serve_outside(
    mut clients: mpsc::Receiver<ClientConnection>,
    state: Arc<ServingState>,
    services: Services,
    blobs: Arc<BlobService>,
) {
    let mut serving = JoinSet::new();
    while let Some(ClientConnection { reader, writer, displaced, .. }) = clients.recv().await {
        let state = Arc::clone(&state);
        let services = services.clone();
        let blobs = Arc::clone(&blobs);
        serving.spawn(async move {
            tokio::select! {
                _ = serve(reader, writer, &state, &services, &blobs) => {}
                _ = displaced => {}
            }
        });
        while serving.try_join_next().is_some() {}
    }
}

async fn serve(
    mut reader: FrameReader,
    mut writer: FrameWriter,
    state: &ServingState,
    services: &Services,
    blobs: &BlobService,
) -> Option<()> {
    loop {
        let frame = reader.next().await.ok()??;
        let message = decode(&frame).ok()?;
        let bytes = frame.len();
        drop(frame);
        // H21: serve only membership proofs, this node's own status, and blobs for peers.
        // Otherwise, two former members could keep a client in an old epoch.
        let answer = match message {
            ToReplica::Inspect { id, what } if *what == *b"status" => {
                let json = serde_json::to_vec(&state.full_status()).ok().and_then(Blob::new);
                Ok(json.map(|json| ToClient::Report { id, json }))
            }
            ToReplica::Inspect { id, what } if *what == *b"directory" => {
                let json = super::directory_report(state).ok().and_then(Blob::new);
                Ok(json.map(|json| ToClient::Report { id, json }))
            }
            other => services.answer(other, bytes).await,
        };
        match answer {
            Ok(Some(answer)) => blobs.pacer.send(&mut writer, &[encode(&answer)]).await.ok()?,
            Ok(None) => {}
            Err(_) => {
                tokio::time::sleep(BAD_SIGNATURE_PAUSE).await;
                return None;
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
}
