//! The server of the released tutorial. Its `main` is private, so this file repeats that function.
#![allow(unused, unreachable_pub, deprecated, clippy::all, reason = "released programs stay as they were")]

#[rustfmt::skip]
#[path = "../../../../testing/released/6005dc19/tutorial/src/chat.rs"]
mod chat;

use outvote::prelude::*;
use outvote_operator::Program;

fn main() -> std::process::ExitCode {
    let program = Program::new("my-chat", || chat::Chat.into_application());
    program.web_api().static_files("web").main()
}
