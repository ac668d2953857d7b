//! The name that a program gives to its logic.

use outvote_types::Digest;
use outvote_types::logic::LogicName;

/// Names the code that executes an application's commands, so that replicas can be upgraded in any
/// order.
///
/// The cluster agrees on one *active* logic, and only programs with that name execute commands. A
/// replica with another name waits. Once a quorum has the same new name, the cluster switches to it
/// at one block. Programs with the same name must give every command the same result and writes.
///
/// Most programs use `outvote::logic!()`, which derives the name from all source files of the
/// calling crate. The functions below are for programs that choose the name in another way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Logic(Option<LogicName>);

impl Logic {
    /// Derives the name from source code, so that every edit gives a new name. Pass each file that
    /// can affect a command's outcome, with `include_str!`. Add `Cargo.lock` if a dependency can.
    /// Prefer `outvote::logic!()`, which cannot forget a file of your crate.
    ///
    /// Line endings and byte order marks are ignored, so the name is the same on every platform.
    ///
    /// ```
    /// # use outvote_application::Logic;
    /// let logic = Logic::from_source(&["fn apply() {}\n"]);
    /// assert_eq!(logic, Logic::from_source(&["fn apply() {}\r\n"]));
    /// assert_ne!(logic, Logic::from_source(&["fn apply() { fixed() }\n"]));
    /// ```
    #[must_use]
    pub fn from_source(files: &[&str]) -> Self {
        let digest_of = |file: &&str| {
            let lines: Vec<&str> = file.trim_start_matches('\u{feff}').lines().collect();
            Digest::of(lines.join("\n").as_bytes()).0
        };
        let digests: Vec<u8> = files.iter().flat_map(digest_of).collect();
        Self::from(Digest::of(&digests).0)
    }

    /// Uses a name of your choice, which you must change whenever a command's outcome changes. To
    /// declare that a program still implements an earlier logic, pass the name that `status` shows.
    ///
    /// A name has up to 32 printable ASCII characters without spaces. Other text is hashed.
    #[must_use]
    pub fn named(name: &str) -> Self {
        Self(Some(LogicName::new(name)))
    }

    /// Declares that this program implements all earlier logic of the application, because it
    /// changes its behaviour only through rules versions.
    ///
    /// The cluster then needs no name and no switch, and any build may follow any other, also after
    /// a crash. Nothing prevents a split if two such programs do treat a command differently.
    #[must_use]
    pub const fn versioned() -> Self {
        Self(None)
    }

    /// Returns the name on which the cluster agrees, unless the logic is versioned.
    #[doc(hidden)]
    #[must_use]
    pub const fn name(self) -> Option<LogicName> {
        self.0
    }
}

/// Derives the name from a digest of the code. `outvote::logic!()` expands to this conversion.
impl From<[u8; 32]> for Logic {
    fn from(digest: [u8; 32]) -> Self {
        Self(Some(LogicName::of_digest(&Digest(digest))))
    }
}
