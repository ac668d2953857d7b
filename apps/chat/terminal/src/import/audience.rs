//! Determines who will be able to read the imported messages.

use crate::context::CommandContext;
use crate::error::CommandError;
use outvote_chat::sealed::is_random_name;
use outvote_chat::view::People;
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Title, composed};
use outvote_chat_client::e2ee::Device;
use outvote_chat_client::session::{Reader, unexpected_response};

/// The room that an import posts in.
#[derive(Clone, Debug, Default)]
pub(super) struct Audience {
    pub(super) privacy: Privacy,
    /// Whether the import has to create the room.
    pub(super) is_new: bool,
    /// The members of an existing room that is not public.
    pub(super) members: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Privacy {
    /// Every user and every replica can read the room.
    #[default]
    Public,
    /// The members and every replica can read the room.
    Unencrypted,
    /// Only the members can read the room.
    Encrypted,
}

impl Privacy {
    /// The value of `readers` in JSON.
    pub(super) const fn code(self) -> &'static str {
        match self {
            Self::Public => "everyone",
            Self::Unencrypted => "members-and-replicas",
            Self::Encrypted => "members",
        }
    }
}

impl Audience {
    /// Looks the room up. If it does not exist, `wants_private` decides what kind it will be.
    pub(super) async fn of(
        context: &CommandContext,
        reader: &Reader,
        room: &str,
        wants_private: bool,
    ) -> Result<Self, CommandError> {
        let device = Device::of(reader);
        let access = match reader.query(&ChatQuestion::Room { room: room.into() }).await {
            Ok((ChatAnswer::Room { room }, _)) => room.access,
            Ok(_) => return Err(unexpected_response().into()),
            Err(failure) if failure.is_rejection() => {
                let is_unfinished =
                    device.as_ref().is_some_and(|device| device.keyring().is_being_created(room));
                if (context.is_encrypted(room) || is_random_name(room)) && !is_unfinished {
                    return Err(CommandError::from(failure).with_room_names(&context.room_names()));
                }
                return Self::of_new_room(device.is_some(), room, wants_private || is_unfinished);
            }
            Err(failure) => return Err(failure.into()),
        };
        // This device's own record outweighs a replica's claim that the room is not encrypted.
        let is_encrypted = match &device {
            Some(_) if context.is_encrypted(room) => true,
            Some(device) => match device.requires_encryption(room).await {
                Err(failure) if failure.is_rejection() => false,
                known => known?,
            },
            None => false,
        };
        let privacy = match (is_encrypted, access) {
            (true, _) => Privacy::Encrypted,
            (false, Access::Public) => return Ok(Self::default()),
            (false, _) => Privacy::Unencrypted,
        };
        let roster = match device.filter(|_| is_encrypted) {
            Some(device) => device.current_roster(room).await?,
            None => None,
        };
        let members: Vec<_> = match roster {
            Some(roster) => roster.seats.into_iter().map(|entry| (entry.person, entry.name)).collect(),
            None => reader.members(room).await?.0.into_iter().map(|one| (one.key, one.name)).collect(),
        };
        let mut people = People::default();
        members.iter().for_each(|(key, name)| people.note(*key, name));
        let mut members: Vec<_> = members.iter().map(|(key, name)| people.shown(key, name)).collect();
        members.sort();
        Ok(Self { privacy, is_new: false, members })
    }

    /// Describes a room that the import has to create.
    pub(super) fn of_new_room(has_user: bool, room: &str, is_private: bool) -> Result<Self, CommandError> {
        if room.strip_prefix('@').is_some_and(|digits| outvote::PublicKey::from_hex(digits).is_some()) {
            return Err(CommandError::usage(
                "you have no direct messages with this person yet. Send one with `outvote chat direct`, then import",
            ));
        }
        match (is_private, has_user) {
            (false, _) => Ok(Self { is_new: true, ..Self::default() }),
            (true, true) => Ok(Self { privacy: Privacy::Encrypted, is_new: true, members: Vec::new() }),
            (true, false) => Err(CommandError::usage(
                "nothing was sent: these messages belong in an end-to-end encrypted room, but you have not registered \
                 a name yet. Run `outvote chat register NAME` first, or pass --public to import them into a public room",
            )),
        }
    }

    /// Says who will be able to read the room. `members` is the list of members as text.
    pub(super) fn description(&self, room: &str, members: &str) -> String {
        match (self.privacy, self.is_new) {
            (Privacy::Public, _) => {
                format!(
                    "{room} is public: everyone in the lobby and the operator of every replica can read it"
                )
            }
            (Privacy::Unencrypted, _) => format!(
                "{room} is private but not encrypted: its members ({members}) and the operator of every replica can \
                 read it"
            ),
            (Privacy::Encrypted, false) => {
                format!("{room} is end-to-end encrypted: only its members can read it ({members})")
            }
            (Privacy::Encrypted, true) => format!(
                "{room} will be end-to-end encrypted: only you can read it until you invite others with `outvote chat \
                 invite --history`"
            ),
        }
    }
}

/// Resolves the typed name of the import's room. Returns `None` if the import has to create it.
pub(super) async fn find_room(context: &CommandContext, typed: &str) -> Result<Option<String>, CommandError> {
    match context.resolve_room(typed).await {
        Err(error) if error.rejection_code() == Some("no-such-room") => Ok(None),
        found => Ok(Some(found?)),
    }
}

/// Creates an encrypted room with this title and returns its id. `room` is the id of an earlier,
/// interrupted attempt, or the title again.
pub(super) async fn create_encrypted(context: &CommandContext, room: &str) -> Result<String, CommandError> {
    let keyring = context.require_keyring()?;
    let title = composed(room);
    let room = if keyring.is_being_created(room) {
        room.into()
    } else {
        Device::for_session(context).await?.check_new_title(&title).await?;
        keyring.reserve_room(&title, Title { title: title.clone(), ..Title::default() })?
    };
    context.execute(&ChatOperation::CreateRoom { room: room.clone(), access: Access::InviteOnly }).await?;
    Ok(room)
}
