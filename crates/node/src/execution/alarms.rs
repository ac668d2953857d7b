//! What the application does wrong, in words for the operator.

use outvote_ledger::Alarm;
use outvote_types::Sequence;

/// Writes to this process's log what the application did wrong in a block.
pub(crate) fn raise(sequence: Sequence, alarm: &Alarm) {
    match alarm {
        Alarm::Panicked { position, message } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                message,
                "the application panicked; the operation was refused"
            );
        }
        Alarm::NotDeterministic { position, what } => {
            tracing::error!(
                sequence = sequence.0,
                position,
                what,
                "the application is not deterministic: replicas will diverge"
            );
        }
    }
}
