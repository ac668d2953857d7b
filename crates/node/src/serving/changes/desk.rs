//! Answers what is asked and brought about changes on the clients' port.

use super::Forged;
use crate::execution::{ExecutionJob, with_ledger};
use crate::serving::ServingState;
use outvote_crypto::Check;
use outvote_ledger::{Archive, ExecutionError};
use outvote_types::news::{Copied, CopyQuestion, News, Word};
use outvote_types::{Data, Domain, Fetch, PublicKey, ToClient, ToReplica, encode};
use std::collections::BTreeMap;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

/// Bytes that one asker gets per second while blocks are executed, as a member that catches up does.
const BYTES_PER_SECOND: u64 = 8 << 20;
/// How long a range of blocks is read at most.
const RANGE_TIME_MAX: Duration = Duration::from_millis(100);

/// What all connections share for it.
pub(crate) struct Desk {
    state: Arc<ServingState>,
    execution: Sender<ExecutionJob>,
    archive: Archive,
    link_key: PublicKey,
    /// B3: signatures that strangers bring are checked for one of them at a time.
    checking: Arc<Semaphore>,
    /// B3: each asker has one question answered at a time, on however many connections.
    turns: Mutex<BTreeMap<PublicKey, Weak<Semaphore>>>,
}

impl Desk {
    pub(crate) fn new(
        state: &Arc<ServingState>,
        execution: Sender<ExecutionJob>,
        archive: Archive,
        link_key: PublicKey,
    ) -> Self {
        let (state, checking) = (Arc::clone(state), Arc::new(Semaphore::new(1)));
        Self { state, execution, archive, link_key, checking, turns: Mutex::default() }
    }

    /// The answer, if the message is about changes and has one. After an error the connection is to
    /// end.
    pub(crate) async fn answer(&self, message: ToReplica) -> Result<Option<ToClient>, Forged> {
        match message {
            ToReplica::AskNews { from } => {
                let known = self.state.changes.known();
                let epoch = known.lineage.epoch();
                Ok(Some(ToClient::News(Box::new(News {
                    epoch,
                    executed: *self.state.status.executed().borrow(),
                    may_vote: known.own.may_vote,
                    is_in_epoch: known.own.entered == Some(epoch),
                    first: (from.0 == 0).then(|| known.lineage.first().clone()),
                    tidings: known.tidings(from),
                }))))
            }
            ToReplica::Bring(told) => self.check(move |state| state.changes.take(&told)).await.map(|()| None),
            ToReplica::Copy(question) => Ok(Some(ToClient::Copied(Box::new(self.copy(*question).await?)))),
            _ => Ok(None),
        }
    }

    async fn check(
        &self,
        work: impl FnOnce(&ServingState) -> Result<(), Forged> + Send + 'static,
    ) -> Result<(), Forged> {
        let (turn, state) = (Arc::clone(&self.checking).acquire_owned().await, Arc::clone(&self.state));
        let checked = spawn_blocking(move || (work(&state), drop(turn)).0).await;
        // The runtime ends, and the connection with it.
        checked.unwrap_or(Err(Forged))
    }

    /// H18: blocks hold what closed rooms say, so members and the newcomers of an open change alone
    /// get them.
    async fn copy(&self, question: CopyQuestion) -> Result<Copied, Forged> {
        let CopyQuestion { asker, fetch, signature } = question;
        let clients = {
            let known = self.state.changes.known();
            let present = known.lineage.present();
            let may_ask =
                present.members.iter().chain(known.newcomers()).any(|member| member.consensus_key == asker);
            // H21: who has left serves until the next committee has the state.
            let may_answer =
                present.members.iter().any(|member| member.link_key == self.link_key) || !known.is_settled();
            if !may_ask || !may_answer || self.state.policy.is_diverged() {
                return Ok(Copied::Refused);
            }
            Domain::clients(&present.cluster_id())
        };
        let bytes = Word::Question { to: self.link_key, fetch: fetch.clone() }.signing_bytes(&clients);
        let check = Check { key: asker, bytes, signature };
        self.check(move |state| state.changes.verifier.verify_one(&check).then_some(()).ok_or(Forged))
            .await?;
        let turn = self.turn_of(asker).acquire_owned().await;
        let found = self.find(fetch).await.unwrap_or(Copied::Refused);
        if self.state.activity.is_at_work() {
            let rest = Duration::from_micros(encode(&found).len() as u64 * 1_000_000 / BYTES_PER_SECOND);
            // The answer leaves now, and the next one waits.
            tokio::spawn(async move { (tokio::time::sleep(rest).await, drop(turn)) });
        }
        Ok(found)
    }

    fn turn_of(&self, asker: PublicKey) -> Arc<Semaphore> {
        // Entries are put in and taken out whole.
        let mut turns = self.turns.lock().unwrap_or_else(PoisonError::into_inner);
        turns.retain(|_, turn| turn.strong_count() > 0);
        let turn = turns.get(&asker).and_then(Weak::upgrade).unwrap_or_else(|| Arc::new(Semaphore::new(1)));
        turns.insert(asker, Arc::downgrade(&turn));
        turn
    }

    /// Nothing where the database fails: the node's own threads find that out, and end it.
    async fn find(&self, fetch: Option<Fetch>) -> Option<Copied> {
        let (archive, oldest) = (self.archive.clone(), self.archive.oldest());
        let found = match fetch {
            None => {
                let (sequence, digest) =
                    with_ledger(&self.execution, |ledger| Ok(ledger.state_digest())).await??;
                return Some(Copied::Digest(sequence, digest));
            }
            Some(fetch @ Fetch::Manifest { .. }) => {
                with_ledger(&self.execution, move |ledger| ledger.executor().serve(&fetch, oldest)).await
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
                let (state, bucket) = (state.await?, u8::try_from(bucket).ok()?);
                // The archive keeps the folder locked meanwhile.
                let read = move || (state.map(|state| state.chunk(bucket, &after)).transpose(), archive).0;
                spawn_blocking(read).await.ok()?.ok()?
            }
            Some(fetch) => {
                let begun = Instant::now();
                let read = move || -> Result<_, ExecutionError> {
                    archive.serve(&fetch, || begun.elapsed() < RANGE_TIME_MAX)
                };
                spawn_blocking(read).await.ok()?.ok()?
            }
        };
        Some(Copied::Data(found.unwrap_or(Data::Gone { oldest })))
    }
}
