//! `outvote chat import`: real chat from logs, in the files' order, at speed. The importer posts
//! each line with its nick; in a demonstration each nick becomes a person with a key of their own.
//!
//! The room itself says what was imported before: its messages are read and compared first, whoever
//! posted them. So the same command goes on after an interruption, and again when a log has grown.

mod exported;
mod keys;
mod logs;
mod names;
mod report;
mod room;
mod run;
mod sealed;
mod session;

use crate::answers::not_invited;
use crate::reader::Reader;
use crate::register::name_of;
use crate::speaker::Speaker;
use clap::Args;
use keys::NickKeys;
pub(super) use keys::adopt;
use logs::Logs;
use names::Names;
use outvote::{KeyPair, Nonce};
use outvote_chat::import::{ImportPlan, LogDay, Message, without_importer};
use outvote_chat::{composed, is_name};
use outvote_command::failure::Failure;
use outvote_command::files;
use outvote_command::identities::Identities;
use outvote_command::output::{Output, confirm, note};
use outvote_command::seen;
use outvote_types::Domain;
use report::{Run, Summary};
use room::Found;
use run::{Import as Running, ROOM_EXISTS};
use session::Unfinished;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

/// What `--help` says behind the options.
const HELP: &str = "\
Reads the logs of irssi, WeeChat, ZNC, HexChat, mIRC, Textual and Eggdrop, lines `[HH:MM] <nick> text`, and what `chat history`, \
`tail` and `export` write, as text or JSON. Each message keeps its time.

What stands in the room already is left out: run the same command again when a log has grown, or after an interruption. An import cannot \
be taken back, so look with --dry-run first.

Example: outvote chat import logs/*.log --room ubuntu --dry-run
         outvote chat import today.log --room garden --date 2026-12-14
You post each line, with its nick. In a demonstration each nick becomes a person, whose key stays in client/import of the home.";

/// Brings in logs of other chats.
#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(super) struct Import {
    /// The logs, in this order, or the folders that `chat export` wrote; `-` is standard input.
    #[arg(required = true)]
    files: Vec<PathBuf>,
    /// Into which room; opened if there is none.
    #[arg(long)]
    room: String,
    /// Only says what would be posted, and under which names.
    #[arg(long)]
    dry_run: bool,
    /// Posts without asking first, as it does where there is no terminal.
    #[arg(long)]
    yes: bool,
    /// The day of the first line, for one log whose lines and name do not tell it.
    #[arg(long, value_name = "YYYY-MM-DD")]
    date: Option<LogDay>,
    /// The encoding of old logs, such as koi8-r; UTF-8, UTF-16 and Latin-1 are recognised.
    #[arg(long, value_name = "NAME")]
    encoding: Option<String>,
    /// The clock of logs whose times say neither AM nor PM; a 12-hour one is mostly recognised.
    #[arg(long)]
    clock: Option<logs::Clock>,
    /// Messages that travel in one signed envelope.
    #[arg(long, default_value_t = 50, value_parser = clap::value_parser!(u16).range(1..=1024))]
    envelope: u16,
    /// Envelopes in flight at most.
    #[arg(long, default_value_t = 48, value_parser = clap::value_parser!(u16).range(1..=64))]
    in_flight: u16,
}

impl Import {
    pub(super) fn run(self, speaker: Speaker, output: Output) -> Result<(), Failure> {
        // Signing for thousands of nicks must not hold up the links.
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(2)
            .enable_all()
            .build()
            .map_err(Failure::failed)?;
        runtime.block_on(self.import(&speaker, output))
    }

    async fn import(mut self, speaker: &Speaker, output: Output) -> Result<(), Failure> {
        let started = Instant::now();
        let folder = speaker.folder_for_keys()?;
        let committee = folder.committee()?.committee;
        self.check()?;
        self.room = speaker.room(&self.room).await?;
        let logs = Logs::read(&self.files, self.date, self.encoding.as_deref(), self.clock)?;
        let imports = folder.path().join("client/import");
        // Two imports at once would both make keys.
        let _lock = if self.dry_run { None } else { Some(lock(&imports)?) };
        let mut keys = NickKeys::load(&keys::file(folder))?;
        let mut unfinished = Unfinished::load(&imports.join("unfinished.json"))?;
        let resumed = unfinished.is_there();

        let reader = speaker.reader().await?;
        if !self.dry_run {
            unfinished.settle(&reader.client, &self.room).await?;
        }
        let device = sealed::device(&reader, &self.room).await?;
        let Planned { mut plan, names, summary, inviter } =
            self.plan(speaker, &reader, &keys, (logs, device.is_some())).await?;
        if self.dry_run {
            return summary.print(output, None);
        }
        note(&summary.plan());
        let mut run = Run { resumed, ..Run::default() };
        if plan.messages() > 0 {
            self.ask_whether_to_post()?;
            // Before anything is sent: a key that is lost is a name that is lost.
            keys.make(plan.new_nicks().iter().filter(|name| !names.own.contains_key(*name)))?;
            let new_names = plan.new_nicks().to_vec();
            let session = unfinished.begin()?;
            run.session = Some(session.public_key().to_hex());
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
            let running = Running {
                client: reader.client.open(session.clone(), Some(Nonce(1))).await?,
                session,
                domain: Domain::clients(&committee.cluster_id()),
                envelopes: Arc::new(plan.envelopes().collect()),
                keys: Arc::new(signers),
                in_flight: usize::from(self.in_flight),
            };
            run.outcome = running.run_sealing(output, (speaker, device), &self.room).await?;
            seen::note(folder, reader.client.committee(), run.outcome.reached);
            unfinished.end()?;
            keys.mark_registered(&new_names)?;
        }
        run.seconds = started.elapsed().as_secs_f64();
        if run.outcome.refused.contains_key(ROOM_EXISTS) {
            return Err(room::is_for_others(&self.room));
        }
        summary.print(output, Some(&run))?;
        match run.outcome.refused.values().sum::<u64>() {
            0 => Ok(()),
            refused => Err(Failure::rejected(format!(
                "{refused} operations were refused: run the same command again, which posts what is missing"
            ))),
        }
    }

    /// What can be seen to be wrong before any file is read.
    fn check(&self) -> Result<(), Failure> {
        if !is_name(&self.room) {
            return Err(Failure::usage(
                "that is no name for a room: it takes 1 to 64 bytes, no control characters, not only white space",
            ));
        }
        if self.date.is_some() && self.files.len() > 1 {
            return Err(Failure::usage("--date is the day of one log: import the others by themselves"));
        }
        Ok(())
    }

    /// What is new in the logs, under which names it is posted, and all that in numbers.
    async fn plan(
        &self,
        speaker: &Speaker,
        reader: &Reader,
        keys: &NickKeys,
        (logs, is_sealed): (Logs, bool),
    ) -> Result<Planned, Failure> {
        let identities = Identities::of(&speaker.folder);
        let importer = identities.key_if_any(speaker.name.as_deref())?;
        let poster = match is_sealed || reader.is_by_invitation().await? {
            true => Some(name_of(speaker).await?.zip(importer.clone()).ok_or_else(not_invited)?),
            false => None,
        };
        let posters_name = poster.as_ref().map(|(name, _)| name.as_str());
        let found = room::read(reader, &self.room, &keys.used_by_imports(&identities), posters_name).await?;
        let is_new_room = found.is_none();
        let mut summary = Summary::new(&speaker.names().of(&self.room), &logs);
        let Found { mut posted, is_closed, deleted } = found.unwrap_or_default();
        // One person, however the nick was typed.
        let named = |message: Message| Message { nick: composed(without_importer(&message.nick)), ..message };
        let new_of = |(file, messages)| {
            let is_on_dial = logs.twelve_hours.contains(&file);
            let new = if is_on_dial { posted.new_of_twelve_hours(messages) } else { posted.new_of(messages) };
            new.into_iter().map(named).collect()
        };
        let new: Vec<Vec<Message>> = logs.messages.into_iter().enumerate().map(new_of).collect();

        if let Some((name, (_, key))) = poster {
            let mut plan = ImportPlan::new(&self.room, usize::from(self.envelope), []);
            plan.keep_times_as_fields();
            plan.post_as(&name);
            summary.owner = is_new_room.then(|| name.clone());
            summary.owner.iter().for_each(|owner| plan.open_room(owner));
            new.into_iter().for_each(|messages| plan.add_file(messages));
            if is_sealed {
                sealed::note_deleted(deleted.len());
            } else {
                room::leave_out(&deleted, reader, &mut plan).await;
            }
            summary.importer = Some(name.clone());
            let names = Names { own: [(name, key)].into(), ..Names::default() };
            summary.add_plan(&plan, &names);
            return Ok(Planned { plan, names, summary, inviter: None });
        }
        let first = new.iter().flatten().next().map(|message| message.nick.clone());
        // A room without an owner who is there could never be looked after.
        let importers_name = importer.as_ref().map(|(name, _)| name.clone());
        let owner = first.filter(|_| is_new_room).map(|first| importers_name.unwrap_or(first));
        let nicks = new.iter().flatten().map(|message| message.nick.clone()).chain(owner.clone());
        let names = Names::find(reader, &identities, keys, nicks.collect()).await?;

        let registered = names.registered.iter().cloned();
        let mut plan = ImportPlan::new(&self.room, usize::from(self.envelope), registered);
        if reader.has_second_rules().await? {
            plan.keep_times_as_fields();
        }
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
        summary.add_plan(&plan, &names);
        Ok(Planned { plan, names, summary, inviter: importer.filter(|_| is_closed) })
    }

    /// A person is asked; a script said what it wants.
    fn ask_whether_to_post(&self) -> Result<(), Failure> {
        if !self.yes && confirm("Post this? It cannot be taken back.") == Some(false) {
            return Err(Failure::failed("nothing was sent"));
        }
        Ok(())
    }
}

/// What an import is about to do.
struct Planned {
    plan: ImportPlan,
    names: Names,
    summary: Summary,
    /// Who lets the nicks in, if the room is a closed one.
    inviter: Option<(String, Arc<KeyPair>)>,
}

fn lock(folder: &Path) -> Result<File, Failure> {
    files::create_private_folder(folder)?;
    let path = folder.join("lock");
    let file = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path)
        .map_err(|error| files::cannot("write", &path, &error))?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(_) => Err(Failure::failed(format!(
            "another import into this home is running ({}): wait for its end",
            path.display()
        ))),
    }
}
