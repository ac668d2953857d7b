//! A replica: its state, and how it stores and repeats messages.
//!
//! A replica does no I/O. It is given a message and the time, and it returns the messages to send.
//! It first stores each message, and then `advance` tries every rule of the protocol against all
//! the stored messages. A message that arrives early simply waits until a rule needs it.
//!
//! The rules are in `normal_case.rs` and `view_change.rs`.

mod normal_case;
mod view_change;

use crate::cluster::{Cluster, Id, View};
use crate::crypto::{Hash, Identity, Signed};
use crate::history::{History, request_id};
use crate::message::{
    Block, Certificate, Heartbeat, Message, Millis, Outgoing, Position, Proposal, RESEND_INTERVAL,
    Report, Request, Vote, to_all,
};
use crate::verify::Verified;
use std::collections::BTreeMap;

/// A replica that has fallen behind gets at most this many blocks in answer to one heartbeat.
const CATCH_UP_BLOCKS: usize = 20;

/// A replica's settings. They affect speed, but no value can make replicas disagree.
#[derive(Clone, Copy, Debug)]
pub struct Config {
    /// The largest number of requests that this replica puts in a block when it leads.
    pub batch_size: usize,
    /// How long this replica waits for a leader. It must be at least `4 * RESEND_INTERVAL`.
    pub timeout: Millis,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            batch_size: 50,
            timeout: 500,
        }
    }
}

/// A request that has not been applied yet.
struct Pending {
    request: Signed<Request>,
    arrived: Millis,
    /// The replica's `first_view` when the request arrived.
    first_view: View,
}

/// An honest replica. It decides one position at a time, which is called the current position.
pub struct Replica {
    identity: Identity,
    cluster: Cluster,
    config: Config,

    /// The committed blocks, each with its COMMIT votes.
    log: Vec<(Certificate, Block)>,
    history: History,

    // These are the stored messages. They are dropped once their position is decided.
    pending: Vec<Pending>,
    blocks: BTreeMap<Hash, Block>,
    proposals: Vec<Proposal>,
    votes: Vec<Signed<Vote>>,
    reports: Vec<Signed<Report>>,

    /// The view in which voting on the current position started.
    first_view: View,
    /// The only view in which this replica votes. At one position, it never decreases.
    view: View,
    /// The latest prepare certificate for the current position. It survives view changes.
    prepared: Option<Certificate>,
    /// The proposal, votes and report that this replica has sent in the current view.
    sent: Vec<Message>,

    now: Millis,
    /// When `first_view` last changed.
    first_view_since: Millis,
    /// When the timer of the current view started, or `None` until a quorum has reached the view.
    view_since: Option<Millis>,
    /// When the leader last sent a heartbeat, or a block was last applied.
    last_heard: Millis,
    last_resend: Millis,

    outbox: Vec<Outgoing>,
}

impl Replica {
    /// Creates a replica with an empty history. Its clock starts at zero.
    pub fn new(identity: Identity, cluster: Cluster, config: Config) -> Self {
        Self {
            identity,
            cluster,
            config,
            log: Vec::new(),
            history: History::default(),
            pending: Vec::new(),
            blocks: BTreeMap::new(),
            proposals: Vec::new(),
            votes: Vec::new(),
            reports: Vec::new(),
            first_view: 0,
            view: 0,
            prepared: None,
            sent: Vec::new(),
            now: 0,
            first_view_since: 0,
            view_since: Some(0),
            last_heard: 0,
            last_resend: 0,
            outbox: Vec::new(),
        }
    }

    /// Handles a message, and returns the messages to send.
    pub fn receive(&mut self, message: &Verified, now: Millis) -> Vec<Outgoing> {
        self.now = now;
        match message.message() {
            Message::Request(request) => self.store_request(request),
            Message::Propose(proposal, block) => self.store_proposal(&proposal.body, block),
            Message::Vote(vote) => self.store_vote(vote),
            Message::Report(report, block) => self.store_report(report, block.as_ref()),
            Message::Heartbeat(heartbeat) => self.handle_heartbeat(heartbeat),
            Message::CatchUp(certificate, block) => {
                self.store_block(certificate.vote.block, block);
                for vote in certificate.votes() {
                    self.store_vote(&vote);
                }
            }
            Message::Reply(_) => {}
        }
        self.advance();
        std::mem::take(&mut self.outbox)
    }

    /// Lets time pass, and returns the messages to send. Call this every few milliseconds.
    pub fn tick(&mut self, now: Millis) -> Vec<Outgoing> {
        self.now = now;
        if self.elapsed(self.last_resend) >= RESEND_INTERVAL {
            self.last_resend = now;
            self.resend();
        }
        self.advance();
        std::mem::take(&mut self.outbox)
    }

    /// Returns the applied requests, oldest first.
    pub fn history(&self) -> &[Signed<Request>] {
        self.history.requests()
    }

    /// Returns the committed blocks, oldest first.
    pub fn committed_blocks(&self) -> impl Iterator<Item = &Block> {
        self.log.iter().map(|(_, block)| block)
    }

    /// Returns the current leader, or `None` while this replica waits for others to join its view.
    pub fn active_leader(&self) -> Option<Id> {
        self.view_since.map(|_| self.leader())
    }

    /// Tries every rule. The timer comes before the votes, so a leader that ignores a request
    /// cannot stay in office by quickly proposing other blocks.
    fn advance(&mut self) {
        self.apply_committed_blocks();
        self.join_later_view();
        self.check_timer();
        self.propose();
        self.send_prepare();
        self.send_commit();
    }

    fn store_request(&mut self, request: &Signed<Request>) {
        let is_same = |old: &Pending| request_id(&old.request) == request_id(request);
        if self.history.contains(request) {
            // The client is still asking, so the first reply may have been lost.
            self.reply(request);
        } else if !self.pending.iter().any(is_same) {
            self.pending.push(Pending {
                request: request.clone(),
                arrived: self.now,
                first_view: self.first_view,
            });
        }
    }

    fn store_block(&mut self, hash: Hash, block: &Block) {
        if block.position >= self.position() {
            self.blocks.entry(hash).or_insert_with(|| block.clone());
        }
    }

    fn store_proposal(&mut self, proposal: &Proposal, block: &Block) {
        if proposal.position >= self.position() && !self.proposals.contains(proposal) {
            self.proposals.push(proposal.clone());
            self.store_block(proposal.block, block);
        }
    }

    /// Stores a vote at most once for each signer, so that counting votes means counting voters.
    fn store_vote(&mut self, vote: &Signed<Vote>) {
        let is_same = |old: &Signed<Vote>| old.signer == vote.signer && old.body == vote.body;
        let is_repeat = self.votes.iter().any(is_same);
        if vote.body.position >= self.position() && !is_repeat {
            self.votes.push(vote.clone());
        }
    }

    /// Stores at most one report from each signer for each position and view.
    fn store_report(&mut self, report: &Signed<Report>, block: Option<&Block>) {
        let key = |it: &Signed<Report>| (it.signer, it.body.position, it.body.view);
        let is_repeat = self.reports.iter().any(|old| key(old) == key(report));
        if report.body.position >= self.position() && !is_repeat {
            self.reports.push(report.clone());
            if let (Some(certificate), Some(block)) = (&report.body.prepared, block) {
                self.store_block(certificate.vote.block, block);
            }
        }
    }

    /// Notes that the leader is running, or sends blocks to a replica that has fallen behind.
    fn handle_heartbeat(&mut self, heartbeat: &Signed<Heartbeat>) {
        if heartbeat.signer == self.leader() && heartbeat.body == self.heartbeat() {
            self.last_heard = self.now;
        }
        let already_applied = heartbeat.body.position.saturating_sub(1) as usize;
        for (certificate, block) in self.log.iter().skip(already_applied).take(CATCH_UP_BLOCKS) {
            self.outbox.push(Outgoing {
                to: heartbeat.signer,
                message: Message::CatchUp(certificate.clone(), block.clone()),
            });
        }
    }

    /// Sends a heartbeat, and repeats every message that another replica may be waiting for.
    fn resend(&mut self) {
        let heartbeat = Message::Heartbeat(self.identity.sign(self.heartbeat()));
        self.outbox.extend(to_all(&self.cluster, &heartbeat));
        for message in &self.sent {
            self.outbox.extend(to_all(&self.cluster, message));
        }
        // Without this, a client could get an honest leader replaced by sending a request to
        // everybody except that leader. The request goes to all replicas, because a replica that
        // gave up alone is in another view than the leader who can get the request applied.
        for pending in &self.pending {
            if self.elapsed(pending.arrived) >= RESEND_INTERVAL {
                let request = Message::Request(pending.request.clone());
                self.outbox.extend(to_all(&self.cluster, &request));
            }
        }
    }

    /// Sends a message to every replica, and keeps it for resending.
    fn broadcast(&mut self, message: Message) {
        self.outbox.extend(to_all(&self.cluster, &message));
        self.sent.push(message);
    }

    /// Tells the author of an applied request where it is in the history.
    fn reply(&mut self, request: &Signed<Request>) {
        if let Some(reply) = self.history.reply_to(request) {
            self.outbox.push(Outgoing {
                to: request.signer,
                message: Message::Reply(self.identity.sign(reply.clone())),
            });
        }
    }

    fn heartbeat(&self) -> Heartbeat {
        Heartbeat {
            position: self.position(),
            view: self.view,
        }
    }

    /// Returns the position that this replica is trying to fill.
    fn position(&self) -> Position {
        self.log.len() as Position + 1
    }

    fn leader(&self) -> Id {
        self.cluster.leader(self.view)
    }

    fn elapsed(&self, since: Millis) -> Millis {
        self.now.saturating_sub(since)
    }
}
