//! Sends queries to the chat as a particular user. Data that is restricted to members requires a
//! member's signature.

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

/// How many times a query is sent while the replicas cannot agree on a response.
const TRIES: usize = 20;
/// The delay between those attempts.
const PAUSE: Duration = Duration::from_millis(100);

/// A client for queries, which it signs if it has a user's key.
#[derive(Clone)]
pub(super) struct Reader {
    pub(super) client: Client,
    pub(super) keys: Option<Arc<KeyPair>>,
    /// A local replica's consensus key, used if there is no user key. It can read whatever is
    /// public within the chat.
    machine: Option<Arc<KeyPair>>,
    /// The keys for decrypting encrypted rooms.
    pub(super) keyring: Option<Arc<Keyring>>,
    pub(super) met: Arc<Mutex<Met>>,
    /// Where the unread messages begin in each room that has no read mark yet.
    pub(super) first_unread: Arc<Mutex<BTreeMap<String, u64>>>,
    /// The IDs of this cluster and of the earlier clusters whose state it took over.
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

    /// Falls back to signing with the key of a replica in `folder`, if the reader has no user and
    /// the chat requires one.
    pub(super) async fn or_machine(self, folder: &Path) -> Result<Self, Failure> {
        if self.keys.is_some() || !self.is_by_invitation().await? {
            return Ok(self);
        }
        let machine = machines(folder, &self.client.committee().committee).into_iter().next();
        Ok(Self { machine: machine.map(Arc::new), ..self })
    }

    /// Signs a query with the timestamp `asked`. Returns `None` if the reader has no key.
    fn signed(&self, question: &ChatQuestion, asked: WallTime) -> Option<ChatQuestion> {
        if let Some(keys) = &self.keys {
            return Some(question.signed(&**keys, &self.clients, asked));
        }
        let (committee, machine) = (&self.client.committee().committee, self.machine.as_ref()?);
        question.vouched(|statement| GivenApproval::by(committee, machine, asked, statement))
    }

    /// Returns a reader that uses the same connections but signs with another key.
    pub(super) fn with(&self, keys: &KeyPair) -> Self {
        Self::new(self.client.clone(), Some(Arc::new(KeyPair::from_seed(*keys.seed()))), self.origin)
    }

    /// Converts an entry's block number to this cluster's sequence number. Returns `None` if the
    /// entry predates the snapshot from which the cluster started.
    pub(super) const fn block(&self, number: u64) -> Option<Sequence> {
        self.origin.block(Sequence(number))
    }

    pub(super) fn key(&self) -> Option<PublicKey> {
        self.keys.as_ref().map(|keys| keys.public_key())
    }

    /// Queries the devices of the user who owns the reader's key. Returns `None` if the key has no
    /// user, or if the chat's rules do not support devices yet.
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

    /// Returns the identity key of this device's user, by which members and authors are identified.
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

    /// Returns the local names of the user's encrypted rooms.
    pub(super) fn names(&self) -> Names {
        self.keyring.as_ref().map(|keyring| keyring.names()).unwrap_or_default()
    }

    /// Sends a query, and returns the response on which `f + 1` replicas agreed.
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
                // The local clock is behind, so sign with the chat's time instead.
                "question-outdated" => asked = self.time().await?,
                // Rules version 1 does not know signed queries, and trusts unsigned ones.
                "bad-operation" if self.rules().await? == 1 => return ask(&self.client, question).await,
                "bad-operation" => return Err(not_yet()),
                INVITATION_NEEDED => return Err(not_invited()),
                _ => return Ok((self.with_verified_names(parse(&answer)?), sequence)),
            }
        }
        // The replicas never responded at the same block. An unsigned query can be ordered through
        // consensus instead, but only in a chat that is open to everybody.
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

    /// Returns the chat's rules version, which lags until all replicas are upgraded. Version 1 is
    /// recognised by not understanding the query.
    pub(super) async fn rules(&self) -> Result<u16, Failure> {
        let answered = self.client.query(ChatQuestion::Rules {}.encode()).await?;
        Ok(match ChatAnswer::parse(&answered.answer) {
            Ok(ChatAnswer::Rules { version, .. }) => version,
            _ => 1,
        })
    }

    /// Returns true if users need an invitation to register and to read.
    pub(super) async fn is_by_invitation(&self) -> Result<bool, Failure> {
        let committee = &self.client.committee().committee;
        Ok(!committee.demo && Registration::of(self.rules().await?, committee) == Registration::ByTicket)
    }

    pub(super) async fn has_second_rules(&self) -> Result<bool, Failure> {
        Ok(self.rules().await? > 1)
    }

    /// Fetches and decrypts a page of entries. `place` is the query's `before` and `after`. Also
    /// returns the index of the room's next entry, and the block at which the replicas responded.
    pub(super) async fn entries(
        &self,
        room: &str,
        place: (Option<u64>, Option<u64>),
        limit: u32,
    ) -> Result<(Vec<EntryView>, u64, Sequence), Failure> {
        let (entries, next_index, sequence) = self.stored_entries(room, place, limit).await?;
        Ok((self.open(room, entries).await?, next_index, sequence))
    }

    /// Decrypts entries, if the room is encrypted.
    pub(super) async fn open(&self, room: &str, entries: Vec<EntryView>) -> Result<Vec<EntryView>, Failure> {
        match Device::of(self) {
            Some(device) if !entries.is_empty() => device.open(room, entries).await,
            _ => Ok(entries),
        }
    }

    /// Returns the secret that decrypts only this entry, if the entry is encrypted.
    pub(super) fn secret(&self, room: &str, stored: &EntryView) -> Option<Secret> {
        Device::of(self)?.secret(room, &Sealed::read(&stored.content)?)
    }

    /// Like `entries`, but without decrypting. This is the form that replicas store and receipts
    /// prove.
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
            // Rules version 1 does not know this query, so fall back to `History`.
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

/// Converts a message from rules version 1, which has only plain text.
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
