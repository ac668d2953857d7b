//! The group chat's formats and its replicated state machine, without a server. This crate is
//! internal to Outvote, and `outvote-chat` re-exports all of it.
//!
//! [`Chat`] is the application that replicas run. Clients send an encoded [`ChatOperation`] to
//! write or an encoded [`ChatQuestion`] to read, and decode the response with
//! [`ChatAnswer::parse`]. Permissions depend only on the order of the log: an operation sees
//! exactly the state that all earlier operations produced.
//!
//! New users join through an invitation link. The web app and the command-line client create
//! private rooms and direct messages with end-to-end encryption ([`sealed`]), so members can read
//! them and replicas cannot. A replica's operator could still tamper with the web app that the
//! replica serves.
//!
//! Suggested reading order: `formats` defines the wire format. `keys` and `state` define the stored
//! state. `rules` has one file per user action, `queries` has one file per kind of query, and
//! `chat` connects them to the engine. `upgrade` switches between rules versions, and `history`
//! executes the earlier ones. [`view`] computes what clients display. [`import`] and [`terminal`]
//! are helpers for client programs.

// Each module uses only those that are declared above it.
#[cfg(not(feature = "injected-bugs"))]
mod injected_bugs;
#[cfg(feature = "injected-bugs")]
pub mod injected_bugs;
pub mod terminal;

mod formats;

pub mod devices;
pub mod import;
pub mod view;

pub mod sealed;

mod keys;
mod state;

mod rules;

mod queries;

mod history;
mod upgrade;

mod chat;

pub use chat::Chat;
pub use formats::{
    Access, Attachment, BannedPerson, BlobAttachment, BlobRefusal, Change, ChatAnswer, ChatError,
    ChatOperation, ChatQuestion, Content, EditTag, EntryView, FIRST_NOTE, GivenApproval, IdentityView,
    Invitation, InvitationState, InvitationStatus, InvitationView, LOBBY, MAX_BLOB_FILE_BYTES,
    MAX_CONTENT_BYTES, MAX_EDITS, MAX_FILE_BYTES, MAX_GUESTS, MAX_INVITATIONS, MAX_LABEL_BYTES, MAX_MARKS,
    MAX_NAME_BYTES, MAX_NOTIFIED, MAX_PAGE, MAX_SIGN_BYTES, MAX_TEXT_BYTES, MemberView, MessageView,
    NEWEST_RULES, Nick, Opens, OwnerView, PIECE_BYTES, PersonInRoom, PersonName, PushLevel, PushSubscription,
    ReadMark, Refusal, Registration, Reported, Restriction, Role, RoomName, RoomSummary, RoomTitle, RoomView,
    SignedOperation, Title, composed, direct_name, explain_rejection, is_name, is_shown_as_picture,
    rules_statement, upgrade_statement,
};
pub use formats::{Decision, UserUsage};
pub use rules::{capacity_statement, owner_link_operation, owner_link_statement};

// These are public only for our own routes and clients, and have no stable interface.
#[doc(hidden)]
pub use formats::unconfirmed::StoreMessage;
#[doc(hidden)]
pub use formats::{
    MAX_PROFILE_PICTURE_BYTES, MAX_PROFILE_PICTURE_PIXELS, Mark, OLD_POLL_ENDING, PollChoice, PollContent,
    PollError, PollTag, ProfileView, Vote, confusable_forms, is_display_name, is_visible_name, poll_digest,
};
#[doc(hidden)]
pub use formats::{is_withdrawable, is_withdrawal, withdrawal_index};
#[doc(hidden)]
pub use {
    chat::is_personal, queries::edits::edited_entries, queries::readers, queries::subscriptions,
    queries::writers, upgrade::ChatSwitch,
};
