//! The file of an outbox with a long queue.

use outvote_client::{Outbox, OutboxError};
use outvote_crypto::KeyPair;
use std::fs;
use std::path::Path;
use std::sync::Arc;

fn outbox(folder: &Path) -> Outbox {
    Outbox::new(folder.join("outbox"), Arc::new(KeyPair::from_seed([7; 32])))
}

/// Returns an outbox whose file has a snapshot and several records.
fn long_queue(folder: &Path) -> Outbox {
    let outbox = outbox(folder);
    (0..8).for_each(|byte| drop(outbox.store([byte; 5_000]).unwrap()));
    assert!(fs::read_to_string(folder.join("outbox")).unwrap().lines().count() > 4);
    outbox
}

fn first_bytes(outbox: &Outbox) -> Vec<u8> {
    outbox.waiting().unwrap().iter().map(|operation| operation[0]).collect()
}

#[test]
fn processes_that_share_a_long_queue_see_each_others_records_and_snapshots() {
    let folder = tempfile::tempdir().unwrap();
    let first = long_queue(folder.path());
    let second = outbox(folder.path());
    drop(second.store([8]).unwrap());
    drop(first.store([9]).unwrap());
    assert!(first_bytes(&second).into_iter().eq(0..10));

    second.replace_waiting(|operation| Some(vec![operation[0] + 10; 9_000])).unwrap();
    drop(first.store([20]).unwrap());
    for outbox in [&first, &second] {
        assert!(first_bytes(outbox).into_iter().eq(10..=20));
    }
}

#[test]
fn an_interrupted_record_is_dropped_but_a_damaged_one_is_an_error() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("outbox");
    let running = long_queue(folder.path());
    let before = fs::read(&path).unwrap().len();
    drop(outbox(folder.path()).store([8; 100]).unwrap());
    let whole = fs::read(&path).unwrap();
    let mut with_hole = whole.clone();
    with_hole[before..before + 50].fill(0);
    let cuts = [before + 1, before + 17, before + 100, whole.len() - 1];
    for torn in cuts.map(|cut| &whole[..cut]).into_iter().chain([&with_hole[..]]) {
        for outbox in [&running, &outbox(folder.path())] {
            fs::write(&path, torn).unwrap();
            drop(outbox.store([9]).unwrap());
            assert_eq!(first_bytes(&self::outbox(folder.path())), [0, 1, 2, 3, 4, 5, 6, 7, 9]);
        }
    }

    for at in [before - 100, whole.len() - 100] {
        let mut damaged = whole.clone();
        damaged[at] ^= 1;
        fs::write(&path, &damaged).unwrap();
        assert!(matches!(outbox(folder.path()).store([9]), Err(OutboxError::Damaged { .. })));
        assert_eq!(fs::read(&path).unwrap(), damaged);
    }
}

/// Returns the bytes that this thread has read and written, and its CPU time in nanoseconds.
#[cfg(target_os = "linux")]
fn usage() -> [u64; 3] {
    let io = fs::read_to_string("/proc/thread-self/io").unwrap_or_default();
    let schedule = fs::read_to_string("/proc/thread-self/schedstat").unwrap_or_default();
    let first_number = |text: Option<&str>| text?.split_whitespace().next()?.parse().ok();
    let after = |name| io.split_once(name).map(|(_, rest)| rest);
    [after("rchar:"), after("wchar:"), Some(&schedule)].map(|text| first_number(text).unwrap_or(0))
}

/// Queues and then cancels commands of 100 bytes, as a `Peer` does. Returns the cost of queueing
/// one, and of cancelling one.
#[cfg(target_os = "linux")]
fn cost_of_one_among(count: u64) -> [[u64; 3]; 2] {
    let folder = tempfile::tempdir().unwrap();
    let outbox = outbox(folder.path()).tracking();
    let start = usage();
    let ids: Vec<_> = (0..count).map(|_| outbox.store_tracked(vec![b'x'; 100]).unwrap()).collect();
    let queued = usage();
    assert_eq!(self::outbox(folder.path()).waiting().unwrap().len() as u64, count);
    let reopened = usage();
    for id in ids {
        assert!(outbox.cancel(id).unwrap());
        outbox.forget(&[id]).unwrap();
    }
    assert!(fs::metadata(folder.path().join("outbox")).unwrap().len() < 200, "nothing is left");
    [(start, queued), (reopened, usage())].map(|(from, to)| [0, 1, 2].map(|at| (to[at] - from[at]) / count))
}

/// `OUTBOX_COMMANDS=100000` gives the manual's figures.
#[test]
#[ignore = "slow"]
#[cfg(target_os = "linux")]
#[allow(clippy::print_stdout, reason = "the manual has these figures")]
fn a_command_in_a_long_queue_costs_as_much_as_one_in_a_short_queue() {
    let count = std::env::var("OUTBOX_COMMANDS").map_or(1_000, |count| count.parse().unwrap());
    let [short, long] = [(count / 100).max(200), count].map(|count| {
        let cost = cost_of_one_among(count);
        println!("Among {count}, [bytes read, bytes written, ns] to queue and to remove a command: {cost:?}");
        cost
    });
    if short[0][1] == 0 {
        return outvote_testkit::cannot_be_done_here("the cost of a long queue", "counters of I/O");
    }
    for (short, long) in short.iter().zip(long) {
        assert!(2 * (long[0] + long[1]) <= 3 * (short[0] + short[1]), "{short:?} {long:?}");
    }
}
