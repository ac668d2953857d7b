//! The permitted dependencies between crates, and between the directories of the largest crates.
//! These tables are complete, while ARCHITECTURE.md shows only the important dependencies. A new
//! dependency needs a decision record in `docs/adr/`.

/// The permitted dependencies of one of our crates.
#[derive(Clone, Copy, Debug)]
pub struct Row {
    /// The package name.
    pub name: &'static str,
    /// The workspace crates that it may depend on directly.
    pub may_name: &'static [&'static str],
    /// The third-party crates that it may depend on directly. `None` allows any.
    pub may_use: Option<&'static [&'static str]>,
    /// The crates, ours or third-party, that it must not depend on even transitively.
    pub must_not_reach: &'static [&'static str],
}

const TYPES: &str = "outvote-types";
const BOUNDS: &str = "outvote-bounds";
const FSYNC: &str = "outvote-fsync";
const TEXT: &str = "outvote-text";
const PROTOCOL: &str = "outvote-protocol";
const CRYPTO: &str = "outvote-crypto";
const REPLICA: &str = "outvote-replica";
const APPLICATION: &str = "outvote-application";
const LEDGER: &str = "outvote-ledger";
const SESSION: &str = "outvote-session";
const ADVERSARY: &str = "outvote-adversary";
const STORAGE: &str = "outvote-storage";
const WAL: &str = "outvote-wal";
const TRANSPORT: &str = "outvote-transport";
const HTTPS: &str = "outvote-https";
const OVERLAY: &str = "outvote-overlay";
const CLIENT: &str = "outvote-client";
const CLIENT_DIR: &str = "outvote-client-dir";
const SDK: &str = "outvote-sdk";
const NODE: &str = "outvote-node";
const SIM: &str = "outvote-sim";
const BENCH: &str = "outvote-bench";
const OUTVOTE: &str = "outvote";
const CHAT: &str = "outvote-chat";
const CHAT_CLIENT: &str = "outvote-chat-client";
const TERMINAL: &str = "outvote-chat-terminal";
const COMMAND: &str = "outvote-command";
const OPERATOR: &str = "outvote-operator";
const KV: &str = "outvote-kv";
const CHAOS: &str = "outvote-chaos";
const TORTURE: &str = "outvote-torture";
const PEERS: &str = "outvote-peers";
const SCHEDULES: &str = "outvote-schedules";

/// One row for each crate of the workspace.
pub(crate) const TABLE: &[Row] = &[
    Row {
        name: TYPES,
        may_name: &[],
        // Hashing and encoding only: no clock, disk, network or randomness.
        may_use: Some(&["borsh", "serde", "sha2", "thiserror"]),
        must_not_reach: &["tokio", "rand", "getrandom", "curve25519-dalek", "aws-lc-rs", "serde_json"],
    },
    // General-purpose utilities, which know nothing about Outvote.
    Row { name: BOUNDS, may_name: &[], may_use: Some(&[]), must_not_reach: &[] },
    Row { name: FSYNC, may_name: &[], may_use: Some(&["libc", "rustix", "thiserror"]), must_not_reach: &[] },
    Row {
        name: TEXT,
        may_name: &[],
        may_use: Some(&["emojis", "unicode-normalization"]),
        must_not_reach: &[],
    },
    Row { name: HTTPS, may_name: &[FSYNC, NODE, TRANSPORT], may_use: None, must_not_reach: &[] },
    Row {
        name: OVERLAY,
        may_name: &[FSYNC, TRANSPORT, CRYPTO, TYPES, BOUNDS],
        may_use: None,
        must_not_reach: &[],
    },
    Row {
        name: PROTOCOL,
        may_name: &[TYPES],
        // Records on disk are written in the same canonical encoding as messages.
        may_use: Some(&["borsh"]),
        must_not_reach: &["tokio", "rand", "getrandom", "curve25519-dalek", "aws-lc-rs"],
    },
    Row {
        name: CRYPTO,
        may_name: &[FSYNC, TYPES, BOUNDS],
        may_use: None,
        must_not_reach: &[PROTOCOL, "tokio"],
    },
    Row {
        name: REPLICA,
        may_name: &[PROTOCOL, CRYPTO, TYPES],
        may_use: None,
        must_not_reach: &[STORAGE, TRANSPORT, LEDGER, NODE, "tokio", "redb", "rustls"],
    },
    Row { name: APPLICATION, may_name: &[TYPES], may_use: Some(&[]), must_not_reach: &[] },
    Row {
        name: LEDGER,
        may_name: &[TYPES, APPLICATION],
        may_use: None,
        must_not_reach: &[PROTOCOL, CRYPTO, "tokio"],
    },
    Row {
        name: SESSION,
        may_name: &[TYPES, CRYPTO, BOUNDS],
        may_use: None,
        must_not_reach: &[PROTOCOL, "tokio"],
    },
    Row {
        name: ADVERSARY,
        may_name: &[REPLICA, CRYPTO, TYPES],
        may_use: None,
        must_not_reach: &[STORAGE, TRANSPORT, NODE, "tokio"],
    },
    Row { name: STORAGE, may_name: &[], may_use: None, must_not_reach: &[TYPES, PROTOCOL, "tokio"] },
    // Stores a replica's records in the log, so that `replica` and `storage` stay independent.
    Row {
        name: WAL,
        may_name: &[REPLICA, STORAGE, TYPES],
        may_use: None,
        must_not_reach: &[LEDGER, NODE, "tokio"],
    },
    Row { name: TRANSPORT, may_name: &[CRYPTO, TYPES, BOUNDS], may_use: None, must_not_reach: &[PROTOCOL] },
    Row {
        name: CLIENT,
        may_name: &[FSYNC, SESSION, TRANSPORT, CRYPTO, TYPES, BOUNDS],
        may_use: None,
        must_not_reach: &[PROTOCOL, NODE],
    },
    // A client-only program must not build the server, HTTP or the database.
    Row {
        name: SDK,
        may_name: &[FSYNC, TYPES, CRYPTO, APPLICATION, LEDGER, CLIENT],
        may_use: None,
        must_not_reach: &[PROTOCOL, NODE, STORAGE, "axum", "hyper", "redb"],
    },
    Row {
        name: NODE,
        may_name: &[
            FSYNC, REPLICA, LEDGER, SESSION, STORAGE, WAL, TRANSPORT, CRYPTO, TYPES, BOUNDS, ADVERSARY,
        ],
        may_use: None,
        must_not_reach: &[SIM],
    },
    Row {
        name: SIM,
        may_name: &[REPLICA, PROTOCOL, LEDGER, SESSION, ADVERSARY, CRYPTO, STORAGE, WAL, TYPES],
        may_use: None,
        must_not_reach: &["tokio", NODE, TRANSPORT],
    },
    // Applications add HTTP routes to the node, so they depend on the protocol indirectly. They
    // must not use it directly.
    Row {
        name: CHAT,
        may_name: &[FSYNC, TEXT, LEDGER, SESSION, CLIENT, NODE, CRYPTO, TYPES],
        may_use: None,
        must_not_reach: &[SIM],
    },
    Row {
        name: KV,
        may_name: &[SDK, LEDGER, SESSION, CLIENT, NODE, CRYPTO, TYPES],
        may_use: None,
        must_not_reach: &[SIM],
    },
    // It measures replicas as processes of their own, from outside: through the client, and as
    // attackers through bare links. Only the library benchmark runs replicas in its own process.
    Row {
        name: BENCH,
        may_name: &[OUTVOTE, CLIENT, TRANSPORT, CHAOS, CRYPTO, TYPES, KV],
        may_use: None,
        must_not_reach: &[SIM],
    },
    // The faulty network proxy forwards plain bytes, and knows nothing about Outvote.
    Row { name: CHAOS, may_name: &[], may_use: Some(&["tokio"]), must_not_reach: &[] },
    // Its tests include source files of the node and the transport by path. The crate itself only
    // controls thread scheduling.
    Row { name: SCHEDULES, may_name: &[], may_use: Some(&["shuttle", "tokio"]), must_not_reach: &[] },
    // It starts replica processes as the benchmarks do, and observes them only as a client.
    Row {
        name: TORTURE,
        may_name: &[BENCH, CHAOS, CLIENT, CRYPTO, TYPES, KV, CHAT],
        may_use: None,
        must_not_reach: &[SIM],
    },
    // It runs Outvote and the other systems as processes, and reuses the benchmarks' charts.
    Row { name: PEERS, may_name: &[BENCH], may_use: None, must_not_reach: &[SIM] },
    Row {
        name: OUTVOTE,
        may_name: &[SDK, TYPES, CRYPTO, LEDGER, SESSION, CLIENT, NODE],
        may_use: None,
        must_not_reach: &[SIM, HTTPS],
    },
    // Client libraries build on it, so it must not pull in the server or a command-line parser.
    Row {
        name: CLIENT_DIR,
        may_name: &[FSYNC, TEXT, TYPES, CRYPTO, SESSION, CLIENT],
        may_use: None,
        must_not_reach: &[NODE, CHAT, "clap"],
    },
    // Code that all commands share, whichever application they belong to.
    Row {
        name: COMMAND,
        may_name: &[OUTVOTE, TYPES, CRYPTO, SESSION, NODE, CLIENT_DIR, TEXT],
        may_use: None,
        must_not_reach: &[SIM, BENCH, CHAT],
    },
    // Users build it into their own programs, so it must not depend on our applications.
    Row {
        name: OPERATOR,
        may_name: &[OUTVOTE, TYPES, CRYPTO, SESSION, NODE, HTTPS, CLIENT, COMMAND, TEXT, TRANSPORT, OVERLAY],
        may_use: None,
        must_not_reach: &[SIM, BENCH, CHAT, KV],
    },
    // The project of the tutorial uses only the crates that a user would.
    Row { name: "my-chat", may_name: &[OUTVOTE, OPERATOR], may_use: None, must_not_reach: &[SIM, CHAT, KV] },
    // Bots and other programs use it, so it must not depend on the command line.
    Row {
        name: CHAT_CLIENT,
        may_name: &[FSYNC, TYPES, CRYPTO, CLIENT, CLIENT_DIR, CHAT],
        may_use: None,
        must_not_reach: &[COMMAND, OUTVOTE, "clap"],
    },
    Row {
        name: TERMINAL,
        may_name: &[OUTVOTE, TYPES, CRYPTO, CLIENT_DIR, COMMAND, OPERATOR, CHAT, CHAT_CLIENT],
        may_use: None,
        must_not_reach: &[SIM, BENCH],
    },
    Row {
        name: "outvote-cli",
        may_name: &[
            OUTVOTE, TYPES, CRYPTO, SESSION, LEDGER, NODE, CLIENT, SIM, COMMAND, OPERATOR, CHAT, TERMINAL,
            KV, BENCH,
        ],
        may_use: None,
        must_not_reach: &[],
    },
    // The `outvote` program with the testing and benchmark commands included.
    Row {
        name: "outvote-laboratory",
        may_name: &[
            OUTVOTE, TYPES, CRYPTO, SESSION, LEDGER, NODE, CLIENT, SIM, COMMAND, OPERATOR, CHAT, TERMINAL,
            KV, BENCH,
        ],
        may_use: None,
        must_not_reach: &[],
    },
    // It fuzzes every parser of untrusted input. Only the fuzzer binaries depend on it.
    Row {
        name: "outvote-fuzzing",
        may_name: &[
            TYPES, CRYPTO, PROTOCOL, REPLICA, LEDGER, SESSION, ADVERSARY, STORAGE, TRANSPORT, NODE, SIM,
            CHAT, KV, HTTPS, SDK,
        ],
        may_use: None,
        must_not_reach: &[],
    },
    // xtask reads the repository as text, and depends on none of its crates.
    Row {
        name: "xtask",
        may_name: &[],
        may_use: Some(&["serde_json", "spdx", "toml"]),
        must_not_reach: &["tokio"],
    },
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
    pub may_name: &'static [&'static str],
}

/// The crates whose directories are checked.
pub(crate) const LAYERED_CRATES: &[LayeredCrate] = &[
    LayeredCrate {
        sources: "crates/protocol/src/",
        directories: &[
            // Safety-critical code must not depend on code that affects only liveness.
            Directory { name: "agreement", may_name: &[] },
            Directory { name: "durable", may_name: &["agreement"] },
            Directory { name: "requests", may_name: &["agreement"] },
            Directory { name: "leadership", may_name: &["agreement"] },
            Directory { name: "catch_up", may_name: &["agreement", "requests"] },
        ],
    },
    LayeredCrate {
        sources: "crates/ledger/src/",
        directories: &[
            Directory { name: "state", may_name: &[] },
            Directory { name: "archive", may_name: &["state"] },
            Directory { name: "memory", may_name: &["state", "archive"] },
            // Applications' own tests run in memory.
            Directory { name: "execution", may_name: &["state", "memory"] },
            Directory { name: "transfer", may_name: &["state", "execution"] },
            Directory { name: "snapshot_file", may_name: &["state", "execution", "transfer"] },
            Directory { name: "steps", may_name: &["state", "archive", "execution", "transfer"] },
        ],
    },
    LayeredCrate {
        sources: "apps/chat/client/src/",
        directories: &[
            Directory { name: "store", may_name: &[] },
            Directory { name: "session", may_name: &["store"] },
            Directory { name: "e2ee", may_name: &["store", "session"] },
            Directory { name: "send_queue", may_name: &["store", "session", "e2ee"] },
            Directory { name: "rooms", may_name: &["store", "session", "e2ee", "send_queue"] },
            Directory { name: "devices", may_name: &["store", "session", "e2ee", "send_queue"] },
            Directory {
                name: "client",
                may_name: &["store", "session", "e2ee", "send_queue", "rooms", "devices"],
            },
        ],
    },
    LayeredCrate {
        sources: "apps/chat/terminal/src/",
        directories: &[
            Directory { name: "display", may_name: &[] },
            Directory { name: "devices", may_name: &["display"] },
            Directory { name: "import", may_name: &["display"] },
            Directory { name: "commands", may_name: &["display", "devices", "import"] },
            Directory { name: "tui", may_name: &["display", "devices", "commands"] },
        ],
    },
    LayeredCrate {
        sources: "crates/node/src/",
        directories: &[
            // The state of the replica process itself.
            Directory { name: "process", may_name: &[] },
            Directory { name: "execution", may_name: &["process"] },
            Directory { name: "serving", may_name: &["process", "execution"] },
            Directory { name: "ordering", may_name: &["process", "execution", "serving"] },
            // The HTTP layer must not depend on consensus.
            Directory { name: "http", may_name: &["process", "serving"] },
            Directory { name: "start", may_name: &["process", "execution", "serving", "ordering", "http"] },
            Directory {
                name: "probes",
                may_name: &["process", "execution", "serving", "ordering", "http", "start"],
            },
        ],
    },
];
