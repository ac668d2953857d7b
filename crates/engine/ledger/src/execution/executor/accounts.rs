//! Finds out how admission control should treat an operation (P17, P25, P26).

use super::Executor;
use crate::error::{CallError, ExecutionError};
use crate::execution::answer_budget::AnswerBudget;
use crate::execution::block_run::{Call, attempt, authorship};
use crate::execution::monitor::monitored_query;
use crate::state::BackendError;
use outvote_admission::{Candidate, Debt, Payer, Standing};
use outvote_application::{Account, Context};
use outvote_types::disk_budget::has_query;
use outvote_types::{Answer, Nonce, Operation, PublicKey, Request, RequestBody, WallTime};

/// B1: no trial starts while this much is unflushed, because the keys that a trial touches stay in
/// memory until the next flush.
const TRIAL_UNFLUSHED_BYTES_MAX: usize = 64 << 20;

impl Executor {
    /// Returns the account of an operation. If the application panics, the default applies.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    #[doc(hidden)]
    pub fn account_of(&self, author: &PublicKey, operation: &Operation) -> Result<Account, ExecutionError> {
        let account =
            self.read_guarded(|state| self.application.account_of(author, &operation.payload, state))?;
        Ok(account.unwrap_or_default())
    }

    /// Returns the author's account. P27: if the author is a stranger, also returns the account of
    /// the session that sends the operation.
    pub(super) fn accounts_of(
        &self,
        session: &PublicKey,
        author: &PublicKey,
        operation: &Operation,
    ) -> Result<(Account, Option<Account>), ExecutionError> {
        let account = self.account_of(author, operation)?;
        let is_sent_by_another = account == Account::Stranger && author != session;
        Ok((account, is_sent_by_another.then(|| self.account_of(session, operation)).transpose()?))
    }

    /// Returns what admission control needs to know about a request.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    #[doc(hidden)]
    pub fn standing(&self, request: &Request, is_disk_nearly_full: bool) -> Result<Standing, ExecutionError> {
        let Some(first) = request.body.operations.first() else { return Ok(Standing::default()) };
        let candidate = Candidate::of(request);
        let Candidate { session, author, .. } = candidate;
        let (account, session_account) = self.accounts_of(&session, &author, first)?;
        let executed = Nonce(self.session(&session)?.next.0.saturating_sub(1));
        let passed =
            self.successes.trial(&session).and_then(|(nonce, passed)| passed.filter(|_| nonce > executed));
        let mut standing = Standing {
            account,
            session_account,
            executed,
            has_succeeded: self.has_succeeded(&author)?,
            only_deletes: is_disk_nearly_full && self.only_deletes(&request.body.operations)?,
            has_passed_trial: passed.is_some_and(|digest| digest == request.digest()),
            is_tick: self.is_tick(&candidate, self.executed().next()),
            is_strict: self.charges.debts.is_strict(),
            agreed_time: self.executed_header().map_or(WallTime(0), |header| header.body.time),
            debts: None,
        };
        let payer = standing.sender().unwrap_or(Payer::of(author, account, standing.has_succeeded));
        let payers = [payer, payer.early(), Payer::Strangers, Payer::Replays];
        standing.debts = Some(payers.map(|payer| self.charges.debts.debt_of(payer)));
        Ok(standing)
    }

    /// P13: returns true if the replica may submit this request on its client's behalf. A liar may
    /// have ordered it, so it must not get past its payer's budget in this way.
    pub(crate) fn may_resubmit(&self, request: &Request) -> bool {
        let is_affordable = |Standing { debts, agreed_time, is_strict, .. }| {
            let is_within_burst = |Debt { payer, paid_at }: &Debt| {
                payer.owed_bytes(*paid_at, agreed_time) <= payer.burst_bytes(is_strict)
            };
            // The first two are the payer's own.
            debts.is_some_and(|debts| debts[..2].iter().all(is_within_burst))
        };
        !has_query(request) && self.standing(request, false).is_ok_and(is_affordable)
    }

    /// P25: returns true if this replica has executed a successful command by `author`.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    #[doc(hidden)]
    pub fn has_succeeded(&self, author: &PublicKey) -> Result<bool, ExecutionError> {
        self.refuse_if_unreadable()?;
        Ok(self.successes.has(self.store.backend(), author)?)
    }

    /// P26: runs the first command of a verified request and rolls it back, to recognise an author
    /// whose successes are in blocks that this replica has never executed.
    ///
    /// Only a session with an executed request gets a trial, and only for its next nonce. Each
    /// trial therefore costs its sender one committed request.
    ///
    /// # Errors
    /// Fails if the database fails.
    #[doc(hidden)]
    pub fn try_command(&mut self, request: &RequestBody) -> Result<(), ExecutionError> {
        let RequestBody { session, nonce, .. } = *request;
        if self.refuse_if_unanswerable().is_err() || self.unflushed_bytes() > TRIAL_UNFLUSHED_BYTES_MAX {
            return Ok(());
        }
        let is_tried = self.successes.trial(&session).is_some_and(|(tried, _)| tried == nonce);
        if is_tried || nonce == Nonce(1) || nonce != self.session(&session)?.next {
            return Ok(());
        }
        let first = request.operations.iter().zip(0u32..).find(|(operation, _)| !operation.query);
        let Some((operation, index)) = first else { return Ok(()) };
        let sequence = self.executed().next();
        let block_time = self.executed_header().map_or(WallTime(0), |header| header.body.time);
        let context = Context {
            time: self.config.origin.time_of(sequence, block_time.next()),
            sequence: self.config.origin.number_of(sequence),
            position: 0,
            session,
            author: operation.author.as_ref().map_or(session, |author| author.key),
        };
        let call = Call { context: &context, operation, authorship: authorship(operation, nonce, index) };
        let is_successful = self.succeeds(call)?;
        self.successes.on_trial(session, nonce, is_successful.then(|| request.digest()));
        Ok(())
    }

    /// Returns true if the application accepts the command. Leaves the state unchanged.
    fn succeeds(&mut self, call: Call<'_>) -> Result<bool, ExecutionError> {
        let time = self.store.time;
        let mut room = AnswerBudget::of_block(1);
        room.next();
        let attempted = monitored_query(self.monitor.as_deref(), || {
            attempt(&*self.application, &mut self.store, call, room)
        });
        self.store.roll_back();
        self.store.forget_earliest_timer();
        self.store.time = time;
        match attempted {
            Ok(attempt) => Ok(matches!(attempt.answer, Answer::Done(_))),
            // Only a committed command may stop the replica.
            Err(CallError::Stop(_)) => Ok(false),
            Err(error) => self.stop_on_error(Err(BackendError::from(error).into())),
        }
    }

    /// Returns true if each operation deletes data.
    ///
    /// # Errors
    /// Fails in the same cases as [`query`](Self::query).
    #[doc(hidden)]
    pub fn only_deletes(&self, operations: &[Operation]) -> Result<bool, ExecutionError> {
        let verdict = self.read_guarded(|state| {
            operations.iter().all(|one| self.application.frees_space(&one.payload, state))
        })?;
        Ok(verdict.unwrap_or(false))
    }
}
