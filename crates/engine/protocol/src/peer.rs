//! Per-peer state: connection status, last contact and fetch rate limits.

use crate::durable::{HighestStatements, SentReminder};
use crate::limits::{PERFORMANCE_PERIOD_US, QUIET_INTERVAL_US, SILENT_LEADER_US};
use crate::output::Recipients;
use crate::replica::Replica;
use outvote_types::{Instant, Pace, ReplicaId, Status};

/// The kinds of fetch, each with its own rate limit. A lagging replica's requests for single blocks
/// must not use up the allowance for the ranges or state that would let it catch up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FetchKind {
    /// One block, or some of its batches.
    Piece,
    /// A range of blocks, or a part of the state.
    Range,
}

/// This replica's knowledge of one peer.
#[derive(Debug)]
pub(crate) struct Peer {
    /// Whether the authenticated connection is up.
    pub(crate) up: bool,
    /// When the connection was lost, if it was up before.
    pub(crate) down_since: Option<Instant>,
    /// When the peer's last message arrived, or the startup time if none has.
    pub(crate) heard: Instant,
    /// Whether any message has arrived from the peer.
    pub(crate) has_sent_message: bool,
    /// The peer's latest STATUS. It is only a hint, and is not trusted without certificates (C8).
    pub(crate) status: Option<Status>,
    /// The peer's latest PACE on this connection.
    pub(crate) pace: Pace,
    /// When this replica last responded to the peer's STATUS.
    pub(crate) answered: Option<Instant>,
    /// The peer's highest signed statements, for reminders (D22).
    pub(crate) statements: HighestStatements,
    /// The reminder that was sent when the peer connected.
    pub(crate) shown: SentReminder,
    fetch_period: Instant,
    fetches: [u32; 2],
}

impl Peer {
    pub(crate) fn new(now: Instant, statements: HighestStatements) -> Self {
        Self {
            up: false,
            down_since: None,
            heard: now,
            has_sent_message: false,
            status: None,
            pace: Pace::Normal,
            answered: None,
            statements,
            shown: SentReminder::default(),
            fetch_period: now,
            fetches: [0; 2],
        }
    }

    /// Returns true if the peer is connected or has recently sent a message.
    pub(crate) const fn is_reachable(&self, now: Instant) -> bool {
        self.up || (self.has_sent_message && now.since(self.heard) < SILENT_LEADER_US)
    }

    /// T2: returns true if the peer has long been silent, or is disconnected and has sent nothing
    /// since startup.
    pub(crate) const fn is_silent(&self, now: Instant) -> bool {
        let excused_us = if matches!(self.pace, Pace::Slow) { QUIET_INTERVAL_US } else { 0 };
        now.since(self.heard.plus(excused_us)) >= SILENT_LEADER_US || !(self.up || self.has_sent_message)
    }

    /// Counts a fetch, and returns true if it is within this second's rate limit for its kind.
    pub(crate) const fn may_fetch(&mut self, now: Instant, kind: FetchKind, max: u32) -> bool {
        if now.since(self.fetch_period) >= PERFORMANCE_PERIOD_US {
            self.fetch_period = now;
            self.fetches = [0; 2];
        }
        let count = &mut self.fetches[kind as usize];
        *count = count.saturating_add(1);
        *count <= max
    }
}

impl Replica {
    /// Updates the time since which a quorum has been reachable.
    pub(crate) fn update_reachability(&mut self) {
        let needed = self.quorum.quorum().saturating_sub(1);
        // Stop counting as soon as a quorum is reached.
        let has_reach = self.linked >= needed
            || self.peers.iter().filter(|peer| peer.is_reachable(self.now)).take(needed).count() == needed;
        let since = self.view_change.reachable_since;
        self.view_change.reachable_since = has_reach.then(|| since.unwrap_or(self.now));
    }

    pub(crate) const fn reaches_quorum(&self) -> bool {
        self.view_change.reachable_since.is_some()
    }

    pub(crate) fn on_link(&mut self, peer: ReplicaId, up: bool) {
        let now = self.now;
        let Some(state) = self.peers.get_mut(peer.index()) else { return };
        let was_up = core::mem::replace(&mut state.up, up);
        // T9: the next connection may lead to a restarted process, which expects heartbeats.
        state.pace = Pace::Normal;
        if up {
            state.down_since = None;
            self.remind(peer);
            // T3, T6: resend the messages that may have been lost with the old connection.
            self.send_status(Recipients::One(peer));
            self.resend_to(Recipients::One(peer));
            self.show_evidence(peer);
        } else if was_up {
            state.down_since = Some(now);
        }
        let linked = self.peers.iter().filter(|peer| peer.up).count();
        if core::mem::replace(&mut self.linked, linked) == 0 {
            self.linked_since = now;
        }
        self.wake();
    }
}
