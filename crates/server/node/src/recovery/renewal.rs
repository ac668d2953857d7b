//! Gives new keys to a replica directory that has lost its voting state, so that it can rejoin its
//! cluster (H33). The old keys stay until the membership change is complete.
//!
//! The old consensus key is renamed first and the new one is written last. A directory that has
//! only the old one was therefore interrupted, and all other steps can be repeated.

use crate::ordering::{Logs, OpenLog};
use crate::process::{DataLock, NodeError};
use crate::replica_dir::{NodeDir, former_key, generate};
use crate::serving::joining::Confirmation;
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_directory::ReplicaFile;
use outvote_storage::{DataDir, LogOptions};
use outvote_types::{Digest, PublicKey, Sequence};
use outvote_util::os;
use outvote_wal::{Executed, ReplicaLog};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const SET_ASIDE_PREFIX: &str = ReplicaFile::PendingConsensusKeys.name();

/// Returns the path of the consensus key from before the restore.
#[must_use]
pub fn previous_key_file(home: &NodeDir) -> PathBuf {
    home.root().join(ReplicaFile::PreviousConsensusKey)
}

/// Reads the consensus key from before the restore, if the directory is being restored.
///
/// # Errors
/// Fails if the file is invalid or readable by other users.
pub fn previous_key(home: &NodeDir) -> Result<Option<KeyPair>, NodeError> {
    let path = previous_key_file(home);
    Ok(path.exists().then(|| KeyFile::load(&path, KeyRole::Consensus)).transpose()?)
}

/// Returns the keys that may still be the member's: those that were [set aside](set_key_aside),
/// and then the [previous one](previous_key).
///
/// # Errors
/// Fails if a file is invalid or readable by other users.
pub fn previous_keys(home: &NodeDir) -> Result<Vec<KeyPair>, NodeError> {
    let files = set_aside_key_files(home);
    let aside = files.iter().map(|path| KeyFile::load(path, KeyRole::Consensus));
    let mut keys = aside.collect::<Result<Vec<_>, _>>()?;
    keys.extend(previous_key(home)?);
    Ok(keys)
}

/// Keeps the consensus key of a restore that was pending when this directory was copied. That
/// restore may have completed since, and the key is then the only one that can ask to rejoin.
///
/// # Errors
/// Fails if the key cannot be read or renamed.
pub fn set_key_aside(home: &NodeDir) -> Result<(), NodeError> {
    let path = home.consensus_key();
    let key = KeyFile::load(&path, KeyRole::Consensus)?.public_key().to_hex();
    rename(&path, &path.with_file_name(format!("{SET_ASIDE_PREFIX}{key:.16}.key")))
}

fn set_aside_key_files(home: &NodeDir) -> Vec<PathBuf> {
    let entries = fs::read_dir(home.root().join(ReplicaFile::KeysFolder)).into_iter().flatten().flatten();
    let aside = entries.filter(|entry| entry.file_name().to_string_lossy().starts_with(SET_ASIDE_PREFIX));
    aside.map(|entry| entry.path()).collect()
}

fn previous_link_key_file(home: &NodeDir) -> PathBuf {
    home.root().join(ReplicaFile::PreviousLinkKey)
}

pub(crate) fn delete_previous_keys(home: &NodeDir) {
    // The link key of a former member grants nothing, so a failure needs no report.
    let _ = fs::remove_file(previous_link_key_file(home));
    set_aside_key_files(home).iter().for_each(|path| former_key::delete(path));
    former_key::delete(&previous_key_file(home));
}

/// Returns true if the directory has the voting state of its consensus key.
///
/// # Errors
/// Fails if a replica is running in the directory, or if its keys or log cannot be read.
pub fn may_vote(home: &NodeDir) -> Result<bool, NodeError> {
    let directory = Arc::new(DataLock::open(home.root())?.0);
    let key = home.keys()?.consensus.public_key();
    let logs = Logs::new(&directory, key, LogOptions::default().segment_bytes);
    // Only the voting state matters, so pretend that every block was executed.
    let epoch = logs.newest()?;
    let all = Executed { sequence: Sequence(u64::MAX), id: Digest::ZERO, header: None };
    let (log, recovered, _) = ReplicaLog::recover(logs.open(epoch)?, all)?;
    Ok(OpenLog { epoch, log, recovered }.may_vote())
}

/// Replaces both keys, and creates their first voting state. `note_address` receives the new link
/// key, which is generated unless `link` is given. The member's key must be the directory's
/// consensus key, or its previous one if it has none.
///
/// The state and the files stay, and the old logs move to `data/before-restore/`.
///
/// # Errors
/// Fails if a replica is running in the directory, or if the directory is not writable.
pub fn renew_keys(
    home: &NodeDir,
    link: Option<KeyPair>,
    note_address: impl FnOnce(PublicKey) -> Result<(), NodeError>,
) -> Result<(), NodeError> {
    let directory = DataDir::open(home.root())?;
    let consensus = generate()?;
    let link = link.map_or_else(generate, Ok)?;
    // These come first, because `config` may be read-only. H29 protects a machine from its inviter,
    // but this one writes its own proposal.
    note_address(link.public_key())?;
    Confirmation::waive(home.root())?;
    if home.consensus_key().exists() {
        // With both old keys, the owner can undo a restore that nobody approves.
        replace_key(&previous_link_key_file(home), KeyRole::Link, &home.keys()?.link)?;
        rename(&home.consensus_key(), &previous_key_file(home))?;
    }
    set_logs_aside(&directory)?;
    replace_key(&home.link_key(), KeyRole::Link, &link)?;
    NodeDir::write_first_promise(&directory, &consensus.public_key())?;
    replace_key(&home.consensus_key(), KeyRole::Consensus, &consensus)
}

/// Writes a key file atomically.
fn replace_key(path: &Path, role: KeyRole, key: &KeyPair) -> Result<(), NodeError> {
    let draft = path.with_extension("new");
    // An interrupted attempt may have left a draft. Saving reports it if it is still there.
    let _ = fs::remove_file(&draft);
    KeyFile::save(&draft, role, key)?;
    rename(&draft, path)
}

/// A log belongs to its key. It is kept, because it may hold the last copy of a block.
fn set_logs_aside(directory: &DataDir) -> Result<(), NodeError> {
    let aside = directory.path().join(ReplicaFile::LogsBeforeRestore.name());
    for epoch in directory.log_epochs()? {
        fs::create_dir_all(&aside).map_err(|source| cannot_write(&aside, source))?;
        let mut names = (1..u32::MAX).map(|count| aside.join(format!("log-{epoch}.{count}")));
        let free = names.find(|name| !name.exists()).unwrap_or_default();
        rename(&directory.log_path(epoch), &free)?;
    }
    Ok(())
}

fn rename(from: &Path, to: &Path) -> Result<(), NodeError> {
    let sync = |path: &Path| outvote_util::fs::sync_directory(path.parent().unwrap_or(path));
    os::rename(from, to)
        .and_then(|()| sync(to))
        .and_then(|()| sync(from))
        .map_err(|source| cannot_write(to, source))
}

fn cannot_write(path: &Path, source: io::Error) -> NodeError {
    NodeError::Write { path: path.into(), source }
}
