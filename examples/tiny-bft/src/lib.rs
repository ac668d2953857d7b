//! A complete Byzantine fault tolerant chat, which is small enough to read in one evening.
//!
//! `README.md` is the guide. The protocol is in [`cluster`], [`crypto`], [`message`], [`verify`],
//! [`replica`], [`history`] and [`client`], which are best read in that order. The other modules
//! run it and attack it.

pub mod client;
pub mod cluster;
pub mod crypto;
pub mod history;
pub mod liar;
pub mod member;
pub mod message;
pub mod replica;
pub mod simulator;
pub mod verify;
