//! Every bound of the transport, with its reason. All can be lowered for tests.

use outvote_types::limits::MAX_MESSAGE_BYTES;
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

/// Bytes that anybody may send before being authenticated, TLS handshake included.
pub const MAX_UNAUTHENTICATED_BYTES: usize = 16 * 1024;
/// Connections that may wait to be taken at a port. The standard library allows 128, and after a
/// restart all clients come back at once.
pub const BACKLOG: i32 = 1024;
/// Small frames are joined into writes of about this size.
pub const WRITE_BATCH_BYTES: usize = 64 * 1024;

/// What counts as one address: an owner of one IPv6 address has 2^64 of them, which differ in the
/// second half.
#[must_use]
pub fn network(from: IpAddr) -> IpAddr {
    match from.to_canonical() {
        IpAddr::V6(ip) if !ip.is_loopback() => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip => ip,
    }
}

/// The transport's bounds.
#[derive(Clone, Debug)]
pub struct Limits {
    /// From the TCP connection to the end of the greeting, at most (F-X01).
    pub handshake_timeout: Duration,
    /// One write of [`WRITE_BATCH_BYTES`] at most; who reads slower is dropped (F-N13).
    pub stall_timeout: Duration,
    /// The first pause before dialling again; doubles up to the next.
    pub backoff_min: Duration,
    /// The longest pause before dialling again.
    pub backoff_max: Duration,
    /// Unacknowledged for this long means dead (F-N11). To TCP a peer that does not read for as
    /// long is dead as well; clients may pause for as long as a write may take.
    pub user_timeout: Duration,
    /// An urgent frame's bytes at most. Proposals are urgent whatever their size (ADR 0005).
    pub urgent_frame_max: usize,
    /// A bulk or client frame's bytes at most.
    pub bulk_frame_max: usize,
    /// Queued urgent bytes to one peer at most; the oldest frames are dropped above it.
    pub urgent_queue_max: usize,
    /// Queued bulk bytes to one peer at most; the oldest frames are dropped above it.
    pub bulk_queue_max: usize,
    /// Bytes queued on a connection while it is down at most: they are stale soon.
    pub idle_queue_max: usize,
    /// Received bytes of one connection that the consumer has not dropped yet at most, with
    /// something for each frame; reading pauses above it.
    pub unread_max: usize,
    /// Handshakes of strangers from one address at the same time at most. There may be a third
    /// more, which it leaves to others (B1).
    pub handshakes_max: usize,
    /// Handshakes from one member's address at the same time at most; nobody from elsewhere can
    /// take these places.
    pub member_handshakes_max: usize,
    /// Handshakes that strangers from one address, and each member's address, may start in a second
    /// at most: each costs about a third of a millisecond of CPU (F-X02). All strangers may start a
    /// third more.
    pub handshakes_per_second_max: u32,
    /// What the system may hold of one client's bytes in each direction, before they are read here
    /// and after they were written. Left to itself it would take megabytes of a client that sends
    /// without end, or does not read (F-K12).
    pub client_socket_bytes: usize,
    /// Bytes of all clients' unfinished frames above which those that take longer than the next
    /// bound give way.
    pub unfinished_max: usize,
    /// Where too much is unfinished, no client takes longer than this for a frame.
    pub unfinished_timeout: Duration,
    /// Bytes that are being written to all clients above which those give way that take longer than
    /// [`Self::stall_timeout`] for all that they are told at once. No client alone can be told so
    /// much: it would give way to nobody, each time that it asks again.
    pub unheard_max: usize,
    /// Client connections at the same time at most. When there are so many, the address with the
    /// most of them gives way (B1).
    pub clients_max: usize,
    /// Client connections from one address at the same time at most.
    pub clients_per_ip_max: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            handshake_timeout: Duration::from_secs(5),
            stall_timeout: Duration::from_secs(15),
            backoff_min: Duration::from_millis(20),
            backoff_max: Duration::from_secs(1),
            user_timeout: Duration::from_secs(3),
            urgent_frame_max: MAX_MESSAGE_BYTES,
            bulk_frame_max: MAX_MESSAGE_BYTES,
            urgent_queue_max: 32 * 1024 * 1024,
            bulk_queue_max: 32 * 1024 * 1024,
            idle_queue_max: 512 * 1024,
            unread_max: 16 * 1024 * 1024,
            handshakes_max: 512,
            member_handshakes_max: 64,
            handshakes_per_second_max: 500,
            client_socket_bytes: 128 * 1024,
            unfinished_max: 64 * 1024 * 1024,
            unfinished_timeout: Duration::from_secs(5),
            unheard_max: 32 * 1024 * 1024,
            clients_max: 4096,
            clients_per_ip_max: 1024,
        }
    }
}
