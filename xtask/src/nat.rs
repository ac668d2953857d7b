//! `cargo xtask nat`: runs real replicas behind every simulated kind of home network. CI runs only
//! two of these networks, because all of them take several minutes.

use crate::process::{cargo, succeeds};
use crate::system_package::SystemPackage;
use crate::tiers::NAT;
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
    let build = ["--workspace", "--release", "--test", NAT.programs[0]];
    let mut relay = cargo(tree, &["build", "--example", "relay"]);
    let mut tests = cargo(tree, &["test"]);
    tests.args(build).args(["--", "--include-ignored", "--nocapture", "--test-threads", "1"]);
    tests.arg(format!("{}{prefix}", NAT.filters[0]));
    Ok(succeeds(relay.args(build))? && succeeds(&mut tests)?)
}
