//! What a home holds of its members: the committee file that it was given, and in `data/` what has
//! happened since. `config/` may be read-only.

use super::home::{Home, committee_text};
use super::{atomic_file, text_file};
use crate::process::{Identity, NO_PLACE, NodeError};
use crate::serving::{AddressBook, Board, Known};
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_crypto::Lineage;
use outvote_session::CommitteeFile;
use outvote_session::borders::{lineage_in, with_lineage};
use outvote_session::committee_file::machine_names;
use outvote_session::handovers::{handovers_in, with_handovers};
use outvote_types::news::Tidings;
use outvote_types::{BorderProof, BoundedVec, Epoch, Handovers, PublicKey, WallTime, decode, encode};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The present committee with its proofs and the newest addresses.
const PRESENT: &str = "data/committee.toml";
/// What is open: [`Notes`].
const NOTES: &str = "data/changes";
/// The size limit of that file. A longer file is ignored, like a damaged one.
const NOTES_BYTES_MAX: u64 = 64 << 20;

/// Since when members are away, by their consensus keys.
pub(super) type Away = BTreeMap<PublicKey, WallTime>;

/// What a restart is not to forget. Its signatures are checked again then, and the others know it
/// all, too.
#[derive(Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(super) struct Notes {
    tidings: Tidings,
    /// H20: two borders of one epoch, or none.
    fork: Vec<BorderProof>,
    away: Away,
}

impl Notes {
    pub(super) fn of(known: &Known, away: Away) -> Self {
        let fork = known.fork.iter().flat_map(|fork| fork.proofs.clone()).collect();
        let tidings = known.tidings(Epoch(u64::MAX));
        Self { tidings, fork, away }
    }

    pub(super) fn save(&self, home: &Home) -> Result<(), NodeError> {
        replace(&home.root().join(NOTES), &encode(self))
    }
}

/// All of it, read.
pub(super) struct Roster {
    pub(super) board: Board,
    pub(super) away: Away,
    handovers: Handovers,
    /// The file that has the present committee.
    pub(super) path: PathBuf,
}

/// One committee file, its proofs checked.
struct Filed {
    text: String,
    file: CommitteeFile,
    lineage: Lineage,
}

impl Filed {
    fn read(path: &Path) -> Result<Self, NodeError> {
        let (text, wrong) =
            (committee_text(path)?, |error| NodeError::Committee { path: path.into(), error });
        let (file, lineage) =
            (CommitteeFile::parse(&text).map_err(wrong)?, lineage_in(&text).map_err(wrong)?);
        Ok(Self { text, file, lineage })
    }
}

impl Roster {
    pub(super) fn load(home: &Home) -> Result<Self, NodeError> {
        // For its errors, which know where people put the file by mistake.
        home.load_committee()?;
        let (given, path) = (Filed::read(&home.committee())?, home.root().join(PRESENT));
        let kept = path.exists().then(|| Filed::read(&path)).and_then(|read| {
            read.map_err(|error| tracing::error!(%error, "the proofs of changes are asked for again")).ok()
        });
        // A person's file counts where it knows more, or another past.
        let kept = kept
            .filter(|kept| kept.lineage.committee(given.lineage.epoch()) == Some(given.lineage.present()));
        let mut addresses = AddressBook::default();
        for filed in kept.iter().chain([&given]) {
            addresses.file(&filed.file, &machine_names(&filed.text));
        }
        let handovers = handovers_in(&given.text);
        let (lineage, path) =
            kept.map_or_else(|| (given.lineage, home.committee()), |kept| (kept.lineage, path));
        let board = Board::new(Arc::new(lineage), addresses);
        let notes = text_file::read_bytes(&home.root().join(NOTES), NOTES_BYTES_MAX)
            .ok()
            .and_then(|bytes| decode::<Notes>(&bytes).ok());
        let Notes { tidings, fork, away } = notes.unwrap_or_default();
        let fork = Tidings { borders: BoundedVec::truncated(fork), ..Tidings::default() };
        // What does not hold is left out.
        let _ = (board.take(&fork), board.take(&tidings));
        Ok(Self { board, away, handovers, path })
    }

    /// Who the holder of this consensus key is in the present committee.
    pub(super) fn identity(&self, home: &Home, key: &PublicKey) -> Identity {
        identity_in(&self.board.known(), key, self.handovers.clone(), home)
    }
}

/// The same in the latest committee that is known.
pub(super) fn identity_in(known: &Known, key: &PublicKey, handovers: Handovers, home: &Home) -> Identity {
    let (lineage, committee) =
        (Arc::clone(&known.lineage), known.addresses.file_of(known.lineage.present()).0);
    let identity = Identity { me: NO_PLACE, committee, lineage, handovers, home: home.root().into() };
    Identity { me: identity.place_of(key).unwrap_or(NO_PLACE), ..identity }
}

/// Makes a committee and its proofs durable.
pub(super) fn save_present(home: &Home, identity: &Identity, names: &[String]) -> Result<(), NodeError> {
    let text = with_handovers(&identity.committee.to_toml_with_names(names), &identity.handovers);
    replace(&home.root().join(PRESENT), with_lineage(&text, &identity.lineage).as_bytes())
}

pub(super) fn replace(path: &Path, content: &[u8]) -> Result<(), NodeError> {
    atomic_file::replace(path, content, 0o644)
        .map_err(|source| NodeError::Write { path: path.into(), source })
}
