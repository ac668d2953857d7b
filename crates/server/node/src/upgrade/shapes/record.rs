//! The file `data/types.json`, and its comparison with a program's types.

use super::comparison::Comparison;
use super::{Definitions, Schema, Shape, TableShape, read_rows, undescribed};
use crate::process::NodeError;
use crate::replica_dir::NodeDir;
use crate::text_file::read_of_home;
use outvote_directory::ReplicaFile;
use outvote_ledger::Executor;
use outvote_ledger::schema::NEEDS_TYPES;
use outvote_util::fs::atomic_file;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::PathBuf;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    command: Shape,
    types: Definitions,
    tables: BTreeMap<String, TableShape>,
    /// The tables that only earlier programs listed. They stay in `tables`, because their data may
    /// still exist.
    unlisted: BTreeSet<String>,
    /// Earlier releases did not record these types.
    interface: Option<Interface>,
    #[serde(default = "first_version")]
    rules: u16,
}

/// The types that clients use besides the command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Interface {
    output: Shape,
    query: Shape,
    response: Shape,
    error: Shape,
    query_version: u16,
}

const fn first_version() -> u16 {
    1
}

/// The comparison of a program's types with those that a replica directory has recorded.
#[derive(Debug)]
pub struct Upgrade {
    path: PathBuf,
    old: Option<Record>,
    new: Record,
    /// The changes that would make stored data unreadable, or change its meaning.
    pub problems: Vec<String>,
    /// The types and tables that cannot be checked.
    pub warnings: Vec<String>,
}

impl Upgrade {
    /// Compares `schema` with the record in `home`, which may belong to a running replica. Returns
    /// `None` if the application has never listed a table.
    ///
    /// # Errors
    /// Fails if the record cannot be read.
    pub fn of(home: &NodeDir, schema: Option<Schema>) -> Result<Option<Self>, NodeError> {
        let Some(Schema { interface, types, tables, rules, query_version, .. }) = schema else {
            return Ok(None);
        };
        let path = home.root().join(ReplicaFile::Types);
        let old = match read_of_home(&path, |source| NodeError::Read { path: path.clone(), source }) {
            Err(NodeError::Read { source, .. }) if source.kind() == ErrorKind::NotFound => None,
            text => Some(serde_json::from_str::<Record>(&text?).map_err(|error| {
                let message = format!(
                    "the recorded types cannot be read: {error}. If a newer version wrote them, use that \
                     version. Otherwise delete this file, and start the program that ran here last"
                );
                NodeError::Config { path: path.clone(), line: 0, message }
            })?),
        };
        if old.is_none() && tables.is_empty() {
            return Ok(None);
        }
        let [command, output, query, response, error] = interface.map(|(_, shape)| shape);
        let interface = Some(Interface { output, query, response, error, query_version });
        let new =
            Record { command, interface, rules, types, tables: BTreeMap::new(), unlisted: BTreeSet::new() };
        let mut upgrade = Self { path, old, new, problems: Vec::new(), warnings: Vec::new() };
        for (name, table) in tables {
            if let Some((version, _)) = table.former.last().filter(|(version, _)| *version > rules) {
                upgrade
                    .problems
                    .push(format!("table `{name}` upgrades at version {version}, so raise `RULES` to that"));
            }
            if upgrade.new.tables.insert(name.into(), table.clone()).is_some_and(|other| other != table) {
                upgrade
                    .problems
                    .push(format!("two listed tables are named `{name}`, so they share their data"));
            }
        }
        upgrade.find_undescribed();
        upgrade.compare();
        Ok(Some(upgrade))
    }

    fn find_undescribed(&mut self) {
        let mut found = undescribed("Command", &self.new.command, &self.new.types);
        if let Some(Interface { output, query, response, error, .. }) = &self.new.interface {
            for (name, shape) in
                [("Output", output), ("Query", query), ("Response", response), ("Error", error)]
            {
                found.extend(undescribed(name, shape, &self.new.types));
            }
        }
        for (name, TableShape { key, value, types, .. }) in &self.new.tables {
            let parts = [undescribed("key", key, types), undescribed("value", value, types)].concat();
            for part in parts.iter().map(|part| format!("in table `{name}`, {part}")) {
                if part.ends_with(NEEDS_TYPES) {
                    self.problems.push(format!(
                        "{part}. Such a value can never be read back, so remove the attribute, or store the \
                         JSON as a `String`"
                    ));
                } else {
                    found.push(part);
                }
            }
        }
        self.warnings.extend(found.iter().map(|part| format!("{part}. Changes to it are not detected")));
    }

    fn compare(&mut self) {
        let Some(record) = &self.old else { return };
        self.problems.extend(interface_problems(record, &self.new));
        let [old, new] = [record, &self.new].map(|record| Some(record.interface.as_ref()?.query_version));
        if record.rules == 1 && old.unwrap_or(1) != new.unwrap_or(1) {
            self.warnings.push(
                "`QUERY_VERSION` has changed under rules version 1, so a query through consensus can make old \
                 and new replicas disagree. Stop all replicas for this upgrade, or first roll out a program \
                 that only raises `RULES`"
                    .into(),
            );
        }
        for (name, old) in &record.tables {
            let Some(new) = self.new.tables.get(name) else {
                if !record.unlisted.contains(name) {
                    self.warnings.push(format!(
                        "table `{name}` is no longer listed. Its data stays in the state, and does not move \
                         to a table with another name"
                    ));
                }
                self.new.unlisted.insert(name.clone());
                self.new.tables.insert(name.clone(), old.clone());
                continue;
            };
            let problems = table_problems(old, new, record.rules);
            self.problems.extend(problems.iter().map(|problem| format!("in table `{name}`, {problem}")));
        }
    }

    /// Returns true if the replica directory has recorded any types.
    #[must_use]
    pub const fn has_record(&self) -> bool {
        self.old.is_some()
    }

    /// Returns the recorded `QUERY_VERSION` if the recorded program has a tracked table, and this
    /// program would still accept the cursors that were read from it.
    pub(crate) fn unraised_query_version(&self) -> Option<u16> {
        let old = self.old.as_ref().filter(|old| old.tables.values().any(|table| table.is_tracked))?;
        let version = |record: &Record| record.interface.as_ref().map_or(1, |types| types.query_version);
        (version(&self.new) <= version(old)).then(|| version(old))
    }

    /// Returns the listed tables, and those that earlier programs listed.
    #[must_use]
    pub const fn tables(&self) -> &BTreeMap<String, TableShape> {
        &self.new.tables
    }

    /// Fails if the program must not run on this replica directory.
    ///
    /// # Errors
    /// The error lists the problems and their remedies.
    pub fn check(&self) -> Result<(), NodeError> {
        if self.problems.is_empty() {
            return Ok(());
        }
        let remedy = if self.is_rollback() {
            format!(
                "A newer program has run here. To go back to this one, stop the replica, delete {}, and \
                 start it again. Do that only if no command, result or stored value has used the newer \
                 types, and the cluster has not switched its rules. Otherwise this program cannot read the \
                 data, so keep the newer types, and undo only the change of behaviour",
                self.path.display()
            )
        } else {
            "Undo these changes. To change a table's values, raise `RULES` and use `Table::upgrades`. To \
             change its keys, keep the old table and add one with a new name. To change a command, an \
             output or an error, append a variant"
                .into()
        };
        let message = format!(
            "this program's types do not match the data that the replica has stored, or its clients:\n- {}\n\
             {remedy}. See \"Change your types\" in docs/your-application.md.\n\
             To discard the data of a test cluster instead, delete its directory, and repeat the commands \
             that created the cluster and its TypeScript module",
            self.problems.join("\n- ")
        );
        Err(NodeError::Config { path: self.path.clone(), line: 0, message })
    }

    /// Returns true if the recorded program would be a valid upgrade of this one.
    fn is_rollback(&self) -> bool {
        let Some(recorded) = &self.old else { return false };
        let is_upgraded = |(name, own): (&String, &TableShape)| {
            let theirs = recorded.tables.get(name);
            theirs
                .is_some_and(|theirs| own == theirs || table_problems(own, theirs, self.new.rules).is_empty())
        };
        *recorded != self.new
            && self.new.rules <= recorded.rules
            && interface_problems(&self.new, recorded).is_empty()
            && self.new.tables.iter().all(is_upgraded)
    }

    /// Logs the warnings and records the program's types. Call this before executing any block.
    pub(crate) fn record(&self, executor: &Executor) -> Result<(), NodeError> {
        for warning in &self.warnings {
            tracing::warn!("{warning}");
        }
        if self.old.as_ref() == Some(&self.new) {
            return Ok(());
        }
        for (name, table) in &self.new.tables {
            if self.old.as_ref().is_some_and(|old| old.tables.contains_key(name)) {
                continue;
            }
            // A table without a record may already have data. A refusal could not be overridden,
            // and the program may have run with these entries for a long time, so this only warns.
            let first_rows = executor.read_guarded(|state| read_rows(state, name, table, &mut Vec::new()));
            let is_described =
                [&table.key, &table.value].iter().all(|part| undescribed("", part, &table.types).is_empty());
            if is_described && first_rows.ok().flatten().is_some_and(|rows| rows.iter().any(Result::is_err)) {
                tracing::warn!(
                    "table `{name}` has entries that do not match this program's types. If you changed the \
                     types, undo that and delete {}",
                    self.path.display()
                );
            }
        }
        let json = serde_json::to_vec(&self.new).map_err(std::io::Error::other);
        json.and_then(|json| atomic_file::replace(&self.path, &json, 0o644))
            .map_err(|source| NodeError::Write { path: self.path.clone(), source })
    }
}

fn interface_problems(old: &Record, new: &Record) -> Vec<String> {
    let mut logged = Comparison::new(&old.types, &new.types);
    let mut queried = Comparison::new(&old.types, &new.types);
    logged.compare("Command", &old.command, &new.command);
    if let Some(old) = &old.interface
        && let Some(new) = &new.interface
    {
        logged.compare("Output", &old.output, &new.output);
        logged.compare("Error", &old.error, &new.error);
        // Clients of another version get an error, so they cannot misread anything.
        if old.query_version == new.query_version {
            queried.compare("Query", &old.query, &new.query);
            queried.compare("Response", &old.response, &new.response);
        }
    }
    let remedy = ". To keep this change, raise `QUERY_VERSION`, which tells older clients to update";
    logged.problems.into_iter().chain(queried.problems.into_iter().map(|problem| problem + remedy)).collect()
}

/// `old_rules` is the newest rules version of the recorded program.
fn table_problems(old: &TableShape, new: &TableShape, old_rules: u16) -> Vec<String> {
    let mut table = Comparison::new(&old.types, &new.types);
    table.compare("key", &old.key, &new.key);
    if old.is_tracked && !new.is_tracked {
        table.problems.push("`tracked()` was removed, so readers would silently miss its changes".into());
    }
    let mut formats = new.formats();
    for (version, old) in old.formats() {
        match formats.remove(&version) {
            Some(new) => table.compare("value", old, new),
            None => table.problems.push(format!("the upgrade at version {version} was removed")),
        }
    }
    for version in formats.keys().filter(|version| **version <= old_rules) {
        table.problems.push(format!(
            "the new upgrade at version {version} needs a version above the previous program's `RULES`"
        ));
    }
    table.problems
}
