//! Tests of the chat's rules, its HTTP API and the serving of its web app.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod access;
mod answer_vectors;
mod anything;
mod changed_members;
mod closed;
#[path = "common/cluster.rs"]
mod cluster;
mod common;
mod damage;
mod devices;
mod disks;
mod links;
mod marks;
mod openapi;
mod order;
mod page;
mod page_routes;
mod poll_vectors;
mod push;
mod rejection_text;
mod reports;
mod room_lists;
mod rules;
mod sealed_formats;
mod secrecy;
mod served;
mod signed_answers;
mod subscribers;
mod terminals;
mod traitors;
mod typed;
mod unconfirmed;
mod views;
