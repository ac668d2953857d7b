//! Whom this replica hears. That a link stands says little: the system answers for a process that
//! hangs or was stopped.

use outvote_types::{Instant, ReplicaId};

/// A member of which nothing came for so long counts as away, microseconds. Each says how it stands
/// every second, also where there is nothing to do (T3). A busy machine delays one or two of these
/// words; here ten in a row are missing.
const SILENT_US: u64 = 10_000_000;
/// So much of the time between two looks counts at most, microseconds. A replica that was stopped
/// itself, or had no turn on a busy machine, has yet to take in what came meanwhile.
const LOOK_US: u64 = 1_000_000;
/// A member that was not reached for so long is named in the log, microseconds. So a link that is
/// dialled again at once leaves no line, and a liar that comes and goes fills no log.
const AWAY_US: u64 = 3_000_000;

/// What the operator is to be told of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Presence {
    /// There is no link to it.
    Unlinked,
    /// Its link stands, and nothing comes over it.
    Silent,
    /// It was one of these, and is heard again.
    Back,
}

/// How it stands with one member.
#[derive(Clone, Copy, Debug, Default)]
struct Member {
    /// Whether there is a link.
    up: bool,
    /// For how long nothing has come, microseconds.
    silent_us: u64,
    /// For how long no look has found it reached, microseconds.
    away_us: u64,
}

impl Member {
    const fn is_reached(&self) -> bool {
        self.up && self.silent_us < SILENT_US
    }

    /// Lets time pass. One absence is told once, and so is its end.
    fn pass(&mut self, passed_us: u64) -> Option<Presence> {
        self.silent_us = self.silent_us.saturating_add(passed_us);
        let was_told = self.away_us >= AWAY_US;
        if self.is_reached() {
            self.away_us = 0;
            return was_told.then_some(Presence::Back);
        }
        self.away_us = self.away_us.saturating_add(passed_us);
        let presence = if self.up { Presence::Silent } else { Presence::Unlinked };
        (!was_told && self.away_us >= AWAY_US).then_some(presence)
    }
}

/// How it stands with all of them.
#[derive(Debug)]
pub(crate) struct Reachability {
    me: ReplicaId,
    members: Vec<Member>,
    looked_at: Instant,
}

impl Reachability {
    /// No member has a link yet.
    pub(crate) fn new(me: ReplicaId, members: usize) -> Self {
        Self { me, members: vec![Member::default(); members], looked_at: Instant(0) }
    }

    /// A link went up or down.
    pub(crate) fn on_link(&mut self, peer: ReplicaId, up: bool) {
        if let Some(member) = self.members.get_mut(peer.index()) {
            (member.up, member.silent_us) = (up, 0);
        }
    }

    /// Something came, whatever it is.
    pub(crate) fn on_word(&mut self, peer: ReplicaId) {
        if let Some(member) = self.members.get_mut(peer.index()) {
            member.silent_us = 0;
        }
    }

    /// Time has passed: who has left or come back. To be called more often than once a second.
    pub(crate) fn look(&mut self, now: Instant) -> Vec<(ReplicaId, Presence)> {
        let passed = now.since(self.looked_at).min(LOOK_US);
        self.looked_at = now;
        let others = (0..).map(ReplicaId).zip(&mut self.members).filter(|(id, _)| *id != self.me);
        others.filter_map(|(id, member)| Some((id, member.pass(passed)?))).collect()
    }

    /// Whether there is a link to this member, and it is heard.
    pub(crate) fn reaches(&self, peer: ReplicaId) -> bool {
        self.members.get(peer.index()).is_some_and(Member::is_reached)
    }
}
