//! Replaces a demo replica that has lost its vote, so that the visitor can try another lie.
//!
//! The liar is not forgiven. Its directory gets new keys, with which it asks to rejoin (H33). The
//! other replicas never approve that for a liar by themselves (H34), so the demo acts as their
//! operators, and approves the membership change with their keys.

use super::replica_process::{ReplicaProcess, stop};
use crate::failure::Failure;
use crate::home_dir::HomeDir;
use crate::output::note;
use outvote::membership::Operator;
use outvote::{CommitteeFile, NodeDir};
use outvote_chat::demo_replacement;
use outvote_node::renewal;
use outvote_types::{Committee, PublicKey, ReplicaId};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// How long to wait before the next attempt, if the new keys could not be written.
const RETRY_PAUSE: Duration = Duration::from_secs(5);

/// Carries out the requests of [`demo_replacement`], one at a time. Each step follows from the
/// files in the demo's directory, so a replacement also continues after a restart.
#[derive(Default)]
pub(super) struct Replacements {
    /// The attempt to approve the change that is in progress, if there is one.
    approving: JoinSet<()>,
    /// When writing the new keys last failed.
    failed_at: Option<Instant>,
}

impl Replacements {
    /// Takes the next step, if a replacement is requested. A replica that this stops is started
    /// again by its supervisor.
    pub(super) async fn advance(&mut self, home_dir: &HomeDir, replicas: &mut [ReplicaProcess]) {
        let directory = home_dir.path();
        self.approving.try_join_next();
        let is_pausing = self.failed_at.is_some_and(|failed_at| failed_at.elapsed() < RETRY_PAUSE);
        if is_pausing || !self.approving.is_empty() || !demo_replacement::has_requests(directory) {
            return;
        }
        if let Err(failure) = self.try_advance(home_dir, replicas).await {
            note(&format!("cannot replace the replica: {failure}"));
            demo_replacement::retain(directory, &[]);
        }
    }

    async fn try_advance(
        &mut self,
        home_dir: &HomeDir,
        replicas: &mut [ReplicaProcess],
    ) -> Result<(), Failure> {
        let directory = home_dir.path();
        let file = home_dir.committee()?;
        if !demo_replacement::is_allowed(&file.committee) {
            return Err(Failure::failed("this cluster is not a demo in Byzantine mode"));
        }
        let keys: Vec<PublicKey> = file.committee.members.iter().map(|member| member.consensus_key).collect();
        demo_replacement::retain(directory, &keys);
        let Some((id, old)) = (0..).zip(keys).find(|(_, key)| demo_replacement::is_requested(directory, key))
        else {
            return Ok(());
        };
        let homes: Vec<PathBuf> = replicas.iter().map(|replica| replica.home.clone()).collect();
        let replica = replicas.iter_mut().find(|replica| has_had_key(&NodeDir::new(&replica.home), &old));
        let replica =
            replica.ok_or_else(|| Failure::failed(format!("this demo does not run replica {id}")))?;
        let home = NodeDir::new(&replica.home);
        if let Some(new) = consensus_key(&home).filter(|key| *key != old) {
            let others = homes.into_iter().filter(|other| *other != replica.home).collect();
            self.approving.spawn(approve(others, ReplicaId(id), new));
            return Ok(());
        }
        note(&format!("replacing replica {id}, which can no longer vote, with a replica that has new keys"));
        stop(std::slice::from_mut(replica)).await;
        replica.expect_exit();
        // The old key may already be set aside, so the request must outlive a failure.
        if let Err(failure) = renew_keys(&home, &file, id.into()) {
            note(&format!("cannot give replica {id} new keys: {failure}. The demo will try again"));
            self.failed_at = Some(Instant::now());
        }
        Ok(())
    }
}

/// Removes the requests, which would keep `reset` from deleting the demo's directory. Restores them
/// if `reset` fails, because a replacement may be half done.
pub(super) fn without_requests(
    committee: &Committee,
    directory: &Path,
    reset: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    let keys = committee.members.iter().map(|member| &member.consensus_key);
    let requested: Vec<&PublicKey> =
        keys.filter(|key| demo_replacement::is_requested(directory, key)).collect();
    demo_replacement::retain(directory, &[]);
    reset().inspect_err(|_| {
        for key in requested {
            if let Err(error) = demo_replacement::request(directory, key) {
                note(&format!("cannot write to {}: {error}", directory.display()));
            }
        }
    })
}

fn consensus_key(home: &NodeDir) -> Option<PublicKey> {
    home.keys().ok().map(|keys| keys.consensus.public_key())
}

/// Returns true if `key` is the directory's consensus key, or the one that it is replacing.
fn has_had_key(home: &NodeDir, key: &PublicKey) -> bool {
    let previous = || renewal::previous_key(home).ok().flatten().map(|pair| pair.public_key());
    consensus_key(home) == Some(*key) || previous() == Some(*key)
}

/// Gives the directory of member `id` new keys. It keeps its addresses and its copy of the chat.
fn renew_keys(home: &NodeDir, file: &CommitteeFile, id: usize) -> Result<(), Failure> {
    let address = file.addresses.get(id).map_or("", String::as_str);
    let http = file.http.get(id).map_or("", String::as_str);
    Ok(renewal::renew_keys(home, None, |_| home.note_address(address, http, ""))?)
}

/// Approves the pending change that replaces `old` with the key `new`, with the key in each of the
/// `homes`. Failures are ignored, because the next attempt follows until the change takes effect.
async fn approve(homes: Vec<PathBuf>, old: ReplicaId, new: PublicKey) {
    for home in homes.into_iter().map(NodeDir::new) {
        let Ok(operator) = Operator::of(&home) else { continue };
        let changes = operator.changes().await.unwrap_or_default();
        let committee = operator.committee().committee;
        let wanted = changes.iter().find(|open| {
            let joining = open.change.come.iter().map(|member| member.consensus_key);
            open.change.leave[..] == [old] && joining.eq([new]) && open.change.mode == committee.mode
        });
        let Some(open) = wanted else { return };
        let own = consensus_key(&home);
        let is_own = |id: &ReplicaId| committee.member(*id).map(|member| member.consensus_key) == own;
        if !open.approvals.iter().any(|(id, _)| is_own(id)) {
            let _ = operator.approve(open.change.id()).await;
        }
    }
}
