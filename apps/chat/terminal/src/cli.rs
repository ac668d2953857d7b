//! The entry point of `outvote chat`.

use crate::commands::{Command, JoinRoom, prepare_join, set_up_from_link};
use crate::context::{CommandContext, UserOptions};
use crate::devices::{ask_for_code, offer_code, warn_after, warn_during};
use crate::error::CommandError;
use crate::output::CommandOutput;
use crate::tui::Tui;
use clap::{Args, Subcommand};
use outvote_chat_client::rooms::{Intent, check_same_chat, parse_link};
use outvote_operator::unstable::commands::{Failure, HomeDir, runtime};
use outvote_operator::unstable::console::Output;
use outvote_operator::unstable::links::RelayOptions;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::timeout;

/// How long a command spends on the messages that earlier commands have left.
const EARLIER_MESSAGES_TIMEOUT: Duration = Duration::from_secs(10);

/// Reads and writes the group chat from the command line.
#[derive(Debug, Args)]
pub struct Chat {
    #[command(flatten)]
    user_options: UserOptions,
    #[command(subcommand)]
    command: AnyCommand,
}

// The full-screen view runs the other commands, so it is not one of them.
#[derive(Debug, Subcommand)]
enum AnyCommand {
    #[command(flatten)]
    Simple(Command),
    Tui(Tui),
}

impl Chat {
    /// Builds the command `outvote chat join LINK` for the given directory and user name.
    #[must_use]
    pub const fn join(link: String, home: PathBuf, name: Option<String>) -> Self {
        Self {
            user_options: UserOptions { home: Some(home), name },
            command: AnyCommand::Simple(Command::Join(JoinRoom { room: link })),
        }
    }

    /// Runs the parsed command and prints its result.
    pub fn run(self, output: Output) -> Result<(), Failure> {
        Ok(self.execute(output)?)
    }

    fn execute(self, output: Output) -> Result<(), CommandError> {
        let mut user_options = self.user_options;
        let runtime = runtime()?;
        if let AnyCommand::Simple(Command::Join(JoinRoom { room })) = &self.command {
            runtime.block_on(prepare_join(&mut user_options.home, room))?;
        }
        let context = CommandContext::from(user_options).with_output(output);
        let command = match self.command {
            AnyCommand::Simple(command) => command,
            AnyCommand::Tui(command) => {
                return runtime.block_on(command.run(context.with_output(Output::Text)));
            }
        };
        let intent = command.intent();
        let done = match command {
            Command::History(command) => {
                runtime.block_on(run_with(&context, intent, command.run(&context, output)))
            }
            Command::Tail(command) => {
                let following = async {
                    let mut following = std::pin::pin!(command.run(&context, output));
                    tokio::select! {
                        done = &mut following => done,
                        () = send_earlier_messages(&context) => following.await,
                    }
                };
                let done = runtime.block_on(warn_during(&context, following));
                return done.map_err(|failure| runtime.block_on(context.explain_failure(failure)));
            }
            Command::Import(command) => return command.run(context, output),
            command => {
                let done = runtime.block_on(run_with(&context, intent, command.run(&context)));
                done.and_then(|done| print(done, &context, output))
            }
        };
        let intent = (done.is_ok() && context.is_connected()).then_some(Intent::Read);
        let is_maintained = intent.is_some();
        let done = runtime.block_on(run_with(&context, intent, async {
            let done = warn_after(&context, done).await;
            if is_maintained {
                send_earlier_messages(&context).await;
                context.maintain_keys().await;
            }
            done
        }));
        if is_maintained {
            runtime.block_on(ask_for_code(&context))?;
        }
        done.map_err(|failure| runtime.block_on(context.explain_failure(failure)))
    }
}

/// Runs `work`, and asks its questions together if they are known.
async fn run_with<T>(context: &CommandContext, intent: Option<Intent>, work: impl Future<Output = T>) -> T {
    match intent {
        Some(intent) => context.asking_ahead(intent, Box::pin(work)).await,
        None => Box::pin(work).await,
    }
}

/// Prints a command's output, and then deals with the recovery code that it shows or has created.
fn print(mut done: CommandOutput, context: &CommandContext, output: Output) -> Result<(), CommandError> {
    let code_owner = done.code_for.take().map(|name| context.for_user(&name));
    let failure = done.failure.take();
    let shown_code = done.shown_code;
    done.print(output)?;
    if let Some(key) = shown_code {
        code_owner.as_ref().unwrap_or(context).confirm_recovery_code_saved(key)?;
    }
    failure.map_or(Ok(()), Err)?;
    code_owner.as_ref().map_or(Ok(()), offer_code)
}

/// Keeps the promise that a saved message is sent with the user's next command.
async fn send_earlier_messages(context: &CommandContext) {
    // After an error the messages stay saved, and `outvote chat send` reports the reason.
    let _ = timeout(EARLIER_MESSAGES_TIMEOUT, Box::pin(context.send_or_hand_over_queued())).await;
}

/// Fetches the committee file of the link's chat into the directory, or updates the one there.
/// `replicas` are addresses to ask besides those in the link. The user is asked before the
/// directory follows a successor that has no proof, unless `accepts_successor` is set.
///
/// # Errors
/// Fails if the link is incomplete, or if too few replicas of its chat can be reached.
pub async fn set_up_dir(
    folder: &HomeDir,
    link: &str,
    replicas: &[String],
    relays: &RelayOptions,
    accepts_successor: bool,
) -> Result<(), Failure> {
    Ok(set_up_from_link(folder, link, replicas, relays, accepts_successor).await?)
}

/// Checks that the link is for the chat that this directory belongs to.
///
/// # Errors
/// Fails if the link is incomplete, or is for another chat.
pub fn check_link_matches(folder: &HomeDir, link: &str) -> Result<(), Failure> {
    let checked = parse_link(link).and_then(|invitation| check_same_chat(&folder.dir(), &invitation));
    Ok(checked.map_err(CommandError::from)?)
}
