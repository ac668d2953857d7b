//! `outvote chat encrypt`, `safety-number`, `accept` and `recreate`: the commands that manage
//! end-to-end encrypted rooms.

use crate::context::CommandContext;
use crate::error::CommandError;
use crate::output::CommandOutput;
use clap::Args;
use outvote_chat::sealed::RosterEntry;
use outvote_chat::terminal::escape_name;
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Title};
use outvote_chat_client::e2ee::Device;
use serde_json::json;

/// Turns on end-to-end encryption for an older private room that you own.
///
/// Only members can read new messages afterwards. Earlier messages stay unencrypted. The room's
/// invitation links stop working, and members need this version of Outvote or a newer one. New
/// private rooms and direct messages are encrypted automatically.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat encrypt plans")]
pub(crate) struct Encrypt {
    /// The room to encrypt.
    room: String,
}

/// Shows an encrypted room's safety number: 20 digits for checking who can read the room.
///
/// Compare the digits with another member in person or by phone. If they match, no replica has
/// secretly added a reader or hidden a member's removal from either of you.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat safety-number plans")]
pub(crate) struct SafetyNumber {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
}

/// Lets you write in a room that was recreated, or that your other devices have not verified.
///
/// The people who were left out of a recreated room still read the old one. A room that only a
/// linked or recovered device knows could have been invented by lying replicas, so first compare
/// the output of `outvote chat safety-number ROOM` with another member, in person or by phone.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat accept plans")]
pub(crate) struct Accept {
    /// The room, or @NAME for your direct messages with that person.
    room: String,
}

/// Creates a new encrypted room with the same title and members as an existing one.
///
/// No messages are copied. Use this if the replicas lie about who is in a room, or if you cannot
/// remove somebody from it. If you own the old room, nobody in the new one can write there by
/// mistake.
#[derive(Debug, Args)]
#[command(after_help = "Example: outvote chat recreate plans --without mallory")]
pub(crate) struct Recreate {
    /// The encrypted room to replace.
    room: String,
    /// A member to leave out of the new room. Can be given several times.
    #[arg(long, value_name = "NAME")]
    without: Vec<String>,
}

fn names(entries: &[RosterEntry]) -> String {
    entries.iter().map(|entry| escape_name(&entry.name)).collect::<Vec<_>>().join(", ")
}

fn not_encrypted(typed: &str) -> CommandError {
    CommandError::rejected(format!(
        "{} is not one of your end-to-end encrypted rooms. If the room exists, the replicas' operators \
         can read it. An owner can encrypt a private room with `outvote chat encrypt`",
        escape_name(typed)
    ))
}

impl Encrypt {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        let device = Device::for_session(context).await?;
        let (answer, _) = context.reader().await?.query(&ChatQuestion::Room { room: room.clone() }).await?;
        if matches!(answer, ChatAnswer::Room { room } if room.access == Access::Public) {
            return Err(CommandError::usage(format!(
                "{} is public, so it cannot be encrypted. Create an encrypted room with `outvote chat create ROOM`",
                escape_name(&room)
            )));
        }
        context.require_newest_rules().await?;
        let (state, when) = match device.key_state(&room).await? {
            Some(state) => (state, "already"),
            None => (context.with_deadline(device.enable_encryption(context, &room)).await?, "now"),
        };
        let since = state.seal.since;
        let shown = escape_name(&self.room);
        let readers = device.plan(&room, &state.checked).await?.0;
        let mut text = format!(
            "{shown} is {when} end-to-end encrypted: only {} can read new messages",
            names(&readers.roster().seats)
        );
        if since > 0 {
            text.push_str(&format!(
                ". The replicas' operators can still read everything before message {since}"
            ));
        }
        Ok(CommandOutput::new(json!({"kind": "room-sealed", "room": room, "since": since}), text))
    }
}

impl SafetyNumber {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room(&self.room).await?;
        let device = Device::for_session(context).await?;
        let state = device.key_state(&room).await?.ok_or_else(|| not_encrypted(&self.room))?;
        let checked = &state.checked;
        let entries = &state.checked.roster().seats;
        let digits = checked.safety_number();
        let number = checked.number();
        let mut text = format!(
            "{digits}\nThis is the safety number of room key {number}, which is shared by {}. Compare it \
             with the number that the other members see. If two of you see different safety numbers for \
             the same room key, the replicas are lying",
            names(entries)
        );
        let missing = device.missing(&state.seal, checked);
        for (number, key) in missing.iter().filter_map(|number| Some((number, checked.key(*number)?))) {
            let creator = checked
                .roster()
                .seat(&key.person)
                .map_or("somebody who has left".into(), |entry| escape_name(&entry.name));
            text.push_str(&format!(
                "\nKey {number}, created by {creator}, could not be decrypted on this device. It has been \
                 requested from the other members, whose devices can share it again"
            ));
        }
        let readers: Vec<&str> = entries.iter().map(|entry| &*entry.name).collect();
        Ok(CommandOutput::new(
            json!({"room": room, "digits": digits, "key": number, "readers": readers, "missing": missing}),
            text,
        ))
    }
}

impl Accept {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let room = context.resolve_room_for_sending(&self.room).await?;
        let device = Device::for_session(context).await?;
        if !device.requires_encryption(&room).await? {
            return Err(not_encrypted(&self.room));
        }
        device.accept_room(&room).await?;
        context.stay_in_room(&room).await?;
        let entries = device.verified_members(&room).await?;
        let mut text = format!("this device can now write in {}", escape_name(&self.room));
        if !entries.is_empty() {
            text.push_str(&format!(", whose members are {}", names(&entries)));
        }
        let readers: Vec<&str> = entries.iter().map(|entry| &*entry.name).collect();
        Ok(CommandOutput::new(json!({"kind": "room-accepted", "room": room, "readers": readers}), text))
    }
}

impl Recreate {
    pub(super) async fn run(self, context: &CommandContext) -> Result<CommandOutput, CommandError> {
        let old = context.resolve_room(&self.room).await?;
        let device = Device::for_session(context).await?;
        let mut entries = device.verified_members(&old).await?;
        if entries.is_empty() || old.starts_with('@') {
            return Err(not_encrypted(&self.room));
        }
        device.check_member_list(&old).await?;
        for name in &self.without {
            let person = context.find_person(name).await?;
            let before = entries.len();
            entries.retain(|entry| entry.person != person);
            if entries.len() == before {
                return Err(CommandError::usage(format!(
                    "{} is not in {}",
                    escape_name(name),
                    escape_name(&self.room)
                )));
            }
        }
        let me = device.person().await?;
        entries.retain(|entry| entry.person != me);
        let keyring = device.keyring();
        let name = context.room_names().of(&old);
        let title = keyring.title(&old).unwrap_or_else(|| Title { title: old.clone(), ..Title::default() });
        let room = keyring.reserve_room(&name, title)?;
        let people: Vec<_> = entries.iter().map(|entry| entry.person).collect();
        context.create_encrypted_room(&room, &people).await?;
        let replace = ChatOperation::ReplaceRoom { room: old.clone(), successor: room.clone() };
        let outcome = match context.send(&replace).await {
            Ok(_) => "The new room's members cannot write there unless they run `outvote chat accept`",
            Err(error) if error.is_rejection() => {
                "It stays open for all its members, because only an owner can close it, so tell the others to switch"
            }
            Err(error) => return Err(error.into()),
        };
        let members =
            if entries.is_empty() { "you alone".into() } else { format!("you and {}", names(&entries)) };
        let text = format!(
            "{room} continues in a new room, with {members}. The old room is now called {} on this device. {outcome}",
            escape_name(&context.room_names().of(&old))
        );
        Ok(CommandOutput::new(json!({"kind": "room-created", "room": room}), text))
    }
}
