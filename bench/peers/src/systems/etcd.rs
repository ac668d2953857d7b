//! Benchmarks etcd, a widely used store that tolerates only crashes.

use super::{ExternalSystem, Kind, Programs, System, SystemInfo, addresses};
use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use std::path::{Path, PathBuf};

const SWITCHED_OFF: &[&str] = &["client signatures", "TLS", "checked answers", "liars"];

fn row(name: &'static str, members: usize) -> System {
    let foreign = ExternalSystem {
        get,
        prepare,
        // This gave the highest throughput among 256, 512 and 1,024 clients.
        saturating: LoadProfile { kind: "etcd", clients: 256, connections: 8 },
    };
    System {
        about: SystemInfo {
            name,
            system: "etcd",
            variant: "",
            members,
            tolerates: "1 crashed",
            switched_off: SWITCHED_OFF,
            durable: "log synced by a majority before the answer, as it ships",
            client: "gRPC to the leader, 256 clients on 8 connections",
        },
        kind: Kind::Foreign(foreign),
    }
}

pub(super) fn rows() -> Vec<System> {
    vec![row("etcd-3", 3), row("etcd-4", 4)]
}

fn get(tools: &Tools) -> Result<(PathBuf, String), PeerError> {
    tools.etcd().map(|program| (program.path, program.version))
}

fn prepare(programs: &Programs, folder: &Path, members: usize) -> Result<Vec<Member>, PeerError> {
    let (clients, peers) = addresses(members)?;
    let url = |address: &String| format!("http://{address}");
    let all: Vec<String> =
        peers.iter().enumerate().map(|(number, peer)| format!("m{number}={}", url(peer))).collect();
    let member = |number: usize| {
        let (client, peer) = (url(&clients[number]), url(&peers[number]));
        let data = folder.join(format!("m{number}"));
        let arguments = [
            ("--name", format!("m{number}")),
            ("--data-dir", data.display().to_string()),
            ("--listen-client-urls", client.clone()),
            ("--advertise-client-urls", client),
            ("--listen-peer-urls", peer.clone()),
            ("--initial-advertise-peer-urls", peer),
            ("--initial-cluster", all.join(",")),
            ("--initial-cluster-state", "new".to_owned()),
            // Use etcd's largest recommended quota, 8 GiB, so that a run never reaches it.
            ("--quota-backend-bytes", (8u64 << 30).to_string()),
            ("--logger", "zap".to_owned()),
            ("--log-level", "error".to_owned()),
        ];
        programs.member_with(arguments, &clients[number])
    };
    Ok((0..members).map(member).collect())
}
