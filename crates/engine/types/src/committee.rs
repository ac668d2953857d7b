//! The committee: the public description of a cluster's replicas, known to every replica and
//! client.

use crate::bounded::BoundedVec;
use crate::codec::encode;
use crate::digest::Digest;
use crate::id::{Epoch, ReplicaId, Sequence, View};
use crate::injected_bugs::{self, Bug};
use crate::limits::MAX_REPLICAS;
use crate::quorum::{Quorum, QuorumError};
use crate::signing::{Domain, PublicKey};
use alloc::vec::Vec;
use borsh::io::{Read, Result as IoResult, Write};
use borsh::{BorshDeserialize, BorshSerialize};

/// The kind of fault that the cluster tolerates. The mode is part of the signing domain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Mode {
    /// Byzantine fault tolerant: replicas may crash or lie. Requires at least four replicas.
    #[default]
    Byzantine = 0,
    /// Crash-tolerant: replicas may crash but are trusted never to lie. Works with one or more
    /// replicas.
    Federated = 1,
}

impl Mode {
    /// Returns the mode's name as used in committee files, commands and reports.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Byzantine => "byzantine",
            Self::Federated => "federated",
        }
    }

    /// Parses a mode from its name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Byzantine, Self::Federated].into_iter().find(|mode| mode.name() == name)
    }

    /// Returns the opposite mode.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::Byzantine => Self::Federated,
            Self::Federated => Self::Byzantine,
        }
    }
}

/// One replica's public keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Member {
    /// The key that signs votes, headers and replies.
    pub consensus_key: PublicKey,
    /// The key that authenticates the replica's end of a TLS connection. It never signs anything
    /// else.
    pub link_key: PublicKey,
}

impl Member {
    /// Returns the consensus key and the connection key.
    #[must_use]
    pub const fn keys(&self) -> [PublicKey; 2] {
        [self.consensus_key, self.link_key]
    }
}

impl Epoch {
    /// The epoch of a cluster's first committee.
    pub const FIRST: Self = Self(0);
}

/// Settings that must be identical on every replica, and are therefore part of the committee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Parameters {
    /// Maximum number of blocks between two checkpoints (C). A checkpoint is taken at every
    /// multiple of this number.
    pub checkpoint_interval: u64,
    /// An extra checkpoint is taken once the blocks since the last checkpoint add up to this many
    /// bytes.
    pub checkpoint_bytes: u64,
    /// Rotate the leader after this many blocks (P12). 0 disables this limit.
    pub tenure_blocks: u64,
    /// Rotate the leader this many milliseconds after it first had work to do (P12). 0 disables
    /// this limit.
    pub tenure_ms: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { checkpoint_interval: 1024, checkpoint_bytes: 64 * 1024 * 1024, tenure_blocks: 0, tenure_ms: 0 }
    }
}

impl Parameters {
    /// Returns true if leader rotation is enabled.
    #[doc(hidden)]
    #[must_use]
    pub const fn rotates(&self) -> bool {
        // P12: leader rotation is off unless the committee enables it.
        self.tenure_blocks > 0 || self.tenure_ms > 0
    }

    /// Returns true if a checkpoint is due after the block at `sequence`. `bytes_since` is the
    /// total size ([`crate::Header::block_bytes`]) of the blocks since the last checkpoint,
    /// including this one.
    #[doc(hidden)]
    #[must_use]
    pub const fn is_checkpoint(&self, sequence: Sequence, bytes_since: u64) -> bool {
        // C1: checkpoints at multiples of C are fixed, so a wrong byte count could only shift the
        // checkpoints before the next multiple.
        sequence.0 > 0
            && (sequence.0.is_multiple_of(self.checkpoint_interval) || bytes_since >= self.checkpoint_bytes)
    }
}

/// The replicas of one epoch and the settings that they share, all covered by the configuration
/// digest. Network addresses are excluded because they may change.
///
/// A committee after the first epoch also stores its cluster ID. See [`Committee::in_epoch`].
#[derive(Clone, Debug, Eq)]
pub struct Committee {
    /// Random bytes chosen at genesis, which distinguish two clusters with the same keys. In later
    /// epochs, a digest of the committee's history.
    pub genesis_salt: [u8; 32],
    /// The epoch during which this committee runs the cluster.
    pub epoch: Epoch,
    /// The kind of fault that the committee tolerates.
    pub mode: Mode,
    /// Whether this is a demo cluster, whose replicas can be instructed to lie.
    pub demo: bool,
    /// The checkpoint and leader rotation settings.
    pub parameters: Parameters,
    /// The members, in the order in which they lead.
    pub members: BoundedVec<Member, MAX_REPLICAS>,
}

impl PartialEq for Committee {
    fn eq(&self, other: &Self) -> bool {
        let Self { genesis_salt, epoch, mode, demo, parameters, members } = self;
        (genesis_salt, epoch, mode, demo) == (&other.genesis_salt, &other.epoch, &other.mode, &other.demo)
            && (parameters, members) == (&other.parameters, &other.members)
            && self.claimed_name() == other.claimed_name()
    }
}

impl BorshSerialize for Committee {
    fn serialize<W: Write>(&self, writer: &mut W) -> IoResult<()> {
        let Self { genesis_salt, epoch, mode, demo, parameters, members } = self;
        (genesis_salt, epoch, mode, demo, parameters, members).serialize(writer)?;
        // H11: from epoch 1 on, the encoding ends with the cluster ID.
        self.claimed_name().map_or(Ok(()), |cluster| cluster.serialize(writer))
    }
}

impl BorshDeserialize for Committee {
    fn deserialize_reader<R: Read>(reader: &mut R) -> IoResult<Self> {
        let (genesis_salt, epoch, mode, demo, parameters, members) =
            <(_, Epoch, _, _, _, _)>::deserialize_reader(reader)?;
        let cluster = if epoch == Epoch(0) { Digest::ZERO } else { Digest::deserialize_reader(reader)? };
        Ok(Self { genesis_salt, epoch, mode, demo, parameters, members }.in_epoch(epoch, cluster))
    }
}

/// The number of entries returned by `Committee::parts`.
pub const COMMITTEE_PARTS: usize = 9;

impl Committee {
    /// Returns this committee with its epoch set to `epoch` and its cluster ID to `cluster`. The
    /// first committee stores no cluster ID, because its own digest is the ID. The ID is stored
    /// inside `members`, so call this again after replacing that field.
    #[must_use]
    pub fn in_epoch(self, epoch: Epoch, cluster: Digest) -> Self {
        let members = if epoch == Epoch::FIRST { self.members } else { self.members.of_cluster(cluster) };
        Self { epoch, members, ..self }
    }

    /// Returns the stored cluster ID, or `None` in the first epoch. A later committee without an ID
    /// yields zeros, which no epoch change proof can match.
    fn claimed_name(&self) -> Option<Digest> {
        (self.epoch != Epoch::FIRST).then(|| self.members.cluster().unwrap_or(Digest::ZERO))
    }

    /// Returns the configuration digest, which is part of the signing domain.
    #[must_use]
    pub fn config_digest(&self) -> Digest {
        Digest::of_parts(&[b"outvote/committee", &encode(self)])
    }

    /// Returns the cluster ID, which is the configuration digest of the cluster's first committee.
    /// For a later committee the ID is only a claim until the epoch change proofs since genesis
    /// have been verified (H12).
    #[must_use]
    pub fn cluster_id(&self) -> Digest {
        self.claimed_name().unwrap_or_else(|| self.config_digest())
    }

    /// Returns the committee's epoch.
    #[must_use]
    pub const fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// Returns the ID of the member that has `key` as its consensus key or its connection key.
    #[must_use]
    pub fn owner_of(&self, key: &PublicKey) -> Option<ReplicaId> {
        let index = self.members.iter().position(|member| member.keys().contains(key))?;
        u16::try_from(index).ok().map(ReplicaId)
    }

    /// Returns true if `key` is a member's consensus key or connection key.
    #[must_use]
    pub fn has_key(&self, key: &PublicKey) -> bool {
        self.owner_of(key).is_some()
    }

    /// Returns a separate digest for each field that the configuration digest covers, labelled with
    /// its key in the committee file. Two replicas with different committees use this to report
    /// which field differs.
    #[doc(hidden)]
    #[must_use]
    pub fn parts(&self) -> [(&'static str, Digest); COMMITTEE_PARTS] {
        let Self { genesis_salt, epoch, mode, demo, parameters, members } = self;
        let Parameters { checkpoint_interval, checkpoint_bytes, tenure_blocks, tenure_ms } = parameters;
        [
            ("genesis_salt", Digest::of(genesis_salt)),
            ("epoch", Digest::of(&encode(epoch))),
            ("mode", Digest::of(&encode(mode))),
            ("demo", Digest::of(&encode(demo))),
            ("checkpoint_interval", Digest::of(&encode(checkpoint_interval))),
            ("checkpoint_bytes", Digest::of(&encode(checkpoint_bytes))),
            ("tenure_blocks", Digest::of(&encode(tenure_blocks))),
            ("tenure_ms", Digest::of(&encode(tenure_ms))),
            ("member", Digest::of(&encode(members))),
        ]
    }

    /// Returns the quorum sizes of this committee.
    ///
    /// # Errors
    /// Fails if the committee is too small or too large for its mode.
    pub fn quorum(&self) -> Result<Quorum, QuorumError> {
        Quorum::of(self.mode, self.members.len())
    }

    /// Returns the signing domain of this committee's replicas.
    #[must_use]
    pub fn domain(&self) -> Domain {
        if injected_bugs::is_on(Bug::OldKeysCount) {
            return Domain::replicas(&self.cluster_id(), Epoch(0), &self.cluster_id());
        }
        Domain::replicas(&self.cluster_id(), self.epoch(), &self.config_digest())
    }

    /// Returns the member with replica ID `id`, if there is one.
    #[must_use]
    pub fn member(&self, id: ReplicaId) -> Option<&Member> {
        self.members.get(id.index())
    }

    /// Returns the ID of the genesis block, the parent of the cluster's first block. It is the same
    /// in all epochs.
    #[must_use]
    pub fn genesis_id(&self) -> Digest {
        Digest::of_parts(&[b"outvote/genesis", &self.cluster_id().0])
    }

    /// Returns the leader of `view`, or `None` if the committee is empty.
    #[must_use]
    pub fn leader(&self, view: View) -> Option<ReplicaId> {
        let n = u64::try_from(self.members.len()).ok().filter(|n| *n > 0)?;
        u16::try_from(view.0 % n).ok().map(ReplicaId)
    }

    /// Returns the IDs of members that share a key with an earlier member. A valid committee has
    /// none.
    #[doc(hidden)]
    #[must_use]
    pub fn duplicates(&self) -> Vec<ReplicaId> {
        let mut seen = alloc::collections::BTreeSet::new();
        let mut doubles = Vec::new();
        for (index, member) in self.members.iter().enumerate() {
            let fresh = seen.insert(member.consensus_key) & seen.insert(member.link_key);
            if !fresh && let Ok(index) = u16::try_from(index) {
                doubles.push(ReplicaId(index));
            }
        }
        doubles
    }
}
