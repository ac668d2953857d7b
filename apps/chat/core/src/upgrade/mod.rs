//! Sets a new chat's rules version, and raises it when the replicas approve.

mod genesis;
mod switch;

pub(crate) use genesis::begin;
pub use switch::ChatSwitch;
pub(crate) use switch::apply;

use crate::formats::Refusal;

type Outcome<T> = Result<T, Refusal>;
