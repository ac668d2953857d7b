//! Redacts the results of concealed operations, which are stored in public blocks.
//!
//! Anybody who can reach a client port can read results, and the engine cannot blank them because
//! clients verify their digests. The chat therefore omits rooms and users from the result itself,
//! and a client that knows the operation fills them in again.

use super::{ChatAnswer, ChatOperation, composed, direct_name, quoted};
use outvote_sdk::{Answer, PublicKey};

/// The placeholders that replace a name and a key in an error message.
const NO_NAME: &str = "\"…\"";
const NO_KEY: &str = "the key …";
const KEY_PREFIX: &str = "the key ";

/// The fields of an operation's result that contain a room, a user's key or a user's name.
#[derive(Default)]
struct IdentifyingFields<'a> {
    room: Option<&'a mut String>,
    person: Option<&'a mut PublicKey>,
    name: Option<&'a mut String>,
}

impl ChatAnswer {
    fn named(&mut self) -> IdentifyingFields<'_> {
        match self {
            Self::Registered { name } => {
                IdentifyingFields { name: Some(name), ..IdentifyingFields::default() }
            }
            Self::TicketRedeemed { room, person, name } => {
                IdentifyingFields { room: Some(room), person: Some(person), name: Some(name) }
            }
            Self::Invited { room, member: person }
            | Self::Removed { room, member: person }
            | Self::DirectOpened { room, person }
            | Self::RoleSet { room, person, .. }
            | Self::Restricted { room, person, .. }
            | Self::RoomClaimed { room, owner: person, .. } => {
                IdentifyingFields { room: Some(room), person: Some(person), name: None }
            }
            Self::RoomCreated { room }
            | Self::Joined { room }
            | Self::Left { room }
            | Self::Posted { room, .. }
            | Self::TicketCreated { room, .. }
            | Self::TicketRevoked { room, .. }
            | Self::MessageHidden { room, .. }
            | Self::PieceStored { room, .. }
            | Self::FileDropped { room, .. }
            | Self::RoomRenamed { room } => {
                IdentifyingFields { room: Some(room), ..IdentifyingFields::default() }
            }
            _ => IdentifyingFields::default(),
        }
    }
}

/// G35: removes all room names, user names and user keys from a result or an error message.
pub(crate) fn redact(answer: Answer) -> Answer {
    match (ChatAnswer::parse(&answer), answer) {
        (Ok(mut result), _) => {
            let IdentifyingFields { room, person, name } = result.named();
            room.into_iter().chain(name).for_each(String::clear);
            person.into_iter().for_each(|person| *person = PublicKey::default());
            Answer::done(result.encode())
        }
        (_, Answer::Refused { code, mut message }) => {
            // Names in error messages are always quoted and may contain quotes, so replace
            // everything from the first quote to the last.
            if let Some((first, last)) = message.find('"').zip(message.rfind('"')) {
                message.replace_range(first..=last, NO_NAME);
            }
            if let Some(at) = message.find(KEY_PREFIX) {
                let from = at + KEY_PREFIX.len();
                let to = at + KEY_PREFIX.len() + 64;
                if message.get(from..to).and_then(PublicKey::from_hex).is_some() {
                    message.replace_range(at..to, NO_KEY);
                }
            }
            Answer::Refused { code, message }
        }
        (_, other) => other,
    }
}

impl ChatOperation {
    /// Returns the user whom the operation targets, for operations that target another user.
    const fn person(&self) -> Option<PublicKey> {
        match self {
            Self::Invite { member: person, .. }
            | Self::Remove { member: person, .. }
            | Self::Admit { person, .. }
            | Self::OpenDirect { person }
            | Self::SetRole { person, .. }
            | Self::Restrict { person, .. } => Some(*person),
            _ => None,
        }
    }

    /// Restores the redacted fields in the result of this operation, which user `by` submitted. An
    /// invitation link's room and a room's best-placed claimant stay empty, because the operation
    /// does not contain them.
    #[must_use]
    pub fn completed(&self, by: &PublicKey, answer: &Answer) -> Answer {
        let (room, name, person) = match self {
            Self::OpenDirect { person } => (Some(direct_name(by, person)), None, Some(*person)),
            Self::Register { name } | Self::RedeemTicket { name, .. } => {
                (None, Some(composed(name)), Some(*by))
            }
            _ => (self.room().map(composed), None, self.person()),
        };
        match (ChatAnswer::parse(answer), answer) {
            (Ok(mut result), _) => {
                let named = result.named();
                for (place, text) in [named.room.zip(room), named.name.zip(name)].into_iter().flatten() {
                    if place.is_empty() {
                        *place = text;
                    }
                }
                if let Some((place, person)) = named.person.zip(person)
                    && *place == PublicKey::default()
                {
                    *place = person;
                }
                Answer::done(result.encode())
            }
            (_, Answer::Refused { code, message }) => {
                let key = format!("{KEY_PREFIX}{}", person.unwrap_or(*by).to_hex());
                let mut message = message.replacen(NO_KEY, &key, 1);
                let is_about_name = ["name-taken", "bad-name"].contains(&code.as_str());
                if let Some(text) = name.filter(|_| is_about_name).or(room) {
                    message = message.replacen(NO_NAME, &quoted(&text), 1);
                }
                Answer::refused(code, &message)
            }
            _ => answer.clone(),
        }
    }
}
