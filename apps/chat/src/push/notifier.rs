//! The task that feeds a replica's blocks and acknowledgements into the schedule, and sends the
//! pushes that are due.

mod unconfirmed;

use super::positions::{Positions, of_block};
use super::vapid::subscription_id;
use super::{
    Admission, Backlog, Failure, Failures, NewMessage, Outcome, PushConfig, Schedule, Seen, SeenLimit,
    Sender, SystemNetwork, locked, rank,
};
use crate::applied_operations::{Applied, AppliedOperations};
use crate::unconfirmed::Hint;
use crate::wall_clock::wall;
use outvote::NodeHandle;
use outvote::replica::{ExecutedBlock, ExecutedBlocks};
use outvote::unstable::local::{last_executed, read_state};
use outvote::unstable::messages;
use outvote::unstable::status::publish_status_part;
use outvote_chat_core::subscriptions::{devices_of, recipients, subscription, user_of};
use outvote_chat_core::{ChatAnswer, ChatOperation, PushSubscription, is_withdrawal, withdrawal_index};
use outvote_sdk::protocol::{Domain, Sequence};
use outvote_sdk::{PublicKey, StateReader};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use tokio::sync::{Notify, Semaphore, broadcast, mpsc};
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until};

/// B3: the number of messages whose recipients are looked up in one read of the state.
const MESSAGES_PER_READ: usize = 16;
/// B3: after a search for recipients, block execution is left alone for this many times as long.
const PAUSE_FACTOR: u32 = 4;
/// B3: the number of subscriptions, or of forwarded acknowledgements, in one read of the state.
const DEVICES_PER_READ: usize = 32;
/// B3: the pause after such a read, which limits the rate of signature checks too.
const READ_PAUSE: Duration = Duration::from_millis(20);
/// B1: the number of acknowledgements from HTTP clients that are processed at once.
const HTTP_SEEN_MAX: usize = 64;
/// An acknowledgement counts up to this many blocks beyond the last executed one. A stolen device
/// could otherwise silence its user's other devices for ever.
const SEEN_LEAD_BLOCKS_MAX: u64 = 16;
/// The status report shows a change within this time.
const REPORT_DELAY: Duration = Duration::from_millis(200);
/// How often the status report is refreshed while nothing is sent.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// The reason why an acknowledgement from an HTTP client was refused.
pub(crate) enum SeenError {
    BadSignature,
    NotADevice,
    Busy,
    Unavailable,
}

/// A device's subscription as this replica knows it.
pub(crate) struct DeviceStatus {
    pub(crate) is_subscribed: bool,
    pub(crate) failure: Option<Failure>,
}

/// One replica's push sender.
pub(crate) struct Notifier {
    handle: NodeHandle,
    sender: Sender<SystemNetwork>,
    backlog: Mutex<Backlog>,
    backlog_grew: Notify,
    positions: Mutex<Positions>,
    acknowledgement_kept: Notify,
    /// Its block numbers are positions.
    schedule: Mutex<Schedule>,
    schedule_changed: Notify,
    failures: Mutex<Failures>,
    seen_limit: Mutex<SeenLimit>,
    http_slots: Arc<Semaphore>,
}

impl Notifier {
    /// Starts the sender's task, which ends when the node stops.
    pub(crate) fn start(
        handle: &NodeHandle,
        config: PushConfig,
        hints: broadcast::Receiver<Hint>,
    ) -> Arc<Self> {
        let notifier = Arc::new(Self {
            handle: handle.clone(),
            schedule: Mutex::new(Schedule::new(&config)),
            sender: Sender::new(config, SystemNetwork::default()),
            backlog: Mutex::default(),
            backlog_grew: Notify::new(),
            positions: Mutex::default(),
            acknowledgement_kept: Notify::new(),
            schedule_changed: Notify::new(),
            failures: Mutex::default(),
            seen_limit: Mutex::default(),
            http_slots: Arc::new(Semaphore::new(HTTP_SEEN_MAX)),
        });
        let task = Arc::clone(&notifier);
        let blocks = handle.executed();
        let forwarded = messages::receive_broadcasts(handle);
        tokio::spawn(async move {
            tokio::select! {
                () = task.follow_blocks(blocks) => {}
                () = task.find_recipients() => {}
                () = task.follow_unconfirmed(hints) => {}
                () = task.repeat_acknowledgements() => {}
                () = task.receive_forwarded(forwarded) => {}
                () = task.send_due() => {}
            }
        });
        notifier
    }

    async fn follow_blocks(&self, mut blocks: ExecutedBlocks) {
        let mut operations = AppliedOperations::default();
        while let Some(block) = blocks.next().await {
            match block {
                Ok(block) => self.on_block(&block, &mut operations),
                Err(missed) => tracing::debug!(missed, "the push sender skipped blocks"),
            }
        }
    }

    fn on_block(&self, block: &ExecutedBlock, operations: &mut AppliedOperations) {
        let executed = Instant::now();
        let now = wall();
        for (result, request) in block.results().zip(block.requests()) {
            if let Applied::Payload(payload) = operations.read(result, request)
                && !request.is_query
                && let Ok(ChatAnswer::Posted { index, .. }) = ChatAnswer::parse(result.answer)
                && let Ok(operation) = ChatOperation::decode(&payload)
                && let Some(room) = operation.room()
            {
                // U19: a device that has acknowledged the unconfirmed message needs no further
                // push.
                let informed =
                    locked(&self.positions).on_confirmed(withdrawal_index(&payload), block.sequence());
                for device in informed {
                    locked(&self.schedule).on_seen(executed, device, of_block(block.sequence()));
                }
                let message = NewMessage { index, block: block.sequence(), time: block.time(), executed };
                locked(&self.backlog).add(now, room, message);
                self.backlog_grew.notify_one();
            }
        }
    }

    async fn find_recipients(&self) {
        loop {
            let messages: Vec<_> =
                std::iter::from_fn(|| locked(&self.backlog).pop()).take(MESSAGES_PER_READ).collect();
            if messages.is_empty() {
                self.backlog_grew.notified().await;
                continue;
            }
            let search = read_state(&self.handle, move |state| {
                let start = Instant::now();
                let find = |(room, message): (String, NewMessage)| {
                    (message, recipients(&room, message.index, state))
                };
                (messages.into_iter().map(find).collect::<Vec<_>>(), start.elapsed())
            });
            let Some((found, took)) = search.await else { continue };
            if let Some((me, reachable)) = self.replica_keys() {
                let mut schedule = locked(&self.schedule);
                for (message, recipients) in found {
                    for device in recipients.iter().map(|recipient| recipient.device) {
                        schedule.on_message(
                            message.executed,
                            device,
                            of_block(message.block),
                            rank(&device, &me, &reachable),
                        );
                        self.schedule_changed.notify_one();
                    }
                }
            }
            sleep(READ_PAUSE.max(took * PAUSE_FACTOR)).await;
        }
    }

    /// Returns the consensus keys of this replica and of the reachable ones, or `None` if this node
    /// is not a member.
    fn replica_keys(&self) -> Option<(PublicKey, Vec<PublicKey>)> {
        let committee = &self.handle.committee().committee;
        let reports = self.handle.reports();
        let me = committee.member(self.handle.place()?)?.consensus_key;
        let report = reports.borrow();
        let reachable = committee.members.iter().zip(&report.replicas).filter(|(_, status)| status.reachable);
        Some((me, reachable.map(|(member, _)| member.consensus_key).collect()))
    }

    async fn send_due(self: &Arc<Self>) {
        // The schedule has at most one push in flight per device, which bounds this set.
        let mut requests = JoinSet::new();
        let mut next_report = Instant::now();
        loop {
            let now = Instant::now();
            if now >= next_report {
                publish_status_part(&self.handle, &locked(&self.failures).report(now));
                next_report = now + REPORT_INTERVAL;
            }
            let due: Vec<_> =
                std::iter::from_fn(|| locked(&self.schedule).take_due(now)).take(DEVICES_PER_READ).collect();
            if !due.is_empty() {
                // Read the subscriptions only now, because a device may have been revoked.
                let keys = due.clone();
                let reading = read_state(&self.handle, move |state| {
                    keys.iter().map(|key| subscription(key, state)).collect()
                });
                let found: Vec<_> = reading.await.unwrap_or_else(|| vec![None; due.len()]);
                for (device, subscription) in due.into_iter().zip(found) {
                    requests.spawn(Arc::clone(self).send(device, subscription));
                }
            }
            let wake = locked(&self.schedule).next_due().map_or(next_report, |due| due.min(next_report));
            tokio::select! {
                () = sleep_until(wake.into()) => continue,
                () = self.schedule_changed.notified() => {}
                Some(_) = requests.join_next() => {}
            }
            next_report = next_report.min(Instant::now() + REPORT_DELAY);
        }
    }

    async fn send(self: Arc<Self>, device: PublicKey, subscription: Option<PushSubscription>) {
        let is_usable =
            |subscription: &PushSubscription| self.failure_of(&device, subscription) != Some(Failure::Gone);
        let Some(subscription) = subscription.filter(is_usable) else {
            locked(&self.schedule).on_outcome(Instant::now(), device, Outcome::Dropped);
            return;
        };
        let result = self.sender.send(wall(), &subscription).await;
        let now = Instant::now();
        let outcome = result.as_ref().map_or_else(Failure::outcome, |()| Outcome::Accepted);
        let is_retried = locked(&self.schedule).on_outcome(now, device, outcome);
        match result {
            Ok(()) => locked(&self.failures).on_success(&device),
            Err(failure) => {
                let host = self.sender.allowed_host(&subscription);
                tracing::debug!(host, is_retried, %failure, "a push failed");
                if !is_retried {
                    locked(&self.failures).on_failure(
                        now,
                        device,
                        subscription_id(&subscription),
                        host,
                        failure,
                    );
                }
            }
        }
    }

    fn failure_of(&self, device: &PublicKey, subscription: &PushSubscription) -> Option<Failure> {
        locked(&self.failures).of(device, subscription_id(subscription)).cloned()
    }

    /// Applies the acknowledgements from the client port. They are never forwarded again.
    async fn receive_forwarded(&self, mut forwarded: mpsc::Receiver<Vec<u8>>) {
        let mut batch = Vec::new();
        while forwarded.recv_many(&mut batch, DEVICES_PER_READ).await > 0 {
            let valid: Vec<Seen> = batch.drain(..).filter_map(|signed| self.verify(&signed)).collect();
            if !valid.is_empty() {
                let reading = read_state(&self.handle, move |state| {
                    let covered = |seen: Seen| Some((seen, covered_devices(&seen, state)?));
                    valid.into_iter().filter_map(covered).collect::<Vec<_>>()
                });
                for (seen, devices) in reading.await.unwrap_or_default() {
                    if is_withdrawal(seen.block.0) {
                        self.acknowledge_unconfirmed(&seen, &devices);
                    } else {
                        self.acknowledge(&seen, &devices);
                    }
                }
            }
            sleep(READ_PAUSE).await;
        }
        // Another sender already receives this node's acknowledgements.
        std::future::pending().await
    }

    /// Applies an acknowledgement from an HTTP client, and forwards it to the other replicas.
    pub(crate) async fn on_http_seen(&self, signed: Vec<u8>) -> Result<DeviceStatus, SeenError> {
        let slot = Arc::clone(&self.http_slots).try_acquire_owned().map_err(|_| SeenError::Busy)?;
        let seen = self.verify(&signed).ok_or(SeenError::BadSignature)?;
        // B1: the slot travels with the read, which stays queued even if the client disconnects.
        let reading = read_state(&self.handle, move |state| {
            (covered_devices(&seen, state), subscription(&seen.device, state), slot)
        });
        let (devices, subscription, _slot) = reading.await.ok_or(SeenError::Unavailable)?;
        let devices = devices.ok_or(SeenError::NotADevice)?;
        let is_news = if is_withdrawal(seen.block.0) {
            // This needs no rate limit, because each message is news to a device only once.
            let is_news = self.acknowledge_unconfirmed(&seen, &devices);
            if is_news {
                locked(&self.positions).keep(seen.device, seen.block.0, signed.clone());
                self.acknowledgement_kept.notify_one();
            }
            is_news
        } else {
            let admission = locked(&self.seen_limit).admit(Instant::now(), &seen);
            if admission == Admission::TooMany {
                return Err(SeenError::Busy);
            }
            self.acknowledge(&seen, &devices);
            admission == Admission::New && !devices.is_empty()
        };
        if is_news {
            self.forward(signed);
        }
        let failure =
            subscription.as_ref().and_then(|subscription| self.failure_of(&seen.device, subscription));
        Ok(DeviceStatus { is_subscribed: subscription.is_some(), failure })
    }

    /// Sends an acknowledgement to the other replicas. Losing it causes at worst a redundant
    /// notification.
    fn forward(&self, signed: Vec<u8>) {
        // A verified acknowledgement is short enough.
        let _ = messages::broadcast(&self.handle, signed);
    }

    fn verify(&self, signed: &[u8]) -> Option<Seen> {
        Seen::verify(signed, &Domain::clients(&self.handle.committee().committee.cluster_id()))
    }

    fn acknowledge(&self, seen: &Seen, devices: &[PublicKey]) {
        let highest = Sequence(last_executed(&self.handle).borrow().0.saturating_add(SEEN_LEAD_BLOCKS_MAX));
        let now = Instant::now();
        let block = self.handle.origin().number_of(seen.block.min(highest));
        for device in devices {
            locked(&self.schedule).on_seen(now, *device, of_block(block));
        }
        if !devices.is_empty() {
            locked(&self.failures).on_seen();
            self.schedule_changed.notify_one();
        }
    }
}

/// Returns the subscribed devices for which `seen` counts, or `None` if its key is not a current
/// device.
fn covered_devices(seen: &Seen, state: &StateReader<'_>) -> Option<Vec<PublicKey>> {
    let user = user_of(&seen.device, state)?;
    let mut devices = if seen.focused { devices_of(&user, state)? } else { vec![seen.device] };
    devices.retain(|device| subscription(device, state).is_some());
    Some(devices)
}
