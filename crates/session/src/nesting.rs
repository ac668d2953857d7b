//! Chooses between the two forms of a request (M17).

use crate::output::{Output, RequestId};
use crate::pool::Pool;
use crate::timers::after_ms;
use outvote_types::client::ToReplica;
use outvote_types::nested::is_nested;
use outvote_types::{Instant, ReplicaId};
use std::collections::BTreeMap;

/// The fewest operations for which the nested form is used. It costs about 20 SHA-256 compressions
/// per request, and saves about four per operation.
const NESTED_OPERATIONS_MIN: usize = 16;
/// How often a replica is asked whether it accepts the nested form, while that form is needed. Its
/// response changes when the cluster switches its engine rules, and when a new epoch starts.
const ASK_INTERVAL_MS: u64 = 1_000;

/// What the pool knows about the connected replicas' support for the nested form.
#[derive(Debug, Default)]
pub(crate) struct Nesting {
    is_enabled: bool,
    /// The replicas that were asked on their current connection.
    pub(crate) replicas: BTreeMap<ReplicaId, Support>,
}

#[derive(Debug, Default)]
pub(crate) struct Support {
    ask_at: Instant,
    is_accepted: bool,
    /// Whether a request that has no flat form is waiting for this replica's report.
    is_awaited: bool,
}

impl Nesting {
    fn is_accepted_by(&self, replica: ReplicaId) -> bool {
        self.replicas.get(&replica).is_some_and(|support| support.is_accepted)
    }
}

impl Pool {
    /// Sets whether large requests get the nested form while the replicas accept it. The default is
    /// false. The caller must pass each report on features to [`Pool::on_nesting_support`].
    pub const fn set_nesting(&mut self, is_enabled: bool) {
        self.nesting.is_enabled = is_enabled;
    }

    /// Records whether a replica's report on its features says that it accepts the nested form.
    pub fn on_nesting_support(&mut self, from: ReplicaId, is_accepted: bool) {
        if self.links.is_up(from) {
            let support = self.nesting.replicas.entry(from).or_default();
            (support.is_accepted, support.is_awaited) = (is_accepted, false);
        }
    }

    /// Returns true if a new request should be nested, and asks the replicas again if that is due.
    pub(crate) fn choose_nesting(&mut self, now: Instant, operations: usize) -> bool {
        if !self.nesting.is_enabled || operations < NESTED_OPERATIONS_MIN {
            return false;
        }
        let reachable = self.links.reachable();
        for &to in &reachable {
            let support = self.nesting.replicas.entry(to).or_default();
            if support.ask_at <= now {
                support.ask_at = after_ms(now, ASK_INTERVAL_MS);
                self.outputs.push(ask_for_features(to));
            }
        }
        // M17: require f + 1 replicas, so that an honest one has confirmed the switch.
        reachable.len() >= self.keyring().quorum().weak()
            && reachable.iter().all(|replica| self.nesting.is_accepted_by(*replica))
    }

    /// Queues a pending request for `to`, in a form that this replica can decode. A nested request
    /// that was signed elsewhere has no other form, and is not sent to a replica without support.
    pub(crate) fn queue_request(&mut self, to: ReplicaId, request_id: RequestId) {
        let state = self.sessions.get(&request_id.session);
        let Some(pending) = state.and_then(|state| state.pending.get(&request_id.nonce)) else { return };
        if !is_nested(&pending.request) || self.nesting.is_accepted_by(to) {
            self.requests.entry(to).or_default().push(pending.request.clone());
        } else if pending.is_nested_here {
            // M17: an older replica would close the connection.
            self.flatten(request_id);
            self.queue_request(to, request_id);
        } else if !std::mem::replace(&mut self.nesting.replicas.entry(to).or_default().is_awaited, true) {
            // If the replica reports support, the next retransmission delivers the request.
            self.outputs.push(ask_for_features(to));
        }
    }

    /// Gives a pending request the flat form, if this pool chose the nested one.
    pub(crate) fn flatten(&mut self, request_id: RequestId) {
        if let Some(state) = self.sessions.get_mut(&request_id.session) {
            state.flatten(self.verifier.keyring().client_domain(), request_id.nonce);
        }
    }
}

fn ask_for_features(to: ReplicaId) -> Output {
    Output::Send { to, message: ToReplica::features_request() }
}
