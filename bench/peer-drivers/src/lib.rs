//! Generates load on other systems through their ordinary client interfaces. It compiles the
//! `keys`, `loops` and `recorder` files of `outvote bench`, so all systems are measured alike.
//!
//! `etcd`, `cometbft` (with `http_client`) and `members` are the clients for each system, and
//! `target` gives them one interface. `load` measures writes, `reads` measures etcd's reads, and
//! `failover` kills the leader.

#[path = "../../runner/src/load/keys.rs"]
pub mod keys;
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
