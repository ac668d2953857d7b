//! Finds tables that the application has not listed, and values that can be written to a table but
//! not read back, such as `untagged` enums.
//!
//! Release builds execute such commands, and that must never change, because it is replicated.
//! A rejection in a debug replica would therefore be a disagreement, so that replica stops instead.
//! Only the sandbox and a test `Cluster`, whose replicas are all alike, reject the command.

use crate::codec::{Codec, CodecError};
use crate::state_machine::StateMachine;
use crate::table::TableList;
use outvote_application::StateReader;
use outvote_application::schema::WriteCheck;
use std::cell::RefCell;
use std::panic::catch_unwind;
use std::sync::Arc;

thread_local! {
    static ACTIVE: RefCell<Option<Checks>> = const { RefCell::new(None) };
}

/// An application's listed tables, and the reaction to a failed check.
#[derive(Clone, Debug)]
pub(crate) struct Checks {
    reaction: WriteCheck,
    listed: Arc<[&'static str]>,
}

/// Keeps the checks of this thread active until it is dropped. It holds the previous checks.
pub(crate) struct Checking(Option<Checks>);

impl Checks {
    pub(crate) fn of(machine: &impl StateMachine, reaction: WriteCheck) -> Self {
        Self { reaction, listed: TableList::of(machine).tables.iter().map(|(name, _)| *name).collect() }
    }

    pub(crate) fn start(&self) -> Checking {
        Checking(ACTIVE.replace(Some(self.clone())))
    }

    /// A query changes no state, so every replica can reject it.
    pub(crate) fn start_query(&self) -> Checking {
        Self { reaction: WriteCheck::Reject, listed: Arc::clone(&self.listed) }.start()
    }
}

impl Drop for Checking {
    fn drop(&mut self) {
        ACTIVE.set(self.0.take());
    }
}

fn reaction() -> WriteCheck {
    ACTIVE.with_borrow(|checks| checks.as_ref().map_or(WriteCheck::Off, |checks| checks.reaction))
}

/// Checks that the application has listed `table`. Replicas notice a change of type only then.
#[inline]
pub(super) fn check_listed(state: StateReader<'_>, table: &'static str) {
    if ACTIVE.with_borrow(|checks| checks.as_ref().is_some_and(|checks| !checks.listed.contains(&table))) {
        let message = format!(
            "table `{table}` is not listed, so a change of its types would go unnoticed. Add it to \
             `StateMachine::tables` with `tables.add`"
        );
        fail(state, "unlisted-table", &message);
    }
}

/// Checks the outcome of encoding a value for `table`.
#[inline]
pub(super) fn check_readable<V: Codec>(
    state: StateReader<'_>,
    table: &'static str,
    encoded: Result<&[u8], &CodecError>,
) {
    let error = match (reaction(), encoded) {
        (WriteCheck::Off, _) => None,
        // A panic must not reject the command, because a release build never runs this decoder.
        (_, Ok(bytes)) => catch_unwind(|| V::from_bytes(bytes).err())
            .unwrap_or_else(|_| Some(CodecError::invalid("decoding the value panics"))),
        // Every build rejects this write, but the replicated text cannot be given a remedy.
        (WriteCheck::Reject, Err(CodecError::Unsupported)) => Some(CodecError::Unsupported),
        _ => None,
    };
    if let Some(error) = error {
        report(state, table, &error);
    }
}

#[cold]
fn report(state: StateReader<'_>, table: &'static str, error: &CodecError) {
    let remedy = if *error == CodecError::Unsupported {
        "Remove the attribute, or store the JSON as a `String`"
    } else {
        "Make the type's `Deserialize` accept everything that its `Serialize` writes, and remove \
         attributes such as `skip_serializing_if`"
    };
    let reason = error.replicated_reason();
    let message = format!("a value for table `{table}` could never be read back, because {reason}. {remedy}");
    fail(state, "unwritable-table", &message);
}

#[cold]
fn fail(state: StateReader<'_>, code: &str, message: &str) {
    if reaction() == WriteCheck::Reject {
        return state.reject(code, message);
    }
    state.stop_replica(format!(
        "{message}. The database is intact. This debug build stopped instead of rejecting the command, \
         because release builds execute it. If any replica runs a release build, run one here too"
    ));
}
