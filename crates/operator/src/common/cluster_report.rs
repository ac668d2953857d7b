//! Builds the cluster's status report by asking each replica about itself and merging the
//! responses.

use crate::common::address::is_loopback_address;
use crate::common::cluster_status::{ClusterStatus, MemberStatus};
use crate::common::failure::Failure;
use crate::common::status_response::StatusResponse;
use crate::common::{evidence_report, members_report};
use outvote::client::ConnectionState;
use outvote::committee::ReplicaId;
use outvote::{Client, CommitteeFile, Digest};
use outvote_node::Status;
use outvote_node::clocks::{ClockComparison, ClockReading, compare};
use outvote_node::extension::status_notes;
use outvote_node::status::{ReplicaStatus, Standing};
use outvote_transport::Connector;
use outvote_transport::overlay::key_in_address;
use outvote_util::clock::now_us;
use std::time::{Duration, Instant};

/// How long a replica may take to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How long to wait for the initial connections.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Adds each replica's machine name from the committee file to a report.
pub(crate) fn add_machine_names(report: &mut ClusterStatus, names: &[String]) {
    for (replica, name) in report.replicas.iter_mut().zip(names) {
        replica.name.clone_from(name);
    }
}

/// Asks every member of this committee for its status, without following membership changes, and
/// merges the responses.
pub async fn gather(connector: &Connector, file: CommitteeFile) -> Result<ClusterStatus, Failure> {
    let builder = Client::builder(file).connect_timeout(CONNECT_TIMEOUT).follow_changes(false);
    let client = builder.connector(connector.clone()).connect_lazy()?;
    match client.ready().await {
        Ok(()) => gather_with(&client).await,
        // No replica is reachable, but some may have said that they run another release.
        Err(_) => merge_for(&client, client.committee(), Vec::new()).await,
    }
}

/// Connects to those members of this committee that are reachable, if any is.
pub(crate) async fn connect(connector: &Connector, file: CommitteeFile) -> Option<Client> {
    let builder = Client::builder(file).connector(connector.clone());
    builder.connect_timeout(CONNECT_TIMEOUT).follow_changes(false).connect().await.ok()
}

/// Like `gather`, but uses an existing client's connections.
pub async fn gather_with(client: &Client) -> Result<ClusterStatus, Failure> {
    let file = client.committee().clone();
    let quorum = file.committee.quorum().map_err(Failure::usage)?;
    let asked = quorum.members().map(|id| {
        let client = client.clone();
        tokio::spawn(async move { request_status(&client, id).await })
    });
    let mut responses = Vec::new();
    for response in asked.collect::<Vec<_>>() {
        responses.push(response.await.ok().flatten());
    }
    merge_for(client, &file, responses).await
}

/// Merges the responses, and marks the replicas that have refused the client's wire version.
async fn merge_for(
    client: &Client,
    file: &CommitteeFile,
    responses: Vec<Option<StatusResponse>>,
) -> Result<ClusterStatus, Failure> {
    let mut report = merge(client.connector(), file, responses).await?;
    let states = client.connections().await?;
    // The states are those of the client's latest committee.
    if client.committee().committee == file.committee {
        for (replica, state) in report.replicas.iter_mut().zip(states).filter(|(one, _)| !one.reachable) {
            replica.version_mismatch = state.version_mismatch;
        }
    }
    Ok(report)
}

async fn merge(
    connector: &Connector,
    file: &CommitteeFile,
    responses: Vec<Option<StatusResponse>>,
) -> Result<ClusterStatus, Failure> {
    let committee = &file.committee;
    let quorum = committee.quorum().map_err(Failure::usage)?;
    let clocks: Vec<_> = responses.iter().map(|response| response.as_ref()?.clock).collect();
    let reports: Vec<_> = responses.iter().map(|response| Some(&response.as_ref()?.status)).collect();
    let ClockComparison { clocks, has_majority } = compare(&clocks, quorum.f());
    let replicas = quorum.members().map(|id| {
        let mut replica = replica_entry(file, responses.get(id.index()).and_then(Option::as_ref), id);
        let clock = clocks.get(id.index()).copied().flatten();
        replica.own.id = id.0;
        replica.link_key = committee.member(id).map(|member| member.link_key).unwrap_or_default();
        replica.own.clock_ahead_us = clock.map(|clock| clock.ahead_us);
        replica.own.clock_wrong = has_majority && clock.is_some_and(|clock| clock.is_off);
        replica.reached_by = reached_by(file, &reports, id);
        replica.twin_met_by = reporters(&reports, id, |entry| entry.twins_met > 0);
        replica
    });
    let proofs = evidence_report::verify(connector, file, &reports).await?;
    let mut report = ClusterStatus {
        cluster: committee.cluster_id().to_hex(),
        mode: committee.mode,
        demo: committee.demo,
        n: quorum.n(),
        f: quorum.f(),
        quorum: quorum.quorum(),
        epoch: committee.epoch.0,
        committee: committee.config_digest().to_hex(),
        clocks_agree: has_majority,
        dated_us: future_timestamp(&reports, quorum.f()),
        replicas: replicas.collect(),
        evidence: proofs.against_members,
        former_evidence: proofs.against_former_members,
        ..ClusterStatus::default()
    };
    clear_stale_leaders(&mut report);
    members_report::add(&mut report, &reports);
    Ok(report)
}

/// Returns the timestamp of new blocks, if more than `f` replicas report that it is ahead of
/// their clocks.
fn future_timestamp(reports: &[Option<&Status>], f: usize) -> Option<u64> {
    let mut values: Vec<u64> = reports.iter().flatten().filter_map(|report| report.dated_us).collect();
    values.sort_unstable_by(|a, b| b.cmp(a));
    values.get(f).copied()
}

/// Clears the leader flag of replicas that are in an old view. A replica that has just restarted
/// may still believe that it leads.
fn clear_stale_leaders(report: &mut ClusterStatus) {
    let current = report.confirmed_maximum(|replica| replica.view);
    for replica in &mut report.replicas {
        replica.own.leader &= replica.view >= current;
    }
}

/// Waits for the first attempt to connect to a key address, which takes several round trips through
/// a relay. Without this, a distant replica would appear to be offline.
async fn until_dialled(client: &Client, id: ReplicaId) {
    let is_dialling =
        |state: &ConnectionState| state.replica == id && !state.up && state.last_error.is_none();
    while client.connections().await.is_ok_and(|states| states.iter().any(is_dialling)) {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Asks a replica for its report and its clock. A replica that does not respond counts as offline.
async fn request_status(client: &Client, id: ReplicaId) -> Option<StatusResponse> {
    if client.committee().address(id).and_then(key_in_address).is_some() {
        tokio::time::timeout(CONNECT_TIMEOUT, until_dialled(client, id)).await.ok()?;
    }
    let inspect = || tokio::time::timeout(RESPONSE_TIMEOUT, client.inspect(id, "status"));
    let first = StatusResponse::parse(&inspect().await.ok()?.ok()?)?;
    // The first request may have waited for the connection, so read the clock with a second one.
    let asked_us = now_us();
    let asked_at = Instant::now();
    let second = inspect().await.ok().and_then(Result::ok);
    let took = asked_at.elapsed();
    let Some(mut second) = second.as_deref().and_then(StatusResponse::parse) else { return Some(first) };
    let reported_us = second.status.now_us;
    second.clock = (reported_us > 0).then(|| ClockReading::new(reported_us, asked_us, took));
    Some(second)
}

/// Returns what a replica says about itself. A malformed entry counts as no response.
fn replica_entry(file: &CommitteeFile, response: Option<&StatusResponse>, id: ReplicaId) -> MemberStatus {
    let mut offline = MemberStatus::default();
    offline.own.address = file.address(id).unwrap_or_default().into();
    let Some(response @ StatusResponse { status, .. }) = response else { return offline };
    // A replica with the expected key and address may use another committee file, in which case its
    // report describes another cluster.
    if ![Digest::default(), file.committee.cluster_id()].contains(&status.cluster) {
        return MemberStatus { other_cluster: short_cluster_id(&status.cluster), ..offline };
    }
    // A replica in another epoch may have another ID.
    let is_other_epoch = status.epoch != file.committee.epoch.0;
    let index = if is_other_epoch { status.me.into() } else { id.index() };
    let Some(mut own) = response.entry(index) else { return offline };
    // A member that is still copying an earlier epoch has no peer connections, and marks nobody as
    // reachable, not even itself.
    let is_behind = status.standing == Standing::Behind;
    own.reachable |= is_behind;
    let peers = (0..file.committee.members.len()).filter(|_| !is_other_epoch && !is_behind);
    let unreachable = peers.filter_map(|peer| response.entry(peer)).filter(|peer| !peer.reachable);
    let received = response.own_fields(index);
    let digest = Some((own.state_digest_at, own.state_digest.clone()));
    MemberStatus {
        own,
        rules: status.rules.clone(),
        logic: status.logic.clone(),
        digests: digest.into_iter().filter(|(_, digest)| !digest.is_empty()).collect(),
        forget_after_seconds: status.forget_after_seconds,
        cannot_reach: unreachable.map(|peer| peer.id).collect(),
        blobs: status.blobs,
        is_counting_blobs: response.is_counting_blobs(),
        disk: status.disk.unwrap_or_default(),
        used_up_budgets: status.used_up_budgets.clone(),
        notes: status_notes(status),
        execution: status.execution.clone().unwrap_or_default(),
        forgeries: status.forgeries.clone(),
        is_forgetting_late: status.forget_by_us.is_some_and(|due_us| due_us < status.now_us),
        received,
        ..offline
    }
}

/// Shortens a cluster ID to the prefix that users compare.
fn short_cluster_id(cluster: &Digest) -> String {
    cluster.to_hex().chars().take(16).collect()
}

/// Returns the IDs of the responding replicas that are connected to this one. For a replica on this
/// machine the list is empty, because others cannot reach it if this client cannot.
fn reached_by(file: &CommitteeFile, reports: &[Option<&Status>], id: ReplicaId) -> Vec<u16> {
    let is_remote = file.address(id).is_some_and(|address| !is_loopback_address(address));
    let connected = reporters(reports, id, |entry| entry.reachable);
    connected.into_iter().filter(|other| is_remote && *other != id.0).collect()
}

/// Returns the IDs of the replicas whose entry for replica `id` makes this claim.
fn reporters(reports: &[Option<&Status>], id: ReplicaId, claim: fn(&ReplicaStatus) -> bool) -> Vec<u16> {
    let entries = reports.iter().map(|report| (*report)?.replicas.get(id.index()));
    (0..).zip(entries).filter(|(_, entry)| entry.is_some_and(claim)).map(|(other, _)| other).collect()
}

#[cfg(test)]
mod tests;
