//! Makes a replica of a test cluster lie, and checks that it did.

use crate::cluster::{Cluster, ClusterError};
use outvote_types::ReplicaId;
use std::time::Duration;

/// How long [`Cluster::has_lied`] waits for a lie.
const LIE_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A way in which a replica can misbehave. Pass it to [`Cluster::start_lying`].
///
/// Some lies have an effect only on the leader, which is replica 0 in a new cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Lie {
    /// Sends conflicting proposals and votes to different replicas.
    Equivocate,
    /// Sends false results and responses to clients, and false data to other replicas.
    CorruptAnswers,
    /// Sends nothing to replicas or clients.
    Mute,
    /// Sends invalid signatures, votes in other replicas' names, and wrong timestamps.
    Forge,
    /// Resends old messages, both its own and other replicas'.
    Replay,
    /// Ignores the requests of the first client that it hears from.
    Censor,
    /// As the leader, delays each proposal until just before it would be replaced.
    Slow,
    /// As the leader, sends commands to only half of the replicas, and then goes offline.
    HalfBatch,
}

impl Lie {
    /// Returns the name that [`Cluster::behave`] and `outvote traitor` use for this lie.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Equivocate => "equivocate",
            Self::CorruptAnswers => "corrupt-answers",
            Self::Mute => "mute",
            Self::Forge => "forge",
            Self::Replay => "replay",
            Self::Censor => "censor",
            Self::Slow => "slow",
            Self::HalfBatch => "half-batch",
        }
    }
}

impl Cluster {
    /// Makes a replica tell `lie` from now on, instead of any earlier lie. Requires the `demo`
    /// feature: see [`testing`](crate::testing).
    ///
    /// # Errors
    /// Fails if the replica is not running, or if the feature is not enabled.
    pub fn start_lying(&self, id: ReplicaId, lie: Lie) -> Result<(), ClusterError> {
        self.behave(id, lie.name())
    }

    /// Makes a replica follow the protocol again.
    ///
    /// # Errors
    /// Fails in the same cases as [`start_lying`](Self::start_lying).
    pub fn stop_lying(&self, id: ReplicaId) -> Result<(), ClusterError> {
        self.behave(id, "honest")
    }

    /// Returns true if the replica has really told `lie`, which means that it has altered, added or
    /// withheld a message since it started or the membership last changed.
    ///
    /// Assert this next to your application's results. A test with a liar proves nothing if the
    /// liar never had a chance to lie. Clients do not wait for the slowest replica, so this method
    /// waits for up to ten seconds before it returns false.
    #[must_use = "assert the result"]
    pub async fn has_lied(&self, id: ReplicaId, lie: Lie) -> bool {
        let Some(replica) = self.handle(id) else { return false };
        let first_lie = async {
            while replica.demo().lies_told(lie.name()) == 0 {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        };
        tokio::time::timeout(LIE_TIMEOUT, first_lie).await.is_ok()
    }
}
