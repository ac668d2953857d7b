//! The stage of each command that a peer shows, which the sending thread writes and the streams
//! read.
//!
//! Each change gives a command the next revision, so a stream only has to remember a number. A
//! command stays here, and its ending on disk, until the app is known to have learnt that ending.

use super::CommandId;
use outvote_client::Ending;
use outvote_types::{PublicKey, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::watch;

/// The executed and cancelled commands that are kept for an app that does not read them.
const UNREAD_MAX: usize = 250_000;

/// Identifies a stream. Later streams have greater numbers.
pub(super) type StreamId = u64;
/// The commands, with a notification for each change.
pub(super) type SharedCommands = watch::Sender<Commands>;

pub(super) struct Command {
    pub(super) id: CommandId,
    /// `None` for this peer's own commands.
    pub(super) author: Option<PublicKey>,
    /// The encoded command. It is empty once the command was executed or cancelled.
    pub(super) bytes: Arc<[u8]>,
    /// `None` while the command is in the queue.
    pub(super) ending: Option<Ending>,
    /// The block that has executed the command, if that was in this run.
    block: Option<Sequence>,
    /// Whether the app has got the ending, and needs no reminder.
    is_known: bool,
    /// Whether this command of another member was listed before, for example in an earlier run.
    is_repeated: bool,
    /// Set by a dismissal, which hides the command from this stream on.
    hidden_from: Option<StreamId>,
    read_by: Vec<StreamId>,
}

#[derive(Default)]
pub(super) struct Commands {
    by_revision: BTreeMap<u64, Command>,
    revisions: BTreeMap<CommandId, u64>,
    pub(super) latest_revision: u64,
    /// The revisions of the executed and the cancelled commands, which need no dismissal.
    harmless: BTreeSet<u64>,
    streams: BTreeSet<StreamId>,
    next_stream: StreamId,
    /// The number of own commands in the queue, and of those that have ended in this run.
    pub(super) queued: usize,
    pub(super) own_endings: u64,
    /// The same for the other members' commands.
    pub(super) foreign: usize,
    pub(super) foreign_endings: u64,
    /// Whether a voter has listed the other members' commands in this run.
    pub(super) has_listing: bool,
    /// The unconfirmed commands of which there is another version, with their authors.
    pub(super) conflicts: BTreeMap<CommandId, PublicKey>,
    /// The commands that were sent, and have not ended.
    pub(super) in_flight: BTreeSet<CommandId>,
    /// The command that waits for the voters to update.
    pub(super) deferred: Option<CommandId>,
    /// A block by which the commands of earlier runs were executed.
    pub(super) earlier_block: Option<Sequence>,
    /// The commands whose endings are still to be deleted from the disk.
    pub(super) obsolete: Vec<CommandId>,
}

impl Commands {
    /// Adds a command that is new, or that an earlier run has stored.
    pub(super) fn add(&mut self, id: CommandId, bytes: Arc<[u8]>, ending: Option<Ending>) {
        self.queued += usize::from(ending.is_none());
        self.insert(Command::new(id, None, bytes, ending));
    }

    /// Adds another member's unconfirmed command. An earlier run may have left it as executed.
    pub(super) fn add_foreign(&mut self, id: CommandId, author: PublicKey, bytes: Arc<[u8]>) {
        let is_repeated = self.remove(id).is_some();
        self.obsolete.retain(|obsolete| *obsolete != id);
        self.foreign += 1;
        self.in_flight.insert(id);
        self.insert(Command { is_repeated, ..Command::new(id, Some(author), bytes, None) });
    }

    /// Settles another member's command in the state after `block`, whatever its outcome was.
    pub(super) fn end_foreign(&mut self, id: CommandId, block: Sequence) {
        self.end(id, Ending::Executed, Some(block));
        // No caller waits for it, so only a stream can need it. If an earlier run has shown it,
        // that includes a stream that the app has yet to open.
        self.update_ended(id, |command| command.is_known = !command.is_repeated);
    }

    /// Records the ending of a queued command.
    pub(super) fn end(&mut self, id: CommandId, ending: Ending, block: Option<Sequence>) {
        let Some(command) = self.remove(id) else { return };
        let (unconfirmed, endings) = match command.author {
            None => (&mut self.queued, &mut self.own_endings),
            Some(_) => (&mut self.foreign, &mut self.foreign_endings),
        };
        *unconfirmed -= usize::from(command.ending.is_none());
        *endings += 1;
        self.conflicts.remove(&id);
        self.in_flight.remove(&id);
        self.deferred.take_if(|deferred| *deferred == id);
        let bytes = if is_harmless(&ending) { Arc::default() } else { command.bytes };
        self.insert(Command { bytes, ending: Some(ending), block, ..command });
    }

    /// Returns the first command after `revision` that the stream may see, with its own revision.
    pub(super) fn after(&self, revision: u64, stream: StreamId) -> Option<(u64, &Command)> {
        let mut later =
            self.by_revision.range(revision + 1..).map(|(revision, command)| (*revision, command));
        later.find(|(_, command)| command.is_visible_to(stream))
    }

    /// Returns the commands after `revision` that are executed in the state after `block`, each
    /// with its own revision.
    pub(super) fn executed(&self, revision: u64, block: Sequence) -> impl Iterator<Item = (u64, CommandId)> {
        let later = self.harmless.range(revision + 1..);
        later
            .filter_map(|revision| Some((*revision, self.by_revision.get(revision)?)))
            .filter(|(_, command)| command.ending == Some(Ending::Executed))
            .take_while(move |(_, command)| {
                command.block.or(self.earlier_block).is_some_and(|own| own <= block)
            })
            .map(|(revision, command)| (revision, command.id))
    }

    /// Returns true if an earlier run has left an executed command.
    pub(super) fn needs_earlier_block(&self) -> bool {
        self.by_revision.values().any(|one| one.ending == Some(Ending::Executed) && one.block.is_none())
    }

    pub(super) fn open_stream(&mut self) -> StreamId {
        let stream = self.next_stream;
        self.next_stream += 1;
        self.streams.insert(stream);
        stream
    }

    pub(super) fn close_stream(&mut self, stream: StreamId) {
        self.streams.remove(&stream);
        let known = self.by_revision.values().filter(|command| command.is_known).map(|command| command.id);
        for id in known.collect::<Vec<_>>() {
            self.update_ended(id, |_| {});
        }
    }

    /// Records that the app has handled the stream's event with this command's ending. It has
    /// received that event when `revision` was the latest one.
    pub(super) fn on_read(&mut self, id: CommandId, stream: StreamId, revision: u64) {
        // Another member's command can be shown again meanwhile, and must then end again.
        if self.revisions.get(&id).is_some_and(|current| *current > revision) {
            return;
        }
        self.update_ended(id, |command| {
            command.read_by.push(stream);
            command.is_known |= command.ending.as_ref().is_some_and(is_harmless);
        });
    }

    /// Records that a call has returned this command's ending to the app.
    pub(super) fn on_returned(&mut self, id: CommandId) {
        self.update_ended(id, |command| command.is_known = true);
    }

    /// Records that the command's ending is no longer on disk. Open streams still deliver it.
    pub(super) fn on_dismissed(&mut self, id: CommandId) {
        let next_stream = self.next_stream;
        self.update_ended(id, |command| {
            command.is_known = true;
            command.hidden_from.get_or_insert(next_stream);
        });
    }

    /// Changes a command that has ended, and drops it if nobody needs it any more.
    fn update_ended(&mut self, id: CommandId, change: impl FnOnce(&mut Command)) {
        let command = self.revisions.get(&id).and_then(|revision| self.by_revision.get_mut(revision));
        let Some(command) = command.filter(|command| command.ending.is_some()) else { return };
        change(command);
        let is_dismissed = command.hidden_from.is_some();
        // A stream that was closed may have shown the command, so its successor must end it.
        let may_be_shown = self.next_stream > 0 && command.read_by.is_empty() && !is_dismissed;
        let mut readers = self.streams.iter().filter(|stream| command.is_visible_to(**stream));
        if command.is_known && !may_be_shown && readers.all(|stream| command.read_by.contains(stream)) {
            self.remove(id);
            self.obsolete.extend((!is_dismissed).then_some(id));
        }
    }

    fn insert(&mut self, command: Command) {
        self.latest_revision += 1;
        if command.ending.as_ref().is_some_and(is_harmless) {
            self.harmless.insert(self.latest_revision);
        }
        self.revisions.insert(command.id, self.latest_revision);
        self.by_revision.insert(self.latest_revision, command);
        let oldest = self.harmless.first().filter(|_| self.harmless.len() > UNREAD_MAX);
        if let Some(id) = oldest.and_then(|oldest| self.by_revision.get(oldest)).map(|command| command.id) {
            self.remove(id);
            self.obsolete.push(id);
        }
    }

    fn remove(&mut self, id: CommandId) -> Option<Command> {
        let revision = self.revisions.remove(&id)?;
        self.harmless.remove(&revision);
        self.by_revision.remove(&revision)
    }
}

impl Command {
    const fn new(id: CommandId, author: Option<PublicKey>, bytes: Arc<[u8]>, ending: Option<Ending>) -> Self {
        Self {
            id,
            author,
            bytes,
            ending,
            block: None,
            is_known: false,
            is_repeated: false,
            hidden_from: None,
            read_by: Vec::new(),
        }
    }

    fn is_visible_to(&self, stream: StreamId) -> bool {
        self.hidden_from.is_none_or(|first| stream < first)
    }
}

const fn is_harmless(ending: &Ending) -> bool {
    matches!(ending, Ending::Executed | Ending::Cancelled)
}
