//! Limits the size of the requests in progress (P14). One request can contain a thousand operations
//! or a megabyte, so a window that only counted requests could hold many seconds of work.

use crate::facts::Candidate;
use crate::raw_request::RawRequest;
use crate::window::{Load, Reserved, Start};
use outvote_types::limits::MAX_REQUEST_BYTES;

/// A request's *size* is its length plus this much for each operation, which has to be executed.
const OPERATION_SIZE: usize = 128;
/// A request above this size is *large*. Small ones are limited well enough by their number.
const SMALL_SIZE_MAX: usize = 16 << 10;
/// A request up to this size may always reuse a nonce, because P8 limits the number of repeats.
const FREE_BYPASS_SIZE: usize = 1 << 10;
/// The lowest limit on the size in progress.
const LIMIT_MIN: usize = 4 << 20;
/// The highest limit, which leaves room in the request pool for small requests.
const LIMIT_MAX: usize = 12 << 20;
/// B1: the capacity that the request pool needs for the requests that admission control lets in.
pub const POOL_BYTES: usize = 16 << 20;

#[derive(Debug, Default)]
pub(crate) struct Space {
    /// The size of the requests that have had their turn, and have not reached the pool yet.
    verifying: usize,
    /// The same for requests that bypass the queue, because their nonces are already executed. They
    /// normally cause only a lookup, so they do not delay other requests.
    bypassing: usize,
    /// The size of the requests that have started in the current period.
    started: usize,
    per_second: u64,
    /// Once small requests of this size have started, a large one may exceed the limit. Small
    /// requests therefore cannot keep large ones out.
    owed_to_small: usize,
}

impl Space {
    /// Counts a request as in progress, until `reserved` is released.
    pub(crate) const fn reserve(&mut self, request: &RawRequest, start: Start, reserved: &mut Reserved) {
        let size = size(request);
        if matches!(start, Start::Bypass) {
            self.bypassing += size;
            reserved.bypassing_size += size;
            return;
        }
        self.owed_to_small = if is_large(request) { size } else { self.owed_to_small.saturating_sub(size) };
        self.started = self.started.saturating_add(size);
        self.verifying += size;
        reserved.size += size;
    }

    pub(crate) const fn release(&mut self, reserved: Reserved) {
        self.verifying -= reserved.size;
        self.bypassing -= reserved.bypassing_size;
    }

    pub(crate) fn end_period(&mut self, load: &Load, elapsed_us: u64) {
        self.per_second = (std::mem::take(&mut self.started) as u64).saturating_mul(1_000_000) / elapsed_us;
        // V2: the leader's blocks alone can use up a follower's space, which must not stop that
        // follower from forwarding a censored request.
        if self.used(load) < LIMIT_MAX {
            self.owed_to_small = 0;
        }
    }

    /// Returns the size that starts during this time, at the recent speed.
    pub(crate) fn started_in(&self, us: u64) -> usize {
        usize::try_from(self.per_second.saturating_mul(us) / 1_000_000).unwrap_or(usize::MAX)
    }

    const fn used(&self, load: &Load) -> usize {
        self.verifying + load.pooled_bytes + load.operations * OPERATION_SIZE
    }

    /// Even an exempt request has a limit, because its operations may take long to execute.
    pub(crate) fn admits_large(&self, load: &Load, target_us: u64) -> bool {
        let limit = self.started_in(target_us).clamp(LIMIT_MIN, LIMIT_MAX);
        self.used(load) < if self.owed_to_small == 0 { 2 * LIMIT_MAX } else { limit }
    }

    /// Returns true if a request that has bypassed the queue may enter the pool.
    pub(crate) const fn admits_bypassing(&self, load: &Load, request: &Candidate) -> bool {
        request.bytes + request.operations * OPERATION_SIZE <= FREE_BYPASS_SIZE
            || self.used(load) + self.bypassing < LIMIT_MAX
    }

    pub(crate) const fn is_pool_full(&self, load: &Load) -> bool {
        self.verifying + load.pooled_bytes > POOL_BYTES - MAX_REQUEST_BYTES
    }
}

const fn size(request: &RawRequest) -> usize {
    request.bytes.len() + request.operations * OPERATION_SIZE
}

/// Returns a large request's size as a multiple of the largest small one's.
pub(crate) const fn weight(request: &RawRequest) -> u64 {
    (size(request) / SMALL_SIZE_MAX) as u64
}

pub(crate) const fn is_large(request: &RawRequest) -> bool {
    size(request) > SMALL_SIZE_MAX
}
