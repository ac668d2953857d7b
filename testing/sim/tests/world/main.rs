//! Simulator tests: scripted scenarios, and campaigns that are short enough for CI.
#![allow(clippy::unwrap_used, clippy::expect_used, reason = "a test fails by panicking")]

mod accountability;
mod backups;
mod budgets;
mod checkpoint_requests;
mod checkpoints;
mod common;
mod costs;
mod damaged_logs;
mod delegation;
mod disks;
mod engine_rules;
mod federated;
mod forgetting;
mod invariant_checkers;
mod leader_changes;
mod liars_and_clients;
mod load;
mod locks;
mod long_absences;
mod lost_disks;
mod model;
mod model_endorsement;
mod model_epochs;
mod mutation;
mod mutations;
mod past_seeds;
mod quiet;
mod regions;
mod restarts;
mod sessions;
mod swarm;
mod timers;
mod twins;
mod uncertified_claims;
mod uncooperative_replicas;
mod upgrades;
mod votes_and_views;

/// These tests allocate heavily, which takes longer with the system allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
