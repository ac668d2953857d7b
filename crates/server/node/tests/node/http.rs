//! Tests that one HTTP client cannot exhaust the memory for responses that it does not read.

use outvote_ledger::{
    Answer, Application, Context, Executor, ExecutorConfig, Logic, MemoryBackend, StateReader, StateWriter,
};
use outvote_node::probes::HttpSide;
use outvote_node::{AppRoutes, Route};
use outvote_session::CommitteeFile;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream};

/// The length of a large response.
const LONG: usize = 3 << 20;
/// What answers that nobody reads may take together, with something for the parts that need no
/// room.
const UNREAD_MAX: usize = 72 << 20;

/// Never responds to operations and queries, and counts these.
#[derive(Clone, Default)]
pub(crate) struct Silent(Arc<AtomicUsize>);

impl Application for Silent {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], _: &StateReader<'_>) -> Answer {
        self.0.fetch_add(1, Ordering::Relaxed);
        Answer::done(Vec::new())
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }

    fn is_private(&self) -> bool {
        false
    }
}

fn side(application: Silent) -> HttpSide {
    let file =
        CommitteeFile::parse(include_str!("../../../../../testing/vectors/receipt-example-committee.toml"))
            .unwrap();
    let config = ExecutorConfig::new(&file.committee);
    let executor = Executor::open(Box::new(MemoryBackend::new()), Box::new(application), config).unwrap();
    HttpSide::new(file, executor, |handle| {
        let about = |what| Route::text(what, "text/plain");
        let handle = handle.clone();
        let asked = || async move { handle.query(Vec::new()).await.map_or("nobody answers", |_| "answered") };
        AppRoutes::new().get("/long", about("A long answer"), || async { "a".repeat(LONG) }).get(
            "/asked",
            about("What the application says"),
            asked,
        )
    })
}

/// Asks for this path from this machine.
async fn get(side: &HttpSide, path: &str) -> DuplexStream {
    get_from(side, "127.0.0.1", path).await
}

/// Asks for this path from there.
async fn get_from(side: &HttpSide, from: &str, path: &str) -> DuplexStream {
    let (mut ours, theirs) = tokio::io::duplex(1 << 16);
    tokio::spawn(side.serve_from(from.parse().unwrap(), theirs));
    let head = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    ours.write_all(head.as_bytes()).await.unwrap();
    ours
}

/// Asks for the long answer and reads its status alone.
async fn ask(side: &HttpSide) -> (String, DuplexStream) {
    ask_from(side, "127.0.0.1").await
}

async fn ask_from(side: &HttpSide, from: &str) -> (String, DuplexStream) {
    status(get_from(side, from, "/long").await).await
}

async fn status(mut stream: DuplexStream) -> (String, DuplexStream) {
    let mut status = [0; 12];
    stream.read_exact(&mut status).await.unwrap();
    (String::from_utf8_lossy(&status[9..]).into_owned(), stream)
}

/// Long answers that four addresses leave unread, as many as there is room for, the oldest first.
async fn unread_by_four(side: &HttpSide) -> Vec<DuplexStream> {
    let mut unread = Vec::new();
    loop {
        match ask_from(side, &format!("192.0.2.{}", unread.len() % 4)).await {
            (status, stream) if status == "200" => unread.push(stream),
            _ => return unread,
        }
    }
}

async fn rest(mut stream: DuplexStream) -> String {
    let mut rest = String::new();
    stream.read_to_string(&mut rest).await.unwrap();
    rest
}

// B1: otherwise 512 connections could hold 1.6 GiB of responses.
// Faults: F-K12
#[tokio::test]
async fn unread_responses_use_little_memory_in_total() {
    let side = side(Silent::default());
    let mut unread = Vec::new();
    let refused = loop {
        match ask(&side).await {
            (status, stream) if status == "200" => unread.push(stream),
            (status, stream) => break format!("{status}{}", rest(stream).await),
        }
        assert!(unread.len() * LONG <= UNREAD_MAX, "{} answers wait", unread.len());
    };
    assert!(refused.starts_with("503") && refused.contains("retry-after: "), "{refused}");
    assert!(unread.len() > 10, "{} answers wait", unread.len());
    // The room of one that is read is given back, and so is that of one that is given up.
    let whole = rest(unread.pop().unwrap()).await;
    let (head, body) = whole.split_once("\r\n\r\n").unwrap();
    assert!(head.contains(&format!("content-length: {LONG}")), "{head}");
    assert_eq!(body.len(), LONG);
    let (status, again) = ask(&side).await;
    assert_eq!(status, "200");
    assert_eq!(ask(&side).await.0, "503");
    drop(again);
    tokio::task::yield_now().await;
    assert_eq!(ask(&side).await.0, "200");
}

// B1: otherwise four addresses that read an occasional byte could deny the web app's large script
// to everyone else for hours.
// Faults: F-K12, F-X13
#[tokio::test]
async fn the_address_with_most_unread_data_is_evicted_for_another_address() {
    let side = side(Silent::default());
    let mut unread = unread_by_four(&side).await;
    assert!(unread.len() > 10, "{} answers wait, and nobody has much more than the others", unread.len());
    let (status, newcomer) = ask_from(&side, "198.51.100.1").await;
    assert_eq!(status, "200");
    assert!(rest(unread.remove(0)).await.len() < LONG, "the oldest of whoever has most");
    assert!(rest(newcomer).await.len() > LONG);
    for stream in unread {
        assert!(rest(stream).await.len() > LONG, "nobody else had to go");
    }
}

// B1: if each concurrent request were treated as its address's first, one address could evict all
// others.
// Faults: F-K12, F-X13
#[tokio::test]
async fn many_concurrent_requests_evict_no_more_than_a_fair_share() {
    let side = side(Silent::default());
    let unread = unread_by_four(&side).await;
    let mut asked = Vec::new();
    let mut served = 0;
    for _ in 0..8 {
        asked.push(get_from(&side, "198.51.100.1", "/long").await);
    }
    let mut answers = Vec::new();
    for stream in asked {
        let (status, stream) = status(stream).await;
        served += usize::from(status == "200");
        answers.push(stream);
    }
    assert!((1..=unread.len() / 5).contains(&served), "{served} were, where {} waited", unread.len());
    let mut ended = 0;
    for stream in unread {
        ended += usize::from(rest(stream).await.len() < LONG);
    }
    assert_eq!(ended, served, "one for each answer");
}

// B1: an application's response may be 1 MiB, and waits until a low-priority thread converts it to
// an HTTP response.
// Faults: F-K12
#[tokio::test]
async fn few_application_responses_wait_to_be_rendered() {
    const CROWD: usize = 300;
    let application = Silent::default();
    let mut crowd = Vec::new();
    let mut answered = 0;
    let side = side(application.clone());
    for _ in 0..CROWD {
        crowd.push(get(&side, "/asked").await);
    }
    while answered < CROWD {
        // All of them have their turn. After that, none has a turn while queries are answered.
        tokio::time::sleep(Duration::from_millis(1)).await;
        side.answer();
        let count = application.0.load(Ordering::Relaxed);
        assert!(count - answered <= 64, "{} answers wait", count - answered);
        answered = count;
    }
    for stream in crowd {
        assert!(rest(stream).await.ends_with("answered"));
    }
}

// B1, B3: their queries stay queued ahead of all other clients' queries.
#[tokio::test]
async fn clients_that_disconnect_after_a_request_use_no_more_slots_than_those_that_wait() {
    let application = Silent::default();
    let pause = Duration::from_millis(20);
    let side = side(application.clone());
    for _ in 0..6 {
        let mut crowd = Vec::new();
        for _ in 0..50 {
            crowd.push(get(&side, "/asked").await);
        }
        tokio::time::sleep(pause).await;
        drop(crowd);
        tokio::time::sleep(pause).await;
    }
    side.answer();
    let count = application.0.load(Ordering::Relaxed);
    assert!((1..=64).contains(&count), "{count} questions waited");
    // Their places are free again.
    let waiting = get(&side, "/asked").await;
    while !side.answer() {
        tokio::time::sleep(pause).await;
    }
    assert!(rest(waiting).await.ends_with("answered"));
}

/// Uploads 96,000 bytes at this rate, and returns the response's status.
async fn upload_slowly(side: &HttpSide, path: &str, bytes_per_second: usize) -> String {
    let (mut ours, theirs) = tokio::io::duplex(1 << 16);
    tokio::spawn(side.serve(theirs));
    let head = format!("PUT {path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 96000\r\n\r\n");
    ours.write_all(head.as_bytes()).await.unwrap();
    for piece in vec![0; 96_000].chunks(bytes_per_second) {
        tokio::time::sleep(Duration::from_secs(1)).await;
        if ours.write_all(piece).await.is_err() {
            break;
        }
    }
    status(ours).await.0
}

#[tokio::test]
#[ignore = "slow"]
async fn only_a_blob_upload_may_exceed_the_body_timeout_at_64_kbit_per_second() {
    let side = side(Silent::default());
    let chunk = format!("/api/v1/blobs/{}/0", "0".repeat(88));
    let statuses = tokio::join!(
        upload_slowly(&side, &chunk, 8000),
        upload_slowly(&side, &chunk, 100),
        upload_slowly(&side, "/status", 8000)
    );
    // The request has no query, so a 403 shows that the whole body reached the route.
    assert_eq!(statuses, ("403".into(), "408".into(), "408".into()));
}
