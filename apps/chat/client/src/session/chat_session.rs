//! The chat session of a command: the user, the directory and the connections to the replicas.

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

/// A callback for the outcome of an earlier pending request. It receives whether the request was
/// rejected, and a description.
pub(super) type Listener = Arc<dyn Fn(bool, String) + Send + Sync>;

/// The options that select the directory and the user. Every chat command accepts them.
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

/// A user's chat session. All of a command's requests and queries share one set of connections.
pub(super) struct Speaker {
    pub(super) folder: HomeFolder,
    /// True if the user did not specify a directory.
    is_folder_assumed: bool,
    /// The name given with `--as`.
    pub(super) name: Option<String>,
    links: OnceCell<Client>,
    sender: OnceLock<Arc<Sender>>,
    /// Receives the outcomes of earlier pending requests. If unset, they are printed to standard
    /// error.
    listener: OnceLock<Listener>,
    keyring: OnceLock<Arc<Keyring>>,
    met: Arc<Mutex<Met>>,
    /// The keys that typed names resolved to. Rejections mention keys, which are translated back
    /// into these names.
    pub(super) named: Mutex<Vec<(PublicKey, String)>>,
    /// Set once the rosters of all encrypted rooms have been verified for a name lookup.
    pub(super) rosters_verified: OnceCell<()>,
    /// Typed room names that could not be resolved because the replicas did not respond.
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

    /// Returns the directory for a command that may create keys. Fails if the directory has no
    /// committee file, or if the user may have meant another directory, so that no key is left in
    /// the wrong place.
    pub(super) fn folder_for_keys(&self) -> Result<&HomeFolder, Failure> {
        self.folder.committee()?;
        if self.is_folder_assumed {
            self.folder.check_it_is_the_only_one()?;
        }
        Ok(&self.folder)
    }

    /// Returns a client for queries, which consume no nonces.
    pub(super) async fn client(&self) -> Result<&Client, Failure> {
        match self.sender.get() {
            Some(sender) => sender.links().await,
            None => self.links.get_or_try_init(|| connect(&self.folder, None)).await,
        }
    }

    /// Returns a reader that signs queries as the current user. In a demo or a replica directory,
    /// public rooms can be read without a user.
    pub(super) async fn reader(&self) -> Result<Reader, Failure> {
        let me = Identities::of(&self.folder).key_if_any(self.name.as_deref())?;
        let (client, keys) = (self.client().await?.clone(), me.map(|(_, keys)| keys));
        let mut reader = Reader::new(client, keys, self.folder.origin());
        reader.clusters = self.clusters()?.into();
        (reader.keyring, reader.met) = (self.keyring()?, Arc::clone(&self.met));
        reader.or_machine(self.folder.path()).await
    }

    /// Returns the key that identifies the user, which is the same on all their devices.
    pub(super) async fn person(&self) -> Result<PublicKey, Failure> {
        let key = self.sender()?.key();
        match self.own_keyring()?.person().or_else(|| kept_person(self)) {
            Some(person) => Ok(person),
            None => Ok(self.reader().await?.person().await?.unwrap_or(key)),
        }
    }

    /// Returns the user's keyring for encrypted rooms, or `None` if there is no user.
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

    /// Like `keyring`, but fails if there is no user.
    pub(super) fn own_keyring(&self) -> Result<Arc<Keyring>, Failure> {
        self.sender()?;
        self.keyring()?.ok_or_else(nobody)
    }

    /// Returns the local names of the user's encrypted rooms.
    pub(super) fn names(&self) -> Names {
        self.keyring.get().map(|keyring| keyring.names()).unwrap_or_default()
    }

    pub(super) fn is_sealed(&self, room: &str) -> bool {
        self.keyring.get().is_some_and(|keyring| keyring.is_sealed(room))
    }

    /// Returns a new session on the same connections. It reloads the user's key, which may have
    /// been replaced.
    pub(super) async fn anew(&self) -> Result<Self, Failure> {
        let links = OnceCell::new_with(Some(self.client().await?.clone()));
        Ok(Self { links, met: Arc::clone(&self.met), ..Self::new(self.folder.clone(), self.name.clone()) })
    }

    /// Returns a reader that signs with another key, such as a recovery code's.
    pub(super) async fn reader_with(&self, keys: &KeyPair) -> Result<Reader, Failure> {
        Ok(Reader::new(self.client().await?.clone(), None, self.folder.origin()).with(keys))
    }

    /// Returns true if this command has connected to the cluster or prepared to send to it.
    pub(super) fn has_links(&self) -> bool {
        self.links.initialized() || self.sender.get().is_some()
    }

    /// Returns the IDs of this cluster and of the earlier clusters whose state it took over.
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

    /// Loads the user's locally stored read position in each room.
    pub(super) fn read_marks(&self) -> Result<Vec<ReadMark>, Failure> {
        let marks = self.notes(READ)?.map(|path| room_notes::load(&path)).unwrap_or_default();
        Ok(marks.into_iter().map(|(room, next)| ReadMark { room, next }).collect())
    }

    pub(super) fn keep_read_marks(&self, marks: &[ReadMark]) -> Result<(), Failure> {
        let marks = marks.iter().map(|mark| (mark.room.clone(), mark.next)).collect();
        self.notes(READ)?.map_or(Ok(()), |path| room_notes::save(&path, &marks))
    }

    /// Loads the user's locally stored notification levels.
    pub(super) fn levels(&self) -> Result<Levels, Failure> {
        Ok(self.notes(WISHES)?.map(|path| room_notes::load(&path)).unwrap_or_default())
    }

    pub(super) fn keep_levels(&self, levels: &Levels) -> Result<(), Failure> {
        self.notes(WISHES)?.map_or(Ok(()), |path| room_notes::save(&path, levels))
    }

    /// Loads the user's draft for each room. An empty text marks a draft that was sent or
    /// discarded.
    pub(super) fn drafts(&self) -> Result<BTreeMap<String, String>, Failure> {
        Ok(self.notes(DRAFTS)?.map(|path| room_notes::load(&path)).unwrap_or_default())
    }

    pub(super) fn keep_drafts(&self, drafts: &BTreeMap<String, String>) -> Result<(), Failure> {
        room_notes::save(&self.file(DRAFTS)?, drafts)
    }

    /// Returns the path of the user's file with the extension `what`. Fails if there is no user.
    pub(super) fn file(&self, what: &str) -> Result<PathBuf, Failure> {
        self.notes(what)?.ok_or_else(nobody)
    }

    /// Returns the path of the user's file for this cluster with the extension `what`, or `None` if
    /// there is no user.
    pub(super) fn notes(&self, what: &str) -> Result<Option<PathBuf>, Failure> {
        let cluster = self.folder.committee()?.committee.cluster_id();
        let me = Identities::of(&self.folder).load(self.name.as_deref());
        Ok(me.ok().map(|me| {
            me.take_along(&cluster, &self.folder.handovers());
            me.file_about(&cluster, what)
        }))
    }

    /// Sets the callback for the outcomes of earlier pending requests. It has no effect once
    /// something has been sent.
    pub(super) fn listen(&self, listener: Listener) {
        let _ = self.listener.set(listener);
    }

    fn listener(&self) -> Listener {
        Arc::clone(self.listener.get_or_init(|| Arc::new(|_, words| note(&words))))
    }

    /// Reports the outcome of an earlier pending request to the listener.
    pub(super) fn hear(&self, is_rejected: bool, words: &str) {
        self.listener()(is_rejected, self.names().in_words(words));
    }

    /// Returns the sender that submits requests as the current user and reports the outcomes of
    /// earlier pending requests.
    pub(super) fn sender(&self) -> Result<Arc<Sender>, Failure> {
        if let Some(sender) = self.sender.get() {
            return Ok(Arc::clone(sender));
        }
        // Check for a cluster first: in a directory without one, an error about a missing name
        // would mislead.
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

    /// Submits one operation, and returns its result and the number of its block.
    pub(super) async fn act(&self, operation: &ChatOperation) -> Result<(ChatAnswer, Sequence), Failure> {
        self.send(operation).await.map(|sent| (sent.answer, sent.sequence))
    }

    /// Like `act`, but adds the device's own signature, which the chat stores for others to verify.
    pub(super) async fn act_signed(
        &self,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let me = Identities::of(&self.folder).load(Some(self.sender()?.name()))?;
        self.act_by(Some(&me.keys), operation).await
    }

    /// Like [`Speaker::act`], but also returns the bytes that were submitted.
    pub(super) async fn send(&self, operation: &ChatOperation) -> Result<Sent, Failure> {
        self.sender()?.patiently(Box::pin(sealing::send(self, operation))).await
    }

    /// Submits an operation that involves no encrypted room, additionally signed by `author` if
    /// given.
    pub(super) async fn act_by(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let sent = self.sender()?.patiently(self.submit(author, operation)).await?;
        Ok((sent.answer, sent.sequence))
    }

    /// Passes an operation to the outbox unchanged, and waits for the result without a timeout.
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

    /// Replaces the keys in an error message with the names that the user typed.
    fn in_names(&self, failure: Failure) -> Failure {
        let mut named = self.named.lock().unwrap_or_else(PoisonError::into_inner).clone();
        named.extend(self.sender().map(|sender| (sender.key(), sender.name().into())));
        named.iter().fold(failure, |failure, (key, name)| {
            failure.with(&format!("the key {}", key.to_hex()), &escape_name(name))
        })
    }

    /// Submits one operation, and returns the command's output with `words` as its text.
    pub(super) async fn tell(&self, operation: &ChatOperation, words: String) -> Result<Told, Failure> {
        let (answer, sequence) = self.act(operation).await?;
        let mut told = Told::of(&answer, words)?;
        told.value["sequence"] = self.folder.origin().number_of(sequence).0.into();
        Ok(told)
    }

    /// Returns true if the operation needs a newer rules version than the chat has.
    async fn waits_for_rules(&self, operation: &ChatOperation) -> bool {
        !operation.is_of_first_rules() && operation.rules() > self.rules().await
    }

    pub(super) async fn has_second_rules(&self) -> bool {
        self.rules().await > 1
    }

    /// Returns the chat's rules version, or 1 if it cannot be determined.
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

/// Rejects an invitation link that was typed in place of a name, because its secret would be
/// published in a block.
pub(super) fn check_name(typed: &str) -> Result<(), Failure> {
    if Invitation::is_part(typed) {
        return Err(Failure::usage(
            "this is an invitation link or a part of one, and no name: `outvote chat join` takes the whole link",
        ));
    }
    Ok(())
}
