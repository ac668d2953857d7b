//! Sends an import's envelopes (multi-operation requests) in order, with many in flight, until each
//! has an outcome.

use crate::error::CommandError;
use indicatif::ProgressBar;
use outvote::{Client, ClientError, Committed, Finished, KeyPair, Nonce, Submission};
use outvote_chat::ChatAnswer;
use outvote_chat::import::Envelope;
use outvote_client::Ticket;
use outvote_command::output::{Output, note};
use outvote_command::progress::bar;
use outvote_command::stopping::StopSignal;
use outvote_session::SubmitError;
use outvote_types::{Answer, Domain, ResultKind, Sequence};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

/// The delay before retrying an envelope that the client did not accept.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// How many times an envelope's outcome is requested before the import gives up. Each attempt waits
/// for a full client deadline.
const RETRIES_MAX: u32 = 30;

/// The error code for creating a room that already exists.
pub(super) const ROOM_EXISTS: &str = "room-exists";

/// An import that is ready to run.
pub(super) struct ImportRun {
    pub(super) client: Client,
    pub(super) session: Arc<KeyPair>,
    pub(super) domain: Domain,
    /// The envelopes in order. Nonce `i` always carries envelope `i - 1`.
    pub(super) envelopes: Arc<Vec<Envelope>>,
    pub(super) keys: Arc<BTreeMap<String, Arc<KeyPair>>>,
    pub(super) in_flight: usize,
}

/// The counters that summarise an import.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// The number of consecutive envelopes, from the first, whose outcome is known.
    pub(super) done: u64,
    /// The number of messages that were posted.
    pub(super) posted: u64,
    /// The number of rejected operations, by error code.
    pub(super) refused: BTreeMap<String, u64>,
    /// How often an outcome had to be requested again after a deadline.
    pub(super) asked_again: u64,
    /// The latest block that contains an operation of this import.
    pub(super) reached: Sequence,
}

/// The outcome of one envelope.
enum RequestResult {
    Done(Committed),
    /// All operations were rejected. Contains the first one's error code.
    Refused(Nonce, String),
    /// The client did not accept the submission, so it must be started again.
    NotTaken,
}

impl ImportRun {
    pub(super) async fn run(&self, output: Output) -> Result<Outcome, CommandError> {
        // Use one signal listener for the whole loop, so that a Ctrl-C between waits is not missed.
        let mut stop = StopSignal::listen()?;
        let mut outcome = Outcome::default();
        let total = self.envelopes.iter().map(|envelope| envelope.operations.len() as u64).sum();
        let bar = progress_bar(output, total);
        let mut flying: VecDeque<Submission> = VecDeque::new();
        let mut to_start = self.envelopes.len();
        while to_start > 0 || !flying.is_empty() {
            while to_start > 0 && flying.len() < self.in_flight && !self.waits_for_room(to_start, &flying) {
                flying.push_back(self.start());
                to_start -= 1;
            }
            let Some(submission) = flying.pop_front() else { break };
            let result = tokio::select! {
                result = self.settle(submission, &mut outcome) => result?,
                () = stop.recv() => {
                    return Err(CommandError::failed("stopped; run the same command again to resume the import"));
                }
            };
            match result {
                RequestResult::NotTaken => {
                    to_start += 1;
                    tokio::time::sleep(RETRY_PAUSE).await;
                    continue;
                }
                RequestResult::Done(committed) => count(&mut outcome, &committed),
                RequestResult::Refused(_, code) if code == "already-registered" => {}
                // The name belongs to a private room that only its members can see, so stop without
                // posting.
                RequestResult::Refused(_, code) if code == ROOM_EXISTS => {
                    bar.finish_and_clear();
                    outcome.refused.insert(code, 1);
                    return Ok(outcome);
                }
                RequestResult::Refused(nonce, code) => {
                    *outcome.refused.entry(code).or_default() += self.operations_of(nonce);
                }
            }
            // Outcomes are processed in nonce order, so `done` never skips an envelope.
            outcome.done += 1;
            bar.set_position(self.operations_before(outcome.done));
        }
        bar.finish_and_clear();
        Ok(outcome)
    }

    /// Returns true if the next envelope must wait, because the previous one creates the room and
    /// has no outcome yet.
    fn waits_for_room(&self, to_start: usize, flying: &VecDeque<Submission>) -> bool {
        let started = self.envelopes.len() - to_start;
        !flying.is_empty() && self.envelopes[..started].last().is_some_and(Envelope::opens_room)
    }

    fn operations_before(&self, envelopes: u64) -> u64 {
        let count = usize::try_from(envelopes).unwrap_or(usize::MAX);
        self.envelopes.iter().take(count).map(|envelope| envelope.operations.len() as u64).sum()
    }

    fn operations_of(&self, nonce: Nonce) -> u64 {
        let index = usize::try_from(nonce.0.saturating_sub(1)).unwrap_or(usize::MAX);
        self.envelopes.get(index).map_or(0, |envelope| envelope.operations.len() as u64)
    }

    /// Submits the envelope that belongs to the session's next nonce.
    fn start(&self) -> Submission {
        let (session, domain) = (self.session.public_key(), self.domain);
        let (envelopes, keys) = (Arc::clone(&self.envelopes), Arc::clone(&self.keys));
        self.client.start_with(move |nonce| {
            let index = usize::try_from(nonce.0.saturating_sub(1)).unwrap_or(usize::MAX);
            let Some(envelope) = envelopes.get(index) else { return Vec::new() };
            // Signing cannot fail, because every nick already has a key. If it did, the empty
            // envelope would be rejected immediately.
            envelope
                .sign(&domain, &session, nonce, |nick| keys.get(nick).map(|pair| &**pair))
                .unwrap_or_default()
        })
    }

    /// Sends one envelope that is not among the planned ones, and returns the result of each
    /// operation.
    pub(super) async fn send(
        &self,
        envelope: Envelope,
        outcome: &mut Outcome,
    ) -> Result<Vec<Answer>, CommandError> {
        let (session, domain, keys) = (self.session.public_key(), self.domain, Arc::clone(&self.keys));
        let count = envelope.operations.len();
        let submission = self.client.start_with(move |nonce| {
            envelope
                .sign(&domain, &session, nonce, |nick| keys.get(nick).map(|pair| &**pair))
                .unwrap_or_default()
        });
        Ok(match self.settle(submission, outcome).await? {
            RequestResult::Done(committed) => {
                outcome.reached = outcome.reached.max(committed.sequence);
                committed.results.into_iter().map(|result| result.answer).collect()
            }
            RequestResult::Refused(_, code) => vec![Answer::refused(&code, ""); count],
            RequestResult::NotTaken => {
                tokio::time::sleep(RETRY_PAUSE).await;
                Vec::new()
            }
        })
    }

    /// Waits for a submission's final outcome. It asks again after each deadline, which may pass
    /// during a leader change.
    async fn settle(
        &self,
        submission: Submission,
        outcome: &mut Outcome,
    ) -> Result<RequestResult, CommandError> {
        let mut finished = submission.finished().await;
        for _ in 0..RETRIES_MAX {
            let ticket = match finished {
                Ok(Finished { outcome: outvote::Outcome::Committed(committed), .. }) => {
                    return Ok(RequestResult::Done(committed));
                }
                Ok(Finished { ticket, outcome: outvote::Outcome::Rejected(rejected) }) => {
                    return refusal(ticket, rejected.code, &rejected.reason);
                }
                Ok(Finished { ticket, outcome: outvote::Outcome::Pending }) => ticket,
                Err(ClientError::Submit(SubmitError::WindowFull | SubmitError::NotReady)) => {
                    return Ok(RequestResult::NotTaken);
                }
                Err(error) => return Err(error.into()),
            };
            outcome.asked_again += 1;
            note("no response yet, retrying (the cluster may be changing its leader)");
            finished = self.client.ask_again(ticket).await;
        }
        Err(CommandError::pending(
            "the cluster is not responding; run the same command again later to resume the \
            import",
        ))
    }
}

pub(super) fn progress_bar(output: Output, operations: u64) -> ProgressBar {
    match output {
        Output::Json => ProgressBar::hidden(),
        Output::Text => bar(operations, "{bar:40} {pos}/{len} {per_sec} {eta} left"),
    }
}

/// Classifies a rejected envelope. A rejection by the application consumes the nonce, so the import
/// continues. A rejection before execution is an error.
fn refusal(ticket: Ticket, code: String, reason: &str) -> Result<RequestResult, CommandError> {
    match code.as_str() {
        "nonce-reused" | "too-far" | "invalid" => {
            Err(CommandError::failed(format!("request {} was rejected ({code}): {reason}", ticket.nonce.0)))
        }
        _ => Ok(RequestResult::Refused(ticket.nonce, code)),
    }
}

fn count(outcome: &mut Outcome, committed: &Committed) {
    outcome.reached = outcome.reached.max(committed.sequence);
    for result in &committed.results {
        match (&result.answer, result.kind) {
            // A posted message or a registered name. Only messages are counted.
            (answer @ Answer::Done(_), ResultKind::Applied) => {
                let is_post = matches!(ChatAnswer::parse(answer), Ok(ChatAnswer::Posted { .. }));
                outcome.posted += u64::from(is_post);
            }
            (Answer::Refused { code, .. }, _) if code == "already-registered" => {}
            (Answer::Refused { code, .. }, _) => *outcome.refused.entry(code.clone()).or_default() += 1,
            (Answer::Done(_), _) => *outcome.refused.entry("not-applied".into()).or_default() += 1,
        }
    }
}
