//! Whether one more replica of a demonstration may lie, or would end the chat.

use outvote_types::{Mode, ReplicaId};
use serde_json::Value;
use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long somebody else's turn is waited for. A browser waits five seconds, and replicas that are
/// silent may need three of them.
const TURN_PATIENCE: Duration = Duration::from_secs(1);
const TURN_TRIED_EVERY: Duration = Duration::from_millis(20);

/// Why a replica is not told to lie, and what to do instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiarRefusal {
    /// What stands in the way.
    pub why: String,
    /// What to do, as a sentence.
    pub cure: String,
}

/// How it stands with one of the others.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Other {
    Honest,
    Lies,
    Away,
    Voteless,
}

/// What is deleted to start a demonstration over: the folder of all its replicas, also if that of
/// one of them is given.
#[must_use]
pub fn demo_folder(home: &Path) -> PathBuf {
    let home = std::path::absolute(home).unwrap_or_else(|_| home.into());
    let of_all = home.ancestors().take(2).find(|folder| folder.join("committee.toml").is_file());
    of_all.map_or_else(|| home.clone(), PathBuf::from)
}

/// Is held from before the look at the others until the replica lies: of two people who want a liar
/// at the same instant, the second one sees the first one's. `home` is as for [`liar_refusal`].
///
/// # Errors
/// When somebody else has the turn, and keeps it.
pub async fn liar_turn(home: &Path) -> Result<Option<File>, LiarRefusal> {
    // The folder itself is locked for as long as the demonstration runs.
    let Ok(file) = File::open(demo_folder(home).join("committee.toml")) else { return Ok(None) };
    let until = Instant::now() + TURN_PATIENCE;
    // Where the file system knows no locks, two at once are not told apart.
    while matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
        if Instant::now() >= until {
            let why = "somebody else is making a replica lie at this moment".into();
            return Err(LiarRefusal { why, cure: "try again in a few seconds".into() });
        }
        tokio::time::sleep(TURN_TRIED_EVERY).await;
    }
    Ok(Some(file))
}

/// Looks at a report in which each replica speaks for itself. `home` is the demonstration's folder,
/// or that of one of its replicas.
#[must_use]
pub fn liar_refusal(report: &Value, liar: ReplicaId, home: &Path) -> Option<LiarRefusal> {
    let quorum = usize::try_from(report["quorum"].as_u64()?).ok()?;
    // Where replicas trust each other, the liar's own vote counts with theirs.
    let is_believed = report["mode"] == Mode::Federated.name();
    let needed = if is_believed { quorum - 1 } else { quorum };
    let list = |name: &str| report[name].as_array().into_iter().flatten();
    let others = list("replicas").filter(|other| other["id"] != liar.0);
    let others: Vec<(String, Other)> = others
        .map(|other| {
            let is_caught = || list("evidence").any(|evidence| evidence["accused"] == other["id"]);
            let standing = match &other["behaviour"] {
                _ if other["reachable"] != true => Other::Away,
                // Its lies are proven, and cost it its vote as soon as it keeps to the rules.
                _ if other["observer"] == true || is_caught() => Other::Voteless,
                behaviour if behaviour == "honest" => Other::Honest,
                _ => Other::Lies,
            };
            (other["id"].to_string(), standing)
        })
        .collect();
    let those = |standing: Other| -> Vec<&str> {
        others.iter().filter(|(_, other)| *other == standing).map(|(id, _)| id.as_str()).collect()
    };
    let honest = those(Other::Honest).len();
    if honest >= needed {
        return None;
    }
    let (lying, away, voteless) = (those(Other::Lies), those(Other::Away), those(Other::Voteless));
    let named = [(&lying, "told to lie"), (&away, "not answering"), (&voteless, "without a vote for good")];
    let named = named.iter().filter(|(ids, _)| !ids.is_empty());
    let named: Vec<String> =
        named.map(|(ids, what)| format!("{what}: replica {}", ids.join(" and "))).collect();
    let votes = if needed == 1 { "vote" } else { "votes" };
    let beside = if is_believed { " beside its own" } else { "" };
    let why = format!(
        "replica {liar} would be one liar too many: it takes {needed} honest {votes}{beside} to agree on anything, and the others have \
         {honest} ({})",
        named.join("; ")
    );
    let cure = if others.len() - voteless.len() < needed {
        format!(
            "lost votes do not come back: to see another liar, stop the demo, delete its folder {} and start it again. This deletes all of its messages, names and keys",
            demo_folder(home).display()
        )
    } else if let Some(id) = lying.first() {
        format!("run `outvote traitor {id} honest` first")
    } else {
        let id = away.join(" and ");
        format!(
            "wait until replica {id} answers; if it was told to be mute, run `outvote traitor {id} honest` first"
        )
    };
    Some(LiarRefusal { why, cure })
}
