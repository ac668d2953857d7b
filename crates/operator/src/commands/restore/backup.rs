//! Describes a backup to its owner, and copies the parts of one that only the commands use.

use crate::commands::backup::age;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use crate::hooks::Hooks;
use outvote::NodeDir;
use outvote::setup;
use outvote::setup::steps::RestoreSource;
use outvote_client_dir::files::read_cache;
use outvote_directory::ReplicaFile;
use outvote_node::backup;
use outvote_node::backup::copy_entry;
use outvote_util::words::format_duration;
use std::fs;
use std::path::Path;

/// Says what restoring will do.
pub(super) fn describe(backup: &RestoreSource) -> String {
    let RestoreSource { source, file, index, verified, .. } = backup;
    let written = fs::metadata(source.present_committee()).and_then(|file| file.modified());
    let age_us = written.ok().and_then(|time| u64::try_from(time.elapsed().ok()?.as_micros()).ok());
    let age = match verified {
        Some(verified) => Some(format!(" {}", describe_age(verified.summary()))),
        None => age_us.map(|us| format!(" Its committee file is {} old.", format_duration(us))),
    };
    format!(
        "{} has the keys of {} of cluster {:.16}.{}\nThe replica gets new keys, and copies the state \
         from the other replicas. Its old keys stop working, so stop any machine that still uses them.",
        if verified.is_some() { "This backup".into() } else { source.root().to_string_lossy() },
        index.map_or_else(|| "a replica".into(), |index| format!("replica {index}")),
        file.committee.cluster_id().to_hex(),
        age.unwrap_or_default()
    )
}

/// Says how old a backup is.
pub(super) fn describe_age(summary: &backup::Summary) -> String {
    format!("The backup is {} old, and ends at block {}.", age(summary), summary.block)
}

/// Copies the latest committee to `config`, so that a backup of that directory names every member.
pub(in crate::commands) fn install_latest_committee(home: &NodeDir) {
    if let Ok(Some(latest)) = setup::invitation(home) {
        // The replica does not need this, and `config` may be read-only.
        let _ = files::replace_public(&home.committee(), latest.to_string().as_bytes());
    }
}

/// Says how this machine's users get their accounts back. `home` has the backup's settings.
pub(in crate::commands) fn advise_users(hooks: &dyn Hooks, home: &NodeDir) {
    hooks.restore_advice(home.root()).as_deref().into_iter().for_each(note);
    if home.root().join(ReplicaFile::ClientIdentities).is_dir() {
        note(
            "A user's requests that were still pending are not restored. Repeat any that never took effect.",
        );
    }
}

/// Adds the backup's blobs and its users' keys to a directory that has its own replica keys.
pub(in crate::commands) fn copy_files(backup: &backup::Backup, home: &NodeDir) -> Result<(), Failure> {
    backup.copy_blobs(home)?;
    copy_client_files(&backup.home(), home)
}

/// Adds the users' keys and files to a replica directory. Each entry of `client/` is taken as a
/// whole or not at all, so that the files of two users with the same name are never mixed. `from`
/// must be a staged backup, because staging has dropped the users' queues.
fn copy_client_files(from: &NodeDir, to: &NodeDir) -> Result<(), Failure> {
    let [from, to] = [from, to].map(|home| home.root().join(ReplicaFile::ClientFolder));
    if !from.is_dir() {
        return Ok(());
    }
    files::create_private_dir(&to)?;
    let unreadable = |error| files::cannot("read", &from, &error);
    for entry in fs::read_dir(&from).map_err(unreadable)? {
        let name = entry.map_err(unreadable)?.file_name();
        let target = to.join(&name);
        if !has_conflict(&from.join(&name), &target) {
            copy_entry(&from, &to, Path::new(&name))?;
        } else if target.is_dir() {
            note(&format!("warning: {} is in use, so it was not taken from the backup.", target.display()));
        }
    }
    Ok(())
}

/// Returns true if copying would change an existing file.
fn has_conflict(from: &Path, to: &Path) -> bool {
    match fs::read_dir(from) {
        Ok(entries) => {
            entries.flatten().any(|entry| has_conflict(&entry.path(), &to.join(entry.file_name())))
        }
        Err(_) => to.exists() && read_cache(to).is_none_or(|own| Some(own) != read_cache(from)),
    }
}

pub(super) fn lacks_committee(home: &NodeDir) -> Failure {
    Failure::usage(format!(
        "{} has no config/committee.toml. Pass a backup, or a directory with copies of the replica's `config` and \
         `keys`, as in `outvote restore BACKUP`",
        home.root().display()
    ))
}
