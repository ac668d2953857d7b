//! Who talks, where, and over which links.

use crate::answers::{complete, misfit, not_yet, parse};
use crate::devices::kept_person;
use crate::notify::Levels;
use crate::reader::Reader;
use crate::say::open_direct;
use crate::told::Told;
use crate::{room_notes, waited};
use clap::Args;
use outvote::{Client, KeyPair};
use outvote_chat::terminal::escape_name;
use outvote_chat::view::split_tag;
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, Invitation, ReadMark, composed, direct_name};
use outvote_command::connection::{connect, settled};
use outvote_command::failure::Failure;
use outvote_command::home_folder::{DEFAULT_HOME, HomeFolder};
use outvote_command::identities::{Identities, READ, WISHES};
use outvote_command::output::note;
use outvote_command::sending::{Hearer, Sender};
use outvote_crypto::shell::shell_word;
use outvote_types::{Digest, PublicKey, Sequence};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use tokio::sync::OnceCell;

/// Where the chat is and who talks. All commands of the chat take it.
#[derive(Clone, Debug, Args)]
pub(super) struct Who {
    /// A replica's home, or the folder of a demo or a trial network; `outvote-demo` unless told
    /// otherwise.
    #[arg(id = "home", long, global = true, env = "OUTVOTE_HOME")]
    pub(super) home: Option<PathBuf>,
    /// Under which of the names registered here; the last registered one unless told otherwise.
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
    /// Who was meant by which name: refusals tell keys.
    named: Mutex<Vec<(PublicKey, String)>>,
}

impl From<Who> for Speaker {
    fn from(Who { home, name }: Who) -> Self {
        let is_folder_assumed = home.is_none();
        let home = home.unwrap_or_else(|| DEFAULT_HOME.into());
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
            named: Mutex::default(),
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
        Reader::new(client, keys, self.folder.origin()).or_machine(self.folder.path()).await
    }

    /// Asks with another key, such as that of a recovery code.
    pub(super) async fn reader_with(&self, keys: &KeyPair) -> Result<Reader, Failure> {
        Ok(Reader::new(self.client().await?.clone(), None, self.folder.origin()).with(keys))
    }

    /// Whether this command has had anything to do with the cluster.
    pub(super) fn has_links(&self) -> bool {
        self.links.initialized() || self.sender.get().is_some()
    }

    /// Whose device this is: the key by which members and authors are known.
    pub(super) async fn person(&self) -> Result<PublicKey, Failure> {
        let key = self.sender()?.key();
        match kept_person(self) {
            Some(person) => Ok(person),
            None => Ok(self.reader().await?.person().await?.unwrap_or(key)),
        }
    }

    /// This cluster, and those from which it went on.
    pub(super) fn clusters(&self) -> Result<Vec<Digest>, Failure> {
        let mut clusters = vec![self.folder.committee()?.committee.cluster_id()];
        clusters
            .extend(self.folder.handovers().iter().map(|handover| handover.record.committee.cluster_id()));
        Ok(clusters)
    }

    /// The address of a replica's page, if the committee's file names one.
    pub(super) fn own_page(&self) -> Result<Option<String>, Failure> {
        Ok(self
            .folder
            .committee()?
            .http
            .iter()
            .find(|page| !page.is_empty())
            .map(|page| format!("http://{page}")))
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

    /// The speaker's file about the rooms of this cluster, if there is a speaker.
    pub(super) fn notes(&self, what: &str) -> Result<Option<PathBuf>, Failure> {
        let cluster = self.folder.committee()?.committee.cluster_id();
        let me = Identities::of(&self.folder).load(self.name.as_deref());
        Ok(me.ok().map(|me| {
            me.take_along(&cluster, &self.folder.handovers());
            me.file_about(&cluster, what)
        }))
    }

    /// Sends under the speaker's name, and says what became of what had waited.
    pub(super) fn sender(&self) -> Result<Arc<Sender>, Failure> {
        self.sender_telling(Box::new(|operation, outcome| note(&waited::in_words(operation, outcome))))
    }

    /// The same; what became of what had waited is told to `hearer`.
    pub(super) fn sender_telling(&self, hearer: Hearer) -> Result<Arc<Sender>, Failure> {
        if let Some(sender) = self.sender.get() {
            return Ok(Arc::clone(sender));
        }
        // The cluster first: in a folder that has none, a name is not what is missing.
        self.folder.committee_path()?;
        let identity = Identities::of(&self.folder).load(self.name.as_deref())?;
        let mut again = "outvote chat send".to_string();
        if self.folder.path() != HomeFolder::default().path() {
            again.push_str(&format!(" --home {}", shell_word(self.folder.path())));
        }
        if self.name.is_some() {
            again.push_str(&format!(" --as {}", shell_word(&identity.name)));
        }
        let name = escape_name(&identity.name);
        let next_time = format!("what you do next as {name}; `{again}` sends it at once");
        let links = self.links.get().cloned();
        let key = kept_person(self).unwrap_or(identity.keys.public_key());
        let hearer: Hearer = Box::new(move |operation, outcome| {
            let mut outcome = outcome.cloned();
            outcome.iter_mut().for_each(|outcome| complete(&key, operation, outcome));
            hearer(operation, outcome.as_ref());
        });
        let sender = Sender::new(&self.folder, identity, links, next_time, hearer)?;
        let sender = Arc::new(sender.completing(key, complete));
        Ok(Arc::clone(self.sender.get_or_init(|| sender)))
    }

    /// Does one operation, and gives the answer and its block.
    pub(super) async fn act(&self, operation: &ChatOperation) -> Result<(ChatAnswer, Sequence), Failure> {
        self.act_by(None, operation).await
    }

    /// The same with the device's own signature, which the chat keeps for others to check.
    pub(super) async fn act_signed(
        &self,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let me = Identities::of(&self.folder).load(Some(self.sender()?.name()))?;
        self.act_by(Some(&me.keys), operation).await
    }

    /// The same for one that somebody else signs, as an invitation does.
    pub(super) async fn act_by(
        &self,
        author: Option<&KeyPair>,
        operation: &ChatOperation,
    ) -> Result<(ChatAnswer, Sequence), Failure> {
        let finished = match self.sender()?.say_by(author, operation.encode()).await.and_then(settled) {
            Err(failure) if failure.is_rejection() && self.waits_for_rules(operation).await => {
                return Err(not_yet());
            }
            finished => finished.map_err(|failure| self.in_names(failure))?.1,
        };
        let answer = finished.answer().ok_or_else(|| Failure::failed("the cluster gave no answer"))?;
        Ok((parse(answer).map_err(|failure| self.in_names(failure))?, finished.sequence))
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

    /// The room that a name means. `@NAME` is the direct room with somebody.
    pub(super) async fn room(&self, typed: &str) -> Result<String, Failure> {
        match self.direct(typed).await? {
            Some((_, room)) => Ok(room),
            None => self.room_called(typed).await,
        }
    }

    /// Whom `@NAME` means, and the direct room with them. A room may be called so, too: it is meant
    /// only where nobody has the name, or private words would stand in a stranger's room.
    async fn direct(&self, typed: &str) -> Result<Option<(PublicKey, String)>, Failure> {
        check_name(typed)?;
        // Only such a name needs to be asked about: what is said while no replica is reached is
        // kept. Digits are what programs call a direct room.
        let is_person = |name: &str| !name.is_empty() && PublicKey::from_hex(name).is_none();
        if !typed.strip_prefix('@').is_some_and(is_person) {
            return Ok(None);
        }
        let reader = self.reader().await?;
        let Some(me) = reader.person().await? else { return Ok(None) };
        match self.key_of(typed).await {
            Ok(person) => Ok(Some((person, direct_name(&me, &person)))),
            Err(nobody) if nobody.is_rejection() => {
                let room = ChatQuestion::Room { room: typed.into() };
                reader.ask(&room).await.map(|_| None).map_err(|_| nobody)
            }
            Err(failure) => Err(failure),
        }
    }

    /// The room that was named so, if there is one, and otherwise the one with the composed name.
    pub(super) async fn room_called(&self, typed: &str) -> Result<String, Failure> {
        check_name(typed)?;
        let name = composed(typed);
        if name == typed {
            return Ok(name);
        }
        let found = self.reader().await?.ask(&ChatQuestion::Room { room: typed.into() }).await;
        Ok(if found.is_ok() { typed.into() } else { name })
    }

    /// The same room to write there: the direct one with somebody is opened if it is not open yet.
    pub(super) async fn room_to_write(&self, typed: &str) -> Result<String, Failure> {
        let Some((person, room)) = self.direct(typed).await? else { return self.room_called(typed).await };
        if self.reader().await?.ask(&ChatQuestion::Room { room: room.clone() }).await.is_err() {
            return open_direct(self, person).await;
        }
        Ok(room)
    }

    /// The key that a text means, with an `@` or without: 64 hexadecimal digits are a key, and
    /// everything else is a name, as it was typed or composed. Behind it may be the tag with which
    /// it is shown: nobody is found who is registered as `Ben · 7f3a`, tag and all.
    pub(super) async fn key_of(&self, text: &str) -> Result<PublicKey, Failure> {
        let typed = text.strip_prefix('@').unwrap_or(text);
        if let Some(key) = PublicKey::from_hex(typed) {
            return Ok(key);
        }
        check_name(typed)?;
        let whole = composed(typed);
        let (name, tag) = split_tag(typed).or_else(|| split_tag(&whole)).unwrap_or((typed, ""));
        let mut names = vec![name.into(), composed(name)];
        names.dedup();
        let mut unknown = None;
        for name in names {
            match self.reader().await?.ask(&ChatQuestion::IdentityByName { name }).await {
                Ok((ChatAnswer::Identity { identity }, _)) if identity.key.to_hex().starts_with(tag) => {
                    let (key, name) = (identity.key, identity.name);
                    self.named.lock().unwrap_or_else(PoisonError::into_inner).push((key, name));
                    return Ok(key);
                }
                Ok((ChatAnswer::Identity { .. }, _)) => {
                    return Err(Failure::usage(format!(
                        "{text} is somebody else: copy the name as it is shown"
                    )));
                }
                Ok(_) => return Err(misfit()),
                Err(failure) if failure.is_rejection() => unknown = Some(failure),
                Err(failure) => return Err(failure),
            }
        }
        Err(unknown.unwrap_or_else(misfit))
    }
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
