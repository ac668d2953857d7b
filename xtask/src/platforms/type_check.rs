//! Type-checks the code for another system, without that system's C compiler or SDK.

use super::standard_library::cargo_for;
use crate::process::{is_ci, output};
use crate::report::Report;
use crate::tree::Tree;
use std::ffi::OsStr;

/// Runs `cargo check` for `triple`. `selection` has the options that select the code.
pub(super) fn run(tree: &Tree, triple: &str, selection: &[impl AsRef<OsStr>]) -> Report {
    Report::of(cargo_for(tree, triple, "check").and_then(|mut check| {
        check.args(["--keep-going", "--message-format=short"]).args(selection);
        check.envs(
            ["CC", "CC_MASM_ASM", "AR"]
                .map(|tool| (format!("{tool}_{triple}"), tree.path("xtask/scripts/empty-cc"))),
        );
        // Any directory keeps the build scripts from asking Xcode for an SDK.
        check.env("SDKROOT", tree.path("xtask/scripts"));
        // CI starts from nothing, so saving the compiler's state would only cost time.
        check.envs(is_ci().then_some(("CARGO_INCREMENTAL", "0")));
        output(&mut check, &format!("the code does not compile for {triple}; see docs/testing.md"))
    }))
}
