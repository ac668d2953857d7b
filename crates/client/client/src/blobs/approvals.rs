//! Collects the replicas' approvals of an uploaded blob, and verifies each of them.

use super::connection::Connection;
use super::replicas::Replicas;
use outvote_crypto::{BlobCertificate, is_blob_approval};
use outvote_types::{Approval, BlobId, Committee, Signed};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::task::JoinSet;

/// The first and the longest interval between two status requests to one replica.
const INITIAL_POLL_INTERVAL: Duration = Duration::from_millis(10);
const MAX_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The valid approvals that one committee has given for one blob.
#[derive(Debug)]
pub(super) struct Approvals {
    id: BlobId,
    committee: Committee,
    /// The approvals by the index of the replica that signed them.
    valid: BTreeMap<usize, Signed<Approval>>,
}

impl Approvals {
    pub(super) fn new(id: BlobId, committee: &Committee) -> Self {
        Self { id, committee: committee.clone(), valid: BTreeMap::new() }
    }

    pub(super) fn is_for(&self, committee: &Committee) -> bool {
        self.committee == *committee
    }

    pub(super) fn contains(&self, replica: usize) -> bool {
        self.valid.contains_key(&replica)
    }

    /// Keeps the approvals that are new and valid, and discards all others.
    pub(super) fn add(&mut self, approvals: Vec<Signed<Approval>>) {
        // An honest replica sends at most one approval per member. This limits a liar's cost.
        for approval in approvals.into_iter().take(self.committee.members.len()) {
            let replica = approval.body.replica.index();
            if !self.contains(replica) && is_blob_approval(&approval, self.id, &self.committee) {
                self.valid.insert(replica, approval);
            }
        }
    }

    /// Returns the certificate once a quorum has approved.
    pub(super) fn certificate(&self) -> Option<BlobCertificate> {
        let quorum = self.committee.quorum().ok()?.quorum();
        let approvals: Vec<_> = self.valid.values().take(quorum).cloned().collect();
        if approvals.len() < quorum { None } else { BlobCertificate::new(approvals) }
    }

    /// Polls the replicas until a quorum has approved, the committee changes, or the approval
    /// timeout ends. It asks all of them, because any one could withhold the others' approvals.
    pub(super) async fn collect(&mut self, replicas: &Replicas) {
        let mut polls = JoinSet::new();
        for index in 0..self.committee.members.len() {
            polls.spawn(poll(Connection::new(replicas.transfer(), replicas.file(), index), Duration::ZERO));
        }
        let collecting = async {
            while self.certificate().is_none()
                && self.is_for(&replicas.transfer().client.committee().committee)
                && let Some(Ok((connection, waited, approvals))) = polls.join_next().await
            {
                self.add(approvals);
                polls.spawn(poll(
                    connection,
                    (waited * 5 / 4).clamp(INITIAL_POLL_INTERVAL, MAX_POLL_INTERVAL),
                ));
            }
        };
        // The caller notices a timeout by the missing certificate.
        let _ = tokio::time::timeout(replicas.transfer().options.approval_timeout, collecting).await;
    }
}

/// Fetches the approvals that one replica knows after a pause, and also returns its arguments.
async fn poll(mut connection: Connection, pause: Duration) -> (Connection, Duration, Vec<Signed<Approval>>) {
    tokio::time::sleep(pause).await;
    let approvals = connection.status().await.map(|status| status.approvals.into_inner()).unwrap_or_default();
    (connection, pause, approvals)
}
