//! Decides whether a machine gives up its old cluster for a successor (H35, H36, H38).
//!
//! It decides twice: [`decide`] before the machine contacts the inviter, and [`accept`] once the
//! successor runs. The old replica is retired only after both.

use crate::{Reason, Refusal, Remedy};

/// The successor that the token is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Token {
    /// The directory already belongs to it.
    Own,
    /// It continues the same old cluster as the directory's own successor.
    SecondAttempt,
    /// The directory does not know it yet.
    New,
}

/// The old cluster's history on this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum History {
    /// The machine has neither a replica directory nor a backup.
    Absent,
    /// It is in the replica directory.
    Own,
    /// It is in a backup, and the replica directory has no cluster.
    Backup,
    /// The directory has lost its voting state, or a backup would replace its history.
    Unusable,
    /// It belongs to another cluster than the token continues.
    OtherCluster,
}

/// What is known so far. `None` stands for a [`Question`] that has not been asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// The successor that the token is for.
    pub token: Token,
    /// The old cluster's history on this machine.
    pub history: Option<History>,
    /// True if the cluster that the machine would leave still has a quorum.
    pub has_quorum: Option<bool>,
    /// True if the owner agrees to leave it.
    pub is_agreed: Option<bool>,
}

/// A fact that is slow to find, or that needs the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Open the backup, or inspect the replica directory.
    History,
    /// Ask the members of the cluster that the machine would leave.
    RollCall,
    /// Ask the owner whether the missing machines are gone for good.
    Consent,
}

/// What the command does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Add this fact, and decide again.
    Ask(Question),
    /// Keep the directory's cluster.
    Stay,
    /// Contact the inviter, and wait until the successor runs.
    Meet(History),
}

/// Returns what to do before the inviter is contacted.
///
/// # Errors
/// Refuses if the machine may not leave its cluster, or if its owner does not agree.
pub const fn decide(facts: &Facts) -> Result<Next, Refusal> {
    match (facts.token, facts.has_quorum) {
        (Token::Own, _) | (Token::SecondAttempt, Some(true)) => return Ok(Next::Stay),
        (Token::SecondAttempt, None) => return Ok(Next::Ask(Question::RollCall)),
        _ => {}
    }
    match (facts.history, facts.has_quorum, facts.is_agreed) {
        (None, ..) => Ok(Next::Ask(Question::History)),
        (Some(History::Absent), ..) => Ok(Next::Meet(History::Absent)),
        // H38: a key without its voting state may already have voted in the successor.
        (Some(History::Unusable), ..) => Reason::CannotKeepDirectory.refuse(Remedy::UseEmptyDirectory),
        (Some(History::OtherCluster), ..) => Reason::TokenOfOtherCluster.refuse(Remedy::AskForToken),
        (_, None, _) => Ok(Next::Ask(Question::RollCall)),
        (Some(History::Own), Some(true), _) => Reason::HasQuorum.refuse(Remedy::Start),
        (_, Some(true), _) => Reason::HasQuorum.refuse(Remedy::Restore),
        (_, _, None) => Ok(Next::Ask(Question::Consent)),
        (_, _, Some(false)) => Reason::Unconfirmed.refuse(Remedy::Confirm),
        (Some(history), _, Some(true)) => Ok(Next::Meet(history)),
    }
}

/// How a running successor relates to this machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fit {
    /// It has all the history that the machine would bring to it.
    Continues,
    /// The machine's keys have been in it before.
    KnowsKeys,
    /// It continues none of the machine's clusters.
    OtherCluster,
    /// It lacks or contradicts the machine's history.
    LacksHistory,
    /// It is a second attempt, and the owner declines it.
    Declined,
}

/// One change to the directory. Each is atomic, or can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Copy the backup's blobs, client files and backup setting.
    CopyFromBackup,
    /// Bind the directory to the successor, and move the old replica's data aside.
    Retire,
    /// Record the meeting, by which the token is recognised as [`Token::Own`].
    RecordMeeting,
}

/// Returns the steps that prepare the directory for a running successor.
///
/// # Errors
/// Refuses if joining would reuse a key or lose history, or if the owner declines.
pub const fn accept(history: History, fit: Fit) -> Result<&'static [Step], Refusal> {
    match (fit, history) {
        (Fit::KnowsKeys, _) | (_, History::Unusable) => {
            Reason::CannotKeepDirectory.refuse(Remedy::UseEmptyDirectory)
        }
        (Fit::OtherCluster, _) | (_, History::OtherCluster) => {
            Reason::TokenOfOtherCluster.refuse(Remedy::AskForToken)
        }
        (Fit::LacksHistory, _) => Reason::HasOwnHistory.refuse(Remedy::UseEmptyDirectory),
        (Fit::Declined, _) => Reason::Unconfirmed.refuse(Remedy::Confirm),
        (Fit::Continues, History::Absent) => Ok(&[Step::RecordMeeting]),
        (Fit::Continues, History::Own) => Ok(&[Step::Retire, Step::RecordMeeting]),
        (Fit::Continues, History::Backup) => Ok(&[Step::CopyFromBackup, Step::RecordMeeting]),
    }
}
