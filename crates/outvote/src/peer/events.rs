//! The one stream that carries a peer's data and everything else that its user must know.

use super::reading::Reader;
use super::supervisor::State;
use super::{Peer, PeerError, Proposal};
use crate::health::{Health, short_name};
use outvote_sdk::table::Changes;
use outvote_sdk::{Cursor, StateMachine};
use outvote_types::{Evidence, PublicKey};
use std::collections::BTreeSet;
use std::convert::identity;
use std::fmt;
use tokio::sync::{mpsc, watch};

/// An item of [`Events`], for a table with the keys `K` and the values `V`.
#[derive(Debug)]
pub enum Event<K, V> {
    /// Rows have changed. Store them and the cursor in one transaction.
    Data {
        /// Each row's key and current value, which replaces any earlier one. `None` removes the
        /// row.
        rows: Vec<(K, Option<V>)>,
        /// The position from which to continue after a restart.
        cursor: Cursor,
        /// If true, first delete all rows from earlier events, in the same transaction. The stream
        /// has started again from its first row, because the group has a new `QUERY_VERSION` or
        /// continues as a successor, or because the cursor was a feed's.
        replaces_all: bool,
    },
    /// Whether this peer can write and read, and who must act if it cannot. A stream reports the
    /// current value, and then each change.
    Health(Health),
    /// A voter has provably lied. A stream reports each liar once, including earlier ones.
    Liar {
        /// The liar's key.
        who: PublicKey,
        /// The messages that the liar's replica has signed, which this peer has verified.
        proof: Evidence,
    },
    /// This peer is listed as a voter, but may never vote with its keys again, because it has
    /// signed a contradiction or has lost its voting state. It still reads and writes. To get the
    /// vote back, stop it and call [`Peer::restore`].
    VoteLost,
    /// A voter has proposed to change the voters, and this peer may [`approve`](Peer::approve).
    Proposal(Proposal),
    /// The stream ends with this error.
    Failed(PeerError),
}

impl<K, V> Event<K, V> {
    /// Returns a sentence for a banner, in which `name` stands for each person's key. Examples are
    /// "Mallory has lied" and "writes are paused until Cy can be reached".
    #[must_use]
    pub fn describe(&self, name: impl Fn(&PublicKey) -> String) -> String {
        match self {
            Self::Data { rows, .. } => format!("changed rows: {}", rows.len()),
            Self::Health(health) => health.describe(name),
            Self::Liar { who, .. } => format!("{} has lied", name(who)),
            Self::VoteLost => {
                "you have lost your vote, because your app has lied or has lost its voting state".into()
            }
            Self::Proposal(proposal) => proposal.describe(name),
            Self::Failed(error) => error.to_string(),
        }
    }
}

/// Names people by the first digits of their keys.
impl<K, V> fmt::Display for Event<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe(short_name))
    }
}

/// The stream from [`Peer::events`]. It ends when the peer stops, and after [`Event::Failed`].
#[must_use = "a stream does nothing unless you call `next`"]
pub struct Events<K, V>(mpsc::Receiver<Event<K, V>>);

impl<K, V> Events<K, V> {
    /// Waits for the next event. This method is cancel safe: cancelling it loses no event.
    pub async fn next(&mut self) -> Option<Event<K, V>> {
        self.0.recv().await
    }

    /// Like `next`, for a thread that may block, such as one that writes to SQLite.
    ///
    /// # Panics
    /// Panics in an asynchronous task.
    pub fn blocking_next(&mut self) -> Option<Event<K, V>> {
        self.0.blocking_recv()
    }
}

impl<K, V> fmt::Debug for Events<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Events").finish_non_exhaustive()
    }
}

impl<M: StateMachine<Query: Send, Response: Send, Error: Send>> Peer<M> {
    /// Streams every change of a [tracked](crate::Table::tracked) table since `from`, together with
    /// the group's health, its liars and its proposals. Use [`Cursor::START`] for an empty
    /// database.
    ///
    /// The rows come from the state machine's own query, which returns
    /// [`Table::changes`](crate::Table::changes) and decides what each caller may see. Enough
    /// voters confirm each page that one of them is honest. The stream has no gaps, however long
    /// this peer was away. A row that has changed several times in the meantime arrives only once.
    /// If the group's history is no longer the one that led to `from`, the stream starts again
    /// by itself, with an [`Event::Data`] that replaces all rows.
    pub fn events<K: Send + 'static, V: Send + 'static>(&self, from: Cursor) -> Events<K, V>
    where
        M: StateMachine<Query = Cursor, Response = Changes<K, V>>,
    {
        self.events_of(from, identity, Some)
    }

    /// Like [`events`](Self::events), for a state machine with several queries. `query` asks for
    /// the changes since a cursor, and `changes` finds them in the response. Keep one cursor per
    /// query.
    pub fn events_of<K: Send + 'static, V: Send + 'static>(
        &self,
        from: Cursor,
        query: impl Fn(Cursor) -> M::Query + Send + Sync + 'static,
        changes: impl Fn(M::Response) -> Option<Changes<K, V>> + Send + Sync + 'static,
    ) -> Events<K, V> {
        let (events, receiver) = mpsc::channel(1);
        let (obstacle, obstacles) = watch::channel(None);
        let state = self.inner.state.clone();
        let reader = Reader::<M, K, V> {
            query: Box::new(query),
            changes: Box::new(changes),
            events: events.clone(),
            obstacle,
        };
        self.inner.runtime.spawn(async move {
            let error = tokio::select! {
                () = events.closed() => return,
                error = reader.run(from, state.clone()) => error,
                error = report(state, obstacles, &events) => error,
            };
            if !matches!(error, PeerError::Stopped) {
                drop(events.send(Event::Failed(error)).await);
            }
        });
        Events(receiver)
    }
}

/// Sends the events other than data, until the peer ends. `obstacle` says why reading fails.
async fn report<K, V>(
    mut state: watch::Receiver<State>,
    mut obstacle: watch::Receiver<Option<Health>>,
    events: &mpsc::Sender<Event<K, V>>,
) -> PeerError {
    let mut reported = Reported::default();
    loop {
        let reading = obstacle.borrow_and_update().clone();
        let news = reported.news(&state.borrow_and_update(), reading);
        let news = match news {
            Ok(news) => news,
            Err(error) => return error,
        };
        for event in news {
            drop(events.send(event).await);
        }
        let changed = tokio::select! {
            changed = state.changed() => changed,
            changed = obstacle.changed() => changed,
        };
        if changed.is_err() {
            return PeerError::Stopped;
        }
    }
}

/// The parts of the state that one stream has delivered.
#[derive(Default)]
struct Reported {
    health: Option<Health>,
    liars: BTreeSet<PublicKey>,
    has_lost_vote: bool,
    proposals: Vec<Proposal>,
}

impl Reported {
    fn news<K, V>(&mut self, state: &State, reading: Option<Health>) -> Result<Vec<Event<K, V>>, PeerError> {
        if state.end.is_some() {
            state.running()?;
        }
        let mut news = Vec::new();
        // The group's obstacle explains a missing response better than the reader can.
        let writing = state.is_sending_stalled.then_some(Health::NoResponse);
        let health = match (&state.health, reading.or(writing)) {
            (Some(Health::Writable), Some(obstacle)) | (_, Some(obstacle @ Health::NeedsUpdate { .. })) => {
                Some(obstacle)
            }
            (health, _) => health.clone(),
        };
        if health.is_some() && health != self.health {
            news.extend(health.clone().map(Event::Health));
            self.health = health;
        }
        for (who, proof) in state.liars.iter().filter(|(who, _)| self.liars.insert(**who)) {
            news.push(Event::Liar { who: *who, proof: proof.clone() });
        }
        if !std::mem::replace(&mut self.has_lost_vote, state.has_lost_vote) && state.has_lost_vote {
            news.push(Event::VoteLost);
        }
        let earlier = std::mem::replace(&mut self.proposals, state.proposals.clone());
        news.extend(
            state.proposals.iter().filter(|one| !earlier.contains(one)).cloned().map(Event::Proposal),
        );
        Ok(news)
    }
}
