//! Names the command or query in which the application hangs, and the command that ends the
//! process.
//!
//! A task samples a counter of calls to find a hang. That only changes reports, so a false alarm on
//! a slow machine is harmless. A stack overflow or an abort runs no more code, so the command must
//! be on record before it starts. To keep system calls off the path of each command, only a block's
//! first two are recorded. If the process ends in a block, the next process records all of that
//! block's commands.

use super::command_records::{CommandName, CommandRecords, CommandStage, Progress};
use super::status::{ExecutionStatus, Stall};
use super::stored_outcomes::{self, BlockOutcomes, StoredOutcomes};
use super::{NodeError, locked};
use outvote_directory::{Remedy, ReplicaFile};
use outvote_ledger::execution::CommandOutcome;
use outvote_ledger::{LoggedCommand, Monitor};
use outvote_types::{Digest, Sequence, encode};
use outvote_util::os::{FileAt as _, UnixMode as _};
use std::fs::{File, OpenOptions};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);
/// A call is stalled once this many samples in a row have seen it. Samples are counted instead of
/// seconds, so that the time for which the process was suspended does not count.
const STALLED_SAMPLES: u32 = 5;
/// The time that a logger with its own thread gets to print, before the process may end again.
const LOG_DELAY: Duration = Duration::from_millis(100);
/// The number of rejected commands that the status report lists.
const REPORTED_REJECTIONS_MAX: usize = 64;

/// Watches the execution thread's calls into the application.
#[derive(Debug)]
pub(crate) struct CommandMonitor {
    /// The records as they were at startup.
    records: CommandRecords,
    /// Whether strangers must not learn the authors of commands.
    is_private: bool,
    /// The variants of a typed application's `Command`. Only the log names them, because strangers
    /// must not learn what a concealed command does.
    variants: Vec<String>,
    /// Counts the starts and the ends of calls, so it is odd during a call.
    calls: AtomicU64,
    recorder: Mutex<Recorder>,
    /// The path of `data/`.
    data: PathBuf,
    /// E28: the outcomes that the program must reproduce.
    outcomes: StoredOutcomes,
    are_outcomes_forgotten: AtomicBool,
    /// Names the command that has had another outcome.
    changed: Mutex<Option<String>>,
    /// The message with which the application has stopped the replica.
    stop_message: Mutex<Option<String>>,
    /// The last stall with its value of `calls`. This lock is never held during a write.
    stall: Mutex<Option<(u64, Stall)>>,
}

#[derive(Debug)]
struct Recorder {
    /// The record's file, or `None` in a dry run.
    path: Option<PathBuf>,
    file: Option<File>,
    /// The record to write between blocks. It keeps the previous process's unfinished command until
    /// that command's block has been executed.
    idle: Progress,
    /// The latest call's command, or `None` for a query.
    current: Option<LoggedCommand>,
    started_in_block: usize,
}

impl Recorder {
    /// Errors are ignored, because the record only serves diagnosis, and the log and the database
    /// report a failing disk.
    fn write(&mut self, running: Option<(CommandStage, LoggedCommand)>) {
        if self.file.is_none()
            && let Some(path) = &self.path
        {
            let mut options = OpenOptions::new();
            self.file = options.write(true).create(true).truncate(false).unix_mode(0o600).open(path).ok();
        }
        if let Some(file) = &self.file {
            let _ = file.write_all_at(&encode(&Progress { running, ..self.idle }), 0);
        }
    }
}

impl CommandMonitor {
    /// Creates the monitor for the replica directory `home`, which the caller has locked.
    ///
    /// # Errors
    /// Fails if the list of rejected commands is unreadable or invalid.
    pub(crate) fn open(home: &Path, is_private: bool, variants: Vec<String>) -> Result<Self, NodeError> {
        let records = CommandRecords::read(home)?;
        let path = Some(home.join(ReplicaFile::RunningCommand));
        let recorder =
            Recorder { path, file: None, idle: records.progress, current: None, started_in_block: 0 };
        Ok(Self {
            records,
            is_private,
            variants,
            calls: AtomicU64::new(0),
            recorder: Mutex::new(recorder),
            data: home.join(ReplicaFile::DataFolder),
            outcomes: StoredOutcomes::new(),
            are_outcomes_forgotten: AtomicBool::new(false),
            changed: Mutex::new(None),
            stop_message: Mutex::new(None),
            stall: Mutex::new(None),
        })
    }

    /// Makes the monitor record nothing on disk.
    pub(crate) fn for_dry_run(self) -> Self {
        locked(&self.recorder).path = None;
        self
    }

    /// E28: makes the monitor stop at a command whose outcome differs from the stored one.
    pub(crate) fn comparing_outcomes(mut self, home: &Path) -> Result<Self, NodeError> {
        let has_rejection = |block| self.records.rejected.iter().any(|(at, _)| *at == block);
        self.outcomes = stored_outcomes::read(home, has_rejection)?;
        Ok(self)
    }

    pub(crate) fn has_outcomes(&self) -> bool {
        !self.outcomes.is_empty()
    }

    pub(crate) fn outcomes_of(&self, block: Sequence) -> Option<&BlockOutcomes> {
        self.outcomes.get(&block).filter(|_| !self.are_outcomes_forgotten.load(Ordering::Relaxed))
    }

    /// Names the command that has had another outcome than the stored one.
    pub(crate) fn changed_command(&self) -> Option<String> {
        locked(&self.changed).clone()
    }

    /// Returns the reason why this monitor or the application has stopped the execution.
    pub(crate) fn refusal(&self) -> Option<NodeError> {
        if let Some(message) = locked(&self.stop_message).clone() {
            return Some(NodeError::Config { path: self.data.clone(), line: 0, message });
        }
        let message = format!(
            "this program would change confirmed history, because it gives another result or other writes \
             for {}. That change was not stored. {}. If the behaviour has not changed, the application is not \
             deterministic, so correct it and rebuild the state",
            self.changed_command()?,
            Remedy::KeepBehaviour
        );
        Some(NodeError::Config { path: self.data.join(ReplicaFile::Outcomes.name()), line: 0, message })
    }

    /// Replaces the ledger's error with the reason why this monitor or the application stopped it.
    pub(crate) fn explain(&self, error: impl Into<NodeError>) -> NodeError {
        self.refusal().unwrap_or_else(|| error.into())
    }

    /// Names the first command of a block whose checksum differs from the stored one.
    fn first_difference(
        &self,
        block: Sequence,
        block_id: Digest,
        found: &[CommandOutcome],
    ) -> Option<String> {
        let stored = &self.outcomes_of(block).filter(|stored| stored.id == block_id)?.checksums;
        let differs =
            |(index, outcome): &(usize, &CommandOutcome)| stored.get(*index) != Some(&outcome.checksum);
        let Some((_, &CommandOutcome { position, author, first_byte, .. })) =
            found.iter().enumerate().find(differs)
        else {
            return (found.len() < stored.len()).then(|| format!("a scheduled command of block {block}"));
        };
        let command = LoggedCommand { block, block_id, position, author, first_byte };
        Some(format!("{}{}", CommandName::of(&command), self.variant_of(Some(command))))
    }

    /// Returns a command's variant in parentheses, or nothing if it is unknown.
    fn variant_of(&self, command: Option<LoggedCommand>) -> String {
        // An index from 128 on has several bytes.
        let index = command.and_then(|command| command.first_byte).filter(|byte| *byte < 0x80);
        let name = index.and_then(|index| self.variants.get(usize::from(index)));
        name.map(|name| format!(" (`{name}`)")).unwrap_or_default()
    }

    /// Logs the command during which the previous process ended, if there is one.
    pub(crate) async fn log_previous_exit(&self) {
        let Some((stage, command)) = self.records.unfinished() else { return };
        let variant = self.variant_of(self.records.progress.running.map(|(_, command)| command));
        tracing::warn!(
            "the previous process {}{variant}. The command now runs again. If it hangs or ends the process, as a \
             stack overflow or an abort does, correct the application, or have the command rejected",
            stage.describe_exit(&command)
        );
        tokio::time::sleep(LOG_DELAY).await;
    }

    /// Reports stalls until the task is aborted.
    pub(crate) async fn run(self: Arc<Self>) {
        loop {
            self.until_stalled().await;
            while self.stall().is_some() {
                tokio::time::sleep(SAMPLE_INTERVAL).await;
            }
            tracing::warn!("the slow command or query has finished; this replica is resuming");
        }
    }

    /// Completes once the current call is stalled and on record.
    pub(crate) async fn until_stalled(self: &Arc<Self>) {
        let mut seen = 0;
        let mut samples = 0;
        while self.stall().is_none() {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            let call = self.calls.load(Ordering::Acquire);
            samples = if call == seen && call % 2 == 1 { samples + 1 } else { 1 };
            seen = call;
            if samples >= STALLED_SAMPLES {
                let monitor = Arc::clone(self);
                // This fails only if the runtime is shutting down.
                let _ = tokio::task::spawn_blocking(move || monitor.record_stall(call)).await;
            }
        }
    }

    fn record_stall(&self, call: u64) {
        // The lock keeps the next call from starting, and the block from ending.
        let mut recorder = locked(&self.recorder);
        if self.calls.load(Ordering::Acquire) != call {
            return;
        }
        if let Some(command) = recorder.current {
            recorder.write(Some((CommandStage::Stalled, command)));
        }
        let mut stall = Stall { command: recorder.current.as_ref().map(CommandName::of) };
        let stuck = stall.describe();
        let variant = self.variant_of(recorder.current);
        tracing::error!(
            "{stuck}{variant}, so nothing else runs here. Correct the application, and restart the replica"
        );
        if let Some(command) = stall.command.as_mut().filter(|_| self.is_private) {
            command.author = None;
        }
        *locked(&self.stall) = Some((call, stall));
    }

    /// Returns the current stall, as strangers may see it.
    pub(crate) fn stall(&self) -> Option<Stall> {
        let (call, stall) = locked(&self.stall).clone()?;
        (call == self.calls.load(Ordering::Acquire)).then_some(stall)
    }

    /// Returns `None` if there is nothing to report.
    pub(crate) fn report(&self) -> Option<ExecutionStatus> {
        let latest = self.records.rejected.iter().rev().take(REPORTED_REJECTIONS_MAX);
        let report =
            ExecutionStatus { stalled: self.stall(), rejected: latest.map(|(_, id)| id.clone()).collect() };
        (report.stalled.is_some() || !report.rejected.is_empty()).then_some(report)
    }

    /// Records that no command of this block has ended the process.
    fn record_finished(&self, block: Sequence) {
        let mut recorder = locked(&self.recorder);
        if std::mem::take(&mut recorder.started_in_block) == 0 && recorder.idle.running.is_none() {
            return;
        }
        let running = recorder.idle.running.filter(|(_, last)| last.block > block);
        recorder.idle = Progress { finished: recorder.idle.finished.max(block), running };
        recorder.write(running);
    }

    /// Only one thread counts, so this needs no atomic addition.
    fn count(&self) {
        self.calls.store(self.calls.load(Ordering::Relaxed) + 1, Ordering::Release);
    }
}

impl Monitor for CommandMonitor {
    fn begin_command(&self, command: &LoggedCommand) -> bool {
        if self.records.rejected.iter().any(|(block, _)| *block == command.block.0) {
            let name = CommandName::of(command);
            if self.records.is_rejected(&name.id) {
                tracing::warn!("rejected {name} without running it, as the operator has instructed");
                return false;
            }
        }
        let mut recorder = locked(&self.recorder);
        recorder.current = Some(*command);
        recorder.started_in_block += 1;
        let is_suspect = recorder.idle.running.is_some_and(|(_, last)| last.block == command.block);
        if is_suspect || recorder.started_in_block == 1 {
            recorder.write(Some((CommandStage::Started, *command)));
        } else if recorder.started_in_block == 2 {
            recorder.write(Some((CommandStage::StartedOrLater, *command)));
        }
        self.count();
        true
    }

    fn begin_query(&self) {
        let mut recorder = locked(&self.recorder);
        recorder.current = None;
        self.count();
    }

    fn end_call(&self) {
        self.count();
    }

    fn on_stop(&self, message: &str) {
        *locked(&self.stop_message) = Some(message.into());
    }

    fn needs_outcomes(&self, block: Sequence) -> bool {
        self.outcomes_of(block).is_some()
    }

    fn forget_outcomes(&self) {
        self.are_outcomes_forgotten.store(true, Ordering::Relaxed);
        stored_outcomes::delete(&self.data);
    }

    fn end_block(&self, block: Sequence, id: Digest, outcomes: &[CommandOutcome]) -> bool {
        self.record_finished(block);
        let Some(command) = self.first_difference(block, id, outcomes) else { return true };
        *locked(&self.changed) = Some(command);
        false
    }
}
