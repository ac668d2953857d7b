//! Reads the existing messages of the target room, so that the import can skip duplicates.

use super::deleted_gaps::Gaps;
use super::room_index::{Part, RoomIndex, Survey};
use crate::error::CommandError;
use crate::old_receipts::OldReceipts;
use crate::output::counted;
use crate::parsers::{MessageTime, Posted};
use outvote::PublicKey;
use outvote::protocol::Sequence;
use outvote_chat::import::ImportPlan;
use outvote_chat::terminal::escape_name;
use outvote_chat::view::{Item, MessageItem, Timeline};
use outvote_chat::{ChatAnswer, ChatOperation, ChatQuestion, Content, ReadMark, Role};
use outvote_chat_client::rooms::Pages;
use outvote_chat_client::send_queue::Importer;
use outvote_chat_client::session::{ChatSession, Reader};
use outvote_operator::unstable::console::note;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How many receipts of deleted messages are requested at once, and the timeout for each. No
/// receipt arrives for a message that is in none of the logs.
const CONCURRENT_LOOKUPS: usize = 16;
const RECEIPT_TIMEOUT: Duration = Duration::from_secs(5);

/// The contents of an existing room.
#[derive(Default)]
pub(super) struct Found {
    /// The messages that are already in the room.
    pub(super) posted: Posted,
    /// True if users must be invited before they can post.
    pub(super) is_private_room: bool,
    pub(super) deleted: Deleted,
    pub(super) gaps: Gaps,
}

/// A room's deleted messages of which it has no record (G95), such as those of earlier releases.
#[derive(Default)]
pub(super) struct Deleted {
    /// The index and commit time of each.
    all: BTreeSet<(u64, u64)>,
    /// The index, block and position of those that the importer has posted.
    own: BTreeMap<(u64, u64), (u64, Sequence, u32)>,
    /// Those that were recognised by their neighbours.
    pub(super) recognised: BTreeSet<(u64, u64)>,
}

impl Deleted {
    /// Removes from the plan the deleted messages that this directory has imported, and returns the
    /// index, block and position of the importer's other deleted messages.
    pub(super) fn skip_recorded(
        mut self,
        session: &ChatSession,
        room: &str,
        plan: &mut ImportPlan,
    ) -> Result<Vec<(u64, Sequence, u32)>, CommandError> {
        Importer::skip_deleted(session, room, &mut self.all, plan)?;
        Ok(self
            .all
            .difference(&self.recognised)
            .filter_map(|message| self.own.get(message).copied())
            .collect())
    }
}

/// Returns the error for a private room in which the nicks' messages would be rejected.
pub(super) fn private_room_error(room: &str) -> CommandError {
    CommandError::usage(format!(
        "the room {} is private, so each imported user must be invited to it. Ask one of its owners or moderators \
         to run this import",
        escape_name(room)
    ))
}

/// Reads the messages of an existing room. `imports` are the keys that earlier imports used, and
/// until when. `importer` is the user who posts all messages, if the nicks get no keys. The
/// parts that `index` rules out are skipped, and the others are recorded in it.
pub(super) async fn read(
    reader: &Reader,
    room: &str,
    is_private_room: bool,
    imports: &BTreeMap<PublicKey, u64>,
    importer: Option<&str>,
    index: &mut RoomIndex,
) -> Result<Found, CommandError> {
    let mark = ReadMark { room: room.into(), next: u64::MAX };
    if is_private_room && importer.is_none() {
        let role = match reader.query(&ChatQuestion::Summary { mark }).await? {
            (ChatAnswer::Summary { summary }, _) if summary.direct.is_none() => summary.role,
            _ => None,
        };
        // Fail now, instead of having every message rejected individually.
        if role < Some(Role::Moderator) {
            return Err(private_room_error(room));
        }
    }
    let receipts = OldReceipts::new(reader, room);
    let found = Found { is_private_room, ..Found::default() };
    let mut collector = Collector { reader, receipts, imports, importer, found, forgotten: 0, too_old: 0 };
    let mut pages = Pages::new(reader, room);
    for range in index.ranges() {
        let first = range.start;
        if let Some(part) = index.skippable(first) {
            collector.skip(part).await;
            continue;
        }
        let mut survey = Survey::default();
        pages.select(range).await?;
        while let Some(page) = pages.next().await? {
            survey.take_entries(&page.stored, &page.entries);
            for item in page.items {
                let Item::Message(message) = item else { continue };
                collector.found.gaps.take(&message);
                let times = collector.take(&message).await;
                survey.take_message(&message, &times);
            }
        }
        index.record(first, survey);
    }
    let Collector { found, forgotten, too_old, .. } = collector;
    if forgotten > 0 {
        let count = counted(forgotten, "deleted message");
        note(&format!(
            "{count} from an earlier cluster cannot be checked for duplicates, because the chat has \
             since moved to a new cluster. If the files that you import contain those messages, they \
             will be posted again"
        ));
    }
    note_too_old(too_old);
    Ok(found)
}

/// Collects a room's messages for [`read`].
struct Collector<'a> {
    reader: &'a Reader,
    receipts: OldReceipts,
    imports: &'a BTreeMap<PublicKey, u64>,
    importer: Option<&'a str>,
    found: Found,
    /// The number of deleted messages from an earlier cluster.
    forgotten: u64,
    /// The number of deleted messages whose blocks the replicas no longer store.
    too_old: usize,
}

impl Collector<'_> {
    /// Takes the next message, and returns the times with which its texts are compared.
    async fn take(&mut self, message: &MessageItem) -> Vec<MessageTime> {
        if let Some(record) = &message.deleted_import
            && let Some(time) = record.time()
        {
            return vec![self.found.posted.add_erased(&record.sender, time)];
        }
        let block = self.reader.block(message.sequence);
        let is_import = self.imports.get(&message.key).is_some_and(|until_us| message.time_us < *until_us);
        let is_shown = message.is_deleted && self.importer.is_none();
        let hidden = if is_shown { deleted_text(self.reader, &self.receipts, message).await } else { None };
        self.too_old += usize::from(is_shown && block.is_some_and(|block| self.receipts.is_forgotten(block)));
        self.forgotten += u64::from(message.is_deleted && block.is_none());
        let Found { posted, deleted, .. } = &mut self.found;
        if message.is_deleted {
            let place = (message.index, message.time_us);
            let block = block.filter(|_| self.importer == Some(message.author.as_str()));
            deleted.all.insert(place);
            deleted.own.extend(block.map(|block| (place, (message.index, block, message.position))));
        }
        let nick = message.nick.as_ref().unwrap_or(&message.author);
        let current = hidden.unwrap_or_else(|| message.text_with_file_name());
        let add = |text: &String| match message.said_us {
            Some(said_us) => posted.add_imported(nick, text, said_us),
            None => posted.add(nick, text, message.time_us, is_import),
        };
        // A log may contain the original text or the edited one.
        let mut times: Vec<_> = std::iter::once(&current).chain(&message.first_text).map(add).collect();
        if message.is_edited && message.first_text.is_none() {
            match times[0] {
                MessageTime::Log(time) => times.push(posted.add_erased(nick, time)),
                // The edit may have removed the time too, which only this directory's record has.
                _ => drop(deleted.all.insert((message.index, message.time_us))),
            }
        }
        times
    }

    /// Takes a part of the room that has none of the imported days, without reading it.
    async fn skip(&mut self, part: &Part) {
        let mut timeline = Timeline::default();
        part.deleted.iter().for_each(|entry| timeline.take(entry.clone()));
        for entry in &part.deleted {
            if let Some(Item::Message(message)) = timeline.item(entry.index) {
                self.take(&message).await;
            }
        }
        if part.has_imports {
            self.found.posted.skip_imported();
        }
        self.found.gaps.skip(part.last_request);
    }
}

/// Warns that deleted messages may be posted again, because nothing is left of their text.
fn note_too_old(count: usize) {
    if count > 0 {
        let count = counted(count as u64, "deleted message");
        note(&format!(
            "{count} cannot be checked for duplicates, because the replicas no longer store blocks that \
             old. If the files that you import contain those messages, they will be posted again"
        ));
    }
}

/// Warns that deleted messages in an encrypted room may be posted again.
pub(super) fn note_deleted(count: usize) {
    if count > 0 {
        let count = counted(count as u64, "deleted message");
        note(&format!(
            "{count} of yours in this encrypted room cannot be checked for duplicates. If the files that \
             you import contain those messages, they will be posted again"
        ));
    }
}

/// Removes from the plan the messages that were posted at these positions and later deleted.
/// Replicas do not reveal their text, but they issue a receipt to a client that supplies the
/// matching payload.
pub(super) async fn skip_deleted(
    deleted: &[(u64, Sequence, u32)],
    reader: &Reader,
    room: &str,
    plan: &mut ImportPlan,
) {
    let receipts = OldReceipts::new(reader, room);
    let mut unmatched = deleted.len();
    let mut too_old = 0;
    for some in deleted.chunks(CONCURRENT_LOOKUPS) {
        if plan.messages() == 0 {
            return;
        }
        let mut requests = JoinSet::new();
        let payloads = plan.payloads();
        for &(index, block, position) in some {
            let receipts = receipts.clone();
            let payloads = payloads.clone();
            requests.spawn(async move {
                timeout(RECEIPT_TIMEOUT, receipts.fetch(index, block, position, payloads)).await
            });
        }
        for receipt in requests.join_all().await.into_iter().flatten().flatten() {
            match receipt {
                Some(receipt) => plan.leave_out(&receipt.operation.payload.0),
                None => too_old += 1,
            }
            unmatched -= 1;
        }
    }
    if plan.messages() > 0 {
        note_too_old(too_old);
    }
    if unmatched > 0 && !plan.blobs().is_empty() {
        let count = counted(unmatched as u64, "deleted message");
        note(&format!(
            "{count} of yours cannot be compared with the large attachments of this import. An attachment \
             that was imported from another directory or by an earlier release, and then deleted, will be \
             posted again"
        ));
    }
}

/// Recovers a deleted message's text from its receipt, so that the import does not post it again.
async fn deleted_text(reader: &Reader, receipts: &OldReceipts, message: &MessageItem) -> Option<String> {
    let client = reader.client();
    let receipt = receipts
        .fetch(message.index, reader.block(message.sequence)?, message.position, Vec::new())
        .await
        .ok()??;
    let proven = receipt.verify(&client.committee().committee).ok()?;
    match ChatOperation::decode(&proven.payload) {
        Ok(ChatOperation::Post { text, .. }) => Some(text),
        Ok(ChatOperation::PostContent { content, .. }) => match Content::read(&content) {
            Some(Content::Text { text, .. }) => Some(text),
            Some(Content::File(file)) => {
                let restored = MessageItem { text: file.text.clone(), file: Some(file), ..message.clone() };
                Some(restored.text_with_file_name())
            }
            _ => None,
        },
        _ => None,
    }
}
