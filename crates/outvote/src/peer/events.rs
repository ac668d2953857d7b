//! The one stream that carries a peer's data and everything else that its user must know.

use super::commands::{Command, SharedCommands, StreamId};
use super::members::Members;
use super::queued::error_of;
use super::reading::Reader;
use super::supervisor::State;
use super::{CommandId, Event, Peer, PeerError, Proposal};
use crate::Health;
use outvote_client::Ending;
use outvote_sdk::codec::Codec;
use outvote_sdk::member_list::MemberList;
use outvote_sdk::table::Changes;
use outvote_sdk::{Cursor, StateMachine};
use outvote_types::{PublicKey, Quorum};
use std::collections::BTreeSet;
use std::convert::identity;
use std::fmt;
use tokio::sync::{mpsc, watch};

/// The stream from [`Peer::events`]. It ends when the peer stops, and after [`Event::Failed`].
///
/// Asking for the next event confirms that you have stored the previous one. Until then, the peer
/// keeps the commands that the event ends, and a stream after a crash reports them again.
#[must_use = "a stream does nothing unless you call `next`"]
pub struct Events<M: StateMachine, K, V> {
    receiver: mpsc::Receiver<Event<M, K, V>>,
    commands: SharedCommands,
    stream: StreamId,
    /// The commands that the previous event has ended.
    ended: Vec<CommandId>,
    /// The latest revision of the commands when the previous event was received.
    revision: u64,
}

impl<M: StateMachine, K, V> Events<M, K, V> {
    /// Waits for the next event. This method is cancel safe: cancelling it loses no event.
    pub async fn next(&mut self) -> Option<Event<M, K, V>> {
        self.confirm_previous();
        let event = self.receiver.recv().await?;
        self.on_received(&event);
        Some(event)
    }

    /// Like `next`, for a thread that may block, such as one that writes to SQLite.
    ///
    /// # Panics
    /// Panics in an asynchronous task.
    pub fn blocking_next(&mut self) -> Option<Event<M, K, V>> {
        self.confirm_previous();
        let event = self.receiver.blocking_recv()?;
        self.on_received(&event);
        Some(event)
    }

    fn on_received(&mut self, event: &Event<M, K, V>) {
        self.revision = self.commands.borrow().latest_revision;
        self.ended = event.ended().to_vec();
    }

    fn confirm_previous(&mut self) {
        if !self.ended.is_empty() {
            let ended = std::mem::take(&mut self.ended);
            self.commands.send_modify(|all| {
                for id in ended {
                    all.on_read(id, self.stream, self.revision);
                }
            });
        }
    }
}

impl<M: StateMachine, K, V> Drop for Events<M, K, V> {
    fn drop(&mut self) {
        self.commands.send_modify(|commands| commands.close_stream(self.stream));
    }
}

impl<M: StateMachine, K, V> fmt::Debug for Events<M, K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Events").finish_non_exhaustive()
    }
}

impl<M: StateMachine<Command: Send, Query: Send, Response: Send, Error: Send>> Peer<M> {
    /// Streams every change of a [tracked](crate::Table::tracked) table since `from`, together with
    /// this peer's commands, and the group's health, liars and proposals. Use [`Cursor::START`] for
    /// an empty database.
    ///
    /// The rows come from the state machine's own query, which returns
    /// [`Table::changes`](crate::Table::changes) and decides what each caller may see. Enough
    /// voters confirm each page that one of them is honest. The stream has no gaps, however long
    /// this peer was away. A row that has changed several times in the meantime arrives only once.
    /// If the group's history is no longer the one that led to `from`, the stream starts again
    /// by itself, with an [`Event::Data`] that replaces all rows.
    pub fn events<K: Send + 'static, V: Send + 'static>(&self, from: Cursor) -> Events<M, K, V>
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
    ) -> Events<M, K, V> {
        let (events, receiver) = mpsc::channel(1);
        let (obstacle, obstacles) = watch::channel(None);
        let state = self.inner.state.clone();
        let commands = self.inner.commands.clone();
        let mut stream = 0;
        commands.send_modify(|commands| stream = commands.open_stream());
        let me = self.key();
        let reader = Reader::<M, K, V> {
            query: Box::new(query),
            changes: Box::new(changes),
            events: events.clone(),
            obstacle,
            commands: commands.clone(),
            me,
        };
        self.inner.runtime.spawn(async move {
            let error = tokio::select! {
                () = events.closed() => return,
                error = reader.run(from, state.clone()) => error,
                error = report(state, obstacles, me, &events) => error,
                () = report_commands(&reader.commands, stream, me, &events) => return,
            };
            if !matches!(error, PeerError::Stopped) {
                drop(events.send(Event::Failed(error)).await);
            }
        });
        Events { receiver, commands, stream, ended: Vec::new(), revision: 0 }
    }
}

/// Sends the events about single commands, until the stream is dropped.
async fn report_commands<M: StateMachine, K, V>(
    commands: &SharedCommands,
    stream: StreamId,
    me: PublicKey,
    events: &mpsc::Sender<Event<M, K, V>>,
) {
    let mut changes = commands.subscribe();
    let mut revision = 0;
    let mut deferred = None;
    let mut conflicts = BTreeSet::new();
    // The event is chosen only once there is room for it. Otherwise, the reader could report a
    // command as settled before this function reports it as unconfirmed.
    while let Ok(room) = events.reserve().await {
        let event = {
            let commands = changes.borrow_and_update();
            let mut event = None;
            while event.is_none()
                && let Some((next, command)) = commands.after(revision, stream)
            {
                revision = next;
                event = event_of(command, me);
            }
            event
                .or_else(|| {
                    let earlier = std::mem::replace(&mut deferred, commands.deferred);
                    deferred.filter(|id| Some(*id) != earlier).map(|id| Event::Deferred { id })
                })
                .or_else(|| {
                    conflicts.retain(|id| commands.conflicts.contains_key(id));
                    let (id, author) = commands.conflicts.iter().find(|(id, _)| conflicts.insert(**id))?;
                    Some(Event::Conflict { id: *id, author: *author })
                })
        };
        if let Some(event) = event {
            room.send(event);
        } else {
            drop(room);
            drop(changes.changed().await);
        }
    }
}

/// Returns the event for a command's current stage. The reader reports the executed ones.
fn event_of<M: StateMachine, K, V>(stored: &Command, me: PublicKey) -> Option<Event<M, K, V>> {
    let id = stored.id;
    let command = || Codec::from_bytes(&stored.bytes).ok();
    match &stored.ending {
        None => Some(Event::Unconfirmed { id, author: stored.author.unwrap_or(me), command: command()? }),
        Some(Ending::Executed) => None,
        Some(Ending::Cancelled) => Some(Event::Cancelled { id }),
        Some(Ending::Unknown) => Some(Event::OutcomeUnknown { id, command: command() }),
        Some(ending) => Some(Event::Rejected { id, command: command(), error: error_of(ending) }),
    }
}

/// Sends the events about the group, until the peer ends. `obstacle` says why reading fails.
async fn report<M: StateMachine, K, V>(
    mut state: watch::Receiver<State>,
    mut obstacle: watch::Receiver<Option<Health>>,
    me: PublicKey,
    events: &mpsc::Sender<Event<M, K, V>>,
) -> PeerError {
    let mut reported = Reported { me, ..Reported::default() };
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
    me: PublicKey,
    health: Option<Health>,
    members: Option<MemberList>,
    quorum: Option<Quorum>,
    liars: BTreeSet<PublicKey>,
    has_lost_vote: bool,
    proposals: Vec<Proposal>,
}

impl Reported {
    fn news<M: StateMachine, K, V>(
        &mut self,
        state: &State,
        reading: Option<Health>,
    ) -> Result<Vec<Event<M, K, V>>, PeerError> {
        if state.end.is_some() {
            state.running()?;
        }
        let mut news = Vec::new();
        // The group's obstacle explains a missing response better than the reader can.
        let writing = state.is_sending_stalled.then_some(Health::NoResponse);
        // A voter is missing from the list only until she has added herself.
        let is_outsider = state.members == Members::Hidden && !state.voters.contains(&self.me);
        let health = match (&state.health, reading.or(writing)) {
            _ if is_outsider => Some(Health::NotAMember),
            (Some(Health::Writable), Some(obstacle)) | (_, Some(obstacle @ Health::NeedsUpdate { .. })) => {
                Some(obstacle)
            }
            (health, _) => health.clone(),
        };
        if health.is_some() && health != self.health {
            news.extend(health.clone().map(Event::Health));
            self.health = health;
        }
        news.extend(self.members_event(state));
        if let Some(quorum) = state.quorum.filter(|quorum| self.quorum.replace(*quorum) != Some(*quorum)) {
            news.push(Event::Tolerance { voters: quorum.n(), liars: quorum.f(), sleepers: quorum.away() });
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

    fn members_event<M: StateMachine, K, V>(&mut self, state: &State) -> Option<Event<M, K, V>> {
        let Members::Known(list) = &state.members else { return None };
        let members = match list {
            MemberList::Only(keys) => {
                Some(Vec::from_iter(keys.iter().chain(&state.voters).copied().collect::<BTreeSet<_>>()))
            }
            MemberList::Unset | MemberList::Open => None,
        };
        let list = members.clone().map_or(MemberList::Open, MemberList::Only);
        (self.members.replace(list) != self.members).then_some(Event::Members(members))
    }
}
