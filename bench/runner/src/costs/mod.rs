//! Measures the resources that replicas and clients use. `usage` reads the kernel's counters,
//! `threads` splits CPU time by thread, `instructions` splits it by kind of work, and `calls` lists
//! system calls.

mod calls;
mod instructions;
mod threads;
mod usage;

pub(crate) use calls::SHOWN;
pub use calls::{Call, Deed, calls_of};
pub(crate) use instructions::Sampler;
pub use instructions::{Kind, kind_of, kinds_of};
pub use threads::{Breakdown, Cost};
pub use usage::{Usage, cpu_seconds_of_stat, kib_of_status};
