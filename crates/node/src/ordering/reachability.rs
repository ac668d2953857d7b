//! Tracks which peers are reachable. An open connection is not enough, because the operating system
//! keeps the connection of a hung or suspended process alive.

use outvote_types::{Instant, ReplicaId};

/// A member that has sent nothing for this many microseconds counts as unreachable. Every member
/// sends a message at least every four seconds, even when idle (T3, T8). A busy machine may delay
/// one of these messages, but this limit requires two in a row to be missing.
const SILENT_US: u64 = 10_000_000;
/// The maximum time that is counted between two checks, in microseconds. If this replica was itself
/// suspended or not scheduled, it has not yet read the messages that arrived meanwhile.
const STEP_MAX_US: u64 = 1_000_000;
/// A member is logged as unreachable only after this many microseconds. A quick reconnection
/// therefore logs nothing, and a liar cannot flood the log by reconnecting.
const OFFLINE_US: u64 = 3_000_000;

/// A change in a member's reachability that is reported to the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReachabilityChange {
    /// There is no connection to the member.
    Unlinked,
    /// The connection is open, but the member sends nothing.
    Silent,
    /// The member was reported as unreachable and is reachable again.
    Back,
}

/// The reachability of one member.
#[derive(Clone, Copy, Debug, Default)]
struct Member {
    /// True if a connection is open.
    up: bool,
    /// The time since the last message, in microseconds.
    silent_us: u64,
    /// How long the member has been unreachable, in microseconds.
    offline_us: u64,
}

impl Member {
    const fn is_reached(&self) -> bool {
        self.up && self.silent_us < SILENT_US
    }

    /// Advances the timers. Reports each outage once when it begins and once when it ends.
    fn pass(&mut self, passed_us: u64) -> Option<ReachabilityChange> {
        self.silent_us = self.silent_us.saturating_add(passed_us);
        let was_reported = self.offline_us >= OFFLINE_US;
        if self.is_reached() {
            self.offline_us = 0;
            return was_reported.then_some(ReachabilityChange::Back);
        }
        self.offline_us = self.offline_us.saturating_add(passed_us);
        let presence = if self.up { ReachabilityChange::Silent } else { ReachabilityChange::Unlinked };
        (!was_reported && self.offline_us >= OFFLINE_US).then_some(presence)
    }
}

/// The reachability of all members.
#[derive(Debug)]
pub(crate) struct Reachability {
    me: ReplicaId,
    members: Vec<Member>,
    checked_at: Instant,
}

impl Reachability {
    /// Creates a tracker in which no member is connected.
    pub(crate) fn new(me: ReplicaId, members: usize) -> Self {
        Self { me, members: vec![Member::default(); members], checked_at: Instant(0) }
    }

    /// Records that the connection to `peer` opened or closed.
    pub(crate) fn on_link(&mut self, peer: ReplicaId, up: bool) {
        if let Some(member) = self.members.get_mut(peer.index()) {
            (member.up, member.silent_us) = (up, 0);
        }
    }

    /// Records that any message arrived from `peer`.
    pub(crate) fn on_message(&mut self, peer: ReplicaId) {
        if let Some(member) = self.members.get_mut(peer.index()) {
            member.silent_us = 0;
        }
    }

    /// Advances the timers, and returns the members whose reachability should be reported. Must be
    /// called more than once per second.
    pub(crate) fn poll(&mut self, now: Instant) -> Vec<(ReplicaId, ReachabilityChange)> {
        let passed = now.since(self.checked_at).min(STEP_MAX_US);
        self.checked_at = now;
        let others = (0..).map(ReplicaId).zip(&mut self.members).filter(|(id, _)| *id != self.me);
        others.filter_map(|(id, member)| Some((id, member.pass(passed)?))).collect()
    }

    /// Returns true if `peer` is connected and has sent a message recently.
    pub(crate) fn reaches(&self, peer: ReplicaId) -> bool {
        self.members.get(peer.index()).is_some_and(Member::is_reached)
    }
}
