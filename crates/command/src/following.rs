//! Keeps a directory's committee file up to date across membership changes (H22, H23).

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

/// H23: the error after 180 days without contact. It deliberately omits the new committee's digest,
/// which must come from an operator.
pub const UNHEARD: &str = "the members are said to have changed, and this folder has heard nothing of its cluster for 180 days: keys \
    of machines that were thrown away since could lead it anywhere. Ask a member for the committee's name, which `outvote committee \
    show` prints on their machine, and run `outvote committee fetch --committee NAME`";

/// Advice for a client that reaches none of the members that it knows.
pub const FETCH_ADVICE: &str = "If the members were replaced or have moved since this directory last heard from them, ask for the \
    address of a current member and run `outvote committee fetch --from HOST:PORT`";

/// Loads the latest committee that is stored in the directory.
fn known(folder: &HomeFolder) -> Result<LatestCommittee, Failure> {
    let proven = proven_at(&folder.committee_path()?)?;
    let (file, lineage) = (proven.file.clone(), proven.lineage.clone());
    Ok(LatestCommittee { file, lineage, names: folder.machine_names() })
}

/// Carries over the locally known machine names, so that members that never signed a name keep
/// theirs.
fn named(mut latest: LatestCommittee, known: &LatestCommittee) -> LatestCommittee {
    for (member, name) in latest.file.committee.members.iter().zip(&mut latest.names) {
        let place = known.file.committee.members.iter().position(|other| other == member);
        if let Some(here) = place.and_then(|place| known.names.get(place)).filter(|here| !here.is_empty()) {
            name.clone_from(here);
        }
    }
    latest
}

/// Fetches the latest proven committee from the known members and the addresses in `also`. It does
/// not apply the 180-day limit (H23).
pub async fn find(folder: &HomeFolder, also: &[String]) -> Result<LatestCommittee, Failure> {
    find_from(&known(folder)?, also).await
}

async fn find_from(known: &LatestCommittee, also: &[String]) -> Result<LatestCommittee, Failure> {
    match LatestCommittee::find(&known.file, also).await {
        Ok(latest) => Ok(named(latest, known)),
        // No replica responded, so use the locally stored proofs.
        Err(ClientError::NoProofs) => Ok(known.clone()),
        Err(error) => Err(error.into()),
    }
}

/// H23: returns true if this directory may follow membership changes automatically. Fails if it may
/// not, but the committee has changed.
pub async fn may_follow(folder: &HomeFolder) -> Result<bool, Failure> {
    if seen::is_recent(folder) {
        return Ok(true);
    }
    let is_same = find(folder, &[]).await?.file.committee == folder.committee()?.committee;
    if is_same { Ok(false) } else { Err(Failure::usage(UNHEARD)) }
}

/// Returns the current committee and its members' status report, without writing any file.
pub async fn survey(folder: &HomeFolder) -> Result<(LatestCommittee, Value), Failure> {
    survey_from(folder, &known(folder)?).await
}

/// Like `survey`, but also saves the committee if it has changed.
pub async fn survey_and_keep(folder: &HomeFolder) -> Result<(LatestCommittee, Value), Failure> {
    let known = known(folder)?;
    let (latest, report) = survey_from(folder, &known).await?;
    // Compare with the file as it was before the survey, because a demo that started meanwhile may
    // have written newer addresses.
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
    // Run both concurrently, because each waits for the timeout if a member hangs.
    let (latest, report) = tokio::join!(find_from(known, &[]), gather(file.clone()));
    let latest = latest?;
    if latest.file.committee != file.committee && !seen::is_recent(folder) {
        return Err(Failure::usage(UNHEARD));
    }
    let mut report = if latest.file == file { report? } else { gather(latest.file.clone()).await? };
    name_machines(&mut report, &latest.names);
    Ok((latest, report))
}

/// Renders the committee file for a later committee of this directory's cluster.
pub fn text_of(folder: &HomeFolder, latest: &LatestCommittee) -> String {
    let text = with_handovers(&latest.file.to_toml_with_names(&latest.names), &folder.handovers());
    with_lineage(&text, &latest.lineage)
}

/// Saves a committee for later commands.
pub fn keep(folder: &HomeFolder, latest: &LatestCommittee) -> Result<(), Failure> {
    let path = folder.kept_path();
    path.parent().map_or(Ok(()), files::create_private_folder)?;
    files::replace_public(&path, text_of(folder, latest).as_bytes())
}

/// Saves a committee if it is new, ignoring errors. If it is not saved, the next command follows
/// the changes again.
pub fn keep_if_possible(folder: &HomeFolder, latest: &LatestCommittee) {
    // Write only as the directory's owner, because a file created by root would be inaccessible to
    // that user.
    let is_own = std::fs::metadata(folder.path()).is_ok_and(|found| found.uid() == geteuid().as_raw());
    let Ok(known) = known(folder) else { return };
    // H23: new addresses do not prove recent contact, so saving them must not make a stale
    // directory look recent.
    let is_news = latest.file != known.file && latest.lineage.epoch() >= known.lineage.epoch();
    if is_own && is_news && seen::is_recent(folder) {
        let _ = keep(folder, &named(latest.clone(), &known));
    }
}
