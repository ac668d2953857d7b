//! Tests the queue of outgoing frames to a peer under random thread schedules (fault F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/server/transport/src/outbox.rs"]
#[allow(unreachable_pub, reason = "part of the transport's face")]
mod outbox;

use outbox::Outbox;
use outvote_schedules::{explore, sync};
use shuttle::future;
use sync::Arc;
use sync::mpsc::channel;
use sync::tasks::oneshot;

/// The number of frames per sender.
const FRAMES: u8 = 3;
const SENDERS: u8 = 2;
/// The size of a frame. A batch holds two.
const FRAME_BYTES: usize = 100;
const BATCH_BYTES: usize = 2 * FRAME_BYTES;

fn frame(sender: u8, number: u8) -> Arc<[u8]> {
    let mut bytes = vec![0; FRAME_BYTES];
    bytes[..2].copy_from_slice(&[sender, number]);
    bytes.into()
}

fn senders(outbox: &Arc<Outbox>) -> Vec<sync::thread::JoinHandle<()>> {
    let start = |sender| {
        let outbox = Arc::clone(outbox);
        sync::thread::spawn(move || (0..FRAMES).for_each(|number| outbox.push(frame(sender, number))))
    };
    (0..SENDERS).map(start).collect()
}

/// Takes batches until it has `count` frames, and returns them in order.
async fn take(outbox: &Outbox, count: usize) -> Vec<(u8, u8)> {
    let mut batch = Vec::new();
    let mut taken = Vec::new();
    while taken.len() < count {
        outbox.take(BATCH_BYTES, &mut batch).await;
        assert!((1..=2).contains(&batch.len()), "a batch is about as long as was asked for");
        taken.extend(batch.iter().map(|frame| (frame[0], frame[1])));
    }
    taken
}

// Faults: F-P12
#[test]
fn no_frame_is_lost_and_each_senders_frames_stay_in_order() {
    explore(|| {
        let outbox = Arc::new(Outbox::new(1 << 20, 1 << 20));
        let senders = senders(&outbox);
        let taken = future::block_on(take(&outbox, usize::from(SENDERS * FRAMES)));
        senders.into_iter().for_each(|sender| sender.join().unwrap());
        for sender in 0..SENDERS {
            let own: Vec<u8> = taken.iter().filter(|frame| frame.0 == sender).map(|frame| frame.1).collect();
            assert_eq!(own, Vec::from_iter(0..FRAMES));
        }
        assert_eq!((outbox.bytes(), outbox.dropped()), (0, 0));
    });
}

// Faults: F-P12
#[test]
fn a_queue_that_is_too_small_counts_every_frame_that_it_drops() {
    explore(|| {
        let outbox = Arc::new(Outbox::new(400, 200));
        let senders = senders(&outbox);
        let connecting = {
            let outbox = Arc::clone(&outbox);
            sync::thread::spawn(move || [true, false].map(|is_up| outbox.set_connected(is_up)))
        };
        let mut batch = Vec::new();
        // The last frame is never dropped, so there is at least one to take.
        future::block_on(outbox.take(BATCH_BYTES, &mut batch));
        let mut taken = batch.len();
        senders.into_iter().for_each(|sender| sender.join().unwrap());
        connecting.join().unwrap();
        assert!(outbox.bytes() <= 200, "it is bounded while nobody is there");
        while outbox.bytes() > 0 {
            future::block_on(outbox.take(BATCH_BYTES, &mut batch));
            taken += batch.len();
        }
        assert_eq!(taken + outbox.dropped() as usize, usize::from(SENDERS * FRAMES));
    });
}

#[test]
fn dropping_a_perishable_frame_never_loses_the_next_frame() {
    explore(|| {
        let outbox = Arc::new(Outbox::new(1 << 20, 1 << 20));
        let sending = {
            let outbox = Arc::clone(&outbox);
            sync::thread::spawn(move || {
                outbox.push_perishable(frame(0, 0));
                outbox.push(frame(0, 1));
            })
        };
        outbox.set_connected(true);
        let mut taken = Vec::new();
        while taken.last() != Some(&(0, 1)) {
            taken.extend(future::block_on(take(&outbox, 1)));
        }
        sending.join().unwrap();
        assert!(taken == [(0, 1)] || taken == [(0, 0), (0, 1)], "{taken:?}");
        assert_eq!((outbox.bytes(), outbox.dropped()), (0, 0));
    });
}

/// A new connection takes over while the old one, which has not noticed that it is closed, still
/// waits for frames.
// Faults: F-P12
#[test]
fn a_task_that_takes_over_a_queue_is_woken_for_the_remaining_frames() {
    explore(|| {
        let outbox = Arc::new(Outbox::new(1 << 20, 1 << 20));
        let (replace, replaced) = oneshot::channel::<()>();
        let older = {
            let outbox = Arc::clone(&outbox);
            future::spawn(async move {
                // It either takes a frame, which is lost with its connection, or first learns that
                // it was replaced.
                let mut batch = Vec::new();
                tokio::select! {
                    biased;
                    () = outbox.take(FRAME_BYTES, &mut batch) => batch.len(),
                    _ = replaced => 0,
                }
            })
        };
        let (told, counts) = channel();
        let newer = {
            let outbox = Arc::clone(&outbox);
            future::spawn(async move {
                drop(replace);
                let mut batch = Vec::new();
                loop {
                    outbox.take(FRAME_BYTES, &mut batch).await;
                    told.send(batch.len()).unwrap();
                }
            })
        };
        (0..2).for_each(|number| outbox.push(frame(0, number)));
        let mut left = 2 - future::block_on(older).unwrap();
        while left > 0 {
            // Blocking here while the new connection waits for frames means that a wake-up was
            // lost.
            left -= counts.recv().unwrap();
        }
        assert_eq!(outbox.bytes(), 0);
        newer.abort();
        assert!(future::block_on(newer).is_err(), "it waits for more");
    });
}
