//! Serves the tasks and routes that an application runs beside its state machine: their settings,
//! their part of the status, and their messages to other replicas.

mod attestation;
mod broadcast;
mod local;
mod messages;

pub(crate) use attestation::Attester;
pub(super) use attestation::sign_attestation;
pub use attestation::{Attestation, Subject, attest, signed_changes};
pub(crate) use broadcast::send_broadcasts;
pub use broadcast::{broadcast, receive_broadcasts};
pub use local::{publish_status_part, section};
pub use messages::{ClientCall, Connection, SendError, is_reachable, receive, receive_client_calls};

use crate::process::{AppSections, StatusParts};
use std::sync::{Mutex, OnceLock};

/// The state that the node shares with the application's tasks.
#[derive(Debug, Default)]
pub(crate) struct Extension {
    /// Set when the node starts.
    pub(crate) sections: OnceLock<AppSections>,
    pub(super) status_parts: Mutex<StatusParts>,
    pub(super) broadcasts: broadcast::Broadcasts,
    pub(super) inboxes: messages::Inboxes,
}
