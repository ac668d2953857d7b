//! A user's connection to the replicas.
//!
//! [`ChatSession`] resolves names and sends operations, and its [`Reader`] sends signed queries and
//! decrypts the responses. Operations, queries and responses are the types of `outvote_chat_core`.
//!
//! ```no_run
//! use outvote_chat_core::ChatOperation;
//! use outvote_chat_client::session::{ChatSession, Frontend};
//! use outvote_chat_client::{Error, Notice};
//! use outvote_sdk::unstable::directory::ClientDir;
//! use std::sync::Arc;
//!
//! struct Console;
//!
//! impl Frontend for Console {
//!     fn notice(&self, notice: &Notice) {
//!         eprintln!("{notice}");
//!     }
//! }
//!
//! async fn remove_ben() -> Result<(), Error> {
//!     let dir = ClientDir::new("chat-data");
//!     let session = ChatSession::new(dir, Some("ada".into()), Arc::new(Console));
//!     let room = session.resolve_room("garden").await?;
//!     let member = session.find_person("ben").await?;
//!     session.send(&ChatOperation::Remove { room, member }).await?;
//!     // Unlike `ChatClient`, a session has no background task.
//!     session.maintain_keys().await;
//!     Ok(())
//! }
//! ```

mod blobs;
mod chat_session;
mod early_responses;
mod freshness;
mod frontend;
mod idle_connections;
pub(crate) mod mark_sender;
mod mark_transport;
mod outage;
mod outbox;
mod pending_after_move;
mod preferences;
mod profile_cache;
mod queries;
mod quorum;
mod reader;
mod responses;
mod unconfirmed;
mod upgrade;
mod watched_query;

pub use crate::store::{NotifyLevel, NotifyLevels};
pub(crate) use blobs::transfer_error;
pub use chat_session::{ChatSession, check_name};
pub(crate) use chat_session::{LastReview, no_identity};
pub(crate) use freshness::DualInstant;
pub use frontend::Frontend;
pub(crate) use mark_sender::{has_plausible_time, time_after};
pub use outbox::Sent;
pub(crate) use profile_cache::Profiles;
pub(crate) use quorum::RollCall;
pub use reader::Reader;
pub use responses::{invitation_required, unexpected_response};
pub(crate) use unconfirmed::StoredMessage;
pub use watched_query::Changes;
pub(crate) use watched_query::WatchedQuery;
