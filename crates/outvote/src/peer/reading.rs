//! Reads a table's changes page by page through the application's query, and waits for more.

use super::commands::{Commands, SharedCommands};
use super::supervisor::{Running, State, until_running};
use super::{CommandId, Event, PeerError};
use crate::Health;
use outvote_client::{ClientError, WatchError};
use outvote_sdk::client::TypedWatch;
use outvote_sdk::member_list::NOT_A_MEMBER;
use outvote_sdk::table::Changes;
use outvote_sdk::{CallError, ClientExt as _, Cursor, StateMachine, TypedClient};
use outvote_types::{Digest, PublicKey, Sequence};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

/// The pause before this program asks again for a response that it could not read.
const UPDATE_PAUSE: Duration = Duration::from_secs(2);
/// The shortest pause after the group has refused this peer.
const MEMBERSHIP_PAUSE: Duration = Duration::from_millis(100);
/// The pause before the reader asks again for a state that has this peer's executed commands.
const SETTLING_PAUSE: Duration = Duration::from_millis(50);
/// How long rows are held back for the outcomes of commands that may be among them.
const OUTCOMES_TIMEOUT: Duration = Duration::from_secs(1);
/// The most pages that are joined in one event while the reader looks for the last one.
const JOINED_PAGES_MAX: usize = 4;

type FindChanges<R, K, V> = Box<dyn Fn(R) -> Option<Changes<K, V>> + Send + Sync>;

pub(super) struct Reader<M: StateMachine, K, V> {
    pub(super) query: Box<dyn Fn(Cursor) -> M::Query + Send + Sync>,
    pub(super) changes: FindChanges<M::Response, K, V>,
    pub(super) events: mpsc::Sender<Event<M, K, V>>,
    /// The reason why the last query has failed.
    pub(super) obstacle: watch::Sender<Option<Health>>,
    pub(super) commands: SharedCommands,
    pub(super) me: PublicKey,
}

/// The progress of one stream.
struct Position<K, V> {
    /// The cursor after `rows`.
    cursor: Cursor,
    /// The rows that were read but not delivered yet, and the number of their pages.
    rows: Vec<(K, Option<V>)>,
    pages: usize,
    /// Whether the app must replace its rows.
    is_outdated: bool,
    /// The revision of the last command that was reported as settled.
    settled: u64,
    /// The commands in flight for which rows have already waited in vain.
    overdue: BTreeSet<CommandId>,
}

impl<K, V> Position<K, V> {
    fn has_unsettled(&self, commands: &Commands) -> bool {
        commands.executed(self.settled, Sequence(u64::MAX)).next().is_some()
    }

    /// Returns true if the latest rows may show a command that this stream has not settled.
    fn may_settle(&self, commands: &Commands) -> bool {
        self.has_unsettled(commands) || !commands.in_flight.is_subset(&self.overdue)
    }
}

impl<M: StateMachine, K, V> Reader<M, K, V> {
    pub(super) async fn run(&self, from: Cursor, state: watch::Receiver<State>) -> PeerError {
        let Err(error) = self.follow(from, state).await;
        error
    }

    /// A backlog needs only `f + 1` voters, and a stale page is harmless, because it ends earlier.
    /// Waiting for a change needs a quorum, but so does making one.
    async fn follow(&self, from: Cursor, mut state: watch::Receiver<State>) -> Result<Infallible, PeerError> {
        let running = until_running(state.clone()).await?;
        let (cursor, is_outdated) = resolve(from, M::QUERY_VERSION, &running)?;
        let overdue = BTreeSet::new();
        let mut position = Position { cursor, rows: Vec::new(), pages: 0, is_outdated, settled: 0, overdue };
        let client = running.client.typed::<M>();
        let mut watch: Option<TypedWatch<M>> = None;
        let mut own_cursor = cursor;
        let mut may_be_alone = true;
        loop {
            if std::mem::take(&mut may_be_alone) && !position.is_outdated {
                self.read_if_alone(&running, position.cursor, &mut own_cursor).await?;
            }
            let (page, block) = match self.next_page(&client, watch.as_mut(), &mut position).await? {
                Ok(page) => page,
                Err(obstacle) => {
                    // The rows that were held back need not wait for the voters to return.
                    if position.pages > 0 {
                        self.deliver(&mut position, None).await?;
                    }
                    watch = None;
                    may_be_alone = obstacle == Health::NoResponse;
                    self.wait_out(obstacle, &mut state).await;
                    continue;
                }
            };
            let next = page.cursor_after(position.cursor);
            // A stale page without changes does not prove that there are none.
            if next.is_some() || block.is_none() || position.is_outdated {
                self.obstacle.send_if_modified(|obstacle| obstacle.take().is_some());
            }
            let Some(next) = next else {
                self.on_last_page(&mut position, block).await?;
                watch.get_or_insert_with(|| client.watch((self.query)(position.cursor)));
                continue;
            };
            let is_full = page.is_full(position.cursor);
            position.cursor = next;
            position.rows.extend(page.rows);
            position.pages += 1;
            watch = watch.map(|_| client.watch((self.query)(next)));
            if !position.may_settle(&self.commands.borrow()) {
                self.deliver(&mut position, None).await?;
            } else if position.pages >= JOINED_PAGES_MAX {
                // A busy group may never have an empty page.
                self.deliver(&mut position, block.filter(|_| !is_full)).await?;
            }
        }
    }

    /// Reports an obstacle, and waits until another attempt may succeed.
    async fn wait_out(&self, obstacle: Health, state: &mut watch::Receiver<State>) {
        match obstacle {
            // The peer's own state reports this one, but may learn of it a moment later.
            Health::NotAMember => {
                self.obstacle.send_replace(None);
                sleep(MEMBERSHIP_PAUSE).await;
                drop(state.wait_for(|state| state.members.includes_me()).await);
            }
            Health::NoResponse => drop(self.obstacle.send_replace(Some(obstacle))),
            _ => {
                self.obstacle.send_replace(Some(obstacle));
                sleep(UPDATE_PAUSE).await;
            }
        }
    }

    /// Returns the next page, with its block unless it comes from the watch, or else the reason why
    /// there is none for now.
    async fn next_page(
        &self,
        client: &TypedClient<M>,
        mut watch: Option<&mut TypedWatch<M>>,
        position: &mut Position<K, V>,
    ) -> Result<Result<(Changes<K, V>, Option<Sequence>), Health>, PeerError> {
        let mut commands = self.commands.subscribe();
        let settled = position.settled;
        loop {
            let has_executed =
                |commands: &Commands| commands.executed(settled, Sequence(u64::MAX)).next().is_some();
            let watched = match watch.as_mut().filter(|_| position.pages == 0) {
                Some(watch) => tokio::select! {
                    biased;
                    () = async { drop(commands.wait_for(has_executed).await) } => None,
                    response = watch.next() => Some(response.unwrap_or(Err(ClientError::Closed.into()))),
                },
                None => None,
            };
            let response = match watched {
                Some(response) => response.map(|response| (response, None)),
                None => {
                    let response = client.query_stale_with_block((self.query)(position.cursor)).await;
                    response.map(|(response, block)| (response, Some(block)))
                }
            };
            return match response.map(|(response, block)| ((self.changes)(response), block)) {
                Ok((Some(page), block)) => Ok(Ok((page, block))),
                Ok((None, _)) => Err(PeerError::Query("the response has no changes".into())),
                // A watch reports this only once, and then asks once a second.
                Err(CallError::Watch(WatchError::ReplicasFull)) => continue,
                Err(CallError::Client(ClientError::Deadline)) => Ok(Err(Health::NoResponse)),
                Err(CallError::Rejected(why)) if why.code == NOT_A_MEMBER => Ok(Err(Health::NotAMember)),
                Err(error) => ensure_other_version(error)
                    .map(|()| Err(Health::NeedsUpdate { who: Vec::new(), needed: 0 })),
            };
        }
    }

    /// Handles an empty page, which shows that the reader has every change up to `block`.
    async fn on_last_page(
        &self,
        position: &mut Position<K, V>,
        block: Option<Sequence>,
    ) -> Result<(), PeerError> {
        // Rows can arrive a moment before the outcome of the command that has written them.
        let in_flight = self.commands.borrow().in_flight.clone();
        if position.pages > 0 && !in_flight.is_subset(&position.overdue) {
            let mut commands = self.commands.subscribe();
            let ended = commands.wait_for(|commands| commands.in_flight.is_disjoint(&in_flight));
            if timeout(OUTCOMES_TIMEOUT, ended).await.is_err() {
                position.overdue = in_flight;
            }
        }
        let can_settle = block
            .is_some_and(|block| self.commands.borrow().executed(position.settled, block).next().is_some());
        // The app keeps outdated rows until the voters answer, but then loses them even if the
        // table is empty.
        if can_settle || position.pages > 0 || position.is_outdated {
            self.deliver(position, block).await?;
        } else if position.has_unsettled(&self.commands.borrow()) {
            sleep(SETTLING_PAUSE).await;
        }
        Ok(())
    }

    /// Sends the rows, and settles the commands that were executed by `block`.
    async fn deliver(&self, position: &mut Position<K, V>, block: Option<Sequence>) -> Result<(), PeerError> {
        let room = self.events.reserve().await.map_err(|_| PeerError::Stopped)?;
        let mut settled = Vec::new();
        if let Some(block) = block {
            for (revision, id) in self.commands.borrow().executed(position.settled, block) {
                position.settled = revision;
                settled.push(id);
            }
        }
        position.pages = 0;
        let rows = std::mem::take(&mut position.rows);
        let replaces_all = std::mem::take(&mut position.is_outdated);
        room.send(Event::Data { rows, settled, cursor: position.cursor, replaces_all });
        Ok(())
    }
}

/// Fails unless the error means that this program and the voters have different types.
fn ensure_other_version<M: StateMachine>(error: CallError<M>) -> Result<(), PeerError> {
    match error {
        CallError::TypesChanged | CallError::Decode(_) => Ok(()),
        CallError::Rejected(rejected) if rejected.code == "malformed-input" => Ok(()),
        CallError::Client(error) => Err(error.into()),
        other => Err(PeerError::Query(other.to_string())),
    }
}

/// Returns the position in this group's changes at which to start, and whether the rows that the
/// app has read up to `from` may differ from the group's.
///
/// A predecessor may have had changes that its successor lacks, a rebuild changes results and comes
/// with a new `QUERY_VERSION`, and a feed's cursor counts blocks instead of changes.
fn resolve(from: Cursor, version: u16, running: &Running) -> Result<(Cursor, bool), PeerError> {
    let changes_of = |cluster: Digest| Digest::of_parts(&[b"outvote-changes/1", &cluster.0]);
    let cluster = running.node.committee().committee.cluster_id();
    let at = |revision| Cursor::before(changes_of(cluster), revision).with_query_version(version);
    if from == Cursor::START || from == at(from.block()) {
        return Ok((at(from.block()), false));
    }
    let predecessors = running.node.handovers().iter().map(|handover| handover.record.committee.cluster_id());
    let mut related = predecessors.chain([cluster]).flat_map(|cluster| [cluster, changes_of(cluster)]);
    let is_related = related.any(|related| from.in_cluster(related).is_some());
    is_related.then(|| (at(Cursor::START.block()), true)).ok_or(PeerError::OtherGroup)
}
