//! The list of a replica directory's files. A new file needs a row, and a row needs every column.
//!
//! A row also covers the entries whose paths begin with its own, unless a longer row does.
//! `data/log` therefore covers `data/log-3`, and a file's row covers its draft. The module that
//! writes a listed folder, such as the log or the blobs, names the files in it. An application
//! registers its own files with the node.

use std::fmt;
use std::path::Path;

/// The contents of [`ReplicaFile::SavedInSnapshot`] and [`ReplicaFile::SignedForSnapshot`].
pub const SNAPSHOT_MARKER_TEXT: &[u8] = b"This replica must not start, because a snapshot has its state.\n";

/// What a backup does with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Backup {
    /// It copies the file unchanged.
    Copied,
    /// It stores the contents in its own format.
    Converted,
    /// It leaves the file out.
    Omitted,
}

/// What a restore does with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restore {
    /// It copies the file, and fails if the backup's copy is damaged.
    Required,
    /// It copies the file, but the owner may do without a damaged copy.
    Returned,
    /// The replica creates the file again, from the backup's contents or with its peers.
    Rebuilt,
    /// The restored replica starts without the file.
    Dropped,
}

/// What happens to a file when the directory continues in a successor cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Successor {
    /// The file stays, although the successor may overwrite it.
    Kept,
    /// The file belongs to one cluster, so it moves to [`ReplicaFile::RetiredCluster`].
    Retired,
}

/// What it means if a file is damaged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Damage {
    /// The replica refuses to start, and names the file.
    StopsStart,
    /// The replica may have forgotten its votes, so its key never votes again (D17).
    StopsVoting,
    /// Only the command or the feature that uses the file fails.
    StopsFeature,
    /// The replica replaces the contents from its log or its peers.
    Repaired,
    /// The replica assumes the most cautious contents.
    AssumesWorst,
    /// The replica works without the contents.
    Harmless,
    /// The entry is a folder whose files have their own rows.
    PerFile,
}

/// When a replica that erases old history erases a file's share of it (C22 to C24).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forgetting {
    /// The file holds no commands and no state.
    NoHistory,
    /// The file's writer erases the old parts. A retired copy is deleted once it is old.
    ByWriter,
    /// Nothing writes the file any more, so it is deleted once it is old.
    WhenOld,
}

/// The extension of the empty file beside a user's key in [`ReplicaFile::ClientIdentities`] that
/// says that the user can recover without this file. Backups leave out the files of such a user.
pub const RECOVERABLE: &str = "recoverable";

/// A row of the list.
#[derive(Clone, Copy, Debug)]
pub struct Entry {
    /// The path relative to the replica directory, or the start of a family of paths.
    pub path: &'static str,
    /// What a backup does with the file.
    pub backup: Backup,
    /// What a restore does with the file.
    pub restore: Restore,
    /// What a successor does with the file.
    pub successor: Successor,
    /// What the file's damage means.
    pub damage: Damage,
    /// When the file's history is erased.
    pub forgetting: Forgetting,
}

macro_rules! files {
    ($(
        $(#[$doc:meta])+
        $name:ident = $path:literal, $backup:ident, $restore:ident, $successor:ident, $damage:ident,
        $forgetting:ident;
    )+) => {
        /// A file or folder of a replica directory. Join it to the directory's path.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum ReplicaFile {
            $($(#[$doc])+ $name,)+
        }

        const ENTRIES: &[Entry] = &[$(Entry {
            path: $path,
            backup: Backup::$backup,
            restore: Restore::$restore,
            successor: Successor::$successor,
            damage: Damage::$damage,
            forgetting: Forgetting::$forgetting,
        },)+];

        impl ReplicaFile {
            /// Every file, in the order of the list.
            pub const ALL: &[Self] = &[$(Self::$name,)+];
        }
    };
}

files! {
    /// The operator's settings. The folder may be read-only.
    ConfigFolder = "config", Copied, Returned, Kept, PerFile, NoHistory;
    /// The replica's settings.
    Settings = "config/config.toml", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The committee file that the operator has installed.
    InstalledCommittee = "config/committee.toml", Copied, Required, Kept, StopsStart, NoHistory;
    /// The address and the name that the replica advertises (H25).
    Address = "config/address", Copied, Returned, Kept, Harmless, NoHistory;
    /// The name of the application that owns the directory.
    Application = "config/application", Copied, Required, Kept, StopsStart, NoHistory;
    /// The committee that the owner has agreed to join (H29).
    ConfirmedCommittee = "config/confirmed-committee", Copied, Returned, Kept, AssumesWorst, NoHistory;
    /// A setting of release 0.1.5, which nothing reads any more.
    BackupWithoutClientKeys = "config/backup-without-client-keys", Copied, Returned, Kept, Harmless, NoHistory;
    /// The operator's permission to start without the cluster's first snapshot (C19).
    DownloadState = "config/download-state", Copied, Returned, Kept, Harmless, NoHistory;

    /// The replica's secrets.
    KeysFolder = "keys", Copied, Returned, Kept, PerFile, NoHistory;
    /// The key that signs votes.
    ConsensusKey = "keys/consensus.key", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The key that authenticates connections.
    LinkKey = "keys/link.key", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The consensus key from before an unfinished restore (H33).
    PreviousConsensusKey = "keys/previous-consensus.key", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The link key from before an unfinished restore.
    PreviousLinkKey = "keys/previous-link.key", Copied, Returned, Kept, Harmless, NoHistory;
    /// The keys of restores that were unfinished when a backup was made.
    PendingConsensusKeys = "keys/pending-consensus-", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The accounts and certificates from ACME authorities.
    HttpsFolder = "keys/https", Copied, Returned, Kept, StopsFeature, NoHistory;

    /// The keys of this machine's command-line users, and their application's files.
    ClientFolder = "client", Copied, Returned, Kept, PerFile, NoHistory;
    /// The users' keys and data files. Backups and restores leave out the queues among them.
    ClientIdentities = "client/identities", Copied, Returned, Kept, StopsFeature, NoHistory;
    /// The latest committee that a client has learnt.
    ClientCommittee = "client/committee.toml", Copied, Returned, Kept, StopsFeature, NoHistory;
    /// The URL of the web app, for links to the cluster.
    ClientWebAddress = "client/web-address", Copied, Returned, Kept, StopsFeature, NoHistory;
    /// The clusters after which the users' files may be named.
    ClientEarlierClusters = "client/earlier-clusters", Copied, Returned, Kept, StopsFeature, NoHistory;
    /// The latest block that the users have seen.
    ClientSeen = "client/seen", Copied, Returned, Kept, Harmless, NoHistory;
    /// The latest block that the users have seen in a response.
    ClientSeenInResponses = "client/seen-in-responses", Copied, Returned, Kept, Harmless, NoHistory;
    /// A guest's settings for NAT traversal.
    ClientOverlay = "client/overlay.toml", Copied, Returned, Kept, StopsFeature, NoHistory;
    /// The direct addresses that a guest knows.
    ClientPeers = "client/peers", Copied, Returned, Kept, Harmless, NoHistory;

    /// Everything that the replica writes while it runs.
    DataFolder = "data", Omitted, Rebuilt, Kept, PerFile, NoHistory;
    /// The lock that keeps out a second process.
    Lock = "data/LOCK", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The ID of the process that last took the lock. Windows forbids reading the lock itself.
    ProcessId = "data/PID", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The version of the folder's layout.
    Version = "data/VERSION", Omitted, Rebuilt, Kept, StopsStart, NoHistory;
    /// The ID of the cluster that owns the data.
    Cluster = "data/CLUSTER", Omitted, Rebuilt, Retired, StopsStart, NoHistory;
    /// Replaces [`Self::Application`] if `config` was read-only.
    ApplicationInData = "data/APPLICATION", Copied, Required, Kept, StopsStart, NoHistory;
    /// The shapes of the application's types.
    Types = "data/types.json", Copied, Returned, Kept, StopsStart, NoHistory;
    /// The commands that the operator has rejected, which a replay must reject again.
    RejectedCommands = "data/rejected-commands", Copied, Required, Retired, StopsStart, NoHistory;

    /// The logs, with the voting state. D18: a copy of that state must never be restored.
    Log = "data/log", Omitted, Rebuilt, Retired, StopsVoting, ByWriter;
    /// A log that is being created.
    LogDraft = "data/log.new", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// A log that is being deleted.
    DiscardedLog = "data/log.old", Omitted, Dropped, Retired, Harmless, WhenOld;
    /// The logs of the keys from before a restore.
    LogsBeforeRestore = "data/before-restore", Omitted, Dropped, Retired, Harmless, WhenOld;

    /// The database with the state and the archived blocks.
    State = "data/state.redb", Converted, Rebuilt, Retired, Repaired, ByWriter;
    /// A database that is being built.
    StateDraft = "data/state.redb.new", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The note that a read has found damage, so that the next start checks the whole database.
    StateSuspicion = "data/state.redb.suspect", Omitted, Dropped, Retired, AssumesWorst, NoHistory;
    /// A damaged database that was set aside.
    DamagedState = "data/state.redb.damaged", Omitted, Dropped, Retired, Harmless, WhenOld;
    /// The databases that `rebuild` has replaced.
    StatesBeforeRebuild = "data/state.redb.before-rebuild-", Omitted, Dropped, Retired, Harmless, WhenOld;
    /// A copy of the database that 0.1.5 may have left. The next stable checkpoint deletes it.
    CheckpointCopy = "data/state.redb.checkpoint", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The large files.
    Blobs = "data/blobs", Converted, Rebuilt, Kept, Repaired, ByWriter;
    /// A folder that `DataDir::snapshot_disk` opens for programs that embed the storage.
    Snapshots = "data/snapshots", Omitted, Dropped, Kept, Harmless, NoHistory;

    /// The current committee with its proofs and addresses.
    CurrentCommittee = "data/committee.toml", Copied, Required, Retired, Repaired, NoHistory;
    /// A successor that this directory's users have followed without the replica.
    FollowedCommittee = "data/committee.toml.followed", Omitted, Dropped, Retired, StopsFeature, NoHistory;
    /// The pending membership changes and the signed addresses.
    MembershipGossip = "data/changes", Omitted, Rebuilt, Retired, Repaired, NoHistory;
    /// The web addresses of removed members, whose users may still reach this replica.
    FormerWebAddresses = "data/former-web-addresses", Copied, Returned, Kept, Harmless, NoHistory;
    /// What this replica knows about requests to rejoin (H34).
    Rejoining = "data/rejoining", Omitted, Dropped, Retired, AssumesWorst, NoHistory;
    /// The replacement that this replica's operator has proposed for it.
    OwnReplacement = "data/own-replacement", Omitted, Dropped, Retired, Harmless, NoHistory;
    /// The proofs of lies from earlier epochs (X4).
    Evidence = "data/evidence", Omitted, Dropped, Retired, Harmless, NoHistory;
    /// No current code writes this name, but a successor must never inherit a record of a fork.
    Fork = "data/fork", Omitted, Dropped, Retired, Harmless, NoHistory;

    /// The open invitation. A founder's meeting and its successor share one.
    Invitation = "data/invitation", Omitted, Dropped, Kept, StopsFeature, NoHistory;
    /// The machines that have applied with that invitation.
    WaitingList = "data/waiting-list", Omitted, Dropped, Retired, Harmless, NoHistory;
    /// The token of a machine that is not a member yet.
    JoinToken = "data/join-token", Omitted, Dropped, Retired, StopsFeature, NoHistory;
    /// The digest of the secret of the token that led to this successor.
    Meeting = "data/meeting", Omitted, Dropped, Retired, StopsFeature, NoHistory;

    /// The preparations for a successor (H35 to H38).
    SuccessorFolder = "data/successor", Omitted, Dropped, Kept, PerFile, NoHistory;
    /// The successor's committee file, whose existence binds the directory to it.
    SuccessorCommittee = "data/successor/committee.toml", Omitted, Dropped, Kept, StopsStart, NoHistory;
    /// The successor's first state.
    SuccessorState = "data/successor/state.snapshot", Omitted, Dropped, Kept, StopsFeature, WhenOld;
    /// The number of machines that the founder still has to admit.
    SuccessorMachines = "data/successor/machines", Omitted, Dropped, Kept, StopsFeature, NoHistory;
    /// A backup that is unpacked for the meeting.
    UnpackedBackup = "data/successor/unpacked", Omitted, Dropped, Kept, Harmless, WhenOld;
    /// A copy of the history that continues up to the latest lock (H36).
    LockedHistory = "data/successor/locked", Omitted, Dropped, Kept, Harmless, WhenOld;
    /// The folders with the retired files of earlier clusters.
    RetiredCluster = "data/retired-", Omitted, Dropped, Kept, Harmless, ByWriter;

    /// The command that is running.
    RunningCommand = "data/execution", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The checksums of recent results, as releases up to 0.1.5 have stored them (E28). Their
    /// backups have this file too. The first stable checkpoint deletes it, and the next three.
    Outcomes = "data/outcomes", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The checksums before those.
    OldOutcomes = "data/outcomes.old", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The checksums of the blocks that such a release had voted for when it stopped.
    LastRun = "data/last-run.json", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// A file of those releases that nothing reads any more.
    Resumed = "data/resumed.json", Omitted, Dropped, Retired, Harmless, ByWriter;
    /// The blocks whose client signatures are unverified or forged (X6).
    Audit = "data/audit.json", Omitted, Dropped, Retired, AssumesWorst, NoHistory;
    /// The clock readings of a cluster's only replica (W8). They are valid on one machine only.
    Clock = "data/clock.json", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// The operator's confirmation of a jump of the clock.
    AcceptClock = "data/accept-clock", Omitted, Dropped, Kept, Harmless, NoHistory;

    /// A peer's unconfirmed commands. A restored copy could send one of them a second time.
    Outbox = "data/outbox", Omitted, Dropped, Kept, StopsFeature, ByWriter;

    /// The time and the place of the last backup.
    LastBackup = "data/backup.json", Omitted, Dropped, Retired, Harmless, NoHistory;
    /// A command's request for a backup.
    BackupRequest = "data/backup.request", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// The replica's response to it.
    BackupResponse = "data/backup.response", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// A command's request for a page of a table.
    TableRequest = "data/table.request", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// That page, which stays behind if the command is killed.
    TableResponse = "data/table.response", Omitted, Dropped, Kept, Harmless, WhenOld;

    /// The direct addresses of replicas with key addresses.
    Peers = "data/peers", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The signed address records. A guest keeps them beside [`Self::ClientPeers`].
    AddressRecords = "data/address-records", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The way from commands to the running replica's forwarder.
    Forwarding = "data/forwarding", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The running replica's paths and relays, for `status` and `doctor`.
    Paths = "data/paths.json", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// The file with which `doctor` times the disk.
    DoctorProbe = "data/.doctor-probe", Omitted, Dropped, Kept, Harmless, NoHistory;

    /// The log of a demo's replica.
    DemoLog = "log.txt", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// The log of a service whose system keeps none.
    ServiceLog = "service.log", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// Keeps the keys out of Git.
    GitIgnore = ".gitignore", Omitted, Rebuilt, Kept, Harmless, NoHistory;
    /// Exists while the directory is being filled, and shows that the other files are incomplete.
    Unfinished = ".outvote-unfinished", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// The working copy of a backup's settings. A directory with only hidden files counts as empty.
    Staging = ".outvote-restoring", Omitted, Dropped, Kept, Harmless, NoHistory;
    /// Shows that the state was saved in a snapshot.
    SavedInSnapshot = ".outvote-saved", Omitted, Dropped, Kept, StopsStart, NoHistory;
    /// Shows that the operator has signed the state for a move to a new cluster.
    SignedForSnapshot = ".outvote-signed", Omitted, Dropped, Kept, StopsStart, NoHistory;
}

impl ReplicaFile {
    /// Returns the file's row.
    #[must_use]
    pub const fn entry(self) -> &'static Entry {
        &ENTRIES[self as usize]
    }

    /// Returns the path relative to the replica directory.
    #[must_use]
    pub const fn path(self) -> &'static str {
        self.entry().path
    }

    /// Returns the last component of the path.
    #[must_use]
    pub const fn name(self) -> &'static str {
        let path = self.path();
        let mut start = path.len();
        while start > 0 && path.as_bytes()[start - 1] != b'/' {
            start -= 1;
        }
        path.split_at(start).1
    }

    /// Returns the folder that contains the file, unless that is the replica directory itself.
    #[must_use]
    pub fn folder(self) -> Option<Self> {
        Self::covering(self.path().rsplit_once('/')?.0)
    }

    /// Returns the row that covers the entry with this name in this folder.
    #[must_use]
    pub fn child(self, name: &str) -> Self {
        Self::covering(&format!("{self}/{name}")).unwrap_or(self)
    }

    /// Returns the row that covers a relative path whose separators are slashes.
    #[must_use]
    pub fn covering(path: &str) -> Option<Self> {
        let candidates = Self::ALL.iter().copied().filter(|file| path.starts_with(file.path()));
        candidates.max_by_key(|file| file.path().len())
    }

    /// Returns the entries that a backup copies, each with everything in it.
    pub fn backed_up() -> impl Iterator<Item = Self> {
        Self::outermost(|entry| entry.backup == Backup::Copied)
    }

    /// Returns the entries that a restore copies, each with everything in it.
    pub fn restored() -> impl Iterator<Item = Self> {
        Self::outermost(|entry| matches!(entry.restore, Restore::Required | Restore::Returned))
    }

    fn outermost(is_chosen: fn(&Entry) -> bool) -> impl Iterator<Item = Self> {
        let chosen = Self::ALL.iter().copied().filter(move |file| is_chosen(file.entry()));
        chosen.filter(move |file| !file.folder().is_some_and(|folder| is_chosen(folder.entry())))
    }
}

impl AsRef<Path> for ReplicaFile {
    fn as_ref(&self) -> &Path {
        Path::new(self.path())
    }
}

impl fmt::Display for ReplicaFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.path())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_columns_of_each_row_agree_with_each_other_and_with_its_folder() {
        for &file in ReplicaFile::ALL {
            let entry = file.entry();
            assert_eq!(ReplicaFile::covering(entry.path), Some(file), "{file} is listed twice");
            let is_restored = matches!(entry.restore, Restore::Required | Restore::Returned);
            assert_eq!(is_restored, entry.backup == Backup::Copied, "{file}");
            if file.folder().is_some_and(|folder| folder.entry().backup == Backup::Copied) {
                assert_eq!(entry.backup, Backup::Copied, "{file} is copied with its folder");
            }
            if entry.successor == Successor::Retired {
                assert_eq!(file.folder(), Some(ReplicaFile::DataFolder), "{file} cannot be retired");
            }
        }
    }

    // D18
    #[test]
    fn no_log_is_ever_restored_or_left_to_a_successor() {
        for name in ["log", "log-7", "log.new", "log.old", "before-restore"] {
            let entry = ReplicaFile::DataFolder.child(name).entry();
            assert_eq!((entry.backup, entry.successor), (Backup::Omitted, Successor::Retired), "{name}");
        }
    }
}
