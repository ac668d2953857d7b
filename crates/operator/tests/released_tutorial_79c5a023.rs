//! The tutorial of release 79c5a023 compiles unchanged, and opens the replica directories that it
//! wrote. Only one library can have the name `my_chat`, so this is a test program of its own.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]
#![allow(clippy::unwrap_used, reason = "a test stops at the first failure")]

// The released tutorial's programs import their library by this name.
extern crate self as my_chat;
use library::chat;

#[rustfmt::skip]
#[path = "../../../testing/released/79c5a023/tutorial/src/lib.rs"]
mod library;
#[rustfmt::skip]
#[path = "../../../testing/released/79c5a023/tutorial/src/main.rs"]
mod program;
#[rustfmt::skip]
#[path = "../../../testing/released/79c5a023/tutorial/src/bin/first_steps.rs"]
mod first_steps;
#[rustfmt::skip]
#[path = "../../../testing/released/79c5a023/tutorial/liar.rs"]
mod liar;
#[path = "released_programs/stored_conversation.rs"]
mod stored_conversation;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_released_tutorial_reads_and_extends_a_conversation_that_javascript_stored() {
    stored_conversation::read_and_extend("79c5a023").await;
}
