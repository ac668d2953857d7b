//! The read routes that return this replica's own view, without a signature. They serve programs
//! that trust the replica.

mod people;
mod rooms;

use super::authorization::ReadAuthorizer;
use outvote::AppRoutes;

/// The OpenAPI description of the key parameter with which rules version 1 shows a private room.
pub(super) const READER: &str =
    "a public key in hexadecimal, which is not authenticated; use /api/v1/ask for private rooms";

pub(super) fn routes(authorizer: ReadAuthorizer) -> AppRoutes {
    AppRoutes::new()
        .get("/api/v1/rooms", rooms::about_list(), rooms::list)
        .get("/api/v1/rooms/{room}", rooms::about_one(), rooms::get_one)
        .get("/api/v1/rooms/{room}/members", rooms::about_members(), rooms::members)
        .get("/api/v1/rooms/{room}/messages", rooms::about_messages(), rooms::messages)
        .get("/api/v1/identities/{key}", people::about_identity(), people::identity)
        .get("/api/v1/names/{name}", people::about_name(), people::by_name)
        .get("/api/v1/sessions/{key}", people::about_session(), people::session)
        .with_state(authorizer)
}
