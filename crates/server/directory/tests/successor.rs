//! Enumerates the situations of a machine that has a successor's token.

#![allow(clippy::panic, reason = "tests")]

use outvote_directory::successor::{Facts, Fit, History, Next, Question, Step, Token, accept, decide};
use outvote_directory::{Refusal, Remedy};

const HISTORIES: [History; 5] =
    [History::Absent, History::Own, History::Backup, History::Unusable, History::OtherCluster];
const FITS: [Fit; 5] = [Fit::Continues, Fit::KnowsKeys, Fit::OtherCluster, Fit::LacksHistory, Fit::Declined];

#[derive(Clone, Copy, Debug)]
struct World {
    token: Token,
    history: History,
    has_quorum: bool,
    agrees: bool,
    fit: Fit,
}

impl World {
    /// Runs the command, and returns its changes to the directory.
    fn gather(self) -> Result<&'static [Step], Refusal> {
        let mut facts = Facts { token: self.token, history: None, has_quorum: None, is_agreed: None };
        loop {
            let is_repeated = match decide(&facts)? {
                Next::Ask(Question::History) => facts.history.replace(self.history).is_some(),
                Next::Ask(Question::RollCall) => facts.has_quorum.replace(self.has_quorum).is_some(),
                Next::Ask(Question::Consent) => facts.is_agreed.replace(self.agrees).is_some(),
                Next::Stay => return Ok(&[]),
                Next::Meet(history) => return accept(history, self.fit),
            };
            assert!(!is_repeated, "a question is asked twice in {self:?}");
        }
    }

    /// Returns the situation after a remedy, or `None` if the machine returns to its old cluster.
    fn after(self, remedy: Remedy) -> Option<Self> {
        let fit = Fit::Continues;
        match (remedy, self.history) {
            (Remedy::Start, History::Own) | (Remedy::Restore, History::Backup) if self.has_quorum => None,
            (Remedy::UseEmptyDirectory, _) => {
                Some(Self { token: Token::New, history: History::Absent, fit, ..self })
            }
            (Remedy::AskForToken, History::OtherCluster) => Some(Self { history: History::Own, fit, ..self }),
            (Remedy::AskForToken, _) => Some(Self { fit, ..self }),
            (Remedy::Confirm, _) if self.fit == Fit::Declined => Some(Self { agrees: true, fit, ..self }),
            (Remedy::Confirm, _) => Some(Self { agrees: true, ..self }),
            _ => panic!("{remedy:?} cannot be followed in {self:?}"),
        }
    }
}

fn all_worlds() -> Vec<World> {
    let mut all = Vec::new();
    for token in [Token::Own, Token::SecondAttempt, Token::New] {
        for (has_quorum, agrees) in [(false, false), (false, true), (true, false), (true, true)] {
            for history in HISTORIES {
                all.extend(FITS.map(|fit| World { token, history, has_quorum, agrees, fit }));
            }
        }
    }
    all
}

// H35, H36, H38
#[test]
fn a_replica_is_retired_only_by_consent_and_only_for_a_successor_that_has_its_history() {
    for world in all_worlds() {
        let is_allowed = world.token != Token::Own
            && world.history == History::Own
            && world.fit == Fit::Continues
            && world.agrees
            && !world.has_quorum;
        let is_retired = world.gather().is_ok_and(|steps| steps.contains(&Step::Retire));
        assert_eq!(is_retired, is_allowed, "{world:?}");
    }
}

#[test]
fn the_remedies_lead_into_the_successor_or_back_to_a_cluster_with_a_quorum() {
    for start in all_worlds() {
        let attempts = std::iter::successors(Some(start), |world| world.after(world.gather().err()?.remedy));
        assert!(attempts.take(5).count() < 5, "the remedies go in a circle from {start:?}");
    }
}

#[test]
fn an_interrupted_join_can_be_repeated_and_retires_the_replica_once() {
    for world in all_worlds() {
        let plan = world.gather().unwrap_or_default();
        for done in 0..plan.len() {
            // A retired directory belongs to the running successor. It still has the record of
            // a first attempt's meeting, if there was one.
            let is_retired = plan[..done].contains(&Step::Retire);
            let again = match (is_retired, world.token) {
                (false, _) => world,
                (true, Token::SecondAttempt) => World { has_quorum: true, fit: Fit::KnowsKeys, ..world },
                (true, _) => World { token: Token::Own, fit: Fit::KnowsKeys, ..world },
            };
            let expected = if is_retired { &[] } else { plan };
            assert_eq!(again.gather(), Ok(expected), "after {done} steps in {world:?}");
        }
    }
}
