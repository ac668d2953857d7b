//! A guestbook that runs on several machines. The program has the operator commands, a `sign`
//! command of its own, and an HTTP route that shows the latest entry.
//!
//! To try it on one machine, create four replica directories and start each in its own terminal:
//!
//! ```sh
//! cargo install --path crates/operator --example guestbook
//! guestbook testnet -o net
//! guestbook start --home net/replica-0
//! guestbook sign "Hello" --committee net/committee.toml
//! curl http://127.0.0.1:4000/latest
//! ```
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "an example prints its results")]

use clap::Parser;
use outvote::codec::Codec as _;
use outvote::prelude::*;
use outvote::{Answer, AppRoutes, KeyPair, NodeHandle, Route};
use outvote_operator::Program;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

const ENTRIES: Table<u64, String> = Table::new("entries");

struct Guestbook;

impl StateMachine for Guestbook {
    type Command = String;
    type Output = u64;
    type Query = ();
    type Response = Option<String>;
    type Error = String;

    fn apply(&self, _: &Context, text: String, state: &mut StateWriter<'_>) -> Result<u64, String> {
        let number = ENTRIES.iter(state).next_back().map_or(1, |(last, _)| last + 1);
        ENTRIES.insert(state, &number, &text);
        Ok(number)
    }

    fn query(&self, (): (), state: &StateReader<'_>) -> Result<Option<String>, String> {
        Ok(ENTRIES.iter(state).next_back().map(|(_, text)| text))
    }

    fn name(&self) -> Option<&str> {
        Some("guestbook")
    }
}

/// A replicated guestbook.
#[derive(Parser)]
#[command(name = "guestbook")]
pub(crate) enum Arguments {
    /// Writes an entry.
    Sign {
        /// The text of the entry.
        text: String,
        /// The cluster's committee file.
        #[arg(long, default_value = "committee.toml")]
        committee: PathBuf,
    },
    #[command(flatten)]
    Operator(outvote_operator::Command),
}

#[tokio::main]
async fn main() -> ExitCode {
    run(Arguments::parse()).await
}

pub(crate) async fn run(arguments: Arguments) -> ExitCode {
    match arguments {
        Arguments::Operator(command) => {
            Program::new("guestbook", || Guestbook.into_application()).routes(routes).run(command)
        }
        Arguments::Sign { text, committee } => match sign(text, &committee).await {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("guestbook: {error}");
                ExitCode::FAILURE
            }
        },
    }
}

async fn sign(text: String, committee: &Path) -> Result<(), Box<dyn Error>> {
    let (committee, key) = (outvote::load_committee(committee)?, Arc::new(KeyPair::generate()?));
    let guestbook = Client::builder(committee).identity(key).connect().await?.typed::<Guestbook>();
    println!("You wrote entry {}.", guestbook.execute(text).await?);
    Ok(())
}

/// Serves `GET /latest`. The response comes from one replica, so its reader trusts that replica.
fn routes(node: &NodeHandle) -> AppRoutes {
    let node = node.clone();
    let handler = || async move { latest(&node).await.unwrap_or_else(|| "No entry is available.".into()) };
    AppRoutes::new().get("/latest", Route::text("The latest entry", "text/plain"), handler)
}

async fn latest(node: &NodeHandle) -> Option<String> {
    let (_, Answer::Done(bytes)) = node.query(().to_bytes().ok()?).await? else { return None };
    Guestbook::decode_response(&bytes).ok()?
}
