//! Authenticates and authorises queries. Members-only data requires a member's signature.

use super::{
    Result, access, answer_as_claimed, blobs, decode, devices, entries, files, invitations, page, people,
    sealing, summary, titles, updates, usage, users,
};
use crate::formats::{ChatAnswer, ChatQuestion, GivenApproval, Refusal};
use crate::keys::NameKind;
use crate::rules::LoadedRoom;
use crate::state::Records;
use outvote_sdk::PublicKey;
use outvote_sdk::keys::Signature;
use outvote_sdk::protocol::WallTime;
use outvote_sdk::unstable::statements::is_signed;

/// How long a signed query stays valid, measured in chat time. Chat time stops while the chat is
/// idle, but then replaying an old query reveals nothing new.
const SIGNATURE_VALID_US: u64 = 10 * 60 * 1_000_000;

/// The authenticated caller of a query: the user, and the key that signed. Both are `None` for an
/// unsigned query.
#[derive(Clone, Copy)]
pub(super) struct Caller(pub(super) Option<PublicKey>, pub(super) Option<PublicKey>);

pub(crate) fn answer(query: ChatQuestion, state: Records<'_>) -> Result {
    match query {
        ChatQuestion::Signed { reader, asked, question: query, signature } => {
            // Reject ordered queries, because their response would be published in a block.
            if state.0.is_ordered() {
                return Err(Refusal::AskAgain);
            }
            check(&reader, asked, &query, &signature, state)?;
            match decode(&query, state)? {
                query @ (ChatQuestion::Profiles { .. }
                | ChatQuestion::Picture { .. }
                | ChatQuestion::Twins {}
                | ChatQuestion::Poll { .. }) => users::answer(reader, query, state),
                ChatQuestion::Usage {} => Err(Refusal::BadOperation("question")),
                query => check_outsider(devices::caller(reader, &query, state)?, query, state),
            }
        }
        ChatQuestion::Vouched { approval, question: query } if state.rules()?.has_access_control() => {
            for_replica(&approval, &query, state)
        }
        // These exist only inside `Signed` or `Vouched`.
        ChatQuestion::Usage {}
        | ChatQuestion::Profiles { .. }
        | ChatQuestion::Picture { .. }
        | ChatQuestion::Twins {}
        | ChatQuestion::Poll { .. } => Err(Refusal::BadOperation("question")),
        query => check_outsider(Caller(None, None), query, state),
    }
}

fn check_outsider(caller: Caller, query: ChatQuestion, state: Records<'_>) -> Result {
    access::check(caller.0, &query, state)?;
    answer_to(caller, query, state)
}

/// G34: answers a query signed by a replica. A replica may read data that is open to all users, and
/// may also look up a link's room, a device's user, a message's blob and the storage in use.
fn for_replica(approval: &GivenApproval, query: &[u8], state: Records<'_>) -> Result {
    check_replica(approval, query, state)?;
    match decode(query, state)? {
        ChatQuestion::MessageBlob { room, index } => {
            blobs::of_message(&state.load_room(&room)?, index, state)
        }
        ChatQuestion::Ticket { key } => invitations::for_replica(&key, state),
        ChatQuestion::Usage {} => usage::usage(state),
        ChatQuestion::UsersOfKeys { keys } => devices::people_of(&keys, state),
        query => answer_to(Caller(None, None), query, state),
    }
}

/// Checks that a replica has recently signed the query, and that no block will hold the response.
fn check_replica(
    approval: &GivenApproval,
    query: &[u8],
    state: Records<'_>,
) -> std::result::Result<(), Refusal> {
    if state.0.is_ordered() {
        return Err(Refusal::AskAgain);
    }
    check_time(approval.time, state)?;
    let statement = ChatQuestion::statement(query);
    if !state.0.members().is_some_and(|members| approval.is_valid(members, statement)) {
        return Err(Refusal::BadOperation("question that a member signed"));
    }
    Ok(())
}

fn check_time(asked: WallTime, state: Records<'_>) -> std::result::Result<(), Refusal> {
    let now = state.time()?;
    if asked.0.saturating_add(SIGNATURE_VALID_US) < now.0 { Err(Refusal::QueryOutdated(now)) } else { Ok(()) }
}

fn check(
    reader: &PublicKey,
    asked: WallTime,
    query: &[u8],
    signature: &Signature,
    state: Records<'_>,
) -> std::result::Result<(), Refusal> {
    check_time(asked, state)?;
    let bad = Refusal::BadOperation("question that its asker signed");
    let Some(members) = state.0.members() else { return Err(bad) };
    let bytes = ChatQuestion::signing_bytes(&members.clients, reader, asked, query);
    if is_signed(*reader, bytes, *signature) { Ok(()) } else { Err(bad) }
}

impl Caller {
    /// G12: loads a room if the caller may read it. Otherwise the error is the same as for a room
    /// that does not exist, but a user who is banned from a public room learns that (G29).
    pub(super) fn load_room(
        self,
        typed: &str,
        state: Records<'_>,
    ) -> std::result::Result<LoadedRoom, Refusal> {
        let room = state.load_room(typed).and_then(|room| {
            state.check_access(&room.name, &room.record, self.0.as_ref())?;
            Ok(room)
        });
        room.map_err(|refusal| match refusal {
            Refusal::NoSuchRoom(_) | Refusal::NotAMember(_) | Refusal::LobbyMembersOnly => {
                Refusal::NotShown(typed.into())
            }
            other => other,
        })
    }
}

fn answer_to(caller: Caller, query: ChatQuestion, state: Records<'_>) -> Result {
    match query {
        // G3: earlier rules versions do not know these queries.
        ChatQuestion::Tickets { .. } | ChatQuestion::Ticket { .. } if !state.rules()?.has_links() => {
            Err(Refusal::BadOperation("question"))
        }
        ChatQuestion::Titles { .. } if !state.rules()?.has_titles() => Err(Refusal::BadOperation("question")),
        ChatQuestion::Titles { rooms } => titles::of_rooms(caller, rooms.into_inner(), state),
        ChatQuestion::Devices { .. }
        | ChatQuestion::MyDevices {}
        | ChatQuestion::Offer { .. }
        | ChatQuestion::UsersOfKeys { .. }
            if !state.rules()?.has_devices() =>
        {
            Err(Refusal::BadOperation("question"))
        }
        ChatQuestion::Devices { people } => devices::lists(caller, &people, state),
        ChatQuestion::MyDevices {} => devices::mine(caller, state),
        ChatQuestion::Offer { key } => devices::offer(caller, &key, state),
        ChatQuestion::UsersOfKeys { keys } => devices::users_for_caller(caller, &keys, state),
        ChatQuestion::Tickets { room } => {
            invitations::of_room(caller, &caller.load_room(&room, state)?, state)
        }
        ChatQuestion::Ticket { key } => invitations::get_one(caller, &key, state),
        ChatQuestion::Seals { .. }
        | ChatQuestion::Roster { .. }
        | ChatQuestion::Rotations { .. }
        | ChatQuestion::SharedKeys { .. }
        | ChatQuestion::KeyRequests { .. } => sealing::answer(caller, query, state),
        ChatQuestion::Rules {} => {
            Ok(ChatAnswer::Rules { version: state.rules()?.version, time_us: state.time()?.0 })
        }
        ChatQuestion::MyRooms { seen, limit } => summary::mine(caller, &seen, page(limit), state),
        ChatQuestion::Summary { mark } => summary::get_one(caller, &mark, state),
        ChatQuestion::Entries { room, before, after, limit } => {
            let window = super::history::Window { before, after, limit: page(limit) };
            entries::page(&caller.load_room(&room, state)?, &window, state)
        }
        ChatQuestion::Updates { room, from } => updates::page(&caller.load_room(&room, state)?, from, state),
        ChatQuestion::People { room, after, limit } => {
            people::of_room(&caller.load_room(&room, state)?, after, page(limit), state)
        }
        ChatQuestion::Directory { starts_with, after, limit } => {
            people::directory(caller.0, &starts_with, after.as_deref(), page(limit), state)
        }
        ChatQuestion::File { room, author, file, from } => {
            files::pieces(&caller.load_room(&room, state)?, &author, &file, from, state)
        }
        ChatQuestion::Seats {} if state.rules()?.has_access_control() => invitations::owners(state),
        ChatQuestion::Blob { id } => blobs::describe(caller, id, state),
        ChatQuestion::Storage {} => blobs::storage(state),
        ChatQuestion::MessageBlob { room, index } => {
            blobs::of_message(&caller.load_room(&room, state)?, index, state)
        }
        ChatQuestion::Signed { .. } => Err(Refusal::BadOperation("question")),
        query => answer_as_claimed(proven(caller, query, state)?, state),
    }
}

/// Rewrites a query from rules version 1 to use the stored room name, and the authenticated caller
/// in place of the claimed one.
fn proven(
    caller: Caller,
    query: ChatQuestion,
    state: Records<'_>,
) -> std::result::Result<ChatQuestion, Refusal> {
    let room = |typed: String| caller.load_room(&typed, state).map(|room| room.name);
    let reader = caller.0;
    Ok(match query {
        ChatQuestion::Rooms { after, limit, .. } => ChatQuestion::Rooms { as_key: reader, after, limit },
        ChatQuestion::Room { room: typed } => ChatQuestion::Room { room: room(typed)? },
        ChatQuestion::Members { room: typed, after, limit, .. } => {
            ChatQuestion::Members { room: room(typed)?, reader, after, limit }
        }
        ChatQuestion::History { room: typed, before, after, limit, .. } => {
            ChatQuestion::History { room: room(typed)?, before, after, limit, reader }
        }
        ChatQuestion::Head { room: typed } => ChatQuestion::Head { room: room(typed)? },
        ChatQuestion::IndexAt { room: typed, sequence } => {
            ChatQuestion::IndexAt { room: room(typed)?, sequence }
        }
        ChatQuestion::IdentityByName { name } => {
            let stored = state.stored_name(NameKind::Person, &name)?;
            ChatQuestion::IdentityByName { name: stored.unwrap_or(name) }
        }
        other => other,
    })
}
