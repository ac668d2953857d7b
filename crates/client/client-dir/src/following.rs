//! Keeps a directory's committee file up to date across membership changes (H22, H23).

use crate::committee_file::load_verified;
use crate::dir::ClientDir;
use crate::error::Error;
use crate::{files, seen};
use outvote_client::{ClientError, LatestCommittee};
use outvote_session::epoch_changes::with_lineage;
use outvote_session::handovers::with_handovers;
use outvote_util::os;

/// Advice for a client that reaches none of the members that it knows.
pub const FETCH_ADVICE: &str = "If the replicas were replaced or have moved since this directory was last used, ask a current \
    member for an address from `outvote committee show`, and run `outvote committee fetch --from ADDRESS`";

/// Loads the latest committee that is stored in the directory.
pub fn stored(dir: &ClientDir) -> Result<LatestCommittee, Error> {
    let proven = load_verified(&dir.committee_path()?)?;
    let file = proven.file.clone();
    let lineage = proven.lineage.clone();
    Ok(LatestCommittee { file, lineage, names: dir.machine_names() })
}

/// Carries over the locally known machine names, so that members that never signed a name keep
/// theirs.
pub(crate) fn with_known_names(mut latest: LatestCommittee, known: &LatestCommittee) -> LatestCommittee {
    for (member, name) in latest.file.committee.members.iter().zip(&mut latest.names) {
        let index = known.file.committee.members.iter().position(|other| other == member);
        if let Some(local_name) =
            index.and_then(|index| known.names.get(index)).filter(|local_name| !local_name.is_empty())
        {
            name.clone_from(local_name);
        }
    }
    latest
}

/// Fetches the latest proven committee from the known members and the addresses in `also`. It does
/// not apply the 180-day limit (H23).
pub async fn find(dir: &ClientDir, also: &[String]) -> Result<LatestCommittee, Error> {
    find_from(dir, &stored(dir)?, also).await
}

/// Like [`find`], starting from a committee that is already loaded.
pub async fn find_from(
    dir: &ClientDir,
    known: &LatestCommittee,
    also: &[String],
) -> Result<LatestCommittee, Error> {
    match LatestCommittee::find_through(dir.connector(), &known.file, also).await {
        Ok(latest) => Ok(with_known_names(latest, known)),
        // No replica responded, so use the locally stored proofs.
        Err(ClientError::NoProofs) => Ok(known.clone()),
        Err(error) => Err(error.into()),
    }
}

/// H23: returns true if this directory may follow membership changes automatically. Fails if it may
/// not, but the committee has changed.
pub async fn may_follow(dir: &ClientDir) -> Result<bool, Error> {
    if seen::is_recent(dir) {
        return Ok(true);
    }
    let is_same = find(dir, &[]).await?.file.committee == dir.committee()?.committee;
    if is_same { Ok(false) } else { Err(Error::StaleCommittee) }
}

/// Renders the committee file for a later committee of this directory's cluster.
pub fn text_of(dir: &ClientDir, latest: &LatestCommittee) -> String {
    let text = with_handovers(&latest.file.to_toml_with_names(&latest.names), &dir.handovers());
    with_lineage(&text, &latest.lineage)
}

/// Saves a committee for later connections.
pub fn save(dir: &ClientDir, latest: &LatestCommittee) -> Result<(), Error> {
    let path = dir.saved_committee_path();
    path.parent().map_or(Ok(()), files::create_private_dir)?;
    files::replace_public(&path, text_of(dir, latest).as_bytes())
}

/// Saves a committee if it is new, ignoring errors. If it is not saved, the next client follows
/// the changes again.
pub fn save_if_possible(dir: &ClientDir, latest: &LatestCommittee) {
    // Write only as the directory's owner, because a file created by root would be inaccessible to
    // that user.
    let is_own = std::fs::metadata(dir.path()).is_ok_and(|found| os::owner(&found) == os::user_id());
    let Ok(known) = stored(dir) else { return };
    // H23: new addresses do not prove recent contact, so saving them must not make a stale
    // directory look recent.
    let is_new = latest.file != known.file && latest.lineage.epoch() >= known.lineage.epoch();
    if is_own && is_new && seen::is_recent(dir) {
        let _ = save(dir, &with_known_names(latest.clone(), &known));
    }
}
