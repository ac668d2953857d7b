//! One message of a Telegram export. A message that is not understood is reported by itself, and
//! does not prevent reading the others.

use super::rich;
use crate::import::capped::{Capped, CappedValue};
use crate::output::counted;
use outvote::Digest;
use outvote_chat::import::LogTime;
use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Deserializer, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use std::fmt;
use std::fmt::Formatter;

/// The name that Telegram shows for a sender whose account no longer exists.
const DELETED_ACCOUNT: &str = "Deleted Account";
/// The fields of a message that are imported, or that only describe it or its media.
const KNOWN_FIELDS: &str = "\
    id type date date_unixtime from from_id text text_entities address author contact_information \
    contact_vcard contact_vcard_file_size duration_seconds edited edited_unixtime file file_name \
    file_size forwarded_from forwarded_from_id game_description game_link game_title \
    giveaway_information giveaway_results height invoice_information live_location_period_seconds \
    location_information media_spoiler media_type mime_type paid_stars_amount performer photo \
    photo_file_size place_name poll reactions reply_to_message_id reply_to_peer_id rich_message \
    saved_from self_destruct_period_seconds sticker_emoji thumbnail thumbnail_file_size title \
    todo_list via_bot width";

/// An element of `messages`, reduced to the parts that are imported.
#[derive(Deserialize)]
#[serde(from = "CappedValue")]
pub(super) enum Entry {
    Message {
        sender: String,
        /// The digest of the sender's account ID. Names are not unique.
        account: Option<Digest>,
        text: String,
        time: LogTime,
        has_media: bool,
        /// A field of the message that may hold further content.
        unknown_field: Option<String>,
    },
    /// A service message, such as "Rose joined the group".
    Service,
    Unreadable(String),
}

#[derive(Deserialize)]
struct RawEntry {
    /// In the time zone of the computer that made the export.
    date: Option<String>,
    from: Option<String>,
    forwarded_from: Option<String>,
    #[serde(default)]
    text: Text,
    photo: Option<IgnoredAny>,
    file: Option<String>,
    file_name: Option<String>,
    media_type: Option<String>,
    sticker_emoji: Option<String>,
    location_information: Option<Location>,
    place_name: Option<String>,
    contact_information: Option<Contact>,
    poll: Option<Poll>,
    todo_list: Option<Checklist>,
    giveaway_information: Option<IgnoredAny>,
    giveaway_results: Option<IgnoredAny>,
    paid_stars_amount: Option<IgnoredAny>,
    game_title: Option<String>,
    invoice_information: Option<IgnoredAny>,
    self_destruct_period_seconds: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct Location {
    latitude: f64,
    longitude: f64,
}

#[derive(Deserialize)]
struct Contact {
    first_name: Option<String>,
    last_name: Option<String>,
    phone_number: Option<String>,
}

#[derive(Deserialize)]
struct Poll {
    question: Text,
    answers: Capped<PollAnswer>,
}

#[derive(Deserialize)]
struct Checklist {
    title: Text,
    answers: Capped<PollAnswer>,
}

#[derive(Deserialize)]
struct PollAnswer {
    text: Text,
    #[serde(default)]
    voters: u64,
}

/// A text. In the file it is a string, or a list of strings and formatted entities.
#[derive(Default)]
struct Text(String);

#[derive(Deserialize)]
struct Entity {
    text: String,
    /// The target of a link whose text is not the address itself.
    href: Option<String>,
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self::default())
    }
}

impl<'de> Visitor<'de> for Text {
    type Value = Self;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string or a list of text entities")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self, E> {
        Ok(Self(text.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut parts: A) -> Result<Self, A::Error> {
        while let Some(Self(part)) = parts.next_element()? {
            self.0.push_str(&part);
        }
        Ok(self)
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Self, A::Error> {
        Ok(Self(match Entity::deserialize(MapAccessDeserializer::new(fields))? {
            Entity { text, href: Some(href) } if href != text => format!("{text} ({href})"),
            Entity { text, .. } => text,
        }))
    }
}

impl From<CappedValue> for Entry {
    fn from(CappedValue(value): CappedValue) -> Self {
        let Some(value) = value else { return Self::Unreadable("it is too large".into()) };
        match value["type"].as_str() {
            Some("message") => Self::message(&value).unwrap_or_else(Self::Unreadable),
            Some("service") => Self::Service,
            other => Self::Unreadable(format!("its type `{}` is not supported", other.unwrap_or_default())),
        }
    }
}

impl Entry {
    /// Converts a message, or returns the reason why it cannot be read.
    fn message(value: &Value) -> Result<Self, String> {
        let raw = RawEntry::deserialize(value).map_err(|error| format!("its format is unknown: {error}"))?;
        let time = raw.date.as_ref().and_then(|date| date.parse().ok()).ok_or("its date is not valid")?;
        let unsupported = |kind: &str| format!("its content `{kind}` is not supported");
        let rich =
            value.get("rich_message").map(rich::text_of).transpose().map_err(|kind| unsupported(&kind))?;
        let is_known = |field: &&String| KNOWN_FIELDS.split(' ').any(|known| known == field.as_str());
        let unknown_field =
            value.as_object().and_then(|fields| fields.keys().find(|field| !is_known(field))).cloned();
        let media = raw.media();
        let other = raw.other_content();
        let has_media = media.is_some();
        let parts = [media, other, Some(raw.text.0), rich].into_iter().flatten();
        let mut text = parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(" ");
        if text.is_empty() {
            if let Some(field) = &unknown_field {
                return Err(unsupported(field));
            }
            // Telegram exports dice, stories and some other kinds without any content.
            text = "[not included in the export]".into();
        }
        // The field's presence marks a forwarded message, because its value can be null.
        if value.get("forwarded_from").is_some() {
            text = format!("[forwarded from {}] {text}", account_name(raw.forwarded_from));
        }
        let sender = account_name(raw.from);
        // Older exports write a user's ID as a number.
        let account = match &value["from_id"] {
            Value::String(id) => Some(Digest::of(id.as_bytes())),
            Value::Number(id) => Some(Digest::of(format!("user{id}").as_bytes())),
            _ => None,
        };
        Ok(Self::Message { sender, account, text, time, has_media, unknown_field })
    }
}

/// Returns an account's name, which is null or empty in an export if the account was deleted.
fn account_name(exported: Option<String>) -> String {
    exported.filter(|name| !name.trim().is_empty()).unwrap_or_else(|| DELETED_ACCOUNT.into())
}

impl RawEntry {
    /// A placeholder for the message's photo or file.
    fn media(&self) -> Option<String> {
        // Without the file, the field holds a sentence in parentheses instead of a path.
        let path = self.file.as_deref().filter(|path| !path.starts_with('('));
        let name = self.file_name.as_deref().or_else(|| path?.rsplit('/').next());
        let (kind, detail) = match self.media_type.as_deref() {
            Some("sticker") => ("sticker".into(), self.sticker_emoji.as_deref()),
            Some(kind @ ("voice_message" | "video_message" | "animation")) => (kind.replace('_', " "), None),
            Some(kind) => (kind.replace('_', " "), name),
            None if self.photo.is_some() => ("photo".into(), None),
            None if self.file.is_some() => ("file".into(), name),
            None if self.self_destruct_period_seconds.is_some() => ("self-destructing media".into(), None),
            None if self.paid_stars_amount.is_some() => ("paid media".into(), None),
            None => return None,
        };
        Some(detail.map_or_else(|| format!("[{kind}]"), |detail| format!("[{kind} {detail}]")))
    }

    /// The message's location, contact, poll, checklist, game, giveaway or invoice as text.
    fn other_content(&self) -> Option<String> {
        let join_parts = |parts: &[&Option<String>]| {
            parts
                .iter()
                .filter_map(|part| part.as_deref())
                .filter(|part| !part.is_empty())
                .collect::<Vec<_>>()
                .join(" ")
        };
        if let Some(Location { latitude, longitude }) = self.location_information {
            return Some(format!(
                "[location {}]",
                join_parts(&[&self.place_name, &Some(format!("{latitude}, {longitude}"))])
            ));
        }
        if let Some(Contact { first_name, last_name, phone_number }) = &self.contact_information {
            return Some(format!("[contact {}]", join_parts(&[first_name, last_name, phone_number])));
        }
        if let Some(Poll { question, answers }) = &self.poll {
            let line =
                |answer: &PollAnswer| format!("\n- {} ({})", answer.text.0, counted(answer.voters, "vote"));
            return Some(format!("[poll] {}{}", question.0, answers.0.iter().map(line).collect::<String>()));
        }
        if let Some(Checklist { title, answers }) = &self.todo_list {
            let items: String = answers.0.iter().map(|item| format!("\n- {}", item.text.0)).collect();
            return Some(format!("[checklist] {}{items}", title.0));
        }
        if self.giveaway_information.or(self.giveaway_results).is_some() {
            return Some("[giveaway]".into());
        }
        if let Some(place) = &self.place_name {
            return Some(format!("[location {place}]"));
        }
        let game = self.game_title.as_ref().map(|title| format!("[game {title}]"));
        game.or_else(|| self.invoice_information.map(|_| "[invoice]".into()))
    }
}

#[cfg(test)]
mod tests {
    use super::Entry;

    #[test]
    fn a_message_that_was_forwarded_from_a_deleted_account_is_marked() {
        for (field, expected) in [
            ("", "hello"),
            (r#""forwarded_from": "Rose","#, "[forwarded from Rose] hello"),
            (r#""forwarded_from": null,"#, "[forwarded from Deleted Account] hello"),
            (r#""forwarded_from": "","#, "[forwarded from Deleted Account] hello"),
        ] {
            let json = format!(
                r#"{{"type": "message", "date": "2026-12-14T20:01:07", "from": "Tom", {field} "text": "hello"}}"#
            );
            let entry = serde_json::from_str(&json).unwrap();
            assert!(matches!(entry, Entry::Message { text, .. } if text == expected), "{json}");
        }
    }
}
