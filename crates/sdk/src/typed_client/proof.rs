//! Query responses that a third party can verify.

use crate::codec::Codec;
use crate::state_machine::StateMachine;
use crate::typed_client::error::CallError;
use crate::typed_client::results::decode_response;
use outvote_client::SignedAnswer;
use outvote_types::{Committee, Sequence};

/// A query's response with the signatures of enough replicas to include an honest one.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProvenResponse<R> {
    /// The state machine's response.
    pub response: R,
    /// The response reflects the state after this block or a later one.
    pub sequence: Sequence,
    /// The proof, which [`SignedAnswer::to_json`] turns into text that you can hand on.
    pub proof: SignedAnswer,
}

impl<R> ProvenResponse<R> {
    /// Verifies offline that `proof` is the committee's response to `query`, and decodes it. Call
    /// it as `ProvenResponse::verify::<Chat>(&committee, &query, proof)`.
    ///
    /// A proof stays valid forever, so check `sequence` if the response must be recent.
    ///
    /// # Errors
    /// Fails if the proof is invalid, belongs to another query, or proves a rejection.
    pub fn verify<M: StateMachine<Response = R>>(
        committee: &Committee,
        query: &M::Query,
        proof: SignedAnswer,
    ) -> Result<Self, CallError<M>> {
        let query = query.to_bytes().map_err(CallError::Encode)?;
        let answered = proof.verify(committee, &query).map_err(CallError::InvalidProof)?;
        Ok(Self { response: decode_response(&answered.answer)?, sequence: answered.sequence, proof })
    }
}
