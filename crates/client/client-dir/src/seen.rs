//! Records the latest block that a client in this directory has seen. The next client accepts no
//! older state (R7), so users read their own writes, and an import sees what the previous one
//! posted.

use crate::dir::ClientDir;
use crate::files::{self, NOTE_BYTES_MAX, written_at};
use outvote_client::CommitteeFile;
use outvote_directory::ReplicaFile;
use outvote_types::{Digest, Sequence};
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// How long the recorded block is enforced. It expires because a cluster that was restored from
/// backups could otherwise never respond.
const ENFORCED_FOR: Duration = Duration::from_secs(60);

/// H23: after this long without contact, the known members' keys may have been discarded and
/// recovered by an attacker.
const STALE_AFTER: Duration = Duration::from_secs(180 * 86_400);

/// H23: returns true if, within the last 180 days, a client in this directory saw a block, a
/// replica in it stored one, or the committee file was written.
pub fn is_recent(dir: impl Into<ClientDir>) -> bool {
    let dir = &dir.into();
    let states = dir.replica_dirs().into_iter().map(|home| home.join(ReplicaFile::State));
    let files = [path(dir)]
        .into_iter()
        .chain(states)
        .chain(std::iter::once_with(|| dir.committee_path().ok()).flatten());
    files.filter_map(|file| written_at(&file)).any(|at| at.elapsed().unwrap_or_default() < STALE_AFTER)
}

fn path(dir: &ClientDir) -> PathBuf {
    dir.path().join(ReplicaFile::ClientSeen)
}

/// Returns the recorded block number, or 0 if it has expired or belongs to another cluster.
pub fn load(dir: &ClientDir, file: &CommitteeFile) -> Sequence {
    let path = path(dir);
    let age = fs::metadata(&path).and_then(|file| file.modified()).ok().and_then(|at| at.elapsed().ok());
    let is_enforced = age.is_some_and(|age| age < ENFORCED_FOR);
    if is_enforced { recorded(&path, &file.committee.cluster_id()) } else { Sequence(0) }
}

fn read_path(dir: &ClientDir) -> PathBuf {
    dir.path().join(ReplicaFile::ClientSeenInResponses)
}

/// H39: returns the latest block of `cluster` in which a client wrote or read, however long ago.
pub(crate) fn latest(dir: &ClientDir, cluster: &Digest) -> Sequence {
    recorded(&path(dir), cluster).max(recorded(&read_path(dir), cluster))
}

/// H39: records the latest block at which the replicas have responded, without enforcing it. A
/// directory in which no client has ever written stays untouched.
///
/// The record is overwritten in place through a file that stays open. That survives a killed
/// process, and the operating system writes it to the disk only now and then.
#[derive(Debug)]
pub struct ResponseRecord {
    dir: ClientDir,
    cluster: Digest,
    state: Mutex<(Sequence, Option<File>)>,
}

impl ResponseRecord {
    /// Returns the record of a cluster's responses. No file is opened yet.
    pub fn new(dir: &ClientDir, cluster: Digest) -> Self {
        Self { dir: dir.clone(), cluster, state: Mutex::default() }
    }

    /// Records a response's block. Errors are ignored, because the record only informs the user.
    pub fn note(&self, sequence: Sequence) {
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let (latest, file) = &mut *state;
        if sequence <= *latest {
            return;
        }
        *latest = sequence;
        if file.is_none() && path(&self.dir).exists() {
            let mut options = File::options();
            *file =
                options.read(true).write(true).create(true).truncate(false).open(read_path(&self.dir)).ok();
        }
        if let Some(file) = file {
            let _ = self.raise(file, sequence);
        }
    }

    fn raise(&self, mut file: &File, sequence: Sequence) -> io::Result<()> {
        let record = record_of(&self.cluster, sequence);
        let mut stored = vec![0; record.len()];
        file.rewind()?;
        let length = file.read(&mut stored)?;
        // Another process may have seen a later block.
        if parse(&String::from_utf8_lossy(&stored[..length]), &self.cluster) >= sequence {
            return Ok(());
        }
        file.rewind().and_then(|()| file.write_all(record.as_bytes()))
    }
}

/// The fixed width makes each record cover the previous one. Two clients that write 100 and 99 at
/// once could otherwise leave 990, a block for which the next client would wait in vain.
fn record_of(cluster: &Digest, sequence: Sequence) -> String {
    format!("{} {:020}", cluster.to_hex(), sequence.0)
}

/// Replaces a record in place, because another client could read a truncated file.
fn overwrite(path: &Path, cluster: &Digest, sequence: Sequence) -> io::Result<()> {
    let record = record_of(cluster, sequence);
    let mut file = File::options().write(true).create(true).truncate(false).open(path)?;
    file.write_all(record.as_bytes())?;
    // A damaged file may be longer than a record.
    file.set_len(record.len() as u64)
}

fn recorded(path: &Path, cluster: &Digest) -> Sequence {
    parse(&files::read(path, NOTE_BYTES_MAX).unwrap_or_default(), cluster)
}

fn parse(text: &str, cluster: &Digest) -> Sequence {
    Sequence(text.strip_prefix(&cluster.to_hex()).and_then(|number| number.trim().parse().ok()).unwrap_or(0))
}

impl ClientDir {
    /// Records the latest block that a client saw, so that the next one accepts no older state.
    /// Errors are ignored, because that client then only risks reading slightly older state.
    pub fn note_seen(&self, file: &CommitteeFile, sequence: Sequence) {
        if sequence > load(self, file) {
            let _ = overwrite(&path(self), &file.committee.cluster_id(), sequence);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{overwrite, recorded};
    use outvote_types::{Digest, Sequence};
    use std::{fs, thread};

    #[test]
    fn concurrent_clients_find_only_blocks_that_one_of_them_recorded() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("seen");
        let cluster = Digest::of(b"cluster");
        fs::write(&path, "damaged ".repeat(20)).unwrap();
        let blocks = [Sequence(9), Sequence(19)];
        overwrite(&path, &cluster, blocks[0]).unwrap();
        let record_often = |block| {
            for _ in 0..2_000 {
                overwrite(&path, &cluster, block).unwrap();
                let found = recorded(&path, &cluster);
                assert!(blocks.contains(&found), "{found}");
            }
        };
        thread::scope(|scope| drop(blocks.map(|block| scope.spawn(move || record_often(block)))));
    }
}
