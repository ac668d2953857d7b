//! Sends queries to the chat as a particular user. Data that is restricted to members requires a
//! member's signature.

use super::early_responses::EarlyResponses;
use super::frontend::Frontend;
use super::idle_connections::IdleConnections;
use super::profile_cache::Profiles;
use super::responses::{
    INVITATION_NEEDED, invitation_required, parse_answer, query_unsigned, rules_version, too_busy,
    unexpected_response, upgrade_required,
};
use crate::error::{Error, ErrorKind};
use crate::notice::Notice;
use crate::store::{Keyring, RoomNames};
use outvote_chat_core::devices::OwnDevices;
use outvote_chat_core::sealed::{VerifiedNames, primitives};
use outvote_chat_core::view::People;
use outvote_chat_core::{
    ChatAnswer, ChatError, ChatQuestion, Content, EntryView, GivenApproval, MAX_PAGE, MessageView,
    NEWEST_RULES, Registration,
};
use outvote_sdk::blobs::BlobId;
use outvote_sdk::client::untyped::QueryResponse;
use outvote_sdk::protocol::{Domain, Sequence, SequenceOffset, WallTime};
use outvote_sdk::unstable::directory::{ClientDir, ResponseRecord};
use outvote_sdk::unstable::route_messages::RouteConnection;
use outvote_sdk::{Client, Digest, KeyPair, PublicKey};
use outvote_util::clock::now_us;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How many times a query is sent while the replicas cannot agree on a response.
const MAX_ATTEMPTS: usize = 20;
/// The delay between those attempts.
const QUERY_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The state that a session accumulates while decrypting.
#[derive(Default)]
pub(crate) struct DecryptionContext {
    /// The lowest index of a valid entry for each digest of a room, an author and a salt. A later
    /// entry with the same three is a replay.
    pub(crate) salts: BTreeMap<Digest, u64>,
    /// The subjects of the notices that have already been reported.
    reported: BTreeSet<String>,
    /// The rooms in which the replicas have shown a false name.
    pub(crate) rooms_with_false_names: BTreeSet<String>,
}

/// A client for queries, which it signs if it has a user's key.
#[derive(Clone)]
pub struct Reader {
    pub(crate) client: Client,
    pub(crate) keys: Option<Arc<KeyPair>>,
    /// A local replica's consensus key, used if there is no user key. It can read whatever is
    /// public within the chat.
    pub(super) replica_key: Option<Arc<KeyPair>>,
    /// The keys for decrypting encrypted rooms.
    pub(crate) keyring: Option<Arc<Keyring>>,
    pub(super) decryption: Arc<Mutex<DecryptionContext>>,
    frontend: Arc<dyn Frontend>,
    /// The index of the first unread message in each room that has no read mark yet.
    pub(crate) first_unread: Arc<Mutex<BTreeMap<String, u64>>>,
    /// The IDs of this cluster and of the earlier clusters whose state it took over.
    pub(crate) clusters: Arc<[Digest]>,
    pub(super) profile_cache: Arc<tokio::sync::Mutex<Profiles>>,
    pub(crate) early: Arc<EarlyResponses>,
    pub(super) clients: Domain,
    origin: SequenceOffset,
    dir: ClientDir,
    pub(super) responses: Arc<ResponseRecord>,
    /// The connections over which the latest receipts and read marks were exchanged.
    pub(crate) route_connections: Arc<IdleConnections<RouteConnection>>,
}

impl Reader {
    pub(crate) fn new(
        client: Client,
        keys: Option<Arc<KeyPair>>,
        dir: &ClientDir,
        frontend: Arc<dyn Frontend>,
    ) -> Self {
        let cluster = client.committee().committee.cluster_id();
        let clients = Domain::clients(&cluster);
        let clusters = [cluster].into();
        Self {
            client,
            keys,
            replica_key: None,
            keyring: None,
            decryption: Arc::default(),
            frontend,
            first_unread: Arc::default(),
            clusters,
            profile_cache: Arc::default(),
            early: Arc::default(),
            clients,
            origin: dir.origin(),
            dir: dir.clone(),
            responses: Arc::new(ResponseRecord::new(dir, cluster)),
            route_connections: Arc::new(IdleConnections::new()),
        }
    }

    /// Returns a reader that uses the same connections but signs with another key.
    #[must_use]
    pub fn signed_by(&self, keys: &KeyPair) -> Self {
        let keys = Some(Arc::new(KeyPair::from_seed(*keys.seed())));
        Self::new(self.client.clone(), keys, &self.dir, Arc::clone(&self.frontend))
    }

    /// Returns the connections to the replicas.
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// Returns the user's keyring, or `None` if the reader has no user.
    pub fn keyring(&self) -> Option<&Keyring> {
        self.keyring.as_deref()
    }

    pub(crate) fn decryption(&self) -> MutexGuard<'_, DecryptionContext> {
        self.decryption.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn notify(&self, notice: &Notice) {
        self.frontend.notice(notice);
    }

    /// Reports a notice, unless this session has already reported one about the same subject.
    pub(crate) fn notify_once(&self, subject: &str, notice: &Notice) {
        if self.decryption().reported.insert(subject.into()) {
            self.notify(notice);
        }
    }

    /// Returns the names that verified rosters bind to users' keys.
    pub fn verified_names(&self) -> VerifiedNames {
        self.keyring.as_ref().map(|keyring| keyring.verified_names()).unwrap_or_default()
    }

    /// Returns everybody with a verified name, so that a look-alike of any of them gets a tag.
    pub fn known_people(&self) -> People {
        let mut people = People::default();
        self.verified_names().iter().for_each(|(person, name)| people.note(*person, name));
        people
    }

    /// Replaces the names in a response that contradict verified ones, and warns about them.
    pub(super) fn with_verified_names(&self, mut answer: ChatAnswer) -> ChatAnswer {
        if self.verified_names().correct_answer(&mut answer) {
            self.notify_once("names", &Notice::FalseNames);
        }
        answer
    }

    /// Signs a query with the timestamp `queried_at`. Returns `None` if the reader has no key.
    pub(super) fn signed(&self, query: &ChatQuestion, queried_at: WallTime) -> Option<ChatQuestion> {
        if let Some(keys) = &self.keys {
            return Some(query.signed(&**keys, &self.clients, queried_at));
        }
        let committee = &self.client.committee().committee;
        let replica_key = self.replica_key.as_ref()?;
        query.vouched(|statement| GivenApproval::by(committee, replica_key, queried_at, statement))
    }

    /// Returns a function that signs a fresh query for each request of a blob transfer.
    pub(crate) async fn blob_access(
        &self,
        id: BlobId,
    ) -> Result<impl Fn() -> Vec<u8> + Send + Sync + use<>, Error> {
        // If the local clock is behind the chat's time, its signatures would count as expired.
        let reader = self.clone();
        let behind_us = self.time().await?.0.saturating_sub(now_us());
        Ok(move || {
            let query = ChatQuestion::Blob { id };
            reader.signed(&query, WallTime(now_us().saturating_add(behind_us))).unwrap_or(query).encode()
        })
    }

    /// Converts an entry's block number to this cluster's sequence number. Returns `None` if the
    /// entry predates the snapshot from which the cluster started.
    pub const fn block(&self, number: u64) -> Option<Sequence> {
        self.origin.block(Sequence(number))
    }

    /// Returns the public key that signs the queries, if there is one.
    pub fn key(&self) -> Option<PublicKey> {
        self.keys.as_ref().map(|keys| keys.public_key())
    }

    /// Queries the devices of the user who owns the reader's key. Returns `None` if the key has no
    /// user, or if the chat's rules do not support devices yet.
    pub async fn own_devices(&self) -> Result<Option<OwnDevices>, Error> {
        if self.keys.is_none() {
            return Ok(None);
        }
        match self.query(&ChatQuestion::MyDevices {}).await {
            Ok((ChatAnswer::MyDevices { own }, _)) => Ok(Some(own)),
            Ok(_) => Err(unexpected_response()),
            Err(error) if error.is_rejection() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Returns the identity key of this device's user, by which members and authors are identified.
    pub async fn person(&self) -> Result<Option<PublicKey>, Error> {
        if let Some(person) = self.keyring.as_ref().and_then(|keyring| keyring.person()) {
            return Ok(Some(person));
        }
        let person = self.own_devices().await?.map(|own| own.person);
        if let Some((keyring, person)) = self.keyring.as_ref().zip(person) {
            keyring.record_person(&person);
        }
        Ok(person.or(self.key()))
    }

    /// Returns the local names of the user's encrypted rooms.
    pub fn room_names(&self) -> RoomNames {
        self.keyring.as_ref().map(|keyring| keyring.room_names()).unwrap_or_default()
    }

    /// Sends a query, and returns the response on which `f + 1` replicas agreed.
    pub async fn query(&self, query: &ChatQuestion) -> Result<(ChatAnswer, Sequence), Error> {
        let mut queried_at = WallTime(now_us());
        for _ in 0..MAX_ATTEMPTS {
            let Some(signed) = self.signed(query, queried_at) else {
                return query_unsigned(&self.client, query).await;
            };
            let QueryResponse { answer, sequence, .. } = match self.early.take(query).await {
                Some(response) => response,
                None => self.client.query_stale(signed.encode()).await?,
            };
            self.responses.note(sequence);
            let code = match ChatAnswer::parse(&answer) {
                Err(ChatError::Refused { code, .. }) => code,
                _ => return Ok((self.with_verified_names(parse_answer(&answer)?), sequence)),
            };
            match code.as_str() {
                "ask-again" => tokio::time::sleep(QUERY_RETRY_DELAY).await,
                // The local clock is behind, so sign with the chat's time instead.
                "question-outdated" => queried_at = self.time().await?,
                // Rules version 1 does not know signed queries, and trusts unsigned ones.
                "bad-operation" if self.has_first_rules().await? => {
                    return query_unsigned(&self.client, query).await;
                }
                "bad-operation" => return Err(upgrade_required()),
                INVITATION_NEEDED => return Err(invitation_required()),
                _ => return Ok((self.with_verified_names(parse_answer(&answer)?), sequence)),
            }
        }
        // The replicas never responded at the same block. An unsigned query needs no particular
        // block, but works only in a chat that is open to everybody.
        if self.is_invitation_only().await? {
            return Err(too_busy());
        }
        query_unsigned(&self.client, query).await
    }

    /// Like [`Reader::query`], for the queries that must be signed even in a chat that is open to
    /// everybody. Such a chat accepts any key, so a reader without a user makes one up.
    pub(crate) async fn query_signed(&self, query: &ChatQuestion) -> Result<ChatAnswer, Error> {
        let keys = self.keys.clone().unwrap_or_else(|| Arc::new(KeyPair::from_seed(primitives::random())));
        let reader = Self { keys: Some(keys), ..self.clone() };
        match reader.query(query).await {
            // The replicas were too busy for the signed query, and have rejected the unsigned one.
            Err(error)
                if error.kind() == ErrorKind::Unsupported
                    && rules_version(&self.client).await? >= NEWEST_RULES =>
            {
                Err(too_busy())
            }
            response => response.map(|(answer, _)| answer),
        }
    }

    /// Signs and encodes a query that is not sent through [`Reader::query`].
    pub(crate) async fn encode_signed(&self, query: &ChatQuestion) -> Result<Vec<u8>, Error> {
        // If the local clock is behind the chat's time, its signatures would count as expired.
        let queried_at = self.time().await?.max(WallTime(now_us()));
        Ok(self.signed(query, queried_at).as_ref().unwrap_or(query).encode())
    }

    pub(super) async fn time(&self) -> Result<WallTime, Error> {
        let query = ChatQuestion::Rules {};
        let early = self.early.take(&query).await.and_then(|response| parse_answer(&response.answer).ok());
        let answer = match early {
            Some(answer) => answer,
            None => query_unsigned(&self.client, &query).await?.0,
        };
        match answer {
            ChatAnswer::Rules { time_us, .. } => Ok(WallTime(time_us)),
            _ => Err(unexpected_response()),
        }
    }

    /// Returns true if users need an invitation to register and to read.
    pub async fn is_invitation_only(&self) -> Result<bool, Error> {
        let committee = &self.client.committee().committee;
        Ok(!committee.demo
            && Registration::of(rules_version(&self.client).await?, committee) == Registration::ByTicket)
    }

    /// Returns true if the chat has rules version 1, which is read with other queries.
    pub(crate) async fn has_first_rules(&self) -> Result<bool, Error> {
        Ok(rules_version(&self.client).await? == 1)
    }

    /// Returns the index after the room's last entry that is old.
    pub(crate) async fn first_index_after(
        &self,
        room: &str,
        is_old: impl Fn(&EntryView) -> bool,
    ) -> Result<u64, Error> {
        let mut before = None;
        loop {
            let (page, ..) = self.stored_entries(room, (before, None), MAX_PAGE).await?;
            if let Some(older) = page.iter().rfind(|entry| is_old(entry)) {
                return Ok(older.index.saturating_add(1));
            }
            match page.first() {
                Some(first) if first.index > 0 && before.is_none_or(|before| first.index < before) => {
                    before = Some(first.index)
                }
                _ => return Ok(0),
            }
        }
    }

    /// Fetches a page of entries without decrypting them, which is the form that receipts prove.
    /// Also returns the index of the room's next entry, and the block at which the replicas
    /// responded.
    pub async fn stored_entries(
        &self,
        room: &str,
        (before, after): (Option<u64>, Option<u64>),
        limit: u32,
    ) -> Result<(Vec<EntryView>, u64, Sequence), Error> {
        let query = ChatQuestion::Entries { room: room.into(), before, after, limit };
        match self.query(&query).await {
            Ok((ChatAnswer::Entries { entries, next_index }, sequence)) => {
                return Ok((entries, next_index, sequence));
            }
            Ok(_) => return Err(unexpected_response()),
            // Rules version 1 does not know this query, so fall back to `History`.
            Err(error) if error.is_rejection() && self.has_first_rules().await? => {}
            Err(error) => return Err(error),
        }
        let query = ChatQuestion::History { room: room.into(), before, after, limit, reader: self.key() };
        match query_unsigned(&self.client, &query).await? {
            (ChatAnswer::History { messages, next_index }, sequence) => {
                Ok((messages.into_iter().map(as_entry).collect(), next_index, sequence))
            }
            _ => Err(unexpected_response()),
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
