//! Queries about rooms, users and invitations that need no decryption.

use super::chat_session::ChatSession;
use super::reader::Reader;
use super::responses::{query_unsigned, unexpected_response};
use crate::error::Error;
use outvote_chat_core::sealed::primitives;
use outvote_chat_core::{
    BannedPerson, ChatAnswer, ChatQuestion, InvitationStatus, MAX_PAGE, MemberView, PersonInRoom, ReadMark,
    Role, RoomName, RoomSummary, RoomView, Title,
};
use outvote_sdk::KeyPair;
use outvote_sdk::protocol::BoundedVec;
use std::collections::BTreeMap;

impl Reader {
    /// Returns the visible rooms other than direct messages, ordered by name.
    pub async fn visible_rooms(&self) -> Result<Vec<RoomView>, Error> {
        let as_key = self.person().await?;
        let mut found = Vec::new();
        let mut after = None;
        loop {
            let query = ChatQuestion::Rooms { as_key, after, limit: MAX_PAGE };
            let (ChatAnswer::Rooms { rooms, next }, _) = self.query(&query).await? else {
                return Err(unexpected_response());
            };
            found.extend(rooms);
            if next.is_none() {
                return Ok(found);
            }
            after = next;
        }
    }

    /// Returns all members of a room, ordered by key, and all banned people.
    pub async fn members(&self, room: &str) -> Result<(Vec<PersonInRoom>, Vec<BannedPerson>), Error> {
        let mut found = Vec::new();
        let mut all_banned = Vec::new();
        let mut after = None;
        loop {
            let query = ChatQuestion::People { room: room.into(), after, limit: MAX_PAGE };
            after = match self.query(&query).await {
                Ok((ChatAnswer::People { people, banned, next }, _)) => {
                    found.extend(people);
                    all_banned.extend(banned);
                    next
                }
                // Rules version 1 has no roles, so fall back to the older query.
                Err(error) if error.is_rejection() && self.has_first_rules().await? => {
                    let room = room.into();
                    let reader = self.key();
                    let query = ChatQuestion::Members { room, reader, after, limit: MAX_PAGE };
                    let (ChatAnswer::Members { members, next }, _) =
                        query_unsigned(&self.client, &query).await?
                    else {
                        return Err(unexpected_response());
                    };
                    found.extend(members.into_iter().map(without_role));
                    next
                }
                answered => {
                    answered?;
                    return Err(unexpected_response());
                }
            };
            if after.is_none() {
                return Ok((found, all_banned));
            }
        }
    }

    /// Returns the titles of the given rooms, omitting rooms that have none. Older rules versions
    /// have no titles.
    pub async fn titles(&self, rooms: Vec<String>) -> Result<BTreeMap<String, Title>, Error> {
        let mut found = BTreeMap::new();
        for some in rooms.chunks(MAX_PAGE as usize) {
            let rooms = BoundedVec::truncated(some.iter().cloned().map(RoomName).collect());
            match self.query(&ChatQuestion::Titles { rooms }).await {
                Ok((ChatAnswer::Titles { titles }, _)) => {
                    found.extend(titles.into_iter().map(|one| (one.room, one.shown)))
                }
                Ok(_) => return Err(unexpected_response()),
                Err(error) if error.is_rejection() => break,
                Err(error) => return Err(error),
            }
        }
        found.extend(
            self.keyring.iter().flat_map(|keyring| keyring.titles()).filter(|(room, _)| rooms.contains(room)),
        );
        found.retain(|_, shown| *shown != Title::default());
        Ok(found)
    }

    /// Returns a room's summary, without its unread count.
    #[doc(hidden)]
    pub async fn summary(&self, room: &str) -> Result<RoomSummary, Error> {
        let mark = ReadMark { room: room.into(), next: u64::MAX };
        match self.query(&ChatQuestion::Summary { mark }).await?.0 {
            ChatAnswer::Summary { summary } => Ok(*summary),
            _ => Err(unexpected_response()),
        }
    }
}

impl ChatSession {
    /// Returns the name under which the user's key is registered, if any.
    pub async fn registered_name(&self) -> Result<Option<String>, Error> {
        let key = self.person().await?;
        match self.reader().await?.query(&ChatQuestion::Identity { key }).await {
            Ok((ChatAnswer::Identity { identity }, _)) => Ok(Some(identity.name)),
            Ok(_) => Err(unexpected_response()),
            Err(error) if error.is_rejection() => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Queries the status of an invitation link, signing the query with the link's key.
    pub async fn invitation_status(&self, link: &KeyPair) -> Result<InvitationStatus, Error> {
        match self.reader_with(link).await?.query(&ChatQuestion::Ticket { key: link.public_key() }).await? {
            (ChatAnswer::Ticket { ticket }, _) => Ok(ticket),
            _ => Err(unexpected_response()),
        }
    }

    /// G35: returns a random salt, which prevents outsiders from guessing a name from the digest of
    /// its operation. The salt is zero in chats that need no invitation.
    pub(crate) async fn name_salt(&self) -> Result<[u8; 32], Error> {
        if !self.reader().await?.is_invitation_only().await? {
            return Ok([0; 32]);
        }
        Ok(primitives::random())
    }
}

/// Converts a member under rules version 1, which has no roles.
fn without_role(MemberView { key, name, since_us }: MemberView) -> PersonInRoom {
    PersonInRoom { key, name, role: Role::Member, since_us, muted_until_us: 0 }
}
