//! The transport's limits and timeouts. Tests can lower those in `Limits`.

use outvote_types::limits::MAX_MESSAGE_BYTES;
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

/// The maximum number of bytes accepted before authentication, including the TLS handshake.
pub const MAX_UNAUTHENTICATED_BYTES: usize = 16 * 1024;
/// The listen backlog. The standard library's 128 is too small, because all clients reconnect at
/// once after a restart.
pub const BACKLOG: i32 = 1024;
/// Small frames are combined into writes of about this size.
pub const WRITE_BATCH_BYTES: usize = 64 * 1024;

/// Returns the address to which per-address limits apply. IPv6 addresses are grouped by /64,
/// because one host usually controls a whole such network.
#[must_use]
pub fn network(from: IpAddr) -> IpAddr {
    match from.to_canonical() {
        IpAddr::V6(ip) if !ip.is_loopback() => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip => ip,
    }
}

/// The transport's configurable limits and timeouts.
#[derive(Clone, Debug)]
pub struct Limits {
    /// The maximum time from the TCP connection to the end of the greeting (F-X01).
    pub handshake_timeout: Duration,
    /// The maximum time for writing [`WRITE_BATCH_BYTES`]. A slower reader is disconnected (F-N13).
    pub stall_timeout: Duration,
    /// The initial pause before reconnecting, which doubles up to `backoff_max`.
    pub backoff_min: Duration,
    /// The maximum pause before reconnecting.
    pub backoff_max: Duration,
    /// `TCP_USER_TIMEOUT`: a connection is closed if data stays unacknowledged, or the peer stops
    /// reading, for this long (F-N11). Client connections use `stall_timeout` instead.
    pub user_timeout: Duration,
    /// The maximum frame size on the priority connection, which carries proposals of any size
    /// (`docs/adr/consensus.md#proposals-use-the-priority-connection`).
    pub urgent_frame_max: usize,
    /// The maximum frame size on bulk and client connections.
    pub bulk_frame_max: usize,
    /// The maximum bytes queued on a peer's priority connection. Beyond it, the oldest frames are
    /// dropped.
    pub urgent_queue_max: usize,
    /// The maximum bytes queued on a peer's bulk connection. Beyond it, the oldest frames are
    /// dropped.
    pub bulk_queue_max: usize,
    /// The maximum bytes queued while a connection is down. It is small because those frames soon
    /// become stale.
    pub idle_queue_max: usize,
    /// The maximum received but unprocessed bytes per connection, including a per-frame overhead.
    /// Reading pauses above it.
    pub unread_max: usize,
    /// The maximum concurrent handshakes from one unknown address. The total for all unknown
    /// addresses is a third higher (B1).
    pub handshakes_max: usize,
    /// The number of concurrent handshakes reserved for each replica's address.
    pub member_handshakes_max: usize,
    /// The maximum handshakes per second from one address. Each costs about a third of a
    /// millisecond of CPU time (F-X02). The total for all unknown addresses is a third higher.
    pub handshakes_per_second_max: u32,
    /// The size of the kernel's send and receive buffers for each client. By default, they would
    /// grow to megabytes for a client that floods or does not read (F-K12).
    pub client_socket_bytes: usize,
    /// When all clients' partly received frames exceed this size, clients that take longer than
    /// `unfinished_timeout` are disconnected.
    pub unfinished_max: usize,
    /// The time that a client may take to send one frame while `unfinished_max` is exceeded.
    pub unfinished_timeout: Duration,
    /// When the data being written to all clients exceeds this size, clients that take longer than
    /// [`Self::stall_timeout`] for one batch are disconnected. It must be larger than any single
    /// batch, or a lone slow client would be disconnected on every retry.
    pub unsent_max: usize,
    /// The maximum number of client connections. At the limit, the address with the most
    /// connections loses one (B1).
    pub clients_max: usize,
    /// The maximum number of client connections from one address.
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
            unsent_max: 32 * 1024 * 1024,
            clients_max: 4096,
            clients_per_ip_max: 1024,
        }
    }
}
