//! A wrapper type that marks a value's signatures as verified.

use core::ops::Deref;

/// A value whose signatures have all been verified against the committee's keys or the client's
/// key.
///
/// In production, only `outvote-crypto` constructs this type. The only other crate that does is the
/// simulator, and `cargo xtask check` enforces this.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified<T>(T);

impl<T> Verified<T> {
    /// Marks `value` as verified without checking it. Only `outvote-crypto` and `outvote-sim` may
    /// call this.
    #[doc(hidden)]
    #[must_use]
    pub const fn assume_verified(value: T) -> Self {
        Self(value)
    }

    /// Returns the wrapped value.
    #[must_use]
    pub fn into_inner(self) -> T {
        self.0
    }
}

impl<T> Deref for Verified<T> {
    type Target = T;
    fn deref(&self) -> &T {
        &self.0
    }
}
