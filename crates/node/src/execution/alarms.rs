//! Logs the application's faults for the operator.

use outvote_ledger::Alarm;
use outvote_types::Sequence;

/// Logs a panic or nondeterminism that the application showed while executing a block.
pub(crate) fn raise(sequence: Sequence, alarm: &Alarm) {
    match alarm {
        Alarm::Panicked { position, message } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                message,
                "the application panicked, so the operation was rejected"
            );
        }
        // A typed application's own error is an ordinary outcome.
        Alarm::TimerRejected { id, code } if code == "application-error" => {
            tracing::debug!(sequence = sequence.0, id, "the application rejected a timer's command");
        }
        Alarm::TimerRejected { id, code } => {
            tracing::warn!(
                sequence = sequence.0,
                id,
                code,
                "a timer's operation was rejected and will not run again"
            );
        }
        Alarm::NotDeterministic { position, what } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                what,
                "the application is not deterministic: replicas will diverge. Check whether `apply` reads \
                 the system clock, random numbers or files, or iterates over a HashMap"
            );
        }
    }
}
