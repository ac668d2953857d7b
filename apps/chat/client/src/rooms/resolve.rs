//! Resolves typed names to rooms and users.

use crate::e2ee::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{ChatSession, check_name, no_identity, unexpected_response};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::view::split_tag;
use outvote_chat_core::{ChatAnswer, ChatQuestion, composed, direct_name};
use outvote_types::PublicKey;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for resolving a room name. After it, the name is used as typed, and is resolved
/// again when something is sent.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(6);

impl ChatSession {
    /// Resolves a typed room name. `@NAME` selects the direct message room with that user.
    pub async fn resolve_room(&self, typed: &str) -> Result<String, Error> {
        match self.direct(typed).await? {
            Some((_, room)) => Ok(room),
            None => self.resolve_room_name(typed).await,
        }
    }

    /// Resolves `@NAME` to a user and the direct message room with them. A room may have the same
    /// name, but the user takes priority. Otherwise a private message could end up in a stranger's
    /// room.
    async fn direct(&self, typed: &str) -> Result<Option<(PublicKey, String)>, Error> {
        check_name(typed)?;
        // Only `@NAME` needs a query, so messages to other rooms can be queued while offline. `@`
        // followed by 64 hexadecimal digits is already a direct message room's internal name.
        let is_person = |name: &str| !name.is_empty() && PublicKey::from_hex(name).is_none();
        let is_room = self.keyring()?.is_some_and(|keyring| keyring.room_names().room(typed).is_some());
        if is_room || !typed.strip_prefix('@').is_some_and(is_person) {
            return Ok(None);
        }
        let reader = self.reader().await?;
        let Some(me) = reader.person().await? else { return Ok(None) };
        match self.resolve_recipient(typed).await {
            Ok(person) => Ok(Some((person, direct_name(&me, &person)))),
            Err(unknown) if unknown.has_code("not-registered") => {
                let room = ChatQuestion::Room { room: typed.into() };
                reader.query(&room).await.map(|_| None).map_err(|_| unknown)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns the room with exactly this name if it exists, and otherwise the Unicode-normalised
    /// name.
    pub async fn resolve_room_name(&self, typed: &str) -> Result<String, Error> {
        check_name(typed)?;
        if let Some(keyring) = self.keyring()? {
            if let Some(room) = keyring.known_room(typed) {
                return Ok(room);
            }
            let finding =
                async { Device::of(&self.reader().await?).ok_or_else(no_identity)?.find_room(typed).await };
            match timeout(RESOLVE_TIMEOUT, finding).await {
                Ok(Ok(Some(room))) => return Ok(room),
                Ok(Err(error)) if error.is_usage_error() => return Err(error),
                Ok(Ok(None)) => {}
                Ok(Err(_)) | Err(_) => {
                    let name = composed(typed);
                    self.unresolved_rooms.lock().unwrap_or_else(PoisonError::into_inner).insert(name.clone());
                    return Ok(name);
                }
            }
        }
        let name = composed(typed);
        if name == typed {
            return Ok(name);
        }
        let found = self.reader().await?.query(&ChatQuestion::Room { room: typed.into() }).await;
        Ok(if found.is_ok() { typed.into() } else { name })
    }

    /// Returns the real name of a room that [`Self::resolve_room`] returned. If the replicas did
    /// not respond to that call, this repeats the lookup, and returns `None` if no room matches.
    /// Call it before a query that contains the name, which may be an encrypted room's title.
    pub async fn confirm_room(&self, room: &str) -> Result<Option<String>, Error> {
        match Device::of(&self.reader().await?) {
            Some(device) => device.confirm_room(room, self.is_unresolved(room)).await,
            None => Ok(Some(room.into())),
        }
    }

    /// Like `resolve_room`, but creates the direct message room if it does not exist yet.
    pub async fn resolve_room_for_sending(&self, typed: &str) -> Result<String, Error> {
        let Some((person, room)) = self.direct(typed).await? else {
            return self.resolve_room_name(typed).await;
        };
        let Err(error) = self.reader().await?.query(&ChatQuestion::Room { room: room.clone() }).await else {
            return Ok(room);
        };
        if error.is_rejection() {
            // Otherwise only the new room would be queued, and not the message for it.
            self.require_newest_rules().await?;
        }
        self.open_direct(person).await
    }

    /// Returns the key of the person who is about to get access to something private. It works like
    /// [`ChatSession::find_person`], with two precautions for a name that is not verified yet
    /// (K13). The name is refused without its tag if it looks like a verified name, and it is
    /// pinned, so that the next roster must agree with it.
    pub async fn resolve_recipient(&self, text: &str) -> Result<PublicKey, Error> {
        let PersonLookup { key, first_contact, has_tag } = self.look_up(text).await?;
        let (Some(name), Some(keyring)) = (first_contact, self.keyring()?) else { return Ok(key) };
        if let Some(known) = keyring.verified_names().lookalike(&name).filter(|_| !has_tag) {
            let mut people = self.reader().await?.known_people();
            people.note(key, &name);
            return Err(Error::invalid_input(format!(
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
    pub async fn find_person(&self, text: &str) -> Result<PublicKey, Error> {
        Ok(self.look_up(text).await?.key)
    }

    async fn look_up(&self, text: &str) -> Result<PersonLookup, Error> {
        let typed = text.strip_prefix('@').unwrap_or(text);
        if let Some(key) = PublicKey::from_hex(typed) {
            return Ok(PersonLookup { key, first_contact: None, has_tag: false });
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
            return Err(Error::invalid_input(format!(
                "{text} does not match that user's key. Copy the name exactly as it is shown"
            )));
        }
        self.resolved_names.lock().unwrap_or_else(PoisonError::into_inner).insert(key, name.clone());
        Ok(PersonLookup { key, first_contact: Some(name).filter(|_| !is_verified), has_tag: !tag.is_empty() })
    }

    /// Looks for a name on the verified rosters, including those that this device has not seen yet.
    async fn verified_key(&self, spellings: &[String]) -> Result<Option<(PublicKey, String)>, Error> {
        let Some(device) = Device::of(&self.reader().await?) else { return Ok(None) };
        let find = || {
            let names = device.keyring().verified_names();
            spellings.iter().find_map(|name| Some((names.key_of(name)?, name.clone())))
        };
        if find().is_none() {
            self.rosters_verified.get_or_try_init(|| async { device.sync_rooms().await.map(drop) }).await?;
        }
        Ok(find())
    }

    /// Queries the replicas for the user with one of these names.
    async fn registered_key(&self, spellings: Vec<String>) -> Result<(PublicKey, String), Error> {
        let (reader, mut unknown) = (self.reader().await?, None);
        for name in spellings {
            match reader.query(&ChatQuestion::IdentityByName { name: name.clone() }).await {
                Ok((ChatAnswer::Identity { identity }, _)) => {
                    let is_same_name = composed(&identity.name) == composed(&name);
                    if is_same_name && !reader.verified_names().contradicts(&identity.key, &identity.name) {
                        return Ok((identity.key, identity.name));
                    }
                    return Err(Error::new(
                        ErrorKind::Tampering,
                        format!(
                            "the replicas are lying: a lookup of {} returned a different user. Nothing was sent. \
                             Tell the people who run the replicas",
                            escape_name(&name)
                        ),
                    ));
                }
                Ok(_) => return Err(unexpected_response()),
                Err(error) if error.is_rejection() => unknown = Some(error),
                Err(error) => return Err(error),
            }
        }
        Err(unknown.unwrap_or_else(unexpected_response))
    }
}

/// The result of looking up a user.
struct PersonLookup {
    key: PublicKey,
    /// The name, if only the replicas say that it belongs to this key.
    first_contact: Option<String>,
    /// Whether the text included the beginning of the key.
    has_tag: bool,
}
