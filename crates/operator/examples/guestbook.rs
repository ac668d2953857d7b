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
use outvote::{
    Answer, AppRoutes, Application, Client, Context, KeyPair, NodeHandle, Outcome, Route, StateReader,
    StateWriter,
};
use outvote_operator::Program;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::Arc;

struct Guestbook;

impl Application for Guestbook {
    fn apply(&self, _: &Context, entry: &[u8], state: &mut StateWriter<'_>) -> Answer {
        state.put(b"latest", entry);
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(state.get(b"latest").map(|entry| entry.to_vec()).unwrap_or_default())
    }

    fn application_name(&self) -> Option<&str> {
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
        Arguments::Operator(command) => Program::new("guestbook", || Guestbook).routes(routes).run(command),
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
    let client = Client::builder(committee).identity(key).connect().await?;
    let mut finished = client.submit_bytes(text).await?;
    loop {
        match finished.outcome {
            Outcome::Committed(committed) => {
                println!("The entry is in block {}.", committed.sequence);
                return Ok(());
            }
            Outcome::Rejected(rejected) => return Err(rejected.reason.into()),
            Outcome::Pending => finished = client.ask_again(finished.ticket).await?,
        }
    }
}

/// Serves `GET /latest`. The response comes from one replica, so its reader trusts that replica.
fn routes(node: &NodeHandle) -> AppRoutes {
    let node = node.clone();
    let latest = || async move {
        match node.query(Vec::new()).await {
            Some((_, Answer::Done(entry))) => String::from_utf8_lossy(&entry).into_owned(),
            _ => "The guestbook is unavailable.".into(),
        }
    };
    AppRoutes::new().get("/latest", Route::text("The latest entry", "text/plain"), latest)
}
