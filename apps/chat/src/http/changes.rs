//! What an executed block changed, for those who listen.
//!
//! The answers to concealed operations name no room and no person, so both are taken from the
//! operations.

use super::door::Inside;
use super::feed::News;
use crate::answer::ChatAnswer;
use crate::operation::{ChatOperation, Restriction};
use crate::question::ChatQuestion;
use outvote_node::{ExecutedBlock, ExecutedRequest, ExecutedResult, NodeHandle};
use outvote_types::{BoundedVec, Digest, PublicKey, ResultKind, Sequence};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Bytes of operations that came ahead of their turn and are remembered at most (B1).
const HELD_BYTES_MAX: usize = 8 << 20;
/// What remembering one takes besides.
const HELD_OVERHEAD_BYTES: usize = 128;

/// What a block has written in a room.
#[derive(Clone, Copy, Default)]
pub(super) struct Written {
    /// Operations that may have left an entry.
    pub(super) count: u32,
    /// If one was a message: an index that is not behind the first one's.
    pub(super) first: Option<u64>,
}

/// What some blocks changed.
#[derive(Default)]
pub(super) struct Changed {
    /// Who may hear what from now on: listeners get this before any entry.
    pub(super) news: Vec<News>,
    pub(super) rooms: BTreeMap<String, Written>,
    /// Whether any other room may have news, too.
    pub(super) is_partial: bool,
    /// The last block that was read.
    pub(super) last: Option<Sequence>,
}

impl Changed {
    /// Something happened, and it is not known what.
    pub(super) fn miss(&mut self) {
        self.is_partial = true;
        self.doubt();
    }

    /// Each listener asks again for this, and is answered from the state behind all these blocks.
    fn doubt(&mut self) {
        if !self.news.iter().any(|news| matches!(news, News::Doubt)) {
            self.news.push(News::Doubt);
        }
    }
}

/// Reads blocks in their order.
pub(super) struct Changes {
    machine: Inside,
    /// Operations that a later block executes, by their request and their index in it.
    held: BTreeMap<(Digest, u32), Vec<u8>>,
    held_bytes: usize,
}

impl Changes {
    pub(super) fn new(handle: &NodeHandle) -> Self {
        let machine = Inside { handle: handle.clone(), vouches: true };
        Self { machine, held: BTreeMap::new(), held_bytes: 0 }
    }

    pub(super) async fn read(&mut self, block: &ExecutedBlock, changed: &mut Changed) {
        changed.last = Some(block.sequence());
        for (result, request) in block.results().zip(block.requests()) {
            let place = (request.digest, request.index);
            match (result.kind, request.payload) {
                (ResultKind::Held, Some(payload)) => self.hold(place, payload),
                (ResultKind::Applied, Some(payload)) => self.note(result, request, payload, changed).await,
                (ResultKind::Applied, None) => match self.held.remove(&place) {
                    Some(payload) => {
                        self.held_bytes = self.held_bytes.saturating_sub(payload.len() + HELD_OVERHEAD_BYTES);
                        self.note(result, request, &payload, changed).await;
                    }
                    None => changed.miss(),
                },
                _ => {}
            }
        }
    }

    fn hold(&mut self, place: (Digest, u32), payload: &[u8]) {
        if self.held_bytes > HELD_BYTES_MAX {
            (self.held, self.held_bytes) = (BTreeMap::new(), 0);
        }
        self.held_bytes += payload.len() + HELD_OVERHEAD_BYTES;
        self.held.insert(place, payload.into());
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
            return changed.doubt();
        }
        let by = match operation {
            ChatOperation::RedeemTicket { .. } => self.person(request.session).await,
            ChatOperation::CreateRoom { .. }
            | ChatOperation::Join { .. }
            | ChatOperation::Leave { .. }
            | ChatOperation::OpenDirect { .. } => self.person(result.author).await,
            ChatOperation::CreateTicket { .. } => return,
            // Of the others it makes no difference who did them.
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
            changed.news.push(News::Membership { room: Arc::from(room), person, is_in });
        }
        if let ChatOperation::Admit { room, person, .. } = &operation {
            changed.news.push(News::Membership {
                room: Arc::from(room.as_str()),
                person: *person,
                is_in: true,
            });
        }
        let first = if let ChatAnswer::Posted { index, .. } = answer { Some(index) } else { None };
        // The first rules took names that are not composed, and such a room stands as it was typed.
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

/// The person for whom a key signs.
pub(super) async fn person_of(handle: &NodeHandle, key: PublicKey) -> PublicKey {
    let machine = Inside { handle: handle.clone(), vouches: true };
    match machine.ask(&ChatQuestion::Whose { keys: BoundedVec::truncated(vec![key]) }).await {
        Ok(ChatAnswer::Whose { people }) => people.first().copied().flatten().unwrap_or(key),
        // Older rules know no devices.
        _ => key,
    }
}

/// Who is in which room by this answer to an operation of the author, or is not any more.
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
