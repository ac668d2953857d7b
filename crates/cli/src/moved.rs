//! The mark in a home whose state went into a snapshot. Starting it again could grow a second
//! history beside that of the new cluster.

use crate::failure::Failure;
use crate::files;
use crate::output::{confirm, note};
use std::path::Path;

/// How the state left a home.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Moved {
    /// It was saved, perhaps only as a copy: scripts that stop, save and start go on working.
    Saved,
    /// Its owner signed for a move.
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

    /// Lets a replica start if its home has no mark, or its owner wants it all the same.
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
        // A mark that cannot be removed only asks again.
        marks.iter().for_each(|mark| drop(std::fs::remove_file(home.join(mark.file()))));
        Ok(())
    }
}
