//! Creates iroh's endpoint. Every default that would contact an outside service is off here.
//!
//! Those defaults are address publishing, public relays, fallback name servers, the captive-portal
//! check, mDNS and port mapping.

use crate::error::with_causes;
use crate::shared::Shared;
use iroh::dns::DnsResolver;
use iroh::endpoint::{BindOpts, PortmapperConfig, QuicTransportConfig, VarInt, presets};
use iroh::{NetReportConfig, RelayMap, RelayMode};
use iroh_relay::tls::CaTlsConfig;
use outvote_transport::Limits;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

pub(crate) const ALPN: &[u8] = b"outvote/overlay/1";

/// When a connection is probed, and when it is given up. With iroh's default timers, a changed
/// public address interrupts a link for 15 seconds.
struct Timers {
    keep_alive: Duration,
    path_idle: Duration,
    connection_idle_ms: u32,
}

const CLIENT_TIMERS: Timers = Timers {
    keep_alive: Duration::from_secs(1),
    path_idle: Duration::from_secs(3),
    connection_idle_ms: 5_000,
};
/// Replicas stay connected all day, and iroh probes even the unused path through the relay, so they
/// use its longest interval. The path in use carries a message every four seconds anyway (T8).
/// All replicas need the same interval, or only one end probes the unused path, and it expires.
/// Clients give up sooner, but send their own probes.
const REPLICA_TIMERS: Timers = Timers {
    keep_alive: Duration::from_secs(5),
    path_idle: Duration::from_secs(6),
    connection_idle_ms: 7_000,
};

/// The streams that a member may have open: its link, and its connections as a client.
const MEMBER_STREAMS: u32 = 32;
const STRANGER_STREAMS: u32 = 16;
/// A member's lists of addresses arrive one at a time.
const INTRODUCTION_STREAMS: u32 = 1;

/// The bytes that may be in flight or unread on one stream.
const STREAM_WINDOW: usize = 256 << 10;
/// The unacknowledged bytes of one connection: several windows, so that a full bulk stream leaves
/// room for votes. Every stranger can hold this much memory, because iroh cannot raise the bound
/// once it knows that the peer is a member.
const SEND_WINDOW: u64 = 4 * STREAM_WINDOW as u64;

fn var_int(bytes: usize) -> VarInt {
    VarInt::from_u32(u32::try_from(bytes).unwrap_or(u32::MAX))
}

/// Every connection starts with the bounds of a stranger.
fn transport_config(is_replica: bool) -> QuicTransportConfig {
    let Timers { keep_alive, path_idle, connection_idle_ms } =
        if is_replica { REPLICA_TIMERS } else { CLIENT_TIMERS };
    QuicTransportConfig::builder()
        .keep_alive_interval(keep_alive)
        .default_path_keep_alive_interval(keep_alive)
        .default_path_max_idle_timeout(path_idle)
        .max_idle_timeout(Some(VarInt::from_u32(connection_idle_ms).into()))
        .max_concurrent_bidi_streams(STRANGER_STREAMS.into())
        .max_concurrent_uni_streams(0u32.into())
        .datagram_receive_buffer_size(None)
        .stream_receive_window(var_int(STREAM_WINDOW))
        .receive_window(var_int(2 * Limits::default().client_socket_bytes))
        .send_window(SEND_WINDOW)
        .build()
}

/// Raises a connection's bounds to those of a member. Every stream then has its full window, so
/// that an unread stream cannot block the others.
pub(crate) fn widen(connection: &iroh::endpoint::Connection) {
    connection.set_max_concurrent_bi_streams(MEMBER_STREAMS.into());
    connection.set_max_concurrent_uni_streams(INTRODUCTION_STREAMS.into());
    connection.set_receive_window(var_int(MEMBER_STREAMS as usize * STREAM_WINDOW));
}

pub(crate) async fn bind(shared: &Shared, relays: RelayMap) -> Result<iroh::Endpoint, String> {
    let settings = &shared.settings;
    let mut probes = NetReportConfig::default();
    probes.captive_portal_check = false;
    let port_mapping =
        if settings.port_mapping { PortmapperConfig::default() } else { PortmapperConfig::Disabled };
    // iroh shakes hands with each relay every 20 to 26 seconds to learn this endpoint's address,
    // and post-quantum keys would add kilobytes each time. Streams have their own TLS inside.
    let mut provider = rustls::crypto::aws_lc_rs::default_provider();
    provider.kx_groups.sort_by_key(|group| group.name() != rustls::NamedGroup::X25519);
    // Any other preset would publish this endpoint's addresses to the servers of iroh's makers.
    let mut builder = iroh::Endpoint::builder(presets::Empty)
        .crypto_provider(Arc::new(provider))
        .secret_key(shared.secret.clone())
        .alpns(vec![ALPN.to_vec()])
        .relay_mode(RelayMode::Custom(relays))
        .ca_tls_config(CaTlsConfig::embedded().with_extra_roots(settings.roots.clone()))
        // The fallback would ask public name servers.
        .dns_resolver(DnsResolver::builder().with_system_defaults().disable_fallback().build())
        .net_report_config(probes)
        .portmapper_config(port_mapping)
        .transport_config(transport_config(shared.is_replica))
        .clear_ip_transports();
    for (address, is_required) in sockets(settings.listen) {
        let options = BindOpts::default().set_is_required(is_required);
        builder = builder.bind_addr_with_opts(address, options).map_err(|error| with_causes(&error))?;
    }
    builder.bind().await.map_err(|error| with_causes(&error))
}

/// Returns the addresses to bind, and whether each one is required. A machine may lack IPv6.
fn sockets(listen: SocketAddr) -> Vec<(SocketAddr, bool)> {
    if !listen.ip().is_unspecified() {
        return vec![(listen, true)];
    }
    let port = listen.port();
    vec![((Ipv4Addr::UNSPECIFIED, port).into(), true), ((Ipv6Addr::UNSPECIFIED, port).into(), false)]
}
