//! Recognises requests to rejoin (H33), which anybody with a member's backup can make.

use crate::common::files;
use crate::membership::is_agreed;
use outvote_directory::ReplicaFile;
use outvote_node::status::ChangeStatus;
use outvote_node::text_file;
use outvote_types::Change;
use std::path::Path;

/// H34: returns the member that has asked with its own key to be replaced by one machine.
pub(crate) fn rejoining_member(leave: &[u16], newcomers: usize, approved_by: &[u16]) -> Option<u16> {
    leave.first().copied().filter(|old| leave.len() == 1 && newcomers == 1 && approved_by.contains(old))
}

/// Warns the other operators of a request to rejoin.
pub(crate) fn rejoining_warning(old: u16) -> String {
    format!(
        "approve this change only if the owner of replica {old} asks you to, because anybody with that \
         replica's backup can request it"
    )
}

/// Returns the warning for a request to rejoin that still lacks approvals.
pub(crate) fn approval_warning(change: &ChangeStatus) -> Option<String> {
    let old = rejoining_member(&change.leave, change.come.len(), &change.approved_by);
    old.filter(|_| !is_agreed(change)).map(rejoining_warning)
}

/// Records that the operator of the replica in `home` proposes `change`, if it is a replacement.
pub(crate) fn record_proposal(home: &Path, change: &Change) {
    if change.leave.len() == 1 && change.come.len() == 1 {
        // A failure only makes `doctor` ask who has proposed the change.
        let _ = files::replace(&home.join(ReplicaFile::OwnReplacement), change.id().to_hex().as_bytes());
    }
}

/// Returns true if only the key of the replica `me` has asked to replace that replica, and the
/// request did not come from its directory `home`.
pub(crate) fn is_requested_by_copy(home: &Path, change: &ChangeStatus, me: u16) -> bool {
    rejoining_member(&change.leave, change.come.len(), &change.approved_by) == Some(me)
        && change.approved_by == [me]
        && !text_file::read_small(&home.join(ReplicaFile::OwnReplacement))
            .is_ok_and(|id| id == change.id.to_hex())
}
