//! Measures simulation coverage: which kinds of message arrived in which receiver states, and
//! during which faults.
//!
//! A fault generator that never produces some combination tests less than it appears to. Every
//! delivered frame is therefore counted by its kind, its receiver's state and each active fault,
//! and a campaign sums the counts over its seeds. If a campaign requires coverage, it fails when a
//! pair never occurred, unless the pair is listed in [`IMPOSSIBLE`].

use crate::fault::{Fault, lie};
use crate::network::Kind;
use crate::plan::{Network, STUCK_US};
use outvote_adversary::Behaviour;
use outvote_replica::Status;
use outvote_types::ReplicaId;

/// The states of a replica that affect how it handles a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum State {
    /// It leads the current view.
    Leading = 0,
    /// It follows another replica's lead.
    Following = 1,
    /// It is in a view change.
    Changing = 2,
    /// It has restarted, and may not prepare in this view.
    SittingOut = 3,
    /// It fetches a state from peers.
    FetchingState = 4,
    /// It never votes again.
    Observing = 5,
}

impl State {
    /// All states.
    pub const ALL: [Self; 6] = [
        Self::Leading,
        Self::Following,
        Self::Changing,
        Self::SittingOut,
        Self::FetchingState,
        Self::Observing,
    ];

    /// Returns the state's name in reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Leading => "leading",
            Self::Following => "following",
            Self::Changing => "changing",
            Self::SittingOut => "sitting_out",
            Self::FetchingState => "fetching_state",
            Self::Observing => "observing",
        }
    }

    /// The state that a replica's status shows.
    #[must_use]
    pub fn of(me: ReplicaId, status: &Status, is_fetching: bool) -> Self {
        if status.observer {
            Self::Observing
        } else if is_fetching {
            Self::FetchingState
        } else if status.sitting_out {
            Self::SittingOut
        } else if !status.normal {
            Self::Changing
        } else if status.leader == me {
            Self::Leading
        } else {
            Self::Following
        }
    }
}

/// The faults that can be active. The first entry means that none is.
pub const FAULTS: [&str; 47] = [
    "calm",
    "crash",
    "restart",
    "killed_at_step",
    "partition",
    "one_way",
    "link_flap",
    "ring",
    "bridge",
    "clog",
    "blip",
    "clients_lose_leader",
    "pause",
    "clock_step",
    "timers_drift",
    "zones",
    "loss",
    "duplication",
    "straggling",
    "reordering",
    "slow_disk",
    "stuck_disk",
    "flush_fails",
    "disk_full",
    "unreadable",
    "rot",
    "state_lost",
    "lost_write",
    "misdirected_write",
    "lost_suffix",
    "old_copy",
    "honest",
    "mute",
    "equivocation",
    "forge",
    "half-batch",
    "slow",
    "censor",
    "corrupt-answers",
    "replay",
    "omit",
    "hoard",
    "scattered_writes",
    "asynchrony",
    "gives_up_blocks",
    "other_lie",
    "real_signatures",
];

/// How long an instantaneous fault counts as active, in microseconds.
const MOMENT_US: u64 = 500_000;

const CELLS: usize = Kind::ALL.len() * State::ALL.len() * FAULTS.len();

/// Counts of messages by kind, receiver's state and active fault.
#[derive(Clone, Debug, Default)]
pub struct Coverage {
    counts: Vec<u64>,
    /// The active faults, as indexes into [`FAULTS`], each with its end time.
    active: Vec<(usize, u64)>,
}

impl Coverage {
    /// Counts a delivered message.
    pub(crate) fn on_frame(&mut self, now_us: u64, kind: Kind, state: State) {
        if self.counts.is_empty() {
            self.counts = vec![0; CELLS];
        }
        if self.active.iter().any(|(_, until)| *until < now_us) {
            self.active.retain(|(_, until)| *until >= now_us);
        }
        let row = (kind as usize * State::ALL.len() + state as usize) * FAULTS.len();
        if self.active.is_empty() {
            self.counts[row] += 1;
        }
        for (fault, _) in &self.active {
            self.counts[row + fault] += 1;
        }
    }

    /// Marks a fault as active until it is ended.
    pub(crate) fn begin(&mut self, word: &str) {
        self.until(word, u64::MAX);
    }

    /// Marks an instantaneous fault as active for a short time.
    pub(crate) fn moment(&mut self, word: &str, now_us: u64) {
        self.until(word, now_us + MOMENT_US);
    }

    fn until(&mut self, word: &str, until_us: u64) {
        let place = FAULTS.iter().position(|fault| *fault == word);
        let Some(place) = place.or_else(|| FAULTS.iter().position(|fault| *fault == "other_lie")) else {
            return;
        };
        match self.active.iter_mut().find(|(fault, _)| *fault == place) {
            Some((_, until)) => *until = until_us.max(*until),
            None => self.active.push((place, until_us)),
        }
    }

    /// Marks a fault as no longer active.
    pub(crate) fn end(&mut self, word: &str) {
        self.active.retain(|(fault, _)| FAULTS[*fault] != word);
    }

    /// Ends all open-ended faults except those in `lasting`, such as lies and timer drift.
    pub(crate) fn heal(&mut self, lasting: &[&str]) {
        self.active.retain(|(fault, until)| *until < u64::MAX || lasting.contains(&FAULTS[*fault]));
    }

    /// Updates the active faults to match the network conditions.
    pub(crate) fn conditions(&mut self, conditions: &Network) {
        let features = [
            ("loss", conditions.loss > 0),
            ("duplication", conditions.duplication > 0),
            ("straggling", conditions.straggling > 0),
            ("reordering", conditions.reordering),
            ("asynchrony", conditions.delay_max_us >= 500_000),
        ];
        for (word, is_on) in features {
            if is_on { self.begin(word) } else { self.end(word) }
        }
    }

    /// Records an injected or repaired fault.
    pub(crate) fn inject_fault(
        &mut self,
        fault: &Fault,
        before: Option<Behaviour>,
        disk_us: u64,
        now_us: u64,
    ) {
        match fault {
            Fault::Mend => ["partition", "one_way", "ring", "bridge"].iter().for_each(|word| self.end(word)),
            Fault::Link(_, _, true) => self.end("link_flap"),
            Fault::Unclog(..) => self.end("clog"),
            Fault::BlipOver => self.end("blip"),
            Fault::ClientsBack => self.end("clients_lose_leader"),
            Fault::Resume(_) => self.end("pause"),
            Fault::DiskSpace(_) => self.end("disk_full"),
            Fault::Readable(_) => self.end("unreadable"),
            Fault::Disk(_, us) if *us <= disk_us => {
                ["slow_disk", "stuck_disk"].iter().for_each(|word| self.end(word))
            }
            Fault::Disk(_, us) => self.begin(if *us >= STUCK_US { "stuck_disk" } else { "slow_disk" }),
            Fault::Behave(_, behaviour) => {
                self.end(before.map_or("", lie));
                self.begin(lie(*behaviour));
            }
            Fault::Mood(conditions) => self.conditions(conditions),
            Fault::Restart(_) => {
                self.end("crash");
                self.moment("restart", now_us);
            }
            // These are recorded later, when they take effect.
            Fault::Trap(_) | Fault::FlushFails(..) | Fault::CopyDisk(_) => {}
            Fault::Clock(..)
            | Fault::Rot(..)
            | Fault::LoseState(_)
            | Fault::LoseWrite(..)
            | Fault::LoseSuffix(..)
            | Fault::OldCopy(_) => self.moment(fault.word(), now_us),
            other => self.begin(other.word()),
        }
    }

    /// Adds another run's counts.
    pub fn merge(&mut self, other: &Self) {
        if self.counts.is_empty() {
            self.counts.clone_from(&other.counts);
        } else {
            self.counts.iter_mut().zip(&other.counts).for_each(|(own, theirs)| *own += theirs);
        }
    }

    /// Returns the count of each (kind, state, fault) combination that occurred.
    pub fn triples(&self) -> impl Iterator<Item = (&'static str, &'static str, &'static str, u64)> {
        self.counts.iter().enumerate().filter(|(_, count)| **count > 0).map(|(cell, count)| {
            let row = cell / FAULTS.len();
            let fault = cell % FAULTS.len();
            let kind = row / State::ALL.len();
            let state = row % State::ALL.len();
            (Kind::ALL[kind].name(), State::ALL[state].name(), FAULTS[fault], *count)
        })
    }

    /// Summarises which pairs of kind, state and fault occurred.
    #[must_use]
    pub fn pairs(&self) -> Pairs {
        let mut seen = std::collections::BTreeSet::new();
        for (kind, state, fault, _) in self.triples() {
            seen.extend([(kind, state), (kind, fault), (state, fault)]);
        }
        let kinds = Kind::ALL.iter().map(|kind| kind.name());
        let states = State::ALL.iter().map(|state| state.name());
        let mut all: Vec<(&str, &str)> = Vec::new();
        for kind in kinds {
            all.extend(states.clone().map(|state| (kind, state)));
            all.extend(FAULTS.iter().map(|fault| (kind, *fault)));
        }
        for state in states {
            all.extend(FAULTS.iter().map(|fault| (state, *fault)));
        }
        let possible: Vec<_> = all.into_iter().filter(|pair| !is_impossible(*pair)).collect();
        let never: Vec<String> =
            possible.iter().filter(|pair| !seen.contains(*pair)).map(|(a, b)| format!("{a} x {b}")).collect();
        Pairs { seen: possible.len() - never.len(), possible: possible.len(), never }
    }
}

/// The pairwise coverage of message kinds, replica states and faults.
#[derive(Clone, Debug)]
pub struct Pairs {
    /// The number of pairs that occurred.
    pub seen: usize,
    /// The number of pairs that can occur.
    pub possible: usize,
    /// The possible pairs that never occurred.
    pub never: Vec<String>,
}

/// The pairs that need not occur, each with the reason.
pub const IMPOSSIBLE: &[(&str, &str, &str)] = &[
    // The catch-all for behaviours that have no entry of their own in `FAULTS`.
    ("*", "other_lie", "every behaviour has a name of its own at present"),
    // "calm" also means that no replica is faulty.
    (
        "EVIDENCE",
        "calm",
        "there is evidence against liars alone, and a lie is at work as long as its seed lasts",
    ),
    ("observing", "calm", "whoever stops voting for good has lost promises, so it counts among the faulty"),
];

fn is_impossible(pair: (&str, &str)) -> bool {
    IMPOSSIBLE.iter().any(|(a, b, _)| (*a == "*" || *a == pair.0) && *b == pair.1)
}
