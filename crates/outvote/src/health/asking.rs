//! Asks the replicas for their status through a client.

use super::{Health, Observation, Reach, Survey};
use outvote_client::{Client, ClientError, ConnectionState};
use outvote_node::Status;
use outvote_node::clocks::{ClockReading, compare};
use outvote_node::status::Standing;
use outvote_types::{Committee, ReplicaId};
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::{Instant, sleep};

/// How long a new client's first attempts to connect may take before their members count as absent.
const DIAL_TIMEOUT: Duration = Duration::from_secs(2);
const DIAL_CHECK_INTERVAL: Duration = Duration::from_millis(10);

/// One member's status, and its clock.
type Response = (Status, ClockReading);

impl Health {
    /// Asks every replica once, which takes a few seconds if one of them does not respond. The
    /// client needs no identity, and this program needs no replica.
    ///
    /// # Errors
    /// Fails if the client has shut down.
    pub async fn of(client: &Client) -> Result<Self, ClientError> {
        loop {
            let committee = &client.committee().committee;
            let survey = survey(client, committee).await?;
            // A membership change gives the members other IDs.
            if client.committee().committee == *committee {
                return Ok(survey.health());
            }
        }
    }
}

async fn survey(client: &Client, committee: &Committee) -> Result<Survey, ClientError> {
    let quorum = committee.quorum()?;
    until_dialled(client).await?;
    let asked: Vec<_> = quorum.members().map(|id| tokio::spawn(ask(client.clone(), id))).collect();
    let mut responses = Vec::new();
    for response in asked {
        let response = response.await.ok().flatten();
        responses.push(response.filter(|(status, _)| status.cluster == committee.cluster_id()));
    }
    let readings: Vec<_> = responses.iter().map(|response| Some(response.as_ref()?.1)).collect();
    let comparison = compare(&readings, quorum.f());
    let connections = client.connections().await?;
    let observe = |(index, member): (usize, &outvote_types::Member)| {
        let version_mismatch = connections.get(index).and_then(|state| state.version_mismatch);
        let own = responses[index].as_ref().and_then(|(status, _)| read(status, committee));
        let mut observation = own.unwrap_or_else(|| {
            // Liars must not be able to hide an outage.
            let reach = match (version_mismatch, witnesses(&responses, committee, index) > quorum.f()) {
                (Some(_), _) => Reach::Offline,
                (None, true) => Reach::ByPeers,
                (None, false) => Reach::Unknown,
            };
            Observation { reach, version_mismatch, ..Observation::default() }
        });
        let clock = comparison.clocks.get(index).copied().flatten();
        observation.link_key = member.link_key;
        observation.own.clock_ahead_us = clock.map(|clock| clock.ahead_us);
        observation.own.clock_wrong = clock.is_some_and(|clock| clock.is_off);
        observation
    };
    let members = committee.members.iter().enumerate().map(observe).collect();
    Ok(Survey { f: quorum.f(), quorum: quorum.quorum(), members })
}

async fn until_dialled(client: &Client) -> Result<(), ClientError> {
    let deadline = Instant::now() + DIAL_TIMEOUT;
    let is_dialling = |state: &ConnectionState| !state.up && state.last_error.is_none();
    while client.connections().await?.iter().any(is_dialling) && Instant::now() < deadline {
        sleep(DIAL_CHECK_INTERVAL).await;
    }
    Ok(())
}

async fn ask(client: Client, id: ReplicaId) -> Option<Response> {
    let asked_us = u64::try_from(UNIX_EPOCH.elapsed().ok()?.as_micros()).ok()?;
    let asked_at = Instant::now();
    let status = Status::from_json(client.inspect(id, "status").await.ok()?)?;
    let clock = ClockReading::new(status.now_us, asked_us, asked_at.elapsed());
    Some((status, clock))
}

/// Reads what a replica says about itself, unless it is no member.
fn read(status: &Status, committee: &Committee) -> Option<Observation> {
    let is_behind = status.standing != Standing::Member || status.epoch != committee.epoch.0;
    let is_joining = status.standing == Standing::Newcomer;
    let own = status.replicas.get(usize::from(status.me)).cloned();
    Some(Observation {
        reach: Reach::Responds,
        own: own.or_else(|| is_joining.then(Default::default))?,
        is_behind,
        is_stalled: status.execution.as_ref().is_some_and(|execution| execution.stalled.is_some()),
        logic: status.logic.clone(),
        disk: status.disk.unwrap_or_default(),
        ..Observation::default()
    })
}

/// Returns the number of replicas that claim to reach the member at `index`.
fn witnesses(responses: &[Option<Response>], committee: &Committee, index: usize) -> usize {
    let current = responses.iter().flatten().filter(|(status, _)| status.epoch == committee.epoch.0);
    current.filter(|(status, _)| status.replicas.get(index).is_some_and(|entry| entry.reachable)).count()
}
