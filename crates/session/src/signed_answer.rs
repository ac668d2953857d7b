//! Answers and status statements as they are handed on: anybody who knows the committee can check
//! them. `docs/reference/answers.md` specifies both byte by byte.

use crate::output::Answered;
use crate::receipt::{Hex, HexBytes};
use outvote_crypto::{Keyring, Verifier, Verify, check_committee, check_outcome};
use outvote_types::{
    Answer, Committee, Digest, Outcome, ReplicaId, Sequence, Signature, Signed, StatusStatement, decode,
    encode,
};
use serde::{Deserialize, Serialize};

/// The format's name and version, the first field of every signed answer.
pub const ANSWER_FORMAT: &str = "outvote-answer/1";

/// An answer with the signatures of `f + 1` replicas (R7).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedAnswer {
    /// [`ANSWER_FORMAT`].
    pub format: String,
    /// SHA-256 of the question. The question itself may be a secret, and is not handed on.
    pub question: Hex<32>,
    /// The canonical bytes of the [`Answer`].
    pub answer: HexBytes,
    /// Of different members, in ascending order.
    pub signatures: Vec<AnswerSignature>,
}

/// One replica's signature under an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnswerSignature {
    /// The signer.
    pub replica: u16,
    /// The last block that it had executed.
    pub sequence: u64,
    /// Over its [`Outcome`].
    pub signature: Hex<64>,
}

/// What one replica says of itself, with its signature (R9).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignedStatement {
    /// The canonical bytes of the [`StatusStatement`].
    pub body: HexBytes,
    /// Of the replica that the body names.
    pub signature: Hex<64>,
}

/// Why a signed answer or statement proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AnswerError {
    /// Not JSON, not these fields, or bytes that are not canonical.
    #[error("this is no signed answer or statement: {0}")]
    Malformed(String),
    /// Another version.
    #[error("the answer has format {0:?} and this program reads {ANSWER_FORMAT:?}; use a newer program")]
    OtherFormat(String),
    /// The committee itself is unsound.
    #[error("the committee cannot be used: {0}")]
    Committee(String),
    /// It answers something else.
    #[error("this is the answer to another question: check it with the very bytes that were asked")]
    OtherQuestion,
    /// The signatures do not hold.
    #[error(
        "it is not proven: that takes valid signatures of exactly {needed} of this committee's members, in ascending order"
    )]
    NotSigned {
        /// How many it takes.
        needed: usize,
    },
}

impl Answered {
    /// The answer as it can be handed on. `None` for a read, and if the question had to be ordered,
    /// which a client without an identity never does.
    #[must_use]
    pub fn signed(&self) -> Option<SignedAnswer> {
        let mut signatures: Vec<AnswerSignature> = self.proof.iter().map(AnswerSignature::from).collect();
        signatures.sort_by_key(|signature| signature.replica);
        Some(SignedAnswer {
            format: ANSWER_FORMAT.into(),
            question: Hex(self.proof.first()?.body.question.0),
            answer: HexBytes(encode(&self.answer)),
            signatures,
        })
    }
}

impl From<&Signed<Outcome>> for AnswerSignature {
    fn from(Signed { body, signature }: &Signed<Outcome>) -> Self {
        Self { replica: body.replica.0, sequence: body.sequence.0, signature: Hex(signature.0) }
    }
}

impl SignedAnswer {
    /// As one line of JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Reads that JSON, and checks nothing but its form.
    ///
    /// # Errors
    /// When it is something else.
    pub fn from_json(text: &str) -> Result<Self, AnswerError> {
        serde_json::from_str(text).map_err(malformed)
    }

    /// Checks against the committee's keys, with no network, that this answers `question`. The
    /// result says from which block on: compare that with what you know of the cluster, for an old
    /// answer holds for ever.
    ///
    /// # Errors
    /// The first thing that does not hold.
    pub fn verify(&self, committee: &Committee, question: &[u8]) -> Result<Answered, AnswerError> {
        if self.format != ANSWER_FORMAT {
            return Err(AnswerError::OtherFormat(self.format.chars().take(64).collect()));
        }
        let (keyring, question) = (keyring_of(committee)?, Digest::of(question));
        if self.question.0 != question.0 {
            return Err(AnswerError::OtherQuestion);
        }
        let answer: Answer = decode(&self.answer.0).map_err(malformed)?;
        let needed = keyring.quorum().weak();
        let is_ascending = self.signatures.is_sorted_by(|a, b| a.replica < b.replica);
        if self.signatures.len() != needed || !is_ascending {
            return Err(AnswerError::NotSigned { needed });
        }
        let (digest, verifier) = (answer.digest(), Verifier::default());
        let outcome_of = |signed: &AnswerSignature| {
            let (sequence, replica) = (Sequence(signed.sequence), ReplicaId(signed.replica));
            let body = Outcome { question, sequence, answer: digest, replica };
            Signed { body, signature: Signature(signed.signature.0) }
        };
        let proof: Vec<Signed<Outcome>> = self.signatures.iter().map(outcome_of).collect();
        if !proof.iter().all(|outcome| check_outcome(&verifier, &keyring, outcome)) {
            return Err(AnswerError::NotSigned { needed });
        }
        // R7: the honest one among them may be the one that is furthest behind.
        let sequence = proof.iter().map(|outcome| outcome.body.sequence).min().unwrap_or_default();
        Ok(Answered { answer, sequence, ordered: false, proof })
    }
}

impl From<&Signed<StatusStatement>> for SignedStatement {
    fn from(Signed { body, signature }: &Signed<StatusStatement>) -> Self {
        Self { body: HexBytes(encode(body)), signature: Hex(signature.0) }
    }
}

impl SignedStatement {
    /// As one line of JSON.
    #[must_use]
    pub fn to_json(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    /// Reads that JSON, and checks nothing but its form.
    ///
    /// # Errors
    /// When it is something else.
    pub fn from_json(text: &str) -> Result<Self, AnswerError> {
        serde_json::from_str(text).map_err(malformed)
    }

    /// Checks that the member which it names signed it. It is that one member's word.
    ///
    /// # Errors
    /// The first thing that does not hold.
    pub fn verify(&self, committee: &Committee) -> Result<StatusStatement, AnswerError> {
        self.verify_with(&keyring_of(committee)?, &Verifier::default())
    }

    /// The same with a committee that was checked before and any scheme.
    ///
    /// # Errors
    /// The first thing that does not hold.
    pub fn verify_with<V: Verify + ?Sized>(
        &self,
        keyring: &Keyring,
        verifier: &V,
    ) -> Result<StatusStatement, AnswerError> {
        let body: StatusStatement = decode(&self.body.0).map_err(malformed)?;
        let signed = Signed { body, signature: Signature(self.signature.0) };
        let holds = keyring.check_signed(&signed).is_some_and(|check| verifier.verify_one(&check));
        if holds { Ok(signed.body) } else { Err(AnswerError::NotSigned { needed: 1 }) }
    }
}

fn keyring_of(committee: &Committee) -> Result<Keyring, AnswerError> {
    check_committee(committee).map_err(|error| AnswerError::Committee(error.to_string()))?;
    Ok(Keyring::new(committee.clone()))
}

fn malformed(error: impl ToString) -> AnswerError {
    AnswerError::Malformed(error.to_string())
}
