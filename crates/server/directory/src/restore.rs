//! H33, H35: decides whether `restore` rejoins the cluster with new keys, or starts a successor.
//!
//! The decision may need the other replicas or the owner. It then returns a [`Question`], and the
//! command asks again with the answer among the facts. All questions precede the first change.

use crate::start::{self, History, Role, State, Voting};
use crate::{Reason, Refusal, Remedy};

/// What is in the directory that is being restored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// It is absent or empty, has only keys that no cluster can count on, or an interrupted command
    /// has only begun to fill it.
    Empty,
    /// It is a backup.
    Backup,
    /// It belongs to another replica than the backup.
    OtherReplica,
    /// Its successor is decided, but has not switched or has not admitted the other machines.
    Succeeding,
    /// It is the replica's directory.
    Replica {
        /// What `start` would find.
        found: start::Facts,
        /// True if it has the keys from before a restore that is not complete.
        is_rejoining: bool,
    },
}

/// The backup that the owner has passed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Source {
    /// What the backup has.
    pub contents: Contents,
    /// True if its committee has no other member.
    pub is_alone: bool,
    /// True if it belongs to this program's application.
    pub fits_program: bool,
}

/// What a backup has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Contents {
    /// It has the keys and the history.
    Whole,
    /// It is a plain copy of the settings and the keys.
    KeysOnly,
    /// Its keys are damaged.
    HistoryOnly,
}

/// The result of asking the cluster's members whether they are running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RollCall {
    /// A quorum can vote, counting this replica if it has its voting state.
    Quorum,
    /// A quorum has responded with a later committee than the known one.
    LaterQuorum,
    /// No quorum has responded, which proves nothing.
    Silence,
}

/// The inspected facts, and the answers so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    /// The directory that is being restored.
    pub target: Target,
    /// The backup, if the owner has passed one.
    pub source: Option<Source>,
    /// The answer to [`Question::RollCall`].
    pub roll_call: Option<RollCall>,
    /// True if the owner has passed `--successor`.
    pub demands_successor: bool,
    /// The answer to [`Question::Successor`].
    pub wants_successor: Option<bool>,
    /// The answer to [`Question::Rejoin`].
    pub wants_rejoin: Option<bool>,
}

/// Something that the decision has to know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question {
    /// Does the cluster have a quorum?
    RollCall,
    /// Are the other replicas gone for good?
    Successor,
    /// May the replica get new keys?
    Rejoin,
}

/// One change to the directory. Each is atomic, or can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Fill the empty directory from the backup.
    CopyBackup,
    /// Install the later committee, without which the replica could find no member.
    InstallCommittee,
    /// H33: replace both keys, and keep the old ones until the others have approved that.
    RenewKeys,
    /// Record the address, which the owner may have corrected since the keys were replaced.
    NoteAddress,
    /// Run the replica, which asks for its place.
    Rejoin,
    /// H35: meet the other machines, and start a successor.
    FoundSuccessor,
    /// H38: finish the switch to the successor, and admit the other machines.
    ResumeSuccessor,
}

/// What the command does next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// It finds out more.
    Ask(Question),
    /// It performs these steps.
    Act(Vec<Step>),
}

impl Facts {
    /// Returns true if the directory has a replica's state, from which a successor can start.
    #[must_use]
    pub fn is_survivor(&self) -> bool {
        self.own().is_some_and(|own| own.state != State::Missing)
    }

    /// Returns true if the directory has its key's voting state.
    #[must_use]
    pub fn votes(&self) -> bool {
        self.own().is_some_and(|own| own.voting == Voting::Allowed)
    }

    /// Returns true if a successor could start from the directory or from the backup.
    #[must_use]
    pub fn has_history(&self) -> bool {
        self.is_survivor() || self.source.is_some_and(|source| source.contents != Contents::KeysOnly)
    }

    const fn own(&self) -> Option<start::Facts> {
        if let Target::Replica { found, .. } = self.target { Some(found) } else { None }
    }

    const fn is_rejoining(&self) -> bool {
        matches!(self.target, Target::Replica { is_rejoining: true, .. })
    }
}

/// Returns the next question, or the plan.
///
/// # Errors
/// Refuses if the restore is unnecessary, impossible, or would overwrite something.
pub fn decide(facts: &Facts) -> Result<Next, Refusal> {
    match (facts.target, facts.source) {
        (Target::Backup, _) => return Reason::IsBackup.refuse(Remedy::UseEmptyDirectory),
        (Target::Succeeding, _) => return Ok(Next::Act(vec![Step::ResumeSuccessor])),
        (Target::OtherReplica, _) => return Reason::OtherReplica.refuse(Remedy::UseEmptyDirectory),
        (Target::Empty, None) => return Reason::NothingToRestore.refuse(Remedy::PassBackup),
        (Target::Empty, Some(source)) if !source.fits_program => {
            return Reason::OtherProgram.refuse(Remedy::UseMatchingProgram);
        }
        // Such a replica cannot start, but its remains must not be overwritten.
        (Target::Replica { found, .. }, _)
            if found.history == History::Lost && (facts.votes() || facts.is_survivor()) =>
        {
            return Reason::OnlyCopyLost.refuse(Remedy::RestoreElsewhere);
        }
        _ => {}
    }
    if facts.is_rejoining() && !facts.demands_successor {
        return rejoin(facts);
    }
    match facts.roll_call {
        None => Ok(Next::Ask(Question::RollCall)),
        Some(RollCall::Silence) if facts.demands_successor => found_successor(facts),
        Some(RollCall::Silence) if facts.has_history() => match facts.wants_successor {
            None => Ok(Next::Ask(Question::Successor)),
            Some(true) => found_successor(facts),
            Some(false) => rejoin(facts),
        },
        Some(_) if facts.demands_successor => {
            Reason::HasQuorum.refuse(if facts.votes() { Remedy::Start } else { Remedy::Restore })
        }
        Some(_) => rejoin(facts),
    }
}

fn found_successor(facts: &Facts) -> Result<Next, Refusal> {
    if !facts.has_history() {
        return Reason::NoHistory.refuse(Remedy::PassBackup);
    }
    if facts.is_survivor() && facts.source.is_some() {
        return Reason::HasOwnHistory.refuse(Remedy::LeaveOutBackup);
    }
    let copy = (facts.target == Target::Empty).then_some(Step::CopyBackup);
    Ok(Next::Act(copy.into_iter().chain([Step::FoundSuccessor]).collect()))
}

fn rejoin(facts: &Facts) -> Result<Next, Refusal> {
    let is_later = facts.roll_call == Some(RollCall::LaterQuorum);
    let copy = (facts.target == Target::Empty).then_some(Step::CopyBackup);
    let mut plan: Vec<Step> = copy.into_iter().chain(is_later.then_some(Step::InstallCommittee)).collect();
    if facts.votes() {
        if !facts.is_rejoining() {
            return Reason::HasData.refuse(Remedy::Start);
        }
        plan.extend([Step::NoteAddress, Step::Rejoin]);
        return Ok(Next::Act(plan));
    }
    let source = facts.source.filter(|_| copy.is_some());
    let is_alone =
        facts.own().map_or(source.is_some_and(|source| source.is_alone), |own| own.role == Role::Alone);
    if is_alone && !is_later {
        let remedy = if facts.has_history() { Remedy::StartSuccessor } else { Remedy::PassBackup };
        return Reason::NobodyToRejoin.refuse(remedy);
    }
    if source.is_some_and(|source| source.contents == Contents::HistoryOnly) {
        return Reason::LostKeys.refuse(Remedy::AskForToken);
    }
    match facts.wants_rejoin {
        None => Ok(Next::Ask(Question::Rejoin)),
        Some(false) => Reason::Unconfirmed.refuse(Remedy::Confirm),
        Some(true) => {
            plan.extend([Step::RenewKeys, Step::Rejoin]);
            Ok(Next::Act(plan))
        }
    }
}
