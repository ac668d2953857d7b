//! Cleans up after a backup whose keys are no longer a member's, so that another one can be tried.

use crate::common::failure::Failure;
use outvote::NodeDir;
use outvote::setup::steps::is_restored_entry;
use outvote_directory::ReplicaFile;
use outvote_node::new_directory::{self, NewDirectory};
use std::fs;
use std::path::Path;
use std::time::SystemTime;

/// Returns the error for the stopped replica in `home`. `copied` is the time at which this command
/// filled that directory, if it did. Only then does the backup have everything that is deleted.
pub(super) fn clean_up(home: &NodeDir, copied: Option<SystemTime>) -> Failure {
    let root = home.root();
    // Deleting a link to another disk would move the next attempt to this disk.
    let has_link = fs::read_dir(root).into_iter().flatten().flatten().any(|entry| entry.path().is_symlink());
    if !has_link && copied.is_some_and(|time| !has_changed(&root.join(ReplicaFile::ClientFolder), time)) {
        // The message below covers a failure.
        drop(new_directory::abandon(root).and_then(|()| NewDirectory::begin(root, is_restored_entry)));
    }
    let leftovers = match home.link_key().exists() {
        true => format!(". First move {} away, or pass an empty directory with --home", root.display()),
        false => String::new(),
    };
    Failure::usage(format!(
        "the keys in this backup are no longer a member's, because the replica has been removed, replaced or \
         restored since. Use a newer backup, or ask a member for a token from `outvote gather --invite`{leftovers}"
    ))
}

fn has_changed(path: &Path, since: SystemTime) -> bool {
    fs::symlink_metadata(path).and_then(|found| found.modified()).is_ok_and(|time| time > since)
        || fs::read_dir(path).into_iter().flatten().flatten().any(|entry| has_changed(&entry.path(), since))
}
