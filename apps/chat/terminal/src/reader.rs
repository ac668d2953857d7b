//! Reads the chat under somebody's name: what is for members takes a member's signature.

use crate::answers::{INVITATION_NEEDED, ask, misfit, not_invited, not_yet, parse};
use crate::door::machines;
use crate::sealing::{Device, Keyring, Met, Names};
use outvote::{Answered, Client, KeyPair};
use outvote_chat::devices::OwnDevices;
use outvote_chat::sealed::{Sealed, Secret};
use outvote_chat::{
    ChatAnswer, ChatError, ChatQuestion, Content, EntryView, GivenApproval, MessageView, Registration,
};
use outvote_command::failure::Failure;
use outvote_types::{Digest, Domain, Origin, PublicKey, Sequence, WallTime};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// How often a question is asked whose answer replicas could not agree on at once.
const TRIES: usize = 20;
/// How long to wait in between.
const PAUSE: Duration = Duration::from_millis(100);

/// Somebody who reads, with a key or without.
#[derive(Clone)]
pub(super) struct Reader {
    pub(super) client: Client,
    pub(super) keys: Option<Arc<KeyPair>>,
    /// Without those, the consensus key of this machine: it reads what is open to all in the chat.
    machine: Option<Arc<KeyPair>>,
    /// What opens sealed rooms.
    pub(super) keyring: Option<Arc<Keyring>>,
    pub(super) met: Arc<Mutex<Met>>,
    /// Where the unread messages begin in each room that has no read mark yet.
    pub(super) first_unread: Arc<Mutex<BTreeMap<String, u64>>>,
    /// This cluster, and those from which it went on.
    pub(super) clusters: Arc<[Digest]>,
    clients: Domain,
    origin: Origin,
}

impl Reader {
    pub(super) fn new(client: Client, keys: Option<Arc<KeyPair>>, origin: Origin) -> Self {
        let cluster = client.committee().committee.cluster_id();
        let (clients, clusters) = (Domain::clients(&cluster), [cluster].into());
        Self {
            client,
            keys,
            machine: None,
            keyring: None,
            met: Arc::default(),
            first_unread: Arc::default(),
            clusters,
            clients,
            origin,
        }
    }

    /// Where the reader has no name and the chat takes one, a machine in this folder asks.
    pub(super) async fn or_machine(self, folder: &Path) -> Result<Self, Failure> {
        if self.keys.is_some() || !self.is_by_invitation().await? {
            return Ok(self);
        }
        let machine = machines(folder, &self.client.committee().committee).into_iter().next();
        Ok(Self { machine: machine.map(Arc::new), ..self })
    }

    /// The question with a signature of this time, if there is anybody to sign it.
    fn signed(&self, question: &ChatQuestion, asked: WallTime) -> Option<ChatQuestion> {
        if let Some(keys) = &self.keys {
            return Some(question.signed(&**keys, &self.clients, asked));
        }
        let (committee, machine) = (&self.client.committee().committee, self.machine.as_ref()?);
        question.vouched(|statement| GivenApproval::by(committee, machine, asked, statement))
    }

    /// The same links, for questions that another key signs.
    pub(super) fn with(&self, keys: &KeyPair) -> Self {
        Self::new(self.client.clone(), Some(Arc::new(KeyPair::from_seed(*keys.seed()))), self.origin)
    }

    /// The block of this committee to which an entry's number belongs; none if an earlier committee
    /// ordered it.
    pub(super) const fn block(&self, number: u64) -> Option<Sequence> {
        self.origin.block(Sequence(number))
    }

    pub(super) fn key(&self) -> Option<PublicKey> {
        self.keys.as_ref().map(|keys| keys.public_key())
    }

    /// Whose the reader's key is; none if it is nobody's, and before the chat knows devices.
    pub(super) async fn own_devices(&self) -> Result<Option<OwnDevices>, Failure> {
        if self.keys.is_none() {
            return Ok(None);
        }
        match self.ask(&ChatQuestion::MyDevices {}).await {
            Ok((ChatAnswer::MyDevices { own }, _)) => Ok(Some(own)),
            Ok(_) => Err(misfit()),
            Err(failure) if failure.is_rejection() => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Whose device reads: the key by which members and authors are known.
    pub(super) async fn person(&self) -> Result<Option<PublicKey>, Failure> {
        if let Some(person) = self.keyring.as_ref().and_then(|keyring| keyring.person()) {
            return Ok(Some(person));
        }
        let person = self.own_devices().await?.map(|own| own.person);
        if let Some((keyring, person)) = self.keyring.as_ref().zip(person) {
            keyring.note_person(&person);
        }
        Ok(person.or(self.key()))
    }

    /// What is typed for the sealed rooms.
    pub(super) fn names(&self) -> Names {
        self.keyring.as_ref().map(|keyring| keyring.names()).unwrap_or_default()
    }

    /// Asks a question; `f + 1` replicas gave the answer alike.
    pub(super) async fn ask(&self, question: &ChatQuestion) -> Result<(ChatAnswer, Sequence), Failure> {
        let mut asked = wall();
        for _ in 0..TRIES {
            let Some(signed) = self.signed(question, asked) else { return ask(&self.client, question).await };
            let Answered { answer, sequence, .. } = self.client.query(signed.encode()).await?;
            let code = match ChatAnswer::parse(&answer) {
                Err(ChatError::Refused { code, .. }) => code,
                _ => return Ok((self.with_verified_names(parse(&answer)?), sequence)),
            };
            match code.as_str() {
                "ask-again" => tokio::time::sleep(PAUSE).await,
                // This machine's clock is behind: the chat's own time does.
                "question-outdated" => asked = self.time().await?,
                // The first rules take a reader at their word.
                "bad-operation" if self.rules().await? == 1 => return ask(&self.client, question).await,
                "bad-operation" => return Err(not_yet()),
                INVITATION_NEEDED => return Err(not_invited()),
                _ => return Ok((self.with_verified_names(parse(&answer)?), sequence)),
            }
        }
        // Replicas that never stand at the same block order the question, where it is for all.
        if self.is_by_invitation().await? {
            return Err(Failure::failed("the replicas are too busy to give the same answer: try again"));
        }
        ask(&self.client, question).await
    }

    async fn time(&self) -> Result<WallTime, Failure> {
        match ask(&self.client, &ChatQuestion::Rules {}).await? {
            (ChatAnswer::Rules { time_us, .. }, _) => Ok(WallTime(time_us)),
            _ => Err(misfit()),
        }
    }

    /// Which rules the chat has: until all members of a cluster are upgraded it has older ones. The
    /// first ones do not know the question.
    pub(super) async fn rules(&self) -> Result<u16, Failure> {
        let answered = self.client.query(ChatQuestion::Rules {}.encode()).await?;
        Ok(match ChatAnswer::parse(&answered.answer) {
            Ok(ChatAnswer::Rules { version, .. }) => version,
            _ => 1,
        })
    }

    /// Whether only the invited get in, and read.
    pub(super) async fn is_by_invitation(&self) -> Result<bool, Failure> {
        let committee = &self.client.committee().committee;
        Ok(!committee.demo && Registration::of(self.rules().await?, committee) == Registration::ByTicket)
    }

    pub(super) async fn has_second_rules(&self) -> Result<bool, Failure> {
        Ok(self.rules().await? > 1)
    }

    /// A page of entries, with `before` and `after` as in the question, the index that the next one
    /// will get, and how far the state had come. What is sealed is opened.
    pub(super) async fn entries(
        &self,
        room: &str,
        place: (Option<u64>, Option<u64>),
        limit: u32,
    ) -> Result<(Vec<EntryView>, u64, Sequence), Failure> {
        let (entries, next_index, sequence) = self.stored_entries(room, place, limit).await?;
        Ok((self.open(room, entries).await?, next_index, sequence))
    }

    /// These entries with what they say.
    pub(super) async fn open(&self, room: &str, entries: Vec<EntryView>) -> Result<Vec<EntryView>, Failure> {
        match Device::of(self) {
            Some(device) if !entries.is_empty() => device.open(room, entries).await,
            _ => Ok(entries),
        }
    }

    /// What opens this stored entry and no other, if it is sealed.
    pub(super) fn secret(&self, room: &str, stored: &EntryView) -> Option<Secret> {
        Device::of(self)?.secret(room, &Sealed::read(&stored.content)?)
    }

    /// The same page as replicas have it, and as receipts prove it.
    pub(super) async fn stored_entries(
        &self,
        room: &str,
        (before, after): (Option<u64>, Option<u64>),
        limit: u32,
    ) -> Result<(Vec<EntryView>, u64, Sequence), Failure> {
        let question = ChatQuestion::Entries { room: room.into(), before, after, limit };
        match self.ask(&question).await {
            Ok((ChatAnswer::Entries { entries, next_index }, sequence)) => {
                return Ok((entries, next_index, sequence));
            }
            Ok(_) => return Err(misfit()),
            // The first rules do not know the question.
            Err(failure) if failure.is_rejection() && !self.has_second_rules().await? => {}
            Err(failure) => return Err(failure),
        }
        let question = ChatQuestion::History { room: room.into(), before, after, limit, reader: self.key() };
        match ask(&self.client, &question).await? {
            (ChatAnswer::History { messages, next_index }, sequence) => {
                Ok((messages.into_iter().map(as_entry).collect(), next_index, sequence))
            }
            _ => Err(misfit()),
        }
    }
}

/// What the first rules know is plain texts.
fn as_entry(message: MessageView) -> EntryView {
    EntryView {
        index: message.index,
        sequence: message.sequence,
        position: message.position,
        author: message.author,
        key: message.key,
        time_us: message.time_us,
        notify: Vec::new(),
        content: Content::text(message.text).encode(),
        hidden: message.deleted,
    }
}

fn wall() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(u64::try_from(since.as_micros()).unwrap_or(u64::MAX))
}
