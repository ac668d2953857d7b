//! Durability: what must be on disk before a message is sent, and how a replica recovers after a
//! crash.
//!
//! A replica that forgets its votes can contradict them, which is as dangerous as lying. Safety
//! therefore depends on this module as much as on `agreement`.

mod promise;

mod entering;
mod log_contents;
mod recover;

mod reminder;
mod rollback;
mod statement;

pub(crate) use entering::EpochEntry;
pub(crate) use log_contents::LogContents;
pub(crate) use promise::{Disk, Lock};
pub(crate) use reminder::{HighestStatements, SentReminder};
pub(crate) use rollback::OwnStatements;
