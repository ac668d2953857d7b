//! A user's connection to the replicas: signed queries, and requests that are sent unchanged.

mod chat_session;
mod freshness;
mod frontend;
mod outbox;
mod preferences;
mod queries;
mod reader;
mod responses;

pub use chat_session::{ChatSession, check_name};
pub(crate) use chat_session::{LastReview, no_identity};
pub(crate) use freshness::DualInstant;
pub use frontend::Frontend;
pub use outbox::Sent;
pub use queries::without_role;
pub use reader::Reader;
pub use responses::{INVITATION_NEEDED, invitation_required, unexpected_response, upgrade_required};
