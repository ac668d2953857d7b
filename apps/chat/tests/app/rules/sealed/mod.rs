//! Tests end-to-end encrypted ("sealed") rooms: the replicas' rules and the clients' checks
//! (`apps/chat/docs/spec/encryption.md`).

pub(crate) mod client;
mod forgeries;

mod admissions;
mod attacks;
pub(super) mod blobs_and_push;
mod erased_texts;
mod history;
mod key_requests;
mod limits;
mod model;
mod polls_and_profiles;
mod replaced_rooms;
mod replicas;
mod vectors;
