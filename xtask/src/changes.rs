//! Finds what a contributor has changed, so that `cargo xtask check --quick` can leave out the slow
//! tests of everything else. CI never selects tests in this way.

use crate::metadata;
use crate::packages::is_tool;
use crate::process::{command, output};
use crate::tree::Tree;
use std::collections::BTreeSet;

/// Each of these packages is tested by another package's test program.
const TESTED_ELSEWHERE: &[(&str, &str)] = &[
    ("outvote-chat-client", "outvote-cli"),
    ("outvote-chat-core", "outvote-chat"),
    ("outvote-chat-terminal", "outvote-cli"),
];
/// The source of the web app and of the JavaScript client.
const WEB_SOURCES: &[&str] = &["apps/chat/web/", "packages/", "package.json", "package-lock.json"];
/// The web app's build and the manual, part of which that build contains.
const WEB_BUILD: &[&str] = &["apps/chat/dist/", "docs/"];
/// The chat's manual, which only the early checks read.
const CHAT_MANUAL: &[&str] = &["apps/chat/docs/"];
/// The exception in that manual: the chat's tests try each cell of its table.
const CHAT_PERMISSIONS: &str = "apps/chat/docs/spec/access.md";
/// The small PBFT, which is not a member of the workspace.
const TINY_BFT: &[&str] = &["examples/tiny-bft/"];
/// Only the laboratory compiles these sources of the program.
const LABORATORY: &[&str] = &["crates/cli/src/commands/laboratory/"];

/// The changed parts of a checkout.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// The packages whose tests should run.
    pub packages: BTreeSet<String>,
    /// The steps that should run, in addition to those that `--quick` always runs.
    pub steps: BTreeSet<&'static str>,
}

impl Changes {
    /// Maps the changed `files` to packages and steps. `members` has each package's name and its
    /// directory. All paths are relative to the root.
    #[must_use]
    pub fn of(files: &[&str], members: &[(&str, &str)]) -> Self {
        let mut changes = Self::default();
        for file in files {
            let is_below = |prefixes: &[&str]| prefixes.iter().any(|prefix| file.starts_with(prefix));
            if is_below(CHAT_MANUAL) && *file != CHAT_PERMISSIONS {
                continue;
            }
            if is_below(WEB_SOURCES) {
                changes.steps.extend(["page", "units", "product", "tools", "browser"]);
            } else if is_below(WEB_BUILD) {
                changes.steps.insert("page");
            } else if is_below(TINY_BFT) {
                changes.steps.insert("tiny-bft");
            } else if is_below(LABORATORY) {
                changes.add_package("outvote-laboratory");
            } else if let Some(package) = package_of(file, members) {
                changes.add_package(package);
            }
        }
        changes
    }

    fn add_package(&mut self, package: &str) {
        let testers = TESTED_ELSEWHERE.iter().filter(|(tested, _)| *tested == package);
        self.packages.extend(testers.map(|(_, tester)| (*tester).to_owned()));
        self.packages.insert(package.to_owned());
        if is_tool(package) {
            self.steps.extend(["tools", "tests", "measuring"]);
        } else {
            self.steps.extend(["product", "slow"]);
        }
    }

    /// Finds the changes since `commit`, including the uncommitted ones. Without a commit, it
    /// compares with the branch's upstream, or else with the last commit.
    pub(crate) fn since(tree: &Tree, commit: Option<&str>) -> Result<Self, String> {
        let git = |arguments: &[&str]| {
            let problem =
                format!("cannot find the changed files, because `git {}` failed", arguments.join(" "));
            output(&mut command(tree.root(), "git", arguments), &problem)
        };
        let base = match commit {
            Some(commit) => git(&["merge-base", "HEAD", commit])?,
            None => git(&["merge-base", "HEAD", "@{upstream}"]).unwrap_or_else(|_| "HEAD".to_owned()),
        };
        let changed = git(&["diff", "--name-only", "--no-renames", "-z", base.trim()])?;
        let added = git(&["ls-files", "--others", "--exclude-standard", "-z"])?;
        let files: Vec<&str> = changed.split_terminator('\0').chain(added.split_terminator('\0')).collect();
        let members = metadata::members(tree)?;
        let members: Vec<(&str, &str)> =
            members.iter().map(|member| (member.name.as_str(), member.directory.as_str())).collect();
        Ok(Self::of(&files, &members))
    }
}

/// Returns the innermost package that contains the file.
fn package_of<'a>(file: &str, members: &[(&'a str, &str)]) -> Option<&'a str> {
    let contains_file =
        |directory: &str| file.strip_prefix(directory).is_some_and(|rest| rest.starts_with('/'));
    let containing = members.iter().filter(|(_, directory)| contains_file(directory));
    containing.max_by_key(|(_, directory)| directory.len()).map(|(name, _)| *name)
}
