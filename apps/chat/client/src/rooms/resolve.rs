//! Resolves typed names to rooms and users.

use crate::answers::misfit;
use crate::say::open_direct;
use crate::sealing::Device;
use crate::speaker::{Speaker, check_name, nobody};
use outvote_chat::terminal::escape_name;
use outvote_chat::view::split_tag;
use outvote_chat::{ChatAnswer, ChatQuestion, composed, direct_name};
use outvote_command::failure::{Failure, USAGE};
use outvote_types::PublicKey;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for resolving a room name. After it, the name is used as typed, and is resolved
/// again when something is sent.
const NAMING_PATIENCE: Duration = Duration::from_secs(6);

impl Speaker {
    /// Resolves a typed room name. `@NAME` selects the direct message room with that user.
    pub(super) async fn room(&self, typed: &str) -> Result<String, Failure> {
        match self.direct(typed).await? {
            Some((_, room)) => Ok(room),
            None => self.room_called(typed).await,
        }
    }

    /// Resolves `@NAME` to a user and the direct message room with them. A room may have the same
    /// name, but the user takes priority. Otherwise a private message could end up in a stranger's
    /// room.
    async fn direct(&self, typed: &str) -> Result<Option<(PublicKey, String)>, Failure> {
        check_name(typed)?;
        // Only `@NAME` needs a query, so messages to other rooms can be queued while offline. `@`
        // followed by 64 hexadecimal digits is already a direct message room's internal name.
        let is_person = |name: &str| !name.is_empty() && PublicKey::from_hex(name).is_none();
        let is_room = self.keyring()?.is_some_and(|keyring| keyring.names().room(typed).is_some());
        if is_room || !typed.strip_prefix('@').is_some_and(is_person) {
            return Ok(None);
        }
        let reader = self.reader().await?;
        let Some(me) = reader.person().await? else { return Ok(None) };
        match self.key_of(typed).await {
            Ok(person) => Ok(Some((person, direct_name(&me, &person)))),
            Err(nobody) if nobody.is_refusal("not-registered") => {
                let room = ChatQuestion::Room { room: typed.into() };
                reader.ask(&room).await.map(|_| None).map_err(|_| nobody)
            }
            Err(failure) => Err(failure),
        }
    }

    /// Returns the room with exactly this name if it exists, and otherwise the Unicode-normalised
    /// name.
    pub(super) async fn room_called(&self, typed: &str) -> Result<String, Failure> {
        check_name(typed)?;
        if let Some(keyring) = self.keyring()? {
            if let Some(room) = keyring.known_room(typed) {
                return Ok(room);
            }
            let finding =
                async { Device::of(&self.reader().await?).ok_or_else(nobody)?.find_room(typed).await };
            match timeout(NAMING_PATIENCE, finding).await {
                Ok(Ok(Some(room))) => return Ok(room),
                Ok(Err(failure)) if failure.code() == USAGE => return Err(failure),
                Ok(Ok(None)) => {}
                Ok(Err(_)) | Err(_) => {
                    let name = composed(typed);
                    self.unplaced.lock().unwrap_or_else(PoisonError::into_inner).insert(name.clone());
                    return Ok(name);
                }
            }
        }
        let name = composed(typed);
        if name == typed {
            return Ok(name);
        }
        let found = self.reader().await?.ask(&ChatQuestion::Room { room: typed.into() }).await;
        Ok(if found.is_ok() { typed.into() } else { name })
    }

    /// Returns true if `room` is an unresolved typed name, which may turn out to be an encrypted
    /// room's title.
    pub(super) fn is_unplaced(&self, room: &str) -> bool {
        self.unplaced.lock().unwrap_or_else(PoisonError::into_inner).contains(room)
    }

    /// Like `room`, but creates the direct message room if it does not exist yet.
    pub(super) async fn room_to_write(&self, typed: &str) -> Result<String, Failure> {
        let Some((person, room)) = self.direct(typed).await? else { return self.room_called(typed).await };
        if self.reader().await?.ask(&ChatQuestion::Room { room: room.clone() }).await.is_err() {
            return open_direct(self, person).await;
        }
        Ok(room)
    }

    /// Returns the key of the person who is about to get access to something private. It works like
    /// [`Speaker::find_person`], with two precautions for a name that is not verified yet (K13).
    /// The name is refused without its tag if it looks like a verified name, and it is pinned, so
    /// that the next roster must agree with it.
    pub(super) async fn key_of(&self, text: &str) -> Result<PublicKey, Failure> {
        let Found { key, first_contact, has_tag } = self.look_up(text).await?;
        let (Some(name), Some(keyring)) = (first_contact, self.keyring()?) else { return Ok(key) };
        if let Some(known) = keyring.verified_names().look_alike(&name).filter(|_| !has_tag) {
            let mut people = self.reader().await?.known_people();
            people.note(key, &name);
            return Err(Failure::usage(format!(
                "{} is not the {} whom you already know, although the names look alike. Check the spelling. If you do mean \
                 this other person, write '{}'",
                escape_name(&name),
                escape_name(known),
                people.shown(&key, &name)
            )));
        }
        keyring.pin_name(&key, &name)?;
        Ok(key)
    }

    /// Returns the key that a text means, with or without a leading `@`. The text is a key in
    /// hexadecimal, or a name that may end in its tag, as in `Ben · 7f3a`. Verified names come
    /// first, and the replicas are only asked about other names.
    pub(super) async fn find_person(&self, text: &str) -> Result<PublicKey, Failure> {
        Ok(self.look_up(text).await?.key)
    }

    async fn look_up(&self, text: &str) -> Result<Found, Failure> {
        let typed = text.strip_prefix('@').unwrap_or(text);
        if let Some(key) = PublicKey::from_hex(typed) {
            return Ok(Found { key, first_contact: None, has_tag: false });
        }
        check_name(typed)?;
        let whole = composed(typed);
        let (name, tag) = split_tag(typed).or_else(|| split_tag(&whole)).unwrap_or((typed, ""));
        let mut spellings = vec![name.into(), composed(name)];
        spellings.dedup();
        let (key, name, is_verified) = match self.verified_key(&spellings).await? {
            Some((key, name)) => (key, name, true),
            None => self.registered_key(spellings).await.map(|(key, name)| (key, name, false))?,
        };
        if !key.to_hex().starts_with(tag) {
            return Err(Failure::usage(format!("{text} is somebody else: copy the name as it is shown")));
        }
        self.named.lock().unwrap_or_else(PoisonError::into_inner).push((key, name.clone()));
        Ok(Found { key, first_contact: Some(name).filter(|_| !is_verified), has_tag: !tag.is_empty() })
    }

    /// Looks for a name on the verified rosters, including those that this device has not seen yet.
    async fn verified_key(&self, spellings: &[String]) -> Result<Option<(PublicKey, String)>, Failure> {
        let Some(device) = Device::of(&self.reader().await?) else { return Ok(None) };
        let find = || {
            let names = device.keyring().verified_names();
            spellings.iter().find_map(|name| Some((names.key_of(name)?, name.clone())))
        };
        if find().is_none() {
            self.rosters_verified.get_or_try_init(async || device.look_at_all().await.map(drop)).await?;
        }
        Ok(find())
    }

    /// Asks the replicas who has one of these names.
    async fn registered_key(&self, spellings: Vec<String>) -> Result<(PublicKey, String), Failure> {
        let (reader, mut unknown) = (self.reader().await?, None);
        for name in spellings {
            match reader.ask(&ChatQuestion::IdentityByName { name: name.clone() }).await {
                Ok((ChatAnswer::Identity { identity }, _)) => {
                    let is_asked = composed(&identity.name) == composed(&name);
                    if is_asked && !reader.verified_names().contradicts(&identity.key, &identity.name) {
                        return Ok((identity.key, identity.name));
                    }
                    return Err(Failure::rejected(format!(
                        "the replicas lie: when asked for {}, they named somebody else. Nothing was sent. Tell the people who \
                         run the replicas",
                        escape_name(&name)
                    )));
                }
                Ok(_) => return Err(misfit()),
                Err(failure) if failure.is_rejection() => unknown = Some(failure),
                Err(failure) => return Err(failure),
            }
        }
        Err(unknown.unwrap_or_else(misfit))
    }
}

/// The result of looking up a user.
struct Found {
    key: PublicKey,
    /// The name, if only the replicas say that it belongs to this key.
    first_contact: Option<String>,
    /// Whether the text included the beginning of the key.
    has_tag: bool,
}
