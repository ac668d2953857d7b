//! Who talks, where, and over which links.

use crate::answers::{complete, not_yet, parse};
use crate::devices::kept_person;
use crate::notify::Levels;
use crate::reader::Reader;
use crate::sealing::{self, Keyring, Met, Names, Sent};
use crate::told::Told;
use crate::{room_notes, waited};
use clap::Args;
use outvote::{Client, KeyPair, Outcome};
use outvote_chat::terminal::escape_name;
use outvote_chat::{ChatAnswer, ChatOperation, Invitation, ReadMark};
use outvote_command::connection::{connect, settled};
use outvote_command::failure::Failure;
use outvote_command::home_folder::{HomeFolder, default_client_home};
use outvote_command::identities::{DRAFTS, Identities, KEYRING, READ, UNSENT, WISHES};
use outvote_command::output::note;
use outvote_command::sending::{Hearer, Sender};
use outvote_crypto::shell::shell_word;
use outvote_types::{Digest, PublicKey, Sequence};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use tokio::sync::OnceCell;

/// Hears whether something that had waited was rejected, and that in words.
pub(super) type Listener = Arc<dyn Fn(bool, String) + Send + Sync>;

/// Where the chat is and who talks. All commands of the chat take it.
#[derive(Clone, Debug, Args)]
pub(super) struct Who {
    /// A replica directory, or the directory of a demo, a test network or `outvote join`. Defaults
    /// to `outvote-chat` if that exists and no demo is running here, and otherwise `outvote-demo`.
    #[arg(id = "home", long, global = true, env = "OUTVOTE_HOME")]
    pub(super) home: Option<PathBuf>,
    /// The name to act as, if this directory has several. Defaults to the most recently registered
    /// name.
    #[arg(id = "as", long = "as", value_name = "NAME", global = true)]
    pub(super) name: Option<String>,
}

/// Somebody at this terminal. One set of links serves all that a command does.
pub(super) struct Speaker {
    pub(super) folder: HomeFolder,
    /// Whether no home was named.
    is_folder_assumed: bool,
    /// The name that was asked for.
    pub(super) name: Option<String>,
    links: OnceCell<Client>,
    sender: OnceLock<Arc<Sender>>,
    /// Who hears what became of what had waited; standard error if nobody does.
    listener: OnceLock<Listener>,
    keyring: OnceLock<Arc<Keyring>>,
    met: Arc<Mutex<Met>>,
    /// Who was meant by which name: refusals tell keys.
    pub(super) named: Mutex<Vec<(PublicKey, String)>>,
    /// Set once the rosters of all encrypted rooms have been verified for a name lookup.
    pub(super) rosters_verified: OnceCell<()>,
    /// What was typed for a room while the replicas did not say which one that is.
    pub(super) unplaced: Mutex<BTreeSet<String>>,
}

impl From<Who> for Speaker {
    fn from(Who { home, name }: Who) -> Self {
        let is_folder_assumed = home.is_none();
        let home = home.unwrap_or_else(|| default_client_home().into());
        Self { is_folder_assumed, ..Self::new(HomeFolder { home }, name) }
    }
}

impl Speaker {
    pub(super) fn new(folder: HomeFolder, name: Option<String>) -> Self {
        Self {
            folder,
            is_folder_assumed: false,
            name,
            links: OnceCell::new(),
            sender: OnceLock::new(),
            listener: OnceLock::new(),
            keyring: OnceLock::new(),
            met: Arc::default(),
            named: Mutex::default(),
            rosters_verified: OnceCell::new(),
            unplaced: Mutex::default(),
        }
    }

    /// The home, for a command that may make keys: none is left where there is no cluster, or where
    /// another one may have been meant.
    pub(super) fn folder_for_keys(&self) -> Result<&HomeFolder, Failure> {
        self.folder.committee()?;
        if self.is_folder_assumed {
            self.folder.check_it_is_the_only_one()?;
        }
        Ok(&self.folder)
    }

    /// What asks and takes no nonces.
    pub(super) async fn client(&self) -> Result<&Client, Failure> {
        match self.sender.get() {
            Some(sender) => sender.links().await,
            None => self.links.get_or_try_init(|| connect(&self.folder, None)).await,
        }
    }

    /// Reads under the speaker's name. Public rooms take none in a demonstration, and in a
    /// machine's home.
    pub(super) async fn reader(&self) -> Result<Reader, Failure> {
        let me = Identities::of(&self.folder).key_if_any(self.name.as_deref())?;
        let (client, keys) = (self.client().await?.clone(), me.map(|(_, keys)| keys));
        let mut reader = Reader::new(client, keys, self.folder.origin());
        reader.clusters = self.clusters()?.into();
        (reader.keyring, reader.met) = (self.keyring()?, Arc::clone(&self.met));
        reader.or_machine(self.folder.path()).await
    }

    /// The speaker, whichever of their devices this is.
    pub(super) async fn person(&self) -> Result<PublicKey, Failure> {
        let key = self.sender()?.key();
        match self.own_keyring()?.person().or_else(|| kept_person(self)) {
            Some(person) => Ok(person),
            None => Ok(self.reader().await?.person().await?.unwrap_or(key)),
        }
    }

    /// What the speaker keeps for sealed rooms, if there is a speaker.
    pub(super) fn keyring(&self) -> Result<Option<Arc<Keyring>>, Failure> {
        if self.keyring.get().is_none()
            && let Some(path) = self.notes(KEYRING)?
        {
            let _ = self
                .keyring
                .set(Arc::new(Keyring::open(path, self.folder.committee()?.committee.cluster_id())?));
        }
        Ok(self.keyring.get().cloned())
    }

    /// The same where there must be one.
    pub(super) fn own_keyring(&self) -> Result<Arc<Keyring>, Failure> {
        self.sender()?;
        self.keyring()?.ok_or_else(nobody)
    }

    /// What is typed for the speaker's sealed rooms.
    pub(super) fn names(&self) -> Names {
        self.keyring.get().map(|keyring| keyring.names()).unwrap_or_default()
    }

    pub(super) fn is_sealed(&self, room: &str) -> bool {
        self.keyring.get().is_some_and(|keyring| keyring.is_sealed(room))
    }

    /// The same over the same links, with the key that has the name now: it may be a new one.
    pub(super) async fn anew(&self) -> Result<Self, Failure> {
        let links = OnceCell::new_with(Some(self.client().await?.clone()));
        Ok(Self { links, met: Arc::clone(&self.met), ..Self::new(self.folder.clone(), self.name.clone()) })
    }

    /// Asks with another key, such as that of a recovery code.
    pub(super) async fn reader_with(&self, keys: &KeyPair) -> Result<Reader, Failure> {
        Ok(Reader::new(self.client().await?.clone(), None, self.folder.origin()).with(keys))
    }

    /// Whether this command has had anything to do with the cluster.
    pub(super) fn has_links(&self) -> bool {
        self.links.initialized() || self.sender.get().is_some()
    }

    /// This cluster, and those from which it went on.
    pub(super) fn clusters(&self) -> Result<Vec<Digest>, Failure> {
        self.folder.cluster_ids()
    }

    /// The URL of the web app that links made here lead to, if one is known.
    pub(super) fn own_page(&self) -> Result<Option<String>, Failure> {
        outvote_command::web_address::of_folder(&self.folder)
    }

    /// The replicas' time in microseconds since 1970, or the local time if they are unreachable.
    pub(super) async fn cluster_now_us(&self) -> u64 {
        match self.client().await {
            Ok(client) => outvote_command::cluster_clock::cluster_now_us(client).await,
            Err(_) => outvote_command::time_words::now_us(),
        }
    }

    /// How far the speaker has read each room at this terminal.
    pub(super) fn read_marks(&self) -> Result<Vec<ReadMark>, Failure> {
        let marks = self.notes(READ)?.map(|path| room_notes::load(&path)).unwrap_or_default();
        Ok(marks.into_iter().map(|(room, next)| ReadMark { room, next }).collect())
    }

    pub(super) fn keep_read_marks(&self, marks: &[ReadMark]) -> Result<(), Failure> {
        let marks = marks.iter().map(|mark| (mark.room.clone(), mark.next)).collect();
        self.notes(READ)?.map_or(Ok(()), |path| room_notes::save(&path, &marks))
    }

    /// Of which messages the speaker wants to be told at this terminal.
    pub(super) fn levels(&self) -> Result<Levels, Failure> {
        Ok(self.notes(WISHES)?.map(|path| room_notes::load(&path)).unwrap_or_default())
    }

    pub(super) fn keep_levels(&self, levels: &Levels) -> Result<(), Failure> {
        self.notes(WISHES)?.map_or(Ok(()), |path| room_notes::save(&path, levels))
    }

    /// What the speaker has begun in each room; an empty text where that was sent or given up.
    pub(super) fn drafts(&self) -> Result<BTreeMap<String, String>, Failure> {
        Ok(self.notes(DRAFTS)?.map(|path| room_notes::load(&path)).unwrap_or_default())
    }

    pub(super) fn keep_drafts(&self, drafts: &BTreeMap<String, String>) -> Result<(), Failure> {
        room_notes::save(&self.file(DRAFTS)?, drafts)
    }

    /// The speaker's file with this ending.
    pub(super) fn file(&self, what: &str) -> Result<PathBuf, Failure> {
        self.notes(what)?.ok_or_else(nobody)
    }

    /// The speaker's file about the rooms of this cluster, if there is a speaker.
    pub(super) fn notes(&self, what: &str) -> Result<Option<PathBuf>, Failure> {
        let cluster = self.folder.committee()?.committee.cluster_id();
        let me = Identities::of(&self.folder).load(self.name.as_deref());
        Ok(me.ok().map(|me| {
            me.take_along(&cluster, &self.folder.handovers());
            me.file_about(&cluster, what)
        }))
    }

    /// Has `listener` hear what becomes of what had waited, if nothing was sent yet.
    pub(super) fn listen(&self, listener: Listener) {
        let _ = self.listener.set(listener);
    }

    fn listener(&self) -> Listener {
        Arc::clone(self.listener.get_or_init(|| Arc::new(|_, words| note(&words))))
    }

    /// Tells what became of something that had waited.
    pub(super) fn hear(&self, is_rejected: bool, words: &str) {
        self.listener()(is_rejected, self.names().in_words(words));
    }

    /// Sends under the speaker's name, and says what became of what had waited.
    pub(super) fn sender(&self) -> Result<Arc<Sender>, Failure> {
        if let Some(sender) = self.sender.get() {
            return Ok(Arc::clone(sender));
        }
        // The cluster first: in a folder that has none, a name is not what is missing.
        self.folder.committee_path()?;
        let identity = Identities::of(&self.folder).load(self.name.as_deref())?;
        let mut again = "outvote chat send".to_string();
        if self.folder.path() != HomeFolder::for_clients().path() {
            again.push_str(&format!(" --home {}", shell_word(self.folder.path())));
        }
        if self.name.is_some() {
            again.push_str(&format!(" --as {}", shell_word(&identity.name)));
        }
        let name = escape_name(&identity.name);
        let next_time = format!("what you do next as {name}; `{again}` sends it at once");
        let links = self.links.get().cloned();
        let key = kept_person(self).unwrap_or(identity.keys.public_key());
        let (listener, keyring, unsent) = (self.listener(), self.keyring()?, self.file(UNSENT)?);
        let hearer: Hearer = Box::new(move |operation, outcome| {
            if matches!(outcome, Some(Outcome::Rejected(_))) {
                sealing::note_refused(&unsent, operation);
            }
            if sealing::is_told_otherwise(operation) {
                return;
            }
            let mut outcome = outcome.cloned();
            outcome.iter_mut().for_each(|outcome| complete(&key, operation, outcome));
            let names = keyring.as_ref().map(|keyring| keyring.names()).unwrap_or_default();
            let words = names.in_words(&waited::in_words(operation, outcome.as_ref()));
            listener(matches!(outcome, Some(Outcome::Rejected(_))), words);
        });
        let sender = Sender::new(&self.folder, identity, links, next_time, hearer)?;
        let sender = Arc::new(sender.completing(key, complete).expiring(sealing::FRESH, sealing::stand_in));
        Ok(Arc::clone(self.sender.get_or_init(|| sender)))
    }

    /// Does one operation, and gives the answer and its block.
    pub(super) async fn act(&self, operation: &ChatOperation) -> Result<(ChatAnswer, Sequence), Failure> {
        self.send(operation).await.map(|sent| (sent.answer, sent.sequence))
    }

    /// The same with the device's own signature, which the chat keeps for others to check.
    pub(super) async fn act_signed(
        &self,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let me = Identities::of(&self.folder).load(Some(self.sender()?.name()))?;
        self.act_by(Some(&me.keys), operation).await
    }

    /// As [`Speaker::act`], with all that there is to know of it.
    pub(super) async fn send(&self, operation: &ChatOperation) -> Result<Sent, Failure> {
        self.sender()?.patiently(Box::pin(sealing::send(self, operation))).await
    }

    /// Does one that is about no sealed room, under an author's own signature.
    pub(super) async fn act_by(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let sent = self.sender()?.patiently(self.submit(author, operation)).await?;
        Ok((sent.answer, sent.sequence))
    }

    /// Hands an operation to the outbox as it is, and waits however long that takes.
    pub(super) async fn submit(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<Sent, Failure> {
        let said = operation.encode();
        let finished = match self.sender()?.submit_by(author, said.clone()).await.and_then(settled) {
            Err(failure) if failure.is_rejection() && self.waits_for_rules(operation).await => {
                return Err(not_yet());
            }
            finished => finished.map_err(|failure| self.in_names(failure))?.1,
        };
        let answer = finished.answer().ok_or_else(|| Failure::failed("the cluster gave no answer"))?;
        let answer = parse(answer).map_err(|failure| self.in_names(failure))?;
        Ok(Sent { answer, sequence: finished.sequence, said })
    }

    /// The failure with the names that were typed in place of their keys.
    fn in_names(&self, failure: Failure) -> Failure {
        let mut named = self.named.lock().unwrap_or_else(PoisonError::into_inner).clone();
        named.extend(self.sender().map(|sender| (sender.key(), sender.name().into())));
        named.iter().fold(failure, |failure, (key, name)| {
            failure.with(&format!("the key {}", key.to_hex()), &escape_name(name))
        })
    }

    /// Does one operation, and tells that in these words.
    pub(super) async fn tell(&self, operation: &ChatOperation, words: String) -> Result<Told, Failure> {
        let (answer, sequence) = self.act(operation).await?;
        let mut told = Told::of(&answer, words)?;
        told.value["sequence"] = self.folder.origin().number_of(sequence).0.into();
        Ok(told)
    }

    /// Whether an operation was refused because the chat has older rules, which do not know it.
    async fn waits_for_rules(&self, operation: &ChatOperation) -> bool {
        !operation.is_of_first_rules() && operation.rules() > self.rules().await
    }

    pub(super) async fn has_second_rules(&self) -> bool {
        self.rules().await > 1
    }

    /// Which rules the chat has, as far as that is known.
    async fn rules(&self) -> u16 {
        match self.reader().await {
            Ok(reader) => reader.rules().await.unwrap_or(1),
            Err(_) => 1,
        }
    }
}

pub(super) fn nobody() -> Failure {
    Failure::usage("who are you? Say --as NAME")
}

/// Stops an invitation link that was typed for a name: it would stand in a block, for everybody.
pub(super) fn check_name(typed: &str) -> Result<(), Failure> {
    if Invitation::is_part(typed) {
        return Err(Failure::usage(
            "this is an invitation link or a part of one, and no name: `outvote chat join` takes the whole link",
        ));
    }
    Ok(())
}
