//! Decides whether a demo cluster can tolerate one more lying replica without halting.

use crate::process::ReplicaStatus;
use outvote_types::{Committee, Mode, ReplicaId};
use outvote_util::os::Lock;
use outvote_util::words::replica_list;
use std::fs::TryLockError;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long to wait for the lock in `lock_liar_changes`. A browser times out after five seconds,
/// and polling unresponsive replicas can take three of them.
const LOCK_TIMEOUT: Duration = Duration::from_secs(1);
const LOCK_RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// The reason for refusing to make a replica lie, with advice for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiarRefusal {
    /// The reason for the refusal.
    pub reason: String,
    /// A sentence that tells the user what to do instead.
    pub remedy: String,
}

/// The status of one of the other replicas.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReplicaCondition {
    Honest,
    Lies,
    Offline,
    Voteless,
}

/// Returns the directory to delete in order to reset a demo. This is the directory that contains
/// all replicas, even if `home` is the directory of a single replica.
#[must_use]
pub fn demo_directory(home: &Path) -> PathBuf {
    let home = std::path::absolute(home).unwrap_or_else(|_| home.into());
    let of_all = home.ancestors().take(2).find(|directory| directory.join("committee.toml").is_file());
    of_all.map_or_else(|| home.clone(), PathBuf::from)
}

/// Takes a lock that the caller holds from checking the other replicas until the replica lies. If
/// two users request a liar simultaneously, the second therefore sees the first one's liar. `home`
/// has the same meaning as in [`liar_refusal`].
///
/// # Errors
/// Fails if another caller holds the lock for too long.
pub async fn lock_liar_changes(home: &Path) -> Result<Option<Lock>, LiarRefusal> {
    // Lock the committee file, because the running demo holds the lock on the directory itself.
    let Ok(file) = Lock::for_path(&demo_directory(home).join("committee.toml")) else { return Ok(None) };
    let until = Instant::now() + LOCK_TIMEOUT;
    // If the file system does not support locks, concurrent callers are not serialised.
    while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
        if Instant::now() >= until {
            let reason = "another request to make a replica lie is in progress".into();
            return Err(LiarRefusal { reason, remedy: "try again in a few seconds".into() });
        }
        tokio::time::sleep(LOCK_RETRY_INTERVAL).await;
    }
    Ok(Some(file))
}

/// Returns a refusal if too few honest voters would remain once `liar` lies. Each of the `replicas`
/// must come from the replica that it describes, and `caught` lists the proven liars. `home` is the
/// demo's directory or the directory of one of its replicas.
#[must_use]
pub fn liar_refusal(
    committee: &Committee,
    replicas: &[ReplicaStatus],
    caught: &[u16],
    liar: ReplicaId,
    home: &Path,
) -> Option<LiarRefusal> {
    let quorum = committee.quorum().ok()?.quorum();
    // In crash-tolerant mode, the other replicas trust the liar, so its vote counts too.
    let is_trusted = committee.mode == Mode::Federated;
    let needed = if is_trusted { quorum - 1 } else { quorum };
    let others = replicas.iter().filter(|other| other.id != liar.0);
    let others: Vec<(String, ReplicaCondition)> = others
        .map(|other| {
            let condition = match other.behaviour.as_str() {
                _ if !other.reachable => ReplicaCondition::Offline,
                // A replica whose lies were proven loses its vote as soon as it follows the
                // protocol again.
                _ if other.observer || caught.contains(&other.id) => ReplicaCondition::Voteless,
                "honest" => ReplicaCondition::Honest,
                _ => ReplicaCondition::Lies,
            };
            (other.id.to_string(), condition)
        })
        .collect();
    let ids_in = |condition: ReplicaCondition| -> Vec<&str> {
        others.iter().filter(|(_, other)| *other == condition).map(|(id, _)| id.as_str()).collect()
    };
    let honest = ids_in(ReplicaCondition::Honest).len();
    if honest >= needed {
        return None;
    }
    let lying = ids_in(ReplicaCondition::Lies);
    let offline = ids_in(ReplicaCondition::Offline);
    let voteless = ids_in(ReplicaCondition::Voteless);
    let named =
        [(&lying, "already lying"), (&offline, "not answering"), (&voteless, "permanently unable to vote")];
    let named = named.iter().filter(|(ids, _)| !ids.is_empty());
    let named: Vec<String> = named.map(|(ids, what)| format!("{what}: {}", replica_list(ids))).collect();
    let votes = if needed == 1 { "vote" } else { "votes" };
    let besides_own = if is_trusted { " besides its own" } else { "" };
    let reason = format!(
        "replica {liar} would be one liar too many: the cluster needs {needed} honest {votes}{besides_own} to \
         agree, but the other replicas have only {honest} ({})",
        named.join("; ")
    );
    let remedy = if others.len() - voteless.len() < needed {
        format!(
            "those replicas can never vote again: to try another liar, stop the demo, delete its \
             directory {} and start it again. This deletes all of its data and keys",
            demo_directory(home).display()
        )
    } else if let Some(id) = lying.first() {
        format!("run `outvote traitor {id} honest` first")
    } else {
        let id = offline.first().unwrap_or(&"ID");
        format!(
            "wait until replica {id} answers; if you made it mute, run `outvote traitor {id} honest` first"
        )
    };
    Some(LiarRefusal { reason, remedy })
}
