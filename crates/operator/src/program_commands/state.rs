//! `state dump`: prints a table as JSON.

use crate::advice::is_running;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use crate::common::output::{json, note, try_line};
use crate::hooks::Hooks;
use clap::Subcommand;
use outvote::NodeDir;
use outvote_node::StoppedReplica;
use outvote_node::backup::request_entries;
use outvote_node::shapes::{decode_entry, read_rows};
use std::io::ErrorKind;

#[derive(Debug, Subcommand)]
pub(crate) enum State {
    /// Prints a table's entries in the order of their keys, as one line of JSON each.
    ///
    /// Bytes and public keys are hexadecimal, times are microseconds since 1970, maps are lists of
    /// pairs, and 128-bit integers are strings. A running replica keeps executing commands, so the
    /// entries of a large table can be from different moments.
    Dump {
        /// The name of the table.
        table: String,
        #[command(flatten)]
        home_dir: HomeDir,
    },
}

impl State {
    pub(super) fn run(self, hooks: &dyn Hooks) -> Result<(), Failure> {
        let Self::Dump { table: name, home_dir } = self;
        let home = NodeDir::new(home_dir.path());
        let application = hooks.application(&home, None)?;
        let upgrade = super::upgrade_of(&home, &*application)?;
        let Some(table) = upgrade.tables().get(&name) else {
            let known: Vec<&str> = upgrade.tables().keys().map(String::as_str).collect();
            return Err(Failure::usage(format!(
                "there is no table `{name}`. The listed tables are: {}",
                known.join(", ")
            )));
        };
        let is_stopped = is_running(home.root()) != Some(true);
        let stopped = is_stopped.then(|| StoppedReplica::open(&home, application)).transpose()?;
        let mut position = Vec::new();
        let mut unreadable = 0;
        loop {
            let rows = if let Some(replica) = &stopped {
                let rows = replica.read(|state| read_rows(state, &name, table, &mut position))?;
                rows.ok_or_else(|| Failure::failed(format!("table `{name}` cannot be read")))?
            } else {
                let entries = request_entries(&home, &name, &mut position)?;
                entries.iter().map(|entry| decode_entry(table, entry)).collect()
            };
            if rows.is_empty() {
                break;
            }
            for row in rows {
                unreadable += usize::from(row.is_err());
                // `line` would put the program's name into stored texts that look like a command.
                match try_line(&json(&row.unwrap_or_else(|raw| raw))?) {
                    Err(error) if error.kind() == ErrorKind::BrokenPipe => return Ok(()),
                    printed => printed
                        .map_err(|error| Failure::failed(format!("cannot print the table: {error}")))?,
                }
            }
        }
        if unreadable == 0 {
            return Ok(());
        }
        for warning in &upgrade.warnings {
            note(&format!("warning: {warning}"));
        }
        Err(Failure::failed(format!(
            "{unreadable} of the entries cannot be decoded with this program's types, and were printed with \
             `key_hex` or `value_hex`. Use the program that wrote them"
        )))
    }
}
