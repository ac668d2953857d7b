//! Runs a replica's start on a thread of its own. Opening the data can replay many blocks, which
//! must not block the runtime of the program that embeds the replica.

use crate::process::NodeError;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;

/// The stack of a main thread, because the application runs here too.
const STACK_BYTES: usize = 8 << 20;

/// Drives `start` on a new thread, with the current runtime's sockets, timers and tasks. Dropping
/// the returned future cancels it at its next `await`.
pub(super) async fn on_own_thread<T: Send + 'static>(
    start: impl Future<Output = Result<T, NodeError>> + Send + 'static,
) -> Result<T, NodeError> {
    let runtime = Handle::current();
    let (mut sender, outcome) = oneshot::channel();
    let work = move || {
        let unless_cancelled = async {
            tokio::select! {
                biased;
                () = sender.closed() => None,
                started = start => Some(started),
            }
        };
        if let Some(started) =
            catch_unwind(AssertUnwindSafe(|| runtime.block_on(unless_cancelled))).transpose()
        {
            // If the caller has given up, this drops the replica, which stops it.
            drop(sender.send(started));
        }
    };
    let thread = std::thread::Builder::new().name("start".into()).stack_size(STACK_BYTES);
    let thread = thread.spawn(work).map_err(NodeError::Thread)?;
    let started = outcome.await.map_err(|_| NodeError::Panicked)?;
    // The caller may connect at once. Under Wine, a listener loses its registration if a connection
    // arrives while the thread that registered it is exiting.
    drop(spawn_blocking(move || thread.join()).await);
    started.unwrap_or_else(|panic| resume_unwind(panic))
}
