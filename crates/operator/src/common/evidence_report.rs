//! Verifies the evidence in the replicas' reports, and attributes it to the current members.
//!
//! A replica can claim anything about anybody, so only the signed bytes count (X2). They are
//! checked against the committee of their epoch, and the accused is then identified by its key,
//! because replica numbers can change between epochs.

use crate::common::failure::Failure;
use outvote::CommitteeFile;
use outvote::committee::{Committee, LatestCommittee};
use outvote::membership::learner_code;
use outvote_crypto::{Checker, CommitteeChain, Ed25519};
use outvote_node::Status;
use outvote_session::evidence_file::read_evidence;
use outvote_transport::Connector;
use outvote_types::Evidence;
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// The number of proofs that are read from one list, for each member and epoch. An honest replica
/// keeps one for each member and rule (X4).
const PROOFS_MAX: usize = 16;

/// The description of a proof whose signatures this process has verified.
#[derive(Clone, Debug, Serialize)]
pub struct VerifiedProof {
    /// The liar's current number, or `None` if it has left the committee.
    pub accused: Option<u16>,
    pub accused_code: String,
    pub accused_key: String,
    /// The liar's number in the proof's `epoch`.
    pub accused_then: u16,
    pub epoch: u64,
    pub id: String,
    /// The signed bytes in hexadecimal, if a replica has supplied them.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub proof: String,
    pub rule: &'static str,
    pub sequence: u64,
    pub view: u64,
}

impl VerifiedProof {
    /// Identifies the lie, of which different replicas may hold different proofs.
    fn lie(&self) -> (&str, u64, &str, u64, u64) {
        (&self.accused_key, self.epoch, self.rule, self.view, self.sequence)
    }
}

/// Verifies proofs against a cluster's committees.
pub struct EvidenceChecker {
    /// The newest committee first.
    committees: Vec<(Committee, Checker)>,
}

impl std::fmt::Debug for EvidenceChecker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EvidenceChecker").finish_non_exhaustive()
    }
}

impl EvidenceChecker {
    /// Takes the committees in the order of their epochs. The last one is the current committee.
    pub fn new(committees: Vec<Committee>) -> Result<Self, Failure> {
        let scheme =
            Ed25519::generate().map_err(|error| Failure::failed(format!("no random bytes: {error}")))?;
        let scheme = Arc::new(scheme);
        let with_checker =
            |committee: Committee| (committee.clone(), Checker::new(committee, scheme.clone()));
        Ok(Self { committees: committees.into_iter().rev().map(with_checker).collect() })
    }

    /// Describes a proof, or returns `None` if it is invalid.
    pub fn describe(&self, proof: &Evidence) -> Option<VerifiedProof> {
        let mut verdicts =
            self.committees.iter().map(|(committee, checker)| (committee, checker.check_evidence(proof)));
        let (committee, charge) = verdicts.find_map(|(committee, charge)| Some((committee, charge?)))?;
        let liar = committee.member(charge.accused)?;
        let current = self.committees.first()?.0.members.iter().position(|member| member == liar);
        Some(VerifiedProof {
            accused: current.and_then(|index| index.try_into().ok()),
            accused_code: learner_code(liar),
            accused_key: liar.consensus_key.to_hex(),
            accused_then: charge.accused.0,
            epoch: committee.epoch().0,
            id: proof.id().to_hex(),
            proof: String::new(),
            rule: charge.rule.describe(),
            sequence: charge.sequence.0,
            view: charge.view.0,
        })
    }
}

/// The verified evidence of a cluster, with one entry for each lie.
#[derive(Debug, Default)]
pub(crate) struct Proofs {
    pub(crate) against_members: Vec<VerifiedProof>,
    pub(crate) against_former_members: Vec<VerifiedProof>,
}

/// Verifies the proofs in these reports of the members of `file`.
pub(crate) async fn verify(
    connector: &Connector,
    file: &CommitteeFile,
    reports: &[Option<&Status>],
) -> Result<Proofs, Failure> {
    let epochs = usize::try_from(file.committee.epoch().0).unwrap_or(usize::MAX).saturating_add(1);
    let limit = (PROOFS_MAX * file.committee.members.len()).saturating_mul(epochs);
    let mut offered = Vec::new();
    for report in reports.iter().flatten() {
        offered.extend(report.evidence.iter().take(limit).map(|entry| entry.proof.as_str()));
        offered.extend(report.former_evidence.iter().flatten().take(limit).map(|entry| entry.proof.as_str()));
    }
    if offered.is_empty() {
        return Ok(Proofs::default());
    }
    let checker = EvidenceChecker::new(committees_until(connector, file).await)?;
    let mut found = Vec::<VerifiedProof>::new();
    let mut examined = BTreeSet::new();
    for proof in offered.into_iter().filter(|proof| examined.insert(*proof)) {
        let Some(mut entry) = read_evidence(proof).ok().and_then(|read| checker.describe(&read)) else {
            continue;
        };
        if !found.iter().any(|known| known.lie() == entry.lie()) {
            entry.proof = proof.into();
            found.push(entry);
        }
    }
    let (against_members, against_former_members) =
        found.into_iter().partition(|entry| entry.accused.is_some());
    Ok(Proofs { against_members, against_former_members })
}

/// The committees from the first one to that of `file`. If no member provides the proofs of the
/// changes, the result has only the last committee.
async fn committees_until(connector: &Connector, file: &CommitteeFile) -> Vec<Committee> {
    /// The full-screen view asks for a report every second, so the proofs are fetched only once.
    static FETCHED: Mutex<Option<CommitteeChain>> = Mutex::new(None);
    let fetched = || FETCHED.lock().unwrap_or_else(PoisonError::into_inner);
    let current = &file.committee;
    let epoch = file.committee.epoch();
    let includes_current = |lineage: &CommitteeChain| lineage.committee(epoch) == Some(current);
    let mut lineage = fetched().clone().filter(includes_current);
    if lineage.is_none() && epoch.0 > 0 {
        let latest = LatestCommittee::find_through(connector, file, &[]).await;
        lineage = latest.ok().map(|latest| latest.lineage).filter(includes_current);
        fetched().clone_from(&lineage);
    }
    let all = lineage.iter().flat_map(CommitteeChain::committees).map(|(_, committee)| committee);
    all.take_while(|committee| committee.epoch() < epoch).chain([current.clone()]).collect()
}
