//! Members who sign a snapshot each on their own machine, so that no secret key leaves its home.

use super::members::{Signer, nothing_new, unsigned_head};
use super::saving::check_absent;
use super::{SnapshotError, key_of};
use outvote_crypto::{KeyFile, KeyPair, KeyRole, Keyring, Verifier};
use outvote_node::{NodeError, StoppedReplica};
use outvote_types::{
    BoundedVec, CheckpointVote, Digest, HandoverRecord, PublicKey, ReplicaId, Sequence, Signature,
    SnapshotHead, decode, encode,
};
use std::collections::BTreeMap;
use std::path::Path;

/// What brings the replicas to one block.
const LEVEL: &str = "Start the cluster with `outvote start --anyway`, wait until `outvote status` shows all \
                     replicas at the same block, stop the leader last, and sign again";

/// One member's signatures for a snapshot: on the state that its replica stopped with, and that the
/// holder of a key names the cluster that goes on. Nothing in it is secret.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consent {
    cluster: Digest,
    replica: ReplicaId,
    /// The last block, as the application numbers it.
    block: Sequence,
    successor_key: PublicKey,
    vote: Signature,
    approval: Signature,
}

impl Consent {
    /// Makes `FILE.key` for a snapshot that is not saved yet, and returns the public key that the
    /// other members sign for. A second call returns the same key.
    ///
    /// # Errors
    /// When the snapshot is there already, or the key cannot be written.
    pub fn request(file: impl AsRef<Path>) -> Result<PublicKey, SnapshotError> {
        check_absent(file.as_ref())?;
        let path = key_of(file.as_ref());
        if !path.exists() {
            let key = KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))?;
            KeyFile::save(&path, KeyRole::Client, &key)?;
        }
        Ok(KeyFile::load(&path, KeyRole::Client)?.public_key())
    }

    /// Signs the state that this replica stopped with.
    ///
    /// # Errors
    /// When a later block may have been agreed on, or the replica signs nothing any more.
    pub fn give(replica: StoppedReplica, successor_key: PublicKey) -> Result<Self, SnapshotError> {
        let signer = at_rest(replica)?;
        Self::of(&signer.0, &unsigned_head(&signer, successor_key)?.record)
    }

    /// The member who signed.
    #[must_use]
    pub const fn replica(&self) -> ReplicaId {
        self.replica
    }

    /// The block that its replica stopped at.
    #[must_use]
    pub const fn block(&self) -> Sequence {
        self.block
    }

    /// Its bytes, to send to the member who saves.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(&(self.cluster, self.replica, self.block, self.successor_key, self.vote, self.approval))
    }

    /// Reads those bytes. The signatures are checked when the snapshot is saved.
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (cluster, replica, block, successor_key, vote, approval) = decode(bytes).ok()?;
        Some(Self { cluster, replica, block, successor_key, vote, approval })
    }

    fn of(member: &StoppedReplica, record: &HandoverRecord) -> Result<Self, SnapshotError> {
        let replica = member.id();
        let signed = member.sign(vote_of(record, replica)).zip(member.sign(record.approval_of(replica)));
        let (vote, approval) = signed.ok_or_else(|| {
            SnapshotError::NotLevel(format!(
                "replica {replica} has lost its promises, and signs nothing any more: ask the other members"
            ))
        })?;
        let (cluster, block) = (record.committee.cluster_id(), record.origin.sequence);
        Ok(Self { cluster, replica, block, successor_key: record.successor_key, vote, approval })
    }

    /// Why it does not count for this record, if it does not.
    fn fault(&self, record: &HandoverRecord, keyring: &Keyring) -> Option<String> {
        let (id, last) = (self.replica, record.origin.sequence);
        let vote = keyring.check(&vote_of(record, id), &self.vote);
        let approval = keyring.check(&record.approval_of(id), &self.approval);
        let verifier = Verifier::default();
        if self.cluster != record.committee.cluster_id() {
            Some(format!("replica {id} signed for another cluster"))
        } else if self.successor_key != record.successor_key {
            Some(format!("replica {id} signed for another request"))
        } else if self.block != last {
            Some(format!("replica {id} stopped at block {}, and this one at block {last}", self.block))
        } else if [vote, approval].iter().flatten().filter(|check| verifier.verify_one(check)).count() < 2 {
            Some(format!("replica {id} signed another state, or its signature was changed on the way"))
        } else {
            None
        }
    }
}

/// The head of a snapshot, signed by this replica and by the members who consent. Says also which
/// consents do not count, and why: one liar cannot stop a quorum.
pub(super) fn signed_head(
    signer: &Signer,
    successor_key: PublicKey,
    consents: &[Consent],
) -> Result<(SnapshotHead, Vec<String>), SnapshotError> {
    let mut head = unsigned_head(signer, successor_key)?;
    let record = &mut head.record;
    let (own, keyring) = (Consent::of(&signer.0, record)?, Keyring::new(record.committee.clone()));
    let (mut counted, mut faults) = (BTreeMap::from([(own.replica, &own)]), Vec::new());
    for consent in consents {
        match consent.fault(record, &keyring) {
            Some(fault) => faults.push(fault),
            None => drop(counted.insert(consent.replica, consent)),
        }
    }
    let (signed, needed) = (counted.len(), keyring.quorum().quorum());
    if signed < needed {
        let cure = match faults.is_empty() {
            true => "Ask more members for `outvote snapshot sign`".into(),
            false => format!("These do not count: {}. {LEVEL}", faults.join("; ")),
        };
        let words = format!("{signed} of the {needed} members who are needed have signed. {cure}");
        return Err(SnapshotError::NotLevel(words));
    }
    let all = |part: fn(&Consent) -> Signature| counted.iter().map(|(id, one)| (*id, part(one))).collect();
    record.checkpoint.votes = BoundedVec::truncated(all(|consent| consent.vote));
    record.approvals = BoundedVec::truncated(all(|consent| consent.approval));
    Ok((head, faults))
}

/// A replica with its state, if it is locked on no later request. A quorum is locked on each
/// block that was agreed on. So a quorum's consents show that no request follows their block.
pub(super) fn at_rest(mut replica: StoppedReplica) -> Result<Signer, SnapshotError> {
    let (id, last, lock) = (replica.id(), replica.executed(), replica.certified());
    if last.0 == Sequence(0) {
        return Err(nothing_new(&[replica]));
    }
    if lock.0 >= last.0 && !replica.is_idle_since(last.1) {
        let words = format!("replica {id} was stopped while a block was under way. {LEVEL}");
        return Err(SnapshotError::NotLevel(words));
    }
    let whole = || SnapshotError::NotLevel(format!("replica {id} has no whole state. {LEVEL}"));
    let state = replica.state()?.ok_or_else(whole)?;
    Ok((replica, state))
}

pub(super) fn vote_of(record: &HandoverRecord, replica: ReplicaId) -> CheckpointVote {
    let checkpoint = &record.checkpoint;
    CheckpointVote {
        sequence: checkpoint.sequence,
        id: checkpoint.id,
        state_root: checkpoint.state_root,
        replica,
    }
}
