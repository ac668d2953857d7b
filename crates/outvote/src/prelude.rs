//! The names that most programs need: `use outvote::prelude::*`.
//!
//! To derive `Serialize` and `Deserialize`, your `Cargo.toml` must also list `serde`.

#[doc(no_inline)]
pub use crate::{
    application::{
        Context, Logic, StateMachine, StateReader, StateWriter, StateWriterExt, TimerId, TypedSandbox,
    },
    client::{CallError, Client, ClientExt, Cursor, TypedClient},
    committee::ReplicaId,
    keys::PublicKey,
    peer::Peer,
    protocol::WallTime,
    table::{Changes, ReadState, Table, TableList},
    testing::{Cluster, Lie},
};
#[doc(no_inline)]
pub use outvote_sdk::prelude::{Deserialize, Serialize};
