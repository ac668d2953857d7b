//! Reads committee files and verifies their proofs of membership changes.

use crate::error::Error;
use crate::files;
use outvote_crypto::CommitteeChain;
use outvote_session::{CommitteeFile, epoch_changes, handovers_in};
use outvote_types::SequenceOffset;
use outvote_types::handover::origin_of;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The name of the committee file in a client's or a cluster's directory.
pub(crate) const OF_CLUSTER: &str = "committee.toml";

/// Returns the point from which the application's block numbers continue, given a committee file or
/// its directory.
pub fn origin_in(committee: &Path) -> SequenceOffset {
    let path = if committee.is_dir() { &committee.join(OF_CLUSTER) } else { committee };
    origin_of(&committee_text(path).map(|text| handovers_in(&text)).unwrap_or_default())
}

/// Returns the chain of committees that a committee file proves. `committee` may also be the file's
/// directory.
///
/// # Errors
/// Fails if the file is not a committee file, or if its proofs are invalid.
pub fn lineage_at(committee: &Path) -> Result<CommitteeChain, Error> {
    Ok(load_verified(committee)?.lineage.clone())
}

/// A committee file whose proofs have been verified.
pub(crate) struct VerifiedFile {
    text: String,
    pub(crate) file: CommitteeFile,
    pub(crate) lineage: CommitteeChain,
}

/// Reads and verifies a committee file, given its path or directory. Clients call this repeatedly,
/// so the result is cached by the file's text.
pub(crate) fn load_verified(committee: &Path) -> Result<Arc<VerifiedFile>, Error> {
    /// The cache, with one entry per file that this process has read.
    static CHECKED: Mutex<BTreeMap<PathBuf, Arc<VerifiedFile>>> = Mutex::new(BTreeMap::new());
    let path = if committee.is_dir() { &committee.join(OF_CLUSTER) } else { committee };
    let invalid = |reason| Error::InvalidCommittee { path: path.into(), reason };
    let text = committee_text(path).map_err(|error| match error {
        Error::Read { source, .. } => invalid(source.to_string()),
        Error::InvalidFile { reason, .. } => invalid(reason),
        other => other,
    })?;
    let mut checked = CHECKED.lock().unwrap_or_else(PoisonError::into_inner);
    // Compare by text instead of path, because all replicas of a demo have identical files.
    if let Some(proven) = checked.values().find(|proven| proven.text == text) {
        return Ok(Arc::clone(proven));
    }
    let (file, lineage) =
        CommitteeFile::parse_with_lineage(&text).map_err(|error| invalid(error.to_string()))?;
    let proven = Arc::new(VerifiedFile { text, file, lineage });
    checked.insert(path.into(), Arc::clone(&proven));
    Ok(proven)
}

/// Reads a committee file, with a size limit that allows for the proofs added by each membership
/// change.
pub fn committee_text(path: &Path) -> Result<String, Error> {
    files::read(path, epoch_changes::MAX_CHARACTERS as u64)
}
