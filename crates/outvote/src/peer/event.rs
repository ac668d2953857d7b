//! The items of a peer's stream.

use super::{CommandId, PeerError, Proposal};
use crate::health::{Health, short_name};
use outvote_sdk::{CallError, Cursor, StateMachine};
use outvote_types::{Evidence, PublicKey};
use std::fmt::{self, Debug};

/// An item of [`Events`](super::Events), for the state machine `M` and a table with the keys `K`
/// and the values `V`.
///
/// Each of this peer's commands is first [`Unconfirmed`](Self::Unconfirmed), unless it ends before
/// the stream gets to it. It ends as `settled` in [`Data`](Self::Data), as
/// [`Rejected`](Self::Rejected) or as [`Cancelled`](Self::Cancelled), or rarely as
/// [`OutcomeUnknown`](Self::OutcomeUnknown). Another member's command always ends as `settled`,
/// also if it has had no effect. A new stream may repeat these events, so store them by
/// their IDs.
pub enum Event<M: StateMachine, K, V> {
    /// Rows have changed, or commands have settled. Store all fields in one transaction.
    Data {
        /// Each row's key and current value, which replaces any earlier one. `None` removes the
        /// row.
        rows: Vec<(K, Option<V>)>,
        /// The commands whose effects, if any, are now among the rows. Stop showing them as
        /// unconfirmed.
        settled: Vec<CommandId>,
        /// The position from which to continue after a restart.
        cursor: Cursor,
        /// If true, first delete all rows from earlier events, in the same transaction. The stream
        /// has started again from its first row, because the group has a new `QUERY_VERSION` or
        /// continues as a successor, or because the cursor was a feed's.
        replaces_all: bool,
    },
    /// A command is stored, but the group has not confirmed it yet. A stream starts with those that
    /// an earlier run has left, oldest first, unless this program cannot decode them.
    ///
    /// If the state machine [shares commands](StateMachine::SHARES_COMMANDS), this also shows the
    /// signed commands of other members while there is no quorum. Your rules have not checked them.
    Unconfirmed {
        /// Identifies the command in later events.
        id: CommandId,
        /// The key of the person who has queued the command.
        author: PublicKey,
        /// The command.
        command: M::Command,
    },
    /// Another member has signed a second command under the number of this unconfirmed one, and may
    /// have shown it to others. The group decides between them. This is no accusation, because an
    /// old copy of a directory has the same effect.
    Conflict {
        /// The ID of the version that this stream has shown.
        id: CommandId,
        /// The key that has signed both versions.
        author: PublicKey,
    },
    /// The voters' program cannot decode this unconfirmed command. It waits until they have
    /// updated, and so do the later ones, unless you [`cancel`](super::Peer::cancel) it.
    Deferred {
        /// The command's ID.
        id: CommandId,
    },
    /// The group has rejected a command, which has changed nothing. Every new stream repeats this
    /// event until you [`dismiss`](super::Peer::dismiss) it.
    Rejected {
        /// The command's ID.
        id: CommandId,
        /// The command, unless an earlier program has stored it and this one cannot decode it.
        command: Option<M::Command>,
        /// The reason. Your state machine's own error is in [`CallError::Application`].
        error: CallError<M>,
    },
    /// A command will not be sent again, but the voters cannot say whether it was executed, for
    /// example because this directory is an old copy. Ask the user to check before sending it
    /// again. Every new stream repeats this event until you [`dismiss`](super::Peer::dismiss) it.
    OutcomeUnknown {
        /// The command's ID.
        id: CommandId,
        /// The command, unless an earlier program has stored it and this one cannot decode it.
        command: Option<M::Command>,
    },
    /// A command was [cancelled](super::Peer::cancel), and will never be executed.
    Cancelled {
        /// The command's ID.
        id: CommandId,
    },
    /// Whether this peer can write and read, and who must act if it cannot. A stream reports the
    /// current value, and then each change.
    Health(Health),
    /// The people who may read and write, including the voters, in the order of their keys. `None`
    /// means that the group is open to every key. A stream reports the current value, and then each
    /// change.
    Members(Option<Vec<PublicKey>>),
    /// The faults that the group tolerates. A stream reports the current value, and then each
    /// change.
    Tolerance {
        /// The number of voters.
        voters: usize,
        /// How many voters may lie without changing the group's history.
        liars: usize,
        /// How many voters may be offline without pausing writes. A liar may count as one of them.
        sleepers: usize,
    },
    /// A voter has provably lied. A stream reports each liar once, including earlier ones.
    Liar {
        /// The liar's key.
        who: PublicKey,
        /// The messages that the liar's replica has signed, which this peer has verified.
        proof: Evidence,
    },
    /// This peer is listed as a voter, but may never vote with its keys again, because it has
    /// signed a contradiction or has lost its voting state. It still reads and writes. To get the
    /// vote back, stop it and call [`Peer::restore`](super::Peer::restore).
    VoteLost,
    /// A voter has proposed to change the voters, and this peer may
    /// [`approve`](super::Peer::approve).
    Proposal(Proposal),
    /// The stream ends with this error.
    Failed(PeerError),
}

impl<M: StateMachine, K, V> Event<M, K, V> {
    /// Returns a sentence for a banner, in which `name` stands for each person's key. Examples are
    /// "Mallory has lied" and "writes are paused until Cy can be reached".
    #[must_use]
    pub fn describe(&self, name: impl Fn(&PublicKey) -> String) -> String {
        match self {
            Self::Data { rows, .. } => format!("changed rows: {}", rows.len()),
            Self::Unconfirmed { author, .. } => format!("a change by {} is not confirmed yet", name(author)),
            Self::Conflict { author, .. } => {
                format!("there are two versions of a change by {}", name(author))
            }
            Self::Deferred { .. } => "your changes wait until the voters have updated their app".into(),
            Self::Rejected { error, .. } => format!("your change was not made, because {error}"),
            Self::OutcomeUnknown { .. } => {
                "your change may not have been made; check before you repeat it".into()
            }
            Self::Cancelled { .. } => "your change was cancelled".into(),
            Self::Health(health) => health.describe(name),
            Self::Members(None) => "anybody with an invitation can read and write".into(),
            Self::Members(Some(members)) => {
                format!("the members are {}", members.iter().map(name).collect::<Vec<_>>().join(", "))
            }
            Self::Tolerance { voters, liars, sleepers } => {
                format!("{liars} of {voters} voters may lie, and {sleepers} may be offline")
            }
            Self::Liar { who, .. } => format!("{} has lied", name(who)),
            Self::VoteLost => {
                "you have lost your vote, because your app has lied or has lost its voting state".into()
            }
            Self::Proposal(proposal) => proposal.describe(name),
            Self::Failed(error) => error.to_string(),
        }
    }

    /// Returns the commands that end with this event, and are therefore no longer unconfirmed.
    #[must_use]
    pub fn ended(&self) -> &[CommandId] {
        match self {
            Self::Data { settled, .. } => settled,
            Self::Rejected { id, .. } | Self::OutcomeUnknown { id, .. } | Self::Cancelled { id } => {
                std::slice::from_ref(id)
            }
            _ => &[],
        }
    }
}

/// Names people by the first digits of their keys.
impl<M: StateMachine, K, V> fmt::Display for Event<M, K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(short_name))
    }
}

/// Leaves out the commands, whose type need not implement `Debug`.
impl<M: StateMachine, K: Debug, V: Debug> Debug for Event<M, K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Data { rows, settled, cursor, replaces_all } => f
                .debug_struct("Data")
                .field("rows", rows)
                .field("settled", settled)
                .field("cursor", cursor)
                .field("replaces_all", replaces_all)
                .finish(),
            Self::Unconfirmed { id, author, .. } => {
                f.debug_struct("Unconfirmed").field("id", id).field("author", author).finish_non_exhaustive()
            }
            Self::Conflict { id, author } => {
                f.debug_struct("Conflict").field("id", id).field("author", author).finish()
            }
            Self::Deferred { id } => f.debug_struct("Deferred").field("id", id).finish(),
            Self::Rejected { id, error, .. } => {
                f.debug_struct("Rejected").field("id", id).field("error", error).finish_non_exhaustive()
            }
            Self::OutcomeUnknown { id, .. } => {
                f.debug_struct("OutcomeUnknown").field("id", id).finish_non_exhaustive()
            }
            Self::Cancelled { id } => f.debug_struct("Cancelled").field("id", id).finish(),
            Self::Health(health) => f.debug_tuple("Health").field(health).finish(),
            Self::Liar { who, proof } => {
                f.debug_struct("Liar").field("who", who).field("proof", proof).finish()
            }
            Self::Members(members) => f.debug_tuple("Members").field(members).finish(),
            Self::Tolerance { voters, liars, sleepers } => f
                .debug_struct("Tolerance")
                .field("voters", voters)
                .field("liars", liars)
                .field("sleepers", sleepers)
                .finish(),
            Self::VoteLost => f.write_str("VoteLost"),
            Self::Proposal(proposal) => f.debug_tuple("Proposal").field(proposal).finish(),
            Self::Failed(error) => f.debug_tuple("Failed").field(error).finish(),
        }
    }
}
