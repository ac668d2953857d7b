//! A command's dialogue with its user: results on standard output, and notes, questions and
//! progress on standard error.
//!
//! [`Output::print`], [`json`] and [`note`] escape terminal control characters, so their text may
//! come from replicas or other users. [`line()`] and [`try_line`] do not.
//!
//! ```
//! use outvote_operator::unstable::commands::Failure;
//! use outvote_operator::unstable::console::{self, Output};
//!
//! fn cancel(orders: &[u64], output: Output) -> Result<(), Failure> {
//!     // Without a terminal, nobody can answer.
//!     if console::confirm("Cancel these orders?") != Some(true) {
//!         return Err(Failure::usage("nothing was cancelled. Confirm it in a terminal"));
//!     }
//!     console::note("Contacting the replicas...");
//!     output.print(&orders, |orders| format!("cancelled {} orders", orders.len()))
//! }
//! ```

#[doc(inline)]
pub use crate::{
    common::files::replace as replace_file,
    common::output::{
        Output, claim_stdout, confirm, json, line, machine_label, note, redirect_notes, try_line,
    },
    common::progress::bar,
    common::time_format::minute,
    process::END_OF_INPUT,
};
