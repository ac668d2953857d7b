//! Carries Raft messages between replicas, with the same framing that clients use.

use crate::state::{State, no_snapshots};
use crate::types::TypeConfig;
use openraft::errors::{NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest, VoteResponse,
};
use openraft::type_config::alias::{SnapshotOf, VoteOf};
use openraft::{BasicNode, OptionalSend, Raft};
use outvote_peer_wire::{Connection, DONE, Frame, NOT_DONE, OWN};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::error::Error;

const APPEND: u8 = OWN;
const VOTE: u8 = OWN + 1;

type RpcFailure = RPCError<TypeConfig>;

/// An error after which openraft waits before it retries.
fn retry_later(error: impl Error + 'static) -> RpcFailure {
    RPCError::Unreachable(Unreachable::new(&error))
}

/// An error after which openraft retries at once, unless it keeps occurring.
fn retry_now(error: impl Error + 'static) -> RpcFailure {
    RPCError::Network(NetworkError::new(&error))
}

/// Creates connections to other members.
#[derive(Clone, Copy, Debug, Default)]
pub struct Network;

/// The connection to one member.
#[derive(Debug)]
pub struct Link {
    address: String,
    connection: Option<Connection>,
}

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Link;

    async fn new_client(&mut self, _: u64, node: &BasicNode) -> Link {
        Link { address: node.addr.clone(), connection: None }
    }
}

impl Link {
    /// Sends a request, and waits for the response until openraft's deadline. A failure or a
    /// timeout closes the connection.
    async fn ask<Request: Serialize, Answer: DeserializeOwned>(
        &mut self,
        kind: u8,
        request: &Request,
        option: &RPCOption,
    ) -> Result<Answer, RpcFailure> {
        let body = postcard::to_vec(request).map_err(retry_now)?;
        let exchange = async {
            let connection = match self.connection.take() {
                Some(open) => open,
                None => Connection::open(&self.address).await?,
            };
            let answer = connection.ask(kind, body).await;
            answer.inspect(|_| self.connection = Some(connection))
        };
        let answer = tokio::time::timeout(option.hard_ttl(), exchange).await.map_err(retry_now)?;
        let answer = answer.map_err(retry_later)?;
        let answer: Result<Answer, RaftError<TypeConfig>> =
            postcard::from_bytes_exact(&answer.body).map_err(retry_now)?;
        answer.map_err(retry_later)
    }
}

/// Each link has one append in flight. The server handles every frame in its own task, so
/// pipelined appends could reach a follower's log out of order.
impl RaftNetworkV2<TypeConfig> for Link {
    type SnapshotData = ();

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendResult<TypeConfig>, RpcFailure> {
        let appended: StreamAppendResult<TypeConfig> = self.ask(APPEND, &request, &option).await?;
        Ok(appended.map_err(Into::into))
    }

    async fn full_snapshot(
        &mut self,
        _: VoteOf<TypeConfig>,
        _: SnapshotOf<TypeConfig, ()>,
        _: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>> {
        Err(NetworkError::new(&no_snapshots()).into())
    }

    async fn vote(
        &mut self,
        request: VoteRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<VoteResponse<TypeConfig>, RpcFailure> {
        self.ask(VOTE, &request, &option).await
    }
}

/// Handles a Raft message from another member.
pub async fn answer_member(raft: &Raft<TypeConfig, State>, frame: &Frame) -> (u8, Vec<u8>) {
    match handle(raft, frame).await {
        Ok(answer) => (DONE, answer),
        Err(error) => (NOT_DONE, error.to_string().into_bytes()),
    }
}

async fn handle(
    raft: &Raft<TypeConfig, State>,
    frame: &Frame,
) -> Result<Vec<u8>, Box<dyn Error + Send + Sync>> {
    Ok(match frame.kind {
        APPEND => {
            let appended = raft.append_entries(postcard::from_bytes_exact(&frame.body)?).await;
            // `AppendResult` is not serializable.
            let appended: Result<StreamAppendResult<TypeConfig>, _> =
                appended.map(|result| result.map_err(Into::into));
            postcard::to_vec(&appended)?
        }
        VOTE => postcard::to_vec(&raft.vote(postcard::from_bytes_exact(&frame.body)?).await)?,
        _ => Vec::new(),
    })
}
