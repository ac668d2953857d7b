//! What is known on the screen.

use super::input::Input;
use super::work::Update;
use crate::notify::Level;
use crate::rooms;
use crate::sealing::Names;
use outvote_chat::view::{Outbox, People, RoomList, Timeline};
use outvote_chat::{EntryView, MAX_TEXT_BYTES, ReadMark, RoomSummary, composed};
use outvote_types::PublicKey;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// Entries of a room that are kept at most while its end is shown.
const KNOWN_MAX: usize = 20_000;
/// For so long after a key, its typist is taken to look at the screen.
const WATCHED_AFTER_KEY: Duration = Duration::from_secs(5);

/// What there is to say besides the messages, until the next key.
#[derive(Debug)]
pub(super) struct Notice {
    pub(super) words: String,
    /// Whether something was not done.
    pub(super) is_bad: bool,
}

/// A message that somebody else wrote just now.
#[derive(Debug)]
pub(super) struct News {
    pub(super) room: String,
    pub(super) title: String,
    pub(super) is_direct: bool,
    /// Of which messages the reader is told there, unless they wished otherwise.
    pub(super) usual: Level,
    /// Whether it names the reader.
    pub(super) is_to_me: bool,
    /// None for an edit in a room that is not shown: the list of rooms only counts those.
    pub(super) entry: Option<EntryView>,
}

/// Everything that is shown.
#[derive(Debug)]
pub(super) struct State {
    pub(super) me: String,
    pub(super) key: PublicKey,
    pub(super) rooms: RoomList,
    /// Whether the rooms were listed at all.
    is_listed: bool,
    pub(super) room: Option<String>,
    pub(super) timeline: Timeline,
    pub(super) outbox: Outbox,
    pub(super) status: Value,
    pub(super) input: Input,
    /// What was begun in other rooms.
    drafts: BTreeMap<String, Input>,
    /// Whether somebody looks at this terminal. Some never tell, such as tmux as it comes.
    pub(super) has_focus: Option<bool>,
    /// When the last key was pressed.
    pub(super) typed_at: Option<Instant>,
    pub(super) people: People,
    pub(super) names: Names,
    /// The rooms that this device knows to be end-to-end encrypted.
    pub(super) encrypted: BTreeSet<String>,
    /// The index behind the last entry that was heard of, for each room.
    heard: BTreeMap<String, u64>,
    /// What came since this was looked at last.
    pub(super) news: Vec<News>,
    /// An invitation link that was made here: among other columns it cannot be copied.
    pub(super) link: Option<String>,
    pub(super) trouble: Option<String>,
    pub(super) notice: Option<Notice>,
    /// How many rows of the screen lie between what is shown of the room and its end.
    pub(super) back: usize,
    /// So many rows one goes back at once. The view knows how many there are.
    pub(super) page: usize,
    /// The index behind the last entry that was drawn.
    pub(super) drawn: u64,
    /// Whether the first entry that is known is near what is shown.
    pub(super) is_near_first: bool,
    /// Before which entry earlier ones were asked for last.
    asked_before: u64,
}

impl State {
    pub(super) fn new(me: String, key: PublicKey, marks: Vec<ReadMark>, room: Option<String>) -> Self {
        Self {
            me,
            key,
            rooms: RoomList::new(key, marks),
            is_listed: false,
            room,
            timeline: Timeline::default(),
            outbox: Outbox::default(),
            status: Value::Null,
            input: Input::default(),
            drafts: BTreeMap::new(),
            has_focus: None,
            typed_at: None,
            people: People::default(),
            names: Names::default(),
            encrypted: BTreeSet::new(),
            heard: BTreeMap::new(),
            news: Vec::new(),
            link: None,
            trouble: None,
            notice: None,
            back: 0,
            page: 1,
            drawn: 0,
            is_near_first: false,
            asked_before: u64::MAX,
        }
    }

    /// Takes in what the worker found. Gives the room that is to be followed now, if that changes.
    pub(super) fn learn(&mut self, update: Update) -> Option<String> {
        match update {
            Update::Rooms { rooms, names, encrypted } => {
                self.names = names;
                self.encrypted.extend(encrypted);
                rooms.iter().for_each(|room| self.people.note_room(room));
                self.compare(&rooms);
                self.rooms.replace(rooms);
                self.is_listed = true;
                if self.room.is_none() {
                    // No messages come that would end it.
                    self.trouble = None;
                    return self.neighbour(0).inspect(|first| self.enter(first));
                }
                self.note_read();
            }
            Update::Entries { room, entries } if self.room.as_ref() == Some(&room) => {
                self.trouble = None;
                if self.back == 0 && !entries.is_empty() {
                    self.timeline.keep_latest(KNOWN_MAX);
                }
                for entry in entries {
                    self.people.note(entry.key, &entry.author);
                    if self.heard.get(&room).is_some_and(|heard| entry.index >= *heard)
                        && let Some(summary) = self.known(&room).cloned()
                    {
                        self.note_news(&summary, &entry, entry.notify.contains(&self.key));
                    }
                    self.rooms.take(&room, &entry);
                    self.timeline.take(entry);
                }
                self.note_read();
                self.settle();
            }
            // Of a room that was left meanwhile.
            Update::Entries { .. } => {}
            Update::Status(status) => self.status = status,
            Update::Fate { id, sending } => {
                self.outbox.learn(id, sending);
                self.settle();
            }
            Update::Trouble(trouble) => self.trouble = Some(trouble),
            Update::Told { mut words, is_bad, room, link } => {
                if link.is_some() {
                    words.push_str("\nEsc leaves the chat and prints the link, so that you can copy it");
                }
                // The answer may arrive in the middle of the next sentence, which is meant for the
                // room that is on the screen.
                let is_typing = self.room.is_some() && !self.input.text().is_empty();
                if is_typing && room.is_some() && room != self.room {
                    words.push_str("\nYou are typing, so the room was not changed. Press Tab to change it");
                }
                self.notice = Some(Notice { words, is_bad });
                self.link = link.or(self.link.take());
                let room = room.filter(|_| !is_typing);
                return room.inspect(|room| self.enter(room));
            }
        }
        None
    }

    /// The index behind the last entry of the room that is known.
    pub(super) fn next(&self) -> u64 {
        self.timeline.span().map_or(0, |(_, last)| last + 1)
    }

    fn known(&self, room: &str) -> Option<&RoomSummary> {
        self.rooms.room(room)
    }

    /// Notes a message that came since its room was heard of last, unless it is the reader's own.
    fn note_news(&mut self, room: &RoomSummary, entry: &EntryView, is_to_me: bool) {
        let heard = self.heard.entry(room.room.clone()).or_default();
        if entry.index < *heard {
            return;
        }
        *heard = entry.index + 1;
        // An edit is news to those whom it names.
        if (entry.is_message() || entry.notify.contains(&self.key)) && !entry.hidden && entry.key != self.key
        {
            self.push_news(room, Some(entry), is_to_me);
        }
    }

    fn push_news(&mut self, room: &RoomSummary, entry: Option<&EntryView>, is_to_me: bool) {
        let (title, is_direct) = (rooms::title(room, &self.people, &self.names), room.direct.is_some());
        let (usual, entry) = (Level::usual(room), entry.cloned());
        self.news.push(News { room: room.room.clone(), title, is_direct, usual, is_to_me, entry });
    }

    /// Notes what is new in the rooms as they are listed now.
    fn compare(&mut self, rooms: &[RoomSummary]) {
        for room in rooms {
            let heard = self.heard.get(&room.room).copied();
            if heard.is_some() && self.room.as_ref() == Some(&room.room) {
                // Each entry of the room that is shown comes by itself.
                continue;
            }
            // In a room that is new here only what was said to the reader is news.
            if let Some(heard) = heard.or((self.is_listed && room.direct.is_some()).then_some(0)) {
                let is_named = room.mentions > self.known(&room.room).map_or(0, |known| known.mentions);
                match &room.latest {
                    Some(latest) if latest.index >= heard => {
                        self.note_news(room, latest, is_named || latest.notify.contains(&self.key));
                    }
                    _ if is_named && room.next_index > heard => self.push_news(room, None, true),
                    _ => {}
                }
            }
            let heard = self.heard.entry(room.room.clone()).or_default();
            *heard = (*heard).max(room.next_index);
        }
    }

    /// Messages that were not read, in all rooms.
    pub(super) fn unread(&self) -> u32 {
        self.rooms.rooms().iter().map(|room| room.unread).fold(0, u32::saturating_add)
    }

    /// Whether somebody sees what comes. Where the terminal does not tell, keys are the only sign.
    pub(super) fn is_watched(&self) -> bool {
        self.has_focus.unwrap_or_else(|| self.typed_at.is_some_and(|at| at.elapsed() < WATCHED_AFTER_KEY))
    }

    /// What is in sight is read.
    pub(super) fn note_read(&mut self) {
        if let (Some(room), 0, true) = (&self.room, self.back, self.has_focus != Some(false)) {
            self.rooms.read(room);
        }
    }

    /// What is shown among the messages is not shown as an own one on its way any more, and not a
    /// moment earlier.
    fn settle(&mut self) {
        if let Some(room) = &self.room {
            self.outbox.settle(room, self.next());
        }
    }

    /// Before which entry earlier ones are wanted, if the first that is known is near.
    pub(super) fn wanted_before(&mut self) -> Option<u64> {
        let (first, _) = self.timeline.span()?;
        let is_wanted = self.is_near_first && (1..self.asked_before).contains(&first);
        is_wanted.then(|| self.asked_before = first).map(|()| first)
    }

    /// Whether there is no room to write in.
    pub(super) fn has_no_room(&self) -> bool {
        self.is_listed && self.room.is_none()
    }

    /// Takes what was typed as the name of the first room.
    pub(super) fn name_room(&mut self) -> Option<String> {
        let name = self.input.take();
        Some(composed(name.trim())).filter(|name| !name.is_empty())
    }

    /// Goes to another room.
    pub(super) fn enter(&mut self, room: &str) {
        if self.room.as_deref() != Some(room) {
            self.timeline = Timeline::default();
            self.trouble = None;
            (self.back, self.drawn, self.asked_before) = (0, 0, u64::MAX);
            // What was begun in one room is not said in another.
            let draft = self.drafts.remove(room).unwrap_or_default();
            let begun = std::mem::replace(&mut self.input, draft);
            if let Some(left) = self.room.replace(room.into()) {
                self.drafts.insert(left, begun);
            }
        }
    }

    /// Goes on with what was begun earlier, or on another device.
    pub(super) fn take_drafts(&mut self, drafts: BTreeMap<String, String>) {
        for (room, text) in drafts {
            let is_shown = self.room.as_ref() == Some(&room);
            let input = if is_shown { &mut self.input } else { self.drafts.entry(room).or_default() };
            input.insert(&text);
        }
    }

    /// What is begun in each room. What was, and is not any more, is an empty text.
    pub(super) fn drafts(&self, before: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let all = self.drafts.iter().chain(self.room.iter().map(|room| (room, &self.input)));
        let kept = all.filter(|(room, input)| !input.text().is_empty() || before.contains_key(*room));
        kept.map(|(room, input)| (room.clone(), input.text().into())).collect()
    }

    /// What people call the room that is shown.
    pub(super) fn title(&self) -> Option<String> {
        let room = self.room.as_ref()?;
        let title = self.known(room).map(|known| rooms::title(known, &self.people, &self.names));
        Some(title.unwrap_or_else(|| outvote_chat::terminal::escape_name(&self.names.of(room)).into()))
    }

    /// The room `step` places further down the list.
    pub(super) fn neighbour(&self, step: isize) -> Option<String> {
        let rooms = self.rooms.rooms();
        let count = isize::try_from(rooms.len()).ok().filter(|count| *count > 0)?;
        let at = rooms.iter().position(|room| Some(&room.room) == self.room.as_ref());
        let next = match at {
            Some(at) => (isize::try_from(at).unwrap_or(0) + step).rem_euclid(count),
            None => 0,
        };
        rooms.get(usize::try_from(next).unwrap_or(0)).map(|room| room.room.clone())
    }

    /// Takes what was pasted into the message that is being written, with its lines.
    pub(super) fn paste(&mut self, text: &str) {
        // Terminals send a line's end as the key would.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        if !self.input.insert(text.trim_end_matches('\n')) {
            let words = format!("too long to be pasted: a message has at most {MAX_TEXT_BYTES} bytes");
            self.notice = Some(Notice { words, is_bad: true });
        }
    }

    /// Takes what was typed as a message on its way.
    pub(super) fn submit(&mut self) -> Option<(u64, String, String)> {
        let room = self.room.clone()?;
        if self.input.text().trim().is_empty() {
            return None;
        }
        let text = self.input.take();
        // Two strokes stand for one at the beginning of a text.
        let text = if text.starts_with("//") { text[1..].into() } else { text };
        self.back = 0;
        Some((self.outbox.add(&room, &text), room, text))
    }
}
