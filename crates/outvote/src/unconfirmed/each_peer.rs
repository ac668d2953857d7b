//! Runs a task for each of the other replicas.

use futures_util::future::join_all;
use outvote_node::NodeHandle;
use outvote_types::ReplicaId;

/// Returns the members of the current committee.
pub(super) fn members(handle: &NodeHandle) -> impl Iterator<Item = ReplicaId> + use<> {
    (0..).map(ReplicaId).take(handle.committee().committee.members.len())
}

/// Runs a task for each other member, and starts the tasks again whenever the committee changes.
pub async fn to_each_peer<F: Future<Output = ()>>(handle: &NodeHandle, task: impl Fn(ReplicaId) -> F) {
    loop {
        let epoch = handle.committee().committee.epoch();
        let me = handle.place();
        let peers = join_all(members(handle).filter(|id| Some(*id) != me).map(&task));
        tokio::select! {
            () = async { peers.await; std::future::pending().await } => {}
            () = handle.until_after(epoch) => {}
        }
    }
}
