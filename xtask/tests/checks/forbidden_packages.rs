//! Checks that the workspace has no dependencies for features that a replica must not have, such as
//! decompression or fetching URLs.

/// The packages of the whole tree, those of tests included.
fn packages() -> Vec<String> {
    let lock = xtask::Tree::own().read("Cargo.lock").expect("Cargo.lock");
    let names = lock.lines().filter_map(|line| line.strip_prefix("name = \"")?.strip_suffix('"'));
    let names: Vec<String> = names.map(str::to_owned).collect();
    assert!(names.iter().any(|name| name == "outvote-node"), "the list is read");
    names
}

fn among(unwanted: &[&str]) -> Vec<String> {
    packages().into_iter().filter(|name| unwanted.iter().any(|part| name.starts_with(part))).collect()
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
    assert_eq!(among(&unpackers), Vec::<String>::new());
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
    let lock: toml::Table = xtask::Tree::own().read("Cargo.lock").expect("Cargo.lock").parse().expect("TOML");
    let uses_client = |package: &&toml::Value| {
        let names = package.get("dependencies").and_then(toml::Value::as_array).into_iter().flatten();
        names.filter_map(toml::Value::as_str).any(|name| clients.iter().any(|part| name.starts_with(part)))
    };
    let users = lock["package"].as_array().expect("packages").iter().filter(uses_client);
    let users: Vec<&str> = users.filter_map(|package| package["name"].as_str()).collect();
    let allowed =
        "igd-next instant-acme iroh iroh-metrics iroh-relay n0-dns-resolver reqwest tokio-rustls-acme";
    assert_eq!(users.join(" "), allowed);
    for path in ["crates/server/node/Cargo.toml", "apps/chat/Cargo.toml"] {
        let manifest = xtask::Tree::own().read(path).expect("manifest");
        assert!(!manifest.contains("\"client\""), "{path} enables hyper's client");
    }
    let manifest = xtask::Tree::own().read("Cargo.toml").expect("Cargo.toml");
    let hyper = manifest.lines().find(|line| line.starts_with("hyper = ")).expect("hyper");
    assert!(!hyper.contains("client"), "{hyper}");
}
