//! `outvote chat import`: posts the messages of other chats in their order. The importer posts each
//! message with its original sender's nick. In a demo, each nick becomes a user with its own key.
//!
//! The room's messages are read first and compared with the files, so the same command continues
//! after an interruption and adds only the new part of a file that has grown.

mod audience;
mod capped;
mod deleted_gaps;
mod exported;
mod keys;
mod logs;
mod names;
mod parsed;
mod report;
mod room;
mod room_index;
mod samples;
mod source;
mod telegram;
mod whatsapp;

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::counted;
use crate::parsers::{Posted, without_importer};
use audience::{Audience, Privacy};
use clap::Args;
use indicatif::ProgressBar;
use keys::NickKeys;
pub(crate) use keys::adopt;
use logs::{Logs, Reading};
use names::NickNames;
use outvote::KeyPair;
use outvote_chat::import::{ImportPlan, Message};
use outvote_chat::{composed, is_name};
use outvote_chat_client::send_queue::{ImportMode, ImportOutcome, Importer};
use outvote_chat_client::session::{Reader, invitation_required};
use outvote_operator::unstable::commands::StopSignal;
use outvote_operator::unstable::console::{Output, bar, confirm, note};
use report::{Run, Summary};
use room::Found;
use room_index::RoomIndex;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

/// The text after the options in `--help`.
const HELP: &str = "\
Reads WhatsApp's text export, Telegram's JSON export, IRC logs (irssi, WeeChat, ZNC, HexChat, mIRC, Textual, Eggdrop), and the output \
of `chat history`, `tail` and `export`. Each message keeps its time. One import reads up to 256 MiB and 500,000 messages.

An import cannot be undone, so check it with --dry-run first, which also shows who will be able to read the room. A new room is \
end-to-end encrypted, and a room that is not encrypted is refused, unless you pass --public.

Messages that are already in the room are skipped, so you can run the same command again after an interruption. You post each message, \
labelled with its original sender. In a demo's unencrypted rooms, each sender becomes a user whose key is kept in client/import.

Example: outvote chat import _chat.txt --room family --dry-run
         outvote chat import today.log --room garden --date 2026-12-14";

/// Imports messages from WhatsApp, Telegram, IRC or another room.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct Import {
    /// The files or exported folders, in order. `-` is standard input.
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// The room to post in. It is created if it does not exist.
    #[arg(long)]
    room: String,
    /// Shows what would be posted and who could read it, without posting anything. It also shows a
    /// few messages with non-ASCII letters from each file, so that you can check their encoding.
    #[arg(long)]
    dry_run: bool,
    /// Posts without asking first. This is the default when there is no terminal.
    #[arg(long)]
    yes: bool,
    /// Allows a room that is not encrypted. A new room is then public.
    #[arg(long)]
    public: bool,
    /// Posts the readable messages even if parts of a file cannot be read or have another encoding.
    #[arg(long)]
    skip_unreadable: bool,
    /// Posts the messages even if some are dated in the future.
    #[arg(long)]
    allow_future_dates: bool,
    /// Skips messages that match one in the room, even if a missing date leaves open whether they
    /// are from the same day.
    #[arg(long)]
    skip_undated_matches: bool,
    #[command(flatten)]
    reading: Reading,
    /// The number of messages in one signed request.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u16).range(1..=1024))]
    envelope: u16,
    /// The maximum number of requests in flight.
    #[arg(long, default_value_t = 48, value_parser = clap::value_parser!(u16).range(1..=64))]
    in_flight: u16,
}

impl Import {
    pub(crate) fn run(self, context: CommandContext, output: Output) -> Result<(), CommandError> {
        // Use two threads, so that signing for thousands of nicks does not stall the connections.
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
            .map_err(CommandError::failed)?;
        runtime.block_on(self.import(&context, output))
    }

    async fn import(mut self, context: &CommandContext, output: Output) -> Result<(), CommandError> {
        let started = Instant::now();
        let folder = context.folder_for_keys()?;
        self.check()?;
        let logs = Logs::read(&self.files, &self.reading, self.skip_unreadable)?;
        if self.dry_run {
            samples::note_all(&logs);
        }
        // Two imports at once would both generate keys.
        let importer = if self.dry_run { None } else { Some(Importer::lock(context)?) };
        let importer = importer.map(|importer| importer.with_files(logs.file_paths.clone()));
        let mut keys = NickKeys::load(&keys::file(folder))?;

        let reader = context.reader().await?;
        context.require_newest_rules().await?;
        let is_private = !self.public;
        // This comes before any read, because a request in flight could still create the room.
        let resumed = match &importer {
            Some(importer) => importer.cancel_interrupted().await?,
            None => false,
        };
        // Without a user there is no encrypted room, and looking for one would reveal its title.
        let has_rooms = reader.key().is_some() || !is_private;
        let found = if has_rooms { audience::find_room(context, &self.room).await? } else { None };
        let audience = match &found {
            Some(room) => Audience::of(context, &reader, room, is_private).await?,
            None => Audience::of_new_room(reader.key().is_some(), &self.room, is_private)?,
        };
        self.room = found.unwrap_or_else(|| composed(&self.room));
        let mut warnings = self.warnings(&logs, is_private && audience.privacy != Privacy::Encrypted);
        let mut planned = self.plan(context, &reader, &keys, logs, &audience).await?;
        warnings.extend(self.doubtful_warning(planned.doubtful));
        let summary = std::mem::take(&mut planned.summary);
        let has_work = planned.plan.messages() > 0;
        let Some(importer) = importer else {
            warnings.iter().filter(|_| has_work).for_each(|warning| note(warning));
            return summary.print(output, None);
        };
        note(&summary.plan());
        let mut run = Run { resumed, ..Run::default() };
        if has_work {
            self.confirm_posting(&warnings)?;
            let mode = match audience.privacy {
                Privacy::Encrypted => ImportMode::Encrypted,
                _ => ImportMode::Unencrypted(self.in_flight.into()),
            };
            if mode == ImportMode::Encrypted && audience.is_new {
                self.room = audience::create_encrypted(context, &self.room).await?;
            }
            let new_names = planned.plan.new_nicks().to_vec();
            // The keys are saved before anything is sent, because a name is lost with its key.
            keys.make(new_names.iter().filter(|name| !planned.names.own.contains_key(*name)))?;
            run.outcome = self.send(&importer, planned, &keys, mode, output).await?;
            run.session = Some(run.outcome.session.to_hex());
            folder.dir().note_seen(reader.client().committee(), run.outcome.last_block);
            keys.mark_registered(&new_names)?;
        }
        run.seconds = started.elapsed().as_secs_f64();
        if run.outcome.rejected.contains_key("room-exists") {
            return Err(room::private_room_error(&self.room));
        }
        summary.print(output, Some(&run))?;
        match run.outcome.rejected.values().sum::<u64>() {
            0 => Ok(()),
            refused => Err(CommandError::rejected(format!(
                "{refused} operations were rejected. Run the same command again to post the missing messages"
            ))),
        }
    }

    /// Sends the plan and shows its progress, until it is done or the user presses Ctrl-C.
    async fn send(
        &self,
        importer: &Importer<'_>,
        Planned { mut plan, names, inviter, .. }: Planned,
        keys: &NickKeys,
        mode: ImportMode,
        output: Output,
    ) -> Result<ImportOutcome, CommandError> {
        let mut signers = keys.signers();
        signers.extend(names.own);
        if let Some((inviter, pair)) = inviter {
            let people = names.of_nicks.values().filter_map(|name| signers.get(name));
            plan.invite(
                &inviter,
                people.map(|pair| pair.public_key()).filter(|key| *key != pair.public_key()),
            );
            signers.insert(inviter, pair);
        }
        let mut stop = StopSignal::listen()?;
        let bar = match output {
            Output::Json => ProgressBar::hidden(),
            Output::Text => bar(0, "{bar:40} {pos}/{len} {per_sec} {eta} left"),
        };
        let show_progress = |done: usize, total: usize| {
            bar.set_length(total as u64);
            bar.set_position(done as u64);
        };
        let outcome = tokio::select! {
            outcome = importer.send(&self.room, plan, signers, mode, show_progress) => outcome?,
            () = stop.recv() => {
                return Err(CommandError::failed("stopped; run the same command again to resume the import"));
            }
        };
        bar.finish_and_clear();
        Ok(outcome)
    }

    /// Checks the arguments before any file is read.
    fn check(&self) -> Result<(), CommandError> {
        if !is_name(&self.room) {
            return Err(CommandError::usage(
                "the room name must be 1 to 64 bytes long, must not contain control characters, and must not be \
                 only white space",
            ));
        }
        if self.reading.date.is_some() && self.files.len() > 1 {
            return Err(CommandError::usage(
                "--date applies to a single log. Import the other files separately",
            ));
        }
        Ok(())
    }

    /// The reasons why the import needs explicit consent, each with the flag that gives it.
    fn warnings(&self, logs: &Logs, exposes_private: bool) -> Vec<String> {
        let mut warnings = Vec::new();
        if exposes_private {
            warnings.push(
                "the import may contain private messages, and this room is not end-to-end encrypted. Give --room a new \
                 name to create an encrypted room, or pass --public to post them here anyway"
                    .into(),
            );
        }
        if logs.unreadable > 0 && !self.skip_unreadable {
            warnings.push(format!(
                "{} could not be read, so the import would be incomplete and may be misread. Correct the file, or pass \
                 --skip-unreadable to post the rest",
                counted(logs.unreadable, "line")
            ));
        }
        if let Some((file, time)) = logs.future_date.as_ref().filter(|_| !self.allow_future_dates) {
            warnings.push(format!(
                "{file} has a message dated {time}, which is in the future. Check this computer's clock, the order of \
                 day and month, and that the file uses the Gregorian calendar, or pass --allow-future-dates"
            ));
        }
        warnings
    }

    /// Like `warnings`, for the messages that [`Posted::doubtful`] counts.
    fn doubtful_warning(&self, doubtful: u64) -> Option<String> {
        (doubtful > 0 && !self.skip_undated_matches).then(|| {
            format!(
                "{} would be skipped for having the time, sender and text of an earlier one, but may be from another \
                 day, because a date is missing. Import each log with its --date, into a new room if an earlier import \
                 had no dates, or pass --skip-undated-matches to post the rest",
                counted(doubtful, "message")
            )
        })
    }

    /// Works out which messages are new and under which names they are posted.
    async fn plan(
        &self,
        context: &CommandContext,
        reader: &Reader,
        keys: &NickKeys,
        logs: Logs,
        audience: &Audience,
    ) -> Result<Planned, CommandError> {
        let is_new_room = audience.is_new;
        let is_encrypted = audience.privacy == Privacy::Encrypted;
        let identities = context.folder.dir().identities();
        let importer = identities.key_if_any(context.chosen_name())?;
        let poster = match is_encrypted || reader.is_invitation_only().await? {
            true => {
                Some(context.registered_name().await?.zip(importer.clone()).ok_or_else(invitation_required)?)
            }
            false => None,
        };
        let posters_name = poster.as_ref().map(|(name, _)| name.as_str());
        let mut summary = Summary::new(&context.room_names().of(&self.room), audience, &logs);
        let Found { mut posted, is_private_room, mut deleted, gaps } = if is_new_room {
            Found::default()
        } else {
            let is_private = audience.privacy != Privacy::Public;
            let imports = keys.used_by_imports(&identities);
            let mut index = RoomIndex::load(&context.folder, reader, &self.room, &logs).await?;
            let found =
                room::read(reader, &self.room, is_private, &imports, posters_name, &mut index).await?;
            if !self.dry_run {
                index.save()?;
            }
            found
        };
        if poster.is_some() {
            deleted.recognised = gaps.fill(&logs.messages, &mut posted);
        }
        let new = new_messages(logs, &mut posted);
        let doubtful = posted.doubtful();

        if let Some((name, (_, key))) = poster {
            let mut plan = ImportPlan::new(&self.room, usize::from(self.envelope), []);
            plan.post_as(&name);
            summary.owner = is_new_room.then(|| name.clone());
            summary.owner.iter().filter(|_| !is_encrypted).for_each(|owner| plan.open_room(owner));
            new.into_iter().for_each(|messages| plan.add_file(messages));
            let deleted = deleted.skip_recorded(context, &self.room, &mut plan)?;
            if is_encrypted {
                room::note_deleted(deleted.len());
            } else {
                room::skip_deleted(&deleted, reader, &self.room, &mut plan).await;
            }
            summary.importer = Some(name.clone());
            let names = NickNames { own: [(name, key)].into(), ..NickNames::default() };
            summary.add_plan(&plan, &names);
            return Ok(Planned { plan, names, summary, doubtful, inviter: None });
        }
        let first = new.iter().flatten().next().map(|message| message.nick.clone());
        // A room needs an active owner, or nobody could moderate it.
        let importers_name = importer.as_ref().map(|(name, _)| name.clone());
        let owner = first.filter(|_| is_new_room).map(|first| importers_name.unwrap_or(first));
        let nicks = new.iter().flatten().map(|message| message.nick.clone()).chain(owner.clone());
        let names = NickNames::find(reader, &identities, keys, nicks.collect()).await?;

        let registered = names.registered.iter().cloned();
        let mut plan = ImportPlan::new(&self.room, usize::from(self.envelope), registered);
        let known_as = |nick: String| names.of_nicks.get(&nick).cloned().unwrap_or(nick);
        summary.owner = owner.map(known_as);
        if let Some(owner) = &summary.owner {
            plan.open_room(owner);
        }
        for messages in new {
            plan.add_file(
                messages.into_iter().map(|message| Message { nick: known_as(message.nick), ..message }),
            );
        }
        deleted.skip_recorded(context, &self.room, &mut plan)?;
        summary.add_plan(&plan, &names);
        Ok(Planned { plan, names, summary, doubtful, inviter: importer.filter(|_| is_private_room) })
    }

    /// Asks at a terminal. Elsewhere, and with `--yes`, any warning ends the import.
    fn confirm_posting(&self, warnings: &[String]) -> Result<(), CommandError> {
        let listed: String = warnings.iter().map(|warning| format!("{warning}.\n")).collect();
        let prompt = format!("{listed}Post these messages? This cannot be undone.");
        match if self.yes { None } else { confirm(&prompt) } {
            Some(false) => Err(CommandError::failed("nothing was sent")),
            None if !warnings.is_empty() => Err(CommandError::usage(format!("{listed}Nothing was sent"))),
            _ => Ok(()),
        }
    }
}

/// The plan of an import, with the keys and the summary that belong to it.
struct Planned {
    plan: ImportPlan,
    names: NickNames,
    summary: Summary,
    /// See [`Posted::doubtful`].
    doubtful: u64,
    /// The name and key of the user who invites the nicks, if the room is private.
    inviter: Option<(String, Arc<KeyPair>)>,
}

/// The messages of each file that are not in the room yet.
fn new_messages(logs: Logs, posted: &mut Posted) -> Vec<Vec<Message>> {
    // Normalise each nick, so that different Unicode encodings of an accent refer to the same
    // person.
    let named = |message: Message| Message { nick: composed(without_importer(&message.nick)), ..message };
    let new_of = |(file, messages)| {
        let new = if logs.messenger_exports.contains(&file) {
            let (new, differences) = posted.new_of_export(messages);
            report::note_differences(&differences);
            new
        } else if logs.twelve_hours.contains(&file) {
            posted.new_of_twelve_hours(messages)
        } else {
            posted.new_of(messages)
        };
        new.into_iter().map(named).collect()
    };
    logs.messages.into_iter().enumerate().map(new_of).collect()
}
