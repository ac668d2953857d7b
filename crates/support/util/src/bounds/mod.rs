//! Resource limits and fair sharing between clients.
//!
//! Anything that an untrusted party can make grow must have a limit, and a client that uses a lot
//! should delay only itself. This module provides generic building blocks for that. It uses no
//! socket or clock.
//!
//! | Item | Purpose |
//! | --- | --- |
//! | [`Budget`] | A shared quota of bytes or slots |
//! | [`FairQueue`] | Round-robin scheduling between owners |
//! | [`TokenBucket`] | Rate limiting |
//! | [`DutyCycle`] | Throttling of background work |
//! | [`RecentMap`] | A bounded cache of recent entries |
//! | [`largest_above`] | Choosing whom to evict for a new arrival |
//!
//! Three kinds of code do not use these limits. Code that waits for capacity uses Tokio's
//! semaphore, which keeps waiters in order. The request pool sorts by key, so that all replicas
//! reach the same order. Files that shuttle explores keep their own counters, which it must be able
//! to see.

mod budget;
mod duty_cycle;
mod eviction;
mod fair_queue;
mod recent;
mod token_bucket;

pub use budget::{Budget, Reservation};
pub use duty_cycle::DutyCycle;
pub use eviction::largest_above;
pub use fair_queue::FairQueue;
pub use recent::RecentMap;
pub use token_bucket::TokenBucket;
