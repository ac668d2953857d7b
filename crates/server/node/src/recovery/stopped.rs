//! Opens a stopped replica offline, to read and sign its last committed state.

mod later_blocks;
mod lock;

use super::disk::Disk;
use crate::config::Settings;
use crate::execution::LookupCallback;
use crate::process::{Clock, CommandMonitor, DataLock, DiskWatch, Identity, NodeError};
use crate::replica_dir::{LoadedMembership, NodeDir, NodeKeys, check_link_key, check_member};
use outvote_crypto::{Keyring, Verifier, check_certificate, sign_body};
use outvote_directory::start::Intent;
use outvote_ledger::{Application, CheckpointState, ExecutionError, Input, KeptBlob, Ledger, StateReader};
use outvote_replica::{Record, Recovered, Voting, VotingState};
use outvote_session::handovers::followed_by;
use outvote_types::{
    BlobId, Block, BoundedVec, Certificate, Committee, Digest, Epoch, Handovers, OrderedBlock, Phase, Rank,
    ReplicaId, Sequence, Signable, Signature, ToLedger,
};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// The number of blobs that the application lists per call.
const BLOBS_PER_CALL: usize = 1024;

/// A stopped replica, recovered as on startup and advanced to the last block that its log proves to
/// be committed. It sends no messages, and it locks the replica directory against other processes.
pub struct StoppedReplica {
    identity: Identity,
    keys: NodeKeys,
    found: UnexecutedLog,
    lock: Option<lock::Lock>,
    /// The highest rank of a valid certificate whose blocks are not all here.
    incomplete_lock: Option<Rank>,
    clock: Clock,
    ledger: Ledger<LookupCallback>,
    pub(crate) monitor: Arc<CommandMonitor>,
    // Declared last, so that the directories are unlocked after the other fields are dropped.
    folders: Vec<Arc<DataLock>>,
}

impl std::fmt::Debug for StoppedReplica {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoppedReplica").field("id", &self.identity.me).finish_non_exhaustive()
    }
}

impl StoppedReplica {
    /// Opens the replica in `home`.
    ///
    /// # Errors
    /// Fails if the replica is running, or if it could not start from this directory.
    pub fn open(home: &NodeDir, application: Box<dyn Application>) -> Result<Self, NodeError> {
        let roster = LoadedMembership::load(home)?;
        let keys = home.keys()?;
        check_member(home, &roster.identity(home, &keys.consensus.public_key()), &keys)?;
        Self::open_any(home, application)
    }

    /// Like `open`, but also accepts a replica that is not a member.
    pub(super) fn open_any(home: &NodeDir, application: Box<dyn Application>) -> Result<Self, NodeError> {
        let config = Settings::load_with(&home.config(), [])?;
        let roster = LoadedMembership::load(home)?;
        let keys = home.keys()?;
        let identity = roster.identity(home, &keys.consensus.public_key());
        check_link_key(home, &identity, &keys)?;
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let (disk, _) = Disk::open(home, &config, &identity, &keys, application, &watch, Intent::Run)?;
        let monitor = disk.monitor;
        let directory = disk.logs.data_dir;
        let ledger = disk.ledger;
        let recovered = disk.log.recovered;
        let found = UnexecutedLog::of(&recovered, identity.committee.committee.epoch());
        let keyring = Keyring::new(identity.committee.committee.clone());
        let verifier = Verifier::default();
        let mut replica = Self {
            identity,
            keys,
            found,
            lock: None,
            incomplete_lock: None,
            clock,
            ledger,
            monitor,
            folders: vec![directory],
        };
        let commits: Vec<Certificate> = replica.found.commits.values().rev().cloned().collect();
        for commit in commits {
            // Verify the certificate, because the directory may contain forged data. Blocks above a
            // gap in the log must come from other replicas.
            if check_certificate(&verifier, &keyring, &commit) && replica.execute_up_to(commit.id)? {
                replica.found.proven = Some(commit.id);
                break;
            }
        }
        for record in recovered.records.into_iter().rev() {
            if let Record::Certificate(certificate) = record {
                replica.try_lock(certificate);
            }
        }
        // E18: opening has returned to the savepoint, and the next program may be another one.
        replica.ledger.save()?;
        Ok(replica)
    }

    /// Returns a guard that keeps the directory locked after this replica is dropped.
    #[must_use]
    pub fn directory_lock(&self) -> impl Send + use<> {
        self.folders.clone()
    }

    /// Executes all blocks up to `id`, which the caller knows to be committed. Returns false, and
    /// executes nothing, if any of them is missing.
    ///
    /// # Errors
    /// Fails if the state database fails.
    pub fn execute_up_to(&mut self, id: Digest) -> Result<bool, NodeError> {
        let Some(path) = self.found.path(id, self.executed().1) else { return Ok(false) };
        for block in path {
            self.ledger
                .step(self.clock.now(), ToLedger::Ordered(block).into())
                .map_err(|error| self.monitor.explain(error))?;
            self.ledger.step(self.clock.now(), Input::Tick)?;
        }
        Ok(true)
    }

    /// Returns the blocks after `behind`, up to and including `id`, or `None` if the log lacks any
    /// of them.
    #[must_use]
    pub fn blocks(&self, behind: Digest, id: Digest) -> Option<Vec<Arc<Block>>> {
        let path = self.found.path(id, behind)?;
        Some(path.iter().map(|ordered| Arc::clone(&ordered.block)).collect())
    }

    /// Adds blocks from another replica's directory. Blocks whose batches do not match their header
    /// are ignored.
    pub fn learn(&mut self, blocks: &[Arc<Block>]) {
        let is_whole = |block: &&Arc<Block>| {
            let batches = block.batches.iter().map(|batch| batch.reference());
            batches.eq(block.header.body.batches.iter().copied())
        };
        for block in blocks.iter().filter(is_whole) {
            self.found.blocks.entry(block.header.body.id()).or_insert_with(|| Arc::clone(block));
        }
    }

    /// Returns this replica's ID.
    #[must_use]
    pub fn id(&self) -> ReplicaId {
        self.identity.me
    }

    /// Returns the name of the replica's application, or `None` if it has no name.
    ///
    /// # Errors
    /// Fails if the replica directory cannot be read.
    pub fn application(&self) -> Result<Option<String>, NodeError> {
        NodeDir::new(&self.identity.home).application()
    }

    /// Returns the committee that this replica belongs to.
    #[must_use]
    pub fn committee(&self) -> &Committee {
        &self.identity.committee.committee
    }

    /// Returns the handovers from the clusters that preceded this one.
    #[must_use]
    pub fn handovers(&self) -> &Handovers {
        &self.identity.handovers
    }

    /// Returns the handovers that the next cluster lists after its own. If the members have
    /// changed, they start with an entry for this cluster's first committee. Only its salt proves
    /// the earlier clusters, whose IDs clients need to verify what their users signed there.
    #[doc(hidden)]
    #[must_use]
    pub fn handovers_to_pass_on(&self) -> Handovers {
        let earlier = self.handovers();
        let Some(latest) = earlier.first().filter(|_| self.committee().epoch() != Epoch(0)) else {
            return earlier.clone();
        };
        // The copy keeps the origin, which is read from the first entry of a list.
        let mut entry = latest.clone();
        entry.record.committee = self.identity.lineage.first().clone();
        entry.record.checkpoint.votes = BoundedVec::default();
        entry.record.approvals = BoundedVec::default();
        entry.signature = None;
        followed_by(entry, earlier)
    }

    /// Returns the last executed block, or the genesis if no block was executed.
    #[must_use]
    pub fn executed(&self) -> (Sequence, Digest) {
        let executor = self.ledger.executor();
        (executor.executed(), executor.executed_id())
    }

    /// Returns true if the log has a valid COMMIT certificate for the last executed block.
    #[must_use]
    pub fn is_proven(&self) -> bool {
        self.found.proven == Some(self.executed().1)
    }

    /// Returns the replica's lock: the highest block for which it has a certificate. This block may
    /// be committed even if it was not executed here, and an absent replica may already have
    /// reported it to a client.
    #[must_use]
    pub const fn certified(&self) -> (Sequence, Digest) {
        self.found.certified
    }

    /// Returns true if the replica is locked on `block`, or if only empty blocks follow `block` up
    /// to its lock. Replicas that stop one after another often elect a last leader, whose first
    /// block is empty.
    #[must_use]
    pub fn is_idle_since(&self, block: Digest) -> bool {
        let is_empty = |item: &Arc<Block>| item.batches.is_empty() && item.header.body.control.is_none();
        self.blocks(block, self.certified().1).is_some_and(|above| above.iter().all(is_empty))
    }

    /// Returns true if the replica has not entered a later view since it took its lock. Otherwise,
    /// it may have reported an earlier lock to a new leader, which may have continued from that
    /// one.
    #[must_use]
    pub const fn is_lock_current(&self) -> bool {
        self.found.is_lock_told
    }

    /// Returns true if the replica's persisted voting state is intact. Without that state, its
    /// earlier votes are unknown and its key must not sign again (D17).
    #[must_use]
    pub const fn votes(&self) -> bool {
        self.found.votes
    }

    /// Flushes and returns the state after the last executed block. Returns `None` if no block was
    /// executed or a state transfer is incomplete.
    ///
    /// # Errors
    /// Fails if the state database fails.
    pub fn state(&mut self) -> Result<Option<Arc<CheckpointState>>, NodeError> {
        match self.ledger.freeze() {
            Err(ExecutionError::Installing) => Ok(None),
            state => Ok(state?),
        }
    }

    /// Returns the ID and size of each posted blob in the executed state, in ascending order.
    /// Returns `None` if the application fails to list them.
    ///
    /// # Errors
    /// Fails if the state database fails.
    #[doc(hidden)]
    pub fn posted_blobs(&self) -> Result<Option<Vec<(BlobId, u64)>>, NodeError> {
        Ok(list_posted_blobs(|from, limit| self.ledger.executor().blobs(from, limit))?)
    }

    /// Calls `read` with the executed state. Returns `None` if it panics or exceeds a limit.
    ///
    /// # Errors
    /// Fails if the state database fails, or if a state transfer is incomplete.
    #[doc(hidden)]
    pub fn read<T>(&self, read: impl FnOnce(&StateReader<'_>) -> T) -> Result<Option<T>, NodeError> {
        Ok(self.ledger.executor().read_guarded(read)?)
    }

    /// Returns the path of the replica directory.
    #[doc(hidden)]
    #[must_use]
    pub fn home(&self) -> &Path {
        &self.identity.home
    }

    /// Signs `body` with the replica's consensus key. Returns `None` if the replica no longer
    /// [votes](Self::votes).
    #[must_use]
    pub fn sign<B: Signable>(&self, body: B) -> Option<Signature> {
        let signed = || sign_body(&self.keys.consensus, &self.committee().domain(), body).signature;
        self.found.votes.then(signed)
    }

    /// Executes the next block, which the caller knows to be committed.
    pub(crate) fn execute(&mut self, block: Block) -> Result<(), NodeError> {
        let ordered = OrderedBlock { id: block.header.body.id(), block: Arc::new(block), certificate: None };
        self.ledger.step(self.clock.now(), ToLedger::Ordered(Arc::new(ordered)).into())?;
        self.ledger.step(self.clock.now(), Input::Tick)?;
        Ok(())
    }

    /// Records that the caller has verified a proof of the last executed block.
    pub(super) fn assume_proven(&mut self) {
        self.found.proven = Some(self.executed().1);
    }

    /// Returns the ledger, after giving its archive the last certificate from the log.
    pub(super) fn certified_ledger(&mut self) -> &mut Ledger<LookupCallback> {
        let last = self.found.commits.values().find(|commit| Some(commit.id) == self.found.proven);
        last.into_iter().for_each(|commit| self.ledger.archive().certify(commit.clone()));
        &mut self.ledger
    }
}

/// Collects the posted blobs from the pages that `page` returns for a first ID and a limit.
pub(super) fn list_posted_blobs<E>(
    page: impl Fn(BlobId, usize) -> Result<Option<Vec<KeptBlob>>, E>,
) -> Result<Option<Vec<(BlobId, u64)>>, E> {
    let mut posted = Vec::new();
    let mut last = None;
    loop {
        let Some(mut page) = page(last.unwrap_or(BlobId::MIN), BLOBS_PER_CALL)? else { return Ok(None) };
        // Each page starts with the last blob of the previous one.
        page.retain(|blob| Some(blob.id) != last);
        let Some(newest) = page.last() else { return Ok(Some(posted)) };
        last = Some(newest.id);
        posted.extend(page.iter().filter(|blob| blob.expires.is_none()).map(|blob| (blob.id, blob.size)));
    }
}

/// The data in the log that goes beyond the executed state.
struct UnexecutedLog {
    blocks: BTreeMap<Digest, Arc<Block>>,
    /// COMMIT certificates from the executed block on.
    commits: BTreeMap<Sequence, Certificate>,
    /// The last executed block, if `commits` has a valid certificate for it.
    proven: Option<Digest>,
    certified: (Sequence, Digest),
    is_lock_told: bool,
    /// True if this replica may still vote.
    votes: bool,
}

impl UnexecutedLog {
    fn of(recovered: &Recovered, epoch: Epoch) -> Self {
        let mut blocks = BTreeMap::new();
        let mut commits = BTreeMap::new();
        let mut latest: Option<VotingState> = None;
        let mut is_retired = false;
        for record in &recovered.records {
            match record {
                Record::Block(block) => {
                    blocks.insert(block.header.body.id(), Arc::clone(block));
                }
                Record::Certificate(certificate)
                    if certificate.phase == Phase::Commit && certificate.sequence >= recovered.executed.0 =>
                {
                    commits.insert(certificate.sequence, certificate.clone());
                }
                Record::Promise(promise) if latest.is_none_or(|held| held.counter <= promise.counter) => {
                    latest = Some(*promise);
                }
                Record::Retired => is_retired = true,
                _ => {}
            }
        }
        let votes = !is_retired
            && matches!(recovered.voting, Voting::Allowed | Voting::AllowedAfterGap { .. })
            && latest.is_some_and(|promise| promise.epoch == epoch);
        let certified = latest.map(|promise| (promise.high_rank.sequence, promise.high_id));
        let is_lock_told = latest.is_some_and(|promise| promise.high_rank.view == promise.view);
        Self { blocks, commits, proven: None, certified: certified.unwrap_or_default(), is_lock_told, votes }
    }

    /// Returns the blocks after `end`, up to and including `id`, or `None` if any of them is
    /// missing.
    fn path(&self, mut id: Digest, end: Digest) -> Option<Vec<Arc<OrderedBlock>>> {
        let mut path = Vec::new();
        while id != end {
            let block = self.blocks.get(&id)?;
            let own = self.commits.get(&block.header.body.sequence).filter(|commit| commit.id == id);
            path.push(Arc::new(OrderedBlock { id, block: Arc::clone(block), certificate: own.cloned() }));
            id = block.header.body.parent;
        }
        path.reverse();
        Some(path)
    }
}
