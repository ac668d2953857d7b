//! Creates a user's first recovery code, and offers to save it.
//!
//! The code is shown only at a terminal, because the output of a script often ends up in a log.

use super::recovery::format_code;
use crate::context::CommandContext;
use crate::error::CommandError;
use outvote_chat_client::Notice;
use outvote_chat_client::session::ChatSession;
use outvote_operator::unstable::console::{confirm, note};
use std::io::{IsTerminal as _, stderr, stdin, stdout};
use std::time::Duration;
use tokio::time::timeout;

/// How long a command waits to learn whether the user has a code. The next command checks again.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Creates the code of a user who has just joined. Returns true if it is ready to be saved. A
/// failure is only reported, because the user has joined anyway.
pub(crate) async fn create_code(session: &ChatSession) -> bool {
    let created = Box::pin(session.ensure_recovery_code()).await.inspect_err(|error| {
        note(&format!("warning: you have no recovery code yet ({error}). Run `outvote chat devices code`"));
    });
    matches!(created, Ok(Some(_)))
}

/// Shows the unsaved code at a terminal, and elsewhere names the file that holds it.
pub(crate) fn offer_code(session: &ChatSession) -> Result<(), CommandError> {
    let Some(code) = session.unsaved_recovery_code()? else { return Ok(()) };
    let question = format!(
        "\nYour recovery code restores your name and rooms if you lose this device:\n{}\nHave you saved it?",
        format_code(&code)
    );
    if is_interactive() && confirm(&question) == Some(true) {
        return Ok(session.confirm_recovery_code_saved(code.keys().public_key())?);
    }
    let notice = Notice::RecoveryCodeCreated { file: session.recovery_code_file()? };
    note(&format!("{notice}. Or run `outvote chat devices code`, which shows the code and deletes the file"));
    Ok(())
}

/// Asks a user who has no recovery code whether to create one. It asks once, at a terminal.
pub(crate) async fn ask_for_code(context: &CommandContext) -> Result<(), CommandError> {
    let question = "You have no recovery code, so losing your devices would mean losing your name and your encrypted \
        rooms. Create one now?";
    if !is_interactive()
        || !matches!(timeout(TIMEOUT, context.should_ask_for_recovery_code()).await, Ok(Ok(true)))
    {
        return Ok(());
    }
    if confirm(question) != Some(true) {
        note("You can create one later with `outvote chat devices code`.");
    } else if create_code(context).await {
        offer_code(context)?;
    }
    Ok(())
}

/// A pager reads the keyboard too, so the output must also be the terminal.
fn is_interactive() -> bool {
    stdin().is_terminal() && stdout().is_terminal() && stderr().is_terminal()
}
