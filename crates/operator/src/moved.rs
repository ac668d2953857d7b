//! Marks a replica directory whose state was saved in a snapshot. Restarting that replica could
//! create a second history alongside the successor cluster's.

use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::output::{confirm, note};
use std::path::Path;

/// How a replica's state got into a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moved {
    /// The state was saved, possibly just as a backup. Scripts that stop, save and restart keep
    /// working.
    Saved,
    /// The operator signed the state for a move to a new cluster.
    Signed,
}

impl Moved {
    const fn file(self) -> &'static str {
        match self {
            Self::Saved => ".outvote-saved",
            Self::Signed => ".outvote-signed",
        }
    }

    pub(crate) fn mark(self, home: &Path) -> Result<(), Failure> {
        files::replace_public(&home.join(self.file()), b"")
    }

    /// Succeeds if the directory has no marker, or if the operator confirms or forces the start.
    pub(crate) fn check(home: &Path, is_forced: bool) -> Result<(), Failure> {
        let marks = [Self::Signed, Self::Saved];
        let Some(mark) = marks.into_iter().find(|mark| home.join(mark.file()).exists()) else {
            return Ok(());
        };
        note(
            "this replica's state went into a snapshot. If the chat went on elsewhere from there, starting \
             this cluster again grows a second history",
        );
        if mark == Self::Signed {
            note(
                "what you signed stays valid, and a snapshot made with it lacks all that is written from now \
                 on: tell the member who asked to throw it away",
            );
        }
        if !is_forced && !confirm("Start it all the same?").unwrap_or(mark == Self::Saved) {
            return Err(Failure::usage("not started: start the new cluster's home, or add --anyway"));
        }
        // If a marker cannot be removed, the next start just asks again.
        marks.iter().for_each(|mark| drop(std::fs::remove_file(home.join(mark.file()))));
        Ok(())
    }
}
