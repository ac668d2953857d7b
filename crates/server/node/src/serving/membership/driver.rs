//! The task that performs the membership state machine's outputs, and runs its timers.

use super::joining::Confirmation;
use super::{PeerConnection, Target};
use crate::execution::ExecutionJob;
use crate::serving::ServingState;
use outvote_membership::{Channel, Input, MembershipState, Output, Request};
use outvote_transport::Connector;
use outvote_types::{Instant, PublicKey};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::Sender;
use std::time::Duration;
use tokio::sync::{Mutex, mpsc};
use tokio::task::{AbortHandle, JoinSet};

/// Drives the state machine until the node stops.
pub(crate) async fn drive_membership(state: Arc<ServingState>, execution: Sender<ExecutionJob>) {
    let membership = &state.changes;
    let (results, mut inputs) = mpsc::unbounded_channel();
    let mut driver =
        Driver { state: &state, execution, results, tasks: JoinSet::new(), channels: BTreeMap::new() };
    let mut versions = membership.versions();
    let mut input = None;
    loop {
        let wake_at = driver.step(input.take());
        let wait = wake_at.map(|at| membership.until(at));
        tokio::select! {
            result = inputs.recv() => input = result,
            _ = versions.changed() => {}
            () = membership.has_work.notified() => {}
            () = tokio::time::sleep(wait.unwrap_or_default()), if wait.is_some() => {}
            Some(ended) = driver.tasks.join_next() => if let Err(Ok(panic)) = ended.map_err(|error| error.try_into_panic()) {
                std::panic::resume_unwind(panic);
            },
        }
    }
}

struct Driver<'a> {
    state: &'a ServingState,
    execution: Sender<ExecutionJob>,
    /// B1: holds about one result per channel, because the state machine waits for each.
    results: mpsc::UnboundedSender<Input>,
    tasks: JoinSet<()>,
    /// Each open channel's connection, and the task of its latest request.
    channels: BTreeMap<Channel, (Arc<Mutex<PeerConnection>>, AbortHandle)>,
}

impl Driver<'_> {
    /// Starts the outputs while holding the lock. Otherwise, a copied block could reach the ledger
    /// after its runtime has stopped.
    fn step(&mut self, input: Option<Input>) -> Option<Instant> {
        let state = self.state;
        let executed = *state.status.executed().borrow();
        let is_linked =
            |key: &PublicKey| state.identity().place_of(key).is_some_and(|id| state.status.reaches(id));
        state.changes.update(|machine| {
            if let Some(input) = input {
                machine.handle(input);
            }
            for output in machine.poll(executed, is_linked) {
                self.perform(output, &machine.state);
            }
            machine.wake_at()
        })
    }

    /// Sending on a queue fails only if the node is stopping, so such errors are ignored.
    fn perform(&mut self, output: Output, known: &MembershipState) {
        let results = self.results.clone();
        match output {
            Output::Request(request) => {
                let channel = request.channel;
                let connection = self.cancel(channel).unwrap_or_default();
                let connector = self.state.connector.clone();
                let listed = listed_link_key(known, channel);
                let task =
                    self.tasks.spawn(send(connector, listed, request, Arc::clone(&connection), results));
                self.channels.insert(channel, (connection, task));
            }
            Output::Close(channel) => drop(self.cancel(channel)),
            Output::ToLedger(message) => drop(self.execution.send(ExecutionJob::Step(message.into()))),
            Output::QueryLedger(query) => {
                let job = ExecutionJob::With(Box::new(move |ledger| {
                    query.run(ledger).map(|input| drop(results.send(input)))
                }));
                drop(self.execution.send(job));
            }
            Output::QueryConfirmation(query) => {
                let home = self.state.identity().home.clone();
                self.tasks.spawn_blocking(move || {
                    let confirmation = Confirmation::load(&home);
                    drop(
                        results.send(query.complete(|change, present| confirmation.allows(change, present))),
                    );
                });
            }
        }
    }

    /// Aborts a channel's request, and returns its connection.
    fn cancel(&mut self, channel: Channel) -> Option<Arc<Mutex<PeerConnection>>> {
        let (connection, task) = self.channels.remove(&channel)?;
        task.abort();
        Some(connection)
    }
}

/// Gossip accepts any node at a peer's address, so its requests name no link key.
fn listed_link_key(known: &MembershipState, channel: Channel) -> Option<PublicKey> {
    let Channel::Gossip(key) = channel else { return None };
    known.peers().get(&key).map(|peer| peer.link_key)
}

async fn send(
    connector: Connector,
    listed: Option<PublicKey>,
    request: Request,
    connection: Arc<Mutex<PeerConnection>>,
    results: mpsc::UnboundedSender<Input>,
) {
    let to = Target { address: &request.address, listed, expected: request.link_key };
    let timeout = Duration::from_micros(request.timeout_us);
    let response = connection.lock().await.ask(&connector, to, &request.messages, timeout).await;
    drop(results.send(request.complete(response.ok())));
}
