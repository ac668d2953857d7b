//! The group chat: state machine, HTTP routes and the built page.
//!
//! [`Chat`] is what replicas run. Clients send an encoded [`ChatOperation`], or an encoded
//! [`ChatQuestion`] as a query, and read the reply with [`ChatAnswer::parse`]. Who may do what is
//! decided by the agreed order alone: an operation sees exactly the state that all operations
//! before it left.
//!
//! People come in by an invitation link. The page and the terminal make new invite-only and direct
//! rooms [`sealed`], so that only members read them and no replica does. A machine's owner could
//! still change the page that it serves.
//!
//! Reading order: `operation`, `content`, `question`, `answer`, `refusal` are what is said; `keys`
//! and `records` are what is kept; `rules` has one file for each thing that people do;
//! `questions` has one file per kind of answer; `chat` ties them together. [`view`] is what people
//! see of it. [`import`] and [`terminal`] are for programs that talk to a cluster; `http` is what a
//! replica's page asks.

mod answer;
mod content;
mod discretion;
mod invitation_state;
mod names;
mod operation;
mod question;
mod refusal;
mod signed_operation;
mod title;
mod views;

mod device_store;
mod keys;
mod records;
mod store;

mod questions;
mod rules;

mod chat;

pub mod devices;
pub mod import;
mod invitation;
mod joiners;
#[cfg(not(feature = "planted-bugs"))]
mod planted;
#[cfg(feature = "planted-bugs")]
pub mod planted;
pub mod sealed;
pub mod terminal;
pub mod view;

#[cfg(feature = "routes")]
mod http;
#[cfg(feature = "routes")]
mod public_url;

pub use answer::{ChatAnswer, ChatError, IdentityView, MemberView, RoomView};
pub use chat::Chat;
pub use content::{
    Attachment, Change, Content, FIRST_NOTE, MAX_CONTENT_BYTES, MAX_EDITS, Nick, Reported,
    is_shown_as_picture,
};
#[cfg(feature = "routes")]
pub use http::{let_in, owner_link, routes};
pub use invitation::Invitation;
pub use invitation_state::{
    InvitationState, InvitationStatus, InvitationView, MAX_GUESTS, MAX_INVITATIONS, MAX_LABEL_BYTES, Opens,
    SeatView,
};
#[doc(hidden)]
pub use invitation_state::{
    InvitationState as TicketState, InvitationStatus as TicketStatus, InvitationView as TicketView,
    MAX_INVITATIONS as MAX_TICKETS,
};
pub use names::{MAX_NAME_BYTES, composed, direct_name, is_name};
pub use operation::{
    Access, ChatOperation, MAX_FILE_BYTES, MAX_NOTIFIED, MAX_TEXT_BYTES, PIECE_BYTES, Restriction, Role,
};
#[cfg(feature = "routes")]
pub use public_url::public_url;
pub use question::{ChatQuestion, MAX_MARKS, MAX_PAGE, ReadMark, RoomName};
pub use refusal::Refusal;
pub use rules::{
    GivenApproval, LOBBY, NEWEST_RULES, Registration, rules_statement, seat_opening, seat_statement,
};
pub use signed_operation::SignedOperation;
pub use title::{MAX_SIGN_BYTES, RoomTitle, Title};
pub use views::{BannedPerson, EntryView, MessageView, PersonInRoom, PersonName, RoomSummary};
