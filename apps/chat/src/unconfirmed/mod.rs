//! Keeps devices' signed requests while the replicas cannot execute them. The rules U7 to U11 in
//! `apps/chat/docs/spec/unconfirmed-messages.md` specify this.

mod listing;
mod service;
mod subject;

pub(crate) use service::{Hint, Refusal, Unconfirmed};
