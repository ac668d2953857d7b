//! A non-blocking handle for sending frames to other replicas.

use crate::hello::Class;
use crate::links::Shared;
use crate::outbox::Outbox;
use crate::overlay::{Overlay, Path, RelayState};
use outvote_types::ReplicaId;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The state of the connections to one peer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerState {
    /// Whether both connections are established.
    pub up: bool,
    /// The number of connections established since startup.
    pub connects: u64,
    /// The number of bytes queued for the peer.
    pub queued_bytes: usize,
    /// The number of frames dropped because the peer's queue was full.
    pub dropped_frames: u64,
    /// Why the last attempt or connection failed.
    pub last_error: Option<String>,
}

/// Sends frames to other replicas. It is cheap to clone and never blocks.
#[derive(Clone)]
pub struct PeerSender {
    pub(crate) shared: Arc<Shared>,
}

impl std::fmt::Debug for PeerSender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "PeerSender of member {}", self.shared.me)
    }
}

impl PeerSender {
    /// Queues a frame for one peer. Does nothing if `to` is this replica or is not in the
    /// committee.
    pub fn send(&self, to: ReplicaId, urgent: bool, frame: Arc<[u8]>) {
        if let Some(outbox) = self.outbox(to, if urgent { Class::Urgent } else { Class::Bulk }) {
            outbox.push(frame);
        }
    }

    /// Queues an urgent frame for one peer, or for all if `to` is `None`. Unlike other frames, it
    /// never waits for a later connection.
    pub fn send_perishable(&self, to: Option<ReplicaId>, frame: &Arc<[u8]>) {
        let members = (0..).map(ReplicaId).take(self.shared.members());
        let recipients = members.filter(|id| to.is_none_or(|to| to == *id));
        for outbox in recipients.filter_map(|id| self.outbox(id, Class::Urgent)) {
            outbox.push_perishable(frame.clone());
        }
    }

    fn outbox(&self, to: ReplicaId, class: Class) -> Option<&Outbox> {
        (to != self.shared.me && to.index() < self.shared.members()).then(|| self.shared.outbox(to, class))
    }

    /// Queues a frame for all other replicas without copying it.
    pub fn send_to_others(&self, urgent: bool, frame: &Arc<[u8]>) {
        for to in (0..).map(ReplicaId).take(self.shared.members()) {
            self.send(to, urgent, frame.clone());
        }
    }

    /// Changes the address at which a peer is dialled (H25). Existing connections stay open.
    pub fn set_address(&self, of: ReplicaId, address: &str) {
        self.shared.set_address(of, address);
    }

    /// Replaces the TCP connections to a peer that has gone silent. After an outage, TCP may wait
    /// as long again before it retransmits, whereas a new connection works at once. The overlay
    /// detects dead paths by itself, so its connections stay open. An application's transport may
    /// not, so its streams are replaced too.
    ///
    /// Does nothing if an unfinished frame has grown since the previous call. On a slow network,
    /// one large frame can hold up all others for a long time.
    pub fn redial(&self, peer: ReplicaId) {
        if matches!(self.shared.path(peer), Some(Path::Tcp | Path::Custom))
            && !self.shared.is_frame_arriving(peer).swap(false, Ordering::Relaxed)
        {
            self.shared.drop_links(peer);
        }
    }

    /// Returns each peer's connection state, in committee order. This replica's own entry is empty.
    #[must_use]
    pub fn states(&self) -> Vec<PeerState> {
        self.shared.states()
    }

    /// Returns the path that frames to a peer take, or `None` while its link is down.
    #[must_use]
    pub fn path(&self, to: ReplicaId) -> Option<Path> {
        self.shared.path(to)
    }

    /// Returns the state of each relay that this replica may use.
    #[must_use]
    pub fn relays(&self) -> Vec<RelayState> {
        self.shared.connector.overlay().map(Overlay::relays).unwrap_or_default()
    }

    /// Returns the number of incoming connections that were rejected, and the latest reason.
    #[must_use]
    pub fn refusals(&self) -> (u64, Option<String>) {
        self.shared.refusals()
    }
}
