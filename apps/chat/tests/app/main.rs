//! Tests of the chat's rules, its HTTP API and the serving of its web app.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

#[cfg(feature = "routes")]
mod access;
#[cfg(feature = "routes")]
mod answer_vectors;
mod anything;
#[cfg(feature = "routes")]
mod changed_members;
mod closed;
#[cfg(feature = "routes")]
#[path = "common/cluster.rs"]
mod cluster;
mod common;
mod damage;
mod devices;
#[cfg(feature = "routes")]
mod disks;
#[cfg(feature = "routes")]
mod links;
#[cfg(feature = "routes")]
mod marks;
#[cfg(feature = "routes")]
mod openapi;
mod order;
#[cfg(feature = "routes")]
mod page;
#[cfg(feature = "routes")]
mod page_routes;
mod poll_vectors;
#[cfg(feature = "routes")]
mod push;
mod rejection_text;
mod reports;
mod room_lists;
mod rules;
mod sealed_formats;
mod secrecy;
#[cfg(feature = "routes")]
mod served;
#[cfg(feature = "routes")]
mod signed_answers;
#[cfg(feature = "routes")]
mod subscribers;
mod terminals;
#[cfg(feature = "routes")]
mod traitors;
mod typed;
#[cfg(feature = "routes")]
mod unconfirmed;
mod views;
