//! Polls the other members for their voting status, clocks, disks, state digests and evidence.
//!
//! Peer connections carry only consensus messages. The members are therefore polled through the
//! client protocol instead.

use super::clocks::{ClockComparison, ClockReading, compare};
use super::evidence_exchange::{Examined, OfferedProof};
use crate::process::{Clock, DiskStatus, Identity, PeerDisks, SharedStatus, Status};
use crate::serving::ServingState;
use outvote_crypto::Scheme;
use outvote_transport::{FrameReader, FrameWriter, Limits};
use outvote_types::{Blob, Digest, ReplicaId, Sequence, ToClient, ToReplica, decode, encode};
use serde::Deserialize;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The interval between polls. Members are polled in turn, so the total rate is one request per
/// second regardless of the cluster's size.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest pause between two rounds while the cluster is quiet (T9). A report has kilobytes.
const QUIET_PAUSE: Duration = Duration::from_secs(900);
/// The timeout for a member's response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(2);
/// The maximum size of a response: a report of 1 MiB plus framing.
const ANSWER_BYTES_MAX: usize = (1 << 20) + 1024;

/// The fields of a member's status report that are used here. All other fields are ignored.
#[derive(Deserialize)]
struct PeerStatus {
    /// The member's wall clock.
    now_us: u64,
    replicas: Vec<ReportedReplica>,
    #[serde(default)]
    disk: DiskStatus,
    #[serde(default)]
    evidence: Vec<OfferedProof>,
    #[serde(default)]
    former_evidence: Vec<OfferedProof>,
}

#[derive(Deserialize)]
struct ReportedReplica {
    id: u16,
    #[serde(default)]
    observer: bool,
    #[serde(default)]
    state_digest: String,
    #[serde(default)]
    state_digest_at: u64,
}

/// The latest information about one member.
#[derive(Clone, Copy, Debug, Default)]
struct Member {
    /// Whether the member may vote, according to the member itself.
    may_vote: Option<bool>,
    /// The member's clock, if it responded to the latest poll.
    clock: Option<ClockReading>,
    /// Whether the member's disk was nearly full when it last responded.
    is_nearly_full: bool,
}

/// The parts of a member's response.
struct Polled {
    member: Member,
    digest: Option<(Sequence, Digest)>,
    proofs: Vec<OfferedProof>,
}

/// A client connection to one member.
struct Connection {
    reader: FrameReader,
    writer: FrameWriter,
}

/// Polls all members in turn until the epoch ends.
pub(crate) async fn poll_members(state: Arc<ServingState>, scheme: Arc<dyn Scheme>) {
    let identity = state.identity();
    let status = &state.status;
    let committee = &identity.committee.committee;
    let n = committee.members.len();
    let f = committee.quorum().map_or(0, outvote_types::Quorum::f);
    let mut members = vec![Member::default(); n];
    members[identity.me.index()].clock = Some(ClockReading::OWN);
    let mut connections: Vec<Option<Connection>> = members.iter().map(|_| None).collect();
    let mut examined: Vec<Examined> = members.iter().map(|_| Examined::default()).collect();
    status.comparison().forget_peers();
    status.space.set_peers(PeerDisks::default());
    loop {
        let mut may_pause = status.is_quiet();
        // This replica's own turn also sleeps, so that the loop does not spin in a single-replica
        // cluster.
        for id in (0..).map(ReplicaId).take(n) {
            tokio::time::sleep(POLL_INTERVAL).await;
            may_pause &= status.is_quiet();
            if id == identity.me {
                continue;
            }
            let member = &mut members[id.index()];
            let connection = &mut connections[id.index()];
            let mut answer = None;
            if status.reaches(id) {
                answer = tokio::time::timeout(RESPONSE_TIMEOUT, asked(&state, id, connection))
                    .await
                    .ok()
                    .flatten();
                may_pause &= answer.is_some();
            }
            if answer.is_none() {
                // Close the connection, because a request may have been only partly sent.
                *connection = None;
            }
            // Without a response, only the clock is forgotten. A lost vote is never regained.
            *member = answer.as_ref().map_or(Member { clock: None, ..*member }, |answer| answer.member);
            let disks = peer_disks(identity, status, &members);
            status.space.set_peers(disks);
            // D29: refused writes leave the cluster quiet, but must resume once there is space.
            may_pause &= disks.nearly_full == 0;
            let clocks: Vec<_> = members.iter().map(|member| member.clock).collect();
            status.change(|report| note(report, &members, &compare(&clocks, f)));
            if let Ok(quorum) = committee.quorum() {
                // A state that is being replaced is known to differ.
                let digest =
                    answer.as_ref().and_then(|answer| answer.digest).filter(|_| !status.is_repairing());
                status.comparison().record_peer(id, digest, quorum);
            }
            if let Some(answer) = answer {
                examined[id.index()].collect(&state, &scheme, answer.proofs).await;
            }
        }
        // Pause only after a complete round that has seen the outcome of the latest activity. A
        // warning about a clock must disappear as soon as the clock has been set.
        if may_pause && status.read(are_clocks_right) {
            // An idle connection may be closed meanwhile, which would make the next poll fail.
            connections.fill_with(|| None);
            let round_ended = Instant::now();
            while status.is_quiet() && !status.space.is_nearly_full() && round_ended.elapsed() < QUIET_PAUSE {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        }
    }
}

fn peer_disks(identity: &Identity, status: &SharedStatus, members: &[Member]) -> PeerDisks {
    let quorum = identity.committee.committee.quorum().map_or(0, outvote_types::Quorum::quorum);
    let mut disks = PeerDisks { quorum, ..PeerDisks::default() };
    for (id, member) in (0..).map(ReplicaId).zip(members) {
        if id != identity.me && status.reaches(id) && member.may_vote != Some(false) {
            disks.nearly_full += usize::from(member.is_nearly_full);
            disks.with_space += usize::from(!member.is_nearly_full);
        }
    }
    disks
}

fn are_clocks_right(report: &Status) -> bool {
    report.clocks_agree && !report.replicas.iter().any(|entry| entry.clock_wrong)
}

/// Updates the report with the members' self-reported status and the clock comparison. Returns true
/// if the report changed.
fn note(report: &mut Status, members: &[Member], clocks: &ClockComparison) -> bool {
    let me = report.me;
    let mut changed = std::mem::replace(&mut report.clocks_agree, clocks.has_majority) != clocks.has_majority;
    for ((id, member), clock) in (0..).map(ReplicaId).zip(members).zip(&clocks.clocks) {
        changed |= report.change_entry(id, |entry| {
            if entry.id != me {
                entry.may_vote = member.may_vote;
                entry.observer = member.may_vote == Some(false);
            }
            entry.clock_ahead_us = clock.map(|clock| clock.ahead_us);
            let is_wrong = clocks.has_majority && clock.is_some_and(|clock| clock.is_off);
            if is_wrong && !entry.clock_wrong {
                tracing::warn!(
                    replica = entry.id,
                    ahead_ms = entry.clock_ahead_us.map(|ahead_us| ahead_us / 1000),
                    "a replica's clock differs from the majority's: synchronise it with NTP"
                );
            }
            entry.clock_wrong = is_wrong;
        });
    }
    changed
}

async fn asked(state: &ServingState, id: ReplicaId, connection: &mut Option<Connection>) -> Option<Polled> {
    let (status, clock) = ask_status(state, id, connection).await?;
    let own = status.replicas.iter().find(|entry| entry.id == id.0)?;
    let digest = Digest::from_hex(&own.state_digest).map(|digest| (Sequence(own.state_digest_at), digest));
    let member = Member {
        may_vote: Some(!own.observer),
        clock: Some(clock),
        is_nearly_full: status.disk.is_nearly_full(),
    };
    Some(Polled {
        member,
        digest,
        proofs: status.evidence.into_iter().chain(status.former_evidence).collect(),
    })
}

async fn ask_status(
    state: &ServingState,
    id: ReplicaId,
    connection: &mut Option<Connection>,
) -> Option<(PeerStatus, ClockReading)> {
    let file = &state.identity().committee;
    if connection.is_none() {
        let limits = Limits { bulk_frame_max: ANSWER_BYTES_MAX, ..Limits::default() };
        let key = file.committee.member(id)?.link_key;
        let (reader, writer) = state.connector.connect(file.address(id)?, key, &limits).await.ok()?;
        *connection = Some(Connection { reader, writer });
    }
    let Connection { reader, writer } = connection.as_mut()?;
    let query = ToReplica::Inspect { id: 0, what: Blob::new(b"status".to_vec())? };
    let asked_us = Clock::wall().0;
    let asked_at = Instant::now();
    writer.send(&[encode(&query)]).await.ok()?;
    loop {
        let frame = reader.next().await.ok()??;
        let took = asked_at.elapsed();
        if let ToClient::Report { json, .. } = decode(&frame).ok()? {
            let status: PeerStatus = serde_json::from_slice(&json).ok()?;
            let clock = ClockReading::new(status.now_us, asked_us, took);
            return Some((status, clock));
        }
    }
}
