//! Mistakes that can be switched on one at a time, to prove that the tests can fail. As
//! `outvote_types::planted`, of which this crate must not know; no release is ever built with the
//! feature `planted-bugs`.

macro_rules! bugs {
    ($($name:ident: $rule:literal, $what:literal;)*) => {
        /// One planted mistake.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Bug {
            $(#[doc = concat!($what, " (", $rule, ").")] $name,)*
        }
    };
}

bugs! {
    DirectoryUnsynced: "row F-S05", "A new segment's name is not made durable";
    SegmentWithoutPromise: "C3", "A new segment does not begin with the latest promise";
    DraftUnsynced: "row F-S05", "A small file takes its name before its content is durable";
}

/// Whether this mistake is the one with which a test program runs.
#[cfg(feature = "planted-bugs")]
pub(crate) fn is_on(bug: Bug) -> bool {
    use std::sync::OnceLock;
    static PLANTED: OnceLock<Option<String>> = OnceLock::new();
    let planted = PLANTED.get_or_init(|| std::env::var("OUTVOTE_PLANTED_BUG").ok());
    planted.as_ref().is_some_and(|name| *name == format!("{bug:?}"))
}

/// Whether this mistake is on: never.
#[cfg(not(feature = "planted-bugs"))]
#[inline(always)]
pub(crate) const fn is_on(_: Bug) -> bool {
    false
}
