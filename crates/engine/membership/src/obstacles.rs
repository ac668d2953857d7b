//! The reasons why a membership change waits (H3, H6), and the remedy for each.
//!
//! The functions here only look at their arguments.

use outvote_types::injected_bugs::{self, Bug};

/// The result of a member's last attempt to connect to a new machine's announced address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ContactResult {
    Untried,
    NoAnswer,
    /// A machine with a different link key answered.
    OtherKey,
    Reached,
}

/// Why a new machine cannot join yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum NewcomerObstacle {
    Connecting,
    Unreachable,
    WrongMachine,
    LostVotingState,
    NeedsSnapshot,
    DifferentState,
    TooSlow,
    CannotReachMembers,
    FewMembersReachIt,
    Unconfirmed,
    #[default]
    Copying,
    CatchingUp,
}

/// The facts that decide whether a new machine is ready.
#[derive(Clone, Copy, Debug)]
pub(crate) struct NewcomerFacts {
    pub(crate) reach: ContactResult,
    pub(crate) may_vote: bool,
    pub(crate) has_consented: bool,
    pub(crate) has_caught_up: bool,
    /// The machine's own explanation for withholding its consent.
    pub(crate) reported: NewcomerObstacle,
}

impl NewcomerFacts {
    /// H6: returns `None` if the machine could serve as a member now.
    pub(crate) fn obstacle(self) -> Option<NewcomerObstacle> {
        match self.reach {
            ContactResult::Untried => Some(NewcomerObstacle::Connecting),
            ContactResult::NoAnswer if injected_bugs::is_on(Bug::UnreachableCountsAsReady) => None,
            ContactResult::NoAnswer => Some(NewcomerObstacle::Unreachable),
            ContactResult::OtherKey => Some(NewcomerObstacle::WrongMachine),
            ContactResult::Reached if !self.may_vote => Some(NewcomerObstacle::LostVotingState),
            ContactResult::Reached if !self.has_consented => Some(self.reported),
            ContactResult::Reached if !self.has_caught_up => Some(NewcomerObstacle::CatchingUp),
            ContactResult::Reached => None,
        }
    }
}

/// How far a new machine has come with its copy of the state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum CopyProgress {
    #[default]
    Copying,
    /// The cluster began from a snapshot that this machine does not have.
    LacksFirstState,
    /// The members deleted the blocks after each state that it copied.
    Repeating,
    /// Its state digest differs from the digest of `f + 1` members.
    Different,
    /// Its state digest equals the digest of `f + 1` members.
    Verified,
    /// H29: like `Verified`, but its owner has confirmed none of the changes that wait for it.
    Unconfirmed,
}

impl CopyProgress {
    /// H3: a new machine's own explanation for withholding its consent.
    pub(crate) const fn obstacle(self, reaches_quorum: bool, has_checkpoint: bool) -> NewcomerObstacle {
        match self {
            _ if !reaches_quorum => NewcomerObstacle::CannotReachMembers,
            Self::LacksFirstState if !has_checkpoint => NewcomerObstacle::NeedsSnapshot,
            Self::LacksFirstState | Self::Copying => NewcomerObstacle::Copying,
            Self::Repeating => NewcomerObstacle::TooSlow,
            Self::Different => NewcomerObstacle::DifferentState,
            Self::Verified => NewcomerObstacle::FewMembersReachIt,
            Self::Unconfirmed => NewcomerObstacle::Unconfirmed,
        }
    }
}

/// An obstacle as it appears in reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Explanation {
    pub(crate) code: &'static str,
    pub(crate) reason: String,
    /// Empty if the obstacle goes away without help.
    pub(crate) remedy: &'static str,
}

const CORRECT_ADDRESS: &str = "Start it, and check its firewall and port forwarding. If the address is wrong, run `outvote committee \
    set-address HOST:PORT` on the new machine";

/// Part of the address of a machine that has no public address, and is found by its key.
const KEY_ADDRESS_DOMAIN: &str = ".outvote.alt:";
const CHECK_RELAY: &str = "Keep the new machine running, with `outvote gather` if it came with a join token. It has no \
    public address, so run `outvote doctor` on a member's machine to check that a relay works";

impl NewcomerObstacle {
    /// Parses a code that a new machine reported. Only the obstacles that it alone can know are
    /// accepted, and its own text is never passed on.
    pub(crate) fn from_report(code: &str) -> Self {
        let known = [
            Self::NeedsSnapshot,
            Self::DifferentState,
            Self::TooSlow,
            Self::CannotReachMembers,
            Self::FewMembersReachIt,
            Self::Unconfirmed,
        ];
        known.into_iter().find(|obstacle| obstacle.texts().0 == code).unwrap_or_default()
    }

    /// Explains the obstacle of the new machine that has this code and this address.
    pub(crate) fn explain(self, machine: &str, address: &str) -> Explanation {
        let (code, reason, remedy) = self.texts();
        let is_about_address = matches!(self, Self::Unreachable | Self::FewMembersReachIt);
        let remedy =
            if is_about_address && address.contains(KEY_ADDRESS_DOMAIN) { CHECK_RELAY } else { remedy };
        let reason = format!("the new machine {machine} {}", reason.replace("ADDRESS", address));
        Explanation { code, reason, remedy }
    }

    const fn texts(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Self::Connecting => ("connecting", "is being contacted at ADDRESS", ""),
            Self::Unreachable => ("unreachable", "does not answer at ADDRESS", CORRECT_ADDRESS),
            Self::WrongMachine => (
                "wrong-machine",
                "cannot be reached, because a different replica answers at ADDRESS",
                "If the new machine is meant to take over the address of an old replica, stop the old \
                 replica and start the new one. Otherwise run `outvote committee set-address HOST:PORT` on \
                 the new machine",
            ),
            Self::LostVotingState => (
                "lost-voting-state",
                "can never vote, because the voting state that `outvote init` wrote to its data/ directory is lost",
                "If a disk was mounted over data/, put the original files back. Otherwise withdraw this change, run \
                 `outvote gather` or `outvote init` with a new directory, and add that one",
            ),
            Self::NeedsSnapshot => (
                "needs-snapshot",
                "cannot copy the state, because the cluster began from a snapshot and has no checkpoint yet",
                "Stop the new machine, delete its data/state.redb (which is still empty), run `outvote \
                 snapshot restore FILE` there with the snapshot that the cluster began from, and start \
                 it again. Otherwise the new machine waits for the first checkpoint",
            ),
            Self::DifferentState => (
                "different-state",
                "computes a different state than the members",
                "Install the members' version of the program on the new machine, delete its \
                 data/state.redb, and start it again",
            ),
            Self::TooSlow => (
                "too-slow",
                "has to copy the state again and again, because the members delete old blocks before it \
                 has fetched them",
                "Raise `limits.retain_blocks` on the members, give the new machine a faster connection, \
                 or send the cluster fewer writes until it has joined",
            ),
            Self::CannotReachMembers => (
                "cannot-reach-members",
                "cannot connect to a quorum of the members",
                "Run `outvote doctor` on the new machine to see which members it cannot reach",
            ),
            Self::FewMembersReachIt => (
                "few-members-reach-it",
                "has the state, but fewer than a quorum of the members have reached it at ADDRESS",
                "If this lasts, check that the address and the firewall let every member connect. To correct the address, run \
                 `outvote committee set-address HOST:PORT` on the new machine",
            ),
            Self::Unconfirmed => (
                "unconfirmed",
                "waits for its owner to confirm the members and the mode that this change produces",
                "Its owner runs `outvote gather` on the new machine and compares the codes. If the owner \
                 was shown other machines or another mode, withdraw this change",
            ),
            Self::Copying => ("copying", "is copying the state", ""),
            Self::CatchingUp => ("catching-up", "is catching up with the latest blocks", ""),
        }
    }
}

/// Why a change waits although its new machines are not the cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClusterObstacle {
    /// Fewer than a quorum answer. The list has the numbers of the silent members.
    TooFewMembers(Vec<u16>),
    PreviousChange,
    Forbidden,
    /// The next committee would have no quorum. The list has the members that are not ready.
    NextMembersNotReady(Vec<u16>),
    /// Fewer than a quorum can check the final state. The list has the members that cannot.
    VotersNotReady(Vec<u16>),
    /// Nothing is missing.
    Ordering,
}

impl ClusterObstacle {
    pub(crate) fn explain(&self) -> Explanation {
        let named = |ids: &[u16]| ids.iter().map(|id| format!("replica {id}")).collect::<Vec<_>>().join(", ");
        let (code, reason, remedy) = match self {
            Self::TooFewMembers(silent) => (
                "too-few-members",
                format!("fewer than a quorum of the members answer (no answer from {})", named(silent)),
                "Start those replicas, and upgrade any that run a program from before membership changes",
            ),
            Self::VotersNotReady(unready) => (
                "too-few-members",
                format!(
                    "fewer than a quorum of the members can check the state (offline, behind or unable to vote: {})",
                    named(unready)
                ),
                "Start those replicas and let them catch up. `outvote doctor` shows the state of each",
            ),
            Self::PreviousChange => (
                "previous-change",
                "the members have not yet agreed on the state after the previous change".into(),
                "",
            ),
            Self::Forbidden => (
                "forbidden",
                "the rules do not allow this change, because the resulting committee would be invalid".into(),
                "Withdraw it",
            ),
            Self::NextMembersNotReady(unready) => (
                "next-members-not-ready",
                format!(
                    "the next committee would have no quorum (offline, behind or unable to vote: {})",
                    named(unready)
                ),
                "Start those replicas and let them catch up, or replace them first. `outvote doctor` shows the state of \
                 each. A replica that lacks the snapshot from which the cluster began needs `outvote snapshot restore FILE`",
            ),
            Self::Ordering => ("ordering", "the leader has not put the change into a block yet".into(), ""),
        };
        Explanation { code, reason, remedy }
    }
}
