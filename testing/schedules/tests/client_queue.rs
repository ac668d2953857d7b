//! Tests a block stream that pauses while its client's queue is full, under random thread schedules
//! (fault F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/server/node/src/serving/clients/client_queue.rs"]
#[allow(dead_code, reason = "what the dispatcher asks besides")]
mod client_queue;

use client_queue::{ClientQueue, QueueReceiver, STREAM_BYTES_MAX, queue};
use outvote_schedules::{explore, sync};
use shuttle::future;
use sync::Arc;
use sync::atomic::{AtomicUsize, Ordering};
use sync::mpsc::{Receiver, Sender, channel};

/// The number of blocks to stream.
const BLOCKS: usize = 3;
/// The size of a block. Two exceed the queue limit that pauses the stream, and one is enough to
/// keep it paused.
const BLOCK_BYTES: usize = STREAM_BYTES_MAX / 2 + 1;
/// The number of frames that the writer takes at once.
const FRAMES_PER_WRITE: usize = 2;

/// Mimics the lookup thread: sends until it should pause, and continues when it is resumed.
fn stream(frames: &ClientQueue, all: &Arc<AtomicUsize>, resumed: &Receiver<()>) {
    let mut left = BLOCKS;
    loop {
        while left > 0 && !frames.should_pause() {
            assert!(frames.push(vec![0; BLOCK_BYTES], all), "this client reads");
            left -= 1;
        }
        if left == 0 {
            return;
        }
        // Blocking here while the writer waits for a frame means that a wake-up was lost.
        resumed.recv().unwrap();
    }
}

/// Mimics a connection's writer.
async fn write(mut drain: QueueReceiver, resume: Sender<()>) -> usize {
    let mut taken = 0;
    let mut frames = Vec::with_capacity(FRAMES_PER_WRITE);
    while drain.frames.recv_many(&mut frames, FRAMES_PER_WRITE).await > 0 {
        taken += frames.len();
        frames.clear();
        if drain.may_resume() {
            // The stream may have sent everything by now.
            let _ = resume.send(());
        }
    }
    taken
}

// Faults: F-P12
#[test]
fn a_paused_stream_resumes_when_its_queue_is_short_despite_other_writers() {
    explore(|| {
        let (outgoing, drain, _given_up) = queue();
        let all = Arc::new(AtomicUsize::new(0));
        let (resume, resumed) = channel();
        let writer = future::spawn(write(drain, resume));
        let streaming = {
            let frames = outgoing.second_handle();
            let all = Arc::clone(&all);
            sync::thread::spawn(move || stream(&frames, &all, &resumed))
        };
        // Mimic the dispatcher, which sends results to the same client. They can be large too.
        for bytes in [BLOCK_BYTES, 1] {
            assert!(outgoing.push(vec![0; bytes], &all));
        }
        drop(outgoing);
        streaming.join().unwrap();
        let taken = future::block_on(writer).unwrap();
        assert_eq!(taken, BLOCKS + 2);
        assert_eq!(all.load(Ordering::SeqCst), 0, "what was written counts no more");
    });
}
