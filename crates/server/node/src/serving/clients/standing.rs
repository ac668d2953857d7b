//! Asks the ledger for the facts that admission control needs about requests (P17).

use crate::execution::{ExecutionJob, with_ledger};
use crate::serving::{NodeHandle, ServingState};
use outvote_admission::{Candidate, Standing};
use outvote_types::Request;
use std::sync::mpsc::Sender;
use std::time::Duration;

/// B1: the memory for requests that wait for the execution thread.
pub(crate) const STANDING_BYTES_MAX: usize = 32 << 20;
/// How long to wait for the execution thread. Afterwards, a request is judged by what is already
/// known about its author.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the standing of each request, or `None` if the ledger cannot tell it now.
pub(super) async fn standings(
    state: &ServingState,
    execution: &Sender<ExecutionJob>,
    requests: Vec<Request>,
) -> Option<Vec<Standing>> {
    let room = state.standing_budget.take(requests.iter().map(Request::encoded_bytes).sum())?;
    let is_disk_nearly_full = state.status.space.refuses_writes();
    let found = with_ledger(execution, move |ledger| {
        let _room = room;
        // There is no state to read during a state transfer.
        Ok(requests
            .iter()
            .map(|request| ledger.executor().standing(request, is_disk_nearly_full).ok())
            .collect())
    });
    tokio::time::timeout(TIMEOUT, found).await.ok()??
}

/// P26: lets the ledger try a verified request that was answered with "busy". Nothing waits for the
/// outcome, because the client sends the request again.
pub(super) fn start_trial(state: &ServingState, execution: &Sender<ExecutionJob>, request: Request) {
    let Some(room) = state.standing_budget.take(request.encoded_bytes()) else { return };
    // Sending fails only if the node is stopping.
    let _ = execution.send(ExecutionJob::With(Box::new(move |ledger| {
        let _room = room;
        ledger.try_command(&request.body)
    })));
}

impl NodeHandle {
    /// P17: returns true if this is a stranger's new request, and the strangers' budget is used up.
    /// An HTTP route can then answer at once, and keeps its connections free for other users.
    #[doc(hidden)]
    pub async fn turns_away(&self, request: &Request) -> bool {
        let admission = &self.state.admission;
        let candidate = Candidate::of(request);
        if !admission.read(|admission, now| {
            admission.are_strangers_limited(now) && admission.needs_standing(&candidate)
        }) {
            return false;
        }
        let found = standings(&self.state, &self.execution, vec![request.clone()]).await.unwrap_or_default();
        found
            .iter()
            .any(|standing| admission.read(|admission, now| admission.turns_away(now, &candidate, standing)))
    }
}
