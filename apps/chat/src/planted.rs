//! Rules that a test can leave out, one at a time, to prove that a search notices it.
//!
//! Without the feature `planted-bugs` nothing of this is left in the program. No release is built
//! with it.

#[cfg(feature = "planted-bugs")]
thread_local! {
    static LEFT_OUT: std::cell::Cell<Option<&'static str>> = const { std::cell::Cell::new(None) };
}

/// Leaves this rule out on this thread, and no other.
#[cfg(feature = "planted-bugs")]
pub fn plant(left_out: Option<&'static str>) {
    LEFT_OUT.set(left_out);
}

/// Whether the rule of this name is left out.
#[cfg(feature = "planted-bugs")]
pub(crate) fn is_on(rule: &str) -> bool {
    LEFT_OUT.get() == Some(rule)
}

/// Whether the rule of this name is left out: never.
#[cfg(not(feature = "planted-bugs"))]
pub(crate) const fn is_on(_: &str) -> bool {
    false
}
