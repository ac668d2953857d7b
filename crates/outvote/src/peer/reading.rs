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
        let mut cursor = resolve(from, &running)?;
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
                Err(CallError::Watch(WatchError::ReplicasFull)) => continue,
                Err(CallError::Client(ClientError::Deadline)) => {
                    if watch.take().is_none() {
                        self.obstacle.send_replace(Some(Health::NoResponse));
                    }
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
            self.obstacle.send_if_modified(|obstacle| obstacle.take().is_some());
            if let Some(next) = page.cursor_after(cursor) {
                cursor = next;
                watch = watch.map(|_| client.watch((self.query)(cursor)));
                self.events
                    .send(Event::Data { rows: page.rows, cursor })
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

/// Returns the position in this group's changes at which to start.
///
/// A feed's cursor counts blocks, and a predecessor may have had changes that its successor lacks.
/// Both start again from the beginning, which is harmless because each row replaces its earlier
/// copy.
fn resolve(from: Cursor, running: &Running) -> Result<Cursor, PeerError> {
    let changes_of = |cluster: Digest| Digest::of_parts(&[b"outvote-changes/1", &cluster.0]);
    let cluster = running.node.committee().committee.cluster_id();
    let predecessors = running.node.handovers().iter().map(|handover| handover.record.committee.cluster_id());
    let mut related = predecessors.chain([cluster]).flat_map(|cluster| [cluster, changes_of(cluster)]);
    let start = Cursor::before(changes_of(cluster), Cursor::START.block());
    let restarted = related.any(|related| from.in_cluster(related).is_some()).then_some(start);
    from.in_cluster(changes_of(cluster)).or(restarted).ok_or(PeerError::OtherGroup)
}
