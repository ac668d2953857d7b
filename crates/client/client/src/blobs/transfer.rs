//! The parameters that all parts of one transfer share.

use super::options::BlobOptions;
use crate::client::Client;
use outvote_types::BlobId;
use std::fmt;
use std::sync::Arc;

/// Creates the access query for one request, or explains why that is impossible.
pub(super) type MakeQuery = Arc<dyn Fn() -> Result<Vec<u8>, String> + Send + Sync>;

#[derive(Clone)]
pub(super) struct Transfer {
    /// Supplies the current committee. The transfer does not use its connections.
    pub(super) client: Client,
    pub(super) id: BlobId,
    pub(super) make_query: MakeQuery,
    pub(super) options: BlobOptions,
}

impl Transfer {
    pub(super) fn new(client: &Client, id: BlobId, make_query: MakeQuery) -> Self {
        Self { client: client.clone(), id, make_query, options: BlobOptions::default() }
    }
}

impl fmt::Debug for Transfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transfer")
            .field("id", &self.id)
            .field("options", &self.options)
            .finish_non_exhaustive()
    }
}
