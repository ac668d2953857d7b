//! The description of a group, and the checks before a peer joins it.

use super::{Card, PeerError, card};
use crate::setup::{Refusal, SetupError};
use outvote_crypto::CommitteeChain;
use outvote_session::CommitteeFile;
use outvote_types::{Mode, PublicKey, Quorum, QuorumError};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// The faults that a group tolerates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GroupKind {
    /// Fewer than a third of the voters may lie or be offline. It needs at least four voters.
    #[default]
    Byzantine,
    /// Fewer than half of the voters may be offline, but none may lie. One voter is enough.
    CrashTolerant,
    /// Like `Byzantine`, but any peer can make a voter [lie](super::Peer::lie). Only for trials.
    Demo,
}

impl GroupKind {
    /// Returns the most tolerant kind that this many voters allow.
    pub(super) const fn for_voters(count: usize) -> Self {
        match Quorum::of(Mode::Byzantine, count) {
            Err(QuorumError::TooFew(_)) => Self::CrashTolerant,
            _ => Self::Byzantine,
        }
    }

    pub(super) const fn mode(self) -> Mode {
        match self {
            Self::Byzantine | Self::Demo => Mode::Byzantine,
            Self::CrashTolerant => Mode::Federated,
        }
    }
}

/// A group's ID and voters, which a peer or a replica needs in order to join. Its text is the
/// committee file, which contains no secrets.
///
/// Send or store it with serde, or as text with `to_string` and `parse`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Invitation {
    pub(crate) text: String,
    pub(crate) file: CommitteeFile,
    pub(crate) lineage: CommitteeChain,
}

impl Invitation {
    /// Returns the keys of the people who had a vote when this invitation was made.
    #[must_use]
    pub fn voters(&self) -> Vec<PublicKey> {
        let members = self.file.committee.members.iter().zip(&self.file.addresses);
        members.map(|(member, address)| card::owner(member, address)).collect()
    }

    /// Returns a voter who has not signed for its replica. Anybody can write a friend's key as the
    /// link key of a replica whose vote they keep, and can invent a group with any epoch.
    fn unsigned_voter(&self) -> Option<PublicKey> {
        let mut members = self.file.committee.members.iter().zip(&self.file.addresses);
        let (unsigned, _) = members.find(|(member, address)| card::signer(member, address).is_none())?;
        Some(unsigned.link_key)
    }

    /// Fails unless the group is as the owner of the card `own` expects, who cannot trust the
    /// sender.
    pub(super) fn check(&self, kind: GroupKind, own: &Card, friends: &[PublicKey]) -> Result<(), PeerError> {
        let me = own.key();
        let committee = &self.file.committee;
        let found = match committee.mode {
            _ if committee.demo => GroupKind::Demo,
            Mode::Byzantine => GroupKind::Byzantine,
            Mode::Federated => GroupKind::CrashTolerant,
        };
        if found != kind || committee.mode != kind.mode() {
            return Err(PeerError::OtherKind(found));
        }
        let voters = self.voters();
        if let Some(stranger) = voters.iter().find(|voter| **voter != me && !friends.contains(voter)) {
            return Err(PeerError::UnknownVoter(*stranger));
        }
        if let Some(unsigned) = self.unsigned_voter() {
            return Err(PeerError::UnknownVoter(unsigned));
        }
        if let Some(twice) = repeated(&voters) {
            return Err(PeerError::TwoVotes(twice));
        }
        // A founder could otherwise give two halves of the voters two different groups.
        let is_founding_voter = committee.epoch().0 == 0 && voters.contains(&me);
        match friends.iter().find(|friend| is_founding_voter && !voters.contains(friend)) {
            Some(missing) => Err(PeerError::NotAVoter(*missing)),
            None => Ok(()),
        }
    }
}

/// Returns a key that occurs twice.
pub(super) fn repeated(keys: &[PublicKey]) -> Option<PublicKey> {
    keys.iter().enumerate().find(|(index, key)| keys[..*index].contains(key)).map(|(_, key)| *key)
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for Invitation {
    type Err = SetupError;

    fn from_str(text: &str) -> Result<Self, SetupError> {
        let (file, lineage) = CommitteeFile::parse_with_lineage(text).map_err(|error| {
            let message = format!("the invitation is incomplete or invalid: {error}");
            SetupError::Refused(Refusal::InvalidInput, message)
        })?;
        Ok(Self { text: text.into(), file, lineage })
    }
}

impl From<Invitation> for String {
    fn from(invitation: Invitation) -> Self {
        invitation.text
    }
}

impl TryFrom<String> for Invitation {
    type Error = SetupError;

    fn try_from(text: String) -> Result<Self, SetupError> {
        text.parse()
    }
}
