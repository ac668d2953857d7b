//! Runs each replica's budgets for clients' requests (P17), as the client connections of a real
//! node do. The waiting of requests for their turn (P14) has a cost model in
//! `crates/engine/admission`.

use crate::machine::Machine;
use crate::world::World;
use outvote_admission::{Busy, Candidate, Load};
use outvote_replica::{Event, Space};
use outvote_types::{ReplicaId, Request};

impl Machine {
    /// Decides whether a client's request with valid signatures may enter the pool.
    pub(crate) fn check_budget(&mut self, now_us: u64, request: &Request) -> Result<(), Busy> {
        let candidate = Candidate::of(request);
        let is_disk_nearly_full = self.space != Space::Enough;
        let pooled = self.replica.as_ref().map_or(0, |replica| replica.requests_in_progress().pooled);
        self.admission.on_load(Load { pooled, ..Load::default() });
        self.admission.set_disk_nearly_full(is_disk_nearly_full);
        let executor = self.executor().filter(|_| self.admission.needs_standing(&candidate));
        let standing = executor.and_then(|executor| executor.standing(request, is_disk_nearly_full).ok());
        self.admission.on_verified(self.monotonic(now_us), 0, &candidate, standing)
    }
}

impl World {
    /// Tells a running replica how much disk space is left (D29, D30).
    pub fn set_space(&mut self, at: ReplicaId, space: Space) {
        self.machines[at.index()].space = space;
        self.feed(at, Event::Space(space));
    }
}
