//! Enumerates the situations of a replica directory. In each, an operator follows the remedies
//! until the replica votes, and every plan on the way is also interrupted after each of its steps.
//!
//! The effects of steps and remedies are modelled here. `situations` in the tests of the crate
//! `outvote` repeats the starts with real directories.

#![allow(clippy::expect_used, clippy::panic, reason = "tests")]

use outvote_directory::restore::{self, Contents, Next, Question, RollCall, Source, Target};
use outvote_directory::start::{self, Facts, History, Intent, Owner, Program, Replay, Role, State, Voting};
use outvote_directory::{Refusal, Remedy, gather};

/// The other replicas of the cluster.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Peers {
    Quorum,
    Gone,
    NeverExisted,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Command {
    Start,
    Restore { has_backup: bool, successor: bool, yes: bool },
}

const RESTORE: Command = Command::Restore { has_backup: false, successor: false, yes: false };
const SUCCEED: Command = Command::Restore { has_backup: false, successor: true, yes: false };
const SUCCEED_FROM_BACKUP: Command = Command::Restore { has_backup: true, successor: true, yes: false };

/// A replica directory, its surroundings, and the operator's next command.
#[derive(Clone, Copy, Debug, PartialEq)]
struct World {
    /// `None` if the directory is empty.
    directory: Option<Facts>,
    is_rejoining: bool,
    peers: Peers,
    backup: Option<Contents>,
    command: Command,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Start(start::Step),
    Restore(restore::Step),
}

#[derive(Debug, PartialEq)]
enum End {
    Votes,
    /// The remedy needs a backup that does not exist.
    LacksBackup,
}

impl World {
    fn own(&mut self) -> &mut Facts {
        self.directory.as_mut().expect("only a replica's directory has this step or remedy")
    }

    fn decide(&self) -> Result<Vec<Step>, Refusal> {
        let opening = || start::decide(&self.directory.expect("a replica is started"), Intent::Run);
        let Command::Restore { has_backup, successor, yes } = self.command else {
            return Ok(opening()?.into_iter().map(Step::Start).collect());
        };
        let is_alone = self.peers == Peers::NeverExisted;
        let source = self.backup.filter(|_| has_backup);
        let mut facts = restore::Facts {
            target: match self.directory {
                None => Target::Empty,
                Some(found) if found.is_switching => Target::Succeeding,
                Some(found) => Target::Replica { found, is_rejoining: self.is_rejoining },
            },
            source: source.map(|contents| Source { contents, is_alone, fits_program: true }),
            roll_call: None,
            demands_successor: successor,
            wants_successor: None,
            wants_rejoin: None,
        };
        let plan = loop {
            match restore::decide(&facts)? {
                Next::Act(plan) => break plan,
                Next::Ask(Question::RollCall) => {
                    let answer = if self.has_quorum() { RollCall::Quorum } else { RollCall::Silence };
                    assert!(facts.roll_call.replace(answer).is_none(), "asked twice: {self:?}");
                }
                Next::Ask(Question::Successor) => {
                    assert!(facts.wants_successor.replace(self.peers == Peers::Gone).is_none());
                }
                Next::Ask(Question::Rejoin) => assert!(facts.wants_rejoin.replace(yes).is_none()),
            }
        };
        if plan.contains(&restore::Step::FoundSuccessor) && facts.is_survivor() {
            // A successor reads a survivor's history as a start would.
            opening()?;
        }
        Ok(plan.into_iter().map(Step::Restore).collect())
    }

    fn has_quorum(&self) -> bool {
        let votes = self.directory.is_some_and(|own| own.voting == Voting::Allowed);
        self.peers == Peers::Quorum || self.peers == Peers::NeverExisted && votes
    }

    fn perform_start(&mut self, step: start::Step) {
        let own = self.own();
        match step {
            start::Step::RecordApplication => own.program = Program::Fits,
            start::Step::ForgetOutcomes => assert_eq!(own.role, Role::Outside, "a member's results count"),
            start::Step::SetStateAside => {
                assert_eq!((own.state, own.history), (State::Damaged, History::Available));
                own.state = State::Missing;
            }
            start::Step::OpenState => {
                assert!(matches!(own.state, State::Intact | State::Missing), "a damaged state is opened");
                assert_eq!(own.replay, Replay::Accepted, "a confirmed command gets another result");
                assert_eq!((own.program, own.history), (Program::Fits, History::Available));
                own.state = State::Intact;
            }
            start::Step::RecordCluster => {
                assert!(
                    own.owner != Owner::Other && own.state == State::Intact,
                    "the data gets a wrong label"
                );
                own.owner = Owner::Own;
            }
            start::Step::ConfirmDirectory | start::Step::OpenStateInMemory => {}
        }
    }

    fn perform_restore(&mut self, step: restore::Step) {
        match step {
            restore::Step::CopyBackup => {
                let mut copy = Facts { state: State::Missing, voting: Voting::Lost, ..Facts::default() };
                if self.peers == Peers::NeverExisted {
                    copy = Facts { role: Role::Alone, history: History::Lost, ..copy };
                }
                assert_eq!(self.directory.replace(copy), None, "a backup overwrites a replica");
            }
            restore::Step::RenewKeys => {
                assert_ne!(self.peers, Peers::NeverExisted, "nobody could approve the new keys");
                let own = self.own();
                assert_eq!(own.voting, Voting::Lost, "a key that may vote is replaced");
                *own = Facts { voting: Voting::Allowed, role: Role::Outside, ..*own };
                self.is_rejoining = true;
            }
            restore::Step::FoundSuccessor => {
                assert!(!self.has_quorum(), "a successor becomes the rival of a working cluster");
                self.own().is_switching = true;
            }
            restore::Step::ResumeSuccessor => {
                self.directory = Some(Facts { role: Role::Alone, ..Facts::default() });
                self.peers = Peers::NeverExisted;
                self.is_rejoining = false;
            }
            restore::Step::InstallCommittee | restore::Step::NoteAddress | restore::Step::Rejoin => {}
        }
    }

    fn perform(&mut self, step: Step) {
        match step {
            Step::Start(step) => self.perform_start(step),
            Step::Restore(step) => self.perform_restore(step),
        }
    }

    /// Chooses the command after a plan has been performed.
    fn go_on(&mut self) -> Option<End> {
        if self.command != Command::Start {
            self.command = if self.own().is_switching { RESTORE } else { Command::Start };
            return None;
        }
        match start::advice(self.own()) {
            Some(remedy) => self.follow(remedy),
            // `doctor` gives this advice to a replica without a quorum.
            None if self.peers == Peers::Gone => {
                self.command = SUCCEED;
                None
            }
            None => Some(End::Votes),
        }
    }

    fn follow(&mut self, remedy: Remedy) -> Option<End> {
        let has_history = self.backup.is_some_and(|contents| contents != Contents::KeysOnly);
        match (remedy, &mut self.command) {
            (Remedy::Start, command) => *command = Command::Start,
            (Remedy::Restore | Remedy::FinishSwitch, command) if self.directory.is_some() => {
                *command = RESTORE
            }
            (Remedy::Restore, Command::Restore { successor, .. }) => *successor = false,
            (Remedy::UseMatchingProgram, _) => self.own().program = Program::Fits,
            (Remedy::InstallOwnCommittee, _) => self.own().owner = Owner::Own,
            (Remedy::KeepBehaviour, _) => self.own().replay = Replay::Accepted,
            (Remedy::MoveStateAway, _) => *self.own() = Facts { state: State::Missing, ..*self.own() },
            (Remedy::LoadSnapshot, _) => {
                *self.own() = Facts { state: State::Intact, history: History::Available, ..*self.own() };
            }
            (Remedy::RestoreElsewhere, command) if has_history => {
                *command = SUCCEED_FROM_BACKUP;
                self.directory = None;
            }
            (Remedy::PassBackup, Command::Restore { has_backup, .. })
                if self.backup.is_some() && !*has_backup =>
            {
                *has_backup = true;
            }
            (Remedy::PassBackup | Remedy::RestoreElsewhere, _) => {
                let is_usable = |own: Facts| own.state == State::Intact && own.history == History::Available;
                assert!(
                    !has_history && !self.directory.is_some_and(is_usable),
                    "a history is ignored: {self:?}"
                );
                return Some(End::LacksBackup);
            }
            (Remedy::LeaveOutBackup, Command::Restore { has_backup, .. }) => *has_backup = false,
            (Remedy::StartSuccessor, Command::Restore { successor, .. }) => *successor = true,
            (Remedy::Confirm, Command::Restore { yes, .. }) => *yes = true,
            (Remedy::AskForToken, _) => {
                let new = gather::Facts {
                    stage: gather::Stage::Absent,
                    token: Some(gather::Token::New),
                    invites: false,
                };
                assert!(gather::decide(&new).is_ok() && self.peers == Peers::Quorum, "nobody has a token");
                return Some(End::Votes);
            }
            _ => panic!("{remedy:?} cannot be followed in {self:?}"),
        }
        None
    }

    /// Follows the remedies to their end. If `interrupts` is set, it also does so from each point
    /// at which a command can be killed.
    fn finish(mut self, interrupts: bool) -> End {
        let mut visited = Vec::new();
        let mut other_ends = Vec::new();
        let end = loop {
            assert!(!visited.contains(&self), "the remedies go in a circle: {visited:#?}");
            visited.push(self);
            let end = match self.decide() {
                Err(refusal) => self.follow(refusal.remedy),
                Ok(plan) => {
                    for step in plan {
                        self.perform(step);
                        other_ends.extend(interrupts.then(|| self.finish(false)));
                    }
                    self.go_on()
                }
            };
            if let Some(end) = end {
                break end;
            }
        };
        assert!(other_ends.iter().all(|other| *other == end), "an interruption matters: {visited:#?}");
        end
    }
}

/// Replaces each of `all` with one copy for each of `values`.
fn vary<T: Copy, V: Copy>(all: Vec<T>, values: &[V], set: fn(&mut T, V)) -> Vec<T> {
    let with = |mut one: T, value: &V| {
        set(&mut one, *value);
        one
    };
    all.into_iter().flat_map(|one| values.iter().map(move |value| with(one, value))).collect()
}

/// Returns every combination that an inspection can find.
fn all_facts() -> Vec<Facts> {
    let mut all = vary(vec![Facts::default()], &[false, true], |one, value| one.is_switching = value);
    all = vary(all, &[Program::Fits, Program::Unrecorded, Program::Other], |one, value| one.program = value);
    all = vary(all, &[Owner::Own, Owner::Blank, Owner::Other], |one, value| one.owner = value);
    all = vary(all, &[Role::Member, Role::Alone, Role::Outside], |one, value| one.role = value);
    all = vary(all, &[Voting::Allowed, Voting::Lost], |one, value| one.voting = value);
    let states = [State::Intact, State::Missing, State::Damaged, State::DamagedAgain];
    all = vary(all, &states, |one, value| one.state = value);
    all = vary(all, &[History::Available, History::LacksSnapshot, History::Lost], |one, value| {
        one.history = value
    });
    all = vary(all, &[Replay::Accepted, Replay::Differs], |one, value| one.replay = value);
    all.retain(|one| {
        let has_lost_all =
            one.role == Role::Alone && one.voting == Voting::Lost && one.state != State::Intact;
        (one.history != History::Lost || one.role == Role::Alone)
            && (one.history == History::Lost || !has_lost_all)
    });
    all
}

fn all_worlds() -> Vec<World> {
    let empty =
        World { directory: None, is_rejoining: false, peers: Peers::Quorum, backup: None, command: RESTORE };
    let directories: Vec<_> = all_facts().into_iter().map(Some).chain([None]).collect();
    let mut all = vary(vec![empty], &directories, |one, value| one.directory = value);
    all = vary(all, &[Peers::Quorum, Peers::Gone, Peers::NeverExisted], |one, value| one.peers = value);
    all.retain(|one| {
        one.directory.is_none_or(|own| (own.role == Role::Alone) == (one.peers == Peers::NeverExisted))
    });
    let backups = [None, Some(Contents::Whole), Some(Contents::KeysOnly), Some(Contents::HistoryOnly)];
    all = vary(all, &backups, |one, value| one.backup = value);
    let from_backup = Command::Restore { has_backup: true, successor: false, yes: true };
    let commands = [Command::Start, RESTORE, SUCCEED, SUCCEED_FROM_BACKUP, from_backup];
    all = vary(all, &commands, |one, value| one.command = value);
    all.retain(|one| one.directory.is_some() || one.command != Command::Start);
    all
}

#[test]
fn in_every_situation_the_remedies_lead_to_a_replica_that_votes_even_after_an_interruption() {
    let worlds = all_worlds();
    assert!(worlds.len() > 40_000, "{} situations", worlds.len());
    for world in worlds {
        let end = world.finish(true);
        let can_copy = world.peers == Peers::Quorum && world.directory.is_some();
        if can_copy || world.backup == Some(Contents::Whole) {
            assert_eq!(end, End::Votes, "{world:?}");
        }
    }
}

#[test]
fn a_rebuild_changes_nothing_before_it_has_a_new_state_and_accepts_any_replay() {
    for facts in all_facts() {
        let decided = start::decide(&facts, Intent::Rebuild);
        assert_eq!(decided, start::decide(&Facts { replay: Replay::Accepted, ..facts }, Intent::Rebuild));
        assert!(decided.is_err() || decided == Ok(vec![start::Step::OpenStateInMemory]), "{facts:?}");
    }
}

#[test]
fn an_interrupted_gather_continues_and_never_founds_a_cluster_over_another() {
    use gather::{Facts, Stage, Step, Token};
    fn finish(mut facts: Facts, interrupts: bool) -> Option<Stage> {
        for step in gather::decide(&facts).ok()? {
            match (step, facts.stage) {
                (Step::Create, Stage::Absent) => facts.stage = Stage::Keys,
                (Step::FoundCluster, Stage::Keys) | (Step::Join, Stage::Outside) => {
                    facts.stage = Stage::Member
                }
                (Step::AcceptToken, Stage::Absent | Stage::Keys | Stage::Outside) => {
                    facts = Facts { stage: Stage::Outside, token: Some(Token::Saved), ..facts };
                }
                (Step::SaveOptions, Stage::Keys | Stage::Outside | Stage::Member)
                | (Step::RunMember, Stage::Member) => {}
                _ => panic!("{step:?} is wrong for {facts:?}"),
            }
            assert!(
                !interrupts || finish(facts, false) == Some(Stage::Member),
                "{step:?} leads to {facts:?}"
            );
        }
        Some(facts.stage)
    }
    let mut all = vec![Facts { stage: Stage::Absent, token: None, invites: false }];
    all = vary(all, &[Stage::Absent, Stage::Keys, Stage::Outside, Stage::Member], |one, value| {
        one.stage = value
    });
    let tokens =
        [None, Some(Token::Saved), Some(Token::New), Some(Token::OtherCluster), Some(Token::ForNewKeys)];
    all = vary(all, &tokens, |one, value| one.token = value);
    all = vary(all, &[false, true], |one, value| one.invites = value);
    // A token is saved after its committee file.
    all.retain(|one| one.token != Some(Token::Saved) || matches!(one.stage, Stage::Outside | Stage::Member));
    for facts in all {
        let with_token = Facts { token: Some(Token::New), invites: false, ..facts };
        let next = match gather::decide(&facts).map_err(|refusal| refusal.remedy) {
            Ok(_) => facts,
            Err(Remedy::AskForToken) => with_token,
            Err(Remedy::UseEmptyDirectory) => Facts { stage: Stage::Absent, ..with_token },
            Err(other) => panic!("{other:?} cannot be followed in {facts:?}"),
        };
        assert_eq!(finish(next, true), Some(Stage::Member), "{facts:?}");
    }
}
