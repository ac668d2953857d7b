//! Checks third-party dependencies against the rules in `deny.toml`, which cargo-deny also reads,
//! and their required versions against the lock file.

use spdx::{Expression, ParseMode};
use std::collections::{BTreeMap, BTreeSet};
use toml::{Table, Value};

/// The only permitted source of packages.
const REGISTRY: &str = "registry+https://github.com/rust-lang/crates.io-index";

/// A third-party package that the workspace depends on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dependency {
    /// The package name.
    pub name: String,
    /// The licence expression from the package's manifest.
    pub licence: String,
}

/// Parses lines of the form `NAME vVERSION (SOURCE)|LICENCE (*)` from `cargo tree`, and removes
/// duplicates.
#[must_use]
pub fn read_dependencies(listed: &str) -> Vec<Dependency> {
    let read = |line: &str| {
        let (package, licence) = line.split_once('|')?;
        let name = package.split_whitespace().next()?.to_owned();
        Some(Dependency { name, licence: licence.trim_end_matches("(*)").trim().to_owned() })
    };
    let all: BTreeSet<Dependency> = listed.lines().filter_map(read).collect();
    all.into_iter().collect()
}

/// What `deny.toml` allows and forbids.
#[derive(Clone, Debug, Default)]
pub struct Rules {
    licences: BTreeSet<String>,
    /// Maps each banned crate to its replacement or the reason for the ban.
    bans: BTreeMap<String, String>,
    /// The banned crates that NAT traversal may use.
    overlay_crates: BTreeSet<String>,
    /// The further licences that one of NAT traversal's crates may have, by crate.
    overlay_licences: BTreeMap<String, Vec<Value>>,
}

impl Rules {
    /// Parses the contents of `deny.toml`.
    ///
    /// # Errors
    /// Fails if the text is not TOML, allows no licence or bans no crate.
    pub fn read(text: &str) -> Result<Self, String> {
        let table: Table = text.parse().map_err(|error: toml::de::Error| error.to_string())?;
        let list = |section: &str, key: &str| -> Vec<Value> {
            let found = table.get(section).and_then(|section| section.get(key)).and_then(Value::as_array);
            found.cloned().unwrap_or_default()
        };
        let licences: BTreeSet<String> =
            list("licenses", "allow").iter().filter_map(Value::as_str).map(str::to_owned).collect();
        let bans: BTreeMap<String, String> = list("bans", "deny").iter().filter_map(ban).collect();
        if licences.is_empty() || bans.is_empty() {
            return Err("the file must allow at least one licence and ban at least one crate".to_owned());
        }
        let name = |entry: &Value| Some(entry.get("name")?.as_str()?.to_owned());
        let wrapped = list("bans", "deny").into_iter().filter(|entry| entry.get("wrappers").is_some());
        let overlay_crates = wrapped.filter_map(|entry| name(&entry)).collect();
        let exception = |entry: &Value| Some((name(entry)?, entry.get("allow")?.as_array()?.clone()));
        let overlay_licences = list("licenses", "exceptions").iter().filter_map(exception).collect();
        Ok(Self { licences, bans, overlay_crates, overlay_licences })
    }

    /// Checks the dependencies of a build with NAT traversal, for which `deny.toml` has exceptions.
    /// `shipped` leaves out the dependencies of tests, whose licences do not matter.
    #[must_use]
    pub fn check_with_overlay(&self, shipped: &[Dependency], all: &[Dependency]) -> Vec<String> {
        let mut problems = Vec::new();
        for dependency in shipped {
            let mut rules = self.clone();
            let further = self.overlay_licences.get(&dependency.name).into_iter().flatten();
            rules.licences.extend(further.filter_map(Value::as_str).map(str::to_owned));
            problems.extend(rules.unlicensed(std::slice::from_ref(dependency)));
        }
        let others: Vec<_> =
            all.iter().filter(|one| !self.overlay_crates.contains(&one.name)).cloned().collect();
        problems.extend(self.banned(&others));
        problems
    }

    /// Describes each dependency whose licence is not allowed.
    #[must_use]
    pub fn unlicensed(&self, all: &[Dependency]) -> Vec<String> {
        let is_allowed = |licence: &str| {
            let expression = Expression::parse_mode(licence, ParseMode::LAX);
            expression.is_ok_and(|it| it.evaluate(|wanted| self.licences.contains(&wanted.to_string())))
        };
        let others = all.iter().filter(|dependency| !is_allowed(&dependency.licence));
        let describe_problem = |Dependency { name, licence }: &Dependency| {
            format!(
                "{name} is under {licence:?}; use another crate, or allow the licence in deny.toml with a reason"
            )
        };
        others.map(describe_problem).collect()
    }

    /// Describes each dependency that is banned.
    #[must_use]
    pub fn banned(&self, all: &[Dependency]) -> Vec<String> {
        let found = all.iter().filter_map(|dependency| self.bans.get_key_value(&dependency.name));
        found.map(|(name, instead)| format!("{name} is banned by deny.toml: {instead}")).collect()
    }
}

fn ban(entry: &Value) -> Option<(String, String)> {
    let text = |key: &str| entry.get(key).and_then(Value::as_str);
    let instead = text("use-instead").map(|instead| format!("use {instead}"));
    let words: Vec<String> = instead.into_iter().chain(text("reason").map(str::to_owned)).collect();
    Some((text("name")?.to_owned(), words.join("; ")))
}

/// Describes each package source in `Cargo.lock` other than crates.io.
#[must_use]
pub fn foreign_sources(lock: &str) -> Vec<String> {
    let sources = lock.lines().filter_map(|line| line.strip_prefix("source = \"")?.strip_suffix('"'));
    let others: BTreeSet<&str> = sources.filter(|source| *source != REGISTRY).collect();
    others.iter().map(|source| format!("{source}: take dependencies from crates.io only")).collect()
}

/// The versions of each package in a lock file, which are the versions that the tests use.
#[derive(Clone, Debug, Default)]
pub struct LockedVersions(BTreeMap<String, Vec<String>>);

impl LockedVersions {
    /// Parses the contents of a `Cargo.lock`.
    ///
    /// # Errors
    /// Fails if the text is not TOML.
    pub fn read(lock: &str) -> Result<Self, String> {
        let lock: Table = lock.parse().map_err(|error: toml::de::Error| error.to_string())?;
        let mut versions = BTreeMap::<String, Vec<String>>::new();
        for package in lock.get("package").and_then(Value::as_array).into_iter().flatten() {
            let Some(name) = package.get("name").and_then(Value::as_str) else { continue };
            let Some(version) = package.get("version").and_then(Value::as_str) else { continue };
            // A requirement has no build metadata, such as `+spec-1.1.0`.
            let version = version.split_once('+').map_or(version, |(version, _)| version);
            versions.entry(name.to_owned()).or_default().push(version.to_owned());
        }
        Ok(Self(versions))
    }

    /// Describes each third-party dependency of a manifest that accepts an older version than the
    /// locked one. An application has its own lock file, so only the manifest binds it.
    #[must_use]
    pub fn loose_requirements(&self, manifest: &str) -> Vec<String> {
        let manifest = match manifest.parse::<Table>() {
            Ok(manifest) => Value::Table(manifest),
            Err(error) => return vec![error.to_string()],
        };
        let mut scopes = vec![&manifest];
        scopes.extend(manifest.get("workspace"));
        if let Some(targets) = manifest.get("target").and_then(Value::as_table) {
            scopes.extend(targets.values());
        }
        let mut problems = Vec::new();
        for scope in scopes {
            for section in ["dependencies", "dev-dependencies", "build-dependencies"] {
                for (key, dependency) in scope.get(section).and_then(Value::as_table).into_iter().flatten() {
                    problems.extend(self.loose_requirement(key, dependency));
                }
            }
        }
        problems
    }

    fn loose_requirement(&self, key: &str, dependency: &Value) -> Option<String> {
        // A dependency without a version inherits it from the workspace, or has a path.
        let requirement = dependency.get("version").unwrap_or(dependency).as_str()?;
        let lowest = requirement.trim_start_matches(['=', '^', '~']);
        let name = dependency.get("package").and_then(Value::as_str).unwrap_or(key);
        let Some(locked) = self.0.get(name) else {
            let has_version = lowest.starts_with(|first: char| first.is_ascii_digit());
            return (!has_version).then(|| format!("{key} accepts any version; name a version"));
        };
        if locked.iter().any(|version| version == lowest) {
            return None;
        }
        // A lock file can have several major versions of a package.
        let tested = locked.iter().max_by_key(|version| shared_numbers(version, lowest))?;
        Some(format!(
            "{key} requires \"{requirement}\", but the tests use the version in Cargo.lock; require \"{tested}\""
        ))
    }
}

/// Returns how many leading numbers two versions have in common.
fn shared_numbers(one: &str, other: &str) -> usize {
    one.split('.').zip(other.split('.')).take_while(|(one, other)| one == other).count()
}
