//! Loads and saves the membership data in a replica directory. The installed committee file is in
//! `config/`, which may be read-only, so later changes are stored in `data/`.

use super::home::{NodeDir, committee_text};
use crate::process::{Identity, NOT_A_MEMBER, NodeError};
use crate::serving::SharedMembership;
use crate::text_file;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::CommitteeChain;
use outvote_directory::ReplicaFile;
use outvote_membership::{AddressBook, MembershipState};
use outvote_session::CommitteeFile;
use outvote_session::committee_file::machine_names;
use outvote_session::epoch_changes::{lineage_in, with_lineage};
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_types::news::MembershipGossip;
use outvote_types::{BoundedVec, Epoch, EpochChangeProof, Handovers, PublicKey, WallTime, decode, encode};
use outvote_util::fs::atomic_file;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The size limit of that file. A longer file is ignored, like a damaged one.
const MEMBERSHIP_BYTES_MAX: u64 = 64 << 20;

/// The time since which each unreachable member has been unreachable, by consensus key.
pub(crate) type OfflineSince = BTreeMap<PublicKey, WallTime>;

/// Membership state that is preserved across restarts. Its signatures are verified again on
/// loading. Losing it is harmless, because the other members have the same information.
#[derive(Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct SavedMembership {
    gossip: MembershipGossip,
    /// H20: two conflicting proofs for the end of the same epoch, or empty if no fork is known.
    fork: Vec<EpochChangeProof>,
    offline_since: OfflineSince,
}

impl SavedMembership {
    pub(crate) fn of(known: &MembershipState, offline_since: OfflineSince) -> Self {
        let fork = known.fork.iter().flat_map(|fork| fork.proofs.clone()).collect();
        let gossip = known.gossip(Epoch(u64::MAX));
        Self { gossip, fork, offline_since }
    }

    pub(crate) fn save(&self, home: &NodeDir) -> Result<(), NodeError> {
        replace(&home.root().join(ReplicaFile::MembershipGossip), &encode(self))
    }
}

/// The membership data that was loaded from a replica directory.
pub(crate) struct LoadedMembership {
    pub(crate) membership: SharedMembership,
    pub(crate) offline_since: OfflineSince,
    handovers: Handovers,
    /// The path of the file that contains the current committee.
    pub(crate) path: PathBuf,
}

/// A parsed committee file whose proofs have been verified.
struct VerifiedCommitteeFile {
    text: String,
    file: CommitteeFile,
    lineage: CommitteeChain,
}

impl VerifiedCommitteeFile {
    fn read(path: &Path) -> Result<Self, NodeError> {
        let text = committee_text(path)?;
        let wrong = |error| NodeError::Committee { path: path.into(), error };
        let file = CommitteeFile::parse(&text).map_err(wrong)?;
        let lineage = lineage_in(&text).map_err(wrong)?;
        Ok(Self { text, file, lineage })
    }
}

impl LoadedMembership {
    pub(crate) fn load(home: &NodeDir) -> Result<Self, NodeError> {
        // Called only for its errors, which detect a committee file in the wrong directory.
        home.load_committee()?;
        let given = VerifiedCommitteeFile::read(&home.committee())?;
        let path = home.root().join(ReplicaFile::CurrentCommittee);
        let kept = path.exists().then(|| VerifiedCommitteeFile::read(&path)).and_then(|read| {
            read.map_err(|error| {
                tracing::error!(%error, "cannot read the saved epoch change proofs, which record past \
                     membership changes; fetching them from peers again")
            })
            .ok()
        });
        // Prefer the file that the operator installed if it has a later epoch or a different
        // history.
        let kept = kept
            .filter(|kept| kept.lineage.committee(given.lineage.epoch()) == Some(given.lineage.present()));
        let mut addresses = AddressBook::default();
        for filed in kept.iter().chain([&given]) {
            addresses.file(&filed.file, &machine_names(&filed.text));
        }
        let handovers = handovers_in(&given.text);
        let (lineage, path) =
            kept.map_or_else(|| (given.lineage, home.committee()), |kept| (kept.lineage, path));
        let membership = SharedMembership::new(Arc::new(lineage), addresses);
        let notes =
            text_file::read_bytes(&home.root().join(ReplicaFile::MembershipGossip), MEMBERSHIP_BYTES_MAX)
                .ok()
                .and_then(|bytes| decode::<SavedMembership>(&bytes).ok());
        let SavedMembership { gossip, fork, offline_since } = notes.unwrap_or_default();
        let fork =
            MembershipGossip { epoch_proofs: BoundedVec::truncated(fork), ..MembershipGossip::default() };
        // Invalid entries are ignored.
        let _ = (membership.take(&fork), membership.take(&gossip));
        Ok(Self { membership, offline_since, handovers, path })
    }

    /// Returns the identity that the consensus key `key` has in the current committee.
    pub(crate) fn identity(&self, home: &NodeDir, key: &PublicKey) -> Identity {
        identity_in(&self.membership.known(), key, self.handovers.clone(), home)
    }
}

/// Returns the identity that the consensus key `key` has in the latest known committee.
pub(crate) fn identity_in(
    known: &MembershipState,
    key: &PublicKey,
    handovers: Handovers,
    home: &NodeDir,
) -> Identity {
    let lineage = Arc::clone(&known.lineage);
    let committee = known.addresses.file_of(known.lineage.present()).0;
    let home = home.root().into();
    let lies = Default::default();
    let identity = Identity { me: NOT_A_MEMBER, committee, lineage, handovers, home, lies };
    Identity { me: identity.place_of(key).unwrap_or(NOT_A_MEMBER), ..identity }
}

/// Durably saves the current committee and its proofs.
pub(crate) fn save_current_committee(
    home: &NodeDir,
    identity: &Identity,
    names: &[String],
) -> Result<(), NodeError> {
    let text = with_handovers(&identity.committee.to_toml_with_names(names), &identity.handovers);
    replace(
        &home.root().join(ReplicaFile::CurrentCommittee),
        with_lineage(&text, &identity.lineage).as_bytes(),
    )
}

pub(crate) fn replace(path: &Path, content: &[u8]) -> Result<(), NodeError> {
    atomic_file::replace(path, content, 0o644)
        .map_err(|source| NodeError::Write { path: path.into(), source })
}
