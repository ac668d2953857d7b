//! What must be on the disk before a message leaves, and how a replica goes on from it. The other
//! half of safety.

mod promise;

mod entering;
mod log_contents;
mod recover;

mod reminder;
mod rollback;
mod statement;

pub(crate) use entering::Entering;
pub(crate) use log_contents::LogContents;
pub(crate) use promise::{Disk, Lock};
pub(crate) use reminder::{HighestStatements, Shown};
pub(crate) use rollback::OwnStatements;
