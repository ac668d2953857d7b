//! Sealed rooms: the replicas' rules, and what clients check (`docs/encryption.md`).

mod client;
mod forgeries;

mod attacks;
mod limits;
mod model;
mod replicas;
mod vectors;
