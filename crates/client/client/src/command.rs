//! The commands that `Client` handles send to the driver task.

use crate::client::ConnectionState;
use crate::driver_watches::WatchCommand;
use crate::error::ClientError;
use crate::submission::SubmitResult;
use outvote_session::{CommittedBlock, QueryResponse, Receipt, RequestId, SessionKey};
use outvote_types::{Nonce, Operation, PublicKey, ReplicaId, Request, Sequence};
use std::time::SystemTime;
use tokio::sync::{mpsc, oneshot};

/// Builds a request's operations once its nonce is known. Operations that carry an author's
/// signature need this, because that signature covers the nonce.
pub(crate) type MakeOperations = Box<dyn FnOnce(Nonce) -> Vec<Operation> + Send>;

/// The content of a submission.
pub(crate) enum Work {
    /// Operations that the session has yet to sign.
    Operations(Vec<Operation>),
    /// Operations that depend on the nonce.
    Make(MakeOperations),
    /// A request that is already signed.
    Signed(Box<Request>),
    /// A signed request that replaces any other request with the same nonce, and the time after
    /// which it must no longer be sent.
    Replacing(Box<Request>, Option<SystemTime>),
}

impl Work {
    /// Returns the approximate memory use in bytes. Operations that have not been built yet count
    /// as zero.
    pub(crate) fn bytes(&self) -> usize {
        let operations: &[Operation] = match self {
            Self::Operations(operations) => operations,
            Self::Make(_) => &[],
            Self::Signed(request) | Self::Replacing(request, _) => &request.body.operations,
        };
        operations.iter().map(|operation| size_of::<Operation>() + operation.payload.len()).sum()
    }
}

/// The channel on which the driver returns a command's result.
pub(crate) type Responder<T> = oneshot::Sender<Result<T, ClientError>>;
/// The channel that carries blocks to a `BlockStream` stream. The stream's flow control window
/// bounds its length.
pub(crate) type Blocks = mpsc::UnboundedSender<Result<CommittedBlock, ClientError>>;

/// A command from a `Client` handle to the driver.
pub(crate) enum Command {
    Open {
        signer: SessionKey,
        next: Option<Nonce>,
        responder: Responder<()>,
    },
    Close {
        session: PublicKey,
    },
    NextNonce {
        session: PublicKey,
        responder: Responder<Nonce>,
    },
    Submit {
        session: PublicKey,
        work: Work,
        responder: Responder<SubmitResult>,
    },
    /// The session's queue of commands to batch is no longer empty.
    CommandsQueued {
        session: PublicKey,
    },
    Retry {
        request_id: RequestId,
        responder: Responder<SubmitResult>,
    },
    Query {
        query: Vec<u8>,
        min_sequence: Option<Sequence>,
        responder: Responder<QueryResponse>,
    },
    QueryLatest {
        query: Vec<u8>,
        is_eager: bool,
        responder: Responder<QueryResponse>,
    },
    Read {
        query: Vec<u8>,
        is_latest: bool,
        responder: Responder<QueryResponse>,
    },
    /// A command for the watch with this ID.
    Watch(u64, WatchCommand),
    /// Adds a key that connections prove when a query needs it.
    AddSigner(SessionKey),
    /// Shows a request to the replicas of a private application.
    Present(Box<Request>),
    Receipt {
        request_id: RequestId,
        index: u32,
        /// Candidates for the operation's payload, if the caller knows any.
        payloads: Vec<Vec<u8>>,
        responder: Responder<Receipt>,
    },
    ReceiptAt {
        sequence: Sequence,
        position: u32,
        /// Candidates for the operation's payload, if the caller knows any.
        payloads: Vec<Vec<u8>>,
        responder: Responder<Receipt>,
    },
    Follow {
        from: Sequence,
        blocks: Blocks,
        responder: Responder<u64>,
    },
    Consumed {
        follow: u64,
        upto: Sequence,
    },
    Unfollow {
        follow: u64,
    },
    Inspect {
        replica: ReplicaId,
        what: Vec<u8>,
        responder: Responder<String>,
    },
    Behave {
        replica: ReplicaId,
        behaviour: String,
        responder: Responder<String>,
    },
    IsToldBusy {
        responder: Responder<bool>,
    },
    IsStalled {
        responder: Responder<bool>,
    },
    Links {
        responder: Responder<Vec<ConnectionState>>,
    },
}
