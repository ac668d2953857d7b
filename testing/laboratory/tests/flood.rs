//! Floods a replica with idle or nearly idle connections. Its memory use must stay low, and real
//! clients must still be served.

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

use outvote_testkit::{Demo, PATIENCE, Stage, cannot_be_done_here, raise_open_file_limit, until};
use serde_json::Value;
use std::fs;
use std::io::{BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

const PROGRAM: &str = env!("CARGO_BIN_EXE_outvote-laboratory");
/// Silent connections to each of a replica's two ports, where the system lets this process have so
/// many.
const CROWD: usize = 5000;
/// So many come at once; the system's queue of a listener holds more.
const STEP: usize = 100;
/// Connections that a replica's HTTP side serves at once.
const PLACES: usize = 640;
/// Memory that a crowd of any size may cost a replica, KiB.
const COST_MAX_KIB: u64 = 16 * 1024;
/// Silent connections are closed after so long; the deadlines are 5 s.
const DEADLINE: Duration = Duration::from_secs(10);

/// How many connections this process can hold to each port.
fn crowd() -> usize {
    let files = usize::try_from(raise_open_file_limit()).unwrap_or(usize::MAX);
    CROWD.min((files - 100) / 2)
}

/// Memory of a replica's own. Pages of its program come and go as the system likes, and are left
/// out where it tells them apart.
fn resident_kib(replica: &Value) -> u64 {
    let status = fs::read_to_string(format!("/proc/{}/status", replica["pid"])).unwrap();
    let of = |field: &'static str| status.lines().find_map(|line| line.strip_prefix(field));
    let kib = of("RssAnon:").or_else(|| of("VmRSS:")).unwrap();
    kib.trim().trim_end_matches(" kB").parse().unwrap()
}

/// Connections that say nothing. What is refused at once counts, too.
fn silent(address: SocketAddr, count: usize) -> Vec<TcpStream> {
    let mut crowd = Vec::new();
    while crowd.len() < count {
        crowd.extend((0..STEP.min(count - crowd.len())).map(|_| TcpStream::connect(address).unwrap()));
        // Where the system's queue is full, a connection is there for one end only, and the other
        // cannot close it.
        let begun = Instant::now();
        while waiting(address) > 0 {
            assert!(begun.elapsed() < DEADLINE, "the listener takes what waits");
            // The first ones' time runs while the last ones come.
            std::thread::sleep(Duration::from_millis(2));
        }
    }
    crowd
}

/// Connections that wait to be accepted there, as the system counts them.
fn waiting(address: SocketAddr) -> usize {
    // Those that listen stand first, before thousands of connections.
    let table = BufReader::new(fs::File::open("/proc/net/tcp").unwrap());
    let listener = |line: &String| {
        let mut fields = line.split_whitespace().skip(1);
        let is_at = fields.next().is_some_and(|local| local.ends_with(&format!(":{:04X}", address.port())));
        is_at && fields.nth(1) == Some("0A")
    };
    let line = table.lines().map_while(Result::ok).find(listener).unwrap();
    let (_, waiting) = line.split_whitespace().nth(4).unwrap().split_once(':').unwrap();
    usize::from_str_radix(waiting, 16).unwrap()
}

/// Whether the other end has closed the connection.
fn is_closed(stream: &mut TcpStream) -> bool {
    stream.set_nonblocking(true).unwrap();
    match stream.read(&mut [0; 64]) {
        Ok(count) => count == 0,
        Err(error) => error.kind() != ErrorKind::WouldBlock,
    }
}

/// Asks for this path, and reads all that is said.
fn get(address: SocketAddr, path: &str) -> String {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(DEADLINE)).unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut said = String::new();
    stream.read_to_string(&mut said).unwrap();
    said
}

fn livez(address: SocketAddr) {
    let said = get(address, "/livez");
    assert!(said.contains("alive"), "{said}");
}

/// A connection whose request has begun, and whether it goes on: then it has a place until the body
/// comes, or for ten seconds.
fn speaking(address: SocketAddr) -> (TcpStream, bool) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(DEADLINE)).unwrap();
    let head = "POST /livez HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n";
    stream.write_all(head.as_bytes()).unwrap();
    let mut said = [0; "HTTP/1.1 100 Continue\r\n\r\n".len()];
    stream.read_exact(&mut said).unwrap();
    (stream, said.starts_with(b"HTTP/1.1 100"))
}

/// None of these connections is evicted, because each has sent something. Health checks still get
/// through.
fn health_is_told_where_all_places_are_taken(address: SocketAddr) {
    let mut crowd = Vec::new();
    while let (one, true) = speaking(address) {
        crowd.push(one);
        assert!(crowd.len() <= PLACES, "there is no bound");
    }
    assert!(crowd.len() > PLACES / 2, "this machine's addresses have no bound of their own: {}", crowd.len());
    livez(address);
    let ready = get(address, "/readyz");
    assert!(ready.ends_with("ready\n"), "{ready}");
    let refused = get(address, "/status");
    let is_refused = refused.starts_with("HTTP/1.1 503") && refused.contains("retry-after: ");
    assert!(is_refused, "{refused}");
    drop(crowd);
    until("others are served again", PATIENCE, || {
        get(address, "/status").starts_with("HTTP/1.1 200").then_some(())
    });
}

/// Opens `count` silent connections to each port of the leader, and checks that it serves others.
fn a_crowd_comes_and_goes(demo: &Demo, count: usize) {
    let victim = demo.some_leader();
    let links: SocketAddr = victim["address"].as_str().unwrap().parse().unwrap();
    let http: SocketAddr = victim["http"].as_str().unwrap().parse().unwrap();
    livez(http);
    let before = resident_kib(&victim);

    let mut crowd: Vec<TcpStream> =
        [links, http].map(|address| silent(address, count)).into_iter().flatten().collect();
    // A connection's time runs from when it was accepted; where thousands take seconds to open, the
    // last ones' ends later.
    let opened = Instant::now();
    livez(http);
    let held = crowd.iter_mut().filter_map(|one| (!is_closed(one)).then_some(())).count();
    assert!(held >= 500, "the crowd was not there meanwhile: {held} of {}", crowd.len());
    demo.done(&["chat", "send", "lobby", "hello in the crowd"]);
    let cost = resident_kib(&victim).saturating_sub(before);
    assert!(cost <= COST_MAX_KIB, "{cost} KiB for {} connections", crowd.len());

    while opened.elapsed() < DEADLINE && crowd.iter_mut().any(|one| !is_closed(one)) {
        std::thread::sleep(Duration::from_millis(200));
    }
    let left = crowd.iter_mut().filter_map(|one| (!is_closed(one)).then_some(())).count();
    assert!(left == 0, "{left} are not closed by their deadline");
    drop(crowd);
    health_is_told_where_all_places_are_taken(http);
    let after = demo.all_are_there();
    let same = after.iter().find(|one| one["id"] == victim["id"]).unwrap();
    assert_eq!(same["pid"], victim["pid"], "it lives");
    assert!(same["view"] == victim["view"], "it does not lead any more: {same}");
}

// Faults: F-X01
#[test]
fn thousands_of_silent_connections_cost_one_replica_little_and_do_not_affect_others() {
    // Silent connections stay for 5 s, so a leader that they block is replaced. A leader that only
    // shares its CPU with this test is not.
    let stage = Stage { variables: vec![("OUTVOTE_TIMEOUTS__VIEW_MS", "2000")], ..Stage::new(PROGRAM) };
    let demo = Demo::start_in(stage, &[]);
    demo.done(&["chat", "register", "ada"]);
    demo.done(&["chat", "create", "lobby", "--public"]);
    let count = crowd();
    a_crowd_comes_and_goes(&demo, count);
    if count < CROWD {
        cannot_be_done_here(
            "flood::thousands_of_silent_connections_cost_one_replica_little_and_do_not_affect_others",
            &format!(
                "{} open files for one process; {} were enough for less",
                2 * CROWD + 100,
                2 * count + 100
            ),
        );
    }
}
