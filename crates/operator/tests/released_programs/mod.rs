//! The released programs that serve browsers compile unchanged, and the tutorial's chat opens the
//! replica directories that it wrote.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]

#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/lib.rs"]
pub(crate) mod library;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/main.rs"]
mod program;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/bin/first_steps.rs"]
mod first_steps;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/liar.rs"]
mod liar;
#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/programs/private_files.rs"]
mod private_files;
mod stored_conversation;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_released_tutorial_reads_and_extends_a_conversation_that_javascript_stored() {
    stored_conversation::read_and_extend("6005dc19").await;
}
