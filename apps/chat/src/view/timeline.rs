//! A room as people read it: messages with their replies, reactions, edits and deletions.

use crate::content::{Attachment, Change, Content, Nick, Reported};
use crate::sealed::Sealed;
use crate::views::{EntryView, hex_key};
use outvote_types::PublicKey;
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// An own message may be edited for so long.
const EDITABLE_US: u64 = 24 * 3600 * 1_000_000;
/// Bytes of a reaction's symbol at most: a longer one is not shown. Unicode's longest emoji has 35.
pub const MAX_SYMBOL_BYTES: usize = 64;
/// Entries that are kept for each line that is: itself, and what was said about it.
const ABOUT_EACH: usize = 10;

/// A line of a room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Item {
    /// Somebody said something.
    Message(Box<MessageItem>),
    /// Something changed for somebody.
    Change(ChangeItem),
}

impl Item {
    /// Its place in the room.
    #[must_use]
    pub fn index(&self) -> u64 {
        match self {
            Self::Message(message) => message.index,
            Self::Change(change) => change.index,
        }
    }
}

/// A message with everything that was said about it since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct MessageItem {
    /// Its place in the room.
    pub index: u64,
    /// The block that holds it.
    pub sequence: u64,
    /// Its place among that block's results: with `sequence`, what its receipt is asked by.
    pub position: u32,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The agreed time.
    pub time_us: u64,
    /// When it was said elsewhere, if it was brought in.
    pub said_us: Option<u64>,
    /// Who said it there, if not the author: the author's word.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nick: Option<String>,
    /// What it says now; of a file what was said with it.
    pub text: String,
    /// What it said before it was edited.
    pub first_text: Option<String>,
    /// Whether it was edited.
    pub is_edited: bool,
    /// Whether it was taken away: then nothing is left of it.
    pub is_deleted: bool,
    /// By whom, if that is known.
    pub deleted_by: Option<String>,
    /// The message that it answers.
    pub reply: Option<u64>,
    /// The message that it reports to those who look after a room.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reported: Option<Reported>,
    /// The file that it brings.
    #[serde(serialize_with = "file")]
    pub file: Option<Attachment>,
    /// The signs under it.
    pub reactions: Vec<ReactionItem>,
    /// Whom it names, also by an edit.
    #[serde(serialize_with = "keys")]
    pub notify: Vec<PublicKey>,
    /// Whether it takes a newer program to read it.
    pub is_unknown: bool,
}

/// A sign and the people who gave it, in the order in which they did.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReactionItem {
    /// The sign.
    pub symbol: String,
    /// Whose.
    #[serde(serialize_with = "keys")]
    pub keys: Vec<PublicKey>,
}

/// Something changed for somebody.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ChangeItem {
    /// Its place in the room.
    pub index: u64,
    /// Who did it.
    pub author: String,
    /// Whose key that is.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The agreed time.
    pub time_us: u64,
    /// For whom.
    #[serde(serialize_with = "hex_key")]
    pub person: PublicKey,
    /// Whose name that is.
    pub name: String,
    /// What.
    pub change: Change,
    /// Until when, where that is said.
    pub until_us: u64,
}

fn keys<S: Serializer>(keys: &[PublicKey], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(keys.iter().map(PublicKey::to_hex))
}

fn file<S: Serializer>(file: &Option<Attachment>, serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Shown<'a> {
        file: String,
        size: u32,
        name: &'a str,
        media: &'a str,
        width: u16,
        height: u16,
    }
    let shown = file.as_ref().map(|file| {
        let Attachment { size, name, media, width, height, .. } = file;
        Shown { file: file.file.to_hex(), size: *size, name, media, width: *width, height: *height }
    });
    Serialize::serialize(&shown, serializer)
}

/// An entry as it came, read.
#[derive(Clone, Debug)]
struct Line {
    entry: EntryView,
    /// `None` if it takes a newer program.
    content: Option<Content>,
}

impl Line {
    /// Whether it is one of its own, and not said about another.
    fn is_shown(&self) -> bool {
        matches!(self.content, Some(Content::Changed { .. })) || self.entry.is_message()
    }
}

/// The entries of a room that are known, in whichever order they came, and what they come to.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    lines: BTreeMap<u64, Line>,
    /// Which entries say something about another one.
    about: BTreeMap<u64, BTreeSet<u64>>,
}

impl Timeline {
    /// Takes an entry, also one that came before: nothing counts twice, and what was hidden once
    /// stays hidden.
    pub fn take(&mut self, entry: EntryView) {
        let index = entry.index;
        let was_hidden = self.lines.get(&index).is_some_and(|line| line.entry.hidden);
        if was_hidden && !entry.hidden {
            return;
        }
        let content = if entry.hidden { None } else { Content::read(&entry.content) };
        if let Some(about) = content.as_ref().and_then(subject) {
            self.about.entry(about).or_default().insert(index);
        }
        self.lines.insert(index, Line { entry, content });
    }

    /// Whether the entry with this index is known.
    #[must_use]
    pub fn has(&self, index: u64) -> bool {
        self.lines.contains_key(&index)
    }

    /// The smallest and the largest index that is known.
    #[must_use]
    pub fn span(&self) -> Option<(u64, u64)> {
        Some((*self.lines.first_key_value()?.0, *self.lines.last_key_value()?.0))
    }

    /// Forgets all but the latest lines that are shown. What was said about them since stays with
    /// them, up to ten times as many entries in all.
    pub fn keep_latest(&mut self, most: usize) {
        if self.lines.len() <= most {
            return;
        }
        let mut shown = self.lines.iter().rev().filter(|(_, line)| line.is_shown()).map(|(index, _)| *index);
        let shown = shown.nth(most.saturating_sub(1));
        let within = self.lines.keys().rev().nth(most.saturating_mul(ABOUT_EACH).saturating_sub(1)).copied();
        let Some(first) = shown.max(within) else { return };
        self.lines = self.lines.split_off(&first);
        self.about.retain(|_, entries| {
            entries.retain(|index| *index >= first);
            !entries.is_empty()
        });
    }

    /// The lines, by index.
    pub fn items(&self) -> impl DoubleEndedIterator<Item = Item> + '_ {
        self.lines.values().filter_map(|line| self.show(line))
    }

    /// The line with this index, if that is one of its own.
    #[must_use]
    pub fn item(&self, index: u64) -> Option<Item> {
        self.show(self.lines.get(&index)?)
    }

    fn show(&self, line: &Line) -> Option<Item> {
        let Line { entry, content } = line;
        match content {
            Some(Content::Changed { person, name, change, until }) => Some(Item::Change(ChangeItem {
                index: entry.index,
                author: entry.author.clone(),
                key: entry.key,
                time_us: entry.time_us,
                person: *person,
                name: name.clone(),
                change: *change,
                until_us: until.0,
            })),
            _ if entry.is_message() => Some(Item::Message(Box::new(self.message(line)))),
            _ => None,
        }
    }

    fn message(&self, Line { entry, content }: &Line) -> MessageItem {
        let mut message = MessageItem {
            index: entry.index,
            sequence: entry.sequence,
            position: entry.position,
            author: entry.author.clone(),
            key: entry.key,
            time_us: entry.time_us,
            said_us: None,
            nick: None,
            text: String::new(),
            first_text: None,
            is_edited: false,
            is_deleted: entry.hidden,
            deleted_by: None,
            reply: None,
            reported: None,
            file: None,
            reactions: Vec::new(),
            notify: Vec::new(),
            is_unknown: false,
        };
        if let Some(note) = self.said_about(entry.index).find(|note| is_hiding(note)) {
            message.is_deleted = true;
            message.deleted_by = Some(note.entry.author.clone());
        }
        if message.is_deleted {
            return message;
        }
        message.notify.clone_from(&entry.notify);
        message.nick = Nick::read(&entry.content).map(|nick| nick.0);
        message.reactions = self.reactions(entry.index);
        match content {
            Some(Content::Text { text, reply, said }) => {
                message.text.clone_from(text);
                (message.reply, message.said_us) = (*reply, said.map(|said| said.0));
                message.reported = Reported::read(&entry.content);
                self.edit(&mut message, false);
            }
            Some(Content::File(file)) => {
                message.text.clone_from(&file.text);
                (message.reply, message.said_us) = (file.reply, file.said.map(|said| said.0));
                message.file = Some(file.clone());
                self.edit(&mut message, true);
            }
            _ => message.is_unknown = true,
        }
        message
    }

    /// What stands about an entry and was not taken away itself, by index.
    fn said_about(&self, index: u64) -> impl Iterator<Item = &Line> {
        let about = self.about.get(&index).into_iter().flatten();
        about.filter_map(|index| self.lines.get(index)).filter(|line| {
            let is_taken_away = self.about.get(&line.entry.index).into_iter().flatten();
            let mut hiding = is_taken_away.filter_map(|index| self.lines.get(index));
            !line.entry.hidden && !hiding.any(is_hiding)
        })
    }

    /// G16: the author's last edit counts. A file may lose its words, and a text may not.
    fn edit(&self, message: &mut MessageItem, may_be_empty: bool) {
        for Line { entry, content } in self.said_about(message.index) {
            let is_in_time = entry.time_us <= message.time_us.saturating_add(EDITABLE_US);
            if let Some(Content::Edit { text, .. }) = content
                && entry.key == message.key
                && is_in_time
                && (may_be_empty || !text.is_empty())
            {
                let before = std::mem::replace(&mut message.text, text.clone());
                message.first_text.get_or_insert(before);
                message.is_edited = true;
                let added: Vec<_> = entry.notify.iter().filter(|key| !message.notify.contains(key)).collect();
                message.notify.extend(added);
            }
        }
    }

    /// G15: of each person and sign the last word counts. A sign is shown in its fullest form.
    fn reactions(&self, index: u64) -> Vec<ReactionItem> {
        let mut last: BTreeMap<(String, PublicKey), (u64, &str, bool)> = BTreeMap::new();
        for Line { entry, content } in self.said_about(index) {
            if let Some(Content::Reaction { symbol, is_on, .. }) = content
                && symbol.len() <= MAX_SYMBOL_BYTES
            {
                last.insert((plain_sign(symbol), entry.key), (entry.index, symbol, *is_on));
            }
        }
        let mut standing: Vec<_> =
            last.into_iter().filter(|((sign, _), (.., is_on))| *is_on && !sign.is_empty()).collect();
        standing.sort_unstable_by_key(|(_, (index, ..))| *index);
        let mut reactions: Vec<(String, ReactionItem)> = Vec::new();
        for ((sign, key), (_, symbol, _)) in standing {
            let Some((_, reaction)) = reactions.iter_mut().find(|(known, _)| *known == sign) else {
                reactions.push((sign, ReactionItem { symbol: symbol.into(), keys: vec![key] }));
                continue;
            };
            reaction.keys.push(key);
            if symbol.len() > reaction.symbol.len() {
                reaction.symbol = symbol.into();
            }
        }
        reactions.into_iter().map(|(_, reaction)| reaction).collect()
    }
}

/// A sign without the selectors that ask for colour or for none: keyboards differ in them.
fn plain_sign(symbol: &str) -> String {
    symbol.replace(['\u{fe0e}', '\u{fe0f}'], "")
}

/// Returns true if an entry is an edit, a reaction or a deletion, or may be one when decrypted.
#[must_use]
pub fn is_about_another(entry: &EntryView) -> bool {
    Sealed::is_about(&entry.content) || subject_of(entry).is_some()
}

/// The index of the entry that a decrypted edit, reaction or deletion refers to.
#[must_use]
pub fn subject_of(entry: &EntryView) -> Option<u64> {
    if entry.is_message() { None } else { subject(&Content::read(&entry.content)?) }
}

/// The entry that a content is about.
const fn subject(content: &Content) -> Option<u64> {
    match content {
        Content::Edit { index, .. } | Content::Reaction { index, .. } | Content::Hidden { index } => {
            Some(*index)
        }
        Content::Text { .. } | Content::File(_) | Content::Changed { .. } | Content::Renamed(_) => None,
    }
}

const fn is_hiding(line: &Line) -> bool {
    matches!(line.content, Some(Content::Hidden { .. }))
}
