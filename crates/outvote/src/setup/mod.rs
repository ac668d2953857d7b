//! Found a cluster, join one, back up and restore, from your own program.
//!
//! The operator's commands are built on these calls. None of them prints anything or uses the
//! network, so your program decides how identities and the invitation travel. They block on the
//! disk, so call them through `spawn_blocking` while a replica runs on the same runtime.
//!
//! ```no_run
//! use outvote::setup::{self, NewCluster, NewReplica, PublicIdentity};
//! use outvote::{Application, Mode, Node, NodeDir};
//!
//! # type Done = Result<(), Box<dyn std::error::Error>>;
//! # fn exchange(_: PublicIdentity) -> Vec<PublicIdentity> { Vec::new() }
//! # fn run(chat: impl Application) -> Done {
//! // Every member creates a replica directory, and sends its public identity to the others.
//! let own = NewReplica::new("ada").name("ada").open_or_create(&chat)?;
//! let identities: Vec<PublicIdentity> = exchange(own);
//! // One member founds the cluster, and sends the invitation to the others.
//! let invitation = NewCluster::new(&identities).found(&chat)?;
//! // Every member joins, and then starts its replica.
//! let dir = NodeDir::new("ada");
//! setup::join(&dir, &invitation, Mode::Byzantine, identities.iter().map(PublicIdentity::member))?;
//! let node = Node::open(dir, chat)?;
//! # Ok(()) }
//! ```
//!
//! `docs/reference/setup.md` in the repository also describes how to add a member later.

#[doc(hidden)]
pub mod steps;

mod backup;
mod error;
mod files;
mod identity;
mod joining;
mod listening;
mod new_cluster;
mod new_replica;
mod restoration;
mod restore;
mod restore_source;
mod succession;

pub use backup::{BackupSummary, back_up};
pub use error::{Refusal, SetupError};
pub use identity::PublicIdentity;
pub(crate) use joining::install;
pub use joining::{invitation, join};
pub use new_cluster::NewCluster;
pub use new_replica::NewReplica;
pub use restore::Restore;
pub(crate) use succession::succeed_alone;
