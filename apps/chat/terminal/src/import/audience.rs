//! Determines who will be able to read the imported messages.

use crate::answers::misfit;
use crate::members;
use crate::reader::Reader;
use crate::sealing::Device;
use crate::speaker::Speaker;
use outvote_chat::view::People;
use outvote_chat::{Access, ChatAnswer, ChatOperation, ChatQuestion, Title, composed};
use outvote_command::failure::Failure;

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
        speaker: &Speaker,
        reader: &Reader,
        room: &str,
        wants_private: bool,
    ) -> Result<Self, Failure> {
        let device = Device::of(reader);
        let access = match reader.ask(&ChatQuestion::Room { room: room.into() }).await {
            Ok((ChatAnswer::Room { room }, _)) => room.access,
            Ok(_) => return Err(misfit()),
            Err(failure) if failure.is_rejection() => {
                let is_unfinished =
                    device.as_ref().is_some_and(|device| device.keyring().is_being_opened(room));
                if speaker.is_sealed(room) && !is_unfinished {
                    return Err(speaker.names().in_failure(failure));
                }
                return Self::of_new_room(device, room, wants_private || is_unfinished).await;
            }
            Err(failure) => return Err(failure),
        };
        // This device's own record outweighs a replica's claim that the room is not encrypted.
        let is_encrypted = match &device {
            Some(_) if speaker.is_sealed(room) => true,
            Some(device) => match device.takes_sealed(room).await {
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
            Some(device) => device.roster_now(room).await?,
            None => None,
        };
        let members: Vec<_> = match roster {
            Some(roster) => roster.seats.into_iter().map(|seat| (seat.person, seat.name)).collect(),
            None => {
                members::people(speaker, room).await?.0.into_iter().map(|one| (one.key, one.name)).collect()
            }
        };
        let mut people = People::default();
        members.iter().for_each(|(key, name)| people.note(*key, name));
        let mut members: Vec<_> = members.iter().map(|(key, name)| people.shown(key, name)).collect();
        members.sort();
        Ok(Self { privacy, is_new: false, members })
    }

    async fn of_new_room(device: Option<Device>, room: &str, is_private: bool) -> Result<Self, Failure> {
        if room.strip_prefix('@').is_some_and(|digits| outvote_types::PublicKey::from_hex(digits).is_some()) {
            return Err(Failure::usage(
                "you have no direct messages with this person yet. Send one with `outvote chat direct`, then import",
            ));
        }
        let obstacle = match device {
            _ if !is_private => return Ok(Self { is_new: true, ..Self::default() }),
            Some(device) if device.can_seal().await? => {
                return Ok(Self { privacy: Privacy::Encrypted, is_new: true, members: Vec::new() });
            }
            Some(_) => {
                "this chat cannot encrypt rooms until all replicas are upgraded. Try again after the upgrade"
            }
            None => "you have no name here yet. Run `outvote chat register NAME` first",
        };
        Err(Failure::usage(format!(
            "nothing was sent: these messages belong in an end-to-end encrypted room, but {obstacle}, or pass \
             --public to import them into a public room"
        )))
    }

    /// Says who will be able to read the room. `members` is the list of members as text.
    pub(super) fn description(&self, room: &str, members: &str) -> String {
        match (self.privacy, self.is_new) {
            (Privacy::Public, _) => {
                format!(
                    "{room} is public: everyone in this chat and the operator of every replica can read it"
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

/// Creates an encrypted room with this title and returns its id. `room` is the id of an earlier,
/// interrupted attempt, or the title again.
pub(super) async fn create_encrypted(speaker: &Speaker, room: &str) -> Result<String, Failure> {
    let (keyring, title) = (speaker.own_keyring()?, composed(room));
    let room = if keyring.is_being_opened(room) {
        room.into()
    } else {
        keyring.begin_room(&title, Title { title: title.clone(), ..Title::default() })?
    };
    speaker.act(&ChatOperation::CreateRoom { room: room.clone(), access: Access::InviteOnly }).await?;
    Ok(room)
}
