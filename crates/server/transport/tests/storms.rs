//! Tests that thousands of short connections leak no resources. This is a separate test program
//! because it counts the resources of its own process.
#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "transport/common/mod.rs"]
mod common;

use allocation_counter::measure;
use common::*;
use outvote_testkit::holds_within_async;
use outvote_transport::{ClientConnection, FrameReader, FrameWriter, Limits, connect_client};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::runtime::{Handle, Runtime};
use tokio::task::JoinSet;

/// Connections of the gate's run; the variable asks for more in the night.
const CONNECTIONS: usize = 20_000;
const CONNECTIONS_VARIABLE: &str = "OUTVOTE_STORM_CONNECTIONS";
/// Those that come and go at the same time.
const AT_ONCE: usize = 32;
/// The growth that a storm may leave in tables. It is too small to hide a leak of seven bytes for
/// each connection that CI makes.
const KEPT_BYTES_MAX: i64 = 128 << 10;

/// One test at a time: open files are counted for the whole process.
static TURN: Mutex<()> = Mutex::new(());

/// All of a test happens in its thread, whose bytes are counted: what is resident depends on the
/// allocator's mood as well.
fn runtime() -> Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

/// What this process holds: open files and tasks.
fn held() -> (usize, usize) {
    let files = std::fs::read_dir("/proc/self/fd").unwrap().count();
    (files, Handle::current().metrics().num_alive_tasks())
}

/// Connects, says something of each kind in turn, and is gone without a word.
async fn come_and_go(address: String, numbers: impl Iterator<Item = usize>) {
    for number in numbers {
        let mut socket = TcpStream::connect(&address).await.unwrap();
        // A reset, or the system would run out of ports that wait for stragglers.
        socket2::SockRef::from(&socket).set_linger(Some(Duration::ZERO)).unwrap();
        let said: &[u8] = match number % 4 {
            0 => b"",
            1 => b"GET / HTTP/1.1\r\n\r\n",
            // The beginning of a record of TLS that never comes to its end.
            2 => &[22, 3, 1, 2, 0, 1],
            _ => &[0; 600],
        };
        let _ = socket.write_all(said).await;
    }
}

/// A storm, until nothing of it is left but memory.
async fn storm(address: &str, connections: usize, before: (usize, usize)) {
    let mut crowd = JoinSet::new();
    for first in 0..AT_ONCE {
        crowd.spawn(come_and_go(address.to_owned(), (first..connections).step_by(AT_ONCE)));
    }
    while let Some(ended) = crowd.join_next().await {
        ended.unwrap();
    }
    let is_calm = holds_within_async(PATIENCE, async || held().0 <= before.0 && held().1 <= before.1).await;
    assert!(is_calm, "{:?} files and tasks are held, and there were {before:?}", held());
}

// Faults: F-X19
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
#[cfg_attr(target_os = "linux", ignore = "slow")]
fn closed_connections_leak_no_file_task_or_memory() {
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let asked = std::env::var(CONNECTIONS_VARIABLE).ok().map(|text| text.parse::<usize>().unwrap());
    // All of them are handled, because connections that are rejected immediately cost nothing
    // anyway.
    let open = Limits {
        handshakes_per_second_max: u32::MAX,
        handshakes_max: 4 * AT_ONCE,
        member_handshakes_max: 4 * AT_ONCE,
        ..limits()
    };
    let runtime = runtime();
    let ((member, address), before) = runtime.block_on(async { (alone(open), held()) });
    // What the first ones leave in tables stays for all others.
    let kept = [CONNECTIONS / 4, asked.unwrap_or(CONNECTIONS)]
        .map(|connections| measure(|| runtime.block_on(storm(&address, connections, before))).bytes_current);
    assert!(kept[1] <= KEPT_BYTES_MAX, "{kept:?} bytes");
    assert!(
        member.sender.refusals().0 > CONNECTIONS as u64,
        "they were heard: {:?}",
        member.sender.refusals()
    );
}

// B1: thousands of clients may be connected, and each may send a burst, receive a long message, and
// then stay idle.
// Faults: F-K12
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs a host with Linux")]
#[cfg_attr(target_os = "linux", ignore = "slow")]
fn idle_clients_keep_no_buffers_from_earlier_traffic() {
    const CLIENTS: usize = 300;
    let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let runtime = runtime();
    let (_member, mut clients) = runtime.block_on(connect_many(CLIENTS));
    // The first round fills what both ends read with.
    let rounds = [(vec![vec![7u8; 16_000]], 16_000), (vec![vec![7u8]; 3_000], 60_000)];
    let kept = rounds.map(|(said, heard)| {
        measure(|| runtime.block_on(talk_and_be_silent(&mut clients, &said, heard))).bytes_current
    });
    assert!(kept[1] <= (CLIENTS * 24 * 1024) as i64, "{kept:?} bytes");
}

type Client = (FrameReader, FrameWriter, ClientConnection);

async fn connect_many(count: usize) -> (Member, Vec<Client>) {
    let (mut member, address) = alone(limits());
    let mut clients = Vec::new();
    for _ in 0..count {
        let (reader, writer) = connect_client(&address, public(1), &limits()).await.unwrap();
        clients.push((reader, writer, member.clients.recv().await.unwrap()));
    }
    (member, clients)
}

async fn talk_and_be_silent(clients: &mut [Client], said: &[Vec<u8>], heard: usize) {
    for (reader, writer, served) in clients {
        writer.send(said).await.unwrap();
        for frame in said {
            assert_eq!(served.reader.next().await.unwrap().as_ref(), Some(frame));
        }
        // The member keeps listening.
        assert!(tokio::time::timeout(Duration::ZERO, served.reader.next()).await.is_err());
        served.writer.send(&[vec![7u8; heard]]).await.unwrap();
        assert_eq!(reader.next().await.unwrap().unwrap().len(), heard);
    }
}
