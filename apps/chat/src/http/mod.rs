//! The chat's HTTP API and the web app's files, as served by each replica.
//!
//! The replica acts as an untrusted gateway. Operations arrive already signed and are forwarded
//! through an ordinary client, and the web app verifies the receipt that comes back. Reads can be
//! verified too, because `answers`, `statements` and `live` relay data that replicas have signed.
//!
//! The other read routes return only this replica's unverified view. They serve programs that trust
//! the replica, and `authorization` controls access to them.

mod authorization;
mod error;
mod nonce_access;

mod ask;
mod invitations;
mod local_view;
mod messages;

mod demo_reset;
mod marks;
mod receipt_pages;
mod receipts;
mod requests;
mod seen;
mod store_messages;
mod traitor;
mod unconfirmed;

mod changes;
mod events;
mod feed;
mod heard;

mod attested;
mod live;
mod stream_timers;

mod capacity;
mod enrol;
mod members;
mod owner;
mod page;
mod upgrade;

pub use enrol::register_users;
pub use owner::owner_link;

use crate::forwarded::Forwarded;
use crate::marks::Marks;
use crate::push::{Notifier, PushConfig};
use crate::unconfirmed::Unconfirmed;
use axum::extract::DefaultBodyLimit;
use outvote::unstable::settings::section;
use outvote::{AppRoutes, NodeHandle};
use outvote_operator::unstable::web::{Gateway, Statements, read_routes};
use std::time::Duration;

/// Builds the chat's HTTP routes for this node, to be passed to `outvote::Node::routes`. Must
/// be called inside a tokio runtime. It also starts the replica's push sender.
///
/// Call [`register`](crate::register) before the node is opened.
#[must_use]
pub fn routes(handle: &NodeHandle) -> AppRoutes {
    routes_with_push(handle, section(handle))
}

/// Like [`routes`], but uses these settings instead of the section `[push]` of the configuration.
#[must_use]
pub fn routes_with_push(handle: &NodeHandle, push: PushConfig) -> AppRoutes {
    routes_with(handle, push, None)
}

/// Like [`routes`], but queries, receipts and behaviour changes wait this long for other replicas.
/// With a long timeout, a test gets the same responses however slow its machine is.
#[doc(hidden)]
#[must_use]
pub fn routes_with_timeout(handle: &NodeHandle, timeout: Duration) -> AppRoutes {
    routes_with(handle, section(handle), Some(timeout))
}

fn routes_with(handle: &NodeHandle, push: PushConfig, timeout: Option<Duration>) -> AppRoutes {
    let gateway = Gateway::new(handle, timeout);
    let feed = feed::Feed::start(handle);
    let statements = Statements::new(handle, &gateway);
    let forwarded = Forwarded::start(handle);
    let waiting = Unconfirmed::start(handle, timeout, forwarded.requests);
    let read_marks = Marks::start(handle, forwarded.marks);
    let live = live::Live::start(&feed, &gateway, &statements, waiting.hints(), read_marks.new_marks());
    store_messages::start(&gateway, &waiting, &read_marks);
    let authorizer = authorization::ReadAuthorizer::new(handle);
    upgrade::start(handle);
    capacity::start(handle);
    let signed = AppRoutes::new()
        .get("/api/v1/live", live::about(), live::live)
        .with_state(live)
        .merge(read_routes(&gateway, &statements, ask::QUERY_DOC))
        .merge(attested::routes(&gateway, &authorizer))
        .merge(unconfirmed::routes(&waiting))
        .merge(marks::routes(&read_marks));
    let asking = AppRoutes::new()
        .get("/api/v1/ask", ask::about(), ask::ask)
        .post("/api/v1/ask", ask::about_long(), ask::ask_long)
        .get("/api/v1/rules", ask::about_rules(), ask::rules)
        .get("/api/v1/invitations/{key}", invitations::about(), invitations::status)
        .get("/api/v1/heard", heard::about(), heard::heard)
        .post("/api/v1/start-over", demo_reset::about(), demo_reset::reset)
        .post("/api/v1/keep-chat", demo_reset::about_keep(), demo_reset::keep)
        .with_state(handle.clone());
    let reading = local_view::routes(authorizer);
    let acting = AppRoutes::new()
        .post("/api/v1/submit", requests::about_submit(), requests::submit)
        .post("/api/v1/traitor", traitor::about(handle), traitor::traitor)
        .with_state(gateway.clone())
        .post("/api/v1/seen", seen::about(), seen::seen)
        .with_state(Notifier::start(handle, push, waiting.hints()));
    // The demo's replicas have no owners, so it lacks the membership route.
    let acting = if handle.committee().committee.demo {
        acting
    } else {
        acting.merge(
            AppRoutes::new()
                .post("/api/v1/members", members::about(), members::request_change)
                .with_state(handle.clone()),
        )
    };
    let proofs = AppRoutes::new()
        .get("/api/v1/receipts", receipts::about(), receipts::receipt)
        .get("/api/v1/receipt-pages", receipt_pages::about(), receipt_pages::page)
        .with_state(gateway);
    let events = AppRoutes::new().get("/api/v1/events", events::about(), events::events).with_state(feed);
    let page = AppRoutes::new().get("/", page::about(), page::page);
    asking.merge(reading).merge(signed).merge(acting).merge(proofs).merge(events).merge(page).map(|router| {
        router
            // Serve the web app's static files for all other paths.
            .fallback(page::page)
            .method_not_allowed_fallback(error::wrong_method)
            // The node already limits bodies, based on the maximum size of a request.
            .layer(DefaultBodyLimit::disable())
    })
}
