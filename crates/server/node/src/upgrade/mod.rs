//! Checks whether a new program can continue from the data that an earlier one has stored.

pub mod shapes;

pub(crate) use shapes::{RawEntry, Upgrade, command_variants, read_entries};
