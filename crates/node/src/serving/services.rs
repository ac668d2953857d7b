//! Dispatches messages to the membership service and the blob service.

use super::{BlobService, MembershipService};
use futures_util::future::BoxFuture;
use outvote_membership::Forged;
use outvote_types::{ToClient, ToReplica};
use std::sync::Arc;

/// The response to a message, if it has one. After an error, the caller must close the connection.
pub type ServiceResponse = Result<Option<ToClient>, Forged>;

/// Answers the messages about membership and blobs.
pub trait Services: Send + Sync {
    /// Handles a message of size `bytes`, and ignores it if it concerns neither service.
    fn answer(&self, message: ToReplica, bytes: usize) -> BoxFuture<'_, ServiceResponse>;
}

impl Services for (Arc<MembershipService>, Arc<BlobService>) {
    fn answer(&self, message: ToReplica, bytes: usize) -> BoxFuture<'_, ServiceResponse> {
        let (membership, blobs) = self;
        match message {
            ToReplica::Blob(request) => {
                Box::pin(async move { Ok(Some(ToClient::Blob(blobs.answer(*request).await.into()))) })
            }
            other => Box::pin(membership.answer(other, bytes)),
        }
    }
}
