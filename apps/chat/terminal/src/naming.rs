//! Which room and which person a typed name means.

use crate::answers::misfit;
use crate::say::open_direct;
use crate::sealing::Device;
use crate::speaker::{Speaker, check_name, nobody};
use outvote_chat::view::split_tag;
use outvote_chat::{ChatAnswer, ChatQuestion, composed, direct_name};
use outvote_command::failure::{Failure, USAGE};
use outvote_types::PublicKey;
use std::sync::PoisonError;
use std::time::Duration;
use tokio::time::timeout;

/// How long it is looked for which room a name means. Without an answer it is taken as typed, and
/// looked for again when something is sent.
const NAMING_PATIENCE: Duration = Duration::from_secs(6);

impl Speaker {
    /// The room that a name means. `@NAME` is the direct room with somebody.
    pub(super) async fn room(&self, typed: &str) -> Result<String, Failure> {
        match self.direct(typed).await? {
            Some((_, room)) => Ok(room),
            None => self.room_called(typed).await,
        }
    }

    /// Whom `@NAME` means, and the direct room with them. A room may be called so, too: it is meant
    /// only where nobody has the name, or private words would stand in a stranger's room.
    async fn direct(&self, typed: &str) -> Result<Option<(PublicKey, String)>, Failure> {
        check_name(typed)?;
        // Only such a name needs to be asked about: what is said while no replica is reached is
        // kept. Digits are what programs call a direct room.
        let is_person = |name: &str| !name.is_empty() && PublicKey::from_hex(name).is_none();
        let is_room = self.keyring()?.is_some_and(|keyring| keyring.names().room(typed).is_some());
        if is_room || !typed.strip_prefix('@').is_some_and(is_person) {
            return Ok(None);
        }
        let reader = self.reader().await?;
        let Some(me) = reader.person().await? else { return Ok(None) };
        match self.key_of(typed).await {
            Ok(person) => Ok(Some((person, direct_name(&me, &person)))),
            Err(nobody) if nobody.is_rejection() => {
                let room = ChatQuestion::Room { room: typed.into() };
                reader.ask(&room).await.map(|_| None).map_err(|_| nobody)
            }
            Err(failure) => Err(failure),
        }
    }

    /// The room that was named so, if there is one, and otherwise the one with the composed name.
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

    /// Whether this is a name as it was typed, which may turn out to be a sealed room's title.
    pub(super) fn is_unplaced(&self, room: &str) -> bool {
        self.unplaced.lock().unwrap_or_else(PoisonError::into_inner).contains(room)
    }

    /// The same room to write there: the direct one with somebody is opened if it is not open yet.
    pub(super) async fn room_to_write(&self, typed: &str) -> Result<String, Failure> {
        let Some((person, room)) = self.direct(typed).await? else { return self.room_called(typed).await };
        if self.reader().await?.ask(&ChatQuestion::Room { room: room.clone() }).await.is_err() {
            return open_direct(self, person).await;
        }
        Ok(room)
    }

    /// The key that a text means, with an `@` or without: 64 hexadecimal digits are a key, and
    /// everything else is a name, as it was typed or composed. Behind it may be the tag with which
    /// it is shown: nobody is found who is registered as `Ben · 7f3a`, tag and all.
    pub(super) async fn key_of(&self, text: &str) -> Result<PublicKey, Failure> {
        let typed = text.strip_prefix('@').unwrap_or(text);
        if let Some(key) = PublicKey::from_hex(typed) {
            return Ok(key);
        }
        check_name(typed)?;
        let whole = composed(typed);
        let (name, tag) = split_tag(typed).or_else(|| split_tag(&whole)).unwrap_or((typed, ""));
        let mut names = vec![name.into(), composed(name)];
        names.dedup();
        let mut unknown = None;
        for name in names {
            match self.reader().await?.ask(&ChatQuestion::IdentityByName { name }).await {
                Ok((ChatAnswer::Identity { identity }, _)) if identity.key.to_hex().starts_with(tag) => {
                    let (key, name) = (identity.key, identity.name);
                    self.named.lock().unwrap_or_else(PoisonError::into_inner).push((key, name));
                    return Ok(key);
                }
                Ok((ChatAnswer::Identity { .. }, _)) => {
                    return Err(Failure::usage(format!(
                        "{text} is somebody else: copy the name as it is shown"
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
