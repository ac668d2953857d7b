//! The message board of `docs/life-cycle.md`: one program with the operator commands and with its
//! own axum server. Run it in the directory of this file, where it finds `web`:
//!
//! `cargo run --release --example board -- dev`
//!
//! The environment variable `BOARD_RELEASE` (1, 2 or 3) stands for installing another release.

#![allow(clippy::disallowed_methods, reason = "a user's program calls the system directly")]
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "an example prints its results")]

mod board;
mod releases;
mod server;

use board::Board;
use clap::Parser;
use outvote::prelude::*;
use outvote_operator::Program;
use releases::{BugFix, First, NewField, Release};
use std::process::ExitCode;

/// A message board.
#[derive(Parser)]
#[command(name = "board")]
enum Arguments {
    Serve(server::Serve),
    #[command(flatten)]
    Operator(outvote_operator::Command),
}

fn main() -> ExitCode {
    match std::env::var("BOARD_RELEASE").as_deref().unwrap_or("1") {
        "1" => run(First),
        "2" => run(BugFix),
        "3" => run(NewField),
        _ => fail("BOARD_RELEASE must be 1, 2 or 3"),
    }
}

fn run(release: impl Release) -> ExitCode {
    let application = move || Board(release).into_application();
    match Arguments::parse() {
        Arguments::Operator(command) => {
            let program = Program::new("board", application).web_api().static_files("web");
            program.allow_origin(server::HOST).run(command)
        }
        Arguments::Serve(serve) => serve.run(application()).map_or_else(fail, |()| ExitCode::SUCCESS),
    }
}

fn fail(error: impl std::fmt::Display) -> ExitCode {
    eprintln!("board: {error}");
    ExitCode::FAILURE
}
