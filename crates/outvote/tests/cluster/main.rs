//! Integration tests with real replicas in one process, including keys, TLS, disks, liars and
//! verifying clients.

#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "tests")]

mod blob_app;
mod messenger;
mod support;

mod adoption;
mod batching;
mod blob_service;
mod callers;
mod changes;
mod compaction;
mod counting;
mod damage;
mod disks;
mod embedded;
mod federated;
mod feed;
mod forgetting;
mod full_disks;
mod handles;
mod homes;
mod http;
mod large_requests;
mod liars;
mod members;
mod nesting;
mod only_copies;
mod open_files;
mod outbox;
mod outbox_file;
mod outcomes;
mod parameters;
mod poison;
mod privacy;
mod queries;
mod query_threads;
mod receipts;
mod restarts;
mod retention;
mod rules;
mod setup;
mod situations;
mod snapshot_blobs;
mod snapshots;
mod states;
mod strangers;
mod stream;
mod tenure;
mod timers;
mod transfers;
mod typed;
#[cfg(feature = "unstable")]
mod unstable;
mod watches;
mod wire;
