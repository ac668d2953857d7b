//! Finds values that can be written to a table but not read back, such as `untagged` enums.
//!
//! Release builds store such values, and that must never change, because it is replicated.
//!
//! A rejection in a debug replica would therefore be a disagreement, so that replica stops instead.
//! Only the sandbox and a test `Cluster`, whose replicas are all alike, reject the command. An
//! application that lists no tables only gets a warning, because released programs must keep
//! running.

use crate::codec::{Codec, CodecError};
use outvote_application::StateReader;
use outvote_application::schema::WriteCheck;
use std::cell::Cell;
use std::panic::catch_unwind;

thread_local! {
    static CHECK: Cell<WriteCheck> = const { Cell::new(WriteCheck::Off) };
    /// The table that the last warning named. Warning about every write would flood the log.
    static WARNED_ABOUT: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Applies a check to this thread's writes until it is dropped. It holds the previous check.
pub(crate) struct Checking(WriteCheck);

impl Checking {
    pub(crate) fn start(check: WriteCheck) -> Self {
        Self(CHECK.replace(check))
    }
}

impl Drop for Checking {
    fn drop(&mut self) {
        CHECK.set(self.0);
    }
}

/// Checks the outcome of encoding a value for `table`.
#[inline]
pub(super) fn check<V: Codec>(
    state: StateReader<'_>,
    table: &'static str,
    encoded: Result<&[u8], &CodecError>,
) {
    let error = match (CHECK.get(), encoded) {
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
    match CHECK.get() {
        WriteCheck::Reject => state.reject("unwritable-table", &message),
        WriteCheck::Stop => state.stop_replica(format!(
            "{message}. The database is intact. This debug build stopped instead of rejecting the command, \
             because release builds store the value. If any replica runs a release build, run one here too"
        )),
        _ if WARNED_ABOUT.replace(Some(table)) == Some(table) => {}
        _ => tracing::warn!("{message}. The value was stored, as in a release build"),
    }
}
