//! The extension points for applications. `outvote::unstable` sorts them by job, and describes
//! them.

pub use crate::config::register_section;
pub use crate::process::{
    AppFile, Note, Section, StatusPart, register_files, register_status_part, status_notes, status_part,
    status_part_names,
};
pub use crate::serving::{
    Attestation, ClientCall, Connection, SendError, Subject, approve_rules, approve_rules_at_once, attest,
    broadcast, is_reachable, publish_status_part, receive, receive_broadcasts, receive_client_calls, section,
    signed_changes,
};
