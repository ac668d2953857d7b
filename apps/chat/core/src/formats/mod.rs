//! The bytes that clients and replicas exchange, sign and encrypt. This module knows nothing about
//! the stored state or the rules.

// Operations, queries and their results.
mod answer;
mod approval;
mod decision;
mod operation;
mod query;
pub(crate) mod redaction;
mod refusal;
mod signed_operation;
pub(crate) mod unconfirmed;
mod version;
mod views;

// Names and messages.
mod blob_attachment;
mod content;
mod edit;
mod edit_tag;
mod names;
mod poll;
mod profile;
mod read_mark;
mod subject;
mod title;
mod withdrawal;

// Invitations, devices and encryption.
mod devices;
mod invitation;
mod invitation_state;
mod push_subscription;
mod sealed;

pub use {
    answer::*, approval::*, blob_attachment::*, content::*, decision::*, devices::*, edit::*, edit_tag::*,
    invitation::*, invitation_state::*, names::*, operation::*, poll::*, profile::*, push_subscription::*,
    query::*, read_mark::*, refusal::*, sealed::*, signed_operation::*, subject::*, title::*, version::*,
    views::*, withdrawal::*,
};
