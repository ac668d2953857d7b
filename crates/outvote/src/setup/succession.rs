//! H35: continues a cluster of one replica from its backup, as a successor cluster.

use super::restoration::Restoration;
use super::restore::open;
use super::{Refusal, Restore, SetupError};
use crate::cluster::salt;
use outvote_directory::ReplicaFile;
use outvote_directory::restore::{Next, RollCall, Step, decide};
use outvote_ledger::Application;
use outvote_node::backup::Backup;
use outvote_node::{NodeDir, NodeError, SeedError, succession};
use outvote_session::MemberEntry;
use std::path::Path;

/// Fills `dir` from the backup of a cluster's only replica. Repeating the call completes an
/// interrupted one.
pub(crate) fn succeed_alone(
    dir: &NodeDir,
    backup: &Path,
    application: Box<dyn Application>,
) -> Result<(), SetupError> {
    let refusal = |refusal, reason: &str| {
        SetupError::Refused(refusal, format!("{} was not restored, because {reason}", dir.root().display()))
    };
    let name = application.application_name().map(String::from);
    let request = Restore::new(dir).backup(backup);
    let mut restoration = Restoration::inspect(request, true, |backup| open(backup, dir), |_| Ok(name))?;
    if restoration.facts.source.is_some_and(|source| !source.is_alone) {
        return Err(refusal(
            Refusal::InvalidInput,
            "the backup's group has other voters. Call `Peer::restore`",
        ));
    }
    let verified = restoration.backup.as_ref().and_then(|source| source.verified.as_ref());
    if let Some(damage) = verified.and_then(|backup| backup.damage().first()) {
        let remedy = "No other replica can replace that file, so use another copy";
        return Err(SetupError::Backup(format!("the backup is damaged: {damage}. {remedy}")));
    }
    restoration.facts.roll_call = Some(RollCall::Silence);
    let Ok(Next::Act(plan)) = decide(&restoration.facts) else {
        let reason = "it has other data, or the backup is incomplete or belongs to another application. \
                      Restore a whole backup into a new directory";
        return Err(refusal(Refusal::HasData, reason));
    };
    plan.iter().try_for_each(|step| restoration.perform(*step))?;
    if plan.contains(&Step::FoundSuccessor)
        && let Some(source) = &restoration.backup
        && let Some(backup) = &source.verified
        && let Some((member, address)) =
            source.file.committee.members.first().zip(source.file.addresses.first())
    {
        found(dir, backup, MemberEntry { member: *member, address: address.clone() }, application)?;
    }
    succession::finish(dir).map_err(error_of)?;
    succession::clean_up(dir);
    Ok(())
}

fn found(
    dir: &NodeDir,
    backup: &Backup,
    founder: MemberEntry,
    application: Box<dyn Application>,
) -> Result<(), SetupError> {
    // An interrupted attempt may have left a copy of the state behind.
    succession::clean_up(dir);
    let work = succession::work_directory(dir);
    std::fs::create_dir_all(&work).map_err(|source| NodeError::Write { path: work, source })?;
    let unpacked = dir.root().join(ReplicaFile::UnpackedBackup);
    let mut history = backup.unpack(&unpacked, application).map_err(SetupError::of_backup)?;
    let (_, http, name) = dir.saved_address().unwrap_or_default();
    succession::found(dir, &mut history, founder, http, name, salt()?, 0).map(drop).map_err(error_of)
}

fn error_of(error: SeedError) -> SetupError {
    match error {
        SeedError::Home(error) => error.into(),
        other => SetupError::Backup(format!("the backup's state cannot be carried over: {other}")),
    }
}
