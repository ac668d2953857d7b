//! The list of Byzantine behaviours and their names.

/// How a replica behaves. `outvote traitor` selects these by name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Behaviour {
    /// Follows the protocol.
    #[default]
    Honest,
    /// Sends nothing to replicas or clients.
    Mute,
    /// Sends conflicting messages to two halves of the cluster.
    Equivocate,
    /// Sends invalid signatures, votes in other replicas' names, and wrong timestamps.
    Forge,
    /// Sends its batches to only half of the replicas, refuses fetches for them, and then goes
    /// offline for a while.
    HalfBatch,
    /// Delays each proposal until just before the view timeout.
    Slow,
    /// Never proposes one client's requests.
    Censor,
    /// Sends false data to clients and peers.
    CorruptAnswers,
    /// Resends old messages, both its own and other replicas'.
    Replay,
    /// Delays each proposal by 1 ms.
    SlowBy1Ms,
    /// Delays each proposal by 10 ms.
    SlowBy10Ms,
    /// Delays each proposal by 100 ms.
    SlowBy100Ms,
    /// Delays every other proposal by as much as the slow-leader rules allow.
    Smart,
    /// Proposes one request at a time.
    TinyBatches,
    /// Delays its votes so that they always arrive last.
    LateVotes,
    /// Floods its peers with valid but useless messages.
    Flood,
    /// Asks for a new leader at every opportunity.
    Storm,
    /// Sends messages for views far in the future.
    Jump,
    /// Repeatedly requests its peers' whole state.
    AskForState,
    /// Omits one kind of message, and switches to another kind every ten seconds.
    Omit,
    /// Withholds its votes, blocks and state, while advertising that it has them.
    Hoard,
}

impl Behaviour {
    /// All behaviours, starting with `Honest`.
    pub const ALL: [Self; 21] = [
        Self::Honest,
        Self::Mute,
        Self::Equivocate,
        Self::Forge,
        Self::HalfBatch,
        Self::Slow,
        Self::Censor,
        Self::CorruptAnswers,
        Self::Replay,
        Self::SlowBy1Ms,
        Self::SlowBy10Ms,
        Self::SlowBy100Ms,
        Self::Smart,
        Self::TinyBatches,
        Self::LateVotes,
        Self::Flood,
        Self::Storm,
        Self::Jump,
        Self::AskForState,
        Self::Omit,
        Self::Hoard,
    ];

    /// Returns the behaviour's name on the command line.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Honest => "honest",
            Self::Mute => "mute",
            Self::Equivocate => "equivocate",
            Self::Forge => "forge",
            Self::HalfBatch => "half-batch",
            Self::Slow => "slow",
            Self::Censor => "censor",
            Self::CorruptAnswers => "corrupt-answers",
            Self::Replay => "replay",
            Self::SlowBy1Ms => "slow-1ms",
            Self::SlowBy10Ms => "slow-10ms",
            Self::SlowBy100Ms => "slow-100ms",
            Self::Smart => "smart",
            Self::TinyBatches => "tiny-batches",
            Self::LateVotes => "late-votes",
            Self::Flood => "flood",
            Self::Storm => "storm",
            Self::Jump => "jump",
            Self::AskForState => "ask-for-state",
            Self::Omit => "omit",
            Self::Hoard => "hoard",
        }
    }

    /// Looks up a behaviour by its command-line name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|behaviour| behaviour.name() == name)
    }

    /// Returns a short description for users.
    #[must_use]
    pub const fn describe(self) -> &'static str {
        match self {
            Self::Honest => "follows the protocol",
            Self::Mute => "sends no messages",
            Self::Equivocate => "sends conflicting messages to two halves of the replicas",
            Self::Forge => "sends invalid signatures, forged votes and impossible timestamps",
            Self::HalfBatch => "sends its batches to only half of the replicas, then disconnects for a while",
            Self::Slow => "delays each proposal until just before the view timeout",
            Self::Censor => "never proposes one client's requests",
            Self::CorruptAnswers => "answers clients and peers with false data",
            Self::Replay => "replays old messages, both its own and those of others",
            Self::SlowBy1Ms => "adds a millisecond to each of its proposals",
            Self::SlowBy10Ms => "adds ten milliseconds to each of its proposals",
            Self::SlowBy100Ms => "adds a hundred milliseconds to each of its proposals",
            Self::Smart => "delays half of its proposals as much as the slow-leader rules allow",
            Self::TinyBatches => "proposes one request at a time",
            Self::LateVotes => "always votes last",
            Self::Flood => "floods its peers with valid but useless messages",
            Self::Storm => "votes to replace the leader at every opportunity",
            Self::Jump => "sends messages for views far in the future",
            Self::AskForState => "repeatedly requests the whole state from its peers",
            Self::Omit => "drops one kind of message, and switches to another kind every ten seconds",
            Self::Hoard => "announces votes, blocks and state, but never sends them",
        }
    }
}
