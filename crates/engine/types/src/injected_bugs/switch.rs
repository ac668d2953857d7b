//! Tracks which injected bug is enabled in this process. This module may use `std` and the
//! environment because it is only compiled with the feature `injected-bugs`.

extern crate std;

use super::Bug;
use alloc::format;
use core::sync::atomic::{AtomicU16, Ordering};

/// The environment variable that names the bug to enable in a test program.
const VARIABLE: &str = "OUTVOTE_INJECTED_BUG";
/// Sentinel value: no bug is enabled.
const NONE: u16 = u16::MAX;
/// Sentinel value: the environment variable has not been read yet.
const UNREAD: u16 = NONE - 1;
static SELECTED_BUG: AtomicU16 = AtomicU16::new(UNREAD);

/// Enables one bug for the whole process, or disables all bugs if given `None`.
pub fn inject(bug: Option<Bug>) {
    SELECTED_BUG.store(bug.map_or(NONE, |bug| bug as u16), Ordering::SeqCst);
}

/// Returns true if `bug` is enabled.
#[must_use]
pub fn is_on(bug: Bug) -> bool {
    match SELECTED_BUG.load(Ordering::Relaxed) {
        UNREAD => first() == bug as u16,
        selected => selected == bug as u16,
    }
}

#[cold]
fn first() -> u16 {
    let name = std::env::var(VARIABLE).unwrap_or_default();
    let bug = Bug::ALL.iter().find(|bug| format!("{bug:?}") == name);
    let number = bug.map_or(NONE, |bug| *bug as u16);
    SELECTED_BUG.store(number, Ordering::SeqCst);
    number
}

const _: () = assert!(Bug::ALL.len() < UNREAD as usize, "each injected bug has a number");
