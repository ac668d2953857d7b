//! Stores the evidence of earlier epochs in `data/evidence-EPOCH-ID.json`, because the log that
//! held it is deleted after a membership change (H17).

use super::epoch_runtime::NodeResources;
use crate::ordering::OpenLog;
use crate::process::{NodeError, PastProof};
use crate::replica_dir::replace;
use outvote_crypto::CommitteeChain;
use outvote_directory::ReplicaFile;
use outvote_replica::Record;
use outvote_session::evidence_file::read_evidence;
use outvote_types::{Epoch, Evidence, encode};
use std::fs;
use std::path::Path;

/// The size limit for one file. The largest proof is two messages, in hexadecimal.
const FILE_BYTES_MAX: u64 = 64 << 20;

/// The evidence in a log whose epoch has ended, with that epoch.
pub(super) fn of_ended_log(log: &OpenLog, lineage: &CommitteeChain) -> Vec<(Epoch, Evidence)> {
    let records = log.recovered.records.iter().filter(|_| log.epoch < lineage.epoch());
    let evidence = records.filter_map(|record| match record {
        Record::Evidence(evidence) => Some((log.epoch, Evidence::clone(evidence))),
        _ => None,
    });
    evidence.collect()
}

/// Writes one proof durably, in the format that `outvote evidence verify` reads.
pub(super) fn save(resources: &NodeResources, epoch: Epoch, evidence: &Evidence) -> Result<(), NodeError> {
    let epoch = epoch.0;
    let id = evidence.id().to_hex();
    let text = serde_json::json!({ "id": id, "epoch": epoch, "proof": hex::encode(encode(evidence)) });
    let name = format!("{}-{epoch}-{id:.8}.json", ReplicaFile::Evidence.name());
    replace(&resources.logs.data_dir.path().join(name), format!("{text}\n").as_bytes())
}

/// Saves the evidence of a log whose epoch has ended, then verifies and loads all saved proofs.
pub(super) fn carry_over(
    resources: &NodeResources,
    lineage: &CommitteeChain,
    ended: &[(Epoch, Evidence)],
) -> Result<(), NodeError> {
    ended.iter().try_for_each(|(epoch, evidence)| save(resources, *epoch, evidence))?;
    let entries = fs::read_dir(resources.logs.data_dir.path()).into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries.map(|entry| entry.path()).filter(|path| is_evidence_file(path)).collect();
    paths.sort();
    for path in paths {
        let text = crate::text_file::read(&path, FILE_BYTES_MAX).ok();
        let evidence = text.and_then(|text| read_evidence(&text).ok());
        match evidence.and_then(|evidence| PastProof::verify(lineage, &resources.scheme, evidence)) {
            Some(proof) => resources.state.past_evidence.add_saved(proof),
            None => tracing::warn!(
                file = %path.display(),
                "ignoring an evidence file that is unreadable or does not match an earlier committee"
            ),
        }
    }
    Ok(())
}

fn is_evidence_file(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    name.and_then(|name| {
        name.strip_prefix(ReplicaFile::Evidence.name())?.strip_prefix('-')?.strip_suffix(".json")
    })
    .is_some()
}
