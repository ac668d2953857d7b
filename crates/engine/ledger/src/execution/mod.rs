//! Applies committed blocks to the state, executing each client's operations exactly once and in
//! order.
//!
//! The [`Executor`] receives a block, `block_run` processes its requests according to the rules in
//! [`session`], and the [`Application`] applies each operation. `flush` makes the new state
//! durable.

mod answer_budget;
mod block_run;
pub mod executor;
mod flush;
mod history;
mod initial_state;
mod logic_record;
mod monitor;
pub mod sandbox;
pub mod session;
mod session_cache;
mod successes;
mod timers;

pub use executor::{Executor, ExecutorConfig, Reading};
pub use initial_state::{InitialState, was_created_with_rules};
pub use monitor::{CommandOutcome, LoggedCommand, Monitor};
pub use outvote_application::{Application, Context};
pub use sandbox::Sandbox;
pub use session::SessionState;
pub use timers::FIRST_TIMER_POSITION;

pub(crate) use executor::{Executed, FORMAT};
pub(crate) use logic_record::declarations_in;
pub(crate) use session::without_held_requests;
