//! Works out which rooms and memberships an executed block changed, for the event streams.
//!
//! The results of concealed operations omit rooms and users, so this module takes them from the
//! operations.

use super::authorization::LocalReader;
use super::feed::Notification;
use crate::applied_operations::{Applied, AppliedOperations};
use outvote::NodeHandle;
use outvote::replica::{ExecutedBlock, ExecutedResult};
use outvote::unstable::local::ExecutedRequest;
use outvote_chat_core::{ChatAnswer, ChatOperation, ChatQuestion, Decision, LOBBY, Restriction};
use outvote_sdk::PublicKey;
use outvote_sdk::protocol::{BoundedVec, Sequence};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A summary of the writes that blocks made to one room.
#[derive(Clone, Copy, Default)]
pub(super) struct Written {
    /// The number of operations that may have appended an entry.
    pub(super) count: u32,
    /// If any of the operations posted a message, a lower bound on the index of the first such
    /// message.
    pub(super) first: Option<u64>,
}

/// The accumulated changes of one or more blocks.
#[derive(Default)]
pub(super) struct Changed {
    /// Changes to listeners' access rights, which must be delivered before any new entries.
    pub(super) news: Vec<Notification>,
    pub(super) rooms: BTreeMap<String, Written>,
    /// True if some changes were missed, so rooms that are not in `rooms` may have new entries too.
    pub(super) is_partial: bool,
    /// The sequence number of the last block that was processed.
    pub(super) last: Option<Sequence>,
}

impl Changed {
    /// Records that an unknown change was missed, such as a skipped block.
    pub(super) fn miss(&mut self) {
        self.is_partial = true;
        self.require_reauthentication();
    }

    /// Makes every listener re-check its access. One check per batch suffices, because it runs
    /// against the state after all of these blocks.
    fn require_reauthentication(&mut self) {
        if !self.news.iter().any(|notification| matches!(notification, Notification::Reauthenticate)) {
            self.news.push(Notification::Reauthenticate);
        }
    }
}

/// Extracts the changes from executed blocks, which must be passed in order.
pub(super) struct Changes {
    machine: LocalReader,
    operations: AppliedOperations,
}

impl Changes {
    pub(super) fn new(handle: &NodeHandle) -> Self {
        let machine = LocalReader::signing(handle);
        Self { machine, operations: AppliedOperations::default() }
    }

    pub(super) async fn read(&mut self, block: &ExecutedBlock, changed: &mut Changed) {
        changed.last = Some(block.sequence());
        for (result, request) in block.results().zip(block.requests()) {
            match self.operations.read(result, request) {
                Applied::Payload(payload) => self.note(result, request, &payload, changed).await,
                Applied::Unknown => changed.miss(),
                Applied::No => {}
            }
        }
    }

    async fn note(
        &self,
        result: ExecutedResult<'_>,
        request: ExecutedRequest<'_>,
        payload: &[u8],
        changed: &mut Changed,
    ) {
        if request.is_query {
            return;
        }
        let Ok(operation) = ChatOperation::decode(payload) else { return };
        if matches!(operation, ChatOperation::SetDevices { .. } | ChatOperation::UseRules { .. }) {
            return changed.require_reauthentication();
        }
        let by = match operation {
            ChatOperation::RedeemTicket { .. } => self.person(request.session).await,
            ChatOperation::CreateRoom { .. }
            | ChatOperation::Join { .. }
            | ChatOperation::Leave { .. }
            | ChatOperation::OpenDirect { .. } => self.person(result.author).await,
            ChatOperation::CreateTicket { .. } | ChatOperation::CertifyPoll { .. } => return,
            ChatOperation::SetProfile { .. } => {
                return changed.news.push(Notification::Profile(self.person(result.author).await));
            }
            ChatOperation::Approve { decision: Decision::TransferLobby { person }, .. }
                if matches!(ChatAnswer::parse(result.answer), Ok(ChatAnswer::Decided { .. })) =>
            {
                changed.news.push(Notification::Membership { room: Arc::from(LOBBY), person, is_in: true });
                let written = changed.rooms.entry(LOBBY.into()).or_default();
                written.count = written.count.saturating_add(1);
                return;
            }
            // For the remaining operations the author is irrelevant, so skip the lookup of the
            // device's user.
            _ => result.author,
        };
        let Ok(mut answer) = ChatAnswer::parse(&operation.completed(&by, result.answer)) else { return };
        if let ChatAnswer::TicketRedeemed { room, .. } = &mut answer
            && room.is_empty()
        {
            let Some(opened) = self.opened_by(result.author).await else { return changed.miss() };
            *room = opened;
        }
        for (room, person, is_in) in memberships(&answer, by) {
            changed.news.push(Notification::Membership { room: Arc::from(room), person, is_in });
        }
        // G83: a ban from the lobby clears the user's profile.
        if let ChatAnswer::Restricted { room, person, what: Restriction::Ban, until_us: 1.. } = &answer
            && room == LOBBY
        {
            changed.news.push(Notification::Profile(*person));
        }
        if let ChatOperation::Admit { room, person, .. } = &operation {
            changed.news.push(Notification::Membership {
                room: Arc::from(room.as_str()),
                person: *person,
                is_in: true,
            });
        }
        let first = if let ChatAnswer::Posted { index, .. } = answer { Some(index) } else { None };
        // Rules version 1 accepted names that are not in NFC, and such a room is stored under the
        // name as typed. Record both spellings.
        let typed = operation.room().filter(|typed| answer.room() != Some(typed));
        for room in answer.room().into_iter().chain(typed) {
            let written = changed.rooms.entry(room.into()).or_default();
            written.first = written.first.or(first.map(|index| index.saturating_sub(written.count.into())));
            written.count = written.count.saturating_add(1);
        }
    }

    async fn person(&self, key: PublicKey) -> PublicKey {
        person_of(&self.machine.handle, key).await
    }

    async fn opened_by(&self, key: PublicKey) -> Option<String> {
        match self.machine.ask(&ChatQuestion::Ticket { key }).await {
            Ok(ChatAnswer::Ticket { ticket }) => ticket.room,
            _ => None,
        }
    }
}

/// Returns the user to whom a device key belongs, or the key itself if that is unknown.
pub(super) async fn person_of(handle: &NodeHandle, key: PublicKey) -> PublicKey {
    let machine = LocalReader::signing(handle);
    match machine.ask(&ChatQuestion::UsersOfKeys { keys: BoundedVec::truncated(vec![key]) }).await {
        Ok(ChatAnswer::UsersOfKeys { people }) => people.first().copied().flatten().unwrap_or(key),
        // Older rules versions have no devices, so the key is the user.
        _ => key,
    }
}

/// Returns the membership changes that an operation's result implies, as `(room, user, is_member)`.
fn memberships(answer: &ChatAnswer, author: PublicKey) -> Vec<(&str, PublicKey, bool)> {
    match answer {
        ChatAnswer::RoomCreated { room } | ChatAnswer::Joined { room } => vec![(room, author, true)],
        ChatAnswer::Invited { room, member } => vec![(room, *member, true)],
        ChatAnswer::TicketRedeemed { room, person, .. } => vec![(room, *person, true)],
        ChatAnswer::DirectOpened { room, person } => vec![(room, author, true), (room, *person, true)],
        ChatAnswer::Left { room } => vec![(room, author, false)],
        ChatAnswer::Removed { room, member } => vec![(room, *member, false)],
        ChatAnswer::Restricted { room, person, what: Restriction::Ban, until_us: 1.. } => {
            vec![(room, *person, false)]
        }
        _ => Vec::new(),
    }
}
