//! Signs the replies and query responses that a replica sends to clients.
//!
//! The execution thread signs these itself. Consensus does not depend on them, and going through
//! the consensus thread would only add latency.

use outvote_crypto::{Scheme, sign_body};
use outvote_types::reply::QueryResponses;
use outvote_types::{
    Answer, BoundedVec, Committee, Digest, Domain, ReplicaId, Reply, ResponseStatement, Sequence, Signed,
    StatusStatement, ToClient,
};
use std::sync::Arc;

/// Signs a replica's messages to clients.
#[derive(Clone)]
pub struct ReplySigner {
    scheme: Arc<dyn Scheme>,
    domain: Domain,
    me: ReplicaId,
}

impl ReplySigner {
    /// Creates the reply signer for replica `me`. `scheme` holds that replica's signing key.
    #[must_use]
    pub fn new(scheme: Arc<dyn Scheme>, committee: &Committee, me: ReplicaId) -> Self {
        Self { scheme, domain: committee.domain(), me }
    }

    /// R1: signs the REPLY for an executed block. Signing is deterministic, so repeating it gives
    /// the same bytes. Check [`may_reply`](crate::Replica::may_reply) before sending the reply.
    #[must_use]
    pub fn on_block(&self, sequence: Sequence, id: Digest, result_root: Digest) -> Signed<Reply> {
        let reply = Reply { sequence, id, result_root, replica: self.me };
        sign_body(&*self.scheme, &self.domain, reply)
    }

    /// R7: signs the response to an unordered query, together with the sequence number at which the
    /// state was read.
    #[must_use]
    pub fn sign_query_response(
        &self,
        query: Digest,
        sequence: Sequence,
        answer: &Answer,
    ) -> Signed<ResponseStatement> {
        let outcome =
            ResponseStatement { question: query, sequence, answer: answer.digest(), replica: self.me };
        sign_body(&*self.scheme, &self.domain, outcome)
    }

    /// R12: signs the responses to several queries with one signature. Each entry has the query's
    /// ID, its digest, the sequence number read, and the response. Entries that exceed the message
    /// limit are omitted.
    #[must_use]
    pub fn sign_query_responses(&self, answered: Vec<(u64, Digest, Sequence, Answer)>) -> ToClient {
        let word = |(id, query, sequence, answer): (_, _, _, Answer)| {
            (
                (
                    id,
                    ResponseStatement {
                        question: query,
                        sequence,
                        answer: answer.digest(),
                        replica: self.me,
                    },
                ),
                answer,
            )
        };
        let (each, answers): (Vec<_>, Vec<_>) = answered.into_iter().map(word).unzip();
        let outcomes = QueryResponses { each: BoundedVec::truncated(each), replica: self.me };
        let outcomes = sign_body(&*self.scheme, &self.domain, outcomes);
        ToClient::Answers { outcomes, answers: BoundedVec::truncated(answers) }
    }

    /// R9: signs a status statement, always in this replica's own name.
    #[must_use]
    pub fn sign_status(&self, statement: StatusStatement) -> Signed<StatusStatement> {
        sign_body(&*self.scheme, &self.domain, StatusStatement { replica: self.me, ..statement })
    }
}
