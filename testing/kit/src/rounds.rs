//! Counts a client's round trips without a clock.
//!
//! An [`Impostor`](crate::impostor::Impostor) holds back every question of its clients, until the
//! test releases all that have arrived. Questions that are held together cannot depend on each
//! other's responses, so each release is one round trip, however busy the machine is.

use outvote_types::client::FEATURES_ID;
use outvote_types::{Nonce, PublicKey, ToReplica, decode};
use std::collections::BTreeSet;
use tokio::sync::watch;

/// A message whose response a client waits for. Its copies for other replicas and its repetitions
/// are the same question.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Question {
    /// The next nonce of a session.
    Nonce(PublicKey),
    /// The report with this name, such as a status statement.
    Report(Vec<u8>),
    /// A query.
    Query(Vec<u8>),
    /// The request of a session with this nonce.
    Request(PublicKey, Nonce),
    /// A message to the application's routes.
    RouteMessage(Vec<u8>),
}

impl Question {
    /// Returns `None` for a frame that nobody waits for, such as a subscription or a heartbeat.
    fn of(frame: &[u8]) -> Option<Self> {
        Some(match decode(frame).ok()? {
            ToReplica::Session(session) => Self::Nonce(session),
            ToReplica::Inspect { id, what } if id != FEATURES_ID => Self::Report(what.into_inner()),
            ToReplica::Query { query, .. } => Self::Query(query.into_inner()),
            ToReplica::Submit(requests) => {
                requests.first().map(|first| Self::Request(first.body.session, first.body.nonce))?
            }
            ToReplica::RouteMessage(message) => Self::RouteMessage(message.into_inner()),
            _ => return None,
        })
    }
}

#[derive(Debug, Default)]
struct State {
    is_holding: bool,
    held: BTreeSet<Question>,
    released: BTreeSet<Question>,
}

/// The questions that all impostors of a cluster hold. At first, every question passes.
#[derive(Debug, Default)]
pub struct Rounds(watch::Sender<State>);

impl Rounds {
    /// Holds all questions from now on.
    pub fn hold(&self) {
        self.0.send_replace(State { is_holding: true, ..State::default() });
    }

    /// Returns the questions that have arrived since the last release.
    #[must_use]
    pub fn held(&self) -> Vec<Question> {
        self.0.borrow().held.iter().cloned().collect()
    }

    /// Ends a round: the held questions reach the replicas, and new ones are held.
    pub fn release(&self) {
        self.0.send_modify(|state| state.released.append(&mut state.held));
    }

    /// Lets all questions pass again.
    pub fn stop_holding(&self) {
        self.0.send_replace(State::default());
    }

    /// Returns a receiver that is notified of each release.
    pub(crate) fn changes(&self) -> watch::Receiver<impl Sized + use<>> {
        self.0.subscribe()
    }

    /// Returns true if a client's frame must wait, and records its question.
    pub(crate) fn holds(&self, frame: &[u8]) -> bool {
        let mut is_held = false;
        self.0.send_if_modified(|state| {
            if state.is_holding
                && let Some(question) = Question::of(frame)
                && !state.released.contains(&question)
            {
                state.held.insert(question);
                is_held = true;
            }
            false
        });
        is_held
    }
}
