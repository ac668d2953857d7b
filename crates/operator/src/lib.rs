//! The operator commands of Outvote for your own application: `gather`, `init`, `committee`,
//! `start`, `service`, `status`, `doctor`, `config`, `evidence`, `backup`, `restore`, `reject`,
//! `rebuild`, `snapshot`, `testnet` and `dev`.
//!
//! With these commands, your program runs as a replica and manages its own cluster. Pass your
//! program's name and a function that creates your [`Application`](outvote::Application) to
//! [`main`]:
//!
//! ```no_run
//! # use outvote::{Answer, Application, Context, StateReader, StateWriter};
//! # struct Shop;
//! # impl Application for Shop {
//! #     fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer { todo!() }
//! #     fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer { todo!() }
//! #     fn logic(&self) -> outvote::application::Logic { outvote::logic!() }
//! # }
//! fn main() -> std::process::ExitCode {
//!     outvote_operator::main("my-shop", || Shop)
//! }
//! ```
//!
//! A [`StateMachine`](outvote::StateMachine) also gets `check-upgrade`, `state dump` and
//! `generate typescript`, which work with its types.
//!
//! To add commands of your own, such as `send`, flatten [`Command`] into your `clap` command line.
//! To serve browsers, use [`Program::web_api`], and for your own HTTP routes [`Program::routes`].
//! If you already have an axum server, merge [`web_api`] into it instead.
//!
//! # Run it on four machines
//!
//! ```sh
//! my-shop gather --address ada.example.org:4100         # prints a token for the others
//! my-shop gather TOKEN --address ben.example.org:4100   # on each of the other machines
//! ```
//!
//! The owners then compare four codes. To set up the cluster by hand instead:
//!
//! ```sh
//! # On each machine: create keys, and send the public identity file to one operator.
//! my-shop init --address ada.example.org:4100 --output json > ada.json
//!
//! # That operator creates the committee file, which lists the replicas, and sends it to everyone.
//! my-shop committee create ada.json ben.json cy.json dee.json -o committee.toml
//!
//! # On each machine: install the committee file and start the replica.
//! cp committee.toml my-shop-data/config/
//! my-shop start
//!
//! # In another terminal:
//! my-shop status
//! ```
//!
//! A replica keeps its keys, settings and data in its replica directory. That is `./my-shop-data`
//! for a program named `my-shop`, unless `--home` or the environment variable `OUTVOTE_HOME`
//! selects another directory. Clients need only `committee.toml`.
//!
//! With the Cargo feature `overlay`, replicas need no public address: leave out `--address`, and
//! pass `--relays` to `init`. The machines then connect through their home routers or a relay.
//! Your own clients, and replicas that you start yourself, use the transport [`NatTraversal`].
//!
//! The exit code is 0 on success, 1 if the command failed, and 2 for wrong arguments or settings.

// `commands` and `program_commands` have one module for each command. They share the other modules,
// such as `diagnosis` (the reports in plain words) and `embedding` (a user's program).
mod cluster_files;
mod command_line;
mod diagnosis;
mod embedding;
mod logging;
mod program_commands;
#[cfg(feature = "unstable")]
pub mod unstable;

use cluster_files::snapshot_marker;
use command_line::{command, https, parameters};
use diagnosis::{advice, blob_status, disk_status, fork, membership, rejoining, stuck_commands};
use embedding::{nat_traversal, program, web};
use logging::{log_filter, log_writer};

// These modules are public only for the `outvote` program, and have no stable interface.
#[doc(hidden)]
pub mod commands;
#[doc(hidden)]
pub mod common;
#[doc(hidden)]
pub mod overlay;
#[doc(hidden)]
pub mod process;
#[doc(hidden)]
pub mod service;

#[doc(hidden)]
pub use cluster_files::{cluster_dir, file_system, snapshot_source};
#[doc(hidden)]
pub use command_line::{arguments, help, mode_option};
#[doc(hidden)]
pub use diagnosis::proof_file;
#[doc(hidden)]
pub use embedding::hooks;

pub use command::Command;
pub use nat_traversal::NatTraversal;
pub use program::{Program, main};
pub use web::web_api;
