//! Writes a new generation into a backup directory.

use super::blobs::{self, Copied, Listed};
use super::error::{BackupError, Cause, cannot};
use super::history::{BLOCKS, Capture, Proven, STATE, Unchanged};
use super::index::{Entry, Index, MARKER, Summary, generation_name, generation_number, is_backup};
use super::reader::summarise;
use super::record::Record;
use super::reuse::Previous;
use super::{Pace, UNPACED, client_keys, disk, files};
use crate::config::Options;
use crate::execution::LookupCallback;
use crate::process::{Clock, NodeError};
use crate::recovery::renewal;
use crate::recovery::stopped::StoppedReplica;
use crate::replica_dir::{NodeDir, new_directory};
use crate::text_file;
use outvote_blobs::DIRECTORY_NAME;
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_ledger::{Application, ExecutionError, Ledger};
use outvote_types::{Sequence, encode};
use outvote_util::os::{self, Lock};
use std::fs::{self, TryLockError};
use std::io;
use std::path::{Path, PathBuf};

/// A replica that is being backed up.
pub(super) struct Source<'a> {
    pub(super) home: &'a NodeDir,
    pub(super) capture: Option<Capture>,
    /// Lists the posted blobs in ascending order, or returns `None` if the application fails to.
    pub(super) blobs: &'a dyn Fn() -> Result<Option<Vec<Listed>>, BackupError>,
    pub(super) pace: Pace<'a>,
    /// True if the replica keeps discarding old blocks, which must then be copied without pauses.
    pub(super) discards_blocks: bool,
    pub(super) options: Options,
}

pub(super) fn capture(ledger: &mut Ledger<LookupCallback>) -> Result<Option<Capture>, ExecutionError> {
    let executed = ledger.executor().executed();
    let archive = ledger.archive().clone();
    Ok(ledger.backup_base()?.map(|base| Capture { base, executed, archive }))
}

/// Backs up a stopped replica, which cannot start in the meantime.
///
/// # Errors
/// Fails if the replica is running or `dir` is unsuitable. The previous backup then stays whole.
pub fn of_stopped(
    home: &NodeDir,
    application: Box<dyn Application>,
    dir: &Path,
    options: Options,
) -> Result<Summary, BackupError> {
    let mut replica = StoppedReplica::open_any(home, application)?;
    let capture = capture(replica.certified_ledger())?;
    let blobs = || Ok(replica.posted_blobs()?);
    write(Source { home, capture, blobs: &blobs, pace: UNPACED, discards_blocks: false, options }, dir)
}

/// Copies the settings and the replica's keys, and returns the names of the copied files.
pub(super) fn copy_settings(from: &Path, to: &Path, pace: Pace<'_>) -> Result<Vec<PathBuf>, BackupError> {
    let mut copied = Vec::new();
    files::create_dir(&to.join(ReplicaFile::DataFolder))?;
    ReplicaFile::backed_up()
        .filter(|name| *name != ReplicaFile::ClientFolder)
        .try_for_each(|name| files::copy(from, to, name.as_ref(), pace, &mut copied))?;
    Ok(copied)
}

pub(super) fn write(mut source: Source<'_>, dir: &Path) -> Result<Summary, BackupError> {
    let capture = source.capture.take().ok_or_else(|| {
        BackupError::not_ready(
            "the replica is still copying the state, or its cluster has committed no block since it started \
             from a snapshot",
        )
    })?;
    let _lock = claim(source.home, dir, source.options)?;
    let previous = Index::read(dir).map_err(|error| match error.cause() {
        Cause::Damaged => {
            let advice = "Delete that file if the backup is this replica's, or choose another directory";
            BackupError::new(Cause::Damaged, format!("{} is damaged. {advice}", Index::path(dir).display()))
        }
        _ => error,
    })?;
    if let Some(previous) = &previous {
        check_replaces(source.home, capture.end(&*source.home.lineage()?)?.0, &previous.summary, dir)?;
    }
    let current =
        previous.as_ref().map_or_else(|| last_complete_generation(dir), |index| Ok(index.generation))?;
    let keep_only = |generation: u64| {
        files::remove_stale(dir, |name| generation_number(name).is_some_and(|number| number != generation))
    };
    keep_only(current)?;
    let root = dir.join(generation_name(current));
    let verified = previous.filter(|index| Record::of(source.home).has_verified(index));
    let previous = verified.as_ref().map(|index| Previous { index, root: &root });
    let (index, posted) =
        fill(&source, capture, previous, dir, current.wrapping_add(1)).inspect_err(|error| {
            let _ = keep_only(current);
            // New blobs normally stay for the next run, but they must not keep the disk full.
            if error.is_disk_full() {
                let _ = remove_new_blobs(dir, current);
            }
        })?;
    index.write(dir)?;
    keep_only(index.generation)?;
    // A damaged blob that could not be replaced stays, because it may be the last copy.
    blobs::remove_others(&dir.join(DIRECTORY_NAME), &posted)?;
    Record::note_success(source.home, dir, &index);
    Ok(index.summary)
}

/// Returns the generation to keep in a directory that has lost its index, or 0 if there is none.
/// Its keys may be the only copy. A generation's list of blobs is written last.
pub(super) fn last_complete_generation(dir: &Path) -> Result<u64, BackupError> {
    let entries = fs::read_dir(dir).and_then(Iterator::collect::<io::Result<Vec<_>>>);
    let entries = entries.map_err(cannot("read", dir))?;
    let complete = entries.iter().filter(|entry| entry.path().join(blobs::LIST).exists());
    Ok(complete.filter_map(|entry| generation_number(entry.file_name().to_str()?)).max().unwrap_or(0))
}

/// Deletes the blobs that the previous generation does not list.
fn remove_new_blobs(dir: &Path, previous: u64) -> Result<(), BackupError> {
    let kept = match previous {
        0 => Vec::new(),
        _ => blobs::read_list(&dir.join(generation_name(previous)))?,
    };
    blobs::remove_others(&dir.join(DIRECTORY_NAME), &kept)
}

/// Writes and verifies a generation. Returns its index and the posted blobs.
fn fill(
    source: &Source<'_>,
    capture: Capture,
    previous: Option<Previous<'_>>,
    dir: &Path,
    generation: u64,
) -> Result<(Index, Vec<Listed>), BackupError> {
    let home = source.home;
    let pace = source.pace;
    let taken_us = Clock::wall().0;
    let target = NodeDir::new(dir.join(generation_name(generation)));
    let blob_dir = dir.join(DIRECTORY_NAME);
    files::create_dir(target.root())?;
    files::create_dir(&blob_dir)?;
    let end = capture.end(&*home.lineage()?)?;
    let block_pace = if source.discards_blocks { UNPACED } else { pace };
    let extended =
        previous.and_then(|previous| previous.extend_blocks(&capture, &end, target.root(), block_pace));
    if extended.is_none() {
        capture.write_blocks(target.root(), None, &end, block_pace)?;
    }
    // The committees are copied after the capture, so they cover all of its blocks.
    let mut names = copy_settings(home.root(), target.root(), pace)?;
    client_keys::copy(home.root(), target.root(), pace, &mut names)?;
    // No successor could start from such a backup, so it must not replace one that can start one.
    if end.0 < target.lineage()?.base().sequence {
        return Err(BackupError::not_ready("the replica has not caught up with the last membership change"));
    }
    names.extend(extended.is_none().then(|| PathBuf::from(BLOCKS)));
    let linked_state =
        previous.map_or(Ok(None), |previous| previous.link_state(&capture, target.root(), pace))?;
    if linked_state.is_none() {
        names.extend(capture.write_state(&target, pace)?.then(|| STATE.into()));
    }
    // The database cannot reclaim space while the captured state exists.
    drop(capture);
    let unchanged = Unchanged {
        has_state: linked_state.is_some(),
        last_block: extended.as_ref().map_or(Sequence(0), |blocks| blocks.last_kept),
    };
    // The next run relies on these checksums, so they must not cover damage that came after the
    // verification.
    let entries = names.into_iter().map(|name| Entry::of(target.root(), name, pace));
    let mut entries = entries.collect::<Result<Vec<_>, _>>()?;
    entries.extend(linked_state);
    entries.extend(extended.map(|blocks| blocks.entry));
    // A replica with a damaged database must not replace a good backup.
    let proven = Proven::verify(&target, unchanged, pace).map_err(|error| match error.cause() {
        Cause::Damaged => BackupError::new(
            Cause::Failed,
            format!("the new backup was discarded, because it does not verify. Check both disks ({error})"),
        ),
        _ => error,
    })?;

    let posted = (source.blobs)()?.ok_or_else(|| {
        let message = "the application's `blobs` method panicked, was rejected or listed blobs out of order";
        BackupError::new(Cause::Failed, format!("{message}. Fix that method"))
    })?;
    let own_blobs = home.root().join(ReplicaFile::Blobs);
    let total = posted.len();
    let mut listed = Vec::new();
    let mut repaired_blobs = 0;
    for &blob in &posted {
        let copied = blobs::copy(&own_blobs, &blob_dir, blob, pace)?;
        repaired_blobs += usize::from(copied == Copied::Repaired);
        listed.extend((copied != Copied::Missing).then_some(blob));
    }
    files::write_bytes(&target.root().join(blobs::LIST), &encode(&listed))?;
    entries.push(Entry::of(target.root(), blobs::LIST.into(), pace)?);

    read_key(&target.link_key(), KeyRole::Link)?;
    let key = read_key(&target.consensus_key(), KeyRole::Consensus)?.public_key().to_hex();
    let own =
        Summary { key, taken_us, repaired_blobs, missing_blobs: total - listed.len(), ..Summary::default() };
    let summary = summarise(&target, &proven, &listed, own)?;
    Ok((Index { generation, summary, files: entries }, posted))
}

/// Reads a copied key. Its file system may have neither owners nor permissions.
fn read_key(path: &Path, role: KeyRole) -> Result<KeyPair, NodeError> {
    let text = text_file::read_of_home(path, |source| NodeError::Read { path: path.into(), source })?;
    Ok(KeyFile::parse(path, &text, role)?)
}

fn refused(dir: &Path, reason: &str) -> BackupError {
    let message = format!("{} {reason}, so nothing was changed. Choose another directory", dir.display());
    BackupError::new(Cause::Refused, message)
}

/// Creates the backup directory or checks an existing one, makes it private, and locks it.
fn claim(home: &NodeDir, dir: &Path, options: Options) -> Result<Lock, BackupError> {
    let own = fs::canonicalize(home.root()).map_err(cannot("read", home.root()))?;
    if disk::existing_part(dir).is_some_and(|path| path.starts_with(own)) {
        return Err(refused(dir, "is inside the replica directory"));
    }
    disk::check_is_mounted(home, dir)?;
    files::create_dir(dir)?;
    let lock = Lock::for_path(dir).map_err(cannot("read", dir))?;
    // Some network file systems cannot lock a directory.
    if matches!(lock.try_lock(), Err(TryLockError::WouldBlock)) {
        return Err(BackupError::not_ready(format!("another process is using {}", dir.display())));
    }
    if !is_backup(dir) && new_directory::unexpected_entry(dir, |_| false)?.is_some() {
        lock.remove_stand_in();
        return Err(refused(dir, "is neither empty nor a backup"));
    }
    // The result is checked instead of the call, because FAT ignores it without an error.
    let _ = os::set_mode(dir, 0o700);
    let mode = os::mode(&fs::metadata(dir).map_err(cannot("read", dir))?);
    let is_readable = mode.is_some_and(|mode| mode & 0o077 != 0) || os::is_outside_profile(dir);
    if is_readable && !options.allow_readable {
        let cause =
            if cfg!(windows) { "it is outside your profile" } else { "of its owner or its file system" };
        let message = format!(
            "{} cannot keep secret keys private, because {cause}. Choose another \
             directory. If you trust everybody who can read it, set backup.allow_readable",
            dir.display()
        );
        return Err(BackupError::new(Cause::Refused, message));
    }
    files::write_bytes(&dir.join(MARKER), b"")?;
    Ok(lock)
}

/// Fails unless a backup that ends at `last` has everything that the previous one is needed for.
fn check_replaces(home: &NodeDir, last: Sequence, previous: &Summary, dir: &Path) -> Result<(), BackupError> {
    let lineage = home.lineage()?;
    if previous.cluster != lineage.first().cluster_id().to_hex() {
        let handovers = home.handovers()?;
        let mut records = handovers.iter().map(|handover| &handover.record);
        return match records.find(|record| record.committee.cluster_id().to_hex() == previous.cluster) {
            Some(record) if record.origin.sequence.0 >= previous.block => Ok(()),
            Some(_) => Err(refused(dir, "has blocks of the previous cluster that this cluster lacks")),
            None => Err(refused(dir, "has the backup of another cluster")),
        };
    }
    // The keys from before a restore are either still here, or no longer a member's.
    let mut own = renewal::previous_keys(home)?;
    own.push(home.keys()?.consensus);
    let is_own = own.iter().map(KeyPair::public_key).any(|key| key.to_hex() == previous.key);
    if !is_own && lineage.present().members.iter().any(|member| member.consensus_key.to_hex() == previous.key)
    {
        return Err(refused(dir, "has the backup of another replica"));
    }
    if last.0 < previous.sequence {
        return Err(BackupError::not_ready(format!(
            "the replica has fewer blocks than the backup in {}",
            dir.display()
        )));
    }
    Ok(())
}
