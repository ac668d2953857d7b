//! C24: deletes the old logs and databases that a repair, a restore or a successor has set aside.

use super::execution_thread::{ExecutionJob, with_ledger};
use crate::process::{Clock, entry_in};
use outvote_directory::{Entry, Forgetting, ReplicaFile};
use outvote_types::{Sequence, WallTime};
use outvote_util::os;
use std::fs::{self, DirEntry};
use std::path::{Path, PathBuf};
use std::sync::mpsc::Sender;
use std::time::{Duration, UNIX_EPOCH};

/// The limits of the pause before each sweep, which is otherwise a thirtieth of the age. The pause
/// also gives a machine time to set its clock after booting.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(600);

/// Deletes the leftovers in `data` once they are `age` old. A quiet cluster has no further rounds
/// of forgetting, and its agreed time stands still, so this uses the machine's clock.
pub(crate) async fn sweep(data: PathBuf, age: Duration, execution: Sender<ExecutionJob>) {
    let age_us = u64::try_from(age.as_micros()).unwrap_or(u64::MAX);
    loop {
        tokio::time::sleep((age / 30).clamp(PAUSE_MIN, PAUSE_MAX)).await;
        let data = data.clone();
        let swept = with_ledger(&execution, move |ledger| {
            // A leftover may be this machine's only copy until the replica has a state again.
            let state = ledger.executor();
            if state.executed() > Sequence(0) && state.interrupted_transfer().is_none() {
                delete(&data, WallTime(Clock::wall().0.saturating_sub(age_us)));
            }
            Ok(())
        });
        // This fails only while the node is stopping, which aborts this task.
        let _ = swept.await;
    }
}

/// Makes the age of a file that is about to be set aside count from now, instead of from its last
/// write. Renaming or linking it keeps that time.
pub(crate) fn restart_age(path: &Path) {
    let now = UNIX_EPOCH + Duration::from_micros(Clock::wall().0);
    if let Err(error) = os::open_to_flush(path).and_then(|file| file.set_modified(now)) {
        tracing::warn!(%error, path = %path.display(), "cannot set the time of old data, so it may be deleted early");
    }
}

/// Deletes the leftovers in `data` that have not changed since `cutoff`.
pub(super) fn delete(data: &Path, cutoff: WallTime) {
    let cutoff = UNIX_EPOCH + Duration::from_micros(cutoff.0);
    let is_old =
        |entry: &DirEntry| entry.metadata().and_then(|file| file.modified()).is_ok_and(|at| at <= cutoff);
    let is_directory = |entry: &DirEntry| entry.file_type().is_ok_and(|kind| kind.is_dir());
    let is_leftover = |file: Entry| file.forgetting == Forgetting::WhenOld;
    // The rest of a retired directory stays, because it shows that this replica was a member.
    let has_history = |file: Entry| file.forgetting != Forgetting::NoHistory;
    let retired =
        entries(data, ReplicaFile::DataFolder, |file| file.path == ReplicaFile::RetiredCluster.path());
    let retired = retired.into_iter().filter(is_directory).filter(is_old);
    let history = retired.flat_map(|retired| entries(&retired.path(), ReplicaFile::DataFolder, has_history));
    let successor = ReplicaFile::SuccessorFolder;
    let prepared = entries(&data.join(successor.name()), successor, is_leftover);
    let set_aside = entries(data, ReplicaFile::DataFolder, is_leftover);
    for entry in set_aside.into_iter().chain(prepared).filter(is_old).chain(history) {
        let path = entry.path();
        match if is_directory(&entry) { os::remove_dir_all(&path) } else { os::remove_file(&path) } {
            Ok(()) => tracing::info!(path = %path.display(), "deleted old data that was set aside"),
            Err(error) => {
                tracing::warn!(%error, path = %path.display(), "cannot delete old data: delete it yourself")
            }
        }
    }
}

/// Returns the chosen entries of `directory`, which has the same kinds of files as `folder`.
fn entries(directory: &Path, folder: ReplicaFile, is_chosen: fn(Entry) -> bool) -> Vec<DirEntry> {
    let all = fs::read_dir(directory).into_iter().flatten().flatten();
    all.filter(|entry| is_chosen(entry_in(folder, &entry.file_name().to_string_lossy()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::extension::{AppFile, register_files};

    // C24
    #[test]
    fn a_database_that_was_last_written_long_ago_stays_after_it_is_set_aside() {
        let home = tempfile::tempdir().unwrap();
        let directory = outvote_storage::DataDir::open(home.path()).unwrap();
        let long_ago = UNIX_EPOCH + Duration::from_secs(1_000_000_000);
        fs::File::create(directory.state_path()).unwrap().set_modified(long_ago).unwrap();
        crate::execution::set_state_aside(&directory, None).unwrap();
        delete(directory.path(), WallTime(Clock::wall().0 - 3_600_000_000));
        assert!(home.path().join(ReplicaFile::DamagedState).exists());
    }

    // C24
    #[test]
    fn only_old_leftovers_are_deleted() {
        register_files(&[AppFile::cache("prices"), AppFile::cache_of_commands("orders")]);
        let data = tempfile::tempdir().unwrap();
        let kept = [
            "orders/1",
            "retired-ab/prices",
            "state.redb",
            "state.redb.checkpoint",
            "log/1",
            "log-2/1",
            "blobs/a",
            "retired-ab/committee.toml",
        ];
        let old = [
            "state.redb.damaged",
            "state.redb.before-rebuild-2",
            "before-restore/log-0.1/1",
            "retired-ab/log-1/1",
            "retired-ab/state.redb",
            "retired-ab/orders/1",
        ];
        for path in kept.iter().chain(&old).map(|name| data.path().join(name)) {
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        let exists = |name| data.path().join(name).exists();
        delete(data.path(), WallTime(Clock::wall().0 - 3_600_000_000));
        assert_eq!(old.map(exists), [true; 6]);
        delete(data.path(), Clock::wall().plus(3_600_000_000));
        assert_eq!((kept.map(exists), old.map(exists)), ([true; 8], [false; 6]));
    }
}
