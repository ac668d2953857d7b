//! Joining a cluster with a token (H26 to H29), which is how `outvote gather` works.
//!
//! The inviter's command writes an [`OpenInvitation`] into the replica directory and prints a
//! [`JoinToken`]. Each new machine sends the token's secret to the inviter's replica, which keeps a
//! waiting list. The owners compare the machines' codes, and each new machine saves the committee
//! that its owner confirmed. From there on, the machines join through an ordinary membership
//! change.
//!
//! The command and the replica share only files and the client port, because the replica may run
//! in another process.

mod confirmation;
mod invitation;
mod inviter_connection;
mod token;
mod waiting_list;

pub use confirmation::Confirmation;
pub use invitation::OpenInvitation;
pub use inviter_connection::{InviterConnection, applicant_of, newcomer_of, sign_application};
pub use token::{InviterRoute, JoinToken, TokenError, TokenKind};
pub(super) use waiting_list::WaitingRoom;
pub use waiting_list::is_same_name;
