//! Simulator tests: scripted scenarios, and campaigns that are short enough for CI.

mod accountability;
mod at_odds;
mod checkpoints;
mod claims;
mod costs;
mod damaged_logs;
mod disks;
mod far_apart;
mod federated;
mod homecomings;
mod judges;
mod liars_and_clients;
mod load;
mod locks;
mod lost_disks;
mod model;
mod model_epochs;
mod mutation;
mod mutations;
mod past_seeds;
mod restarts;
mod sessions;
mod stage;
mod swarm;
mod twins;
mod votes_and_views;
