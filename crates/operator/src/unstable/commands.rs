//! What an application's own commands need in order to behave like the operator commands.
//!
//! A command flattens [`HomeDir`] into its arguments, which gives it `--home` and a client's
//! directory (see `outvote_sdk::unstable::directory`). It returns a [`Failure`], which has the
//! message and the exit code. Errors of the client and of the directory convert into one.
//!
//! ```no_run
//! use outvote_operator::unstable::commands::{ClusterStatus, Failure, HomeDir};
//! use outvote_operator::unstable::commands::{runtime, unless_stopped};
//! use outvote_operator::unstable::console;
//!
//! /// Fails unless every replica responds.
//! #[derive(clap::Args)]
//! struct Ping {
//!     #[command(flatten)]
//!     home: HomeDir,
//! }
//!
//! impl Ping {
//!     fn run(self) -> Result<(), Failure> {
//!         runtime()?.block_on(unless_stopped(async {
//!             let client = self.home.dir().connect(None).await?;
//!             let status = ClusterStatus::fetch(&client, &self.home.machine_names()).await?;
//!             match status.replicas.iter().find(|replica| !replica.reachable) {
//!                 Some(one) => Err(Failure::failed(format!("replica {} is offline", one.id))),
//!                 None => console::line("every replica responds"),
//!             }
//!         }))
//!     }
//! }
//! ```

#[doc(inline)]
pub use crate::{
    common::cluster_status::{ClusterStatus, MemberStatus},
    common::connection::runtime,
    common::failure::Failure,
    common::home_dir::{HomeDir, default_replica_home},
    common::sending::write_deadline,
    common::stopping::unless_stopped,
    process::StopSignal,
};
