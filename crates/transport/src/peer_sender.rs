//! The members' end of the links: frames go in, and nobody waits.

use crate::hello::Class;
use crate::links::Shared;
use outvote_types::ReplicaId;
use std::sync::Arc;

/// How it stands with one peer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PeerState {
    /// Whether both connections work.
    pub up: bool,
    /// Connections made since the start.
    pub connects: u64,
    /// Bytes that wait for it.
    pub queued_bytes: usize,
    /// Frames that were dropped because it did not take them.
    pub dropped_frames: u64,
    /// Why the last attempt or connection failed.
    pub last_error: Option<String>,
}

/// Sends frames to members. Cheap to clone; never waits.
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
    /// Queues a frame for one member. Nothing happens for ourselves or for somebody who is no
    /// member.
    pub fn send(&self, to: ReplicaId, urgent: bool, frame: Arc<[u8]>) {
        if to != self.shared.me && to.index() < self.shared.members() {
            let class = if urgent { Class::Urgent } else { Class::Bulk };
            self.shared.outbox(to, class).push(frame);
        }
    }

    /// Queues a frame for all other members; they share its bytes.
    pub fn send_to_others(&self, urgent: bool, frame: &Arc<[u8]>) {
        for to in (0..).map(ReplicaId).take(self.shared.members()) {
            self.send(to, urgent, frame.clone());
        }
    }

    /// A member is dialled at this address from now on (H25). A link that stands stays.
    pub fn set_address(&self, of: ReplicaId, address: &str) {
        self.shared.set_address(of, address);
    }

    /// How it stands with each member, in the committee's order; nothing for ourselves.
    #[must_use]
    pub fn states(&self) -> Vec<PeerState> {
        self.shared.states()
    }

    /// How many connections were refused at our listener, and why the last one was.
    #[must_use]
    pub fn refusals(&self) -> (u64, Option<String>) {
        self.shared.refusals()
    }
}
