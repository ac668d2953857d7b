//! Tests the signal that tells followers about new blocks, under random thread schedules (fault
//! F-P12).

#![allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]

#[path = "../../../crates/server/node/src/serving/clients/new_block_signal.rs"]
mod new_block_signal;

use new_block_signal::NewBlockSignal;
use outvote_schedules::{explore, sync};
use sync::Arc;
use sync::atomic::{AtomicUsize, Ordering};
use sync::mpsc::channel;

const BLOCKS: usize = 4;

// Faults: F-P12
#[test]
fn no_block_is_missed_when_notifications_are_coalesced() {
    explore(|| {
        let new_blocks = NewBlockSignal::default();
        let archived = Arc::new(AtomicUsize::new(0));
        let (word, words) = channel();
        let dispatcher = {
            let new_blocks = new_blocks.clone();
            let archived = Arc::clone(&archived);
            sync::thread::spawn(move || {
                for _ in 0..BLOCKS {
                    archived.fetch_add(1, Ordering::SeqCst);
                    if new_blocks.needs_notification() {
                        word.send(()).unwrap();
                    }
                }
            })
        };
        let mut found = 0;
        while found < BLOCKS {
            // If a block was never signalled, this fails, because no sender is left.
            words.recv().unwrap();
            new_blocks.heard();
            found = archived.load(Ordering::SeqCst);
        }
        dispatcher.join().unwrap();
    });
}
