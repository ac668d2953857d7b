//! Validates names, cleans pasted text, and escapes untrusted text for a terminal. This crate is
//! internal to Outvote.

mod escape;
mod joiners;
mod names;
pub mod pasted;

pub use escape::{escape, escape_lines, escape_name, is_hidden, is_unseen};
pub use names::{MAX_NAME_BYTES, composed, is_name};
