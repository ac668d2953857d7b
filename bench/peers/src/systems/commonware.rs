//! Benchmarks commonware's Simplex, a Rust BFT engine, with its own networking, journal and block
//! archive. Its example does not order client operations, so we provide the key-value store on top.

use super::names::COMMONWARE;
use super::{ExternalSystem, Kind, Programs, Setting, System, SystemInfo, addresses};
use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use std::path::{Path, PathBuf};

const DEFAULT: Setting =
    Setting::default_with(LoadProfile { kind: "leader", clients: 16_384, connections: 8, arguments: &[] });

const SETTINGS: &[Setting] = &[
    Setting { description: "the leader proposes once the previous block has its votes", ..DEFAULT },
    Setting {
        name: "pipelined",
        description: "the leader proposes a block while replicas still vote on the previous one",
        arguments: &["--ahead", "1"],
        ..DEFAULT
    },
];

pub(super) fn rows() -> Vec<System> {
    let about = SystemInfo {
        name: COMMONWARE,
        system: "commonware",
        variant: "Simplex: with a stable leader and our key-value store",
        members: 4,
        tolerates: "1 lying",
        switched_off: &["client signatures", "TLS to clients", "checked answers", "detection of repeats"],
        durable: "votes and blocks synced, as it ships; the state is in memory; its own encrypted links between validators",
        client: "16,384 clients share 8 TCP connections to the leader, which puts all waiting writes into one \
                 block. Only the leader responds",
    };
    let foreign = ExternalSystem { get, prepare, settings: SETTINGS };
    vec![System { about, kind: Kind::Foreign(foreign) }]
}

fn get(tools: &Tools) -> Result<(PathBuf, String), PeerError> {
    tools.commonware().map(|program| (program.path, program.version))
}

fn prepare(programs: &Programs, folder: &Path, members: usize) -> Result<Vec<Member>, PeerError> {
    let (clients, links) = addresses(members)?;
    let member = |(number, address): (usize, &String)| {
        let flags = [
            ("--id", number.to_string()),
            ("--clients", address.clone()),
            ("--links", links.join(",")),
            ("--folder", folder.join(format!("m{number}")).display().to_string()),
        ];
        programs.member_with(flags, address)
    };
    Ok(clients.iter().enumerate().map(member).collect())
}
