//! Automatic batching: commands that are waiting at the same moment share one signed request.
//!
//! 1. `Client::execute` appends the command to its session's `queue` and returns an `Execution`.
//! 2. The driver takes commands from the front of the queue and signs them as one request
//!    (`sending`). It takes whatever is there, unless many batches are already in flight. `limits`
//!    decides how many commands may be taken.
//! 3. When `f + 1` replicas agree on the request's results, each caller receives its own result.
//!
//! Commands keep their order because batches receive consecutive nonces, and replicas execute a
//! session's requests in nonce order, whichever order the leader proposes them in (E2, E3).

mod outcome;

mod limits;
mod queue;

mod execution;
mod sending;

pub use execution::{ExecuteError, Execution, PendingExecution};
pub use outcome::Executed;
pub(crate) use queue::CommandQueues;
pub(crate) use sending::Batches;
