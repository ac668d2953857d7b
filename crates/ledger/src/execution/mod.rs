//! Applies ordered blocks to the state, each client's operations once and in order.
//!
//! The [`Executor`] takes a block, `block_run` runs its requests by the rules of [`session`], and
//! the [`Application`] applies each operation. `flush` makes the result durable.

mod answer_budget;
pub mod application;
mod block_run;
pub mod executor;
mod flush;
pub mod sandbox;
pub mod session;
mod session_cache;

pub use application::{Application, Context};
pub use executor::{Executor, ExecutorConfig};
pub use sandbox::Sandbox;
pub use session::SessionStanding;

pub(crate) use executor::{Executed, FORMAT};
