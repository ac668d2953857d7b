//! The messenger of `docs/existing-app.md`. It tells the same story twice: first with the app as it
//! was, and then with Outvote. The guide shows the difference between `before/` and `after/`.
#![allow(clippy::print_stdout, clippy::print_stderr, reason = "this program prints a story")]
#![allow(clippy::duplicate_mod, reason = "the same story runs with both versions of the app")]

mod network;
mod screen;

use screen::Screen;

#[path = "."]
mod before {
    #[path = "before/history.rs"]
    mod history;
    #[path = "before/messenger.rs"]
    mod messenger;
    pub(crate) mod story;

    /// The contact lists are all that this version needs for a group.
    async fn form_group(_: &[messenger::Messenger], _: &[std::path::PathBuf]) -> crate::Result<()> {
        Ok(())
    }
}

#[path = "."]
mod after {
    #[path = "after/history.rs"]
    mod history;
    pub(crate) mod liar;
    #[path = "after/messenger.rs"]
    mod messenger;
    #[path = "after/rules.rs"]
    mod rules;
    pub(crate) mod story;
    mod upgrade;

    use upgrade::form_group;
}

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// Runs a task in the background, and reports its failure.
fn spawn(task: impl Future<Output = Result<()>> + Send + 'static) {
    tokio::spawn(async { task.await.unwrap_or_else(|error| eprintln!("A background task failed: {error}")) });
}

/// Like `spawn`, for work that blocks its thread, as SQLite does.
fn spawn_blocking(work: impl FnOnce() -> Result<()> + Send + 'static) {
    spawn(async { tokio::task::spawn_blocking(work).await? });
}

#[tokio::main]
async fn main() -> Result<()> {
    println!("Without Outvote:");
    before::story::tell().await?;
    println!("\nWith Outvote:");
    after::story::tell().await?;
    println!("\nWhen Mallory sends contradicting votes:");
    after::liar::catch().await
}
