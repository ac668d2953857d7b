//! A node's knowledge of past and pending membership changes, and how gossip extends it.

use crate::contacts::Contacts;
use crate::obstacles::CopyProgress;
use crate::open::OpenChanges;
use crate::rejoining::Rejoining;
use crate::{AddressBook, ForkReport, Notice};
use outvote_crypto::{CommitteeChain, Keyring, Verify, check_checkpoint};
use outvote_session::SharedVerify;
use outvote_types::news::{MAX_EPOCH_PROOFS_PER_MESSAGE, MembershipGossip, PendingChange};
use outvote_types::{
    BoundedVec, CheckpointCertificate, Committee, Digest, Domain, Epoch, EpochChangeError, EpochChangeProof,
    Instant, Member, PublicKey, Sequence, SignedChange, WallTime, encode,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// Once a gossip message has this many bytes of proofs, no further proof is added.
const EPOCH_PROOF_BYTES: usize = 1 << 20;
/// H20: how long to keep asking the peers before following a proof for a change that this node had
/// not heard of. This gives a conflicting proof time to arrive.
const POLL_PERIOD_US: u64 = 2_000_000;
/// How long a peer's report on its own status stays valid.
const STATUS_VALID_US: u64 = 5_000_000;

/// A message contained data that no honest sender produces, usually an invalid signature. The rest
/// of the message is ignored.
#[derive(Clone, Copy, Debug)]
pub struct Forged;

/// A node's self-reported status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct NodeStatus {
    pub(crate) may_vote: bool,
    /// The epoch that the node has entered, if it is running as a member.
    pub(crate) entered: Option<Epoch>,
}

/// The condition of a node's own ledger.
#[derive(Clone, Copy, Debug, Default)]
pub struct LedgerStatus {
    /// The last executed block.
    pub executed: Sequence,
    /// The lowest block that the node can serve.
    pub oldest_block: Sequence,
    /// Whether the state is wrong or lacks the cluster's initial snapshot. The node then needs a
    /// checkpoint from its peers, however high `executed` is.
    pub is_repairing: bool,
}

/// The latest status received from a member or new machine, authenticated by its link key.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ReceivedStatus {
    pub(crate) at: Instant,
    pub(crate) node_status: NodeStatus,
    pub(crate) executed: Sequence,
    pub(crate) has_caught_up: bool,
}

/// H20: two conflicting proofs for the final block of the same epoch.
#[derive(Debug)]
pub struct Fork {
    /// The epoch, and the members that signed both final blocks.
    pub report: ForkReport,
    /// The two proofs.
    pub proofs: [EpochChangeProof; 2],
}

/// The node's membership state. Every signature in it has been verified.
pub struct MembershipState {
    /// The proven committees.
    pub lineage: Arc<CommitteeChain>,
    /// The epoch up to which this node has followed the lineage. The node never returns to an
    /// earlier epoch.
    pub(crate) followed: Epoch,
    /// The earliest time at which the node may follow later proofs.
    pub(crate) follows_at: Instant,
    /// The earliest known fork.
    pub fork: Option<Fork>,
    pub(crate) open: OpenChanges,
    /// The addresses of the members and the new machines.
    pub addresses: AddressBook,
    /// The current committee's latest stable checkpoint.
    pub(crate) stable: Option<CheckpointCertificate>,
    /// C17: the latest stable checkpoint of an earlier committee that this process has seen.
    pub(crate) earlier_stable: Option<CheckpointCertificate>,
    /// H6: this node may have discarded blocks that a replica below this position needs.
    pub(crate) required_position: Sequence,
    pub(crate) own: NodeStatus,
    pub(crate) is_newcomer: bool,
    /// Whether the ledger was being repaired at the last maintenance.
    pub(crate) is_repairing: bool,
    /// H6: whether this member was too far behind to count itself at the last maintenance.
    pub(crate) is_behind: bool,
    /// The progress of this node's own copy, if it is a new machine.
    pub(crate) copy: CopyProgress,
    pub(crate) contacts: Contacts,
    /// The peers' latest status, by link key.
    pub(crate) heard: BTreeMap<PublicKey, ReceivedStatus>,
    pub(crate) rejoining: Rejoining,
    pub(crate) verifier: SharedVerify,
    pub(crate) now: Instant,
    pub(crate) wall: WallTime,
    pub(crate) notices: Vec<Notice>,
    version: u64,
}

impl MembershipState {
    /// Creates the state for a node that has followed `lineage` to its end.
    #[must_use]
    pub fn new(lineage: Arc<CommitteeChain>, addresses: AddressBook, verifier: SharedVerify) -> Self {
        Self {
            followed: lineage.epoch(),
            follows_at: Instant(0),
            lineage,
            fork: None,
            open: OpenChanges::default(),
            addresses,
            stable: None,
            earlier_stable: None,
            required_position: Sequence(0),
            own: NodeStatus::default(),
            is_newcomer: false,
            is_repairing: false,
            is_behind: false,
            copy: CopyProgress::default(),
            contacts: Contacts::default(),
            heard: BTreeMap::new(),
            rejoining: Rejoining::default(),
            verifier,
            now: Instant(0),
            wall: WallTime(0),
            notices: Vec::new(),
            version: 0,
        }
    }

    /// Sets the monotonic time and the wall-clock time that all following calls use.
    pub const fn set_time(&mut self, now: Instant, wall: WallTime) {
        self.now = now;
        self.wall = wall;
    }

    /// Returns a number that grows whenever there is news that the peers should receive.
    #[must_use]
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// Removes and returns the events for the operator's log.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        std::mem::take(&mut self.notices)
    }

    /// Returns the changes that are still wanted, without the withdrawn approvals.
    pub fn open_changes(&self) -> impl Iterator<Item = PendingChange> {
        self.open.wanted().map(|entry| entry.shown())
    }

    /// Returns true if the change with this ID is stored, even if it is no longer wanted.
    #[must_use]
    pub fn has_change(&self, id: &Digest) -> bool {
        self.open.get(id).is_some()
    }

    /// Returns true if this member has recently reported that it runs in `epoch`.
    #[must_use]
    pub fn has_entered(&self, member: &Member, epoch: Epoch) -> bool {
        self.heard(member).is_some_and(|heard| heard.node_status.entered == Some(epoch))
    }

    /// Returns the committee that preceded the current one.
    #[must_use]
    pub fn previous(&self) -> Option<&Committee> {
        self.lineage.committee(Epoch(self.lineage.epoch().0.checked_sub(1)?))
    }

    /// H17: returns true if the current committee has a stable checkpoint, and has therefore taken
    /// over the previous epoch's state. Always true in epoch 0.
    pub(crate) fn has_taken_over(&self) -> bool {
        self.lineage.epoch() == Epoch(0) || self.stable.is_some()
    }

    /// Returns the machines that the open changes would add.
    pub fn newcomers(&self) -> impl Iterator<Item = &Member> {
        self.open.wanted().flat_map(|entry| entry.change.come.iter())
    }

    /// Returns the nodes to gossip with, by consensus key: the members, the proposed new machines,
    /// and the previous committee's members for as long as they may be needed (H21).
    #[must_use]
    pub fn peers(&self) -> BTreeMap<PublicKey, Member> {
        let previous = self.previous().filter(|_| !self.has_taken_over());
        let committees = [Some(self.lineage.present()), self.lineage.committee(self.followed), previous];
        let members = committees.into_iter().flatten().flat_map(|committee| committee.members.iter());
        self.newcomers().chain(members).map(|member| (member.consensus_key, *member)).collect()
    }

    /// Returns the consensus keys of the previous committee, whose members may still serve blobs.
    fn previous_keys(&self) -> Vec<PublicKey> {
        let members = self.previous().into_iter().flat_map(|committee| committee.members.iter());
        members.map(|member| member.consensus_key).collect()
    }

    /// Returns a node's self-reported status, if it is recent.
    pub(crate) fn heard(&self, of: &Member) -> Option<&ReceivedStatus> {
        self.heard.get(&of.link_key).filter(|heard| self.now.since(heard.at) < STATUS_VALID_US)
    }

    /// Builds a gossip message with the current state and the proofs for the end of each epoch
    /// starting at `from`.
    #[must_use]
    pub fn gossip(&self, from: Epoch) -> MembershipGossip {
        let wanted = self.lineage.proofs().iter().skip(usize::try_from(from.0).unwrap_or(usize::MAX));
        let mut bytes = 0;
        let has_room = |proof: &&EpochChangeProof| {
            let before = bytes;
            bytes += encode(*proof).len();
            before < EPOCH_PROOF_BYTES
        };
        let epoch_proofs = wanted.take(MAX_EPOCH_PROOFS_PER_MESSAGE).take_while(has_room);
        MembershipGossip {
            committee: self.lineage.present().config_digest(),
            epoch_proofs: BoundedVec::truncated(epoch_proofs.cloned().collect()),
            changes: BoundedVec::truncated(self.open.to_gossip()),
            addresses: BoundedVec::truncated(self.addresses.to_gossip()),
            stable: self.stable.clone(),
        }
    }

    /// Runs an update, and increments the version if the update reports news.
    fn change<T>(&mut self, update: impl FnOnce(&mut Self, &dyn Verify, &mut bool) -> T) -> T {
        let verifier = Arc::clone(&self.verifier);
        let mut has_changed = false;
        let outcome = update(self, &*verifier, &mut has_changed);
        self.version += u64::from(has_changed);
        outcome
    }

    /// Verifies and merges the new information in a gossip message from any sender. Known items are
    /// not verified again, so a stranger can waste at most one signature check.
    ///
    /// # Errors
    /// Fails at the first invalid item. The items before it are kept.
    pub fn take(&mut self, received: &MembershipGossip) -> Result<(), Forged> {
        self.change(|state, verifier, has_changed| state.merge(verifier, received, has_changed))
    }

    fn merge(
        &mut self,
        verifier: &dyn Verify,
        received: &MembershipGossip,
        has_changed: &mut bool,
    ) -> Result<(), Forged> {
        for proof in &received.epoch_proofs {
            if !self.accept_epoch_proof(verifier, proof, has_changed)? {
                break;
            }
        }
        let lineage = Arc::clone(&self.lineage);
        let now = self.wall;
        let present = lineage.present();
        // H2: approvals are valid only within their epoch.
        if received.committee == present.config_digest() {
            for change in &received.changes {
                self.open.take(verifier, &lineage, now, change, has_changed)?;
            }
            if let Some(stable) = received.stable.as_ref().filter(|stable| self.is_later(stable)) {
                check_checkpoint(verifier, &Keyring::new(present.clone()), stable)
                    .then_some(())
                    .ok_or(Forged)?;
                *has_changed |= self.set_stable(stable.clone());
            }
        }
        let peers = self.peers();
        let clients = Domain::clients(&present.cluster_id());
        let previous = self.previous_keys();
        for signed in &received.addresses {
            let of = signed.body.of;
            let by = signed.body.by;
            let is_by = |(id, _)| present.member(id).is_some_and(|member| member.consensus_key == by);
            let is_proposer =
                || self.open.wanted().any(|entry| entry.adds_member(&of) && entry.approvals().any(is_by));
            // A former member's last address is kept for fetching blobs, but it cannot be changed.
            let is_last_address =
                by == of && previous.contains(&of) && self.addresses.signed_address(&of).is_none();
            if is_last_address || (peers.contains_key(&of) && (by == of || is_proposer())) {
                *has_changed |= self.addresses.take(verifier, &clients, self.now, now, signed)?;
            }
        }
        Ok(())
    }

    /// Processes a proof for the end of an epoch. Returns true if subsequent proofs can be
    /// verified.
    fn accept_epoch_proof(
        &mut self,
        verifier: &dyn Verify,
        proof: &EpochChangeProof,
        has_changed: &mut bool,
    ) -> Result<bool, Forged> {
        let final_block = proof.border().ok_or(Forged)?;
        let at = usize::try_from(final_block.epoch.0).unwrap_or(usize::MAX);
        let held = self.lineage.proofs().get(at).cloned();
        if held.as_ref().is_some_and(|held| held.border() == Some(final_block)) {
            return Ok(true);
        }
        let is_forked = self.fork.as_ref().is_some_and(|fork| fork.report.epoch == final_block.epoch.0);
        if is_forked || final_block.epoch > self.lineage.epoch() {
            return Ok(false);
        }
        let mut lineage = CommitteeChain::clone(&self.lineage);
        match (lineage.take(verifier, proof.clone()), held) {
            (Ok(_), _) => {
                let last = SignedChange::of(final_block);
                if last.as_ref().is_none_or(|last| !self.has_change(&last.change.id())) {
                    self.follows_at = self.now.plus(POLL_PERIOD_US);
                }
                self.end_open_changes(last.as_ref());
                self.switch_to(lineage);
                *has_changed = true;
                Ok(true)
            }
            (Err(error @ EpochChangeError::TwoBorders { .. }), Some(held)) => {
                *has_changed |= self.on_fork(verifier, &error, [held, proof.clone()]);
                Ok(false)
            }
            (Err(_), _) => Err(Forged),
        }
    }

    /// H20: handles a fork by following neither proof. If the node has already followed one of
    /// them, it stays on that branch. Otherwise, the keys of discarded machines could halt a
    /// cluster permanently.
    fn on_fork(
        &mut self,
        verifier: &dyn Verify,
        error: &EpochChangeError,
        proofs: [EpochChangeProof; 2],
    ) -> bool {
        let EpochChangeError::TwoBorders { epoch, signers } = error else { return false };
        let is_open = *epoch >= self.followed;
        // Never replace a fork that halts this node with one that does not.
        if !is_open && self.fork.is_some() {
            return false;
        }
        self.notices.push(Notice::Fork(error.to_string()));
        let before = self.lineage.proofs().iter().take_while(|proof| proof.epoch() < Some(*epoch)).cloned();
        if is_open && let Ok(common) = CommitteeChain::of(verifier, self.lineage.first().clone(), before) {
            self.rejoining.kept_removals.clear();
            self.switch_to(common);
        }
        let report = ForkReport { epoch: epoch.0, signed_both: signers.iter().map(|id| id.0).collect() };
        self.fork = Some(Fork { report, proofs });
        true
    }

    fn switch_to(&mut self, lineage: CommitteeChain) {
        self.earlier_stable = self.stable.take().or_else(|| self.earlier_stable.take());
        self.lineage = Arc::new(lineage);
        self.open = OpenChanges::default();
    }

    fn is_later(&self, stable: &CheckpointCertificate) -> bool {
        match &self.stable {
            Some(held) => stable.sequence > held.sequence,
            None => stable.sequence >= self.lineage.base().sequence,
        }
    }

    /// Stores a stable checkpoint. Returns true if it is the committee's first, which other nodes
    /// are waiting to hear about.
    fn set_stable(&mut self, stable: CheckpointCertificate) -> bool {
        let has_changed = !self.has_taken_over();
        self.stable = Some(stable);
        has_changed
    }

    /// Records that this node's own consensus core has committed the epoch's final block.
    pub(crate) fn on_ended(&mut self, proof: &EpochChangeProof) {
        let follows_at = self.follows_at;
        // Ignore the result. The core has verified the proof, and `accept_epoch_proof` records any
        // fork.
        let _ = self
            .change(|state, verifier, has_changed| state.accept_epoch_proof(verifier, proof, has_changed));
        self.follows_at = follows_at;
    }

    /// Records a stable checkpoint from this node's own consensus core in `epoch`.
    pub(crate) fn on_stable(&mut self, epoch: Epoch, stable: CheckpointCertificate) {
        if epoch == self.lineage.epoch() && self.is_later(&stable) {
            self.change(|state, _, has_changed| *has_changed = state.set_stable(stable));
        }
    }

    /// Removes expired changes, and the data about the machines that they would have added.
    pub(crate) fn prune(&mut self) {
        self.version += u64::from(self.open.remove_expired(self.wall));
        let peers = self.peers();
        let previous = self.previous_keys();
        self.addresses.retain(|key| peers.contains_key(key) || previous.contains(key));
        self.contacts.retain(|key| peers.contains_key(key));
        self.heard.retain(|_, heard| self.now.since(heard.at) < STATUS_VALID_US);
    }
}
