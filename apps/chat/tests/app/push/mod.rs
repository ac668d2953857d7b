//! Tests the push sender. No test can reach a real push service: `sender` injects the network, and
//! `replicas` allows only its own loopback server.

mod fixture;
mod replicas;
mod schedule;
mod sender;
mod settings;
mod unconfirmed;

pub(crate) use fixture::seen_body;
