//! Why a command does nothing, and what the operator does instead.

use std::fmt;

/// A decision to change nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Refusal {
    /// What is wrong.
    pub reason: Reason,
    /// What the operator does next.
    pub remedy: Remedy,
}

/// What keeps a command from going on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// H38: the switch to a successor was interrupted.
    UnfinishedSwitch,
    /// The program is another application, or lacks the stored types, rules or initial state.
    OtherProgram,
    /// The data belongs to another cluster than the committee file.
    OtherCluster,
    /// E28: the program handles a command differently than an earlier release did.
    ChangedResult,
    /// The state database is damaged, and this command must not set it aside.
    DamagedState,
    /// C19: the replica lacks the snapshot from which its cluster started.
    LacksSnapshot,
    /// A cluster's only replica has lost blocks or a state that exist nowhere else.
    OnlyCopyLost,
    /// The directory is a backup.
    IsBackup,
    /// The directory belongs to another replica than the backup.
    OtherReplica,
    /// There is neither a replica directory nor a backup.
    NothingToRestore,
    /// The replica has its voting state, so it needs no restore.
    HasData,
    /// A backup or a successor would replace a survivor's own history.
    HasOwnHistory,
    /// H38: the directory's keys must not enter the successor.
    CannotKeepDirectory,
    /// H35: the cluster has a quorum, so a successor would be its rival.
    HasQuorum,
    /// A successor needs a history, and neither the directory nor the backup has one.
    NoHistory,
    /// The cluster has no other replica to rejoin.
    NobodyToRejoin,
    /// The backup's keys are damaged.
    LostKeys,
    /// The owner has not agreed.
    Unconfirmed,
    /// The token is for another cluster than the directory.
    TokenOfOtherCluster,
    /// The token admits new keys, but the directory has a member's.
    AlreadyMember,
    /// Only a member can invite.
    CannotInvite,
    /// The directory has a committee that it is not part of, and no token.
    LacksToken,
}

impl Reason {
    pub(crate) const fn refuse<T>(self, remedy: Remedy) -> Result<T, Refusal> {
        Err(Refusal { reason: self, remedy })
    }
}

/// The operator's next action. It is displayed as a sentence without a final full stop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remedy {
    /// Run `start`.
    Start,
    /// Run `restore` in this directory.
    Restore,
    /// Repeat the interrupted `restore` or `gather`.
    FinishSwitch,
    /// Run the program that the data belongs to.
    UseMatchingProgram,
    /// Install the committee file that the data belongs to.
    InstallOwnCommittee,
    /// Adopt a named logic with a program that behaves like the previous one.
    KeepBehaviour,
    /// Move the state database out of the directory.
    MoveStateAway,
    /// Load the snapshot from which the cluster started.
    LoadSnapshot,
    /// Continue from a backup in an empty directory.
    RestoreElsewhere,
    /// Repeat the command with an empty directory.
    UseEmptyDirectory,
    /// Repeat the command with a backup.
    PassBackup,
    /// Repeat the command without the backup.
    LeaveOutBackup,
    /// Repeat the command with `--successor`.
    StartSuccessor,
    /// Join with a member's token.
    AskForToken,
    /// Repeat the command, and agree.
    Confirm,
}

impl fmt::Display for Remedy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Start => "Start it with `outvote start`",
            Self::Restore => "Run `outvote restore` in this directory",
            Self::FinishSwitch => "Run the same command again, which was `outvote restore` or `outvote gather`",
            Self::UseMatchingProgram => "Use the program that has written this data",
            Self::InstallOwnCommittee => "Install the committee file of the cluster that has written this data",
            Self::KeepBehaviour => {
                "First install a program that has this version of Outvote, and handles every command as before. \
                 Once the replica's status shows its logic as active, you can install your change in any order"
            }
            Self::MoveStateAway => "Check the disk, move the file away and keep it, and try again",
            Self::LoadSnapshot => {
                "Load the snapshot by calling `Snapshot::restore`. If data/state.redb exists, first \
                 move it away and keep it"
            }
            Self::RestoreElsewhere => {
                "Keep this directory, and continue from the latest backup in an empty directory, as a \
                 successor cluster. Writes after that backup are lost. Then copy this directory's \
                 client/ there, because the backup may lack the users' keys"
            }
            Self::UseEmptyDirectory => "Pass an empty directory with --home",
            Self::PassBackup => "Pass a backup, as in `outvote restore BACKUP`",
            Self::LeaveOutBackup => "Leave out the backup to continue from that data",
            Self::StartSuccessor => "To continue that cluster, pass --successor",
            Self::AskForToken => "Ask a member for a token from `outvote gather --invite`",
            Self::Confirm => "Add --yes to confirm without a terminal",
        })
    }
}
