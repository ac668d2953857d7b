//! The simulated network between replicas, with rules that let a scenario drop, hold and release
//! messages.

use crate::digest_tables::place_of;
use crate::plan::Network;
use crate::random::Random;
use outvote_replica::SharedFrame;
use outvote_types::{Digest, Quorum, ReplicaId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

/// Kinds of messages, by the first byte of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum Kind {
    /// PROPOSE.
    Propose = 0,
    /// PREPARE.
    Prepare = 1,
    /// COMMIT.
    Commit = 2,
    /// A certificate.
    Certificate = 3,
    /// SUSPECT.
    Suspect = 4,
    /// A suspicion certificate.
    Timeout = 5,
    /// VIEWCHANGE.
    ViewChange = 6,
    /// NEWVIEW.
    NewView = 7,
    /// HEARTBEAT.
    Heartbeat = 8,
    /// STATUS.
    Status = 9,
    /// CHECKPOINT.
    Checkpoint = 10,
    /// A stable checkpoint's certificate.
    Stable = 11,
    /// EVIDENCE.
    Evidence = 12,
    /// Relayed requests.
    Relay = 13,
    /// FETCH.
    Fetch = 14,
    /// DATA.
    Data = 15,
    /// REMINDER.
    Reminder = 16,
}

/// The one-way delays in microseconds between five regions: two coasts, two other continents and an
/// island.
pub const ZONES_US: [[u64; 5]; 5] = [
    [500, 35_000, 45_000, 70_000, 110_000],
    [35_000, 500, 75_000, 55_000, 90_000],
    [45_000, 75_000, 500, 95_000, 140_000],
    [70_000, 55_000, 95_000, 500, 60_000],
    [110_000, 90_000, 140_000, 60_000, 500],
];

impl Kind {
    /// All kinds.
    pub const ALL: [Self; 17] = [
        Self::Propose,
        Self::Prepare,
        Self::Commit,
        Self::Certificate,
        Self::Suspect,
        Self::Timeout,
        Self::ViewChange,
        Self::NewView,
        Self::Heartbeat,
        Self::Status,
        Self::Checkpoint,
        Self::Stable,
        Self::Evidence,
        Self::Relay,
        Self::Fetch,
        Self::Data,
        Self::Reminder,
    ];

    /// Its name in the protocol.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Propose => "PROPOSE",
            Self::Prepare => "PREPARE",
            Self::Commit => "COMMIT",
            Self::Certificate => "CERTIFICATE",
            Self::Suspect => "SUSPECT",
            Self::Timeout => "TIMEOUT",
            Self::ViewChange => "VIEWCHANGE",
            Self::NewView => "NEWVIEW",
            Self::Heartbeat => "HEARTBEAT",
            Self::Status => "STATUS",
            Self::Checkpoint => "CHECKPOINT",
            Self::Stable => "STABLE",
            Self::Evidence => "EVIDENCE",
            Self::Relay => "RELAY",
            Self::Fetch => "FETCH",
            Self::Data => "DATA",
            Self::Reminder => "REMINDER",
        }
    }

    /// The kind of a frame.
    #[must_use]
    pub fn of(frame: &[u8]) -> Option<Self> {
        Self::ALL.get(usize::from(*frame.first()?)).copied()
    }
}

/// What happens to the messages that match a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RuleEffect {
    /// They are lost.
    Drop,
    /// They wait until the rule is lifted.
    Hold,
    /// The first copy of each is lost, later ones pass.
    DropFirst,
}

/// A rule that drops or holds matching messages.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// Matches only this sender, if set.
    pub from: Option<ReplicaId>,
    /// Matches only this receiver, if set.
    pub to: Option<ReplicaId>,
    /// Matches only this message kind, if set.
    pub kind: Option<Kind>,
    /// What happens to matching messages.
    pub verdict: RuleEffect,
}

impl Rule {
    fn fits(&self, from: ReplicaId, to: ReplicaId, frame: &[u8]) -> bool {
        self.from.is_none_or(|id| id == from)
            && self.to.is_none_or(|id| id == to)
            && self.kind.is_none_or(|kind| Kind::of(frame) == Some(kind))
    }
}

/// The network's state.
pub struct Links {
    /// The current network conditions.
    pub conditions: Network,
    cuts: BTreeSet<(ReplicaId, ReplicaId)>,
    /// The last arrival time for each sender and receiver, used to keep a link in order.
    last: Vec<Vec<u64>>,
    /// The rules of a scenario.
    pub rules: Vec<Rule>,
    /// The messages that [`RuleEffect::DropFirst`] has already dropped once.
    seen: BTreeSet<(ReplicaId, ReplicaId, Digest)>,
    /// The number of messages lost to random loss or partitions.
    pub lost: u64,
    /// The number of duplicated messages.
    pub doubled: u64,
    /// If true, all messages between replicas are dropped.
    pub is_silent: bool,
    /// Replicas that no client reaches, and that reach no client.
    pub without_clients: BTreeSet<ReplicaId>,
    /// The region of each replica. If empty, there are no geographic delays.
    pub zones: Vec<usize>,
    /// The region of each session. A session without an entry is close to all replicas.
    pub session_zones: Vec<usize>,
    /// The messages held back on clogged links.
    clogs: BTreeMap<(ReplicaId, ReplicaId), VecDeque<Arc<SharedFrame>>>,
    clog_max: usize,
}

/// The fate of one message.
pub enum Delivery {
    /// It arrives at these times; none if it is lost.
    Arrives([Option<u64>; 2]),
    /// It waits for a rule to be lifted.
    Held,
}

impl Links {
    /// Creates links with the given network conditions.
    #[must_use]
    pub const fn new(conditions: Network, zones: Vec<usize>, clog_max: usize) -> Self {
        Self {
            conditions,
            is_silent: false,
            without_clients: BTreeSet::new(),
            zones,
            session_zones: Vec::new(),
            clogs: BTreeMap::new(),
            clog_max,
            cuts: BTreeSet::new(),
            last: Vec::new(),
            rules: Vec::new(),
            seen: BTreeSet::new(),
            lost: 0,
            doubled: 0,
        }
    }

    /// How long a message takes between a session and a replica, if both are in zones.
    pub(crate) fn session_delay_us(&self, client: usize, peer: ReplicaId) -> Option<u64> {
        Some(ZONES_US[*self.session_zones.get(client)?][*self.zones.get(peer.index())?])
    }

    /// Drops all messages from `from` to `to`.
    pub fn cut(&mut self, from: ReplicaId, to: ReplicaId) {
        self.cuts.insert((from, to));
    }

    /// Returns true if messages from `from` to `to` are dropped.
    pub(crate) fn is_cut(&self, from: ReplicaId, to: ReplicaId) -> bool {
        self.is_silent || self.cuts.contains(&(from, to))
    }

    /// Restores the link from `from` to `to`.
    pub fn uncut(&mut self, from: ReplicaId, to: ReplicaId) {
        self.cuts.remove(&(from, to));
    }

    /// Separates the replicas in `side` from all others.
    pub fn split(&mut self, quorum: Quorum, side: &[ReplicaId]) {
        for a in quorum.members().filter(|id| side.contains(id)) {
            for b in quorum.members().filter(|id| !side.contains(id)) {
                self.cuts.insert((a, b));
                self.cuts.insert((b, a));
            }
        }
    }

    /// Connects each replica only to its two neighbours.
    pub fn ring(&mut self, quorum: Quorum) {
        let n = quorum.n();
        for a in quorum.members() {
            for b in quorum.members().filter(|b| *b != a) {
                let apart = (a.index() + n - b.index()) % n;
                if apart != 1 && apart != n - 1 {
                    self.cuts.insert((a, b));
                }
            }
        }
    }

    /// Splits the other replicas into two halves, both of which stay connected to `bridge`.
    pub fn bridge(&mut self, quorum: Quorum, bridge: ReplicaId) {
        let others: Vec<ReplicaId> = quorum.members().filter(|id| *id != bridge).collect();
        let (side, rest) = others.split_at(others.len() / 2);
        for a in side {
            for b in rest {
                self.cuts.insert((*a, *b));
                self.cuts.insert((*b, *a));
            }
        }
    }

    /// Holds back the messages from `from` to `to`.
    pub fn hold_link(&mut self, from: ReplicaId, to: ReplicaId) {
        self.clogs.entry((from, to)).or_default();
    }

    /// Stops holding back a link, and returns its held messages.
    pub fn release_link(&mut self, from: ReplicaId, to: ReplicaId) -> VecDeque<Arc<SharedFrame>> {
        self.clogs.remove(&(from, to)).unwrap_or_default()
    }

    /// Returns the links that are holding back messages.
    #[must_use]
    pub fn held_links(&self) -> Vec<(ReplicaId, ReplicaId)> {
        self.clogs.keys().copied().collect()
    }

    /// Repairs all cut links.
    pub fn heal_links(&mut self) {
        self.cuts.clear();
    }

    /// Decides whether and when a message arrives.
    pub fn delivery_of(
        &mut self,
        random: &mut Random,
        now_us: u64,
        from: ReplicaId,
        to: ReplicaId,
        frame: &Arc<SharedFrame>,
    ) -> Delivery {
        if let Some(rule) = self.rules.iter().find(|rule| rule.fits(from, to, frame)) {
            match rule.verdict {
                RuleEffect::Drop => return Delivery::Arrives([None, None]),
                RuleEffect::Hold => return Delivery::Held,
                RuleEffect::DropFirst if self.seen.insert((from, to, Digest::of(frame))) => {
                    return Delivery::Arrives([None, None]);
                }
                RuleEffect::DropFirst => {}
            }
        }
        if self.is_cut(from, to) || random.chance(self.conditions.loss) {
            self.lost += 1;
            return Delivery::Arrives([None, None]);
        }
        if !self.clogs.is_empty()
            && let Some(queue) = self.clogs.get_mut(&(from, to))
        {
            queue.push_back(Arc::clone(frame));
            if queue.len() > self.clog_max {
                queue.pop_front();
                self.lost += 1;
            }
            return Delivery::Arrives([None, None]);
        }
        let first = self.arrival(random, now_us, from, to);
        let second =
            random.chance(self.conditions.duplication).then(|| self.arrival(random, now_us, from, to));
        self.doubled += u64::from(second.is_some());
        Delivery::Arrives([Some(first), second])
    }

    fn arrival(&mut self, random: &mut Random, now_us: u64, from: ReplicaId, to: ReplicaId) -> u64 {
        let mut delay = random.between(self.conditions.delay_min_us, self.conditions.delay_max_us);
        if let Some(a) = self.zones.get(from.index())
            && let Some(b) = self.zones.get(to.index())
        {
            delay += ZONES_US[*a][*b];
        }
        if random.chance(self.conditions.straggling) {
            delay *= random.between(2, 10);
        }
        let mut at = now_us + delay;
        if !self.conditions.reordering {
            let last = place_of(place_of(&mut self.last, from), to);
            at = at.max(*last);
            *last = at;
        }
        at
    }
}
