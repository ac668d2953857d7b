//! `cargo xtask acme`: runs the HTTPS tests that need Pebble, the test ACME server of Let's
//! Encrypt. They are not part of CI, because building Pebble needs Go and takes over a minute.

use crate::command_tests;
use crate::tiers;
use crate::tree::Tree;
use std::io;
use std::process::Command;

const MODULE: &str = "github.com/letsencrypt/pebble/v2";
const VERSION: &str = "v2.10.3";
const PROGRAMS: [&str; 2] = ["pebble", "pebble-challtestsrv"];

/// Installs Pebble below the target directory if necessary, and returns true if the tests pass.
pub(crate) fn run(tree: &Tree) -> io::Result<bool> {
    let directory = tree.target().join("tools").join(format!("pebble-{VERSION}"));
    if !PROGRAMS.iter().all(|name| directory.join(name).is_file()) {
        let packages = PROGRAMS.map(|name| format!("{MODULE}/cmd/{name}@{VERSION}"));
        let status = Command::new("go").arg("install").args(packages).env("GOBIN", &directory).status();
        let status =
            status.map_err(|error| io::Error::other(format!("cannot run go: {error}. Install Go")))?;
        if !status.success() {
            return Err(io::Error::other("cannot build Pebble; see the messages above"));
        }
    }
    let mut tests = command_tests::command(tree, &tiers::ACME);
    Ok(tests.env("OUTVOTE_PEBBLE", &directory).status()?.success())
}
