//! A replica's `data/` directory: its lock, its format version and its layout.

use crate::injected_bugs::{self, Bug};
use outvote_directory::ReplicaFile;
use outvote_util::os::{self, Lock};
use std::fs::TryLockError;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::disk::Disk;
use crate::disk::real::{RealDisk, create_dir_durably, sync_dir};
use crate::error::StorageError;
use crate::state::error_guard::Guard;

/// The latest directory layout that this program can read, which has one log per epoch.
pub const DATA_VERSION: u32 = 2;
/// The layout with only one epoch. Older programs can still open such a directory.
const FIRST_VERSION: u32 = 1;

const VERSION_FILE: &str = ReplicaFile::Version.name();
const VERSION_START: &str = "outvote data ";
const VERSION_FILE_MAX_BYTES: usize = 64;
const OWNER_FILE: &str = ReplicaFile::Cluster.name();
const OWNER_MAX_BYTES: usize = 256;
const LOCK_FILE: &str = ReplicaFile::Lock.name();
const PID_FILE: &str = ReplicaFile::ProcessId.name();
pub(crate) const STATE_FILE: &str = ReplicaFile::State.name();
const QUARANTINED_STATE_FILE: &str = ReplicaFile::DamagedState.name();
const STATE_DRAFT: &str = ReplicaFile::StateDraft.name();
/// How long to wait for a lock that this same process took earlier, and may be about to release.
const OWN_LOCK_TIMEOUT: Duration = Duration::from_secs(1);
/// The retry interval while waiting for that lock.
const LOCK_RETRY_INTERVAL: Duration = Duration::from_millis(5);

/// An open data directory. It stays locked until this value is dropped or the process ends.
#[derive(Debug)]
pub struct DataDir {
    path: PathBuf,
    _lock: Lock,
}

impl DataDir {
    /// Opens `home/data`, creating it if necessary. Fails if another process is using it, if its
    /// format is newer, or if it is not writable.
    pub fn open(home: impl AsRef<Path>) -> Result<Self, StorageError> {
        let path = home.as_ref().join(ReplicaFile::DataFolder);
        create_dir_durably(&path)?;
        let lock = lock(&path)?;
        let mut disk = RealDisk::open(&path)?;
        check_version(&mut disk, &path.display().to_string())?;
        let directory = Self { path, _lock: lock };
        // Remove an incomplete state left by a killed process, because it only wastes space.
        let _ = std::fs::remove_file(directory.state_draft());
        Ok(directory)
    }

    /// Returns true if a process has `home/data` open. Fails if this user cannot tell.
    pub fn is_locked(home: &Path) -> std::io::Result<bool> {
        match Lock::is_held(&home.join(ReplicaFile::Lock)) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(false),
            known => known,
        }
    }

    /// Returns the ID of the process that last opened `home/data`.
    pub fn last_holder(home: &Path) -> Option<u32> {
        holder(&home.join(ReplicaFile::DataFolder))
    }

    /// Fails if the data belongs to a cluster other than `owner`. Unclaimed data is accepted.
    pub fn check_owner(&self, owner: &str) -> Result<(), StorageError> {
        let mut disk = RealDisk::open(&self.path)?;
        if disk.list()?.iter().all(|name| name != OWNER_FILE) {
            return Ok(());
        }
        check_owner(&mut disk, &self.path.display().to_string(), owner)
    }

    /// Records `owner` as the cluster of unclaimed data. From then on, any other owner is rejected.
    pub fn claim(&self, owner: &str) -> Result<(), StorageError> {
        check_owner(&mut RealDisk::open(&self.path)?, &self.path.display().to_string(), owner)
    }

    /// Records `owner` as the cluster, replacing any earlier one. Use this only if the directory
    /// holds no data yet.
    pub fn reclaim(&self, owner: &str) -> Result<(), StorageError> {
        let mut disk = RealDisk::open(&self.path)?;
        let names = disk.list()?;
        write_atomically(&mut disk, &names, OWNER_FILE, format!("{owner}\n").as_bytes())
    }

    /// Returns the data directory's path.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Opens the directory of the first epoch's log.
    pub fn log_disk(&self) -> Result<RealDisk, StorageError> {
        self.log_disk_of(0)
    }

    /// Durably raises the format version. This locks out older programs that know only one epoch
    /// and would run the first epoch again.
    pub fn raise_version(&self) -> Result<(), StorageError> {
        let mut disk = RealDisk::open(&self.path)?;
        let mut bytes = [0; VERSION_FILE_MAX_BYTES];
        let length = disk.read_at(VERSION_FILE, 0, &mut bytes)?;
        if bytes[..length] == *format!("{VERSION_START}{DATA_VERSION}\n").as_bytes() {
            return Ok(());
        }
        let names = disk.list()?;
        write_version(&mut disk, &names, DATA_VERSION)
    }

    /// Opens the snapshot directory.
    pub fn snapshot_disk(&self) -> Result<RealDisk, StorageError> {
        RealDisk::open(self.path.join(ReplicaFile::Snapshots.name()))
    }

    /// Durably renames a damaged state database, preserving it while a new one takes its place.
    ///
    /// Returns the new path. Returns `None` and does nothing if an earlier damaged database is
    /// still there, because repeated corruption needs an operator's attention.
    pub fn quarantine_state(&self) -> Result<Option<PathBuf>, StorageError> {
        let quarantined = self.path.join(QUARANTINED_STATE_FILE);
        if quarantined.exists() {
            return Ok(None);
        }
        os::rename(self.state_path(), &quarantined)
            .map_err(|error| StorageError::io("rename", self.state_path().display(), &error))?;
        sync_dir(&self.path)?;
        Ok(Some(quarantined))
    }

    /// Returns the temporary path at which a new state database is built.
    pub fn state_draft(&self) -> PathBuf {
        self.path.join(STATE_DRAFT)
    }

    /// Durably moves the database at `state_draft` into place. Returns false and does nothing if a
    /// state database already exists.
    pub fn take_state_draft(&self) -> Result<bool, StorageError> {
        if self.has_state() {
            return Ok(false);
        }
        // Damage recorded for an earlier database does not apply to this one.
        Guard::of_file(&self.state_path()).remove_damage_marker();
        os::rename(self.state_draft(), self.state_path())
            .map_err(|error| StorageError::io("rename", self.state_draft().display(), &error))?;
        sync_dir(&self.path)?;
        Ok(true)
    }

    /// Returns true if anything exists at the state database's path, even a dangling symlink.
    pub fn has_state(&self) -> bool {
        self.state_path().symlink_metadata().is_ok()
    }

    /// Returns the path of the state database.
    pub fn state_path(&self) -> PathBuf {
        self.path.join(STATE_FILE)
    }
}

/// Takes the directory lock, and writes this process's ID beside it for other processes' error
/// messages.
fn lock(path: &Path) -> Result<Lock, StorageError> {
    let name = path.join(LOCK_FILE);
    let failed = |error: std::io::Error| StorageError::io("lock", name.display(), &error);
    // With the default permissions, other users can tell whether the replica runs. The next call
    // reports any failure.
    let _ = std::fs::File::create_new(&name);
    let lock = Lock::dedicated(&name).map_err(failed)?;
    let until = Instant::now() + OWN_LOCK_TIMEOUT;
    loop {
        match lock.try_lock() {
            Ok(()) => break,
            Err(TryLockError::WouldBlock) => {
                let holder = holder(path);
                if holder != Some(std::process::id()) || Instant::now() >= until {
                    let holder = holder.map_or("another process".to_owned(), |id| format!("process {id}"));
                    return Err(StorageError::Locked { folder: path.display().to_string(), holder });
                }
                std::thread::sleep(LOCK_RETRY_INTERVAL);
            }
            Err(TryLockError::Error(error)) => return Err(failed(error)),
        }
    }
    lock.erase_text().map_err(failed)?;
    // The ID is only used in messages, so it must not keep a replica from starting.
    let _ = std::fs::write(path.join(PID_FILE), format!("{}\n", std::process::id()));
    Ok(lock)
}

/// Returns the recorded process ID, if it can be read. Earlier releases write it into `LOCK`.
fn holder(path: &Path) -> Option<u32> {
    let mut files = [LOCK_FILE, PID_FILE].map(|name| path.join(name)).into_iter();
    let file = files.find(|file| file.metadata().is_ok_and(|found| found.len() > 0))?;
    outvote_util::fs::text_file::read_small(&file).ok()?.trim().parse().ok()
}

/// Checks a directory's version file, or creates it if it is missing. `directory` is used in error
/// messages.
pub fn check_version(disk: &mut impl Disk, directory: &str) -> Result<(), StorageError> {
    let names = disk.list()?;
    if !names.iter().any(|name| name == VERSION_FILE) {
        return write_version(disk, &names, FIRST_VERSION);
    }
    let mut bytes = [0; VERSION_FILE_MAX_BYTES];
    let length = disk.read_at(VERSION_FILE, 0, &mut bytes)?;
    let text = std::str::from_utf8(&bytes[..length]).unwrap_or_default();
    let number = text.strip_prefix(VERSION_START).and_then(|rest| rest.strip_suffix('\n'));
    let file = format!("{directory}/{VERSION_FILE}");
    match number.and_then(|digits| digits.parse::<u32>().ok()) {
        Some(found) if found > DATA_VERSION => Err(StorageError::Newer { file, found, known: DATA_VERSION }),
        Some(FIRST_VERSION..=DATA_VERSION) => Ok(()),
        _ => Err(StorageError::Damaged {
            file,
            offset: 0,
            what: "it does not contain a known version".to_owned(),
            cure: "check that this is the right directory; if it is, restore the version file from a backup",
        }),
    }
}

/// Checks that a directory belongs to `owner`, or claims it if it has no owner yet. `directory` is
/// used in error messages.
pub fn check_owner(disk: &mut impl Disk, directory: &str, owner: &str) -> Result<(), StorageError> {
    let names = disk.list()?;
    let expected = format!("{owner}\n");
    if !names.iter().any(|name| name == OWNER_FILE) {
        return write_atomically(disk, &names, OWNER_FILE, expected.as_bytes());
    }
    let mut bytes = [0; OWNER_MAX_BYTES];
    let length = disk.read_at(OWNER_FILE, 0, &mut bytes)?;
    if bytes[..length] == *expected.as_bytes() {
        return Ok(());
    }
    let found = std::str::from_utf8(&bytes[..length]).ok().and_then(|text| text.strip_suffix('\n'));
    let Some(found) =
        found.filter(|name| name.len() == owner.len() && name.chars().all(|c| c.is_ascii_alphanumeric()))
    else {
        return Err(StorageError::Damaged {
            file: format!("{directory}/{OWNER_FILE}"),
            offset: 0,
            what: "it does not contain a cluster ID".into(),
            cure: "if you are sure that this data belongs to the installed committee file, remove this \
                    file and start again",
        });
    };
    let found = found.to_owned();
    Err(StorageError::OtherOwner { folder: directory.to_owned(), found, expected: owner.to_owned() })
}

fn write_version(disk: &mut impl Disk, names: &[String], version: u32) -> Result<(), StorageError> {
    let text = format!("{VERSION_START}{version}\n");
    write_atomically(disk, names, VERSION_FILE, text.as_bytes())
}

/// Writes a file atomically: writes a temporary file, syncs it, renames it, and syncs the
/// directory.
fn write_atomically(
    disk: &mut impl Disk,
    names: &[String],
    file: &str,
    bytes: &[u8],
) -> Result<(), StorageError> {
    let draft = &format!("{file}.new");
    if names.iter().any(|name| name == draft) {
        disk.remove(draft)?;
    }
    disk.create(draft)?;
    disk.write_at(draft, 0, bytes)?;
    if !injected_bugs::is_on(Bug::DraftUnsynced) {
        disk.sync_data(draft)?;
    }
    disk.rename(draft, file)?;
    disk.sync_directory()
}
