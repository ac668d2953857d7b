//! Reports a restored replica's way back into the committee.

use super::backup::{advise_users, install_latest_committee};
use crate::commands::start::{StartedReplica, report_membership_changes};
use crate::common::failure::Failure;
use crate::common::output::{Output, line, note};
use crate::common::remedy_delay::RemedyDelay;
use crate::hooks::Hooks;
use crate::membership::short;
use outvote::replica::status::ChangeObstacle;
use outvote::replica::status::ChangeStatus;
use outvote::{NodeDir, NodeHandle};
use outvote_crypto::KeyPair;
use outvote_node::renewal;
use serde_json::json;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Reports progress until the replica votes, and then keeps it running. Returns false as soon as
/// the old keys turn out to be no member's.
pub(super) async fn follow(
    hooks: &dyn Hooks,
    replica: &StartedReplica,
    has_backup: bool,
    output: Output,
) -> Result<bool, Failure> {
    let StartedReplica { handle, own, .. } = replica;
    let home = NodeDir::new(handle.home());
    let previous: Vec<_> = renewal::previous_keys(&home)?.iter().map(KeyPair::public_key).collect();
    let mut shown = String::new();
    let delay = RemedyDelay::default();
    let id = loop {
        let report = handle.report();
        let lineage = handle.lineage();
        let place =
            (0..).zip(lineage.present().members.iter()).find(|(_, member)| *member == own).map(|(id, _)| id);
        if let Some(me) = place.filter(|me| report.entered.contains(me)) {
            break me;
        }
        let is_member = |key| lineage.present().members.iter().any(|member| member.consensus_key == key);
        let was_member = previous.iter().any(|key| lineage.base().former_keys.contains(key));
        if place.is_none() && was_member && !previous.iter().copied().any(is_member) {
            return Ok(false);
        }
        let status = describe(handle, &own.consensus_key.to_hex(), &delay);
        if place.is_none() && status != shown {
            note(&status);
            shown = status;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    };
    install_latest_committee(&home);
    if output == Output::Json {
        line(&json!({"event": "restored", "id": id}).to_string())?;
    }
    if has_backup {
        advise_users(hooks, &home);
    }
    note(&format!(
        "This machine is replica {id} and votes again. Its keys are new, so run `outvote backup DIR` now.\nThe \
         replica runs until you stop this command. Start it again with `outvote start`, or with its service."
    ));
    report_membership_changes(hooks, handle, own).await;
    Ok(true)
}

fn describe(handle: &NodeHandle, key: &str, delay: &RemedyDelay) -> String {
    let is_own = |change: &ChangeStatus| change.come.iter().any(|new| new.consensus_key.to_hex() == key);
    let Some(change) = handle.changes().into_iter().find(is_own) else {
        return "Contacting the other replicas at the addresses in config/committee.toml.".into();
    };
    let ChangeStatus { id, approved_by, needed, waits_for, come, .. } = &change;
    if approved_by.len() >= *needed {
        return format!("The other replicas have approved the new keys. Waiting: {waits_for}.");
    }
    match come.first().filter(|new| new.obstacle != ChangeObstacle::None) {
        Some(new) if new.obstacle == ChangeObstacle::CannotReachMembers => {
            let remedy = "This replica can rejoin only while a quorum is running. If too many replicas are gone for \
                good, stop this command and start a successor cluster instead, as `outvote doctor` explains";
            format!("Waiting: {}.{}", new.waits_for, delay.sentence(new.obstacle, remedy, Instant::now()))
        }
        Some(new) => {
            format!(
                "Waiting: {}.{}",
                new.waits_for,
                delay.sentence(new.obstacle, &new.remedy, Instant::now())
            )
        }
        None => format!(
            "The state is copied, and the other replicas should approve within ten seconds. They do not \
             if the old replica has been online since this request, has lied or was replaced within a day, or if \
             their operators have turned this off. Their operators must then run `outvote committee approve {}`.",
            short(&id.to_hex())
        ),
    }
}
