//! `cargo xtask nat`: runs real replicas behind every simulated kind of home network. CI runs only
//! two of these networks, because all of them take several minutes.

use crate::command_tests;
use crate::process::{cargo, succeeds};
use crate::system_package::SystemPackage;
use crate::tree::Tree;
use std::io;

/// The programs that the simulated networks need.
const PACKAGES: [SystemPackage; 7] = [
    SystemPackage { name: "iproute2", programs: &["ip"] },
    SystemPackage { name: "nftables", programs: &["nft"] },
    SystemPackage { name: "dnsmasq-base", programs: &["dnsmasq"] },
    SystemPackage { name: "miniupnpd-nftables", programs: &["miniupnpd"] },
    SystemPackage { name: "openssl", programs: &["openssl"] },
    SystemPackage { name: "vde-switch", programs: &["vde_switch"] },
    SystemPackage { name: "vde-wirefilter", programs: &["wirefilter"] },
];

/// Runs the tests whose names start with `prefix`, one at a time, and returns true if they pass.
pub(crate) fn run(tree: &Tree, prefix: &str) -> io::Result<bool> {
    for package in PACKAGES {
        package.find_or_install(tree).map_err(io::Error::other)?;
    }
    let mut relay =
        cargo(tree, &["build", "--workspace", "--release", "--test", "networks", "--example", "relay"]);
    let arguments = ["--include-ignored", "--nocapture", "--test-threads", "1", &format!("nat::{prefix}")];
    Ok(succeeds(&mut relay)? && succeeds(&mut command_tests::command(tree, "networks", &arguments))?)
}
