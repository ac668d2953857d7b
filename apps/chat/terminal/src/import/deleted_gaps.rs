//! Recognises deleted messages by their place, if the room has no record of them (G95). Release 0.2
//! stored none, and a muted author cannot post one.
//!
//! Nothing is left of a deleted message's text. But if the same request posted a neighbour that
//! still exists, then the message beside that neighbour in the file is the deleted one.

use crate::parsers::Posted;
use outvote::PublicKey;
use outvote_chat::import::Message;
use outvote_chat::view::MessageItem;
use std::collections::BTreeSet;

/// A deleted message's index and commit time.
type Place = (u64, u64);
/// The block and the author of a message. They stand for its request.
pub(super) type Request = (u64, PublicKey);

/// The runs of deleted messages that border on an imported one.
#[derive(Default)]
pub(super) struct Gaps {
    gaps: Vec<Gap>,
    /// The request of the last message.
    request: Request,
    /// The last imported message of that request that still exists.
    previous: Option<Neighbour>,
    /// The deleted messages at the start of that request, while it has shown no other.
    leading: Vec<Place>,
    /// The request of the last message that still exists, if that was imported and then skipped.
    skipped: Option<Request>,
}

#[derive(Clone)]
struct Neighbour {
    index: u64,
    said_us: u64,
    /// The text as it was imported, before any edit.
    text: String,
}

struct Gap {
    neighbour: Neighbour,
    deleted: Place,
}

impl Gaps {
    /// Skips messages that are in none of the files, and so are nobody's neighbours. `request` has
    /// posted the last of them, if that was imported.
    pub(super) fn skip(&mut self, request: Option<Request>) {
        self.previous = None;
        self.leading.clear();
        self.skipped = request;
    }

    /// Takes the room's next message.
    pub(super) fn take(&mut self, message: &MessageItem) {
        let request = (message.sequence, message.key);
        self.skipped = self.skipped.filter(|skipped| *skipped == request && message.is_deleted);
        if self.skipped.is_some() {
            return;
        }
        if std::mem::replace(&mut self.request, request) != request {
            self.previous = None;
            self.leading.clear();
        }
        if message.deleted_import.as_ref().is_some_and(|record| record.time().is_some()) {
            return;
        }
        if message.is_deleted {
            let deleted = (message.index, message.time_us);
            match self.previous.clone() {
                Some(neighbour) => self.gaps.push(Gap { neighbour, deleted }),
                None => self.leading.push(deleted),
            }
            return;
        }
        self.previous = message.said_us.map(|said_us| Neighbour {
            index: message.index,
            said_us,
            text: message.first_text.clone().unwrap_or_else(|| message.text_with_file_name()),
        });
        let leading = std::mem::take(&mut self.leading);
        if let Some(neighbour) = &self.previous {
            self.gaps
                .extend(leading.into_iter().map(|deleted| Gap { neighbour: neighbour.clone(), deleted }));
        }
    }

    /// Adds the messages of these files that were deleted to `posted`, and returns their places.
    pub(super) fn fill(&self, files: &[Vec<Message>], posted: &mut Posted) -> BTreeSet<Place> {
        let mut recognised = BTreeSet::new();
        for gap in &self.gaps {
            if let Some(message) = files.iter().find_map(|file| gap.message_in(file))
                && let Some(time) = message.time.as_wall()
            {
                posted.add_imported(&message.nick, &message.text, time.0);
                recognised.insert(gap.deleted);
            }
        }
        recognised
    }
}

impl Gap {
    /// Returns the file's message at this gap. A neighbour that the file repeats proves nothing.
    fn message_in<'a>(&self, file: &'a [Message]) -> Option<&'a Message> {
        let is_neighbour = |(_, message): &(u64, &Message)| {
            message.text == self.neighbour.text
                && message.time.as_wall().is_some_and(|time| time.0 == self.neighbour.said_us)
        };
        let mut found = (0_u64..).zip(file).filter(is_neighbour);
        let (at, _) = found.next()?;
        if found.next().is_some() {
            return None;
        }
        let offset = at.checked_add(self.deleted.0)?.checked_sub(self.neighbour.index)?;
        file.get(usize::try_from(offset).ok()?)
    }
}
