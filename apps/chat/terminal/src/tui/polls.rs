//! Keeps the results of the polls on the screen up to date.

use super::worker::Update;
use outvote_chat::{EntryView, PollTag};
use outvote_chat_client::session::Reader;
use outvote_util::clock::now_us;
use std::collections::BTreeMap;
use tokio::sync::mpsc;

/// The polls of one room whose results must be fetched, each with the time from which that is due.
#[derive(Default)]
pub(super) struct DuePolls(BTreeMap<u64, u64>);

impl DuePolls {
    /// Records the polls that these entries open or vote in.
    pub(super) fn note(&mut self, entries: &[EntryView]) {
        for entry in entries {
            match PollTag::of(&entry.notify, &entry.content) {
                Some(PollTag::Poll { .. }) => drop(self.0.insert(entry.index, 0)),
                Some(PollTag::Vote { poll }) => drop(self.0.insert(poll, 0)),
                None => {}
            }
        }
    }

    /// G81: fetches the results that are due. A poll is due again at its deadline, or at once after
    /// a failure, which polling the room reports.
    pub(super) async fn fetch(&mut self, reader: &Reader, room: &str, updates: &mpsc::Sender<Update>) {
        let due: Vec<u64> =
            self.0.iter().filter(|(_, at)| **at <= now_us()).map(|(index, _)| *index).collect();
        for index in due {
            let Ok(result) = reader.poll_if_any(room, index).await else { return };
            match result.as_ref().filter(|poll| !poll.has_ended).and_then(|poll| poll.deadline_us()) {
                Some(deadline_us) => self.0.insert(index, deadline_us),
                None => self.0.remove(&index),
            };
            // Sending fails only if the interface has already closed.
            let _ = updates.send(Update::Poll { room: room.into(), index, result }).await;
        }
    }
}
