//! Selects groups of the workspace's packages for Cargo, so that the engine is built only once.
//!
//! Cargo combines the features of the selected packages. A selection that includes the default
//! members gives the engine the features of `cargo run`, whereas `--package` alone does not.

use crate::metadata::Member;

/// The development tools and NAT traversal. Selecting them adds NAT traversal to the `outvote`
/// program. All other packages are called the product.
const TOOLS: &[&str] = &[
    "existing-app",
    "my-chat",
    "outvote-bench",
    "outvote-copier",
    "outvote-fuzzing",
    "outvote-laboratory",
    "outvote-overlay",
    "outvote-peers",
    "outvote-schedules",
    "outvote-testkit",
    "outvote-torture",
    "xtask",
];

/// Returns true if the package is one of the tools.
pub(crate) fn is_tool(package: &str) -> bool {
    TOOLS.contains(&package)
}

/// Returns the arguments that select the product.
pub(crate) fn product() -> Vec<String> {
    workspace_without(TOOLS.iter().copied())
}

/// Returns the arguments that select the tools, and `outvote-operator`, whose code changes with NAT
/// traversal. They omit `outvote-cli`, so that they never replace a program that tests are running.
pub(crate) fn tools(members: &[Member]) -> Vec<String> {
    // Without `workspace-hack`, the dependencies would get other features and be compiled again.
    matching(members, |member| {
        is_tool(&member.name) || ["outvote-operator", "workspace-hack"].contains(&&*member.name)
    })
}

/// Returns the arguments that select exactly the members that `is_wanted` accepts.
pub(crate) fn matching(members: &[Member], is_wanted: impl Fn(&Member) -> bool) -> Vec<String> {
    let unwanted = members.iter().filter(|member| !is_wanted(member));
    workspace_without(unwanted.map(|member| member.name.as_str()))
}

fn workspace_without<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    let exclusions = names.map(|name| format!("--exclude={name}"));
    ["--workspace".to_owned()].into_iter().chain(exclusions).collect()
}
