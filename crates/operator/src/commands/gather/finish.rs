//! The last steps: wait for the change, print the owner's link, and offer to install a service.

use super::{Context, POLL_INTERVAL};
use crate::commands::restore::backup::install_latest_committee;
use crate::commands::start::{StartedReplica, report_membership_changes};
use crate::common::failure::Failure;
use crate::common::output::note;
use crate::common::remedy_delay::RemedyDelay;
use crate::hooks::Hooks;
use crate::membership::short;
use crate::service::{Scope, Service, check_https_port};
use outvote::replica::Status;
use outvote::replica::status::ChangeStatus;
use outvote::{CommitteeFile, Digest, NodeHandle};
use outvote_types::{Epoch, SignedChange};
use serde_json::{Value, json};
use std::io::{IsTerminal as _, stdout};
use std::path::Path;
use std::time::Instant;

/// Describes what an open change is waiting for.
pub(super) fn describe_progress(change: &ChangeStatus, delay: &RemedyDelay) -> String {
    let ChangeStatus { id, approved_by, needed, waits_for, obstacle, remedy, .. } = change;
    if approved_by.len() < *needed {
        return format!(
            "The change has {} of the {needed} approvals that it needs. Members approve it with `outvote \
             committee approve {}`.",
            approved_by.len(),
            short(&id.to_hex())
        );
    }
    let remedy = delay.sentence(*obstacle, remedy, Instant::now());
    format!("Waiting: {waits_for}.{remedy}")
}

/// Waits until the change `id`, which was proposed in `epoch`, has taken effect on this
/// replica. Without an ID, any change will do.
pub(super) async fn wait_for_change(
    context: &Context<'_>,
    handle: &NodeHandle,
    epoch: Epoch,
    id: Option<Digest>,
) -> Result<(), Failure> {
    let Some(id) = id else {
        handle.until_after(epoch).await;
        return Ok(());
    };
    let delay = RemedyDelay::default();
    while tokio::time::timeout(POLL_INTERVAL, handle.until_after(epoch)).await.is_err() {
        let change = handle.changes().into_iter().find(|change| change.id == id);
        context.terminal.status(change.as_ref().map_or_else(
            || "The change is no longer open. To propose it again, restart this command.".into(),
            |change| describe_progress(change, &delay),
        ));
    }
    let lineage = handle.lineage();
    let mut changes = lineage.proofs().iter().filter_map(|proof| SignedChange::of(proof.border()?));
    if !changes.any(|signed| signed.change.id() == id) {
        note(
            "warning: another membership change took effect first, so the new machine has not joined. Invite it again.",
        );
    }
    Ok(())
}

/// Waits until this replica and a quorum of its committee have entered the new epoch.
///
/// A replica learns of a change before it has copied the last blocks. Until the new members have
/// these blocks, the cluster stops if the old members are switched off (H21), so reporting success
/// any earlier would be misleading.
pub(super) async fn wait_for_quorum(context: &Context<'_>, handle: &NodeHandle) {
    let mut reports = handle.reports();
    let is_settled = |report: &Status| {
        let has_quorum = report.entered.contains(&report.me) && report.entered.len() >= report.quorum;
        has_quorum || handle.place().is_none()
    };
    while tokio::time::timeout(POLL_INTERVAL, reports.wait_for(is_settled)).await.is_err() {
        let Status { entered, n, quorum, .. } = handle.report();
        context.terminal.status(format!(
            "The change has taken effect, and {} of the {n} replicas have started. The cluster needs {quorum}, \
             so keep this command running on every machine.",
            entered.len()
        ));
    }
}

/// Tells the founder that the cluster runs. The text leaves out the owner's private link, because
/// the token follows, and the two must not be copied and sent together.
pub(super) async fn report_single_replica(
    context: &Context<'_>,
    replica: &StartedReplica,
) -> Result<(), Failure> {
    let event = json!({"event": "started"});
    let later = match describe_owner_link(context, replica).await {
        Some(_) => " Your own link into it follows when the others have joined.",
        None => "",
    };
    context.terminal.event(event, &format!("The cluster is running, so far only on this machine.{later}"))
}

/// Reports the cluster of which this machine is now a member.
pub(super) async fn report_membership(
    context: &Context<'_>,
    replica: &StartedReplica,
) -> Result<(), Failure> {
    context.dir.forget_token()?;
    outvote_node::succession::clean_up(&context.dir.home);
    install_latest_committee(&context.dir.home);
    let (event, text) = describe_membership(context, replica.handle.committee())?;
    let link = describe_owner_link(context, replica).await.map(|message| {
        let advice = context.hooks.joining_advice(&context.dir.home, replica.handle.committee());
        format!("\n{message}{}", advice.map(|advice| format!("\n{advice}")).unwrap_or_default())
    });
    let backup = "To keep the data safe, run `outvote backup DIR`, or set backup.dir for a daily backup.";
    context.terminal.event(event, &format!("{text}\n{backup}{}", link.unwrap_or_default()))
}

pub(super) fn report_running_replica(context: &Context<'_>, file: &CommitteeFile) -> Result<(), Failure> {
    let (event, text) = describe_membership(context, file)?;
    let text =
        format!("{text}\nThe replica is already running. To add a machine, run `outvote gather --invite`.");
    context.terminal.event(event, &text)
}

fn describe_membership(context: &Context<'_>, file: &CommitteeFile) -> Result<(Value, String), Failure> {
    let committee = &file.committee;
    let mode = committee.mode.name();
    let quorum = committee.quorum().map_err(Failure::failed)?;
    let id = committee.members.iter().position(|member| *member == context.dir.own);
    let role = id.map_or_else(|| "no longer a member".into(), |id| format!("replica {id}"));
    let event = json!({"event": "joined", "id": id, "mode": mode, "n": quorum.n(), "cluster": committee.cluster_id().to_hex()});
    Ok((event, format!("This machine is {role}. The cluster is {mode}: {quorum}.")))
}

/// Returns the text that leads the owner into the application. It contains the link only on a
/// terminal, because other output may be logged.
async fn describe_owner_link(context: &Context<'_>, replica: &StartedReplica) -> Option<String> {
    let StartedReplica { handle, own, network, .. } = replica;
    let invitation = context.hooks.owner_invitation(handle, own, network).await?;
    Some(if stdout().is_terminal() { invitation.secret } else { invitation.advice })
}

/// Returns true if the owner wants the replica to run as a service.
pub(super) async fn offer_service(context: &Context<'_>) -> bool {
    let options = context.options;
    if options.service || !options.expect.is_empty() || !crate::service::is_available() {
        return options.service;
    }
    if let Err(advice) = check_https_port(&options.home, Scope::of_this_user()) {
        note(&format!("warning: {advice}"));
        return false;
    }
    let question = if cfg!(windows) {
        "Keep the replica running in the background, and start it when you log on?"
    } else {
        "Keep the replica running after you log out, and start it at boot?"
    };
    context.terminal.confirm(question, Some(true)).await == Some(true)
}

/// Installs and starts the service. This process's own replica must have stopped.
pub(super) fn install_service(home: &Path) -> Result<(), Failure> {
    let installed = Service::for_home(home, Scope::of_this_user()).and_then(|service| service.install());
    let installed = installed.inspect_err(|_| {
        note("This machine is a member, but its replica is not running now. Start it with `outvote start`.");
    })?;
    note(&installed.to_string());
    Ok(())
}

/// Keeps the replica in the foreground, as `outvote start` does. Never returns.
pub(super) async fn keep_running(hooks: &dyn Hooks, replica: &StartedReplica) {
    note(
        "The replica runs until you stop this command. Start it again with `outvote start`, using the same --home if you passed one.",
    );
    report_membership_changes(hooks, &replica.handle, &replica.own).await;
}
