//! Limits the memory and the repeated requests of each connection (B1, P8).
//!
//! A connection that exceeds a limit is not read for a while. Its further requests stay in its
//! socket, where they cost the replica nothing.

use outvote_types::Instant;
use std::collections::BTreeMap;

/// Identifies a client's connection. IDs are never reused.
pub type ConnectionId = u64;

/// The memory for all requests that are waiting, or are on their way to the request pool.
const ALL_BYTES_MAX: usize = 64 << 20;
/// A connection is not read while it uses more memory than this.
const OWN_BYTES_MAX: usize = 16 << 20;
/// The memory that a connection may use even if the rest is taken. It is also the limit until the
/// connection has sent a valid signature.
const GUARANTEED_BYTES: usize = 72 << 10;
/// How often a connection that uses too much memory checks again.
const MEMORY_PAUSE_US: u64 = 5_000;
/// The repeats that a new connection may send for free, and the most that it can earn.
const CREDIT: (u64, u64) = (2, 65_536);
/// The burst of unearned repeats, as a duration at their full rate.
const BURST_US: u64 = 1_000_000;
/// The longest pause, so that closed connections do not keep delaying the others.
const PAUSE_MAX_US: u64 = 10_000_000;

#[derive(Debug, Default)]
struct Connection {
    bytes: usize,
    has_valid_signature: bool,
    /// True if the connection's latest new request was large, or its session's history short.
    has_low_priority: bool,
    credit: u64,
    has_exceeded_credit: bool,
    paused_until: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct Connections {
    open: BTreeMap<ConnectionId, Connection>,
    /// The memory in use, including that of closed connections.
    pub(crate) bytes: usize,
    /// The time by which all unearned repeats so far are paid for.
    repeats_paid_at: Instant,
}

impl Connections {
    pub(crate) fn open(&mut self, id: ConnectionId) {
        self.open.insert(id, Connection { credit: CREDIT.0, ..Connection::default() });
    }

    pub(crate) fn close(&mut self, id: ConnectionId) {
        self.open.remove(&id);
    }

    pub(crate) fn is_idle(&self, id: ConnectionId) -> bool {
        self.open.get(&id).is_none_or(|connection| connection.bytes == 0)
    }

    pub(crate) fn try_reserve(&mut self, id: ConnectionId, bytes: usize) -> bool {
        let Some(connection) = self.open.get_mut(&id) else { return false };
        let fits = self.bytes + bytes <= ALL_BYTES_MAX || connection.bytes + bytes <= GUARANTEED_BYTES;
        if fits {
            connection.bytes += bytes;
            self.bytes += bytes;
        }
        fits
    }

    pub(crate) fn release(&mut self, id: ConnectionId, bytes: usize) {
        self.bytes -= bytes;
        if let Some(connection) = self.open.get_mut(&id) {
            connection.bytes -= bytes;
        }
    }

    pub(crate) fn note_valid_signature(&mut self, id: ConnectionId) {
        if let Some(connection) = self.open.get_mut(&id) {
            connection.has_valid_signature = true;
        }
    }

    pub(crate) fn has_valid_signature(&self, id: ConnectionId) -> bool {
        self.open.get(&id).is_some_and(|connection| connection.has_valid_signature)
    }

    pub(crate) fn set_has_low_priority(&mut self, id: ConnectionId, has_low_priority: bool) {
        if let Some(connection) = self.open.get_mut(&id) {
            connection.has_low_priority = has_low_priority;
        }
    }

    pub(crate) fn has_low_priority(&self, id: ConnectionId) -> bool {
        self.open.get(&id).is_some_and(|connection| connection.has_low_priority)
    }

    /// P8: a slow request causes a broadcast, and an inquiry about its outcome.
    pub(crate) fn earn_credit(&mut self, id: ConnectionId, is_newcomer: bool) {
        if let Some(connection) = self.open.get_mut(&id) {
            let repeats = if is_newcomer { u64::from(!connection.has_exceeded_credit) } else { 2 };
            connection.credit = (connection.credit + repeats).min(CREDIT.1);
        }
    }

    /// P8: unearned repeats share one rate, so a thousand connections cost no more than one.
    pub(crate) fn charge_repeats(&mut self, now: Instant, id: ConnectionId, count: u64, per_second: u64) {
        let Some(connection) = self.open.get_mut(&id) else { return };
        let unearned = count.saturating_sub(connection.credit);
        connection.credit = connection.credit.saturating_sub(count);
        if unearned > 0 {
            connection.has_exceeded_credit = true;
            let paid_at = self.repeats_paid_at.max(now).plus(unearned * 1_000_000 / per_second);
            self.repeats_paid_at = paid_at.min(now.plus(BURST_US + PAUSE_MAX_US));
            connection.paused_until = Instant(self.repeats_paid_at.0.saturating_sub(BURST_US));
        }
    }

    pub(crate) fn pause_us(&self, now: Instant, id: ConnectionId) -> u64 {
        let Some(connection) = self.open.get(&id) else { return 0 };
        let is_limited = !connection.has_valid_signature || self.bytes > ALL_BYTES_MAX / 2;
        let is_full = connection.bytes > if is_limited { GUARANTEED_BYTES } else { OWN_BYTES_MAX };
        connection.paused_until.since(now).max(if is_full { MEMORY_PAUSE_US } else { 0 })
    }
}
