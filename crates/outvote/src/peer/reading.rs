//! Reads a table's changes page by page through the application's query, and waits for more.

use super::supervisor::{Running, State, until_running};
use super::{Event, PeerError};
use crate::Health;
use outvote_client::{ClientError, WatchError};
use outvote_sdk::client::TypedWatch;
use outvote_sdk::table::Changes;
use outvote_sdk::{CallError, ClientExt as _, Cursor, StateMachine};
use outvote_types::Digest;
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

/// The pause before this program asks again for a response that it could not read.
const UPDATE_PAUSE: Duration = Duration::from_secs(2);

type FindChanges<R, K, V> = Box<dyn Fn(R) -> Option<Changes<K, V>> + Send + Sync>;

pub(super) struct Reader<M: StateMachine, K, V> {
    pub(super) query: Box<dyn Fn(Cursor) -> M::Query + Send + Sync>,
    pub(super) changes: FindChanges<M::Response, K, V>,
    pub(super) events: mpsc::Sender<Event<K, V>>,
    /// The reason why the last query has failed.
    pub(super) obstacle: watch::Sender<Option<Health>>,
}

impl<M: StateMachine, K, V> Reader<M, K, V> {
    pub(super) async fn run(&self, from: Cursor, state: watch::Receiver<State>) -> PeerError {
        let Err(error) = self.follow(from, state).await;
        error
    }

    /// A backlog needs only `f + 1` voters, and a stale page is harmless, because it ends earlier.
    /// Waiting for a change needs a quorum, but so does making one.
    async fn follow(&self, from: Cursor, state: watch::Receiver<State>) -> Result<Infallible, PeerError> {
        let running = until_running(state).await?;
        let (mut cursor, mut is_outdated) = resolve(from, M::QUERY_VERSION, &running)?;
        let client = running.client.typed::<M>();
        let mut watch: Option<TypedWatch<M>> = None;
        loop {
            let response = match &mut watch {
                Some(watch) => watch.next().await.unwrap_or(Err(ClientError::Closed.into())),
                None => client.query_stale((self.query)(cursor)).await,
            };
            let page = match response.map(&self.changes) {
                Ok(Some(page)) => page,
                Ok(None) => return Err(PeerError::Query("the response has no changes".into())),
                // A watch reports this only once, and then asks once a second.
                Err(CallError::Watch(WatchError::ReplicasFull)) => continue,
                Err(CallError::Client(ClientError::Deadline)) => {
                    self.obstacle.send_replace(Some(Health::NoResponse));
                    watch = None;
                    continue;
                }
                Err(error) => {
                    ensure_other_version(error)?;
                    self.obstacle.send_replace(Some(Health::NeedsUpdate { who: Vec::new(), needed: 0 }));
                    watch = None;
                    tokio::time::sleep(UPDATE_PAUSE).await;
                    continue;
                }
            };
            // The app keeps outdated rows until the voters answer, but then loses them even if the
            // table is empty.
            let replaces_all = std::mem::take(&mut is_outdated);
            let next = page.cursor_after(cursor).or(replaces_all.then_some(cursor));
            // A stale page without changes does not prove that there are none.
            if next.is_some() || watch.is_some() {
                self.obstacle.send_if_modified(|obstacle| obstacle.take().is_some());
            }
            if let Some(next) = next {
                cursor = next;
                watch = watch.map(|_| client.watch((self.query)(cursor)));
                self.events
                    .send(Event::Data { rows: page.rows, cursor, replaces_all })
                    .await
                    .map_err(|_| PeerError::Stopped)?;
            } else if watch.is_none() {
                watch = Some(client.watch((self.query)(cursor)));
            }
        }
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
