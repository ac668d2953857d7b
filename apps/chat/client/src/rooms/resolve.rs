//! Resolves typed names to rooms and users.

use crate::e2ee::Device;
use crate::error::{Error, ErrorKind};
use crate::session::{ChatSession, check_name, unexpected_response};
use outvote_chat_core::terminal::escape_name;
use outvote_chat_core::view::split_tag;
use outvote_chat_core::{ChatAnswer, ChatQuestion, composed, direct_name};
use outvote_sdk::PublicKey;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::timeout;

/// The timeout for resolving the name of a room to write in. After it, the name is queued as typed,
/// and is resolved again before anything is sent.
const RESOLVE_TIMEOUT: Duration = Duration::from_secs(6);

impl ChatSession {
    /// Resolves a typed room name. `@NAME` selects the direct message room with that user. A name
    /// that matches no room fails with `no-such-room`, and is never sent to the replicas.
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

    /// Like [`Self::resolve_room`], but `@NAME` is an ordinary room's name.
    pub async fn resolve_room_name(&self, typed: &str) -> Result<String, Error> {
        check_name(typed)?;
        if let Some(room) = self.keyring()?.and_then(|keyring| keyring.known_room(typed)) {
            return Ok(room);
        }
        let reader = self.reader().await?;
        if let Some(device) = Device::of(&reader) {
            return device.require_room(typed).await;
        }
        // Without a user, there are no private titles.
        let name = composed(typed);
        let is_exact =
            name == typed || reader.query(&ChatQuestion::Room { room: typed.into() }).await.is_ok();
        Ok(if is_exact { typed.into() } else { name })
    }

    /// Like [`Self::resolve_room`], for an operation that can wait in the send queue. If the
    /// replicas do not respond, this returns the typed name. Pass that only to the queue or to
    /// [`Self::confirm_room`], because it may be an encrypted room's title.
    pub async fn resolve_room_for_queue(&self, typed: &str) -> Result<String, Error> {
        if let Some((_, room)) = self.direct(typed).await? {
            return Ok(room);
        }
        match timeout(RESOLVE_TIMEOUT, self.resolve_room_name(typed)).await {
            Ok(Err(error)) if !error.is_usage_error() && !error.has_code("no-such-room") => {}
            Ok(resolved) => return resolved,
            Err(_) => {}
        }
        let name = composed(typed);
        self.unresolved_rooms.lock().unwrap_or_else(PoisonError::into_inner).insert(name.clone());
        Ok(name)
    }

    /// Returns the real name of a room that [`Self::resolve_room_for_queue`] returned. If the
    /// replicas did not respond to that call, this repeats the lookup.
    pub async fn confirm_room(&self, room: &str) -> Result<String, Error> {
        if self.is_unresolved(room) { self.resolve_room_name(room).await } else { Ok(room.into()) }
    }

    /// Like [`Self::resolve_room_for_queue`], but creates the direct message room if it does not
    /// exist yet.
    pub async fn resolve_room_for_sending(&self, typed: &str) -> Result<String, Error> {
        match self.direct(typed).await? {
            Some((person, _)) => self.direct_room_for_sending(person).await,
            None => self.resolve_room_for_queue(typed).await,
        }
    }

    /// Returns the direct message room with `person`, and creates it if it does not exist yet.
    pub async fn direct_room_for_sending(&self, person: PublicKey) -> Result<String, Error> {
        let room = direct_name(&self.person().await?, &person);
        let Err(error) = self.reader().await?.query(&ChatQuestion::Room { room: room.clone() }).await else {
            return Ok(room);
        };
        if error.is_rejection() {
            self.require_newest_rules().await?;
        }
        // Only the new room would be queued, and not the message for it.
        self.open_direct(person).await.map_err(|error| match error.kind() {
            ErrorKind::Pending => Error::new(
                ErrorKind::Unavailable,
                "the message was not sent or saved, because the replicas have not confirmed the new conversation \
                 yet. Send it again later",
            ),
            _ => error,
        })
    }

    /// Returns the key of the person who is about to get access to something private. It works like
    /// [`ChatSession::find_person`], with two precautions for a name that is not verified yet
    /// (K13). The name is refused without its tag if it looks like a verified name, and it is
    /// pinned, so that the next roster must agree with it.
    pub async fn resolve_recipient(&self, text: &str) -> Result<PublicKey, Error> {
        let PersonLookup { key, first_contact, has_tag } = self.look_up(text).await?;
        let Some(keyring) = self.keyring()? else { return Ok(key) };
        let Some(name) = first_contact else { return Ok(key) };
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
        Ok(PersonLookup { key, first_contact: (!is_verified).then_some(name), has_tag: !tag.is_empty() })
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
        let reader = self.reader().await?;
        let mut unknown = None;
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
