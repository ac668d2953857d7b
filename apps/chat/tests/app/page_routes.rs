//! Checks that every route that the web app reads is covered by signatures, or is listed here with
//! a reason.

use crate::cluster::Cluster;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

/// Streams whose events are what other routes answer, which their descriptions name.
const STREAMS: [(&str, [&str; 2]); 1] = [("/api/v1/live", ["/api/v1/answers", "/api/v1/statements"])];

/// The routes without a signature, and why no replica can deceive the web app with them.
const UNSIGNED: [(&str, &str); 13] = [
    ("/api/v1/blobs/{id}/manifest", "the blob's ID in a verified message contains its digest"),
    ("/api/v1/blobs/{id}/{chunk}", "the manifest contains each chunk's digest"),
    ("/api/v1/blobs/{id}/pieces", "it returns no data, and only verified approvals end an upload"),
    ("/api/v1/blobs/{id}/status", "approvals are verified, and false progress only causes another upload"),
    ("/api/v1/cluster", "the committee is pinned, and names and addresses need a signed profile"),
    ("/api/v1/marks", "each mark has its device's signature, so a replica can only withhold one"),
    ("/api/v1/seen", "a false report changes no message, and causes at most one new subscription a day"),
    (
        "/api/v1/unconfirmed",
        "each request has its author's signature, and a sender retries until it has a receipt",
    ),
    ("/status", "evidence is verified, and a code only selects a sentence that names its source"),
    ("/api/v1/heard", "the Stage of a demonstration shows it as what that one replica heard"),
    ("/api/v1/traitor", "a wish in a demonstration: what came of it stands in statements"),
    ("/api/v1/keep-chat", "a wish in a demonstration, which only leaves everything as it is"),
    ("/api/v1/start-over", "a wish in a demonstration: the page asks before it trusts a new cluster"),
];

/// The web app's code without its comments.
fn code_in(folder: &Path) -> String {
    let of = |path: &Path| {
        let text = std::fs::read_to_string(path).unwrap_or_default();
        let is_code = |line: &&str| !["//", "/*", "*"].iter().any(|mark| line.trim_start().starts_with(mark));
        text.lines().filter(is_code).collect::<Vec<_>>().join("\n")
    };
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| if path.is_dir() { code_in(&path) } else { of(&path) }).collect()
}

/// Whether a text of the code is this path, or begins with its part before the first parameter.
fn is_named(path: &str, code: &str) -> bool {
    let (fixed, parameters) = path.split_once('{').map_or((path, false), |(fixed, _)| (fixed, true));
    code.match_indices(fixed).any(|(at, _)| {
        code[..at].ends_with(['\'', '"', '`', '}'])
            && (parameters || code[at + fixed.len()..].starts_with(['\'', '"', '`', '?', '$']))
    })
}

/// Whether each answer of this route has a place for signatures, or for a receipt.
fn is_signed(methods: &Value) -> bool {
    methods.as_object().unwrap().values().all(|about| {
        let shape = about["responses"]["200"]["content"].to_string();
        shape.contains("\"signature\":") || shape.contains("docs/reference/receipt.md")
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_route_that_the_web_app_reads_is_signed_or_has_a_documented_exemption() {
    let cluster = Cluster::start().await;
    let paths = cluster.get_json(0, "/openapi.json").await["paths"].clone();
    cluster.stop().await;
    let code = ["web/src", "../../packages/client/src"]
        .map(|sources| code_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join(sources)))
        .concat();
    let is_covered = |path: &str| match STREAMS.iter().find(|(stream, _)| *stream == path) {
        Some((_, carried)) => {
            carried.iter().all(|route| is_signed(&paths[route]) && paths[path].to_string().contains(route))
        }
        None => is_signed(&paths[path]),
    };
    // "/" is the web app itself.
    let all = paths.as_object().unwrap().keys().map(String::as_str).filter(|path| *path != "/");
    let (signed, unsigned): (BTreeSet<&str>, BTreeSet<&str>) =
        all.filter(|path| is_named(path, &code)).partition(|path| is_covered(path));
    assert!(signed.contains("/api/v1/answers") && signed.contains("/api/v1/live"), "{signed:?}");
    assert_eq!(
        unsigned,
        UNSIGNED.map(|(path, _)| path).into(),
        "ask /api/v1/answers, or say in UNSIGNED why no replica can deceive the page with this route"
    );
}
