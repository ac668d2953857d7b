//! Test fixture: a small deterministic cluster of the protocol core alone. Messages have a fixed
//! delay, disk writes complete instantly unless a test holds them, signatures are blank, and
//! execution only returns a digest.
#![allow(dead_code, unreachable_pub, clippy::unwrap_used, clippy::expect_used)]

mod findings;
mod making;
mod scripted;
mod starts;

pub use findings::promises;
pub use making::{
    block, chain, envelope_of, first_of, prepare, propose, request, request_of, session, signed, vote,
};

use making::{committee, sign};
use outvote_crypto::Checker;
use outvote_protocol::{Draft, Input, Note, Output, Recipients, Record, Replica, Tunables, WriteId};
use outvote_types::{
    BoundedVec, Committee, Data, Digest, Epoch, Fetch, FromLedger, Instant, Message, Mode, OrderedBlock,
    Parameters, ReplicaId, Request, Sequence, SignedHeader, WallTime,
};
use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;
use std::sync::Arc;

/// How long a message travels, microseconds.
pub const HOP_US: u64 = 200;
/// How long a replica that drips takes for each range: just not too long.
const DRIP_US: u64 = 450_000;
/// Where the wall clocks start.
pub const EPOCH_US: u64 = 1_700_000_000_000_000;

/// Says whether a message from one to another is lost.
pub type Loss = Box<dyn FnMut(usize, usize, &Message) -> bool>;

/// What a replica says.
pub enum Said<'a> {
    /// To other replicas.
    Message(&'a Message),
    /// To its operator.
    Note(&'a Note),
    /// The block in this place is final.
    Final(Sequence),
}

/// Hears what replicas say: when, who, what.
pub type Ear = Box<dyn FnMut(u64, usize, Said<'_>)>;

/// One replica and everything around it.
pub struct Node {
    pub replica: Option<Replica>,
    /// What is durable.
    pub disk: Vec<Record>,
    /// What was handed over and is not durable yet.
    pub unsynced: VecDeque<(WriteId, Vec<Record>)>,
    pub holds_disk: bool,
    durable: WriteId,
    gated: Vec<(WriteId, Recipients, Draft)>,
    pub executed: (Sequence, Digest),
    pub executed_header: Option<SignedHeader>,
    /// Bytes of the executed blocks since the last checkpoint.
    bytes: u64,
    pub commits: Vec<Arc<OrderedBlock>>,
    pub archive: BTreeMap<Sequence, Arc<OrderedBlock>>,
    pub notes: Vec<Note>,
    pub others: Vec<Output>,
    /// Everything that it signed or passed on, in order.
    pub sent: Vec<Message>,
    /// Whether the executor answers.
    pub executes: bool,
    /// Whether its checkpoints become durable.
    pub saves: bool,
    /// What its executor claims instead of the honest state root.
    pub lies_about_state: bool,
    /// Whether it sends ranges one block at a time, each late.
    pub drips: bool,
    /// Whether it sends the blocks that it has in place of those that it is asked for.
    pub leaps: bool,
    /// Whether it reads blocks from its log for those who ask, as a node does.
    pub reads_log: bool,
    /// How long what it serves travels, microseconds.
    pub serves_in_us: u64,
    /// Added to the wall clock, microseconds.
    pub clock_offset: i64,
}

pub struct Cluster {
    pub committee: Committee,
    /// Where its epoch begins, unless that is genesis.
    pub base: Option<outvote_types::EpochBase>,
    pub tunables: Tunables,
    pub nodes: Vec<Node>,
    pub now: u64,
    /// The one-way network delay, in microseconds.
    pub hop_us: u64,
    queue: BTreeMap<(u64, u64), (usize, usize, Message)>,
    counter: u64,
    /// Says whether a message is lost: from, to, what.
    pub loses: Loss,
    pub hears: Ear,
}

impl Cluster {
    pub fn new(n: u8) -> Self {
        Self::with(n, 1024, Tunables::default())
    }

    pub fn with(n: u8, checkpoint_interval: u64, tunables: Tunables) -> Self {
        let committee = committee(n, checkpoint_interval);
        let genesis = committee.genesis_id();
        let nodes = (0..n).map(|_| Node {
            replica: None,
            disk: Vec::new(),
            unsynced: VecDeque::new(),
            holds_disk: false,
            durable: WriteId(0),
            gated: Vec::new(),
            executed: (Sequence(0), genesis),
            executed_header: None,
            bytes: 0,
            commits: Vec::new(),
            archive: BTreeMap::new(),
            notes: Vec::new(),
            others: Vec::new(),
            sent: Vec::new(),
            executes: true,
            saves: true,
            lies_about_state: false,
            drips: false,
            leaps: false,
            reads_log: false,
            serves_in_us: HOP_US,
            clock_offset: 0,
        });
        Self {
            committee,
            base: None,
            tunables,
            nodes: nodes.collect(),
            now: 0,
            hop_us: HOP_US,
            queue: BTreeMap::new(),
            counter: 0,
            loses: Box::new(|_, _, _| false),
            hears: Box::new(|_, _, _| ()),
        }
    }

    /// Before the start: what the members agree on.
    pub fn agree(&mut self, parameters: Parameters) {
        self.committee.parameters = parameters;
        self.reset();
    }

    /// Before the start: the members trust each other.
    pub fn trust(&mut self) {
        self.committee.mode = Mode::Federated;
        self.reset();
    }

    fn reset(&mut self) {
        let genesis = self.committee.genesis_id();
        self.nodes.iter_mut().for_each(|node| node.executed.1 = genesis);
    }

    pub fn replica(&self, i: usize) -> &Replica {
        self.nodes[i].replica.as_ref().unwrap()
    }

    pub fn input(&mut self, i: usize, input: Input) {
        let mut inbox = VecDeque::from([input]);
        while let Some(input) = inbox.pop_front() {
            let wall = (EPOCH_US + self.now).saturating_add_signed(self.nodes[i].clock_offset);
            let now = Instant(self.now);
            let Some(replica) = self.nodes[i].replica.as_mut() else { return };
            let outputs = replica.step(now, WallTime(wall), input);
            self.act_into(i, outputs, &mut inbox);
        }
    }

    fn act(&mut self, i: usize, outputs: Vec<Output>) {
        let mut inbox = VecDeque::new();
        self.act_into(i, outputs, &mut inbox);
        for input in inbox {
            self.input(i, input);
        }
    }

    fn act_into(&mut self, i: usize, outputs: Vec<Output>, inbox: &mut VecDeque<Input>) {
        for output in outputs {
            match output {
                Output::Persist { records, ticket } => {
                    self.nodes[i].unsynced.push_back((ticket, records));
                    if !self.nodes[i].holds_disk {
                        self.sync_into(i, inbox);
                    }
                }
                Output::Send { to, draft, after } => {
                    if after.is_some_and(|after| after > self.nodes[i].durable) {
                        self.nodes[i].gated.push((after.unwrap(), to, draft));
                    } else {
                        self.sign_and_send(i, to, draft, inbox);
                    }
                }
                Output::Commit(block) => self.commit(i, block, inbox),
                Output::Note(note) => {
                    (self.hears)(self.now, i, Said::Note(&note));
                    self.nodes[i].notes.push(note);
                }
                Output::Serve { to, fetch } => self.serve(i, to, &fetch),
                other => self.nodes[i].others.push(other),
            }
        }
    }

    fn commit(&mut self, i: usize, block: Arc<OrderedBlock>, inbox: &mut VecDeque<Input>) {
        let parameters = self.committee.parameters;
        let node = &mut self.nodes[i];
        let header = block.block.header.clone();
        let sequence = header.body.sequence;
        (self.hears)(self.now, i, Said::Final(sequence));
        node.archive.insert(sequence, Arc::clone(&block));
        node.commits.push(Arc::clone(&block));
        if node.executes {
            node.executed = (sequence, block.id);
            node.bytes += header.body.block_bytes();
            node.executed_header = Some(header);
            let is_checkpoint = parameters.is_checkpoint(sequence, node.bytes) || block.header().is_change();
            if is_checkpoint {
                node.bytes = 0;
            }
            let mut root = Digest::of_parts(&[b"state", &sequence.0.to_le_bytes()]);
            if node.lies_about_state {
                root = Digest::of(b"another state");
            }
            let state_root = is_checkpoint.then_some(root);
            inbox.push_back(Input::Ledger(FromLedger::Executed { epoch: Epoch(0), sequence, state_root }));
            if node.saves {
                inbox.extend(
                    state_root.map(|state_root| {
                        Input::Ledger(FromLedger::CheckpointTaken { sequence, state_root })
                    }),
                );
            }
        }
    }

    fn serve(&mut self, i: usize, to: ReplicaId, fetch: &Fetch) {
        let Node { archive, disk, drips, leaps, reads_log, serves_in_us, .. } = &self.nodes[i];
        let (most, travels) = if *drips { (1, DRIP_US) } else { (64, *serves_in_us) };
        let oldest = archive.keys().next().copied().unwrap_or_default();
        let data = match fetch {
            Fetch::Range { first, last, .. } => {
                let first = if *leaps { oldest.max(*first) } else { *first };
                let held = (first.0..=last.0).map_while(|at| archive.get(&Sequence(at)));
                let blocks: Vec<_> = held.take(most).cloned().collect();
                let end = blocks.iter().rposition(|block| block.certificate.is_some());
                // As a node does where no message has room for all up to the next certificate.
                let is_full = end.is_none() && blocks.len() == 64;
                let mut later = archive.range(first..).map(|(_, block)| block).filter(|_| is_full);
                let alone = later.find(|block| block.certificate.is_some());
                let alone = alone.map(|block| vec![Arc::clone(block)]);
                end.map(|end| blocks[..=end].to_vec()).or(alone).map(|blocks| Data::Range {
                    certificate: blocks.last().unwrap().certificate.clone().unwrap(),
                    blocks: BoundedVec::truncated(
                        blocks.iter().map(|block| (*block.block).clone()).collect(),
                    ),
                })
            }
            Fetch::Block { id, .. } => {
                let logged = disk.iter().filter(|_| *reads_log).filter_map(|record| match record {
                    Record::Block(block) => Some(&**block),
                    _ => None,
                });
                let mut blocks = archive.values().map(|block| &*block.block).chain(logged);
                let found = blocks.find(|block| block.header.body.id() == *id);
                found.map(|block| Data::Block(Box::new(block.clone())))
            }
            _ => None,
        };
        let data = data.unwrap_or(Data::Gone { oldest });
        self.post_for(travels, i, to.index(), Message::Data(data));
    }

    /// The disk catches up.
    pub fn sync(&mut self, i: usize) {
        let mut inbox = VecDeque::new();
        self.sync_into(i, &mut inbox);
        for input in inbox {
            self.input(i, input);
        }
    }

    fn sync_into(&mut self, i: usize, inbox: &mut VecDeque<Input>) {
        let node = &mut self.nodes[i];
        while let Some((ticket, records)) = node.unsynced.pop_front() {
            node.disk.extend(records);
            node.durable = ticket;
            inbox.push_back(Input::Durable(ticket));
        }
        let durable = node.durable;
        let (free, held): (Vec<_>, Vec<_>) =
            node.gated.drain(..).partition(|(after, _, _)| *after <= durable);
        node.gated = held;
        for (_, to, draft) in free {
            self.sign_and_send(i, to, draft, inbox);
        }
    }

    fn sign_and_send(&mut self, i: usize, to: Recipients, draft: Draft, inbox: &mut VecDeque<Input>) {
        let (message, is_ours) = sign(draft);
        (self.hears)(self.now, i, Said::Message(&message));
        self.nodes[i].sent.push(message.clone());
        if is_ours {
            inbox.push_back(Input::Message {
                from: ReplicaId(i as u16),
                message: Checker::own(message.clone()),
            });
        }
        match to {
            Recipients::Others => {
                for peer in (0..self.nodes.len()).filter(|peer| *peer != i) {
                    self.post(i, peer, message.clone());
                }
            }
            Recipients::One(peer) => self.post(i, peer.index(), message),
            Recipients::Myself => {}
        }
    }

    pub fn post(&mut self, from: usize, to: usize, message: Message) {
        self.post_for(self.hop_us, from, to, message);
    }

    fn post_for(&mut self, travels: u64, from: usize, to: usize, message: Message) {
        if (self.loses)(from, to, &message) {
            return;
        }
        self.counter += 1;
        self.queue.insert((self.now + travels, self.counter), (from, to, message));
    }

    /// Hands a message over at once, as if it came on this link.
    pub fn give(&mut self, from: usize, to: usize, message: Message) {
        self.input(to, Input::Message { from: ReplicaId(from as u16), message: Checker::own(message) });
    }

    pub fn request(&mut self, at: usize, request: Request) {
        self.requests(at, vec![request]);
    }

    /// Sends replica `at` one request of client 9 for each nonce, and runs for `ms` after each.
    pub fn request_every_ms(&mut self, ms: u64, at: usize, nonces: RangeInclusive<u64>) {
        for nonce in nonces {
            self.request(at, request(9, nonce, b"x"));
            self.run_ms(ms);
        }
    }

    /// Like [`Cluster::request_every_ms`], but advances time with [`Cluster::run_us`].
    pub fn request_every_us(&mut self, us: u64, at: usize, nonces: RangeInclusive<u64>) {
        for nonce in nonces {
            self.request(at, request(9, nonce, b"x"));
            self.run_us(us);
        }
    }

    /// Requests that come together.
    pub fn requests(&mut self, at: usize, requests: Vec<Request>) {
        self.input(at, Input::Requests(requests.into_iter().map(Checker::own_request).collect()));
    }

    /// Lets time pass.
    pub fn run_us(&mut self, us: u64) {
        let end = self.now + us;
        loop {
            let message = self.queue.keys().next().map(|(at, _)| *at);
            let wakes = self.nodes.iter().filter_map(|node| node.replica.as_ref()?.wake_at());
            let wake = wakes.map(|at| at.0).min();
            let Some(next) = message.into_iter().chain(wake).min().filter(|next| *next <= end) else {
                break;
            };
            self.now = self.now.max(next);
            while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= self.now) {
                let (from, to, message) = entry.remove();
                if self.nodes[to].replica.is_some() {
                    self.give(from, to, message);
                }
            }
            for i in 0..self.nodes.len() {
                let due = self.nodes[i].replica.as_ref().and_then(Replica::wake_at);
                if due.is_some_and(|due| due.0 <= self.now) {
                    self.input(i, Input::Tick);
                }
            }
        }
        self.now = end;
    }

    pub fn run_ms(&mut self, ms: u64) {
        self.run_us(ms * 1000);
        self.assert_one_chain();
    }
}
