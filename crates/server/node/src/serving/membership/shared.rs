//! The membership state machine behind a mutex, with its clock and notifications of its changes.

use crate::process::Clock;
use outvote_crypto::{CommitteeChain, Verifier};
use outvote_membership::{AddressBook, Forged, Input, Membership, MembershipState, Notice};
use outvote_types::Instant;
use outvote_types::news::MembershipGossip;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, watch};

/// The state machine, shared by its driver and by the tasks that serve clients and operators.
pub(crate) struct SharedMembership {
    machine: Mutex<Membership>,
    pub(crate) verifier: Arc<Verifier>,
    clock: Clock,
    version: watch::Sender<u64>,
    revision: watch::Sender<u64>,
    /// Wakes the driver when another task has given the state machine work.
    pub(super) has_work: Notify,
}

/// Read-only access to the membership state, which holds the lock.
pub(crate) struct StateGuard<'a>(MutexGuard<'a, Membership>);

impl Deref for StateGuard<'_> {
    type Target = MembershipState;

    fn deref(&self) -> &MembershipState {
        &self.0.state
    }
}

impl SharedMembership {
    /// Creates the state machine for a node that has followed `lineage` to its end.
    pub(crate) fn new(lineage: Arc<CommitteeChain>, addresses: AddressBook) -> Self {
        let verifier = Arc::new(Verifier::default());
        Self {
            machine: Mutex::new(Membership::new(MembershipState::new(lineage, addresses, verifier.clone()))),
            verifier,
            clock: Clock::start(),
            version: watch::Sender::new(0),
            revision: watch::Sender::new(0),
            has_work: Notify::new(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, Membership> {
        // Each part is updated in a single step, so a panic cannot leave unverified data here.
        let mut machine = self.machine.lock().unwrap_or_else(PoisonError::into_inner);
        machine.state.set_time(self.clock.now(), Clock::wall());
        machine
    }

    pub(crate) fn known(&self) -> StateGuard<'_> {
        StateGuard(self.lock())
    }

    /// Changes the state machine, logs its notices, and wakes the tasks that watch it.
    pub(crate) fn update<T>(&self, update: impl FnOnce(&mut Membership) -> T) -> T {
        let mut machine = self.lock();
        let outcome = update(&mut machine);
        for (sender, now) in [(&self.version, machine.state.version()), (&self.revision, machine.revision())]
        {
            sender.send_if_modified(|before| std::mem::replace(before, now) != now);
        }
        machine.state.take_notices().into_iter().for_each(log);
        outcome
    }

    /// Watches [`MembershipState::version`].
    pub(crate) fn versions(&self) -> watch::Receiver<u64> {
        self.version.subscribe()
    }

    /// Watches [`Membership::revision`].
    pub(crate) fn revisions(&self) -> watch::Receiver<u64> {
        self.revision.subscribe()
    }

    /// Returns the time until the state machine's clock reaches `at`.
    pub(crate) fn until(&self, at: Instant) -> Duration {
        self.clock.until(at)
    }

    /// Verifies and merges a gossip message from any sender.
    pub(crate) fn take(&self, received: &MembershipGossip) -> Result<(), Forged> {
        self.update(|machine| machine.state.take(received))
    }

    /// Like `update`, for changes that may give the driver work without changing the version.
    pub(crate) fn control(&self, update: impl FnOnce(&mut Membership)) {
        self.update(update);
        self.has_work.notify_one();
    }

    pub(crate) fn handle(&self, input: Input) {
        self.control(|machine| machine.handle(input));
    }
}

impl fmt::Debug for SharedMembership {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("SharedMembership").finish_non_exhaustive()
    }
}

fn log(notice: Notice) {
    match notice {
        Notice::Cancelled(change) => tracing::warn!(
            change = change.to_hex(),
            "this open change was cancelled because another change took effect first: propose it again \
             if it is still needed"
        ),
        Notice::RemovalKept(change) => tracing::warn!(
            change = change.to_hex(),
            "the replica that this change removes has got new keys, so this replica has renewed your \
             approval. Withdraw the approval if you no longer want the change"
        ),
        Notice::Fork(description) => tracing::error!("{description}"),
        Notice::InvalidGossip(address) => {
            tracing::debug!(
                address,
                "ignoring an invalid item in the membership information that a peer sent"
            );
        }
        Notice::CannotRejoin(reason) => tracing::error!("this restored replica cannot rejoin: {reason}"),
        Notice::RejoiningApproved(replica) => tracing::warn!(
            "replica {replica} was restored from a backup, and this replica has approved its new keys"
        ),
        Notice::RejoiningContested(replica) => tracing::warn!(
            "replica {replica} was still running after its key asked to replace it, so this replica will never \
             approve that request automatically. Approve it only if the owner of replica {replica} asks you to"
        ),
        Notice::OwnPlaceRequested(change) => tracing::warn!(
            change = change.to_hex(),
            "this replica's own key has asked to replace it with another machine. If that was not you, somebody \
             has restored your backup or stolen your keys: warn the other members"
        ),
        Notice::DifferentState => tracing::error!(
            "executing the fetched blocks produced a different state than on the members, so this node \
             refuses to join the committee with that state. If the application's logic has changed, it copies \
             a checkpoint instead. Otherwise, check that it runs the same version as the members"
        ),
    }
}
