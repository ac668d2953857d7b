//! All fault scenarios (nemeses). Each entry names the rows of the fault catalogue that it covers.

mod clock;
mod frozen;
mod homes;
mod links;
mod network;
mod packets;
mod people;
mod power;
mod process;
mod storage;

use crate::round::Nemesis;

/// All of them.
#[must_use]
pub fn all() -> Vec<Nemesis> {
    let tables = [
        process::ALL,
        frozen::ALL,
        power::ALL,
        network::ALL,
        links::ALL,
        packets::ALL,
        storage::ALL,
        homes::ALL,
        clock::ALL,
        people::ALL,
    ];
    tables.concat()
}
