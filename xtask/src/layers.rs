//! The permitted dependencies between crates, and between the directories of the largest crates.
//! These tables are complete, while ARCHITECTURE.md shows only the layers. A new
//! dependency needs its reason in `docs/adr/build.md`.

/// The permitted dependencies of one of our crates.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The package name.
    pub name: &'static str,
    /// The workspace crates that it may depend on directly.
    pub allowed_internal: &'static [&'static str],
    /// The third-party crates that it may depend on directly. `None` allows any.
    pub allowed_external: Option<&'static [&'static str]>,
    /// The crates, ours or third-party, that it must not depend on even transitively.
    pub must_not_reach: &'static [&'static str],
    /// The direct dependencies that must be optional. `must_not_reach` ignores paths through them.
    pub behind_feature: &'static [&'static str],
}

const fn row(name: &'static str, allowed_internal: &'static [&'static str]) -> Row {
    Row { name, allowed_internal, allowed_external: None, must_not_reach: &[], behind_feature: &[] }
}

impl Row {
    const fn only_external(self, allowed: &'static [&'static str]) -> Self {
        Self { allowed_external: Some(allowed), ..self }
    }

    const fn behind_feature(self, behind_feature: &'static [&'static str]) -> Self {
        Self { behind_feature, ..self }
    }

    const fn never(self, must_not_reach: &'static [&'static str]) -> Self {
        Self { must_not_reach, ..self }
    }
}

const TYPES: &str = "outvote-types";
const UTIL: &str = "outvote-util";
const TEXT: &str = "outvote-text";
const PROTOCOL: &str = "outvote-protocol";
const CRYPTO: &str = "outvote-crypto";
const REPLICA: &str = "outvote-replica";
const APPLICATION: &str = "outvote-application";
const LEDGER: &str = "outvote-ledger";
const SESSION: &str = "outvote-session";
const MEMBERSHIP: &str = "outvote-membership";
const ADMISSION: &str = "outvote-admission";
const ADVERSARY: &str = "outvote-adversary";
const DIRECTORY: &str = "outvote-directory";
const STORAGE: &str = "outvote-storage";
const BLOBS: &str = "outvote-blobs";
const WAL: &str = "outvote-wal";
const TRANSPORT: &str = "outvote-transport";
const HTTPS: &str = "outvote-https";
const GATEWAY: &str = "outvote-gateway";
const OVERLAY: &str = "outvote-overlay";
const CLIENT: &str = "outvote-client";
const CLIENT_DIR: &str = "outvote-client-dir";
const MACROS: &str = "outvote-macros";
const SDK: &str = "outvote-sdk";
const NODE: &str = "outvote-node";
const SIM: &str = "outvote-sim";
const BENCH: &str = "outvote-bench";
const OUTVOTE: &str = "outvote";
const CHAT: &str = "outvote-chat";
const CHAT_CORE: &str = "outvote-chat-core";
const CHAT_CLIENT: &str = "outvote-chat-client";
const TERMINAL: &str = "outvote-chat-terminal";
const OPERATOR: &str = "outvote-operator";
const KV: &str = "outvote-kv";
pub(crate) const TESTKIT: &str = "outvote-testkit";
const TORTURE: &str = "outvote-torture";
const PEERS: &str = "outvote-peers";
const SCHEDULES: &str = "outvote-schedules";

/// The crates that an application may depend on: the three public ones and the two leaves.
pub(crate) const PUBLIC_CRATES: &[&str] = &[OUTVOTE, SDK, OPERATOR, TEXT, UTIL];
/// The chat's own crates. `chat_boundary` restricts them to these and the public crates, whatever
/// their rows say.
pub(crate) const CHAT_CRATES: &[&str] = &[CHAT, CHAT_CORE, CHAT_CLIENT, TERMINAL];

/// The crates that the `outvote` program may depend on, with or without the tools.
const PROGRAM: &[&str] = &[
    OUTVOTE, TYPES, CRYPTO, SESSION, LEDGER, NODE, CLIENT, SIM, OPERATOR, CHAT, TERMINAL, KV, BENCH, TESTKIT,
    UTIL,
];

/// One row for each crate of the workspace.
pub(crate) const TABLE: &[Row] = &[
    // Hashing and encoding only: no clock, disk, network or randomness.
    row(TYPES, &[]).only_external(&["borsh", "once_cell", "serde", "sha2", "thiserror"]).never(&[
        "tokio",
        "rand",
        "getrandom",
        "curve25519-dalek",
        "aws-lc-rs",
        "serde_json",
    ]),
    // General-purpose utilities, which know nothing about Outvote. They include file I/O, so the
    // deterministic crates must not use them directly.
    row(UTIL, &[]).only_external(&["encoding_rs", "fs4", "libc", "rustix", "thiserror", "winapi-util"]),
    row(TEXT, &[]).only_external(&["emojis", "percent-encoding", "unicode-normalization", "zeroize"]),
    row(HTTPS, &[UTIL, NODE, TRANSPORT]),
    row(OVERLAY, &[UTIL, TRANSPORT, CRYPTO, TYPES]),
    // Records on disk are written in the same canonical encoding as messages.
    row(PROTOCOL, &[TYPES]).only_external(&["borsh"]).never(&[
        "tokio",
        "rand",
        "getrandom",
        "curve25519-dalek",
        "aws-lc-rs",
    ]),
    row(CRYPTO, &[UTIL, TYPES]).never(&[PROTOCOL, "tokio"]),
    row(REPLICA, &[PROTOCOL, CRYPTO, TYPES])
        .never(&[STORAGE, TRANSPORT, LEDGER, NODE, "tokio", "redb", "rustls"]),
    row(APPLICATION, &[TYPES]).only_external(&["serde"]),
    row(LEDGER, &[TYPES, APPLICATION, ADMISSION]).never(&[PROTOCOL, CRYPTO, "tokio"]),
    row(SESSION, &[TYPES, CRYPTO]).never(&[PROTOCOL, "tokio"]),
    row(MEMBERSHIP, &[TYPES, CRYPTO, LEDGER, SESSION])
        .only_external(&["serde", "serde_json", "thiserror"])
        .never(&[PROTOCOL, STORAGE, TRANSPORT, "tokio"]),
    // It takes only a cache from the utilities, which it never iterates.
    row(ADMISSION, &[TYPES, APPLICATION, UTIL]).only_external(&["borsh"]).never(&[PROTOCOL, CRYPTO, "tokio"]),
    row(ADVERSARY, &[REPLICA, CRYPTO, TYPES]).never(&[STORAGE, TRANSPORT, NODE, "tokio"]),
    // Clients need the names of the files too, so it must stay small.
    row(DIRECTORY, &[]).only_external(&[]),
    row(STORAGE, &[UTIL, DIRECTORY]).never(&[TYPES, PROTOCOL, "tokio"]),
    // Clients build its manifest, so it must stay small.
    row(BLOBS, &[TYPES, UTIL]).only_external(&["thiserror"]).never(&["tokio"]),
    // Stores a replica's records in the log, so that `replica` and `storage` stay independent.
    row(WAL, &[REPLICA, STORAGE, TYPES]).never(&[LEDGER, NODE, "tokio"]),
    row(TRANSPORT, &[CRYPTO, TYPES, UTIL]).never(&[PROTOCOL]),
    row(CLIENT, &[UTIL, SESSION, TRANSPORT, CRYPTO, TYPES, BLOBS]).never(&[PROTOCOL, NODE]),
    // It runs inside the compiler of every user, so it must build quickly.
    row(MACROS, &[]).only_external(&["sha2"]),
    // A client-only program must not build the server, HTTP or the database.
    row(SDK, &[UTIL, TYPES, CRYPTO, APPLICATION, LEDGER, CLIENT, CLIENT_DIR, BLOBS, MACROS])
        .behind_feature(&[CLIENT_DIR])
        .never(&[PROTOCOL, NODE, STORAGE, "axum", "hyper", "redb"]),
    row(
        NODE,
        &[
            UTIL, REPLICA, LEDGER, SESSION, STORAGE, WAL, TRANSPORT, CRYPTO, TYPES, ADVERSARY, BLOBS,
            MEMBERSHIP, ADMISSION, CLIENT, DIRECTORY,
        ],
    )
    .never(&[SIM]),
    row(
        SIM,
        &[ADMISSION, REPLICA, PROTOCOL, LEDGER, SESSION, MEMBERSHIP, ADVERSARY, CRYPTO, STORAGE, WAL, TYPES],
    )
    .never(&["tokio", NODE, TRANSPORT]),
    // It serves any application, and reaches the other replicas only as a client.
    row(GATEWAY, &[UTIL, TYPES, CRYPTO, SESSION, CLIENT, NODE]).never(&[SIM, CHAT_CORE]),
    // Clients share the chat's formats with replicas, so they must not bring in the server.
    row(CHAT_CORE, &[TEXT, SDK]).never(&[NODE]),
    row(CHAT, &[CHAT_CORE, UTIL, SDK, OUTVOTE, OPERATOR]).never(&[SIM]),
    // Applications add HTTP routes to the node, so they depend on the protocol indirectly. They
    // must not use it directly.
    row(KV, &[SDK, LEDGER, SESSION, CLIENT, NODE, CRYPTO, TYPES]).never(&[SIM]),
    // It measures replicas as processes of their own, from outside: through the client, and as
    // attackers through bare links. Only the library benchmark runs replicas in its own process.
    row(BENCH, &[OUTVOTE, CLIENT, TRANSPORT, TESTKIT, CRYPTO, TYPES, KV]).never(&[SIM]),
    // The tests of every layer use it. It depends on the client only with its feature `cluster`,
    // and on keys and connections only with `impostor`.
    row(TESTKIT, &[UTIL, CLIENT, TYPES, CRYPTO, TRANSPORT])
        .only_external(&["pty-process", "rustix", "serde_json", "tempfile", "thiserror", "tokio", "vt100"])
        .never(&[NODE, SIM]),
    // Its tests include source files of the node and the transport by path. The crate itself only
    // controls thread scheduling.
    row(SCHEDULES, &[]).only_external(&["shuttle", "tokio"]),
    // It starts replica processes as the benchmarks do, and observes them only as a client.
    row(TORTURE, &[BENCH, TESTKIT, CLIENT, CRYPTO, TYPES, KV, CHAT]).never(&[SIM]),
    // It runs Outvote and the other systems as processes, and reuses the benchmarks' charts.
    row(PEERS, &[BENCH, TESTKIT]).never(&[SIM]),
    row(OUTVOTE, &[UTIL, SDK, TYPES, CRYPTO, LEDGER, SESSION, CLIENT, NODE, BLOBS, DIRECTORY, TRANSPORT])
        .never(&[SIM, HTTPS]),
    // Client libraries build on it, so it must not pull in the server or a command-line parser.
    row(CLIENT_DIR, &[UTIL, DIRECTORY, TEXT, TYPES, CRYPTO, SESSION, CLIENT])
        .never(&[NODE, CHAT_CORE, "clap"]),
    // Users build it into their own programs, so it must not depend on our applications.
    row(
        OPERATOR,
        &[
            OUTVOTE, TYPES, CRYPTO, SESSION, NODE, GATEWAY, HTTPS, CLIENT, CLIENT_DIR, TEXT, TRANSPORT,
            OVERLAY, UTIL, DIRECTORY,
        ],
    )
    .never(&[SIM, BENCH, CHAT_CORE, KV]),
    // The project of the tutorial uses only the crates that a user would.
    row("my-chat", &[OUTVOTE, OPERATOR]).never(&[SIM, CHAT_CORE, KV]),
    // It shows that the crate `outvote` is enough for an application with its own network.
    row("existing-app", &[OUTVOTE]).never(&[SIM, OPERATOR, OVERLAY]),
    // It tests the feed as a user's program would use it.
    row("outvote-copier", &[OUTVOTE]).never(&[SIM]),
    // Bots and other programs use it, so it must not depend on the server or the command line.
    row(CHAT_CLIENT, &[UTIL, SDK, CHAT_CORE]).never(&[NODE, OUTVOTE, "clap"]),
    row(TERMINAL, &[UTIL, OUTVOTE, TEXT, SDK, OPERATOR, CHAT, CHAT_CLIENT]).never(&[SIM, BENCH]),
    row("outvote-cli", PROGRAM),
    // The `outvote` program with the testing and benchmark commands included.
    row("outvote-laboratory", PROGRAM),
    // It fuzzes every parser of untrusted input. Only the fuzzer binaries depend on it.
    row(
        "outvote-fuzzing",
        &[
            TYPES, CRYPTO, PROTOCOL, REPLICA, LEDGER, SESSION, ADVERSARY, STORAGE, TRANSPORT, NODE, SIM,
            CHAT, TERMINAL, KV, HTTPS, SDK, OVERLAY, BLOBS,
        ],
    ),
    row("workspace-hack", &[]),
    // xtask reads the repository as text, and depends on none of its crates.
    row("xtask", &[]).only_external(&["serde_json", "spdx", "toml"]).never(&["tokio"]),
];

/// A crate whose directories are layered.
#[derive(Clone, Copy, Debug)]
pub struct LayeredCrate {
    /// The path of the crate's `src` directory.
    pub sources: &'static str,
    /// The directories, lowest layer first.
    pub directories: &'static [Directory],
}

/// One layer of a crate. Files directly in `src` belong to no layer, and every layer may use them.
#[derive(Clone, Copy, Debug)]
pub struct Directory {
    /// The directory's name.
    pub name: &'static str,
    /// The directories that this one may use, but only through the exports of their `mod.rs`.
    pub allowed_internal: &'static [&'static str],
}

/// The crates whose directories are checked.
pub(crate) const LAYERED_CRATES: &[LayeredCrate] = &[
    LayeredCrate {
        sources: "crates/engine/protocol/src/",
        directories: &[
            // Safety-critical code must not depend on code that affects only liveness.
            Directory { name: "agreement", allowed_internal: &[] },
            Directory { name: "durable", allowed_internal: &["agreement"] },
            Directory { name: "requests", allowed_internal: &["agreement"] },
            Directory { name: "leadership", allowed_internal: &["agreement"] },
            Directory { name: "catch_up", allowed_internal: &["agreement", "requests"] },
        ],
    },
    LayeredCrate {
        sources: "crates/engine/ledger/src/",
        directories: &[
            Directory { name: "state", allowed_internal: &[] },
            Directory { name: "archive", allowed_internal: &["state"] },
            Directory { name: "memory", allowed_internal: &["state", "archive"] },
            // Applications' own tests run in memory.
            Directory { name: "execution", allowed_internal: &["state", "memory"] },
            Directory { name: "transfer", allowed_internal: &["state", "execution"] },
            Directory { name: "snapshot_file", allowed_internal: &["state", "execution", "transfer"] },
            Directory { name: "steps", allowed_internal: &["state", "archive", "execution", "transfer"] },
        ],
    },
    LayeredCrate {
        sources: "apps/chat/core/src/",
        directories: &[
            Directory { name: "formats", allowed_internal: &[] },
            // Clients check what replicas tell them, so this code must not use the replicas' state.
            Directory { name: "devices", allowed_internal: &["formats"] },
            Directory { name: "import", allowed_internal: &["formats"] },
            Directory { name: "view", allowed_internal: &["formats", "import"] },
            Directory { name: "sealed", allowed_internal: &["formats", "devices", "view"] },
            Directory { name: "keys", allowed_internal: &[] },
            Directory { name: "state", allowed_internal: &["formats", "devices", "keys"] },
            Directory { name: "rules", allowed_internal: &["formats", "devices", "keys", "state"] },
            Directory {
                name: "queries",
                allowed_internal: &["formats", "devices", "keys", "state", "rules"],
            },
            // The current rules and queries must not depend on the code of earlier rules versions.
            Directory {
                name: "history",
                allowed_internal: &["formats", "keys", "state", "rules", "queries"],
            },
            Directory { name: "upgrade", allowed_internal: &["formats", "keys", "state", "history"] },
        ],
    },
    LayeredCrate {
        sources: "apps/chat/client/src/",
        directories: &[
            Directory { name: "store", allowed_internal: &[] },
            Directory { name: "session", allowed_internal: &["store"] },
            Directory { name: "e2ee", allowed_internal: &["store", "session"] },
            Directory { name: "send_queue", allowed_internal: &["store", "session", "e2ee"] },
            Directory { name: "rooms", allowed_internal: &["store", "session", "e2ee", "send_queue"] },
            Directory { name: "devices", allowed_internal: &["store", "session", "e2ee", "send_queue"] },
            Directory {
                name: "client",
                allowed_internal: &["store", "session", "e2ee", "send_queue", "rooms", "devices"],
            },
        ],
    },
    LayeredCrate {
        sources: "apps/chat/terminal/src/",
        directories: &[
            Directory { name: "parsers", allowed_internal: &[] },
            Directory { name: "display", allowed_internal: &["parsers"] },
            Directory { name: "devices", allowed_internal: &["display"] },
            Directory { name: "import", allowed_internal: &["parsers", "display"] },
            Directory { name: "commands", allowed_internal: &["display", "devices", "import"] },
            Directory { name: "tui", allowed_internal: &["display", "devices", "commands"] },
        ],
    },
    LayeredCrate {
        sources: "crates/server/node/src/",
        directories: &[
            // The state of the replica process itself.
            Directory { name: "process", allowed_internal: &[] },
            Directory { name: "execution", allowed_internal: &["process"] },
            Directory { name: "serving", allowed_internal: &["process", "execution"] },
            Directory { name: "ordering", allowed_internal: &["process", "execution", "serving"] },
            // The HTTP layer must not depend on consensus.
            Directory { name: "http", allowed_internal: &["process", "serving"] },
            Directory { name: "demo", allowed_internal: &["process"] },
            Directory { name: "config", allowed_internal: &["process", "serving"] },
            Directory { name: "replica_dir", allowed_internal: &["process", "serving", "config"] },
            Directory { name: "upgrade", allowed_internal: &["process", "replica_dir"] },
            Directory {
                name: "recovery",
                allowed_internal: &[
                    "process",
                    "execution",
                    "serving",
                    "ordering",
                    "http",
                    "config",
                    "replica_dir",
                    "upgrade",
                ],
            },
            Directory {
                name: "start",
                allowed_internal: &[
                    "process",
                    "execution",
                    "serving",
                    "ordering",
                    "http",
                    "config",
                    "replica_dir",
                    "recovery",
                ],
            },
            Directory {
                name: "probes",
                allowed_internal: &[
                    "process",
                    "execution",
                    "serving",
                    "ordering",
                    "http",
                    "recovery",
                    "start",
                ],
            },
        ],
    },
];
