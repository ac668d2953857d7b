//! Builds the cluster's status report by asking each replica about itself and merging the
//! responses.

use crate::common::address::is_loopback_address;
use crate::common::failure::Failure;
use crate::common::time_format::now_us;
use crate::common::{evidence_report, members_report};
use outvote::{Client, CommitteeFile, ConnectionState, ReplicaId};
use outvote_node::clocks::{ClockComparison, ClockOffset, ClockReading, compare};
use outvote_text::escape;
use outvote_transport::overlay::key_in_address;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// How long a replica may take to respond.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);

/// How long to wait for the initial connections.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Adds each replica's machine name from the committee file to a report.
pub fn add_machine_names(report: &mut Value, names: &[String]) {
    let replicas = report["replicas"].as_array_mut().into_iter().flatten();
    for (replica, name) in replicas.zip(names) {
        replica["name"] = name.as_str().into();
    }
}

/// Asks every member of this committee for its status, without following membership changes, and
/// merges the responses.
pub async fn gather(file: CommitteeFile) -> Result<Value, Failure> {
    match Client::builder(file.clone()).patience(CONNECT_TIMEOUT).follow_changes(false).connect().await {
        Ok(client) => gather_with(&client).await,
        // If no replica is reachable, report them all as offline.
        Err(_) => merge(&file, Vec::new()).await,
    }
}

/// Like `gather`, but uses an existing client's connections.
pub async fn gather_with(client: &Client) -> Result<Value, Failure> {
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
    merge(&file, responses).await
}

/// A replica's report and its clock reading. Older versions do not report their clock.
type StatusResponse = (Value, Option<ClockReading>);

async fn merge(file: &CommitteeFile, responses: Vec<Option<StatusResponse>>) -> Result<Value, Failure> {
    let committee = &file.committee;
    let quorum = committee.quorum().map_err(Failure::usage)?;
    let clocks: Vec<_> =
        responses.iter().map(|response| response.as_ref().and_then(|(_, clock)| *clock)).collect();
    let reports: Vec<_> = responses.into_iter().map(|response| response.map(|(report, _)| report)).collect();
    let reports = reports.as_slice();
    let ClockComparison { clocks, has_majority } = compare(&clocks, quorum.f());
    let mut replicas: Vec<Value> = quorum.members().map(|id| replica_entry(file, reports, id)).collect();
    for (id, replica) in replicas.iter_mut().enumerate() {
        let found: Option<ClockOffset> = clocks.get(id).copied().flatten();
        replica["clock_ahead_us"] = found.map(|clock| clock.ahead_us).into();
        replica["clock_wrong"] = (has_majority && found.is_some_and(|clock| clock.is_off)).into();
    }
    clear_stale_leaders(&mut replicas, quorum.f());
    let proofs = evidence_report::verify(file, reports).await?;
    let mut report = json!({
        "cluster": committee.cluster_id().to_hex(), "mode": committee.mode.name(), "demo": committee.demo,
        "n": quorum.n(), "f": quorum.f(), "quorum": quorum.quorum(), "epoch": committee.epoch.0,
        "clocks_agree": has_majority, "dated_us": future_timestamp(reports, quorum.f()),
        "replicas": replicas, "evidence": proofs.against_members, "former_evidence": proofs.against_former_members,
    });
    members_report::add(&mut report, committee, reports, quorum.f());
    Ok(report)
}

/// Returns the highest value of `field` that an honest replica supports, assuming that up to `f`
/// replicas exaggerate. If at most `f` respond, returns the lowest value.
fn confirmed_maximum(replicas: &[Value], field: &str, f: usize) -> Option<u64> {
    let reachable = replicas.iter().filter(|replica| replica["reachable"] == true);
    let mut values: Vec<u64> = reachable.filter_map(|replica| replica[field].as_u64()).collect();
    values.sort_unstable_by(|a, b| b.cmp(a));
    values.get(f).or(values.last()).copied()
}

/// Returns the cluster's progress in `field`, discounting `f` possible liars. Replicas with a lower
/// value are behind.
pub fn confirmed_progress(report: &Value, field: &str) -> u64 {
    let f = report["f"].as_u64().and_then(|f| usize::try_from(f).ok()).unwrap_or(0);
    report["replicas"].as_array().and_then(|replicas| confirmed_maximum(replicas, field, f)).unwrap_or(0)
}

/// Returns the timestamp of new messages, if more than `f` replicas report that it is ahead of
/// their clocks.
fn future_timestamp(reports: &[Option<Value>], f: usize) -> Option<u64> {
    let mut values: Vec<u64> =
        reports.iter().flatten().filter_map(|report| report["dated_us"].as_u64()).collect();
    values.sort_unstable_by(|a, b| b.cmp(a));
    values.get(f).copied()
}

/// Clears the leader flag of replicas that are in an old view. A replica that has just restarted
/// may still believe that it leads.
fn clear_stale_leaders(replicas: &mut [Value], f: usize) {
    let Some(current) = confirmed_maximum(replicas, "view", f) else { return };
    for replica in replicas {
        if replica["view"].as_u64().is_some_and(|view| view < current) {
            replica["leader"] = false.into();
        }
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
    let read = |response: String| serde_json::from_str::<Value>(&response).ok();
    let first = read(inspect().await.ok()?.ok()?)?;
    // The first request may have waited for the connection, so read the clock with a second one.
    let (asked_us, asked_at) = (now_us(), Instant::now());
    let second = inspect().await.ok().and_then(Result::ok).and_then(read);
    let took = asked_at.elapsed();
    let reported_us = second.as_ref().and_then(|report| report["now_us"].as_u64());
    Some((
        second.unwrap_or(first),
        reported_us.map(|reported_us| ClockReading::new(reported_us, asked_us, took)),
    ))
}

fn replica_entry(file: &CommitteeFile, reports: &[Option<Value>], id: ReplicaId) -> Value {
    // A replica may send arbitrary JSON. A malformed entry counts as no response.
    let report = reports.get(id.index()).and_then(Option::as_ref).unwrap_or(&Value::Null);
    let own_cluster = file.committee.cluster_id().to_hex();
    // A replica with the expected key and address may use another committee file, in which case its
    // report describes another cluster.
    let other_cluster =
        report["cluster"].as_str().filter(|theirs| *theirs != own_cluster).unwrap_or_default();
    // A replica in another epoch may have another ID.
    let is_other_epoch = report["epoch"].as_u64().is_some_and(|epoch| epoch != file.committee.epoch.0);
    let place = report["me"].as_u64().filter(|_| is_other_epoch).and_then(|me| usize::try_from(me).ok());
    let own = report["replicas"][place.unwrap_or(id.index())].clone();
    if let (true, Value::Object(mut own)) = (other_cluster.is_empty(), own) {
        // A member that is still copying an earlier epoch has no peer connections, and marks
        // nobody as reachable, not even itself.
        let is_behind = report["standing"] == "behind";
        if is_behind {
            own.insert("reachable".into(), true.into());
        }
        let others = report["replicas"].as_array().filter(|_| !is_other_epoch && !is_behind);
        let others = others.into_iter().flatten();
        let unreachable = others.filter(|other| other["reachable"] == false).map(|other| other["id"].clone());
        for value in own.values_mut() {
            if let Value::String(text) = value {
                // Escape line breaks, so that a replica cannot forge a line about another replica
                // in the output.
                *text = escape(text).into_owned();
            }
        }
        own.insert("id".into(), id.0.into());
        own.insert("cannot_reach".into(), unreachable.collect());
        own.insert("reached_by".into(), reached_by(file, reports, id));
        own.insert("other_cluster".into(), "".into());
        // Older versions report only `observer`, so derive `may_vote` from it.
        let may_vote = own.get("observer") != Some(&true.into());
        own.entry("may_vote").or_insert(may_vote.into());
        own.insert("twin_met_by".into(), duplicate_detected_by(reports, id));
        // Older versions report no rules version, and know only the first.
        own.insert("engine_rules".into(), report["engine_rules"].as_u64().unwrap_or(1).into());
        for service in ["blobs", "push", "execution"] {
            own.extend(report.get(service).map(|status| (service.into(), status.clone())));
        }
        return own.into();
    }
    json!({
        "id": id.0, "pid": 0, "address": file.address(id).unwrap_or_default(), "reachable": false, "leader": false,
        "view": 0, "committed": 0, "executed": 0, "stable_checkpoint": 0, "state_digest": "", "state_digest_at": 0,
        "sitting_out": false, "behaviour": "", "may_vote": null, "cannot_reach": [], "reached_by": reached_by(file, reports, id),
        "other_cluster": short_cluster_id(other_cluster),
        "twin_met_by": duplicate_detected_by(reports, id),
    })
}

/// Shortens a cluster ID to the prefix that users compare.
fn short_cluster_id(cluster: &str) -> String {
    escape(&cluster.chars().take(16).collect::<String>()).into_owned()
}

/// Returns the IDs of the responding replicas that are connected to this one. For a replica on this
/// machine the list is empty, because others cannot reach it if this client cannot.
fn reached_by(file: &CommitteeFile, reports: &[Option<Value>], id: ReplicaId) -> Value {
    let is_reached = |report: &Option<Value>| {
        report.as_ref().is_some_and(|report| report["replicas"][id.index()]["reachable"] == true)
    };
    let others =
        reports.iter().enumerate().filter(|(other, report)| *other != id.index() && is_reached(report));
    let is_remote = file.address(id).is_some_and(|address| !is_loopback_address(address));
    others.filter(|_| is_remote).map(|(other, _)| other).collect()
}

/// Returns the IDs of the replicas that have detected a second process with this replica's keys.
fn duplicate_detected_by(reports: &[Option<Value>], id: ReplicaId) -> Value {
    let others = reports.iter().flatten();
    let others = others.filter(|other| other["replicas"][id.index()]["twins_met"].as_u64() > Some(0));
    others.map(|other| other["me"].clone()).collect()
}
