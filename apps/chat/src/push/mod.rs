//! Sends Web Push notifications. Every replica runs one sender, and the replicas take turns.
//! `apps/chat/docs/spec/push.md` describes the protocol.
//!
//! `backlog`, `schedule`, `seen`, `failures` and `positions` are state machines without I/O, which
//! receive the time as an argument. `endpoint`, `vapid`, `network` and `sender` make the HTTP
//! request. `notifier` connects all of them to the node. The exports exist only for tests.
//!
//! The sender reads subscriptions directly from the state, because one faulty access check in a
//! query would publish their keys.
//! The sender uses no pooled HTTP client, because it must check each address itself, and pushes are
//! rare.

mod config;
mod status;

mod backlog;
mod failures;
mod positions;
mod schedule;
mod seen;

mod endpoint;
mod network;
mod sender;
mod vapid;

mod notifier;

pub use crate::http::routes_with_push as routes;
pub use backlog::{Backlog, NewMessage};
pub use config::PushConfig;
pub use failures::{Failure, Failures};
pub use network::{Network, Stream, SystemNetwork};
pub(crate) use notifier::{Notifier, SeenError};
pub use schedule::{Outcome, Schedule, rank};
pub use seen::{Admission, Seen, SeenLimit};
pub use sender::Sender;
pub use status::{PushFailure, PushStatus};

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a table. Poisoning is ignored, because a stale entry costs at most one notification.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
