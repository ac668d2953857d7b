//! Keeps devices' signed requests while the replicas cannot execute them. The rules U7 to U11 in
//! `apps/chat/docs/spec/unconfirmed-messages.md` specify this.

mod service;
mod store;
mod subject;

pub(crate) use service::{Hint, Unconfirmed};
pub(crate) use store::Refusal;
