//! Benchmarks etcd, a widely used store that tolerates only crashes.

use super::names::REFERENCE;
use super::{
    ExternalSystem, Kind, LESS_COLLECTION, ONE_THREAD, Programs, Setting, System, SystemInfo, addresses,
};
use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use std::path::{Path, PathBuf};

const SWITCHED_OFF: &[&str] = &["client signatures", "TLS", "checked answers", "liars"];

const DEFAULT: Setting =
    Setting::default_with(LoadProfile { kind: "etcd", clients: 256, connections: 8, arguments: &[] });

/// The election timeout equals Outvote's view timeout.
const TUNED: Setting = Setting {
    name: "tuned",
    description: "`GOGC=400`, `--snapshot-count=100000` and `--election-timeout=500`, with 1,024 clients",
    environment: &[LESS_COLLECTION],
    arguments: &[RARE_SNAPSHOTS, SHORT_ELECTIONS],
    load: LoadProfile { clients: 1024, ..DEFAULT.load },
    ..DEFAULT
};
const RARE_SNAPSHOTS: &str = "--snapshot-count=100000";
const SHORT_ELECTIONS: &str = "--election-timeout=500";

const SETTINGS: &[Setting] = &[
    Setting { description: "the default configuration, with 256 clients", ..DEFAULT },
    TUNED,
    Setting {
        name: "one-thread",
        description: "like `tuned`, with `GOMAXPROCS=1`",
        environment: &[LESS_COLLECTION, ONE_THREAD],
        ..TUNED
    },
    // The log is still synced before every response. Only the backend database is committed less
    // often, and etcd restores it from the log after a crash.
    Setting {
        name: "large-batches",
        description: "like `one-thread`, with `--backend-batch-interval=1s` and `--backend-batch-limit=100000`",
        environment: &[LESS_COLLECTION, ONE_THREAD],
        arguments: &[
            RARE_SNAPSHOTS,
            SHORT_ELECTIONS,
            "--backend-batch-interval=1s",
            "--backend-batch-limit=100000",
        ],
        ..TUNED
    },
];

fn row(name: &'static str, members: usize) -> System {
    System {
        about: SystemInfo {
            name,
            system: "etcd",
            variant: "",
            members,
            tolerates: "1 crashed",
            switched_off: SWITCHED_OFF,
            durable: "log synced by a majority before the answer, as it ships",
            client: "the clients share 8 gRPC connections to the leader",
        },
        kind: Kind::Foreign(ExternalSystem { get, prepare, settings: SETTINGS }),
    }
}

pub(super) fn rows() -> Vec<System> {
    vec![row(REFERENCE, 3), row("etcd-4", 4)]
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
        let client = url(&clients[number]);
        let peer = url(&peers[number]);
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
