//! Benchmarks a minimal key-value store on openraft, a Rust Raft library, with only an on-disk log
//! and sockets added.

use super::names::OPENRAFT;
use super::{ExternalSystem, Kind, Programs, Setting, System, SystemInfo, addresses};
use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use std::path::{Path, PathBuf};

const LOAD: LoadProfile = LoadProfile { kind: "leader", clients: 1024, connections: 8, arguments: &[] };
const SETTINGS: &[Setting] = &[Setting::default_with(LOAD)];

pub(super) fn rows() -> Vec<System> {
    let about = SystemInfo {
        name: OPENRAFT,
        system: "openraft",
        variant: "with our key-value store",
        members: 3,
        tolerates: "1 crashed",
        switched_off: &["client signatures", "TLS", "checked answers", "liars"],
        durable: "log synced by a majority before the answer; the state is in memory",
        client: "1,024 clients share 8 TCP connections to the leader, which combines all waiting writes into \
                 one log entry",
    };
    let foreign = ExternalSystem { get, prepare, settings: SETTINGS };
    vec![System { about, kind: Kind::Foreign(foreign) }]
}

fn get(tools: &Tools) -> Result<(PathBuf, String), PeerError> {
    Ok((tools.own()?.join("outvote-peer-openraft"), tools.version_of("openraft")))
}

fn prepare(programs: &Programs, folder: &Path, members: usize) -> Result<Vec<Member>, PeerError> {
    let (addresses, _) = addresses(members)?;
    let member = |(number, address): (usize, &String)| {
        let flags = [
            ("--id", number.to_string()),
            ("--members", addresses.join(",")),
            ("--folder", folder.join(format!("m{number}")).display().to_string()),
        ];
        programs.member_with(flags, address)
    };
    Ok(addresses.iter().enumerate().map(member).collect())
}
