//! Checks that the workspace has no dependencies for features that a replica must not have, such as
//! decompression or fetching URLs.

/// Returns the packages, those of tests included, that depend on one whose name has such a prefix.
fn users_of(prefixes: &[&str]) -> String {
    let lock: toml::Table = xtask::Tree::own().read("Cargo.lock").expect("Cargo.lock").parse().expect("TOML");
    let is_user = |package: &&toml::Value| {
        let names = package.get("dependencies").and_then(toml::Value::as_array).into_iter().flatten();
        names.filter_map(toml::Value::as_str).any(|name| prefixes.iter().any(|part| name.starts_with(part)))
    };
    let users = lock["package"].as_array().expect("packages").iter().filter(is_user);
    users.filter_map(|package| package["name"].as_str()).collect::<Vec<_>>().join(" ")
}

// Nothing on the wire is compressed, so a small input cannot expand into a large one.
// Faults: F-M08
#[test]
fn no_package_decompresses_data() {
    let unpackers = [
        "flate2",
        "miniz",
        "zstd",
        "brotli",
        "lz4",
        "snap",
        "async-compression",
        "libz",
        "zlib",
        "bzip2",
        "xz2",
    ];
    // img-parts decompresses only in `icc_profile`, which its one user never calls.
    assert_eq!(users_of(&unpackers), "img-parts");
    assert_eq!(users_of(&["img-parts"]), "outvote-chat-client");
    let tree = xtask::Tree::own();
    let sources: Vec<String> =
        tree.files().into_iter().filter(|path| path.starts_with("apps/chat/client/src/")).collect();
    assert!(!sources.is_empty());
    for path in sources {
        assert!(!tree.read(&path).expect("a source file").contains("icc_profile"), "{path}");
    }
}

// A replica never fetches a URL for a user. It sends HTTP requests only to relays, to its router
// and to a certificate authority, so only the libraries for those may use an HTTP client.
// Faults: F-W09
#[test]
fn only_nat_traversal_and_acme_use_http_clients() {
    let clients = [
        "reqwest",
        "ureq",
        "isahc",
        "curl",
        "attohttpc",
        "surf",
        "hyper-tls",
        "hyper-rustls",
        "hyper-client",
        "minreq",
    ];
    let allowed = "instant-acme iroh iroh-metrics iroh-relay n0-dns-resolver reqwest tokio-rustls-acme";
    assert_eq!(users_of(&clients), allowed);
    for path in ["crates/server/node/Cargo.toml", "apps/chat/Cargo.toml"] {
        let manifest = xtask::Tree::own().read(path).expect("manifest");
        assert!(!manifest.contains("\"client\""), "{path} enables hyper's client");
    }
    let manifest = xtask::Tree::own().read("Cargo.toml").expect("Cargo.toml");
    let hyper = manifest.lines().find(|line| line.starts_with("hyper = ")).expect("hyper");
    assert!(!hyper.contains("client"), "{hyper}");
}
