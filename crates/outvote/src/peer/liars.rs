//! Collects and verifies the proofs that a voter has lied.

use super::people::People;
use super::supervisor::{Running, State};
use outvote_crypto::{Checker, Ed25519, KeyPair, Scheme};
use outvote_node::{NodeHandle, Status};
use outvote_session::evidence_file::read_evidence;
use outvote_types::ReplicaId;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// How often a peer without a vote asks the voters, because its own replica sees no votes.
const ASKING_INTERVAL: Duration = Duration::from_secs(10);
/// B3: the proofs that are read from each list of one report.
const PROOFS_MAX: usize = 64;

/// Adds the valid proofs in a report, which may itself come from a liar.
pub(super) fn record(report: &Status, node: &NodeHandle, people: &People, state: &watch::Sender<State>) {
    let current = report.evidence.iter().map(|entry| &entry.proof).take(PROOFS_MAX);
    let former = report.former_evidence.iter().flatten().map(|entry| &entry.proof).take(PROOFS_MAX);
    for proof in current.chain(former).filter_map(|text| read_evidence(text).ok()) {
        // A checker only verifies, so its own key does not matter.
        let scheme: Arc<dyn Scheme> = Arc::new(Ed25519::new(KeyPair::from_seed([0; 32])));
        let accused = node.lineage().committees().into_iter().rev().find_map(|(_, committee)| {
            let charge = Checker::new(committee.clone(), Arc::clone(&scheme)).check_evidence(&proof)?;
            people.member(committee.member(charge.accused)?.link_key)
        });
        if let Some(who) = accused.filter(|who| !state.borrow().liars.contains_key(who)) {
            state.send_modify(|state| drop(state.liars.insert(who, proof)));
        }
    }
}

/// Asks the voters for their proofs whenever this peer has no vote. Never returns.
pub(super) async fn ask_voters(running: &Running, people: &People, state: &watch::Sender<State>) {
    let Running { node, client } = running;
    loop {
        let voters = if node.place().is_none() { client.committee().committee.members.len() } else { 0 };
        for id in (0..).map(ReplicaId).take(voters) {
            if let Some(report) = client.inspect(id, "evidence").await.ok().and_then(Status::from_json) {
                record(&report, node, people, state);
            }
        }
        tokio::time::sleep(ASKING_INTERVAL).await;
    }
}
