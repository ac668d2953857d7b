//! Warnings before a command ends somebody's access to a private room, and the explanation of why
//! an owner cannot be removed.

use crate::context::CommandContext;
use crate::error::CommandError;
use outvote::PublicKey;
use outvote_chat::terminal::escape_name;
use outvote_chat::{Access, ChatAnswer, ChatQuestion, Role, RoomView};
use outvote_operator::unstable::console::{confirm, note};
use outvote_util::shell::shell_word;
use std::time::Duration;
use tokio::time::timeout;

/// How long a warning waits for the replicas. The command itself is queued if they are offline.
const TIMEOUT: Duration = Duration::from_secs(6);

/// Returns the number of members of a private room: 0 if the replicas do not say, and `None` for a
/// public room or a direct message.
async fn private_members(context: &CommandContext, room: &str) -> Option<u64> {
    if room.starts_with('@') || context.keyring().ok()?.is_some_and(|keyring| keyring.is_public(room)) {
        return None;
    }
    let query = async { context.reader().await?.query(&ChatQuestion::Room { room: room.into() }).await };
    match timeout(TIMEOUT, query).await {
        Ok(Ok((ChatAnswer::Room { room: RoomView { access: Access::InviteOnly, members, .. } }, _))) => {
            Some(members)
        }
        Ok(Err(error)) if error.is_rejection() => None,
        _ => context.is_encrypted(room).then_some(0),
    }
}

/// Explains what leaving a private room costs, and requires a confirmation or `--yes`.
pub(super) async fn confirm_leaving(
    context: &CommandContext,
    room: &str,
    is_confirmed: bool,
) -> Result<(), CommandError> {
    let Some(members) = private_members(context, room).await else { return Ok(()) };
    let name = escape_name(&context.room_names().of(room)).into_owned();
    let how_to_return = if members == 1 {
        "You are its last member, so nobody can ever invite you back"
    } else {
        "You need a new invitation to come back"
    };
    let warning =
        format!("leaving {name} ends your access to all its messages, on all your devices. {how_to_return}");
    // The full-screen view reads the keyboard itself, so no prompt is possible there.
    if !is_confirmed && crossterm::terminal::is_raw_mode_enabled().unwrap_or(false) {
        return Err(CommandError::usage(format!("{warning}. Type /leave --yes to confirm")));
    }
    note(&format!("{warning}."));
    if !is_confirmed && confirm(&format!("Leave {name}?")) != Some(true) {
        return Err(CommandError::usage(format!(
            "you are still in {name}. To leave in a script, pass --yes"
        )));
    }
    Ok(())
}

/// Explains what removing or banning somebody from a private room does.
pub(super) async fn warn_of_removal(context: &CommandContext, room: &str, person: &str) {
    if private_members(context, room).await.is_some() {
        note(&format!(
            "removing {} from {} ends their access to it, and cancels all its invitation links. They need a new invitation to \
             come back.",
            escape_name(person),
            escape_name(&context.room_names().of(room))
        ));
    }
}

/// Replicas tell an owner who acts against another owner that only an owner may do so. That text
/// is part of the replicated results and cannot change, so it is replaced here.
pub(super) async fn explain_refusal(
    context: &CommandContext,
    room: &str,
    person: PublicKey,
    typed: &str,
    failure: CommandError,
) -> CommandError {
    if !failure.has_code("not-allowed") {
        return failure;
    }
    let (Ok(me), Ok((people, _))) =
        (context.person().await, async { context.reader().await?.members(room).await }.await)
    else {
        return failure;
    };
    let is_owner = |key: PublicKey| people.iter().any(|one| one.key == key && one.role == Role::Owner);
    if !is_owner(me) || !is_owner(person) {
        return failure;
    }
    let room_name = context.room_names().of(room);
    let name = escape_name(typed);
    let room_word = shell_word(&room_name);
    let name_word = shell_word(typed);
    if person == me {
        let advice = format!(
            "as an owner, you cannot do this to yourself. To leave, run `outvote chat leave {room_word}`"
        );
        return CommandError::with_code("not-allowed", &advice);
    }
    let alternative = if context.is_encrypted(room) {
        format!("continue in a new room with `outvote chat recreate {room_word} --without {name_word}`")
    } else {
        "create a new room with `outvote chat create`".into()
    };
    let reason = format!(
        "{name} is also an owner of {}, and owners cannot remove, ban, mute or demote each other. Ask {name} to leave or to step \
         down, or {alternative}",
        escape_name(&room_name)
    );
    CommandError::with_code("not-allowed", &reason)
}
