//! Warnings before a command ends somebody's access to a private room, and the explanation of why
//! an owner cannot be removed.

use crate::members;
use crate::speaker::Speaker;
use outvote_chat::terminal::escape_name;
use outvote_chat::{Access, ChatAnswer, ChatQuestion, Role, RoomView};
use outvote_command::connection::refused;
use outvote_command::failure::Failure;
use outvote_command::output::{confirm, note};
use outvote_crypto::shell::shell_word;
use outvote_types::PublicKey;
use std::time::Duration;
use tokio::time::timeout;

/// How long a warning waits for the replicas. The command itself is queued if they are offline.
const PATIENCE: Duration = Duration::from_secs(6);

/// Returns the number of members of a private room: 0 if the replicas do not say, and `None` for a
/// public room or a direct message.
async fn private_members(speaker: &Speaker, room: &str) -> Option<u64> {
    if room.starts_with('@') || speaker.keyring().ok()?.is_some_and(|keyring| keyring.is_public(room)) {
        return None;
    }
    let asked = async { speaker.reader().await?.ask(&ChatQuestion::Room { room: room.into() }).await };
    match timeout(PATIENCE, asked).await {
        Ok(Ok((ChatAnswer::Room { room: RoomView { access: Access::InviteOnly, members, .. } }, _))) => {
            Some(members)
        }
        Ok(Err(failure)) if failure.is_rejection() => None,
        _ => speaker.is_sealed(room).then_some(0),
    }
}

/// Explains what leaving a private room costs. A person at a terminal must confirm, unless they
/// passed `--yes`. Scripts get the warning and continue.
pub(super) async fn confirm_leaving(
    speaker: &Speaker,
    room: &str,
    is_confirmed: bool,
) -> Result<(), Failure> {
    let Some(members) = private_members(speaker, room).await else { return Ok(()) };
    let name = escape_name(&speaker.names().of(room)).into_owned();
    let way_back = if members == 1 {
        "You are its last member, so nobody can ever invite you back"
    } else {
        "You need a new invitation to come back"
    };
    let warning =
        format!("leaving {name} ends your access to all its messages, on all your devices. {way_back}");
    // The full-screen view reads the keyboard itself, so no prompt is possible there.
    if !is_confirmed && crossterm::terminal::is_raw_mode_enabled().unwrap_or(false) {
        return Err(Failure::usage(format!("{warning}. Type /leave --yes to confirm")));
    }
    note(&format!("{warning}."));
    if !is_confirmed && confirm(&format!("Leave {name}?")) == Some(false) {
        return Err(Failure::usage(format!("cancelled: you are still in {name}")));
    }
    Ok(())
}

/// Explains what removing or banning somebody from a private room does.
pub(super) async fn warn_of_removal(speaker: &Speaker, room: &str, person: &str) {
    if private_members(speaker, room).await.is_some() {
        note(&format!(
            "removing {} from {} ends their access to it, and cancels all its invitation links. They need a new invitation to \
             come back.",
            escape_name(person),
            escape_name(&speaker.names().of(room))
        ));
    }
}

/// Replicas tell an owner who acts against another owner that only an owner may do so. That text
/// is part of the replicated results and cannot change, so it is replaced here.
pub(super) async fn explain_refusal(
    speaker: &Speaker,
    room: &str,
    (person, typed): (PublicKey, &str),
    failure: Failure,
) -> Failure {
    if !failure.is_refusal("not-allowed") {
        return failure;
    }
    let (Ok(me), Ok((people, _))) = (speaker.person().await, members::people(speaker, room).await) else {
        return failure;
    };
    let is_owner = |key: PublicKey| people.iter().any(|one| one.key == key && one.role == Role::Owner);
    if !is_owner(me) || !is_owner(person) {
        return failure;
    }
    let called = speaker.names().of(room);
    let (name, room_word, name_word) = (escape_name(typed), shell_word(&called), shell_word(typed));
    if person == me {
        let advice =
            format!("you cannot do this to yourself. To leave, run `outvote chat leave {room_word}`");
        return refused("not-allowed", &advice);
    }
    let otherwise = if speaker.is_sealed(room) {
        format!("continue in a new room with `outvote chat go-on {room_word} --without {name_word}`")
    } else {
        "open a new room with `outvote chat create`".into()
    };
    let reason = format!(
        "{name} is also an owner of {}, and owners cannot remove, ban, mute or demote each other. Ask {name} to leave or to step \
         down, or {otherwise}",
        escape_name(&called)
    );
    refused("not-allowed", &reason)
}
