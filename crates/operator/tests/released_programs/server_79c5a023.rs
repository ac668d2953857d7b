//! The server of the tutorial of release 79c5a023. Its `main` is private, so this file repeats that
//! function.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]

#[rustfmt::skip]
#[path = "../../../../testing/released/79c5a023/tutorial/src/chat.rs"]
mod chat;

use outvote::prelude::*;
use outvote_operator::Program;

fn main() -> std::process::ExitCode {
    let program = Program::new("my-chat", || chat::Chat.into_application());
    program.web_api().static_files("web").main()
}
