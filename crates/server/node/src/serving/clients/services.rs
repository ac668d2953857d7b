//! Dispatches messages to the membership service and the blob service.

use crate::serving::{BlobService, MembershipService};
use outvote_membership::Forged;
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;

/// Answers the messages about membership and blobs.
#[derive(Clone)]
pub(crate) struct Services {
    pub(crate) membership: Arc<MembershipService>,
    pub(crate) blobs: Arc<BlobService>,
}

impl Services {
    /// Handles a message of size `bytes`, and ignores it if it concerns neither service. Returns
    /// the response, if there is one. After an error, the caller must close the connection.
    pub(crate) async fn answer(&self, message: ToReplica, bytes: usize) -> Result<Option<ToClient>, Forged> {
        // These futures are large and seldom needed, so boxing them keeps each connection small.
        match message {
            ToReplica::Blob(request) => {
                Ok(Some(ToClient::Blob(Box::pin(self.blobs.answer(*request)).await.into())))
            }
            other => Box::pin(self.membership.answer(other, bytes)).await,
        }
    }
}
