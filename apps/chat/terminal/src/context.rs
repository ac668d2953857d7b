//! The chat session of a command, and the way in which it reports to the terminal.

use crate::error::{CommandError, REPLACE_ROOM_HINT, SUCCESSOR_HINT};
use crate::home::default_client_home;
use crate::output::CommandOutput;
use crate::pending::{describe_outbox_outcome, describe_queue_outcome};
use clap::Args;
use indicatif::ProgressFinish;
use outvote::client::untyped::Outcome;
use outvote::committee::Committee;
use outvote::{KeyPair, NodeDir};
use outvote_chat::view::People;
use outvote_chat::{ChatAnswer, ChatOperation};
use outvote_chat_client::rooms::{Progress, RoomNames};
use outvote_chat_client::session::{ChatSession, Frontend, Reader};
use outvote_chat_client::{Error, Notice};
use outvote_operator::unstable::commands::{HomeDir, write_deadline};
use outvote_operator::unstable::console::{Output, bar, note};
use outvote_operator::unstable::links;
use outvote_sdk::unstable::directory::ClientDir;
use std::io::{IsTerminal as _, stdout};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// How often a long-running command checks which cluster its directory belongs to.
const MOVE_POLL_INTERVAL: Duration = Duration::from_secs(2);

/// A callback for the outcome of an earlier pending request. It receives whether the request was
/// rejected, and a description.
pub(crate) type Listener = Arc<dyn Fn(bool, String) + Send + Sync>;

/// The options that select the directory and the user. Every chat command accepts them.
#[derive(Clone, Debug, Args)]
pub(crate) struct UserOptions {
    /// A replica directory, or the directory of a demo, a test network or `outvote join`. Defaults
    /// to `outvote-chat` if that exists and no demo is running here, then to `outvote-demo` if that
    /// exists, and then to the directory of `outvote gather`.
    #[arg(id = "home", long, global = true, env = "OUTVOTE_HOME")]
    pub(crate) home: Option<PathBuf>,
    /// The name to act as, if this directory has several. Defaults to the most recently registered
    /// name.
    #[arg(id = "as", long = "as", value_name = "NAME", global = true)]
    pub(crate) name: Option<String>,
}

/// Everything that a command works with. It dereferences to the user's chat session.
pub(crate) struct CommandContext {
    session: ChatSession,
    pub(crate) folder: HomeDir,
    /// True if the user did not specify a directory.
    is_folder_assumed: bool,
    /// The format in which the result is printed.
    output: Output,
    frontend: Arc<TerminalFrontend>,
}

impl From<UserOptions> for CommandContext {
    fn from(UserOptions { home, name }: UserOptions) -> Self {
        let is_folder_assumed = home.is_none();
        let home = home.unwrap_or_else(|| default_client_home().into());
        Self { is_folder_assumed, ..Self::new(HomeDir::new(home), name) }
    }
}

impl Deref for CommandContext {
    type Target = ChatSession;

    fn deref(&self) -> &ChatSession {
        &self.session
    }
}

async fn people(reader: &Reader, needs_profiles: bool) -> People {
    if needs_profiles {
        return reader.people_with_profiles().await;
    }
    let mut people = reader.known_people();
    reader.note_twins(&mut people).await;
    people
}

impl CommandContext {
    pub(crate) fn new(folder: HomeDir, name: Option<String>) -> Self {
        let frontend = Arc::new(TerminalFrontend::default());
        let session = ChatSession::new(folder.dir(), name, frontend.clone());
        Self { session, folder, is_folder_assumed: false, output: Output::Text, frontend }
    }

    /// Sets the format of the result, which decides whether display names are fetched.
    pub(crate) fn with_output(self, output: Output) -> Self {
        Self { output, ..self }
    }

    /// Returns true if messages have display names, which they do in JSON and at a terminal.
    pub(crate) fn shows_authors_display_names(&self) -> bool {
        self.output == Output::Json || stdout().is_terminal()
    }

    /// Returns the known users for a command that prints messages.
    pub(crate) async fn people_for_messages(&self, reader: &Reader) -> People {
        people(reader, self.shows_authors_display_names()).await
    }

    /// Returns the known users for a command that prints display names only at a terminal.
    pub(crate) async fn people_for_listing(&self, reader: &Reader) -> People {
        people(reader, self.output == Output::Text && stdout().is_terminal()).await
    }

    /// Returns the known users for a command whose text has display names even if it is piped.
    pub(crate) async fn people_for_text(&self, reader: &Reader) -> People {
        people(reader, self.output == Output::Text).await
    }

    /// Returns the directory for a command that may create keys. Fails if the directory has no
    /// committee file, or if the user may have meant another directory, so that no key is left in
    /// the wrong place.
    pub(crate) fn folder_for_keys(&self) -> Result<&HomeDir, CommandError> {
        self.folder.committee()?;
        if self.is_folder_assumed
            && let Some(hint) = self.folder.ambiguity_hint()?
        {
            return Err(CommandError::usage(format!(
                "there is more than one chat in the current directory, so it is unclear which chat the new \
                 user key is for. {hint}"
            )));
        }
        Ok(&self.folder)
    }

    /// Returns the URL of the web app that links made here lead to, if one is known.
    pub(crate) fn web_address(&self) -> Result<Option<String>, CommandError> {
        Ok(links::web_address(&self.folder)?)
    }

    /// Sends the outcomes of earlier pending requests to `listener` instead of standard error.
    pub(crate) fn listen(&self, listener: Listener) {
        let _ = self.frontend.listener.set(listener);
    }

    /// Returns a callback that shows a file transfer's progress until the callback is dropped. It
    /// shows nothing while a listener is set, because `chat tui` then owns the screen.
    pub(crate) fn transfer_progress(&self) -> Progress {
        if self.frontend.listener.get().is_some() {
            return Arc::new(|_, _| {});
        }
        let bar =
            bar(0, "{wide_bar} {bytes}/{total_bytes}, {eta} left").with_finish(ProgressFinish::AndClear);
        Arc::new(move |done, total| {
            bar.set_length(total);
            bar.set_position(done);
        })
    }

    /// Prepares a command's failure for the user. If the chat has no quorum, this explains how to
    /// follow a successor.
    pub(crate) async fn explain_failure(&self, failure: CommandError) -> CommandError {
        let failure = failure.with_room_names(&self.room_names());
        if failure.is_pending() && self.frontend.has_handed_over.load(Ordering::Relaxed) {
            return failure.with_message(
                "the message is delivered, but not confirmed yet. Do not send it again".into(),
            );
        }
        if failure.is_outage
            && let Some(notice) = self.check_quorum().await
        {
            let message = format!("{failure}\n{notice}. {SUCCESSOR_HINT}");
            return failure.with_message(message);
        }
        failure
    }

    /// Runs a long-running command, and ends it if another process moves the directory to a
    /// successor. Its connections would otherwise wait for the old cluster for ever.
    pub(crate) async fn unless_moved(
        &self,
        command: impl Future<Output = Result<(), CommandError>>,
    ) -> Result<(), CommandError> {
        let moved = async {
            loop {
                tokio::time::sleep(MOVE_POLL_INTERVAL).await;
                if let Ok(client) = self.client().await
                    && let Ok(file) = self.folder.committee()
                    && client.committee().committee.cluster_id() != file.committee.cluster_id()
                {
                    break;
                }
            }
        };
        tokio::select! {
            ended = command => ended,
            () = moved => Err(CommandError::failed(
                "the chat has moved to a new cluster. Run this command again to continue there",
            )),
        }
    }

    /// Submits one operation, and returns the command's output with `text` as its text.
    pub(crate) async fn run_operation(
        &self,
        operation: &ChatOperation,
        text: String,
    ) -> Result<CommandOutput, CommandError> {
        let (answer, sequence) = self.execute(operation).await?;
        let mut output = CommandOutput::of(&answer, text)?;
        output.value["sequence"] = self.folder.origin().number_of(sequence).0.into();
        Ok(output)
    }
}

/// Prints the session's notices to standard error, and limits how long a command waits.
#[derive(Default)]
struct TerminalFrontend {
    listener: OnceLock<Listener>,
    /// True once replicas without a quorum have stored this command's message.
    has_handed_over: AtomicBool,
}

impl TerminalFrontend {
    fn report(&self, is_rejected: bool, text: String) {
        match self.listener.get() {
            Some(listener) => listener(is_rejected, text),
            None => note(&text),
        }
    }
}

impl Frontend for TerminalFrontend {
    fn notice(&self, notice: &Notice) {
        match notice {
            Notice::RoomTampering { .. } => note(&format!("{notice}. {REPLACE_ROOM_HINT}")),
            Notice::HandedOver { .. } => {
                self.has_handed_over.store(true, Ordering::Relaxed);
                self.report(false, notice.to_string());
            }
            Notice::NoQuorum { .. } => note(&format!("{notice}. {SUCCESSOR_HINT}")),
            Notice::UnknownDeviceKey | Notice::UnknownKeyChange | Notice::UnknownDeviceList => {
                note(&format!("{notice} with `outvote chat devices remove`"))
            }
            _ => note(&notice.to_string()),
        }
    }

    fn outbox_outcome(&self, operation: &[u8], outcome: Option<&Outcome>, names: &RoomNames) {
        let text = names.replace_in_text(&describe_outbox_outcome(operation, outcome));
        self.report(matches!(outcome, Some(Outcome::Rejected(_))), text);
    }

    fn queue_outcome(&self, operation: &ChatOperation, result: Result<ChatAnswer, Error>, names: &RoomNames) {
        let is_rejected = result.is_err();
        let text = describe_queue_outcome(operation, result.map_err(Into::into));
        self.report(is_rejected, names.replace_in_text(&text));
    }

    fn write_deadline(&self) -> Pin<Box<dyn Future<Output = ()> + Send>> {
        Box::pin(write_deadline())
    }

    fn replica_key(&self, directory: &ClientDir, committee: &Committee) -> Option<KeyPair> {
        replica_keys(directory.path(), committee).into_iter().next()
    }
}

/// The consensus keys of the members whose replica directory is this directory, or is inside it.
pub(crate) fn replica_keys(folder: &Path, committee: &Committee) -> Vec<KeyPair> {
    // Usually it is not a replica directory, or its keys belong to another user.
    let homes = HomeDir::new(folder).homes().into_iter();
    let keys = homes.filter_map(|home| Some(NodeDir::new(home).keys().ok()?.consensus));
    keys.filter(|own| committee.members.iter().any(|one| one.consensus_key == own.public_key())).collect()
}
