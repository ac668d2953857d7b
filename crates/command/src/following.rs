//! How a folder follows its cluster from one committee to the next (H22, H23).

use crate::cluster_report::{gather, name_machines};
use crate::failure::Failure;
use crate::home_folder::{HomeFolder, proven_at};
use crate::{files, seen};
use outvote::{ClientError, LatestCommittee};
use outvote_session::borders::with_lineage;
use outvote_session::handovers::with_handovers;
use rustix::process::geteuid;
use serde_json::Value;
use std::os::unix::fs::MetadataExt as _;

/// H23. The name is not in it: it has to come from a person.
pub const UNHEARD: &str = "the members are said to have changed, and this folder has heard nothing of its cluster for 180 days: keys \
    of machines that were thrown away since could lead it anywhere. Ask a member for the committee's name, which `outvote committee \
    show` prints on their machine, and run `outvote committee fetch --committee NAME`";

/// Advice for a client that reaches none of the members that it knows.
pub const FETCH_ADVICE: &str = "If the members were replaced or have moved since this directory last heard from them, ask for the \
    address of a current member and run `outvote committee fetch --from HOST:PORT`";

/// What the folder knows.
fn known(folder: &HomeFolder) -> Result<LatestCommittee, Failure> {
    let proven = proven_at(&folder.committee_path()?)?;
    let (file, lineage) = (proven.file.clone(), proven.lineage.clone());
    Ok(LatestCommittee { file, lineage, names: folder.machine_names() })
}

/// Members that never signed a name keep the one that they have here.
fn named(mut latest: LatestCommittee, known: &LatestCommittee) -> LatestCommittee {
    for (member, name) in latest.file.committee.members.iter().zip(&mut latest.names) {
        let place = known.file.committee.members.iter().position(|other| other == member);
        if let Some(here) = place.and_then(|place| known.names.get(place)).filter(|here| !here.is_empty()) {
            name.clone_from(here);
        }
    }
    latest
}

/// The latest committee that its members prove, or those at `also`; whatever H23 says of it.
pub async fn find(folder: &HomeFolder, also: &[String]) -> Result<LatestCommittee, Failure> {
    find_from(&known(folder)?, also).await
}

async fn find_from(known: &LatestCommittee, also: &[String]) -> Result<LatestCommittee, Failure> {
    match LatestCommittee::find(&known.file, also).await {
        Ok(latest) => Ok(named(latest, known)),
        // Nobody answers, and the proofs are here.
        Err(ClientError::NoProofs) => Ok(known.clone()),
        Err(error) => Err(error.into()),
    }
}

/// H23: whether this folder follows by itself. Fails if it does not, and would have to.
pub async fn may_follow(folder: &HomeFolder) -> Result<bool, Failure> {
    if seen::is_recent(folder) {
        return Ok(true);
    }
    let is_same = find(folder, &[]).await?.file.committee == folder.committee()?.committee;
    if is_same { Ok(false) } else { Err(Failure::usage(UNHEARD)) }
}

/// The present committee, and what its members say. Nothing is written.
pub async fn survey(folder: &HomeFolder) -> Result<(LatestCommittee, Value), Failure> {
    survey_from(folder, &known(folder)?).await
}

/// The same, and what it has learned is kept.
pub async fn survey_and_keep(folder: &HomeFolder) -> Result<(LatestCommittee, Value), Failure> {
    let known = known(folder)?;
    let (latest, report) = survey_from(folder, &known).await?;
    // Not by what is there now: a demo that starts meanwhile gives the folder newer addresses.
    if latest.file != known.file {
        keep_if_possible(folder, &latest);
    }
    Ok((latest, report))
}

async fn survey_from(
    folder: &HomeFolder,
    known: &LatestCommittee,
) -> Result<(LatestCommittee, Value), Failure> {
    let file = known.file.clone();
    // Together: each waits for a member that hangs.
    let (latest, report) = tokio::join!(find_from(known, &[]), gather(file.clone()));
    let latest = latest?;
    if latest.file.committee != file.committee && !seen::is_recent(folder) {
        return Err(Failure::usage(UNHEARD));
    }
    let mut report = if latest.file == file { report? } else { gather(latest.file.clone()).await? };
    name_machines(&mut report, &latest.names);
    Ok((latest, report))
}

/// The file of a later committee of this folder's cluster.
pub fn text_of(folder: &HomeFolder, latest: &LatestCommittee) -> String {
    let text = with_handovers(&latest.file.to_toml_with_names(&latest.names), &folder.handovers());
    with_lineage(&text, &latest.lineage)
}

/// Keeps a committee for the next command.
pub fn keep(folder: &HomeFolder, latest: &LatestCommittee) -> Result<(), Failure> {
    let path = folder.kept_path();
    path.parent().map_or(Ok(()), files::create_private_folder)?;
    files::replace_public(&path, text_of(folder, latest).as_bytes())
}

/// The same on the side, if it is news. Otherwise the next command follows by itself.
pub fn keep_if_possible(folder: &HomeFolder, latest: &LatestCommittee) {
    // What root made in a user's folder would be closed to that user.
    let is_own = std::fs::metadata(folder.path()).is_ok_and(|found| found.uid() == geteuid().as_raw());
    let Ok(known) = known(folder) else { return };
    // H23: new addresses are no block, and must not make the folder look as if it knew one.
    let is_news = latest.file != known.file && latest.lineage.epoch() >= known.lineage.epoch();
    if is_own && is_news && seen::is_recent(folder) {
        let _ = keep(folder, &named(latest.clone(), &known));
    }
}
