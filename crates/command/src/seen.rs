//! How far the cluster was when a command of this place heard from it. The next one is shown no
//! state from before that (R7): who looks finds what they have just said, and an import what the
//! one before it brought in.

use crate::files::{self, NOTE_BYTES_MAX};
use crate::home_folder::{HomeFolder, written_at};
use outvote::{CommitteeFile, Sequence};
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

/// For so long slow replicas may be behind. Later their word counts, also where they have less: a
/// cluster that was put back from copies would otherwise give no answer.
const BEHIND_MAX: Duration = Duration::from_secs(60);

/// H23: after so long, the keys of the members that are known here may lie on a scrap heap.
const UNHEARD_MAX: Duration = Duration::from_secs(180 * 86_400);

/// H23: whether in the last 180 days a command here saw a block, a replica here stored one, or the
/// committee file came.
pub fn is_recent(folder: &HomeFolder) -> bool {
    let states = folder.homes().into_iter().map(|home| home.join("data/state.redb"));
    let signs = [path(folder)]
        .into_iter()
        .chain(states)
        .chain(std::iter::once_with(|| folder.committee_path().ok()).flatten());
    signs.filter_map(|sign| written_at(&sign)).any(|at| at.elapsed().unwrap_or_default() < UNHEARD_MAX)
}

fn path(folder: &HomeFolder) -> PathBuf {
    folder.path().join("client/seen")
}

/// The latest block that is known here and that replicas may still be behind.
pub fn load(folder: &HomeFolder, file: &CommitteeFile) -> Sequence {
    let path = path(folder);
    let age = fs::metadata(&path).and_then(|file| file.modified()).ok().and_then(|at| at.elapsed().ok());
    let text = files::read(&path, NOTE_BYTES_MAX).ok().filter(|_| age.is_some_and(|age| age < BEHIND_MAX));
    let cluster = file.committee.cluster_id().to_hex();
    let known = text.as_deref().and_then(|text| text.strip_prefix(&cluster)?.trim().parse().ok());
    Sequence(known.unwrap_or(0))
}

/// Keeps how far a command saw the cluster. Without it, the next one only looks as any stranger
/// does.
pub fn note(folder: &HomeFolder, file: &CommitteeFile, sequence: Sequence) {
    if sequence > load(folder, file) {
        let _ = fs::write(path(folder), format!("{} {}", file.committee.cluster_id().to_hex(), sequence.0));
    }
}
