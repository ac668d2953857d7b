//! Fixtures that run the `outvote` program as a user does. `stage` runs commands in a temporary
//! directory, `running` starts single replicas, `demo` starts the demo, `shared` runs one cluster
//! for many tests, and `terminal` provides a pseudo-terminal. The test passes the program's path,
//! which only its own package knows.
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

mod demo;
mod pty;
mod running;
mod shared;
mod stage;
mod terminal;

pub use demo::{Demo, history, is_last, kill};
pub use running::{Running, all_reach_each_other, chat_goes_on, show_end, wait_for_quorum};
pub use stage::{Ended, NOTHING_WAITS, PATIENCE, Stage, ended, time_of, until_is};
pub use terminal::Terminal;
