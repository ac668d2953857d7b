//! Computes a stopped replica's state again from its blocks, with a corrected application.
//!
//! The new state database is built under a temporary name and then replaces the old one in a single
//! rename, so an interruption changes nothing. The old database is kept, and the log with the
//! voting state is only read.

use super::disk::Disk;
use crate::config::Settings;
use crate::execution::{LedgerSettings, LookupCallback, leftovers};
use crate::process::{Clock, CommandMonitor, DiskWatch, NodeError, stored_outcomes};
use crate::replica_dir::{LoadedMembership, NodeDir};
use crate::upgrade::Upgrade;
use outvote_directory::ReplicaFile;
use outvote_directory::start::Intent;
use outvote_ledger::{Application, Archive, Input, Ledger};
use outvote_replica::Record;
use outvote_storage::{DataDir, StateOptions, StateStore};
use outvote_types::{CheckpointCertificate, Digest, OrderedBlock, Sequence, SequenceOffset, ToLedger};
use outvote_util::os;
use outvote_wal::Executed;
use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

/// The reason why a state was not rebuilt. The replica directory keeps its state in every case.
#[derive(Debug, thiserror::Error)]
pub enum RebuildError {
    /// The blocks cannot produce a usable state.
    #[error("{0}. The state was not replaced")]
    Refused(String),
    /// The replica directory cannot be used.
    #[error(transparent)]
    Home(#[from] NodeError),
}

/// Replaces the state in `home` with one that holds only what a quorum has confirmed, as computed
/// by the given application. The next start executes the later blocks from the log. `applications`
/// are two instances of it, and `progress` receives the number of executed blocks and the total.
/// `approve` sees the blocks whose results would change. Nothing changes if it returns false.
///
/// Returns the path at which the old database is kept, or `None` if the stored state has no
/// unconfirmed blocks and therefore stays, or if the changes were not approved.
///
/// # Errors
/// Fails if the replica is running, if it lacks a block, if the application has a tracked table
/// but no new `QUERY_VERSION`, or if it does not reproduce the state of the latest stable
/// checkpoint.
pub fn rebuild_state(
    home: &NodeDir,
    applications: [Box<dyn Application>; 2],
    mut progress: impl FnMut(u64, u64),
    approve: impl FnOnce(&[Sequence]) -> bool,
) -> Result<Option<PathBuf>, RebuildError> {
    let upgrade = Upgrade::of(home, applications[0].schema())?;
    if let Some(version) = upgrade.and_then(|upgrade| upgrade.unraised_query_version()) {
        return Err(RebuildError::Refused(format!(
            "the readers of a tracked table would keep their outdated rows. Raise the state machine's \
             `QUERY_VERSION` above {version}"
        )));
    }
    let config = Settings::load_with(&home.config(), [])?;
    let roster = LoadedMembership::load(home)?;
    let keys = home.keys()?;
    let identity = roster.identity(home, &keys.consensus.public_key());
    let clock = Clock::start();
    let [reader, application] = applications;
    let watch = Arc::new(DiskWatch::new(clock));
    let (Disk { logs, log, ledger: old, monitor, .. }, _) =
        Disk::open(home, &config, &identity, &keys, reader, &watch, Intent::Rebuild)?;
    let stable = latest_stable(&log.recovered.records);
    let confirmed = stable.as_ref().map_or(Sequence(0), |stable| stable.sequence);
    let directory = &logs.data_dir;
    let committee = &identity.committee.committee;
    let settings = LedgerSettings {
        lineage: &identity.lineage,
        quorum: committee.quorum().map_err(NodeError::Size)?,
        me: identity.me,
        // Otherwise the new database would get a savepoint, to which the next start would return.
        retain_blocks: 0,
        is_directory_blank: false,
        origin: identity.origin(),
    };
    let archive = if directory.has_state() {
        settings.open_saved(&directory.state_path(), &watch)?.1
    } else {
        old.archive().clone()
    };
    if old.executor().executed() <= confirmed || old.executor().interrupted_transfer().is_some() {
        if approve(&changes_after(old, archive, &monitor)?) {
            // Opening the ledger discards the state and the results after the savepoint.
            if directory.has_state() {
                let store = StateStore::open(directory.state_path(), StateOptions::default());
                settings.open(store.map_err(NodeError::from)?, application, directory, &watch, |_| Ok(()))?;
            }
            stored_outcomes::delete(directory.path());
        }
        return Ok(None);
    }
    check_history(old.archive(), identity.origin(), confirmed)?;
    let store =
        StateStore::open(directory.state_draft(), StateOptions::default()).map_err(NodeError::from)?;
    let (mut new, ()) = settings.open(store, application, directory, &watch, |_| Ok(()))?;
    // Leave as many blocks to the next start as possible, because it votes on their checkpoints.
    let floor = confirmed.max(identity.lineage.base().sequence);
    let log = logs.read_again(log, Executed { sequence: floor, id: Digest::ZERO, header: None })?;
    let (end, end_id) = start_of_log(&log.recovered.records, &old, floor);

    new.executor().check_initial_state().map_err(RebuildError::Refused)?;
    new.set_monitor(monitor.clone());
    let mut changed = Vec::new();
    for sequence in (new.executor().executed().next().0..=end.0).map(Sequence) {
        let block = archived(old.archive(), sequence)?.ok_or_else(|| lacks_block(sequence))?;
        for input in [ToLedger::Ordered(block).into(), Input::Tick] {
            new.step(clock.now(), input).map_err(NodeError::from)?;
        }
        if let Some(stable) = stable.as_ref().filter(|stable| stable.sequence == sequence) {
            check_root(&mut new, stable)?;
        }
        if result_root(new.archive(), sequence)? != result_root(&archive, sequence)? {
            changed.push(sequence);
        }
        progress(sequence.0, end.0);
    }
    if new.executor().executed_id() != end_id {
        return Err(lacks_block(end));
    }
    new.freeze().map_err(NodeError::from)?;
    // This also closes the new database, whose file is complete only then.
    changed.extend(changes_after(new, archive, &monitor)?);
    drop(old);
    if !approve(&changed) {
        // If this fails, the next process removes the file.
        let _ = fs::remove_file(directory.state_draft());
        return Ok(None);
    }
    let kept = replace_state(directory)?;
    stored_outcomes::delete(directory.path());
    Ok(Some(kept))
}

fn result_root(archive: &Archive, block: Sequence) -> Result<Option<Digest>, NodeError> {
    Ok(archive.block(block)?.map(|archived| archived.result_root))
}

/// Executes the archived blocks that are left to the next start in memory, and returns those whose
/// results differ. It consumes the archive, which would keep the old database open.
fn changes_after(
    ledger: Ledger<LookupCallback>,
    archive: Archive,
    monitor: &Arc<CommandMonitor>,
) -> Result<Vec<Sequence>, NodeError> {
    let mut executor = ledger.into_executor();
    let mut changed = Vec::new();
    while executor.interrupted_transfer().is_none()
        && let Some(archived) = archive.block(executor.executed().next())?
        && archived.block().header.body.parent == executor.executed_id()
    {
        if executor.dry_run(archived.block(), monitor.clone())? != archived.result_root {
            changed.push(executor.executed());
        }
    }
    Ok(changed)
}

fn latest_stable(records: &[Record]) -> Option<CheckpointCertificate> {
    let certificates = records.iter().filter_map(|record| match record {
        Record::Stable(certificate) | Record::Installed { certificate, .. } => Some(certificate),
        _ => None,
    });
    certificates.max_by_key(|certificate| certificate.sequence).cloned()
}

fn check_history(archive: &Archive, origin: SequenceOffset, confirmed: Sequence) -> Result<(), RebuildError> {
    if origin != SequenceOffset::default() && confirmed == Sequence(0) {
        return Err(RebuildError::Refused(
            "this cluster started from a snapshot, so its blocks alone cannot produce the state. Move \
             data/state.redb away and keep it, and call `Snapshot::restore` with that snapshot. \
             The next start then executes all blocks from the log"
                .into(),
        ));
    }
    if origin != SequenceOffset::default() || archive.oldest() > Sequence(1) {
        return Err(lacks_block(Sequence(1)));
    }
    Ok(())
}

fn lacks_block(sequence: Sequence) -> RebuildError {
    RebuildError::Refused(format!(
        "this replica cannot execute its history again from block {sequence}, because it has pruned \
         blocks or has copied its state. Rebuild and start the other replicas first. Once a quorum \
         agrees again, this replica repairs its state by itself"
    ))
}

/// Returns the lowest block, down to `floor`, after which the log has every executed block.
fn start_of_log(records: &[Record], old: &Ledger<LookupCallback>, floor: Sequence) -> (Sequence, Digest) {
    let parents = records.iter().filter_map(|record| match record {
        Record::Block(block) => Some((block.header.body.id(), block.header.body.parent)),
        _ => None,
    });
    let parents: BTreeMap<Digest, Digest> = parents.collect();
    let mut sequence = old.executor().executed();
    let mut id = old.executor().executed_id();
    while let Some(parent) = parents.get(&id).filter(|_| sequence > floor) {
        sequence = Sequence(sequence.0 - 1);
        id = *parent;
    }
    (sequence, id)
}

fn archived(archive: &Archive, sequence: Sequence) -> Result<Option<Arc<OrderedBlock>>, NodeError> {
    let Some(found) = archive.block(sequence)? else { return Ok(None) };
    let block = Arc::clone(&found.ordered.block);
    let certificate = archive.certificate(sequence)?;
    Ok(Some(Arc::new(OrderedBlock { id: found.id(), block, certificate })))
}

fn check_root(new: &mut Ledger<LookupCallback>, stable: &CheckpointCertificate) -> Result<(), RebuildError> {
    if new.state_digest() == Some((stable.sequence, stable.state_root)) {
        return Ok(());
    }
    Err(RebuildError::Refused(format!(
        "this program does not reproduce the state that a quorum signed at block {}. Correct it so that \
         it handles the commands up to that block as before, for example by checking `context.sequence`",
        stable.sequence
    )))
}

/// Gives the old database a second name, and then renames the new one over the first.
fn replace_state(directory: &DataDir) -> Result<PathBuf, NodeError> {
    let state = directory.state_path();
    let mut names = (1..=u32::MAX)
        .map(|number| state.with_file_name(format!("{}{number}", ReplicaFile::StatesBeforeRebuild.name())));
    let kept = names.find(|name| name.symlink_metadata().is_err()).unwrap_or_default();
    let flush = |path: &std::path::Path| outvote_util::fs::sync_all(&os::open_to_flush(path)?);
    leftovers::restart_age(&state);
    // Not every file system has hard links.
    let copy = |_| fs::copy(&state, &kept).and_then(|_| flush(&kept));
    fs::hard_link(&state, &kept)
        .or_else(copy)
        .and_then(|()| outvote_util::fs::sync_directory(directory.path()))
        .and_then(|()| os::rename(directory.state_draft(), &state))
        .and_then(|()| outvote_util::fs::sync_directory(directory.path()))
        .map_err(|source| NodeError::Write { path: state.clone(), source })?;
    Ok(kept)
}
