//! The code that only rules versions 1 to 11 need. Replicas replay old blocks when they restart,
//! restore or join, so it must produce the same results for ever (G3). Never change its behaviour.
//!
//! This module is private to the crate, and the current rules and queries must not use it. Where an
//! earlier version differs from a current rule in a detail, that rule tests a predicate of
//! [`Rules`](crate::formats::Rules) instead.

pub(crate) mod first_rules;
pub(crate) mod migration;
mod migration_to_11;
mod migration_to_12;
pub(crate) mod operations;
pub(crate) mod queries;

use crate::formats::Refusal;

type Outcome<T> = Result<T, Refusal>;
