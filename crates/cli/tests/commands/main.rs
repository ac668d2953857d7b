//! End-to-end tests that run the real binary in a temporary directory. They share one test program,
//! so that one test can use the CPU while another waits. Timing-sensitive tests have their own
//! programs.

#![allow(clippy::disallowed_methods, reason = "tests change files as other programs do")]
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test stops at the first surprise")]

mod advise;
mod arguments;
mod backups;
mod bad_files;
mod blobs_and_push;
// The tests of the chat's commands lie beside their code. They start the same binary.
#[path = "../../../../apps/chat/terminal/tests/commands/mod.rs"]
mod chat;
mod clocks;
mod colours;
mod completions;
mod dead_settings;
mod demo;
mod disk_faults;
mod door;
mod door_ports;
mod federated;
mod first_process;
mod folders;
mod forgetting;
mod gather;
mod gather_service;
mod greetings;
mod guides;
mod help;
mod homes;
mod hosts;
mod hosts_option;
mod https;
mod identity_again;
mod identity_json;
mod input_limits;
mod join_tokens;
mod joining;
mod key_addresses;
mod kv;
mod level;
mod liars;
mod members;
mod moved_guests;
mod moving;
mod next_lie;
mod operators;
mod own_machines;
mod receipt_places;
mod receipt_search;
mod receipt_vectors;
mod receipts;
mod recoveries;
mod released;
mod released_blocks;
mod released_forgotten;
mod released_killed;
mod released_members;
mod released_network;
mod released_old_rules;
mod released_polls;
mod released_private;
mod released_tutorial;
mod released_unconfirmed;
mod remedies;
mod restored_addresses;
mod restored_queues;
mod restoring;
mod rolling_upgrade;
mod second_successors;
mod service;
mod shared_cluster;
mod snapshots;
mod strangers;
mod successors;
mod supervision;
mod text_input;
mod tools;
mod traitor;
mod usage;
mod wire_versions;

const PROGRAM: &str = env!("CARGO_BIN_EXE_outvote");
