//! Lets each member sign a snapshot on its own machine, so that no secret key leaves its replica
//! directory.

use super::members::{Signer, no_blocks_error, unsigned_head};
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

/// Advice for error messages: how to bring all replicas to the same block.
const SYNC_ADVICE: &str = "Start the cluster despite the snapshot, wait until all replicas are at the \
                     same block, stop the leader last, and sign again";

/// One member's two signatures for a snapshot. The first certifies the state in which its replica
/// stopped. The second authorises the holder of the successor key to name the cluster that
/// continues from that state. A `Consent` contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consent {
    cluster: Digest,
    replica: ReplicaId,
    /// The sequence number of the last block, as the application sees it.
    block: Sequence,
    successor_key: PublicKey,
    vote: Signature,
    approval: Signature,
}

impl Consent {
    /// Creates the successor key `FILE.key` for a snapshot that is yet to be saved, and returns the
    /// public key that the other members must authorise. A second call returns the same key.
    ///
    /// # Errors
    /// Fails if the snapshot already exists or the key cannot be written.
    pub fn request(file: impl AsRef<Path>) -> Result<PublicKey, SnapshotError> {
        check_absent(file.as_ref())?;
        let path = key_of(file.as_ref());
        if !path.exists() {
            let key = KeyPair::generate().map_err(|error| NodeError::Randomness(error.to_string()))?;
            KeyFile::save(&path, KeyRole::Client, &key)?;
        }
        Ok(KeyFile::load(&path, KeyRole::Client)?.public_key())
    }

    /// Signs the state in which `replica` stopped.
    ///
    /// # Errors
    /// Fails if a later block may have been committed, or if the replica has lost its voting state
    /// and may no longer sign.
    pub fn give(replica: StoppedReplica, successor_key: PublicKey) -> Result<Self, SnapshotError> {
        let signer = idle_signer(replica)?;
        Self::of(&signer.0, &unsigned_head(&signer, successor_key)?.record)
    }

    /// Returns the ID of the replica that signed.
    #[must_use]
    pub const fn replica(&self) -> ReplicaId {
        self.replica
    }

    /// Returns the sequence number of the block at which the signing replica stopped.
    #[must_use]
    pub const fn block(&self) -> Sequence {
        self.block
    }

    /// Encodes the consent so that it can be sent to the member who saves the snapshot.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(&(self.cluster, self.replica, self.block, self.successor_key, self.vote, self.approval))
    }

    /// Decodes the output of `to_bytes`. The signatures are verified later, when the snapshot is
    /// saved.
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
                "replica {replica} has lost its voting state and can no longer sign; ask the other members to sign"
            ))
        })?;
        let cluster = record.committee.cluster_id();
        let block = record.origin.sequence;
        Ok(Self { cluster, replica, block, successor_key: record.successor_key, vote, approval })
    }

    /// Returns the reason why this consent is invalid for `record`, or `None` if it is valid.
    fn problem(&self, record: &HandoverRecord, keyring: &Keyring) -> Option<String> {
        let id = self.replica;
        let last = record.origin.sequence;
        let vote = keyring.check(&vote_of(record, id), &self.vote);
        let approval = keyring.check(&record.approval_of(id), &self.approval);
        let verifier = Verifier::default();
        if self.cluster != record.committee.cluster_id() {
            Some(format!("replica {id} signed for a different cluster"))
        } else if self.successor_key != record.successor_key {
            Some(format!("replica {id} signed a different snapshot request"))
        } else if self.block != last {
            Some(format!(
                "replica {id} stopped at block {}, but this replica stopped at block {last}",
                self.block
            ))
        } else if [vote, approval].iter().flatten().filter(|check| verifier.verify_one(check)).count() < 2 {
            Some(format!("replica {id} signed a different state, or its signature is corrupt"))
        } else {
            None
        }
    }
}

/// Builds a snapshot's head with the signatures of this replica and of the valid consents. Invalid
/// consents are skipped, so that one liar cannot block a quorum, and the reasons are returned with
/// the head.
pub(super) fn signed_head(
    signer: &Signer,
    successor_key: PublicKey,
    consents: &[Consent],
) -> Result<(SnapshotHead, Vec<String>), SnapshotError> {
    let mut head = unsigned_head(signer, successor_key)?;
    let record = &mut head.record;
    let own = Consent::of(&signer.0, record)?;
    let keyring = Keyring::new(record.committee.clone());
    let mut counted = BTreeMap::from([(own.replica, &own)]);
    let mut problems = Vec::new();
    for consent in consents {
        match consent.problem(record, &keyring) {
            Some(problem) => problems.push(problem),
            None => drop(counted.insert(consent.replica, consent)),
        }
    }
    let signed = counted.len();
    let needed = keyring.quorum().quorum();
    if signed < needed {
        let advice = match problems.is_empty() {
            true => "Ask more members to sign the snapshot".into(),
            false => format!("These signatures are invalid: {}. {SYNC_ADVICE}", problems.join("; ")),
        };
        let message = format!("only {signed} of the {needed} required members have signed. {advice}");
        return Err(SnapshotError::NotLevel(message));
    }
    let all = |part: fn(&Consent) -> Signature| counted.iter().map(|(id, one)| (*id, part(one))).collect();
    record.checkpoint.votes = BoundedVec::truncated(all(|consent| consent.vote));
    record.approvals = BoundedVec::truncated(all(|consent| consent.approval));
    Ok((head, problems))
}

/// Returns the replica with its state, provided that it is not locked on a later block that
/// contains requests. A quorum is locked on every committed block, so consents from a quorum prove
/// that no request was committed after their block.
pub(super) fn idle_signer(mut replica: StoppedReplica) -> Result<Signer, SnapshotError> {
    let id = replica.id();
    let last = replica.executed();
    let lock = replica.certified();
    if last.0 == Sequence(0) {
        return Err(no_blocks_error(&[replica]));
    }
    if lock.0 >= last.0 && !replica.is_idle_since(last.1) {
        let message =
            format!("replica {id} was stopped before its latest block was committed. {SYNC_ADVICE}");
        return Err(SnapshotError::NotLevel(message));
    }
    let incomplete =
        || SnapshotError::NotLevel(format!("replica {id} has an incomplete state. {SYNC_ADVICE}"));
    let state = replica.state()?.ok_or_else(incomplete)?;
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
