//! What a replica tells clients in its own name. The thread that executes blocks and answers
//! questions signs that: from the thread that orders them it would come later, and nothing there
//! waits for it.

use outvote_crypto::{Scheme, sign_body};
use outvote_types::reply::Outcomes;
use outvote_types::{
    Answer, BoundedVec, Committee, Digest, Domain, Outcome, ReplicaId, Reply, Sequence, Signed,
    StatusStatement, ToClient,
};
use std::sync::Arc;

/// Signs what clients are told.
#[derive(Clone)]
pub struct ReplySigner {
    scheme: Arc<dyn Scheme>,
    domain: Domain,
    me: ReplicaId,
}

impl ReplySigner {
    /// This member's; `scheme` holds its key.
    #[must_use]
    pub fn new(scheme: Arc<dyn Scheme>, committee: &Committee, me: ReplicaId) -> Self {
        Self { scheme, domain: committee.domain(), me }
    }

    /// R1: the REPLY for an executed block; whether clients may be given it
    /// [`may_reply`](crate::Replica::may_reply) says. Signed again it has the same bytes.
    #[must_use]
    pub fn on_block(&self, sequence: Sequence, id: Digest, result_root: Digest) -> Signed<Reply> {
        let reply = Reply { sequence, id, result_root, replica: self.me };
        sign_body(&*self.scheme, &self.domain, reply)
    }

    /// R7: an answer to a question that was not ordered names the sequence at which it was read.
    #[must_use]
    pub fn on_question(&self, question: Digest, sequence: Sequence, answer: &Answer) -> Signed<Outcome> {
        let outcome = Outcome { question, sequence, answer: answer.digest(), replica: self.me };
        sign_body(&*self.scheme, &self.domain, outcome)
    }

    /// R12: this replica's word on several answers, each behind its question's id and digest and
    /// the sequence at which it read. More than a message holds are left out.
    #[must_use]
    pub fn on_questions(&self, answered: Vec<(u64, Digest, Sequence, Answer)>) -> ToClient {
        let word = |(id, question, sequence, answer): (_, _, _, Answer)| {
            ((id, Outcome { question, sequence, answer: answer.digest(), replica: self.me }), answer)
        };
        let (each, answers): (Vec<_>, Vec<_>) = answered.into_iter().map(word).unzip();
        let outcomes = Outcomes { each: BoundedVec::truncated(each), replica: self.me };
        let outcomes = sign_body(&*self.scheme, &self.domain, outcomes);
        ToClient::Answers { outcomes, answers: BoundedVec::truncated(answers) }
    }

    /// R9: what this replica says of itself, and of no other.
    #[must_use]
    pub fn on_itself(&self, statement: StatusStatement) -> Signed<StatusStatement> {
        sign_body(&*self.scheme, &self.domain, StatusStatement { replica: self.me, ..statement })
    }
}
