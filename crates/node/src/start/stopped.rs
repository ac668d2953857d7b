//! A replica that does not run: what it last agreed on, and its signature on that.

use super::config::NodeConfig;
use super::disk::Disk;
use super::home::{Home, HomeKeys};
use super::node::{check_link_key, check_member};
use super::roster::Roster;
use crate::execution::Asker;
use crate::process::{Clock, DataLock, DiskWatch, Identity, NodeError};
use outvote_crypto::{Keyring, Verifier, check_certificate, sign_body};
use outvote_ledger::{Application, CheckpointState, ExecutionError, Input, Ledger};
use outvote_replica::{Promise, Record, Recovered, Voting};
use outvote_types::{
    Block, Certificate, Committee, Digest, Epoch, Handovers, Ordered, Phase, ReplicaId, Sequence, Signable,
    Signature, ToLedger,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A stopped replica's home, opened as at a start and brought to the last block that its log shows
/// to be agreed. Nothing is sent. No other process can use the home meanwhile.
pub struct StoppedReplica {
    identity: Identity,
    keys: HomeKeys,
    found: Found,
    clock: Clock,
    ledger: Ledger<Asker>,
    // It is unlocked last.
    _folder: Arc<DataLock>,
}

impl std::fmt::Debug for StoppedReplica {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("StoppedReplica").field("id", &self.identity.me).finish_non_exhaustive()
    }
}

impl StoppedReplica {
    /// Opens a home.
    ///
    /// # Errors
    /// When the replica runs, or could not start from there.
    pub fn open(home: &Home, application: Box<dyn Application>) -> Result<Self, NodeError> {
        let config = NodeConfig::load_with(&home.config(), [])?;
        let (roster, keys) = (Roster::load(home)?, home.keys()?);
        let identity = roster.identity(home, &keys.consensus.public_key());
        check_member(home, &identity, &keys)?;
        check_link_key(home, &identity, &keys)?;
        let clock = Clock::start();
        let watch = Arc::new(DiskWatch::new(clock));
        let (disk, _) = Disk::open(home, &config, &identity, &keys, application, &watch)?;
        let (folder, ledger, recovered) = (disk.logs.folder, disk.ledger, disk.log.recovered);
        let found = Found::of(&recovered, identity.committee.committee.epoch());
        let (keyring, verifier) = (Keyring::new(identity.committee.committee.clone()), Verifier::default());
        let mut replica = Self { identity, keys, found, clock, ledger, _folder: folder };
        let commits: Vec<Certificate> = replica.found.commits.values().rev().cloned().collect();
        for commit in commits {
            // A home may say what no quorum signed. And what lies above a missing block is for the
            // others to tell.
            if check_certificate(&verifier, &keyring, &commit) && replica.go_on_to(commit.id)? {
                replica.found.proven = Some(commit.id);
                break;
            }
        }
        Ok(replica)
    }

    /// Executes the blocks up to this one, which is known to be agreed on; says whether all of them
    /// are here.
    ///
    /// # Errors
    /// When the database fails.
    pub fn go_on_to(&mut self, id: Digest) -> Result<bool, NodeError> {
        let Some(path) = self.found.path(id, self.executed().1) else { return Ok(false) };
        for block in path {
            self.ledger.step(self.clock.now(), ToLedger::Ordered(block).into())?;
            self.ledger.step(self.clock.now(), Input::Tick)?;
        }
        Ok(true)
    }

    /// The blocks from behind this one up to that one, if all of them are in its log.
    #[must_use]
    pub fn blocks(&self, behind: Digest, id: Digest) -> Option<Vec<Arc<Block>>> {
        let path = self.found.path(id, behind)?;
        Some(path.iter().map(|ordered| Arc::clone(&ordered.block)).collect())
    }

    /// Takes blocks that another home has, as far as each is what its header says.
    pub fn learn(&mut self, blocks: &[Arc<Block>]) {
        let is_whole = |block: &&Arc<Block>| {
            let batches = block.batches.iter().map(|batch| batch.reference());
            batches.eq(block.header.body.batches.iter().copied())
        };
        for block in blocks.iter().filter(is_whole) {
            self.found.blocks.entry(block.header.body.id()).or_insert_with(|| Arc::clone(block));
        }
    }

    /// Which member it is.
    #[must_use]
    pub fn id(&self) -> ReplicaId {
        self.identity.me
    }

    /// The name of its application; `None` if that has none.
    ///
    /// # Errors
    /// When its home cannot be read.
    pub fn application(&self) -> Result<Option<String>, NodeError> {
        Home::new(&self.identity.home).application()
    }

    /// Of which committee.
    #[must_use]
    pub fn committee(&self) -> &Committee {
        &self.identity.committee.committee
    }

    /// The committees before that one.
    #[must_use]
    pub fn handovers(&self) -> &Handovers {
        &self.identity.handovers
    }

    /// The last executed block; genesis if there is none.
    #[must_use]
    pub fn executed(&self) -> (Sequence, Digest) {
        let executor = self.ledger.executor();
        (executor.executed(), executor.executed_id())
    }

    /// Whether a quorum's votes for the last executed block are here, too.
    #[must_use]
    pub fn is_proven(&self) -> bool {
        self.found.proven == Some(self.executed().1)
    }

    /// Its lock: the highest block that it holds a certificate for. One above the last may be
    /// agreed on: somebody who is not asked may have told a client so.
    #[must_use]
    pub const fn certified(&self) -> (Sequence, Digest) {
        self.found.certified
    }

    /// Whether its lock is this block, or has only empty blocks above it. Replicas that stop one
    /// after the other often crown a last leader, whose first block is empty.
    #[must_use]
    pub fn is_idle_since(&self, block: Digest) -> bool {
        let is_empty = |one: &Arc<Block>| one.batches.is_empty() && one.header.body.control.is_none();
        self.blocks(block, self.certified().1).is_some_and(|above| above.iter().all(is_empty))
    }

    /// Whether it went to no later view since. Otherwise a leader may have heard of an earlier
    /// lock, and gone on from there.
    #[must_use]
    pub const fn is_lock_told(&self) -> bool {
        self.found.is_lock_told
    }

    /// Whether its promises are whole. Without them nobody knows what it held, and its key stands
    /// for nothing any more (D17).
    #[must_use]
    pub const fn votes(&self) -> bool {
        self.found.votes
    }

    /// The state after the last executed block, made durable; `None` if there is no such block, or
    /// the state was being fetched.
    ///
    /// # Errors
    /// When the database fails.
    pub fn state(&mut self) -> Result<Option<Arc<CheckpointState>>, NodeError> {
        match self.ledger.freeze() {
            Err(ExecutionError::Installing) => Ok(None),
            state => Ok(state?),
        }
    }

    /// Signs what this member says; `None` if it [votes](Self::votes) no more.
    #[must_use]
    pub fn sign<B: Signable>(&self, body: B) -> Option<Signature> {
        let signed = || sign_body(&self.keys.consensus, &self.committee().domain(), body).signature;
        self.found.votes.then(signed)
    }
}

/// What the log holds beyond the state.
struct Found {
    blocks: BTreeMap<Digest, Arc<Block>>,
    /// COMMIT certificates from the executed block on.
    commits: BTreeMap<Sequence, Certificate>,
    /// The last executed block, if one of them is for it and holds.
    proven: Option<Digest>,
    certified: (Sequence, Digest),
    is_lock_told: bool,
    /// Whether this key votes.
    votes: bool,
}

impl Found {
    fn of(recovered: &Recovered, epoch: Epoch) -> Self {
        let (mut blocks, mut commits) = (BTreeMap::new(), BTreeMap::new());
        let (mut latest, mut is_retired): (Option<Promise>, _) = (None, false);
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

    /// The blocks from behind `end` up to this one; `None` if one of them is missing.
    fn path(&self, mut id: Digest, end: Digest) -> Option<Vec<Arc<Ordered>>> {
        let mut path = Vec::new();
        while id != end {
            let block = self.blocks.get(&id)?;
            let own = self.commits.get(&block.header.body.sequence).filter(|commit| commit.id == id);
            path.push(Arc::new(Ordered { id, block: Arc::clone(block), certificate: own.cloned() }));
            id = block.header.body.parent;
        }
        path.reverse();
        Some(path)
    }
}
