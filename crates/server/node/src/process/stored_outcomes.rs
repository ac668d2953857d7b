//! E28: reads the checksums of results and writes that releases up to 0.1.5 have stored.
//!
//! A cluster of such a release may have no named logic. The checksums then show whether the first
//! program with a name handles the stored commands as its predecessor did.

use super::NodeError;
use borsh::BorshDeserialize;
use outvote_directory::ReplicaFile;
use outvote_types::{Digest, Sequence};
use outvote_util::os;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::{fs, io};

/// Each record is followed by this many bytes of its digest.
const TRAILER_BYTES: usize = 8;

/// A block's ID, and the checksum of each of its commands.
#[derive(Clone, Debug, BorshDeserialize)]
pub(crate) struct BlockOutcomes {
    pub(crate) id: Digest,
    pub(crate) checksums: Vec<u32>,
}

pub(crate) type StoredOutcomes = BTreeMap<Sequence, BlockOutcomes>;

/// The blocks that the replica had only voted for. A peer may have confirmed their results.
#[derive(Default, Deserialize)]
struct LastRun {
    pending: Vec<(u64, [u8; 32], Vec<u32>)>,
}

/// `has_rejection` tells whether the operator has rejected a command of a block.
pub(crate) fn read(home: &Path, has_rejection: impl Fn(u64) -> bool) -> Result<StoredOutcomes, NodeError> {
    let last_run: LastRun =
        serde_json::from_slice(&read_file(home, ReplicaFile::LastRun)?).unwrap_or_default();
    let mut outcomes = StoredOutcomes::new();
    for (block, id, checksums) in
        last_run.pending.into_iter().take_while(|(block, ..)| !has_rejection(*block))
    {
        outcomes.insert(Sequence(block), BlockOutcomes { id: Digest(id), checksums });
    }
    for file in [ReplicaFile::OldOutcomes, ReplicaFile::Outcomes] {
        let bytes = read_file(home, file)?;
        let mut rest = &bytes[..];
        outcomes.extend(std::iter::from_fn(|| next_record(&mut rest)));
    }
    Ok(outcomes)
}

fn read_file(home: &Path, file: ReplicaFile) -> Result<Vec<u8>, NodeError> {
    let path = home.join(file);
    match fs::read(&path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        read => read.map_err(|source| NodeError::Read { path, source }),
    }
}

/// Returns `None` at the end of the file, and at a record that is torn or damaged.
fn next_record(rest: &mut &[u8]) -> Option<(Sequence, BlockOutcomes)> {
    let start = *rest;
    let record = BorshDeserialize::deserialize(rest).ok()?;
    let digest = Digest::of(&start[..start.len() - rest.len()]);
    *rest = rest.strip_prefix(&digest.0[..TRAILER_BYTES])?;
    Some(record)
}

/// Deletes the outcomes in the directory `data`, and the other files of the check that wrote them.
pub(crate) fn delete(data: &Path) {
    use ReplicaFile::{CheckpointCopy, LastRun, OldOutcomes, Outcomes, Resumed};
    for file in [Outcomes, OldOutcomes, LastRun, Resumed, CheckpointCopy] {
        // The file usually does not exist, and the next stable checkpoint tries again.
        let _ = os::remove_file(data.join(file.name()));
    }
}
