//! The two files in `data/` that concern commands which never finish: the record of the running
//! command, and the list of the commands that the operator has rejected.

use super::NodeError;
use super::read_text;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_directory::ReplicaFile;
use outvote_ledger::LoggedCommand;
use outvote_ledger::execution::FIRST_TIMER_POSITION;
use outvote_types::Sequence;
use outvote_util::fs::{atomic_file, text_file};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::{fmt, io};

/// The size limit of both files, which is enough for more than 300,000 rejected commands.
const FILE_BYTES_MAX: u64 = 16 << 20;
/// The number of hexadecimal digits of the block's ID in a command's ID.
const ID_DIGITS: usize = 16;

/// Identifies a command to operators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CommandName {
    /// The argument of `reject`: the block, the position and the start of the block's ID.
    pub id: String,
    /// The number of the command's block.
    pub block: u64,
    /// The command's position in its block.
    pub position: u32,
    /// The author's public key, or `None` if the reader must not learn it.
    pub author: Option<String>,
}

impl CommandName {
    pub(super) fn of(command: &LoggedCommand) -> Self {
        let block = command.block.0;
        let position = command.position;
        let id = format!("{block}-{position}-{:.ID_DIGITS$}", command.block_id.to_hex());
        Self { id, block, position, author: Some(command.author.to_hex()) }
    }

    /// Returns the block in a command's ID, or `None` if `id` is not such an ID.
    pub fn block_in(id: &str) -> Option<u64> {
        let [block, position, digits] = id.split('-').collect::<Vec<_>>()[..] else { return None };
        let number = block.parse::<u64>().ok()?;
        let position = position.parse::<u32>().ok()?;
        // IDs are compared as text, so each has only one spelling.
        let is_hex =
            digits.len() == ID_DIGITS && digits.bytes().all(|b| matches!(b, b'0'..=b'9' | b'a'..=b'f'));
        (is_hex && id == format!("{number}-{position}-{digits}")).then_some(number)
    }
}

impl fmt::Display for CommandName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { block, position, .. } = self;
        if let Some(timer) = position.checked_sub(FIRST_TIMER_POSITION) {
            return write!(f, "the scheduled command at position {timer} of the timers of block {block}");
        }
        write!(f, "the command at position {position} of block {block}")?;
        self.author.iter().try_for_each(|author| write!(f, " by author {author}"))
    }
}

/// What is known about the command that was running last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, BorshSerialize, BorshDeserialize)]
#[serde(rename_all = "snake_case")]
pub enum CommandStage {
    /// The command had started.
    Started,
    /// The command had started, and later commands of its block may have started too.
    StartedOrLater,
    /// The command had been running for several seconds.
    Stalled,
}

impl CommandStage {
    /// Describes how a process ended at this stage of `command`.
    pub fn describe_exit(self, command: &CommandName) -> String {
        match self {
            Self::Started => format!("ended while the application was executing {command}"),
            Self::StartedOrLater => {
                format!("ended while the application was executing {command}, or a later one in that block")
            }
            Self::Stalled => format!("ended while the application was stuck in {command}"),
        }
    }
}

/// The contents of `data/execution`. The file is overwritten in place and never flushed, because it
/// only has to outlive the process. Replicas need it for neither safety nor recovery.
#[derive(Clone, Copy, Debug, Default, BorshSerialize, BorshDeserialize)]
pub(super) struct Progress {
    /// The highest block whose commands have all finished here, in any process.
    pub(super) finished: Sequence,
    pub(super) running: Option<(CommandStage, LoggedCommand)>,
}

/// The records of one replica directory.
#[derive(Debug)]
pub struct CommandRecords {
    pub(super) progress: Progress,
    /// The block and the ID of each rejected command.
    pub(super) rejected: Vec<(u64, String)>,
}

impl CommandRecords {
    /// Reads the records of the replica directory `home`.
    ///
    /// # Errors
    /// Fails if the list of rejected commands is unreadable or invalid.
    pub fn read(home: &Path) -> Result<Self, NodeError> {
        let bytes = text_file::read_bytes(&home.join(ReplicaFile::RunningCommand), FILE_BYTES_MAX)
            .unwrap_or_default();
        // A shorter record leaves the end of a longer one behind it.
        let progress = <Progress as BorshDeserialize>::deserialize(&mut &bytes[..]).unwrap_or_default();
        let path = home.join(ReplicaFile::RejectedCommands);
        let unreadable = |source| NodeError::Read { path: path.clone(), source };
        let text = match read_text(&path, FILE_BYTES_MAX, unreadable) {
            Err(NodeError::Read { source, .. }) if source.kind() == io::ErrorKind::NotFound => String::new(),
            read => read?,
        };
        let lines = text.lines().map(str::trim).zip(1..).filter(|(id, _)| !id.is_empty());
        let rejected = lines.map(|(id, line)| {
            let message = "this is not a command's ID. Copy the line from another replica's file".into();
            let block =
                CommandName::block_in(id).ok_or(NodeError::Config { path: path.clone(), line, message });
            Ok((block?, id.to_owned()))
        });
        Ok(Self { progress, rejected: rejected.collect::<Result<_, NodeError>>()? })
    }

    /// Returns the command that was running last, unless it has finished or was rejected.
    pub fn unfinished(&self) -> Option<(CommandStage, CommandName)> {
        let (stage, command) = self.progress.running?;
        Some((stage, CommandName::of(&command))).filter(|(_, name)| !self.is_rejected(&name.id))
    }

    /// Returns true if this replica has executed `block` or a later one to its end.
    pub fn has_finished(&self, block: u64) -> bool {
        block <= self.progress.finished.0
    }

    /// Returns true if the operator has rejected the command with this ID.
    pub fn is_rejected(&self, id: &str) -> bool {
        self.rejected.iter().any(|(_, rejected)| rejected == id)
    }

    /// Durably adds `id` to the rejected commands of `home`, whose replica must not be running.
    ///
    /// # Errors
    /// Fails if the list cannot be written.
    pub fn reject(self, home: &Path, id: &str) -> Result<(), NodeError> {
        let ids: Vec<&str> = self.rejected.iter().map(|(_, id)| id.as_str()).chain([id, ""]).collect();
        let path = home.join(ReplicaFile::RejectedCommands);
        let written = atomic_file::replace(&path, ids.join("\n").as_bytes(), 0o644);
        written.map_err(|source| NodeError::Write { path, source })
    }
}
