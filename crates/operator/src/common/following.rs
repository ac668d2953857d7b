//! Follows membership changes for commands, and asks the current members for their status.

use crate::common::cluster_report::{add_machine_names, gather};
use crate::common::cluster_status::ClusterStatus;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use outvote::committee::LatestCommittee;
pub use outvote_client_dir::following::FETCH_ADVICE;
use outvote_client_dir::following::{self, find_from, save_if_possible, stored};
use outvote_client_dir::{Error, seen};

/// H23: the error after 180 days without contact. It deliberately omits the new committee's digest,
/// which must come from an operator.
pub(crate) const STALE_COMMITTEE: &str = "the cluster's membership has changed, and this directory has not contacted the cluster for \
    180 days, which is too long to verify the change automatically. Ask an operator to run `outvote committee show` and send you \
    the digest on its `committee` line. Then run `outvote committee fetch --committee NAME`, with that digest as NAME";

/// See [`following::find`].
pub async fn find(home_dir: &HomeDir, also: &[String]) -> Result<LatestCommittee, Failure> {
    Ok(following::find(&home_dir.dir(), also).await?)
}

/// See [`following::may_follow`].
pub async fn may_follow(home_dir: &HomeDir) -> Result<bool, Failure> {
    Ok(following::may_follow(&home_dir.dir()).await?)
}

/// Returns the current committee and its members' status report, without writing any file.
pub async fn survey(home_dir: &HomeDir) -> Result<(LatestCommittee, ClusterStatus), Failure> {
    survey_from(home_dir, &stored(&home_dir.dir())?).await
}

/// Like `survey`, but also saves the committee if it has changed.
pub(crate) async fn survey_and_save(home_dir: &HomeDir) -> Result<(LatestCommittee, ClusterStatus), Failure> {
    let known = stored(&home_dir.dir())?;
    let (latest, report) = survey_from(home_dir, &known).await?;
    // Compare with the file as it was before the survey, because a demo that started meanwhile may
    // have written newer addresses.
    if latest.file != known.file {
        save_if_possible(&home_dir.dir(), &latest);
    }
    Ok((latest, report))
}

async fn survey_from(
    home_dir: &HomeDir,
    known: &LatestCommittee,
) -> Result<(LatestCommittee, ClusterStatus), Failure> {
    let file = known.file.clone();
    let dir = home_dir.dir();
    // Run both concurrently, because each waits for the timeout if a member hangs.
    let (latest, report) = tokio::join!(find_from(&dir, known, &[]), gather(dir.connector(), file.clone()));
    let latest = latest?;
    if latest.file.committee != file.committee && !seen::is_recent(home_dir) {
        return Err(Error::StaleCommittee.into());
    }
    let mut report =
        if latest.file == file { report? } else { gather(dir.connector(), latest.file.clone()).await? };
    add_machine_names(&mut report, &latest.names);
    Ok((latest, report))
}
