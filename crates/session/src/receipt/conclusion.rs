//! What a sound receipt proves, and what it leaves open.
//!
//! The page says the same in the same words: `web/src/lib/verify/conclusion.ts`.

use super::ProvenOperation;
use outvote_types::{Answer, ResultKind};

/// Whether a receipt is the last word on its request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Conclusion {
    /// The request was applied.
    Applied,
    /// The request was refused for good, and never changes anything.
    NotApplied,
    /// The request may have been applied in another block, which then has a receipt that says so.
    Open,
}

impl Conclusion {
    /// The word for programs.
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
    /// What this receipt proves of its request.
    #[must_use]
    pub fn conclusion(&self) -> Conclusion {
        match self.kind {
            ResultKind::Applied => Conclusion::Applied,
            // E3, E4
            ResultKind::Held | ResultKind::Duplicate => Conclusion::Open,
            // E6, E9: the same request may be ordered again, and run then.
            kind if kind.is_put_off(&self.answer) => Conclusion::Open,
            ResultKind::TooFar | ResultKind::NonceReused | ResultKind::Refused => Conclusion::NotApplied,
        }
    }

    /// The same as a sentence for people. It may repeat what the application said.
    #[must_use]
    pub fn explanation(&self) -> String {
        let (why, other) = match (self.conclusion(), self.kind, &self.answer) {
            (Conclusion::Applied, ..) => return "it was applied".into(),
            (Conclusion::NotApplied, ResultKind::Refused, Answer::Refused { code, message }) => {
                return format!("it was refused ({code}): {message}");
            }
            (Conclusion::NotApplied, ..) => {
                return "it was not applied and never will be: another request of its session took its number".into();
            }
            (_, ResultKind::Held, _) => ("it had to wait for an earlier request of its session", "a later"),
            (_, ResultKind::Duplicate, _) => ("it came after its turn had passed", "an earlier"),
            (_, ResultKind::TooFar, _) => ("it came too early and was put off", "a later"),
            _ => ("it was put off, since too many new sessions began at once", "a later"),
        };
        format!(
            "{why}, and this receipt does not say whether it was applied. If it was, {other} block has a receipt that says so"
        )
    }
}
