//! The inputs and the result of a request's budget check, and the inputs of its later charge.

use crate::payer::{Debt, Payer};
use outvote_application::Account;
use outvote_types::disk_budget::{has_query, stored_bytes};
use outvote_types::{Nonce, PublicKey, Request, Signature, WallTime};

/// A request whose signatures are valid. Its first operation determines its account.
#[derive(Clone, Copy, Debug)]
pub struct Candidate {
    /// The key of the request's session.
    pub session: PublicKey,
    /// The request's number in that session.
    pub nonce: Nonce,
    /// The author of the first operation.
    pub author: PublicKey,
    /// The size of the request's encoding.
    pub bytes: usize,
    /// The number of operations.
    pub operations: usize,
    /// True if an operation is an ordered query (R14).
    pub has_query: bool,
}

impl Candidate {
    /// Returns the facts about a request.
    #[must_use]
    pub fn of(request: &Request) -> Self {
        let session = request.body.session;
        let author = request.body.operations.first().and_then(|first| first.author.as_ref());
        Self {
            session,
            nonce: request.body.nonce,
            author: author.map_or(session, |author| author.key),
            bytes: request.encoded_bytes(),
            operations: request.body.operations.len(),
            has_query: has_query(request),
        }
    }

    pub(crate) const fn stored_bytes(&self) -> u64 {
        stored_bytes(self.bytes, self.operations)
    }
}

/// What the application and the ledger say about a request.
#[derive(Clone, Copy, Debug, Default)]
pub struct Standing {
    /// The account of the first operation.
    pub account: Account,
    /// P27: the account of the session's key, if a stranger is the author of the first operation.
    pub session_account: Option<Account>,
    /// The session's last executed nonce.
    pub executed: Nonce,
    /// True if the ledger knows of a successful command of the author (P25).
    pub has_succeeded: bool,
    /// True if every operation deletes data. It matters only near a full disk.
    pub only_deletes: bool,
    /// P26: true if this very request has succeeded in a trial.
    pub has_passed_trial: bool,
    /// E15: true if a member has signed the request as a tick.
    pub is_tick: bool,
    /// True once the application has called anybody a stranger.
    pub is_strict: bool,
    /// The time of the last executed block.
    pub agreed_time: WallTime,
    /// The debts of the request's payer, of that payer's early requests, of the strangers and of
    /// the replays.
    pub debts: Option<[Debt; 4]>,
}

impl Standing {
    /// P27: returns the account that pays for a stranger's operation, if its session has one.
    #[must_use]
    pub const fn sender(&self) -> Option<Payer> {
        match self.session_account {
            Some(Account::Named(name)) => Some(Payer::Named(name)),
            _ => None,
        }
    }

    /// P26: returns true if the author may have succeeded in a block that this replica never
    /// executed.
    #[must_use]
    pub fn needs_trial(&self, request: &Candidate) -> bool {
        self.account == Account::Author
            && !self.has_succeeded
            && self.executed > Nonce(0)
            && request.nonce.since(self.executed) == 1
    }
}

/// The answer to a request that is not admitted yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Busy {
    /// The time until the request is expected to be admitted.
    pub retry_after_ms: u32,
}

/// What became of a request in a block.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// At least one of the author's commands succeeded.
    Succeeded,
    /// None of the author's commands succeeded.
    Rejected,
    /// The request is stored until its predecessors have been applied (E3).
    Held,
    /// The request came too early to be stored, and may be ordered again (E6).
    PutOff,
    /// The request was already executed, or its nonce is too old to tell (E4, E5).
    Duplicate,
    /// Another request has used the nonce (E5).
    NonceReused,
    /// The request is a replica's tick (E15).
    Tick,
}

impl Fate {
    /// Returns true if the request has used up its nonce (E2).
    #[must_use]
    pub const fn is_final(self) -> bool {
        matches!(self, Self::Succeeded | Self::Rejected)
    }
}

/// A request with results in an executed block.
#[derive(Clone, Copy, Debug)]
pub struct Executed {
    /// The request. Its size includes its results. If it has [succeeded](Fate::Succeeded), the size
    /// and the number of operations cover only the rejected ones.
    pub request: Candidate,
    /// The request's signature, unless an earlier block contains the request.
    pub signature: Option<Signature>,
    /// What became of the request.
    pub fate: Fate,
    /// The debt that the request has changed.
    pub debt: Option<Debt>,
}
