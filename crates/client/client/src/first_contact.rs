//! Asks a replica about its cluster before any committee is known.

use crate::latest_committee::ask;
use outvote_transport::{Connector, Limits};
use outvote_types::{Blob, Epoch, EpochChangeProof, PublicKey, ToClient, ToReplica, decode, encode};

/// Requests the `directory` report (JSON, at most 1 MiB) from the replica at `address`, and returns
/// it with the link key that the replica proved in the handshake.
///
/// Any key is accepted, so the caller must verify the report. The caller also sets the timeout.
///
/// # Errors
/// A description of the failure, if the replica cannot be reached or does not send a report.
#[doc(hidden)]
pub async fn request_directory(connector: &Connector, address: &str) -> Result<(PublicKey, Vec<u8>), String> {
    let (mut reader, mut writer, key) = connector
        .connect_unpinned(address, None, &Limits::default())
        .await
        .map_err(|error| error.to_string())?;
    let what = Blob::new(b"directory".to_vec()).unwrap_or_default();
    writer.send(&[encode(&ToReplica::Inspect { id: 0, what })]).await.map_err(|error| error.to_string())?;
    loop {
        let frame = reader.next().await.map_err(|error| error.to_string())?;
        let frame = frame.ok_or("the replica closed the connection")?;
        if let ToClient::Report { json, .. } = decode(&frame).map_err(|error| error.to_string())? {
            return Ok((key, json.into_inner()));
        }
    }
}

/// Requests the unverified proofs of all membership changes from the replica at `address`. Returns
/// `None` if it does not send them. The caller sets the timeout.
#[doc(hidden)]
pub async fn request_epoch_proofs(connector: &Connector, address: &str) -> Option<Vec<EpochChangeProof>> {
    let (_, pages) = ask(connector.clone(), (address.into(), None), Epoch(0)).await?;
    Some(pages.into_iter().flat_map(|page| page.gossip.epoch_proofs.into_inner()).collect())
}
