//! Runs the state machine of `outvote-admission`, which makes every decision, for all threads.
//!
//! The core thread must not wait for clients, so it never takes the state machine's lock. It leaves
//! notices instead, which the next step reads.

use super::ConnectionId;
use crate::process::locked;
use outvote_admission::{Admission, Executed, Load, Policy, RawRequest, Reserved};
use outvote_types::{Instant, OrderedBlock, PublicKey, WallTime};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// The state machine's time at startup. It is far from zero, which stands for "never".
const STARTED_AT: Instant = Instant(30 * 86_400 * 1_000_000);
/// B1: this many unread notices of committed blocks cause a step.
const COMMITTED_MAX: usize = 16;

/// Requests of one connection whose turn has come.
pub(super) struct Admitted {
    pub(super) requests: Vec<RawRequest>,
    /// P16: when the requests arrived, if they were held.
    pub(super) held_since: Option<std::time::Instant>,
    pub(super) turn: TurnGuard,
}

/// Ends a turn when it is dropped.
pub(super) struct TurnGuard(Arc<Mailbox>, EndedTurn);

/// A turn's connection, and what the turn has reserved.
type EndedTurn = (ConnectionId, Reserved);

impl Drop for TurnGuard {
    fn drop(&mut self) {
        self.0.post(|notices| notices.ended.push(self.1));
    }
}

#[derive(Debug, Default)]
struct Notices {
    load: Load,
    committed: Vec<(Instant, Arc<OrderedBlock>)>,
    ended: Vec<EndedTurn>,
    /// True if a notice has arrived since the last step began.
    are_new: bool,
    /// True if requests are waiting for room, so that every notice must cause a step.
    are_awaited: bool,
}

#[derive(Debug, Default)]
struct Mailbox {
    notices: Mutex<Notices>,
    wake: Notify,
}

impl Mailbox {
    fn post(&self, write: impl FnOnce(&mut Notices)) {
        let mut notices = locked(&self.notices);
        write(&mut notices);
        notices.are_new = true;
        let is_urgent = notices.are_awaited || notices.committed.len() >= COMMITTED_MAX;
        drop(notices);
        if is_urgent {
            self.wake.notify_one();
        }
    }
}

#[derive(Debug)]
struct Driver {
    admission: Admission,
    /// The channels are unbounded, because the state machine limits the turns in progress.
    connections: BTreeMap<ConnectionId, UnboundedSender<Admitted>>,
    /// The time until which `SharedAdmission::run` sleeps.
    wake_at: Option<Instant>,
}

#[derive(Debug)]
pub(crate) struct SharedAdmission {
    started: std::time::Instant,
    driver: Mutex<Driver>,
    mailbox: Arc<Mailbox>,
    is_crowded: AtomicBool,
    is_crowded_for_low_priority: AtomicBool,
    /// B3: true while a session has too many subscribers. Its results then go to the connection
    /// that submitted its request first, and a liar's replay could overtake a held copy.
    pub(super) has_crowded_session: AtomicBool,
}

impl Default for SharedAdmission {
    fn default() -> Self {
        let admission = Admission::new(Policy::default());
        Self {
            started: std::time::Instant::now(),
            driver: Mutex::new(Driver { admission, connections: BTreeMap::new(), wake_at: None }),
            mailbox: Arc::default(),
            is_crowded: AtomicBool::new(false),
            is_crowded_for_low_priority: AtomicBool::new(false),
            has_crowded_session: AtomicBool::new(false),
        }
    }
}

impl SharedAdmission {
    fn now(&self) -> Instant {
        STARTED_AT.plus(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }

    fn real_time(&self, at: Instant) -> std::time::Instant {
        self.started + Duration::from_micros(at.since(STARTED_AT))
    }

    /// Passes the notices and then `input` to the state machine, and hands out the turns.
    pub(crate) fn step<T>(&self, input: impl FnOnce(&mut Admission, Instant) -> T) -> T {
        let Driver { admission, connections, wake_at } = &mut *locked(&self.driver);
        let now = self.now();
        let mut notices = locked(&self.mailbox.notices);
        let emptied = Notices { load: notices.load, ..Notices::default() };
        let Notices { load, committed, ended, .. } = std::mem::replace(&mut *notices, emptied);
        drop(notices);
        admission.on_load(load);
        for (id, reserved) in ended {
            admission.on_turn_ended(id, reserved);
        }
        for (at, ordered) in committed {
            let requests = ordered.block.batches.iter().flat_map(|batch| batch.requests.iter());
            admission.on_committed(at, requests.map(|one| (one.body.session, one.body.nonce, one.signature)));
        }
        let output = input(admission, now);
        for (id, given) in admission.poll(now) {
            let turn = TurnGuard(Arc::clone(&self.mailbox), (id, given.reserved));
            let held_since = given.held_since.map(|since| self.real_time(since));
            if let Some(connection) = connections.get(&id) {
                // If the connection has just closed, its turn simply ends.
                let _ = connection.send(Admitted { requests: given.requests, held_since, turn });
            }
        }
        self.is_crowded.store(admission.is_crowded(), Ordering::Relaxed);
        self.is_crowded_for_low_priority.store(admission.is_crowded_for_low_priority(), Ordering::Relaxed);
        let has_missed_notices = admission.is_blocked() && {
            let mut notices = locked(&self.mailbox.notices);
            notices.are_awaited = true;
            notices.are_new
        };
        let is_due_sooner = admission.wake_at().is_some_and(|due| wake_at.is_none_or(|at| due < at));
        if has_missed_notices || is_due_sooner {
            self.mailbox.wake.notify_one();
        }
        output
    }

    /// Reads the state machine, without a step.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Admission, Instant) -> T) -> T {
        read(&locked(&self.driver).admission, self.now())
    }

    /// Makes the steps that no connection causes. It never returns.
    pub(super) async fn run(&self) {
        loop {
            self.step(|_, _| ());
            let due = {
                let mut driver = locked(&self.driver);
                driver.wake_at = driver.admission.wake_at();
                driver.wake_at
            };
            let woken = self.mailbox.wake.notified();
            match due {
                Some(due) => drop(tokio::time::timeout_at(self.real_time(due).into(), woken).await),
                None => woken.await,
            }
        }
    }

    pub(super) fn open(&self, id: ConnectionId) -> UnboundedReceiver<Admitted> {
        let (sender, receiver) = unbounded_channel();
        let mut driver = locked(&self.driver);
        driver.admission.on_open(id);
        driver.connections.insert(id, sender);
        receiver
    }

    pub(super) fn close(&self, id: ConnectionId) {
        let mut driver = locked(&self.driver);
        driver.admission.on_close(id);
        driver.connections.remove(&id);
    }

    pub(super) fn owner_of(&self, session: &PublicKey) -> Option<ConnectionId> {
        self.read(|admission, _| admission.owner_of(session))
    }

    /// P5: returns true if this connection's clients should be told to slow down.
    pub(crate) fn is_crowded_for(&self, id: ConnectionId) -> bool {
        self.is_crowded.load(Ordering::Relaxed)
            || (self.is_crowded_for_low_priority.load(Ordering::Relaxed)
                && self.read(|admission, _| admission.is_crowded_for(id)))
    }

    pub(crate) fn note_load(&self, load: Load) {
        let before = locked(&self.mailbox.notices).load;
        if load != before {
            self.mailbox.post(|notices| notices.load = load);
        }
        // P16: a replica that has stopped following releases its copies at once.
        if load.relay_after_us == 0 && before.relay_after_us > 0 {
            self.mailbox.wake.notify_one();
        }
    }

    pub(crate) fn note_committed(&self, block: &Arc<OrderedBlock>) {
        let now = self.now();
        self.mailbox.post(|notices| notices.committed.push((now, Arc::clone(block))));
    }

    pub(crate) fn note_executed(&self, time: WallTime, requests: &[Executed]) {
        self.step(|admission, now| admission.on_executed(now, time, requests));
    }
}
