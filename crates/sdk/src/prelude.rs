//! The names that most programs need: `use outvote_sdk::prelude::*`.
//!
//! To derive `Serialize` and `Deserialize`, your `Cargo.toml` must also list `serde`.

#[cfg(feature = "sandbox")]
#[doc(no_inline)]
pub use crate::application::TypedSandbox;
#[doc(no_inline)]
pub use crate::{
    application::{Context, Logic, StateMachine, StateReader, StateWriter, StateWriterExt, TimerId},
    client::{CallError, Client, ClientExt, Cursor, TypedClient},
    keys::PublicKey,
    protocol::WallTime,
    table::{Changes, ReadState, Table, TableList},
};
#[doc(no_inline)]
pub use serde::{Deserialize, Serialize};
