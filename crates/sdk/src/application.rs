//! Define your replicated application.
//!
//! Implement [`StateMachine`] to work with your own types, and keep its data in
//! [`Table`](crate::table::Table)s. Implement [`Application`] instead to work with bytes in any
//! format. [`TypedSandbox`] and [`Sandbox`] run them in unit tests and detect non-determinism.

pub use crate::adapter::TypedApplication;
pub use crate::sandbox::TypedSandbox;
pub use crate::state_machine::StateMachine;
pub use outvote_ledger::{Answer, Application, Context, Sandbox, StateReader, StateWriter};
