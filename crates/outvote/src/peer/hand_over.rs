//! Gives a peer's commands to the voters that are online, while they cannot be confirmed at once.

use super::calls::Line;
use super::delivering::{CONNECTIONS_INTERVAL, Courier, ask_for_rules};
use super::sending::pause_after;
use super::supervisor::Running;
use futures_util::future::join_all;
use outvote_client::Progress;
use outvote_types::limits::NONCE_WINDOW;
use outvote_types::{Digest, Quorum, ReplicaId, Request};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// Commands are handed over once none has ended for this long, because a sleeping laptop's
/// connections can look open.
const STALL_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause before the voters are asked again whether they have executed or stored a command.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// How long commands wait for those of others, while a quorum is online and confirms none of them.
const TURN_TIMEOUT: Duration = Duration::from_secs(30);
/// How long one search for the outcomes of carried commands may take.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// A voter that takes this peer's commands.
struct Recipient {
    line: Line,
    /// This peer's next nonce, according to that voter.
    next: u64,
    stored: BTreeSet<Digest>,
}

impl Courier<'_> {
    /// Waits until this peer may submit its commands itself. The voters submit those that it has
    /// handed over in the order of the conversation, which it must not overtake.
    pub(super) async fn wait_for_turn(&self, running: &Running) {
        let mut since = Instant::now();
        let mut ended = 0;
        while !self.is_own_turn(running).await {
            let earlier = std::mem::replace(&mut ended, self.queue.commands.borrow().foreign_endings);
            if earlier != ended || !running.reaches(Quorum::quorum).await {
                since = Instant::now();
            } else if since.elapsed() >= TURN_TIMEOUT {
                return;
            }
            sleep(CONNECTIONS_INTERVAL).await;
        }
    }

    async fn is_own_turn(&self, running: &Running) -> bool {
        running.reaches(Quorum::quorum).await && {
            let commands = self.queue.commands.borrow();
            commands.foreign == 0 && (commands.has_listing || running.node.place().is_none())
        }
    }

    /// Never returns.
    pub(super) async fn hand_over(&self, running: &Running) {
        let next_nonce = watch::Sender::new(0);
        tokio::join!(
            self.keep_handing_over(running, &next_nonce),
            self.look_up_carried(running, &next_nonce)
        );
    }

    async fn keep_handing_over(&self, running: &Running, next_nonce: &watch::Sender<u64>) {
        let mut commands = self.queue.commands.subscribe();
        let mut recipients = BTreeMap::new();
        let mut has_own_rules = false;
        loop {
            if commands.borrow().queued == 0 {
                recipients.clear();
            }
            drop(commands.wait_for(|commands| commands.queued > 0 && commands.deferred.is_none()).await);
            let ended = commands.borrow().own_endings;
            if self.is_own_turn(running).await {
                let has_moved = commands.wait_for(|now| now.own_endings != ended || now.deferred.is_some());
                if timeout(STALL_TIMEOUT, has_moved).await.is_ok() {
                    continue;
                }
            }
            let revision = commands.borrow().latest_revision;
            recipients = self.ask_recipients(running, recipients).await;
            if !recipients.is_empty() {
                // As in a round, only one command at a time goes to voters with other rules.
                let can_ask = !has_own_rules && running.reaches(Quorum::weak).await;
                if can_ask {
                    has_own_rules = self.is_own(ask_for_rules(&running.client).await.as_ref());
                }
                let limit = if can_ask && !has_own_rules { 1 } else { NONCE_WINDOW as usize };
                let next = reported_nonce(running, &recipients);
                next_nonce.send_replace(next);
                self.give(running, next, limit, &mut recipients).await;
            }
            let pause = if recipients.is_empty() { 5 * CONNECTIONS_INTERVAL } else { RETRY_PAUSE };
            let _ = timeout(pause, commands.wait_for(|now| now.latest_revision != revision)).await.is_ok();
        }
    }

    /// Returns the voters that respond. A voter uses only its own replica, which passes commands
    /// on, and only if another voter is online. Until then, its commands can still be cancelled.
    async fn ask_recipients(
        &self,
        running: &Running,
        mut earlier: BTreeMap<ReplicaId, Recipient>,
    ) -> BTreeMap<ReplicaId, Recipient> {
        let reachable = running.reachable().await;
        let voters = match running.node.place() {
            Some(me) => Vec::from_iter((reachable.len() > 1).then_some(me)),
            None => reachable,
        };
        let ask = async |voter, earlier: Option<Recipient>| {
            let (mut line, stored) = match earlier {
                Some(Recipient { line, stored, .. }) => (line, stored),
                None => (Line::open(&running.client, voter, &self.key).await?, BTreeSet::new()),
            };
            let next = *line.list(None, u64::MAX, &[self.key.public_key()]).await?.nonces.first()?;
            Some((voter, Recipient { line, next, stored }))
        };
        let asking: Vec<_> = voters.into_iter().map(|voter| ask(voter, earlier.remove(&voter))).collect();
        join_all(asking).await.into_iter().flatten().collect()
    }

    async fn give(
        &self,
        running: &Running,
        next: u64,
        limit: usize,
        recipients: &mut BTreeMap<ReplicaId, Recipient>,
    ) {
        if self.queue.commands.borrow().deferred.is_some() {
            return;
        }
        let cluster = running.client.committee().committee.cluster_id();
        let (ids, requests): (Vec<_>, Vec<_>) = match self.queue.outbox.sign_tracked(&cluster, next, limit) {
            Ok(signed) => signed.into_iter().unzip(),
            Err(error) => return pause_after(&error).await,
        };
        self.queue.on_progress(Progress::Sending(ids));
        let giving = std::mem::take(recipients).into_iter().map(async |(voter, mut recipient)| {
            recipient.take(&requests).await?;
            Some((voter, recipient))
        });
        *recipients = join_all(giving).await.into_iter().flatten().collect();
    }

    /// Ends the commands that voters have submitted for this peer, which needs no quorum.
    async fn look_up_carried(&self, running: &Running, next_nonce: &watch::Sender<u64>) {
        let mut reports = next_nonce.subscribe();
        while reports.changed().await.is_ok() {
            let next = *reports.borrow_and_update();
            // The session of the peer's own client opens only once it has reached a quorum.
            let connect = || running.node.client_builder().connect_lazy();
            let report = |progress| self.queue.on_progress(progress);
            let lookup =
                self.queue.outbox.look_up_used(connect, next, self.rules.malformed.as_deref(), report);
            if let Ok(Err(error)) = timeout(LOOKUP_TIMEOUT, lookup).await {
                pause_after(&error).await;
            }
        }
    }
}

impl Recipient {
    /// Gives the voter the requests that it lacks, in order. Returns `None` if the line fails.
    async fn take(&mut self, requests: &[Request]) -> Option<()> {
        let digests: Vec<_> = requests.iter().map(Request::digest).collect();
        self.stored.retain(|digest| digests.contains(digest));
        for (request, digest) in requests.iter().zip(digests) {
            if request.body.nonce.0 >= self.next && !self.stored.contains(&digest) {
                if !self.line.store(request).await? {
                    break;
                }
                self.stored.insert(digest);
            }
        }
        Some(())
    }
}

/// Returns a next nonce that an honest voter has reached, or 0 if too few have responded.
fn reported_nonce(running: &Running, recipients: &BTreeMap<ReplicaId, Recipient>) -> u64 {
    let liars = match running.node.place() {
        Some(me) if recipients.keys().eq([&me]) => 0,
        _ => running.client.committee().committee.quorum().map_or(usize::MAX, Quorum::f),
    };
    let mut nonces: Vec<_> = recipients.values().map(|recipient| recipient.next).collect();
    nonces.sort_unstable();
    nonces.into_iter().nth_back(liars).unwrap_or(0)
}
