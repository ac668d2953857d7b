//! Follows the unconfirmed commands of the other members.
//!
//! A voter reads its own replica's store. Another peer asks every voter that it reaches while there
//! is no quorum. It verifies each command's signature, and takes the word of `f + 1` voters, or of
//! all if it reaches fewer, that the command is unconfirmed or has ended.

use super::CommandId;
use super::calls::{Line, Listing, SESSIONS_MAX, signed_command};
use super::delivering::Courier;
use super::members::Members;
use super::supervisor::Running;
use crate::Health;
use outvote_client::{Client, EntryId, SessionKey};
use outvote_crypto::Verifier;
use outvote_sdk::active_rules;
use outvote_types::{Digest, Epoch, Nonce, PublicKey, Quorum, ReplicaId, Request, Sequence, decode};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

/// How often the inbox looks at the connections, which costs no traffic.
const SOURCES_INTERVAL: Duration = Duration::from_millis(250);
/// B3: the shortest pause between two listings of one voter, and the longest one after a failure.
const LISTING_PAUSE: Duration = Duration::from_millis(10);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// B1: the size of the commands that one voter may list, each counted as at least `LEAST_BYTES`.
/// An honest voter's store is no larger.
const SOURCE_BYTES_MAX: usize = 32 << 20;
const LEAST_BYTES: usize = 4 << 10;
/// The commands end if the group is writable for this long, but confirms none of them.
const EXPIRY: Duration = Duration::from_secs(60);
/// How long the end of a command waits for a block that has its effects.
const BLOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// A voter's response about `sessions`. The reply has the sessions to ask about next.
struct News {
    source: ReplicaId,
    sessions: Vec<PublicKey>,
    listing: Listing,
    reply: oneshot::Sender<Vec<PublicKey>>,
}

/// The first version of a command that a voter has listed.
struct Seen {
    id: CommandId,
    command: Arc<[u8]>,
    /// The position in the order of arrival.
    order: u64,
    listed_by: BTreeSet<ReplicaId>,
    is_shown: bool,
    has_conflict: bool,
}

/// A voter that is being asked.
#[derive(Default)]
struct Source {
    nonces: BTreeMap<PublicKey, u64>,
    /// Dropping this stops the task.
    task: JoinSet<()>,
}

pub(super) struct Inbox<'a> {
    courier: &'a Courier<'a>,
    running: &'a Running,
    verifier: Verifier,
    epoch: Epoch,
    sources: BTreeMap<ReplicaId, Source>,
    seen: BTreeMap<(PublicKey, Nonce), Seen>,
    arrivals: u64,
    /// The last time at which there was no reason to expire the commands.
    patient_since: Instant,
}

impl<'a> Inbox<'a> {
    /// Never returns.
    pub(super) async fn run(courier: &'a Courier<'a>, running: &'a Running) {
        let mut inbox = Self {
            courier,
            running,
            verifier: Verifier::default(),
            epoch: Epoch::FIRST,
            sources: BTreeMap::new(),
            seen: BTreeMap::new(),
            arrivals: 0,
            patient_since: Instant::now(),
        };
        let (sender, mut news) = mpsc::channel(1);
        let mut ticks = interval(SOURCES_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                _ = ticks.tick() => {
                    inbox.choose_sources(&sender).await;
                    inbox.expire().await;
                }
                Some(news) = news.recv() => inbox.on_news(news).await,
            }
        }
    }

    async fn choose_sources(&mut self, news: &mpsc::Sender<News>) {
        let client = &self.running.client;
        let epoch = client.committee().committee.epoch();
        if std::mem::replace(&mut self.epoch, epoch) != epoch {
            self.sources.clear();
            self.seen.values_mut().for_each(|seen| seen.listed_by.clear());
        }
        let is_outsider = self.courier.state.borrow().members == Members::Hidden;
        let wanted = match self.running.node.place() {
            Some(me) => vec![me],
            None if is_outsider || (self.seen.is_empty() && self.running.reaches(Quorum::quorum).await) => {
                Vec::new()
            }
            None => self.running.reachable().await,
        };
        self.sources.retain(|voter, _| wanted.contains(voter));
        for voter in wanted {
            self.sources.entry(voter).or_insert_with(|| {
                let mut source = Source::default();
                source.task.spawn(poll(client.clone(), voter, Arc::clone(&self.courier.key), news.clone()));
                source
            });
        }
    }

    async fn on_news(&mut self, News { source, sessions, listing, reply }: News) {
        let Some(known) = self.sources.get_mut(&source) else { return };
        known.nonces = sessions.into_iter().zip(listing.nonces).collect();
        let listed = self.seen.values().filter(|seen| seen.listed_by.contains(&source));
        let mut bytes: usize = listed.map(|seen| seen.command.len().max(LEAST_BYTES)).sum();
        for request in
            listing.requests.iter().filter_map(|text| decode::<Request>(&hex::decode(text).ok()?).ok())
        {
            bytes += request.encoded_bytes().max(LEAST_BYTES);
            if bytes > SOURCE_BYTES_MAX || self.on_listed(source, &request).is_none() {
                break;
            }
        }
        let weak = self.running.client.committee().committee.quorum().map_or(1, Quorum::weak);
        let needed = weak.min(self.sources.len());
        let is_used = |(session, nonce): &&(PublicKey, Nonce)| {
            self.sources.values().filter(|source| source.nonces.get(session) > Some(&nonce.0)).count()
                >= needed
        };
        self.end(self.seen.keys().filter(is_used).copied().collect()).await;
        self.show(needed);
        let sessions: BTreeSet<_> = self.seen.keys().map(|(session, _)| *session).collect();
        drop(reply.send(sessions.into_iter().take(SESSIONS_MAX).collect()));
    }

    /// Returns `None` if the request is forged, which no honest voter lists.
    fn on_listed(&mut self, source: ReplicaId, request: &Request) -> Option<()> {
        let author = request.body.session;
        if author == self.courier.key.public_key() || self.is_outsider(&author) {
            return Some(());
        }
        let cluster = self.running.client.committee().committee.cluster_id();
        let command = signed_command(request, &self.verifier, &cluster)?;
        let digest = Digest::of_parts(&[b"outvote-command-id/1", &request.digest().0]);
        let id = CommandId(EntryId::Salt(*digest.0.first_chunk()?));
        self.arrivals += 1;
        let seen = self.seen.entry((author, request.body.nonce)).or_insert_with(|| Seen {
            id,
            command: command.into(),
            order: self.arrivals,
            listed_by: BTreeSet::new(),
            is_shown: false,
            has_conflict: false,
        });
        seen.listed_by.insert(source);
        seen.has_conflict |= seen.id != id;
        Some(())
    }

    /// A voter's own replica has checked the author, but another peer must not trust a voter.
    fn is_outsider(&self, author: &PublicKey) -> bool {
        let state = self.courier.state.borrow();
        self.running.node.place().is_none()
            && !state.voters.contains(author)
            && matches!(&state.members, Members::Known(list) if !list.admits(Some(author)))
    }

    /// Shows the commands that this many voters have listed, in the order of their arrival.
    fn show(&mut self, needed: usize) {
        let queue = self.courier.queue;
        let mut all: Vec<_> =
            self.seen.iter_mut().filter(|(_, seen)| seen.listed_by.len() >= needed).collect();
        all.sort_by_key(|(_, seen)| seen.order);
        let new: Vec<_> = all.iter().filter(|(_, seen)| !seen.is_shown).map(|(_, seen)| seen.id.0).collect();
        // If the app stores a command and then stops, the next run must still end that command.
        if !new.is_empty()
            && let Err(error) = queue.outbox.remember(&new)
        {
            return tracing::warn!(%error, "cannot show the other members' unconfirmed commands");
        }
        queue.commands.send_modify(|commands| {
            commands.has_listing = true;
            for ((author, _), seen) in all {
                if !std::mem::replace(&mut seen.is_shown, true) {
                    commands.add_foreign(seen.id, *author, Arc::clone(&seen.command));
                }
                if seen.has_conflict {
                    commands.conflicts.insert(seen.id, *author);
                }
            }
        });
    }

    /// An author who has signed nonsense, or a lying voter, must not leave a command on screen.
    async fn expire(&mut self) {
        let is_writable = self.courier.state.borrow().health == Some(Health::Writable);
        if self.seen.is_empty() || !is_writable {
            self.patient_since = Instant::now();
        } else if self.patient_since.elapsed() >= EXPIRY {
            self.end(self.seen.keys().copied().collect()).await;
        }
    }

    async fn end(&mut self, names: Vec<(PublicKey, Nonce)>) {
        let ended = names.iter().filter_map(|name| self.seen.remove(name));
        let shown: Vec<_> = ended.filter(|seen| seen.is_shown).map(|seen| seen.id).collect();
        if shown.is_empty() {
            return;
        }
        self.patient_since = Instant::now();
        let Running { node, client } = self.running;
        let block = if node.place().is_some() {
            *node.last_executed().borrow()
        } else {
            let latest = timeout(BLOCK_TIMEOUT, client.read_latest(active_rules::QUERY)).await;
            latest.ok().and_then(Result::ok).map_or(Sequence(0), |response| response.sequence)
        };
        let commands = &self.courier.queue.commands;
        commands.send_modify(|commands| shown.into_iter().for_each(|id| commands.end_foreign(id, block)));
    }
}

/// Passes on a voter's listings, until the inbox stops this task.
async fn poll(client: Client, source: ReplicaId, key: SessionKey, news: mpsc::Sender<News>) {
    let mut sessions = Vec::new();
    let mut pause = LISTING_PAUSE;
    loop {
        if let Some(mut line) = Line::open(&client, source, &key).await {
            let mut version = None;
            let mut from = 0;
            while let Some(listing) = line.list(version, from, &sessions).await {
                version = listing.version;
                from = listing.next;
                let (reply, replied) = oneshot::channel();
                drop(news.send(News { source, sessions: sessions.clone(), listing, reply }).await);
                let wanted = replied.await.unwrap_or_default();
                // This voter may already have executed the commands of a session that is new here.
                if wanted.iter().any(|session| !sessions.contains(session)) {
                    version = None;
                }
                sessions = wanted;
                sleep(LISTING_PAUSE).await;
            }
        }
        // A replica that has just started takes calls a moment later.
        pause = RETRY_PAUSE.min(2 * pause);
        sleep(pause).await;
    }
}
