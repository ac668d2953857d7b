//! Serves membership gossip, copy requests and join requests on the client port.

use super::joining::WaitingRoom;
use crate::execution::{ExecutionJob, with_ledger};
use crate::serving::ServingState;
use outvote_crypto::Scheme;
use outvote_ledger::{Archive, ExecutionError};
use outvote_membership::{Forged, LedgerStatus};
use outvote_types::news::{CopyRequest, CopyResponse};
use outvote_types::{Data, Fetch, PublicKey, ToClient, ToReplica, encode};
use outvote_util::bounds::Budget;
use std::collections::BTreeMap;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

/// The rate limit per requester while this replica is executing blocks, in bytes per second. It
/// equals the limit for a lagging member.
const BYTES_PER_SECOND: u64 = 8 << 20;
/// The time limit for reading a range of blocks.
const RANGE_TIME_MAX: Duration = Duration::from_millis(100);

/// B1: the maximum bytes of received gossip that wait for verification.
const GOSSIP_BYTES_MAX: usize = 32 << 20;
/// A message up to this size is always accepted. This is bounded because each connection has only
/// one message waiting at a time.
const SMALL_BYTES: usize = 32 << 10;

/// A lock that is held while one requester is served. It contains the earliest time for that
/// requester's next response.
type RequesterLock = Arc<tokio::sync::Mutex<Instant>>;

/// The membership service, shared by all client connections.
pub(crate) struct MembershipService {
    state: Arc<ServingState>,
    execution: Sender<ExecutionJob>,
    archive: Archive,
    link_key: PublicKey,
    consensus_key: Arc<dyn Scheme>,
    /// B3: signatures from unauthenticated senders are verified for one sender at a time.
    checking: Arc<Semaphore>,
    gossip_budget: Budget,
    /// B3: each requester is served one request at a time, regardless of how many connections it
    /// uses.
    turns: Mutex<BTreeMap<PublicKey, RequesterLock>>,
    /// B3: join requests are served one at a time.
    waiting_room: Arc<tokio::sync::Mutex<WaitingRoom>>,
}

impl MembershipService {
    pub(crate) fn new(
        state: &Arc<ServingState>,
        execution: Sender<ExecutionJob>,
        archive: Archive,
        link_key: PublicKey,
        consensus_key: Arc<dyn Scheme>,
    ) -> Self {
        let state = Arc::clone(state);
        let checking = Arc::new(Semaphore::new(1));
        let waiting_room = Arc::new(WaitingRoom::new(state.identity().home.clone(), link_key).into());
        Self {
            waiting_room,
            state,
            execution,
            archive,
            link_key,
            consensus_key,
            checking,
            gossip_budget: Budget::new(GOSSIP_BYTES_MAX),
            turns: Mutex::default(),
        }
    }

    pub(crate) fn ledger_status(&self) -> LedgerStatus {
        let status = &self.state.status;
        let oldest_block = self.archive.oldest();
        let executed = *status.executed().borrow();
        LedgerStatus { executed, oldest_block, is_repairing: status.is_repairing() }
    }

    /// Returns true if the message concerns membership.
    pub(crate) const fn handles(message: &ToReplica) -> bool {
        matches!(
            message,
            ToReplica::GetGossip { .. } | ToReplica::Gossip(_) | ToReplica::Copy(_) | ToReplica::Apply(_)
        )
    }

    /// Handles a message of size `bytes` if it concerns membership, and returns the response if
    /// there is one. After an error, the caller must close the connection.
    pub(crate) async fn answer(&self, message: ToReplica, bytes: usize) -> Result<Option<ToClient>, Forged> {
        match message {
            ToReplica::GetGossip { from } => {
                let ledger = self.ledger_status();
                Ok(Some(ToClient::News(Box::new(self.state.changes.known().gossip_response(from, ledger)))))
            }
            ToReplica::Gossip(received) => {
                // Drop a large message if the budget is exhausted. Members repeat their gossip for
                // as long as it is relevant.
                let room = self.gossip_budget.take(bytes);
                if room.is_some() || bytes <= SMALL_BYTES {
                    self.check(move |state| (state.changes.take(&received), drop(room)).0).await?;
                }
                Ok(None)
            }
            ToReplica::Copy(query) => Ok(Some(ToClient::Copied(Box::new(self.copy(*query).await?)))),
            ToReplica::Apply(request) => {
                let mut room = Arc::clone(&self.waiting_room).lock_owned().await;
                let state = Arc::clone(&self.state);
                let response = spawn_blocking(move || room.answer(&state.changes, *request)).await;
                Ok(Some(ToClient::Applied(Box::new(response.unwrap_or(Err(Forged))?))))
            }
            _ => Ok(None),
        }
    }

    async fn check(
        &self,
        work: impl FnOnce(&ServingState) -> Result<(), Forged> + Send + 'static,
    ) -> Result<(), Forged> {
        let turn = Arc::clone(&self.checking).acquire_owned().await;
        let state = Arc::clone(&self.state);
        let checked = spawn_blocking(move || (work(&state), drop(turn)).0).await;
        // The task fails if the runtime is shutting down, which also closes the connection.
        checked.unwrap_or(Err(Forged))
    }

    /// H18: serves a copy request.
    async fn copy(&self, query: CopyRequest) -> Result<CopyResponse, Forged> {
        let permission = self.state.changes.known().copy_permission(&query, self.link_key);
        let Some(check) = permission.filter(|_| !self.state.policy.is_diverged()) else {
            return Ok(CopyResponse::Refused);
        };
        let CopyRequest { requester, fetch, .. } = query;
        self.check(move |state| state.changes.verifier.verify_one(&check).then_some(()).ok_or(Forged))
            .await?;
        let mut due = self.turn_of(requester).lock_owned().await;
        tokio::time::sleep_until((*due).into()).await;
        let found = self.find(fetch).await.unwrap_or(CopyResponse::Refused);
        if self.state.activity.is_at_work() {
            // Send this response immediately, and delay the next one.
            *due = Instant::now()
                + Duration::from_micros(encode(&found).len() as u64 * 1_000_000 / BYTES_PER_SECOND);
        }
        Ok(found)
    }

    fn turn_of(&self, requester: PublicKey) -> RequesterLock {
        // Entries are added and removed in single steps, so the map is valid even if the mutex is
        // poisoned.
        let mut turns = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        turns.retain(|_, turn| Arc::strong_count(turn) > 1 || turn.try_lock().is_ok_and(|due| *due > now));
        Arc::clone(turns.entry(requester).or_insert_with(|| Arc::new(now.into())))
    }

    /// Reads the requested data. Returns `None` if the database fails, because the node's own
    /// threads will detect that and stop the node.
    async fn find(&self, fetch: Option<Fetch>) -> Option<CopyResponse> {
        let archive = self.archive.clone();
        let oldest = self.archive.oldest();
        let found = match fetch {
            None => {
                let (sequence, digest) =
                    with_ledger(&self.execution, |ledger| Ok(ledger.state_digest())).await??;
                return Some(CopyResponse::Digest(sequence, digest));
            }
            Some(fetch @ Fetch::Manifest { .. }) => {
                let gossiped = self.state.changes.known().stable_checkpoint().cloned();
                let data = with_ledger(&self.execution, move |ledger| {
                    ledger.request_early_checkpoint();
                    ledger.executor().serve_copy(&fetch, oldest, gossiped.as_ref())
                });
                data.await
                    .map(|data| self.state.changes.known().vouch_for(data, &*self.consensus_key, oldest))
            }
            Some(Fetch::Bucket { checkpoint, bucket, after, .. }) => {
                let state = with_ledger(&self.execution, move |ledger| {
                    Ok(ledger
                        .executor()
                        .snapshots()
                        .iter()
                        .find(|state| state.sequence() == checkpoint)
                        .cloned())
                });
                let state = state.await?;
                let bucket = u8::try_from(bucket).ok()?;
                // The closure owns `archive`, which keeps the data directory locked during the
                // read.
                let read = move || (state.map(|state| state.chunk(bucket, &after)).transpose(), archive).0;
                spawn_blocking(read).await.ok()?.ok()?
            }
            Some(fetch) => {
                let started = Instant::now();
                let read = move || -> Result<_, ExecutionError> {
                    archive.serve(&fetch, || started.elapsed() < RANGE_TIME_MAX)
                };
                spawn_blocking(read).await.ok()?.ok()?
            }
        };
        Some(CopyResponse::Data(found.unwrap_or(Data::Gone { oldest })))
    }
}
