//! REST routes for rooms, members and messages. They return this replica's own, unsigned view.

use super::READER;
use crate::http::authorization::LocalReader;
use crate::http::error::unexpected;
use axum::Json;
use outvote::Route;
use outvote::replica::ApiError;
use outvote_chat_core::{ChatAnswer, ChatQuestion, RoomView};
use outvote_operator::unstable::web::extract::{QueryString, Segment, key, optional_key};
use outvote_operator::unstable::web::schema::{
    self, count, hexadecimal, maybe, object, one_of, text, up_to, whole,
};
use serde::Deserialize;
use serde_json::{Value, json};

/// The OpenAPI description of the `room` path parameter.
const ROOM: &str = "the room's name, percent-encoded; prefix the names `.` and `..` with %01";
const LIMIT: &str = "the maximum number of results; 0 and values above 500 mean 500";

fn room_schema() -> Value {
    object(&[
        ("room", text()),
        ("access", one_of(&["public", "invite-only"])),
        ("owner", hexadecimal()),
        ("owner_name", text()),
        ("created_us", count()),
        ("next_index", count()),
        ("members", count()),
    ])
}

pub(crate) fn about_list() -> Route {
    let answer = object(&[("rooms", schema::list(room_schema())), ("next", maybe(text()))]);
    Route::new(
        "Public rooms, sorted by name. Outside a demo, this and the other routes for rooms, names and \
            identities require `Authorization: Bearer` with either a signed query for your rooms in \
            hexadecimal or the token from keys/http.token in the replica directory",
        answer,
    )
    .query("as_key", READER, schema::key())
    .query("after", "the `next` value of the previous page", text())
    .query("limit", LIMIT, up_to(u32::MAX.into()))
}

/// The URL parameters for listing rooms.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RoomsQuery {
    as_key: Option<String>,
    after: Option<String>,
    #[serde(default)]
    limit: u32,
}

/// `GET /api/v1/rooms`
pub(crate) async fn list(
    local_reader: LocalReader,
    QueryString(query): QueryString<RoomsQuery>,
) -> Result<Json<Value>, ApiError> {
    let as_key = optional_key(query.as_key.as_deref())?;
    match local_reader.ask(&ChatQuestion::Rooms { as_key, after: query.after, limit: query.limit }).await? {
        ChatAnswer::Rooms { rooms, next } => Ok(Json(json!({"rooms": rooms, "next": next}))),
        _ => Err(unexpected()),
    }
}

pub(crate) fn about_one() -> Route {
    Route::new("One room", room_schema()).path("room", ROOM)
}

/// `GET /api/v1/rooms/{room}`
pub(crate) async fn get_one(
    local_reader: LocalReader,
    Segment(room): Segment,
) -> Result<Json<RoomView>, ApiError> {
    match local_reader.ask(&ChatQuestion::Room { room }).await? {
        ChatAnswer::Room { room } => Ok(Json(room)),
        _ => Err(unexpected()),
    }
}

pub(crate) fn about_members() -> Route {
    let member = object(&[("key", hexadecimal()), ("name", text()), ("since_us", count())]);
    let answer = object(&[("members", schema::list(member)), ("next", maybe(hexadecimal()))]);
    Route::new("The members of a room", answer)
        .path("room", ROOM)
        .query("reader", READER, schema::key())
        .query("after", "the `next` value of the previous page", schema::key())
        .query("limit", LIMIT, up_to(u32::MAX.into()))
}

/// The URL parameters for listing a room's members.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MembersQuery {
    reader: Option<String>,
    after: Option<String>,
    #[serde(default)]
    limit: u32,
}

/// `GET /api/v1/rooms/{room}/members`
pub(crate) async fn members(
    local_reader: LocalReader,
    Segment(room): Segment,
    QueryString(query): QueryString<MembersQuery>,
) -> Result<Json<Value>, ApiError> {
    let reader = optional_key(query.reader.as_deref())?;
    let after = query.after.as_deref().map(key).transpose()?;
    match local_reader.ask(&ChatQuestion::Members { room, reader, after, limit: query.limit }).await? {
        ChatAnswer::Members { members, next } => {
            Ok(Json(json!({"members": members, "next": next.map(|key| key.to_hex())})))
        }
        _ => Err(unexpected()),
    }
}

pub(crate) fn about_messages() -> Route {
    let answer = object(&[("messages", schema::list(crate::http::messages::schema())), ("next", count())]);
    Route::new("A page of messages, oldest first; `next` is the index of the room's next message", answer)
        .path("room", ROOM)
        .query("before", "return the latest messages before this index", up_to(u64::MAX))
        .query("after", "return the first messages after this index; -1 starts at the beginning", whole())
        .query("limit", LIMIT, up_to(u32::MAX.into()))
        .query("reader", READER, schema::key())
}

/// The URL parameters for fetching a page of messages.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct MessagesQuery {
    before: Option<u64>,
    /// Returns only messages after this index. Use -1 to start from the first message.
    after: Option<i64>,
    #[serde(default)]
    limit: u32,
    reader: Option<String>,
}

/// `GET /api/v1/rooms/{room}/messages`
pub(crate) async fn messages(
    local_reader: LocalReader,
    Segment(room): Segment,
    QueryString(query): QueryString<MessagesQuery>,
) -> Result<Json<Value>, ApiError> {
    let reader = optional_key(query.reader.as_deref())?;
    let after = query.after.map(|after| u64::try_from(after).unwrap_or(u64::MAX));
    let (messages, next) =
        crate::http::messages::page(&local_reader, &room, query.before, after, query.limit, reader).await?;
    let messages = crate::http::messages::with_edits(&local_reader.handle, messages).await?;
    Ok(Json(json!({"messages": messages, "next": next})))
}
