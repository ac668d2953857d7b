//! A Twins scenario: which replicas have a twin and, for each round, the leader, the network
//! partition and any further message losses.
//!
//! The text form is short enough for a command line:
//!
//! ```text
//! REPLICAS:TWINS:ROUND-ROUND-...[:oSEED][:f]
//! ```
//!
//! A round is written as the leader, a dot, and one digit per instance giving its partition. The
//! replicas come in order, followed by the twins' second instances. Suffixes add losses: `c` drops
//! all COMMITs; `pM` drops PREPAREs except for the instances in bit mask M; `dFT` drops messages
//! from instance F to instance T; `lM` keeps the instances in bit mask M from learning that the
//! previous view ended. `=` in place of the leader keeps the current view. `oSEED` reorders and
//! delays messages. `f` fences the twins, so that they stop voting when they detect each other.

use outvote_types::ReplicaId;
use std::fmt;
use std::str::FromStr;

/// The side of the network partition that each instance is on.
pub type Partition = Vec<u8>;

/// Who leads a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RoundLeader {
    /// The next view that this replica leads.
    By(ReplicaId),
    /// The current view continues.
    Stays,
}

/// One round.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Round {
    /// Who leads.
    pub lead: RoundLeader,
    /// The network partition.
    pub split: Partition,
    /// Whether no COMMIT arrives, so that locks rise and nothing is final.
    pub no_commits: bool,
    /// A bit mask of the only instances that receive PREPAREs, or `None` for all.
    pub prepares_to: Option<u32>,
    /// Further links that drop all messages, as (sender, receiver).
    pub deaf: Vec<(u8, u8)>,
    /// A bit mask of the instances that do not learn that the previous view has ended.
    pub lagging: u32,
}

impl Round {
    /// A round in which nothing gets lost within a set.
    #[must_use]
    pub const fn new(leader: ReplicaId, split: Partition) -> Self {
        let lead = RoundLeader::By(leader);
        Self { lead, split, no_commits: false, prepares_to: None, deaf: Vec::new(), lagging: 0 }
    }
}

/// The twins and the rounds of one test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scenario {
    /// The number of replicas.
    pub replicas: usize,
    /// The replicas with two instances.
    pub twins: Vec<ReplicaId>,
    /// The rounds.
    pub rounds: Vec<Round>,
    /// The seed for reordering and delaying messages. With `None`, they arrive in order or never.
    pub order: Option<u64>,
    /// Whether twins stop voting when they notice each other (D18), as after an operator's mistake.
    pub fenced: bool,
}

impl Scenario {
    /// Returns the number of instances.
    #[must_use]
    pub const fn instances(&self) -> usize {
        self.replicas + self.twins.len()
    }
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.lead {
            RoundLeader::By(leader) => write!(f, "{leader}.")?,
            RoundLeader::Stays => write!(f, "=.")?,
        }
        self.split.iter().try_for_each(|set| write!(f, "{set}"))?;
        if self.no_commits {
            write!(f, "c")?;
        }
        if let Some(recipients) = self.prepares_to {
            write!(f, "p{recipients}")?;
        }
        self.deaf.iter().try_for_each(|(from, to)| write!(f, "d{from}{to}"))?;
        if self.lagging > 0 {
            write!(f, "l{}", self.lagging)?;
        }
        Ok(())
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.replicas)?;
        self.twins.iter().try_for_each(|twin| write!(f, "{twin}"))?;
        for (place, round) in self.rounds.iter().enumerate() {
            write!(f, "{}{round}", if place == 0 { ':' } else { '-' })?;
        }
        if let Some(order) = self.order {
            write!(f, ":o{order}")?;
        }
        if self.fenced { write!(f, ":f") } else { Ok(()) }
    }
}

fn digit(letter: char) -> Option<u8> {
    letter.to_digit(10).and_then(|digit| u8::try_from(digit).ok())
}

fn read_round(text: &str, instances: usize, replicas: usize) -> Option<Round> {
    let (lead, rest) = text.split_once('.')?;
    let lead = match lead {
        "=" => RoundLeader::Stays,
        name => {
            RoundLeader::By(ReplicaId(name.parse().ok().filter(|leader| usize::from(*leader) < replicas)?))
        }
    };
    let end = rest.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(rest.len());
    let (sets, mut losses) = rest.split_at(end);
    let split: Partition = sets.chars().filter_map(digit).collect();
    let mut round = Round { lead, ..Round::new(ReplicaId(0), split) };
    while let Some(letter) = losses.chars().next() {
        let body = &losses[letter.len_utf8()..];
        let end = body.find(|letter: char| !letter.is_ascii_digit()).unwrap_or(body.len());
        let (number, rest) = body.split_at(end);
        match letter {
            'c' if number.is_empty() => round.no_commits = true,
            'p' => round.prepares_to = Some(number.parse().ok()?),
            'l' => round.lagging = number.parse().ok()?,
            'd' => {
                let instances: Vec<u8> = number.chars().filter_map(digit).collect();
                let [from, to] = instances.as_slice() else { return None };
                round.deaf.push((*from, *to));
            }
            _ => return None,
        }
        losses = rest;
    }
    let is_whole = round.split.len() == instances;
    let is_inside = round.deaf.iter().all(|(a, b)| usize::from(*a.max(b)) < instances);
    (is_whole && is_inside).then_some(round)
}

impl FromStr for Scenario {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = |what: &str| format!("{what} in the scenario {text:?}");
        let mut parts = text.split(':');
        let replicas = parts.next().and_then(|part| part.parse().ok()).filter(|n| (4..=10).contains(n));
        let replicas: usize = replicas.ok_or_else(|| wrong("no number of replicas from 4 to 10"))?;
        let names = parts.next().unwrap_or_default();
        let twins: Vec<ReplicaId> =
            names.chars().filter_map(digit).map(|name| ReplicaId(u16::from(name))).collect();
        let is_known = twins.iter().all(|twin| twin.index() < replicas);
        if twins.len() != names.len() || !is_known || !twins.is_sorted_by(|a, b| a < b) {
            return Err(wrong("no rising names of twins"));
        }
        let instances = replicas + twins.len();
        let rounds = parts.next().unwrap_or_default().split('-');
        let rounds: Option<Vec<Round>> = rounds.map(|round| read_round(round, instances, replicas)).collect();
        let rounds = rounds.ok_or_else(|| wrong("a round that cannot be read"))?;
        let mut scenario = Self { replicas, twins, rounds, order: None, fenced: false };
        for part in parts {
            match part.split_at_checked(1) {
                Some(("f", "")) => scenario.fenced = true,
                Some(("o", seed)) => scenario.order = Some(seed.parse().map_err(|_| wrong("no seed"))?),
                _ => return Err(wrong("an unknown part")),
            }
        }
        Ok(scenario)
    }
}
