//! Benchmarks CometBFT, a widely used BFT blockchain engine, with its built-in key-value
//! application.

use super::names::{COMETBFT, COMETBFT_TUNED};
use super::{
    ExternalSystem, Kind, LESS_COLLECTION, ONE_THREAD, Programs, Setting, System, SystemInfo, Variables,
    addresses,
};
use crate::cluster::Member;
use crate::error::PeerError;
use crate::install::Tools;
use crate::load::LoadProfile;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Timeouts and buffers tuned for loopback. None of these options weakens a guarantee.
const FAST_NETWORK: Variables = &[
    ("CMT_CONSENSUS_TIMEOUT_COMMIT", "0s"),
    ("CMT_CONSENSUS_SKIP_TIMEOUT_COMMIT", "true"),
    ("CMT_CONSENSUS_TIMEOUT_PROPOSE", "500ms"),
    ("CMT_CONSENSUS_TIMEOUT_PROPOSE_DELTA", "100ms"),
    ("CMT_CONSENSUS_TIMEOUT_PREVOTE", "100ms"),
    ("CMT_CONSENSUS_TIMEOUT_PREVOTE_DELTA", "100ms"),
    ("CMT_CONSENSUS_TIMEOUT_PRECOMMIT", "100ms"),
    ("CMT_CONSENSUS_TIMEOUT_PRECOMMIT_DELTA", "100ms"),
    ("CMT_CONSENSUS_PEER_GOSSIP_SLEEP_DURATION", "10ms"),
    ("CMT_P2P_FLUSH_THROTTLE_TIMEOUT", "10ms"),
    ("CMT_P2P_SEND_RATE", "104857600"),
    ("CMT_P2P_RECV_RATE", "104857600"),
    ("CMT_MEMPOOL_SIZE", "50000"),
    ("CMT_MEMPOOL_CACHE_SIZE", "100000"),
    ("CMT_MEMPOOL_RECHECK", "false"),
    ("CMT_TX_INDEX_INDEXER", "null"),
    ("CMT_STORAGE_DISCARD_ABCI_RESPONSES", "true"),
    ("CMT_P2P_MAX_PACKET_MSG_PAYLOAD_SIZE", "65536"),
    ("CMT_RPC_MAX_REQUEST_BATCH_SIZE", "100"),
];
/// Validators do not relay transactions, so each one proposes those that it received itself. This
/// keeps durability, but a client must resend a transaction that a faulty validator drops.
const NO_RELAY: Variables = &[("CMT_MEMPOOL_BROADCAST", "false")];
/// Shorter pauses, which cost CPU time under load.
const SHORT_PAUSES: Variables =
    &[("CMT_CONSENSUS_PEER_GOSSIP_SLEEP_DURATION", "1ms"), ("CMT_P2P_FLUSH_THROTTLE_TIMEOUT", "1ms")];

const DEFAULT: Setting =
    Setting::default_with(LoadProfile { kind: "cometbft", clients: 4096, connections: 16, arguments: &[] });

const RELAYING: Setting = Setting {
    name: "relaying",
    description: "replicas forward pending writes to each other, and do not store the application's \
                  responses. They use `GOGC=400`, 64 KiB packets and `persistent_kvstore_connsync`",
    environment: &[FAST_NETWORK, LESS_COLLECTION],
    arguments: &["--proxy_app", "persistent_kvstore_connsync"],
    load: LoadProfile { clients: 8192, arguments: &["--batch", "100"], ..DEFAULT.load },
    ..DEFAULT
};

const TUNED: &[Setting] = &[
    RELAYING,
    Setting {
        name: "direct",
        description: "like `relaying`, but replicas do not forward writes (`mempool.broadcast`)",
        environment: &[FAST_NETWORK, LESS_COLLECTION, NO_RELAY],
        ..RELAYING
    },
    Setting {
        name: "one-thread",
        description: "like `direct`, with `GOMAXPROCS=1`",
        environment: &[FAST_NETWORK, LESS_COLLECTION, NO_RELAY, ONE_THREAD],
        ..RELAYING
    },
    Setting {
        name: "short-pauses",
        description: "like `relaying`, with `GOMAXPROCS=1`, but replicas wait only 1 ms before they send \
                      pending messages. We tried this only with a single client",
        environment: &[FAST_NETWORK, LESS_COLLECTION, SHORT_PAUSES, ONE_THREAD],
        is_for_one_client: true,
        ..RELAYING
    },
];

fn about(name: &'static str, variant: &'static str, client: &'static str) -> SystemInfo {
    SystemInfo {
        name,
        system: "CometBFT",
        variant,
        members: 4,
        tolerates: "1 lying",
        switched_off: &["client signatures", "TLS to clients", "checked answers"],
        durable: "consensus log synced, as it ships; its own encrypted links between validators, plain RPC for clients",
        client,
    }
}

pub(super) fn rows() -> Vec<System> {
    let foreign = |settings: &'static [Setting]| Kind::Foreign(ExternalSystem { get, prepare, settings });
    let default = about(
        COMETBFT,
        "default timeouts",
        "clients send JSON-RPC requests of ten writes to each replica in turn. Only 4,096 writes are in \
         flight, because CometBFT's queue of pending writes holds at most 5,000",
    );
    let tuned = about(
        COMETBFT_TUNED,
        "tuned: no wait after a commit, short timeouts, large mempool without rechecks, no index",
        "each request has up to 100 writes, and 8,192 writes are in flight",
    );
    vec![System { about: default, kind: foreign(&[DEFAULT]) }, System { about: tuned, kind: foreign(TUNED) }]
}

fn get(tools: &Tools) -> Result<(PathBuf, String), PeerError> {
    tools.cometbft().map(|program| (program.path, program.version))
}

/// Generates the configuration with `cometbft testnet`. Each validator gets its own loopback
/// address.
fn prepare(programs: &Programs, folder: &Path, members: usize) -> Result<Vec<Member>, PeerError> {
    let (clients, links) = addresses(members)?;
    let Some((_, links)) = links.first().and_then(|link| link.split_once(':')) else { return Ok(Vec::new()) };
    let result = Command::new(&programs.member)
        .args(["testnet", "--v", &members.to_string(), "--starting-ip-address", "127.0.0.1"])
        .args(["--p2p-port", links, "--o"])
        .arg(folder.join("net"))
        .stdin(Stdio::null())
        .output();
    match result {
        Ok(output) if output.status.success() => {}
        Ok(output) => {
            let why = String::from_utf8_lossy(&output.stderr).into_owned();
            return Err(PeerError::Program { program: "cometbft testnet".into(), why });
        }
        Err(error) => {
            return Err(PeerError::Program { program: "cometbft testnet".into(), why: error.to_string() });
        }
    }
    let member = |number: usize| {
        let own = [
            ("CMT_P2P_LADDR", format!("tcp://127.0.0.{}:{links}", number + 1)),
            ("CMT_RPC_LADDR", format!("tcp://{}", clients[number])),
        ];
        Member {
            program: programs.member.clone(),
            arguments: ["node", "--log_level", "error", "--proxy_app", "persistent_kvstore", "--home"]
                .map(str::to_owned)
                .into_iter()
                .chain([folder.join(format!("net/node{number}")).display().to_string()])
                .collect(),
            environment: own.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            address: clients[number].clone(),
        }
    };
    Ok((0..members).map(member).collect())
}
