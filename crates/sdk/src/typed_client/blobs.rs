//! Blob transfers that are authorised by a state machine's own query type.

use super::TypedClient;
use crate::query_version::encode_query;
use crate::state_machine::StateMachine;
use outvote_blobs::Manifest;
use outvote_client::{BlobDownload, BlobUpload};
use outvote_types::BlobId;
use std::io::{Read, Seek};

impl<M: StateMachine> TypedClient<M> {
    /// Uploads a reserved [blob](crate::blobs). Await the result to get the certificate for the
    /// command that posts the blob.
    ///
    /// `source` holds the bytes that `manifest` describes, such as a `File` or a `Cursor<Vec<u8>>`.
    /// `access` returns the query for [`StateMachine::may_access`]. It is called before every
    /// request, so it can renew a signature that expires. To resume an upload, call this again with
    /// the same ID.
    pub fn upload_blob(
        &self,
        id: BlobId,
        manifest: Manifest,
        source: impl Read + Seek + Send + 'static,
        access: impl Fn() -> M::Query + Send + Sync + 'static,
    ) -> BlobUpload {
        BlobUpload::new(&self.client, id, manifest, source, move || Self::encode_access(&access()))
    }

    /// Prepares the download of a [blob](crate::blobs). Read its chunks from the returned value.
    /// `access` works as in [`upload_blob`](Self::upload_blob).
    pub fn download_blob(
        &self,
        id: BlobId,
        access: impl Fn() -> M::Query + Send + Sync + 'static,
    ) -> BlobDownload {
        BlobDownload::new(&self.client, id, move || Self::encode_access(&access()))
    }

    fn encode_access(query: &M::Query) -> Result<Vec<u8>, String> {
        encode_query::<M>(query).map_err(|error| error.to_string())
    }
}
