//! Decides how a replica's data is opened, for `start`, `check-upgrade`, `rebuild`, `doctor`, and
//! the commands that read a stopped replica.

use crate::{Reason, Refusal, Remedy};

/// What an inspection has found. The default describes a healthy member. An inspection that finds a
/// reason to refuse may stop there, and leave the later facts at their defaults.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// H38: true if the directory is bound to a successor, but has not switched yet.
    pub is_switching: bool,
    /// How the program relates to the data.
    pub program: Program,
    /// The cluster that the data belongs to.
    pub owner: Owner,
    /// The replica's place in its committee.
    pub role: Role,
    /// The condition of the state database.
    pub state: State,
    /// Whether the state, or else an empty one, can be brought up to date.
    pub history: History,
    /// Whether the key may vote.
    pub voting: Voting,
    /// E28: how the program handles the blocks whose outcomes an earlier release has stored.
    pub replay: Replay,
}

/// How the program relates to the data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Program {
    /// It can continue from the data.
    #[default]
    Fits,
    /// It fits, and has a name that the directory has not recorded yet.
    Unrecorded,
    /// It is another application, or lacks the stored types, rules or initial state.
    Other,
}

/// The cluster that the data belongs to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Owner {
    /// It is the cluster of the committee file.
    #[default]
    Own,
    /// The replica has done nothing yet, so a start with a wrong committee file has not ruined it.
    Blank,
    /// It is another cluster.
    Other,
}

/// A replica's place in its committee.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Role {
    /// It is one of several members.
    #[default]
    Member,
    /// It is the only member, so no peer has a copy of its data.
    Alone,
    /// It is not a member yet, or no longer.
    Outside,
}

/// The condition of the state database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum State {
    /// It can be opened.
    #[default]
    Intact,
    /// It does not exist.
    Missing,
    /// It is damaged.
    Damaged,
    /// It is damaged, and an earlier damaged database has been set aside.
    DamagedAgain,
}

/// Whether a state can be brought up to date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum History {
    /// The log or the peers have everything that follows the state.
    #[default]
    Available,
    /// C19: the blocks follow a snapshot that the replica lacks, and must not or cannot download.
    LacksSnapshot,
    /// The log does not lead from the state to the last block, and there is no peer.
    Lost,
}

/// Whether a key may vote.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Voting {
    /// The log has its voting state.
    #[default]
    Allowed,
    /// D17: the voting state is lost.
    Lost,
}

/// E28: how a program handles the blocks whose outcomes an earlier release has stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Replay {
    /// No difference is known.
    #[default]
    Accepted,
    /// A command gets another result or other writes.
    Differs,
}

/// The reason for opening a replica's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intent {
    /// The replica runs, or is read offline. A check asks the same, but ignores the plan.
    Run,
    /// The state is computed again from the blocks, whose results may change.
    Rebuild,
}

/// One change to the directory. Each is atomic, or can be repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Record the application's name.
    RecordApplication,
    /// H3: delete the stored outcomes, because a machine that copies the state has confirmed none.
    ForgetOutcomes,
    /// Rename the damaged database. It holds no voting state (D12), and can be replaced (E11, C6).
    SetStateAside,
    /// Open or create the database. This returns to its savepoint, and so discards the saved state.
    OpenState,
    /// Open the database so that all changes stay in memory.
    OpenStateInMemory,
    /// Record the cluster's ID. This follows `OpenState`, so that a directory is never labelled
    /// with a cluster whose state it does not hold.
    RecordCluster,
    /// Remove the marker of an unfinished directory, whose creator may have been killed just
    /// before.
    ConfirmDirectory,
}

/// Returns the steps that open the data.
///
/// # Errors
/// Refuses if that would lose or change confirmed history.
pub fn decide(facts: &Facts, intent: Intent) -> Result<Vec<Step>, Refusal> {
    check_identity(facts)?;
    if intent == Intent::Run && facts.replay == Replay::Differs {
        return Reason::ChangedResult.refuse(Remedy::KeepBehaviour);
    }
    check_data(facts, intent)?;
    if intent == Intent::Rebuild {
        return Ok(vec![Step::OpenStateInMemory]);
    }
    let mut plan = Vec::new();
    if facts.program == Program::Unrecorded {
        plan.push(Step::RecordApplication);
    }
    if facts.state != State::Intact && facts.role == Role::Outside {
        plan.push(Step::ForgetOutcomes);
    }
    if facts.state == State::Damaged {
        plan.push(Step::SetStateAside);
    }
    plan.extend([Step::OpenState, Step::RecordCluster, Step::ConfirmDirectory]);
    Ok(plan)
}

/// Returns what the operator must do although the replica starts, so that it also votes.
#[must_use]
pub fn advice(facts: &Facts) -> Option<Remedy> {
    (facts.voting == Voting::Lost && facts.role != Role::Outside).then_some(Remedy::Restore)
}

fn check_identity(facts: &Facts) -> Result<(), Refusal> {
    if facts.is_switching {
        // H38: a half-retired directory could have a new voting state beside the old committee.
        return Reason::UnfinishedSwitch.refuse(Remedy::FinishSwitch);
    }
    if facts.program == Program::Other {
        return Reason::OtherProgram.refuse(Remedy::UseMatchingProgram);
    }
    if facts.owner == Owner::Other {
        return Reason::OtherCluster.refuse(Remedy::InstallOwnCommittee);
    }
    Ok(())
}

const fn check_data(facts: &Facts, intent: Intent) -> Result<(), Refusal> {
    match (facts.history, facts.state, intent) {
        (History::Lost, ..) => Reason::OnlyCopyLost.refuse(Remedy::RestoreElsewhere),
        (History::LacksSnapshot, ..) => Reason::LacksSnapshot.refuse(Remedy::LoadSnapshot),
        // Repeated damage needs an operator's attention.
        (_, State::DamagedAgain, _) | (_, State::Damaged, Intent::Rebuild) => {
            Reason::DamagedState.refuse(Remedy::MoveStateAway)
        }
        _ => Ok(()),
    }
}
