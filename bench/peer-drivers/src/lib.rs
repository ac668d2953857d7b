//! Drives other systems as their users would, and measures as `outvote bench` does: `loops` and
//! `recorder` are its own files.
//!
//! Reading order: `etcd`, `cometbft` (with `http_client`) and `members` speak to each system;
//! `target` makes them one; `load` loads it; `reads` reads from etcd; `failover` kills who leads.

#[path = "../../runner/src/load/loops.rs"]
pub mod loops;
#[path = "../../runner/src/load/recorder.rs"]
pub mod recorder;

pub mod cometbft;
mod etcd;
mod http_client;
mod members;

mod target;

mod failover;
mod load;
mod reads;

pub use failover::{Failover, failover};
pub use load::{Load, Measured, measure, rate_of_blocks};
pub use reads::{Read, Readers, read};
pub use target::{Kind, Payload, Target};
