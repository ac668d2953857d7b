//! H29: the committee that a new machine's owner has confirmed, which limits the machine's consent.

use crate::process::NodeError;
use outvote_directory::ReplicaFile;
use outvote_types::{Change, Committee, Member, Mode, PublicKey};
use outvote_util::fs::{atomic_file, text_file};
use std::io::ErrorKind;
use std::path::Path;

const HEADER: &str = "# Written by the `gather` command. This replica joins only a committee with exactly this\n\
    # mode and these keys. If none are listed, it joins no committee.\n";

/// The committees that a new machine may join.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Confirmation {
    /// Any committee, because the directory comes from `init`, where the owner installs the
    /// committee file by hand.
    NotRequired,
    /// No committee, because the owner has not confirmed one yet or the file is unreadable.
    Pending,
    /// Only the committee with this mode and these members, in any order.
    Given {
        /// The fault tolerance mode.
        mode: Mode,
        /// All members, including this machine.
        members: Vec<Member>,
    },
}

impl Confirmation {
    /// Reads the confirmation in a replica directory.
    #[must_use]
    pub fn load(home: &Path) -> Self {
        let path = home.join(ReplicaFile::ConfirmedCommittee);
        if path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Self::NotRequired;
        }
        text_file::read_small(&path).ok().and_then(|text| Self::parse(&text)).unwrap_or(Self::Pending)
    }

    /// Makes a replica directory refuse every committee, until [`Confirmation::give`] is called.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn require(home: &Path) -> Result<(), NodeError> {
        write(home, "")
    }

    /// Lets a replica directory join any committee.
    ///
    /// # Errors
    /// Fails if the file cannot be removed.
    pub fn waive(home: &Path) -> Result<(), NodeError> {
        let path = home.join(ReplicaFile::ConfirmedCommittee);
        match std::fs::remove_file(&path) {
            Err(source) if source.kind() != ErrorKind::NotFound => Err(NodeError::Write { path, source }),
            _ => Ok(()),
        }
    }

    /// Durably records that the owner has confirmed this committee.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn give(home: &Path, mode: Mode, members: &[Member]) -> Result<(), NodeError> {
        let line =
            |member: &Member| format!("{} {}\n", member.consensus_key.to_hex(), member.link_key.to_hex());
        write(home, &format!("{}\n{}", mode.name(), members.iter().map(line).collect::<String>()))
    }

    /// Returns true if the owner has confirmed exactly this committee.
    #[must_use]
    pub fn covers(&self, next_mode: Mode, next: &[Member]) -> bool {
        let Self::Given { mode, members } = self else { return false };
        *mode == next_mode
            && next.iter().all(|member| members.contains(member))
            && members.iter().all(|member| next.contains(member))
    }

    /// Returns true if the machine may consent to this change of the committee `present`.
    pub(crate) fn allows(&self, change: &Change, present: &Committee) -> bool {
        *self == Self::NotRequired
            || change.members_after(present).is_ok_and(|next| self.covers(change.mode, &next))
    }

    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines().filter(|line| !line.starts_with('#'));
        let name = lines.next()?;
        let mode = [Mode::Byzantine, Mode::Federated].into_iter().find(|mode| mode.name() == name)?;
        let member = |line: &str| {
            let (consensus, link) = line.split_once(' ')?;
            Some(Member {
                consensus_key: PublicKey::from_hex(consensus)?,
                link_key: PublicKey::from_hex(link)?,
            })
        };
        Some(Self::Given { mode, members: lines.map(member).collect::<Option<_>>()? })
    }
}

fn write(home: &Path, body: &str) -> Result<(), NodeError> {
    let path = home.join(ReplicaFile::ConfirmedCommittee);
    atomic_file::replace(&path, format!("{HEADER}{body}").as_bytes(), 0o644)
        .map_err(|source| NodeError::Write { path, source })
}
