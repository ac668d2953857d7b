//! Synchronisation and threading primitives. Files that are covered by thread-schedule tests must
//! import them only from here, because `testing/schedules` replaces this module with a version that
//! controls which thread runs next.

pub(crate) use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError, atomic, mpsc};
pub(crate) use std::thread;
pub(crate) use tokio::sync as tasks;
