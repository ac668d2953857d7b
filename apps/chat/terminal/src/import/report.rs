//! Describes an import's plan and its result.

use super::audience::Audience;
use super::logs::Logs;
use super::names::NickNames;
use super::parsed::{SkipReason, SkippedFile};
use crate::error::CommandError;
use crate::output::counted;
use crate::parsers::Differences;
use outvote_chat::import::ImportPlan;
use outvote_chat::terminal::escape_name;
use outvote_chat_client::send_queue::ImportOutcome;
use outvote_operator::unstable::console::{Output, note};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// The maximum number of names in a printed list.
const NAMES_SHOWN: usize = 10;

/// A summary of the planned import.
#[derive(Default)]
pub(super) struct Summary {
    room: String,
    audience: Audience,
    /// The owner of the room, if the import has to create it.
    pub(super) owner: Option<String>,
    /// The user who posts all messages, if the nicks do not get their own keys.
    pub(super) importer: Option<String>,
    messages: u64,
    nicks: usize,
    new: u64,
    events: u64,
    unread: u64,
    skipped_files: Vec<SkippedFile>,
    /// The nicks whose names are already taken, with their replacement names.
    renamed: BTreeMap<String, String>,
    /// The names that the import will register permanently.
    new_names: Vec<String>,
}

impl Summary {
    /// Creates a summary with the counts from the parsed logs.
    pub(super) fn new(room: &str, audience: &Audience, logs: &Logs) -> Self {
        let messages = || logs.messages.iter().flatten();
        Self {
            room: room.into(),
            audience: audience.clone(),
            messages: messages().count() as u64,
            nicks: messages().map(|message| &message.nick).collect::<BTreeSet<_>>().len(),
            events: logs.events,
            unread: logs.unreadable,
            skipped_files: logs.skipped_files.clone(),
            ..Self::default()
        }
    }

    /// Adds the number of new messages, and the names under which they will be posted.
    pub(super) fn add_plan(&mut self, plan: &ImportPlan, names: &NickNames) {
        let renamed = names.of_nicks.iter().filter(|(nick, name)| nick != name);
        self.renamed = renamed.map(|(nick, name)| (nick.clone(), name.clone())).collect();
        self.new = plan.messages() as u64;
        self.new_names = plan.new_nicks().to_vec();
    }

    /// Describes the planned import for the user.
    pub(super) fn plan(&self) -> String {
        let room = &self.room;
        let already = self.messages - self.new;
        let mut lines = vec![format!(
            "{} by {}: {} new in {room}, {already} already there",
            counted(self.messages, "message"),
            counted(self.nicks as u64, "nick"),
            self.new
        )];
        if self.events + self.unread > 0 {
            lines.push(format!(
                "left out: {} (joins, system notices, deleted messages), {} that could not be read",
                counted(self.events, "event"),
                counted(self.unread, "line")
            ));
        }
        lines.extend(self.describe_skipped_files());
        if let Some(owner) = &self.owner {
            lines.push(format!("{room} is a new room; it belongs to {}", escape_name(owner)));
        }
        lines.push(self.audience.description(room, &list(self.audience.members.iter().cloned())));
        if let Some(importer) = &self.importer {
            lines.push(format!(
                "{} posts each message, labelled with its original sender",
                escape_name(importer)
            ));
        }
        if !self.renamed.is_empty() {
            let pairs = self
                .renamed
                .iter()
                .map(|(nick, name)| format!("{} is `{}`", escape_name(nick), escape_name(name)));
            lines.push(format!("names that are already taken, and their replacements: {}", list(pairs)));
        }
        if !self.new_names.is_empty() {
            let names = self.new_names.iter().map(|name| escape_name(name).into_owned());
            lines.push(format!("names that will be registered permanently: {}", list(names)));
        }
        lines.join("\n")
    }

    /// Lists the attachments of which only the name is imported, if there are any.
    fn describe_skipped_files(&self) -> Option<String> {
        let describe = |SkippedFile { name, path, reason }: &SkippedFile| {
            let name = escape_name(name);
            let path = escape_name(path);
            match reason {
                SkipReason::Size => {
                    format!("{name} (this chat cannot store a file of the size of {path})")
                }
                SkipReason::Unreadable => format!("{name} (missing or unreadable)"),
                SkipReason::Damaged => format!("{name} (damaged)"),
            }
        };
        (!self.skipped_files.is_empty()).then(|| {
            format!(
                "left out: the contents of {}, of which only the name is imported: {}",
                counted(self.skipped_files.len() as u64, "attachment"),
                list(self.skipped_files.iter().map(describe))
            )
        })
    }

    /// Prints the result. A dry run has no `run`.
    pub(super) fn print(&self, output: Output, run: Option<&Run>) -> Result<(), CommandError> {
        let nothing = ImportOutcome::default();
        let outcome = run.map_or(&nothing, |run| &run.outcome);
        let refused: u64 = outcome.rejected.values().sum();
        let already = self.messages - self.new;
        let result = json!({
            "messages": self.messages, "committed": already + outcome.posted, "nicks": self.nicks, "rejected": refused,
            "rejected_by_code": outcome.rejected, "skipped_lines": self.unread, "envelopes": outcome.requests,
            "resumed": run.is_some_and(|run| run.resumed), "asked_again": outcome.retries,
            "seconds": run.map_or(0.0, |run| run.seconds), "session": run.and_then(|run| run.session.as_ref()),
            "dry_run": run.is_none(), "new": self.new, "posted": outcome.posted, "already_there": already, "events": self.events,
            "renamed": self.renamed, "new_names": self.new_names, "skipped_files": self.skipped_files,
            "readers": self.audience.privacy.code(), "members": self.audience.members, "new_room": self.audience.is_new,
        });
        output
            .print(&result, |_| {
                let Some(run) = run else {
                    return format!("{}\nnothing was sent: this was a dry run", self.plan());
                };
                let mut text = format!(
                    "{} posted in {}, {already} already there, {:.1} s",
                    counted(outcome.posted, "message"),
                    self.room,
                    run.seconds
                );
                for (code, count) in &outcome.rejected {
                    text.push_str(&format!("\n  {count} rejected: {code}"));
                }
                text
            })
            .map_err(Into::into)
    }
}

/// The result of an import that was not a dry run.
#[derive(Default)]
pub(super) struct Run {
    pub(super) outcome: ImportOutcome,
    /// The public key of the session that sent the requests, if there was anything to send.
    pub(super) session: Option<String>,
    /// True if an earlier import had been interrupted.
    pub(super) resumed: bool,
    pub(super) seconds: f64,
}

/// Explains why messages count as already imported although they differ from those in the room.
pub(super) fn note_differences(Differences { renamed, shifted, changed }: &Differences) {
    if !renamed.is_empty() {
        let pairs = renamed.iter().map(|(new, old)| format!("{} was {}", escape_name(new), escape_name(old)));
        note(&format!("senders whose earlier messages are in the room under another name: {}", list(pairs)));
    }
    for (count, difference) in [
        (*shifted, "with the times of another time zone"),
        (*changed, "with another text, for example from before an edit"),
    ] {
        if count > 0 {
            note(&format!("already in the room {difference}: {}", counted(count, "message")));
        }
    }
}

/// Lists the names that got a tag because several senders in `file` have them.
pub(super) fn note_namesakes(file: &str, names: &BTreeSet<String>) {
    if !names.is_empty() {
        let names = list(names.iter().map(|name| escape_name(name).into_owned()));
        note(&format!("{file}: different senders have the same name, so they are imported as {names}"));
    }
}

fn list(items: impl ExactSizeIterator<Item = String>) -> String {
    let more = items.len().saturating_sub(NAMES_SHOWN);
    let shown = items.take(NAMES_SHOWN).collect::<Vec<_>>().join(", ");
    if more == 0 { shown } else { format!("{shown} and {more} more") }
}
