//! Continues a cluster that has lost its quorum in a *successor* cluster (H35 to H38).
//!
//! The successor replaces the old cluster in the same replica directory. Its committee file, and on
//! the first machine its initial state, are prepared in `data/successor/`. Writing that committee
//! file is the decision: from then on no replica starts in the directory, until [`finish`] has
//! moved the old cluster's data aside. An interrupted [`finish`] can be repeated from its start.

mod messages;

pub use messages::{Offer, PAGE_BLOCKS, Page, Reply};

use super::seeding::{SeedError, seed_founder};
use super::stopped::StoppedReplica;
#[cfg(feature = "http")]
use crate::http::{PublicSite, serve_all};
use crate::process::{NodeError, entry_in};
use crate::replica_dir::{NodeDir, committee_text, replace};
use crate::text_file;
use outvote_crypto::sign_body;
use outvote_directory::{ReplicaFile, Successor};
use outvote_ledger::{SnapshotReader, write_snapshot};
use outvote_session::handovers::{followed_by, handovers_in, with_handovers};
use outvote_session::{CommitteeFile, MemberEntry};
use outvote_storage::DataDir;
use outvote_types::handover::origin_of;
use outvote_types::{
    Blob, BoundedVec, CheckpointCertificate, Digest, HandoverRecord, MigrationCertificate, Mode, SnapshotHead,
};
use outvote_util::fs::{atomic_file::Replacement, sync_directory};
use outvote_util::os;
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter};
use std::path::{Path, PathBuf};

/// Returns the directory in which the successor is prepared.
#[must_use]
pub fn work_directory(home: &NodeDir) -> PathBuf {
    home.root().join(ReplicaFile::SuccessorFolder)
}

/// Returns the directory that receives the log and the state of the cluster `old`.
#[must_use]
pub fn retired_directory(home: &NodeDir, old: &Digest) -> PathBuf {
    home.root().join(format!("{}{:.16}", ReplicaFile::RetiredCluster, old.to_hex()))
}

/// Returns true if the directory is bound to a successor, but [`finish`] has not completed.
#[must_use]
pub fn is_unfinished(home: &NodeDir) -> bool {
    home.root().join(ReplicaFile::SuccessorCommittee).exists()
}

/// Returns the number of other machines that the founder of this successor still has to admit.
#[must_use]
pub fn awaited_machines(home: &NodeDir) -> Option<usize> {
    let text = text_file::read_small(&home.root().join(ReplicaFile::SuccessorMachines)).ok()?;
    text.strip_prefix(&home.load_committee().ok()?.committee.cluster_id().to_hex())?.trim().parse().ok()
}

/// Deletes what remains of the preparations, once the successor has its members.
pub fn clean_up(home: &NodeDir) {
    // The leftovers are small and harmless.
    let _ = fs::remove_dir_all(work_directory(home));
}

/// H35: binds `home` to a new cluster that continues after the last block of `history`. Its only
/// member is `founder`, which has this web address and name, and will admit `machines` others.
/// Returns the new cluster's ID.
///
/// # Errors
/// Fails if `history` has no state, or if the directory cannot be written.
pub fn found(
    home: &NodeDir,
    history: &mut StoppedReplica,
    founder: MemberEntry,
    http: String,
    name: String,
    salt: [u8; 32],
    machines: usize,
) -> Result<Digest, SeedError> {
    let work = work_directory(home);
    let earlier = history.handovers_to_pass_on();
    let path = home.root().join(ReplicaFile::SuccessorState);
    let state = history.state()?.ok_or_else(|| cannot_write(&path, io::Error::other("there is no state")))?;
    let header = state.header().clone();
    let old = history.committee().clone();
    let sequence = header.body.sequence;
    let id = header.body.id();
    let state_root = state.state_root();
    let key = home.keys()?.consensus;
    let record = HandoverRecord {
        committee: old.clone(),
        checkpoint: CheckpointCertificate { sequence, id, state_root, votes: BoundedVec::default() },
        origin: origin_of(&earlier).after(&header.body),
        successor_key: key.public_key(),
        approvals: BoundedVec::default(),
        salt,
    };
    // A stored committee may have settings with which no cluster can be founded.
    let parameters =
        outvote_session::check_parameters(&old.parameters).map(|()| old.parameters).unwrap_or_default();
    let file = CommitteeFile::create_in(Mode::Federated, vec![founder], record.digest().0, false, parameters)
        .map_err(|error| NodeError::Committee { path: home.committee(), error })?
        .with_http([http]);
    // H39: this shows users who makes the claim. Without approvals, it authorises nothing.
    let signature =
        Some(sign_body(&key, &old.domain(), MigrationCertificate::naming(&file.committee)).signature);
    let handovers = followed_by(MigrationCertificate { record: record.clone(), signature }, &earlier);
    let application = Blob::new(history.application()?.unwrap_or_default().into_bytes()).unwrap_or_default();
    let buckets = BoundedVec::truncated(state.buckets().to_vec());
    let head = SnapshotHead { application, record, header, buckets, earlier };

    create_directory(&work)?;
    let draft = Replacement::begin(&path, 0o600).map_err(|error| cannot_write(&path, error))?;
    write_snapshot(&mut BufWriter::new(draft.file()), &head, &state, |_| ())?;
    draft.keep().map_err(|error| cannot_write(&path, error))?;
    // A damaged database must come to light while the old directory is still whole.
    let mut written = open_state(&path)?;
    while written.next_pairs()?.is_some() {}
    let cluster = file.committee.cluster_id();
    replace(
        &home.root().join(ReplicaFile::SuccessorMachines),
        format!("{} {machines}\n", cluster.to_hex()).as_bytes(),
    )?;
    replace(
        &home.root().join(ReplicaFile::SuccessorCommittee),
        with_handovers(&file.to_toml_with_names(&[name]), &handovers).as_bytes(),
    )?;
    Ok(cluster)
}

/// Binds `home` to the successor with this committee file, which another machine has founded.
///
/// # Errors
/// Fails if the directory cannot be written.
pub fn follow(home: &NodeDir, committee: &str) -> Result<(), NodeError> {
    // An attempt to found a successor here may have left a state behind.
    clean_up(home);
    create_directory(&work_directory(home))?;
    replace(&home.root().join(ReplicaFile::SuccessorCommittee), committee.as_bytes())
}

/// H38: retires the old cluster's data, and installs the successor to which `home` is bound. Does
/// nothing if there is none.
///
/// # Errors
/// Fails if a replica is running in the directory, or if the directory cannot be written.
pub fn finish(home: &NodeDir) -> Result<(), SeedError> {
    if !is_unfinished(home) {
        return Ok(());
    }
    let work = work_directory(home);
    let decision = home.root().join(ReplicaFile::SuccessorCommittee);
    let state = home.root().join(ReplicaFile::SuccessorState);
    let text = committee_text(&decision)?;
    let file = crate::replica_dir::load_committee(&decision)?;
    let handovers = handovers_in(&text);
    let continued = handovers.first().map(|latest| latest.record.committee.cluster_id()).unwrap_or_default();
    {
        let directory = DataDir::open(home.root()).map_err(NodeError::from)?;
        let installed = committee_text(&home.committee())?;
        // A second attempt retires the first successor, but continues the cluster before it.
        let old = CommitteeFile::parse(&installed).ok().filter(|_| installed != text);
        let retired = retired_directory(home, &old.map_or(continued, |old| old.committee.cluster_id()));
        create_directory(&retired)?;
        if installed != text {
            replace(&retired.join("installed-committee.toml"), installed.as_bytes())?;
        }
        retire(directory.path(), &retired).map_err(|error| cannot_write(&retired, error))?;
        replace(&home.committee(), text.as_bytes())?;
        // The key has never voted in the successor, which has its own signing domain.
        NodeDir::write_first_promise(&directory, &home.keys()?.consensus.public_key())?;
    }
    if state.exists() {
        seed_founder(home, &file.committee, open_state(&state)?, origin_of(&handovers))?;
    }
    let removed = fs::remove_file(&decision).and_then(|()| sync_directory(&work));
    removed.map_err(|error| cannot_write(&decision, error))?;
    // `clean_up` tries again.
    let _ = fs::remove_file(state);
    Ok(())
}

/// Moves one cluster's entries of `data` to `retired`, without replacing anything there.
fn retire(data: &Path, retired: &Path) -> io::Result<()> {
    for entry in fs::read_dir(data)?.collect::<io::Result<Vec<_>>>()? {
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry_in(ReplicaFile::DataFolder, &name).successor == Successor::Retired {
            let numbered = (2..u32::MAX).map(|count| retired.join(format!("{name}.{count}")));
            let free = std::iter::once(retired.join(&name)).chain(numbered).find(|path| !path.exists());
            os::rename(entry.path(), free.unwrap_or_default())?;
        }
    }
    sync_directory(retired).and_then(|()| sync_directory(data))
}

/// Serves a public site's own routes without a replica, so that its relay works while the survivors
/// meet. Never returns.
#[cfg(feature = "http")]
pub async fn serve_site(local: tokio::net::TcpListener, site: PublicSite) {
    serve_all(local, axum::Router::new(), Some(site)).await;
}

fn open_state(path: &Path) -> Result<SnapshotReader<BufReader<File>>, SeedError> {
    let file = File::open(path).map_err(|source| NodeError::Read { path: path.into(), source })?;
    Ok(SnapshotReader::open(BufReader::new(file))?)
}

fn create_directory(path: &Path) -> Result<(), NodeError> {
    let created = fs::create_dir_all(path).and_then(|()| sync_directory(path.parent().unwrap_or(path)));
    created.map_err(|error| cannot_write(path, error))
}

fn cannot_write(path: &Path, source: io::Error) -> NodeError {
    NodeError::Write { path: path.into(), source }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::extension::{AppFile, register_files};

    #[test]
    fn a_successor_retires_the_applications_caches_and_leaves_unknown_files() {
        register_files(&[AppFile::cache("prices")]);
        let data = tempfile::tempdir().unwrap();
        let retired = tempfile::tempdir().unwrap();
        let names = ["prices", "prices.new", "notes.txt"];
        for name in names {
            fs::write(data.path().join(name), "").unwrap();
        }
        retire(data.path(), retired.path()).unwrap();
        assert_eq!(names.map(|name| data.path().join(name).exists()), [false, false, true]);
        assert_eq!(names.map(|name| retired.path().join(name).exists()), [true, true, false]);
    }
}
