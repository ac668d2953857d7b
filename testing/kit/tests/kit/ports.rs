//! Tests the port allocator.

use outvote_testkit::{LINKS_ABOVE, free_ports};
use std::net::{TcpListener, UdpSocket};

#[test]
fn allocated_ports_are_free_and_reserved_against_other_processes() {
    let one = free_ports();
    let other = free_ports();
    assert_ne!(one, other);
    for port in (0..4).flat_map(|id| [one + id, one + LINKS_ABOVE + id]) {
        assert!(TcpListener::bind(("127.0.0.1", port)).is_ok(), "{port}");
    }
    for first in [one, other] {
        assert!(UdpSocket::bind(("127.0.0.1", first)).is_err(), "another process would take {first}");
    }
}
