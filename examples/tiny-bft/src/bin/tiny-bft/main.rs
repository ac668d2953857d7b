//! The command line. Each command has its own file.

mod bench;
mod chat;
mod demo;
mod files;
mod seeds;
mod tcp;

use std::io::Write;
use std::process::ExitCode;
use std::str::FromStr;

const USAGE: &str = "\
Usage: cargo run -- [COMMAND]

  (no command)        Tell the story of three simulated clusters.
  init [ADDRESS...]   Create keys in ./cluster. Give one IP:PORT for each member,
                      or none for four members on this machine.
  chat NAME           Run the replica and client of ada, ben, cy or dee over TCP.
      --lie LIE       Make the replica lie, for example with --lie two-faced.
                      With --lie censor, it ignores the last member, who is dee.
      --batch SIZE    Put at most SIZE requests in a block. The default is 50.
      --timeout MS    Wait this long for a leader. The default is 500.
  bench               Compare batches of 1 request with batches of 50.
  seeds COUNT         Check COUNT random runs with liars and a bad network.
  seed NUMBER         Tell the story of one of those runs.";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args_os()
        .skip(1)
        .map(|argument| argument.to_string_lossy().into_owned())
        .collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[&str]) -> Result<(), String> {
    match arguments {
        [] => demo::run(),
        ["help"] | [.., "--help" | "-h"] => print(USAGE),
        ["init", addresses @ ..] => files::create(addresses),
        ["chat", name, options @ ..] if !name.starts_with('-') => chat::run(name, options),
        ["chat", ..] => Err("put a member's name right after `chat`, as in `chat ada`".into()),
        ["bench"] => bench::run(),
        ["seeds", count] => seeds::check(parse_number(count)?),
        ["seed", seed] => seeds::tell(parse_number(seed)?),
        ["seed" | "seeds"] => Err("the number is missing; try `seed 16` or `seeds 100`".into()),
        _ => Err(format!(
            "cannot understand `{}`\n\n{USAGE}",
            arguments.join(" ")
        )),
    }
}

fn parse_number<T: FromStr>(text: &str) -> Result<T, String> {
    text.parse()
        .map_err(|_| format!("cannot use `{text}`; give a whole number, such as 100"))
}

/// Prints a line. Unlike `println!`, this does not panic when the output is a closed pipe.
fn print(line: &str) -> Result<(), String> {
    writeln!(std::io::stdout(), "{line}").map_err(|error| format!("cannot print: {error}"))
}
