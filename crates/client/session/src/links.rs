//! Tracks which replicas are reachable and which one is probably the leader.

use crate::tunables::{BASE_VIEW_TIMEOUT_MS, MAX_VIEW_TIMEOUT_MS};
use outvote_types::client::Hint;
use outvote_types::{Instant, Quorum, ReplicaId, View};

/// The pool's knowledge of its connections to the replicas.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    quorum: Quorum,
    up: Vec<bool>,
    /// Each replica's latest hint. `heard_at` holds the time at which it arrived.
    hints: Vec<Hint>,
    heard_at: Vec<Instant>,
    /// The highest view and, independently, the highest view timeout that `f + 1` replicas have
    /// reached.
    agreed: (View, u32),
    turn: usize,
}

impl Links {
    pub(crate) fn new(quorum: Quorum, seed: u64) -> Self {
        let n = quorum.n();
        // Start the rotation at a different replica for each client, to spread the load.
        let turn = usize::try_from(seed % u64::try_from(n).unwrap_or(1)).unwrap_or(0);
        let hints = vec![Hint::default(); n];
        let agreed = (View(0), 0);
        Self { quorum, up: vec![false; n], hints, heard_at: vec![Instant(0); n], agreed, turn }
    }

    pub(crate) fn set(&mut self, peer: ReplicaId, up: bool) -> bool {
        match self.up.get_mut(peer.index()) {
            Some(slot) if *slot != up => {
                *slot = up;
                if !up {
                    // Forget the replica's timeout and load reports, which are now stale. It sends
                    // new ones when it reconnects.
                    self.update_hint(peer, Hint { view: self.hints[peer.index()].view, ..Hint::default() });
                }
                true
            }
            _ => false,
        }
    }

    pub(crate) fn is_up(&self, peer: ReplicaId) -> bool {
        self.up.get(peer.index()).copied().unwrap_or(false)
    }

    /// Records a replica's hint, and returns true if the probable leader has changed.
    pub(crate) fn on_hint(&mut self, now: Instant, from: ReplicaId, hint: Hint) -> bool {
        if let Some(heard_at) = self.heard_at.get_mut(from.index()) {
            *heard_at = now;
        }
        self.update_hint(from, hint)
    }

    fn update_hint(&mut self, from: ReplicaId, hint: Hint) -> bool {
        let Some(slot) = self.hints.get_mut(from.index()).filter(|slot| **slot != hint) else {
            return false;
        };
        *slot = hint;
        let before = self.leader();
        let view = self.reached(|hint| hint.view);
        self.agreed = (view, self.reached(|hint| hint.window_ms));
        self.leader() != before
    }

    /// Returns the highest value that at least `f + 1` replicas have reached, which means that an
    /// honest replica has reached it.
    fn reached<T: Ord + Default>(&self, of: impl Fn(&Hint) -> T) -> T {
        let mut claims: Vec<T> = self.hints.iter().map(of).collect();
        claims.sort_unstable_by(|a, b| b.cmp(a));
        claims.into_iter().nth(self.quorum.f()).unwrap_or_default()
    }

    /// Returns the highest view that `f + 1` replicas have reached, so a liar cannot pose as the
    /// leader.
    pub(crate) const fn view(&self) -> View {
        self.agreed.0
    }

    /// R4: returns the longest view timeout, in milliseconds, that `f + 1` replicas have reached,
    /// so a liar cannot make the client wait longer.
    pub(crate) fn view_timeout_ms(&self) -> u64 {
        u64::from(self.agreed.1).clamp(BASE_VIEW_TIMEOUT_MS, MAX_VIEW_TIMEOUT_MS)
    }

    /// P5: returns true if `f + 1` replicas, and thus at least one honest one, have reported
    /// congestion since `then`.
    pub(crate) fn is_congested_since(&self, then: Instant) -> bool {
        let crowded =
            self.hints.iter().zip(&self.heard_at).filter(|(hint, at)| hint.is_crowded && **at >= then);
        crowded.count() >= self.quorum.weak()
    }

    pub(crate) fn leader(&self) -> ReplicaId {
        self.quorum.leader(self.view())
    }

    pub(crate) fn reachable(&self) -> Vec<ReplicaId> {
        self.quorum.members().filter(|id| self.is_up(*id)).collect()
    }

    /// R4: returns the `f + 1` reachable replicas that get a request first: the probable leader,
    /// and others in rotation. If one replica is enough and the leader is unreachable, returns the
    /// next leader instead.
    pub(crate) fn initial_targets(&self) -> Vec<ReplicaId> {
        let leader = self.leader();
        let others: Vec<ReplicaId> = self.reachable().into_iter().filter(|id| *id != leader).collect();
        let start = match self.quorum.weak() {
            1 => others.iter().position(|id| *id > leader).unwrap_or(0),
            _ => self.turn.checked_rem(others.len()).unwrap_or(0),
        };
        let in_turn = others.iter().cycle().skip(start).take(others.len()).copied();
        core::iter::once(leader)
            .filter(|id| self.is_up(*id))
            .chain(in_turn)
            .take(self.quorum.weak())
            .collect()
    }

    /// R4: advances the rotation, so that the next requests go to different followers. Only
    /// replicas that know of a request can notice that the leader is delaying it. If the same `f`
    /// followers got every request, no quorum would ever suspect a deliberately slow leader.
    pub(crate) fn turn(&mut self) {
        self.turn = self.turn.checked_add(1).unwrap_or(0);
    }
}
