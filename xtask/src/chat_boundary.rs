//! Checks that the chat uses the library as any other application could. It may depend only on the
//! public crates, and may name nothing that their documentation hides. There are no exceptions.

use crate::imports::{module_of, paths_from};
use crate::layers::{CHAT_CRATES, PUBLIC_CRATES, TESTKIT};
use crate::rust_source::split;
use std::collections::BTreeSet;
use toml::{Table, Value};

/// The directory of the chat's crates.
pub(crate) const CHAT_DIRECTORY: &str = "apps/chat/";
/// The sources of the public crates that have modules, and the names under which programs reach
/// them. `outvote` re-exports the modules of the SDK.
const PUBLIC_SOURCES: &[(&str, &[&str])] = &[
    ("crates/outvote/src/", &["outvote"]),
    ("crates/sdk/src/", &["outvote_sdk", "outvote"]),
    ("crates/operator/src/", &["outvote_operator"]),
];
const REMEDY: &str = "use a documented name, or design an extension point in a module `unstable`";

fn is_allowed(package: &str, is_for_tests: bool) -> bool {
    !package.starts_with("outvote")
        || PUBLIC_CRATES.contains(&package)
        || CHAT_CRATES.contains(&package)
        || (is_for_tests && package == TESTKIT)
}

/// Describes each dependency in one of the chat's manifests, for any target, that is internal.
#[must_use]
pub fn internal_dependencies(manifest: &str) -> Vec<String> {
    let Ok(root) = manifest.parse::<Table>() else { return vec!["the manifest is not TOML".to_owned()] };
    let targets = root.get("target").and_then(Value::as_table).into_iter().flat_map(Table::values);
    let mut found = Vec::new();
    for table in targets.filter_map(Value::as_table).chain([&root]) {
        for kind in ["dependencies", "build-dependencies", "dev-dependencies"] {
            for (key, entry) in table.get(kind).and_then(Value::as_table).into_iter().flatten() {
                let package = entry.get("package").and_then(Value::as_str).unwrap_or(key);
                if !is_allowed(package, kind == "dev-dependencies") {
                    found.push(format!("{package} in [{kind}] is internal; {REMEDY}"));
                }
            }
        }
    }
    found
}

/// The library's items that are marked `#[doc(hidden)]`, apart from methods.
#[derive(Clone, Debug, Default)]
pub struct HiddenItems {
    /// The modules and re-exports that a public crate hides.
    paths: BTreeSet<Vec<String>>,
    /// The items that are hidden where they are defined, and therefore under every path.
    names: BTreeSet<String>,
}

impl HiddenItems {
    /// Adds the hidden items of one of the library's source files.
    pub fn read(&mut self, path: &str, text: &str) {
        if !text.contains("\n#[doc(hidden)]") {
            return;
        }
        for rest in split(text).code.split("\n#[doc(hidden)]").skip(1) {
            let Some((_, item)) = rest.split_once("\npub") else { continue };
            let Some(item) = item.strip_prefix(' ') else { continue };
            let mut words = item.split(|sign: char| !sign.is_alphanumeric() && sign != '_');
            let exported: Vec<String> = match words.next() {
                Some("mod") => words.take(1).map(str::to_owned).collect(),
                Some("use") => {
                    let tree = item.split(';').next().unwrap_or_default().replacen("use ", "crate::", 1);
                    let paths = paths_from(&tree, &[], |word| word == "crate");
                    paths.into_iter().filter_map(|(_, mut path)| path.pop()).collect()
                }
                _ => {
                    self.names.extend(words.find(|word| *word != "fn").map(str::to_owned));
                    continue;
                }
            };
            self.hide_in_module(path, &exported);
        }
    }

    fn hide_in_module(&mut self, path: &str, names: &[String]) {
        for (sources, roots) in PUBLIC_SOURCES {
            let Some(module) = path.strip_prefix(sources).map(module_of) else { continue };
            for root in *roots {
                let full =
                    |name: &String| [vec![(*root).to_owned()], module.clone(), vec![name.clone()]].concat();
                self.paths.extend(names.iter().map(full));
            }
        }
    }

    /// Describes each path in one of the chat's source files that leads to an internal crate or a
    /// hidden item. The crates matter too, because another crate compiles some of the chat's tests.
    #[must_use]
    pub fn named_in(&self, text: &str) -> Vec<String> {
        let is_forbidden = |path: &[String]| {
            let package = path[0].replace('_', "-");
            let is_hidden = self.paths.iter().any(|hidden| path.starts_with(hidden))
                || path[1..].iter().any(|name| self.names.contains(name));
            !is_allowed(&package, true) || (PUBLIC_CRATES.contains(&package.as_str()) && is_hidden)
        };
        let paths = paths_from(text, &[], |word| word == "outvote" || word.starts_with("outvote_"));
        let forbidden = paths.into_iter().filter(|(_, path)| is_forbidden(path));
        forbidden.map(|(line, path)| format!("{line}: {} is internal; {REMEDY}", path.join("::"))).collect()
    }
}
