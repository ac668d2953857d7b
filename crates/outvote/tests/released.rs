//! Programs that were written for a release compile and run unchanged. Their own tests run them.
#![allow(dead_code, reason = "some are compiled only, or called in part")]
#![allow(deprecated, clippy::all, reason = "they stay as they were")]
#![allow(unreachable_patterns, reason = "errors may get variants, and have none yet")]

#[rustfmt::skip]
#[path = "../../../testing/released/c9325465/programs/api.rs"]
mod api;
#[rustfmt::skip]
#[path = "../../../testing/released/c9325465/programs/chat.rs"]
mod chat;
#[rustfmt::skip]
#[path = "../../../testing/released/c9325465/programs/counter.rs"]
mod counter;
#[rustfmt::skip]
#[path = "../../../testing/released/23a3914d/programs/embedded.rs"]
mod embedded;
#[rustfmt::skip]
#[path = "../../../testing/released/23a3914d/programs/committee.rs"]
mod committee;
#[rustfmt::skip]
#[path = "../../../testing/released/ab22915c/programs/notes.rs"]
mod notes;
#[rustfmt::skip]
#[path = "../../../testing/released/ab22915c/programs/strict.rs"]
mod strict;
#[rustfmt::skip]
#[path = "../../../testing/released/86cc97e4/programs/blobs.rs"]
mod blobs_86cc97e4;
#[rustfmt::skip]
#[path = "../../../testing/released/86cc97e4/programs/chat.rs"]
mod chat_86cc97e4;
#[rustfmt::skip]
#[path = "../../../testing/released/86cc97e4/programs/counter.rs"]
mod counter_86cc97e4;
#[rustfmt::skip]
#[path = "../../../testing/released/86cc97e4/programs/embedded.rs"]
mod embedded_86cc97e4;
#[rustfmt::skip]
#[path = "../../../testing/released/86cc97e4/programs/notes.rs"]
mod notes_86cc97e4;

/// The example has no test of its own, and writes to the current directory. The other programs here
/// use absolute paths.
#[test]
fn the_embedded_example_runs_twice_on_the_same_directory() {
    for main in [embedded::main, embedded_86cc97e4::main] {
        let folder = tempfile::TempDir::new().unwrap();
        std::env::set_current_dir(folder.path()).unwrap();
        main().unwrap();
        main().unwrap();
        std::env::set_current_dir(env!("CARGO_MANIFEST_DIR")).unwrap();
    }
}
