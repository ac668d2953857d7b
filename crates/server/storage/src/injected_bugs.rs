//! Injected bugs that can be enabled one at a time, to prove that the tests detect them. This
//! mirrors `outvote_types::injected_bugs`, which this crate must not depend on. Releases are never
//! built with the `injected-bugs` feature.

macro_rules! bugs {
    ($($name:ident: $rule:literal, $what:literal;)*) => {
        /// An injected bug.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Bug {
            $(#[doc = concat!($what, " (", $rule, ").")] $name,)*
        }
    };
}

bugs! {
    DirectoryUnsynced: "row F-S05", "A new segment's directory entry is not synced";
    SegmentWithoutPromise: "C3", "A new segment does not start with the latest voting state";
    DraftUnsynced: "row F-S05", "A small file is renamed into place before its contents are synced";
}

/// Returns true if `OUTVOTE_INJECTED_BUG` selects this bug.
#[cfg(feature = "injected-bugs")]
pub(crate) fn is_on(bug: Bug) -> bool {
    use std::sync::OnceLock;
    static SELECTED_BUG: OnceLock<Option<String>> = OnceLock::new();
    let selected = SELECTED_BUG.get_or_init(|| std::env::var("OUTVOTE_INJECTED_BUG").ok());
    selected.as_ref().is_some_and(|name| *name == format!("{bug:?}"))
}

/// Always returns false, because this build has no injected bugs.
#[cfg(not(feature = "injected-bugs"))]
#[inline(always)]
pub(crate) const fn is_on(_: Bug) -> bool {
    false
}
