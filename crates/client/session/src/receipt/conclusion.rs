//! What a valid receipt proves about its request, and what it leaves undecided.
//!
//! The web app uses the same logic and wording in `packages/client/src/verify/conclusion.ts`.

use super::ProvenOperation;
use outvote_types::{Answer, ResultKind};

/// What a valid receipt proves about whether its request was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceiptOutcome {
    /// The request was applied.
    Applied,
    /// The request was permanently rejected and will never take effect.
    NotApplied,
    /// This receipt does not decide the question. The request may have been applied in another
    /// block, which then has its own receipt.
    Open,
}

impl ReceiptOutcome {
    /// Returns the conclusion's machine-readable name.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Applied => "applied",
            Self::NotApplied => "not-applied",
            Self::Open => "open",
        }
    }
}

impl ProvenOperation {
    /// Returns what the receipt proves about whether the request was applied.
    #[must_use]
    pub fn conclusion(&self) -> ReceiptOutcome {
        match self.kind {
            ResultKind::Applied => ReceiptOutcome::Applied,
            // E3, E4: the request may be applied in a later block, or may have been applied in an
            // earlier one.
            ResultKind::Held | ResultKind::Duplicate => ReceiptOutcome::Open,
            // E6, E9: the request was only deferred, and may be ordered again and executed later.
            kind if kind.is_put_off(&self.answer) => ReceiptOutcome::Open,
            ResultKind::TooFar | ResultKind::NonceReused | ResultKind::Refused => ReceiptOutcome::NotApplied,
        }
    }

    /// Returns the conclusion as a human-readable sentence. It may include text from the
    /// application's rejection.
    #[must_use]
    pub fn explanation(&self) -> String {
        let (reason, other) = match (self.conclusion(), self.kind, &self.answer) {
            (ReceiptOutcome::Applied, ..) => return "it was applied".into(),
            (ReceiptOutcome::NotApplied, ResultKind::Refused, Answer::Refused { code, message }) => {
                return format!("it was refused ({code}): {message}");
            }
            (ReceiptOutcome::NotApplied, ..) => {
                return "it was not applied and never will be: another request of the same session used its \
                     nonce (request number)"
                    .into();
            }
            (_, ResultKind::Held, _) => ("it had to wait for an earlier request of its session", "a later"),
            (_, ResultKind::Duplicate, _) => {
                ("its nonce (request number) had already been used", "an earlier")
            }
            (_, ResultKind::TooFar, _) => {
                ("it was deferred because too many earlier requests of its session were missing", "a later")
            }
            _ => ("it was deferred because too many new sessions started at once", "a later"),
        };
        format!(
            "{reason}, and this receipt does not say whether it was applied. If it was, {other} block has a receipt that says so"
        )
    }
}
