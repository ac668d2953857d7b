//! Detects look-alike user names, and distinguishes them with a prefix of each user's key. The web
//! app has the same rules in `apps/chat/web/src/lib/text/lookalike-names.ts`, and both are tested
//! against `tests/alike-names.json` and `tests/tagged-names.json`.

use super::timeline::{ChangeItem, Item, MessageItem};
use crate::formats::{PersonName, RoomSummary, is_display_name};
use crate::terminal::escape_name;
use outvote_sdk::PublicKey;
use outvote_text::is_unseen;
use std::collections::{BTreeMap, BTreeSet};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

/// Homoglyphs: for each Latin letter, the Greek and Cyrillic letters, digits and symbols that
/// resemble it.
const HOMOGLYPHS: [(char, &str); 23] = [
    ('a', "ΑαАаɑ"),
    ('b', "ΒВв"),
    ('c', "Сс"),
    ('d', "ԁ"),
    ('e', "ΕεЕе"),
    ('g', "ɡ"),
    ('h', "ΗНнһ"),
    ('j', "ЈјϳͿ"),
    ('k', "ΚκКк"),
    ('l', "Iiı1|ΙιІіӀӏ"),
    ('m', "ΜМм"),
    ('n', "Νη"),
    ('o', "0ΟοОо"),
    ('p', "ΡρРр"),
    ('q', "ԛ"),
    ('s', "Ѕѕ"),
    ('t', "ΤτТт"),
    ('u', "υ"),
    ('v', "νѵ"),
    ('w', "ωԝ"),
    ('x', "ΧχХх"),
    ('y', "ΥγУу"),
    ('z', "Ζ"),
];
/// The last code point of the Latin, Greek and Cyrillic blocks. Accents on those letters are easy
/// to overlook, so comparisons ignore them. In other scripts, combining marks are vowels and
/// distinguish names.
const LAST_ACCENTED: char = '\u{52f}';
/// The minimum number of hexadecimal key digits in the tag after a name.
const TAG_DIGITS: usize = 4;
/// The separator between a name and its key tag.
const BEFORE_TAG: &str = " \u{b7} ";

/// The users that a client has seen, indexed to detect look-alike names.
#[derive(Clone, Debug, Default)]
pub struct People {
    /// The users' keys, grouped by the `skeleton` their names.
    by_skeleton: BTreeMap<String, BTreeSet<PublicKey>>,
    /// Each user's display name, and its `skeleton`.
    display_names: BTreeMap<PublicKey, (String, String)>,
    /// The users whom the replicas list as having look-alike names.
    twins: BTreeSet<PublicKey>,
}

impl People {
    /// Records a user's key and name.
    pub fn note(&mut self, key: PublicKey, name: &str) {
        self.by_skeleton.entry(skeleton(name)).or_default().insert(key);
    }

    /// G90: records the response to the `Twins` query. These users always get a tag.
    pub fn note_twins(&mut self, twins: impl IntoIterator<Item = PublicKey>) {
        self.twins.extend(twins);
    }

    /// Records a user's display name. An empty or invalid one removes it.
    #[doc(hidden)]
    pub fn note_display_name(&mut self, key: PublicKey, display_name: &str) {
        if is_display_name(display_name) {
            self.display_names.insert(key, (display_name.into(), skeleton(display_name)));
        } else {
            self.display_names.remove(&key);
        }
    }

    /// Replaces all display names with those that `newer` has, and records its users.
    #[doc(hidden)]
    pub fn update_from(&mut self, newer: Self) {
        for (skeleton, keys) in newer.by_skeleton {
            self.by_skeleton.entry(skeleton).or_default().extend(keys);
        }
        self.display_names = newer.display_names;
        self.twins.extend(newer.twins);
    }

    /// Returns a user's display name, which is not escaped.
    #[doc(hidden)]
    #[must_use]
    pub fn display_name(&self, key: &PublicKey) -> Option<&str> {
        self.display_names.get(key).map(|(name, _)| name.as_str())
    }

    /// G85: returns the name to show before a user's unique name, which is not escaped. A unique
    /// name that looks like somebody else's display name is repeated, as in `Tom (@Tom)`.
    fn leading_name<'a>(&'a self, key: &PublicKey, name: &'a str) -> Option<&'a str> {
        self.display_name(key).or_else(|| {
            let reduced = skeleton(name);
            self.display_names.values().any(|(_, other)| *other == reduced).then_some(name)
        })
    }

    /// G85: returns both of a user's names, as in `Tom Miller (@tom)`, or only the unique one.
    #[doc(hidden)]
    #[must_use]
    pub fn full_name(&self, key: &PublicKey, name: &str) -> String {
        // A unique name with an at sign could pose as another user's pair of names.
        let unique = self.tagged(key, name, skeleton(name).contains('@'));
        match self.leading_name(key, name) {
            Some(leading) => format!("{} (@{unique})", escape_name(leading)),
            None => unique,
        }
    }

    /// Records every user who appears in a room's summary.
    pub fn note_room(&mut self, room: &RoomSummary) {
        for PersonName { key, name } in room.direct.iter().chain(&room.owners).chain(&room.moderators) {
            self.note(*key, name);
        }
        if let Some(entry) = &room.latest {
            self.note(entry.key, &entry.author);
        }
    }

    /// Returns a user's unique name for display. A name that resembles another user's gets a prefix
    /// of the key appended, as in `Ben · 7f3a`. The prefix extends to the first digit in which the
    /// keys differ, because an attacker can generate a key with a matching start.
    #[must_use]
    pub fn shown(&self, key: &PublicKey, name: &str) -> String {
        self.tagged(key, name, false)
    }

    fn tagged(&self, key: &PublicKey, name: &str, is_like_pair: bool) -> String {
        let name_shown = escape_name(name);
        let digits = key.to_hex();
        let twins = self.twins.contains(key).then_some(&self.twins);
        let alike = self.by_skeleton.get(&skeleton(name)).into_iter().chain(twins);
        let others = alike.flatten().filter(|item| *item != key);
        let in_common = others.map(|other| {
            let both = digits.bytes().zip(other.to_hex().into_bytes());
            both.take_while(|(item, other)| item == other).count()
        });
        let in_common = in_common.max();
        if in_common.is_some() || is_like_pair || split_tag(&name.nfkc().collect::<String>()).is_some() {
            let length = in_common.map_or(TAG_DIGITS, |common| TAG_DIGITS.max(common + 1));
            return format!("{name_shown}{BEFORE_TAG}{}", &digits[..length]);
        }
        name_shown.into_owned()
    }

    /// Replaces the user names in a timeline item with their full names.
    #[must_use]
    pub fn name_in(&self, item: Item) -> Item {
        match item {
            Item::Message(message) => {
                let author = self.full_name(&message.key, &message.author);
                Item::Message(Box::new(MessageItem { author, ..*message }))
            }
            Item::Change(change) => {
                let author = self.full_name(&change.key, &change.author);
                let name = self.full_name(&change.person, &change.name);
                Item::Change(ChangeItem { author, name, ..change })
            }
        }
    }
}

/// Reduces a name to a skeleton that is equal for all names that are easily confused.
#[must_use]
pub fn skeleton(name: &str) -> String {
    let mut skeleton_of_name = String::with_capacity(name.len());
    let mut marked = '\0';
    for letter in name.nfkd().filter(|letter| !is_unseen(*letter)) {
        if !is_combining_mark(letter) {
            marked = letter;
        } else if marked <= LAST_ACCENTED {
            continue;
        }
        match HOMOGLYPHS.iter().find(|(_, others)| others.contains(letter)) {
            Some((latin, _)) => skeleton_of_name.push(*latin),
            None => skeleton_of_name.extend(letter.to_lowercase()),
        }
    }
    skeleton_of_name
}

/// Splits a tagged name such as `Ben · 7f3a` into the name and the key prefix.
#[must_use]
pub fn split_tag(shown: &str) -> Option<(&str, &str)> {
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    let is_tag = |tag: &str| tag.len() >= TAG_DIGITS && tag.bytes().all(is_digit);
    shown.rsplit_once(BEFORE_TAG).filter(|(_, tag)| is_tag(tag))
}
