//! Folds a room's entries into the timeline that users see: messages with their replies, reactions,
//! edits and deletions applied.

use super::MessageId;
use super::order::{Link, Positions, sort};
use crate::formats::{
    Attachment, BlobAttachment, Change, Content, EditTag, EntryView, Nick, PollTag, Reported, edited_text,
    hex_key, subject_in,
};
use crate::import::DeletedImport;
use outvote_sdk::PublicKey;
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum length of a reaction's symbol in bytes. Longer symbols are not shown. Unicode's
/// longest emoji has 35 bytes.
pub const MAX_SYMBOL_BYTES: usize = 64;
/// U17: a text that is confirmed more than this after another cannot be named by it. Otherwise an
/// author could move an old question away from its answer.
const NAME_DELAY_US: u64 = 10 * 60 * 1_000_000;
/// U5: a text that is confirmed more than this after its writing shows both times.
const DELAYED_US: u64 = 2 * 60 * 1_000_000;
/// How many entries are retained per retained item, on average: the item itself plus its edits and
/// reactions.
const RELATED_ENTRIES_MAX: usize = 10;

/// An item that is displayed in a room's timeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Item {
    /// A message from a user.
    Message(Box<MessageItem>),
    /// A notice about a change to a user's membership, role or restrictions.
    Change(ChangeItem),
}

impl Item {
    /// Returns the index of the item's entry in the room.
    #[must_use]
    pub fn index(&self) -> u64 {
        match self {
            Self::Message(message) => message.index,
            Self::Change(change) => change.index,
        }
    }
}

/// A message with all later edits, reactions and deletions applied.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct MessageItem {
    /// The message's index in the room.
    pub index: u64,
    /// The sequence number of the block that contains the message.
    pub sequence: u64,
    /// The position among that block's results. `sequence` and `position` identify the message's
    /// receipt.
    pub position: u32,
    /// The author's name.
    pub author: String,
    /// The author's key.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The block's timestamp, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// For an imported message, the time at which it was originally sent.
    pub said_us: Option<u64>,
    /// U5: the time of writing, if the message was confirmed over two minutes later. This is the
    /// author's unverified claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub written_us: Option<u64>,
    /// For an imported message, the original sender's nickname. This is the author's unverified
    /// claim.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nick: Option<String>,
    /// The current text, after any edits. For a file, it is the caption.
    pub text: String,
    /// The original text, if the message was edited and that text is still stored.
    pub first_text: Option<String>,
    /// True if the message was edited.
    pub is_edited: bool,
    /// True if the message was deleted, in which case its content fields are empty.
    pub is_deleted: bool,
    /// The name of the user who deleted the message, if known.
    pub deleted_by: Option<String>,
    /// G95: for a deleted message that was imported, the record by which an import recognises it.
    #[doc(hidden)]
    #[serde(skip)]
    pub deleted_import: Option<DeletedImport>,
    /// The index of the message to which this one replies.
    pub reply: Option<u64>,
    /// The message that this one reports to a room's moderators.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reported: Option<Reported>,
    /// The attached file.
    #[serde(serialize_with = "file")]
    pub file: Option<Attachment>,
    /// Further details of `file`, if it is stored as a blob.
    #[serde(serialize_with = "blob", skip_serializing_if = "Option::is_none")]
    pub blob: Option<BlobAttachment>,
    /// The reactions to the message.
    pub reactions: Vec<ReactionItem>,
    /// The users whom the message or its edits mention.
    #[serde(serialize_with = "keys")]
    pub notify: Vec<PublicKey>,
    /// True if the message has a format that only a newer program can read.
    pub is_unknown: bool,
}

/// A reaction symbol and the users who reacted with it, in the order in which they reacted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ReactionItem {
    /// The reaction's symbol, usually an emoji.
    pub symbol: String,
    /// The public keys of the users who reacted.
    #[serde(serialize_with = "keys")]
    pub keys: Vec<PublicKey>,
}

/// A notice about a change to a user's membership, role or restrictions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ChangeItem {
    /// The notice's index in the room.
    pub index: u64,
    /// The name of the user who made the change.
    pub author: String,
    /// The public key of the user who made the change.
    #[serde(serialize_with = "hex_key")]
    pub key: PublicKey,
    /// The block's timestamp, in microseconds since the Unix epoch.
    pub time_us: u64,
    /// The affected user's public key.
    #[serde(serialize_with = "hex_key")]
    pub person: PublicKey,
    /// The affected user's name.
    pub name: String,
    /// The kind of change.
    pub change: Change,
    /// When a mute or ban ends. It is 0 if the restriction was lifted, and for other changes.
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

/// Serialises the details that `file` lacks, but never the blob's key.
fn blob<S: Serializer>(blob: &Option<BlobAttachment>, serializer: S) -> Result<S::Ok, S::Error> {
    #[derive(Serialize)]
    struct Shown {
        id: String,
        duration_ms: u32,
        is_voice: bool,
    }
    let shown = blob.as_ref().map(|blob| Shown {
        id: blob.id.to_string(),
        duration_ms: blob.duration_ms,
        is_voice: !blob.waveform.is_empty(),
    });
    Serialize::serialize(&shown, serializer)
}

/// A received entry together with its decoded content.
#[derive(Clone, Debug)]
struct Line {
    entry: EntryView,
    /// `None` if the entry was deleted or needs a newer program.
    content: Option<Content>,
    link: Link,
}

impl Line {
    /// Returns true if the entry is displayed as its own item, rather than modifying another entry.
    fn is_shown(&self) -> bool {
        matches!(self.content, Some(Content::Changed { .. })) || self.entry.is_message()
    }
}

/// The entries of a room that a client has received, in any order, from which it computes the
/// displayed items.
#[derive(Clone, Debug, Default)]
pub struct Timeline {
    lines: BTreeMap<u64, Line>,
    /// Maps an entry's index to the indices of the edits, reactions and deletions that refer to it.
    about: BTreeMap<u64, BTreeSet<u64>>,
    texts: Positions,
}

impl Timeline {
    /// Adds an entry. Adding the same entry again is idempotent, and an entry that was seen as
    /// deleted stays deleted.
    pub fn take(&mut self, entry: EntryView) {
        let index = entry.index;
        let was_hidden = self.lines.get(&index).is_some_and(|line| line.entry.hidden);
        if was_hidden && !entry.hidden {
            return;
        }
        let content = if entry.hidden { None } else { Content::read(&entry.content) };
        // G78: an entry with a vote's tag cannot be deleted, so it is never an edit or a reaction.
        let is_vote = PollTag::is_of_vote(&entry.notify);
        if let Some(about) = content.as_ref().and_then(subject_in).filter(|_| !is_vote) {
            self.about.entry(about).or_default().insert(index);
        }
        let link = Link::new(index, &entry.key, if entry.hidden { &[] } else { &entry.content });
        self.texts.insert(&link);
        self.lines.insert(index, Line { entry, content, link });
    }

    /// Returns true if the entry with this index has been received.
    #[must_use]
    pub fn has(&self, index: u64) -> bool {
        self.lines.contains_key(&index)
    }

    /// Returns the lowest and highest index among the received entries.
    #[must_use]
    pub fn span(&self) -> Option<(u64, u64)> {
        Some((*self.lines.first_key_value()?.0, *self.lines.last_key_value()?.0))
    }

    /// Drops all but the latest `most` displayed items. Their edits and reactions are kept, up to
    /// ten times `most` entries in total.
    pub fn keep_latest(&mut self, most: usize) {
        if self.lines.len() <= most {
            return;
        }
        let mut shown = self.lines.iter().rev().filter(|(_, line)| line.is_shown()).map(|(index, _)| *index);
        let shown = shown.nth(most.saturating_sub(1));
        let within =
            self.lines.keys().rev().nth(most.saturating_mul(RELATED_ENTRIES_MAX).saturating_sub(1)).copied();
        let Some(first) = shown.max(within) else { return };
        self.lines = self.lines.split_off(&first);
        self.texts.forget_below(first);
        self.about.retain(|_, entries| {
            entries.retain(|index| *index >= first);
            !entries.is_empty()
        });
    }

    /// Returns the displayed items, in order of index. However, a text that was written below an
    /// unconfirmed message follows that message, even if it was confirmed first.
    pub fn items(&self) -> impl DoubleEndedIterator<Item = Item> + '_ {
        let named = |(index, line): (&u64, &Line)| {
            let stamp = line.link.stamp.as_ref().filter(|_| !self.is_deleted(line));
            let ids = stamp.into_iter().flat_map(|stamp| &stamp.after);
            (*index, ids.filter_map(|id| self.find(*id, *index)).collect())
        };
        sort(self.lines.iter().map(named).collect()).into_iter().filter_map(|index| self.item(index))
    }

    /// U17: returns the index of the text that the entry at `from` names with this ID.
    fn find(&self, id: MessageId, from: u64) -> Option<u64> {
        let latest_us = self.lines.get(&from)?.entry.time_us.saturating_add(NAME_DELAY_US);
        let is_it =
            |line: &Line| line.link.id == id && line.entry.time_us <= latest_us && !self.is_deleted(line);
        self.texts.near(id, from).find(|index| self.lines.get(index).is_some_and(is_it))
    }

    fn is_deleted(&self, line: &Line) -> bool {
        line.entry.hidden || self.entries_about(line.entry.index).any(is_hiding)
    }

    /// Returns the item with this index, or `None` if the entry is unknown or only modifies another
    /// entry.
    #[must_use]
    pub fn item(&self, index: u64) -> Option<Item> {
        self.show(self.lines.get(&index)?)
    }

    fn show(&self, line: &Line) -> Option<Item> {
        let Line { entry, content, .. } = line;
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

    fn message(&self, Line { entry, content, link }: &Line) -> MessageItem {
        let mut message = MessageItem {
            index: entry.index,
            sequence: entry.sequence,
            position: entry.position,
            author: entry.author.clone(),
            key: entry.key,
            time_us: entry.time_us,
            said_us: None,
            written_us: None,
            nick: None,
            text: String::new(),
            first_text: None,
            is_edited: false,
            is_deleted: entry.hidden,
            deleted_by: None,
            deleted_import: None,
            reply: None,
            reported: None,
            file: None,
            blob: None,
            reactions: Vec::new(),
            notify: Vec::new(),
            is_unknown: false,
        };
        if let Some(note) = self.entries_about(entry.index).find(|note| is_hiding(note)) {
            message.is_deleted = true;
            message.deleted_by = Some(note.entry.author.clone());
            let mut by_deleter =
                self.entries_about(entry.index).filter(|line| line.entry.key == note.entry.key);
            message.deleted_import = by_deleter.find_map(|line| DeletedImport::read(&line.entry.content));
        }
        if message.is_deleted {
            return message;
        }
        message.notify = entry.notify.iter().filter(|key| !PollTag::is_tag(key)).copied().collect();
        message.nick = Nick::read(&entry.content).map(|nick| nick.0);
        message.reactions = self.reactions(entry.index);
        match content {
            Some(Content::Text { text, reply, original_time }) => {
                message.text.clone_from(text);
                message.said_us = original_time.map(|time| time.0);
                let written_us = link.stamp.as_ref().map(|stamp| stamp.written.0);
                message.written_us =
                    written_us.filter(|time_us| entry.time_us.saturating_sub(*time_us) > DELAYED_US);
                let quoted = link.stamp.as_ref().and_then(|stamp| stamp.quoted);
                message.reply = reply.or_else(|| self.find(quoted?, entry.index));
                message.reported = Reported::read(&entry.content);
            }
            Some(Content::File(file)) => {
                message.text.clone_from(&file.text);
                message.reply = file.reply;
                message.said_us = file.original_time.map(|time| time.0);
                message.file = Some(file.clone());
            }
            Some(Content::Blob(blob)) => {
                message.text.clone_from(&blob.text);
                message.reply = blob.reply;
                message.said_us = blob.original_time.map(|time| time.0);
                message.file = Some(blob.as_attachment());
                message.blob = Some(blob.clone());
            }
            _ => message.is_unknown = true,
        }
        self.edit(entry, &mut message);
        message
    }

    /// Returns the edits, reactions and deletions that refer to an entry and are not themselves
    /// deleted, in order of index.
    fn entries_about(&self, index: u64) -> impl Iterator<Item = &Line> {
        let about = self.about.get(&index).into_iter().flatten();
        about.filter_map(|index| self.lines.get(index)).filter(|line| {
            let removals = self.about.get(&line.entry.index).into_iter().flatten();
            let mut hiding = removals.filter_map(|index| self.lines.get(index));
            !line.entry.hidden && !hiding.any(is_hiding)
        })
    }

    /// G16: applies the author's edits of the `original` entry, of which the last one wins.
    fn edit(&self, original: &EntryView, message: &mut MessageItem) {
        let is_erased = EditTag::of(&original.notify).is_some();
        message.is_edited = is_erased;
        for Line { entry, .. } in self.entries_about(message.index) {
            let Some(text) = edited_text(original, entry) else { continue };
            let before = std::mem::replace(&mut message.text, text);
            if !is_erased {
                message.first_text.get_or_insert(before);
            }
            message.is_edited = true;
            let added: Vec<_> = entry.notify.iter().filter(|key| !message.notify.contains(key)).collect();
            message.notify.extend(added);
        }
    }

    /// G15: collects the reactions to a message. For each user and symbol, the latest entry wins.
    /// Among equivalent spellings of a symbol, the longest is shown.
    fn reactions(&self, index: u64) -> Vec<ReactionItem> {
        let mut last: BTreeMap<(String, PublicKey), (u64, &str, bool)> = BTreeMap::new();
        for Line { entry, content, .. } in self.entries_about(index) {
            if let Some(Content::Reaction { symbol, is_on, .. }) = content
                && symbol.len() <= MAX_SYMBOL_BYTES
            {
                last.insert((normalize_symbol(symbol), entry.key), (entry.index, symbol, *is_on));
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

/// Strips the variation selectors for text or emoji style from a symbol, because keyboards differ
/// in whether they add them.
fn normalize_symbol(symbol: &str) -> String {
    symbol.replace(['\u{fe0e}', '\u{fe0f}'], "")
}

const fn is_hiding(line: &Line) -> bool {
    matches!(line.content, Some(Content::Hidden { .. }))
}
