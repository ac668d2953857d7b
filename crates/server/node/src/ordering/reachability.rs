//! Tracks which peers are reachable. An open connection is not enough, because the operating system
//! keeps the connection of a hung or suspended process alive.

use outvote_types::{Instant, ReplicaId};

/// A member that has sent nothing for this many microseconds counts as unreachable. Every member
/// sends a message at least every four seconds, even when idle (T3, T8). A busy machine may delay
/// one of these messages, but this limit requires two in a row to be missing.
const SILENT_US: u64 = 10_000_000;
/// A connection that has been silent for this many microseconds is replaced (F-N11). By then, the
/// silence has been logged, and the other side has noticed it too.
const REDIAL_US: u64 = 15_000_000;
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
    /// The time since the last message, connection change or redial, in microseconds.
    silent_us: u64,
    /// True from a long silence on an open connection until the next message. A new connection does
    /// not clear it, or a mute member would seem to return after every redial.
    is_silent: bool,
    /// How long the member has been unreachable, in microseconds.
    offline_us: u64,
}

impl Member {
    const fn is_reached(&self) -> bool {
        self.up && !self.is_silent
    }

    /// Advances the timers. Reports each outage once when it begins and once when it ends.
    fn pass(&mut self, passed_us: u64) -> Option<ReachabilityChange> {
        self.silent_us = self.silent_us.saturating_add(passed_us);
        self.is_silent |= self.up && self.silent_us >= SILENT_US;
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
            member.up = up;
            member.silent_us = 0;
        }
    }

    /// Records that any message arrived from `peer`.
    pub(crate) fn on_message(&mut self, peer: ReplicaId) {
        if let Some(member) = self.members.get_mut(peer.index()) {
            member.is_silent = false;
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

    /// Returns a member whose connections should be replaced, and restarts its timer.
    pub(crate) fn next_redial(&mut self) -> Option<ReplicaId> {
        let mut members = (0..).map(ReplicaId).zip(&mut self.members);
        let (id, member) = members.find(|(_, member)| member.up && member.silent_us >= REDIAL_US)?;
        member.silent_us = 0;
        Some(id)
    }

    /// Returns true if `peer` is connected and has sent a message recently.
    pub(crate) fn reaches(&self, peer: ReplicaId) -> bool {
        self.members.get(peer.index()).is_some_and(Member::is_reached)
    }
}

#[cfg(test)]
mod tests {
    use super::{Reachability, ReachabilityChange};
    use outvote_types::{Instant, ReplicaId};

    const IDLE: ReplicaId = ReplicaId(1);
    const FROZEN: ReplicaId = ReplicaId(2);
    const UNLINKED: ReplicaId = ReplicaId(3);
    const SECOND_US: u64 = 1_000_000;

    /// Both have a link, and the clock stands at a minute.
    fn linked() -> (Reachability, Instant) {
        let mut members = Reachability::new(ReplicaId(0), 4);
        let now = Instant(60 * SECOND_US);
        members.poll(now);
        members.on_link(IDLE, true);
        members.on_link(FROZEN, true);
        (members, now)
    }

    /// So many seconds pass, with two looks in each.
    fn pass(members: &mut Reachability, now: Instant, seconds: u64) -> Instant {
        (0..2 * seconds).fold(now, |now, _| {
            let now = now.plus(SECOND_US / 2);
            members.poll(now);
            now
        })
    }

    // T3
    #[test]
    fn a_member_that_is_silent_for_ten_seconds_is_offline_despite_its_connection() {
        let (mut members, mut now) = linked();
        for second in 1..=60 {
            now = pass(&mut members, now, 1);
            assert_eq!(members.reaches(FROZEN), second < 10, "after {second} s");
            assert!(members.reaches(IDLE) && !members.reaches(UNLINKED), "after {second} s");
            members.on_message(IDLE);
        }
        members.on_message(FROZEN);
        assert!(members.reaches(FROZEN), "it goes on");
        members.on_link(FROZEN, false);
        assert!(!members.reaches(FROZEN), "a link that ended is noticed at once");
        // Another process, perhaps: it has as long as the first one had.
        pass(&mut members, now, 20);
        members.on_link(FROZEN, true);
        assert!(members.reaches(FROZEN));
    }

    #[test]
    fn a_silent_member_is_redialled_regularly_and_stays_offline_until_it_sends_a_message() {
        let (mut members, mut now) = linked();
        let mut redials = Vec::new();
        for second in 1..=50 {
            now = pass(&mut members, now, 1);
            members.on_message(IDLE);
            while let Some(peer) = members.next_redial() {
                redials.push((second, peer));
                members.on_link(peer, false);
                members.on_link(peer, true);
            }
            assert_eq!(members.reaches(FROZEN), second < 10, "after {second} s");
        }
        assert_eq!(redials, [(15, FROZEN), (30, FROZEN), (45, FROZEN)]);
        members.on_message(FROZEN);
        assert!(members.reaches(FROZEN));
    }

    #[test]
    fn a_replica_that_was_suspended_does_not_consider_others_silent() {
        let (mut members, now) = linked();
        let now = now.plus(3_600 * SECOND_US);
        members.poll(now);
        assert!(members.reaches(IDLE) && members.reaches(FROZEN), "what they said is still to be read");
        members.on_message(IDLE);
        pass(&mut members, now, 9);
        assert!(members.reaches(IDLE) && !members.reaches(FROZEN));
    }

    #[test]
    fn each_outage_and_recovery_is_logged_once_but_a_flapping_connection_is_not() {
        let (mut members, start) = linked();
        let mut told = Vec::new();
        for second in 1..=60 {
            // Its link is down at every other look.
            members.on_link(IDLE, second % 2 == 0);
            match second {
                20 => members.on_link(UNLINKED, true),
                25 => members.on_link(UNLINKED, false),
                55 => members.on_message(FROZEN),
                _ => {}
            }
            let news = members.poll(start.plus(second * SECOND_US));
            told.extend(news.into_iter().map(|(peer, presence)| (second, peer, presence)));
        }
        let expected = [
            (2, UNLINKED, ReachabilityChange::Unlinked),
            (12, FROZEN, ReachabilityChange::Silent),
            (20, UNLINKED, ReachabilityChange::Back),
            (27, UNLINKED, ReachabilityChange::Unlinked),
            (55, FROZEN, ReachabilityChange::Back),
        ];
        assert_eq!(told, expected);
    }
}
