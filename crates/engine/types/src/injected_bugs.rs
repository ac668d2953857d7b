//! Injected bugs that can be enabled one at a time, to show that the tests and checkers detect
//! them.
//!
//! Without the feature `injected-bugs`, `is_on` is constant false and the compiler removes the
//! bugs. Releases are never built with that feature. `cargo xtask bugs` enables each bug in turn
//! and reports which test catches it.

mod bugs;
#[cfg(feature = "injected-bugs")]
mod switch;

pub use bugs::Bug;
#[cfg(feature = "injected-bugs")]
pub use switch::{inject, is_on};

/// Always returns false, because this build has no injected bugs.
#[cfg(not(feature = "injected-bugs"))]
#[inline(always)]
#[must_use]
pub const fn is_on(_: Bug) -> bool {
    false
}
