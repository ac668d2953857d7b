//! The messenger of `docs/existing-app.md`. It tells the same story twice: first with the app as it
//! was, and then with Outvote. The guide shows the difference between `before/` and `after/`.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this program prints a story")]
#![allow(clippy::duplicate_mod, reason = "the same story runs with both versions of the app")]

mod network;

#[path = "."]
mod before {
    #[path = "before/history.rs"]
    mod history;
    #[path = "before/messenger.rs"]
    mod messenger;
    pub(crate) mod story;
}

#[path = "."]
mod after {
    #[path = "after/history.rs"]
    mod history;
    #[path = "after/messenger.rs"]
    mod messenger;
    #[path = "after/rules.rs"]
    mod rules;
    pub(crate) mod story;
    #[path = "after/transport.rs"]
    mod transport;
}

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Runs a task in the background, and reports its failure.
fn spawn(task: impl Future<Output = Result<()>> + Send + 'static) {
    tokio::spawn(async { task.await.unwrap_or_else(|error| eprintln!("A background task failed: {error}")) });
}

#[tokio::main]
async fn main() -> Result<()> {
    println!("Without Outvote:");
    before::story::tell().await?;
    println!("\nWith Outvote:");
    after::story::tell().await
}
