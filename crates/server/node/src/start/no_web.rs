//! Takes the place of `web.rs` in a program without the feature `http`, which has no HTTP server.

use super::running::Shutdown;
use crate::process::NodeError;
use crate::serving::NodeHandle;
use std::net::SocketAddr;
use tokio::net::TcpListener;

#[derive(Default)]
pub(super) struct Web {}

impl Web {
    pub(super) async fn listen(
        &mut self,
        _: Option<TcpListener>,
        _: SocketAddr,
    ) -> Result<Option<SocketAddr>, NodeError> {
        Ok(None)
    }

    pub(super) fn serve(self, _: &NodeHandle, _: &[String], _: &Shutdown) {}

    pub(super) const fn hosts(_: &[String]) -> Vec<String> {
        Vec::new()
    }
}
