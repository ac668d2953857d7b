//! Outvote without the server, for programs that are only clients.
//!
//! This crate contains everything in the crate `outvote` that does not run a
//! replica, under the same names. It does not build the consensus engine, the HTTP server or the
//! database. Use it in a client, and in a crate that shares your [`StateMachine`] between your
//! client and your replicas. The feature `sandbox` adds `TypedSandbox` for unit tests.
//!
//! Connect a [`Client`], and call your application through a [`TypedClient`], as below. The crate
//! `outvote-operator` runs the replicas, and browsers use the JavaScript package `outvote-client`.
//! The tutorial, `docs/tutorial.md` in the repository, builds a whole application.
//!
//! ```no_run
//! use outvote_sdk::{KeyFile, KeyRole, prelude::*, read_committee};
//! use std::{error::Error, sync::Arc};
//!
//! const TOTAL: Table<(), u64> = Table::new("total");
//!
//! struct Sum;
//!
//! impl StateMachine for Sum {
//!     type Command = u64;
//!     type Output = ();
//!     type Query = ();
//!     type Response = u64;
//!     type Error = String;
//!
//!     fn apply(&self, _: &Context, n: u64, state: &mut StateWriter<'_>) -> Result<(), String> {
//!         let total = TOTAL.get(state, &()).unwrap_or(0).checked_add(n).ok_or("overflow")?;
//!         TOTAL.insert(state, &(), &total);
//!         Ok(())
//!     }
//!
//!     fn query(&self, (): (), state: &StateReader<'_>) -> Result<u64, String> {
//!         Ok(TOTAL.get(state, &()).unwrap_or(0))
//!     }
//!
//!     fn logic(&self) -> Logic {
//!         outvote_sdk::logic!()
//!     }
//!
//!     fn tables(&self, tables: &mut TableList) {
//!         tables.add(TOTAL);
//!     }
//! }
//!
//! # async fn run() -> Result<(), Box<dyn Error>> {
//! let committee = read_committee("committee.toml")?;
//! let key = Arc::new(KeyFile::load_or_create("user.key", KeyRole::Client)?);
//! let sum = Client::builder(committee).identity(key).connect().await?.typed::<Sum>();
//! sum.execute(5).await?;
//! println!("the total is {}", sum.query_latest(()).await?);
//! # Ok(()) }
//! ```

#[doc(hidden)]
pub mod active_rules;
pub mod application;
pub mod blobs;
#[doc(hidden)]
pub mod block_events;
pub mod client;
pub mod codec;
pub mod committee;
pub mod keys;
#[doc(hidden)]
pub mod member_list;
pub mod prelude;
pub mod proofs;
pub mod protocol;
pub mod table;
pub mod transport;
#[cfg(feature = "unstable")]
pub mod unstable;

mod adapter;
mod committee_loading;
mod query_version;
mod rules;
#[cfg(feature = "sandbox")]
mod sandbox;
mod schedule;
mod schema;
mod state_machine;
mod typed_client;

#[doc(inline)]
pub use outvote_macros::logic;

#[doc(inline)]
pub use {
    application::{Answer, Application, Context, StateMachine, StateReader, StateWriter},
    client::{CallError, Client, ClientExt, Cursor, TypedClient},
    committee::{CommitteeFile, Mode, read_committee},
    keys::{KeyFile, KeyPair, KeyRole, PublicKey},
    proofs::Receipt,
    protocol::Digest,
    table::Table,
};
