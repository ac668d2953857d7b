//! Synchronisation primitives. The modules that `testing/schedules` tests must import them from
//! here, because that crate replaces this module to control thread interleavings.

pub(crate) use std::sync::{Arc, Mutex, MutexGuard, PoisonError, atomic};
pub(crate) use tokio::sync as tasks;
