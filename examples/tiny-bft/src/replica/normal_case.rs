//! The rules that commit a block: propose, PREPARE, COMMIT and apply.

use super::Replica;
use super::view_change::latest_certificate;
use crate::cluster::Id;
use crate::crypto::{Hash, Signature, hash};
use crate::message::{Block, Certificate, Message, Phase, Proposal, Vote};
use crate::verify::MAX_BATCH_SIZE;
use std::collections::BTreeMap;

impl Replica {
    /// The leader proposes one block for the current position in its view.
    pub(super) fn propose(&mut self) {
        let is_proposal = |message: &Message| matches!(message, Message::Propose(..));
        let has_proposed = self.sent.iter().any(is_proposal);
        if self.leader() != self.identity.id || has_proposed {
            return;
        }
        let Some(reports) = self.reports_for_proposal() else {
            return;
        };
        let block = match latest_certificate(&reports) {
            // Some replica may have applied this block, so the leader must propose it again.
            Some(certificate) => self.blocks.get(&certificate.vote.block).cloned(),
            None => self.new_block(),
        };
        let Some(block) = block else {
            return;
        };
        let proposal = self.identity.sign(Proposal {
            position: self.position(),
            view: self.view,
            block: hash(&block),
            reports,
        });
        self.broadcast(Message::Propose(proposal, block));
    }

    /// Puts the oldest pending requests in a block. The leader never waits for a batch to fill,
    /// because requests accumulate by themselves while the previous block is being decided.
    fn new_block(&self) -> Option<Block> {
        if self.pending.is_empty() {
            return None;
        }
        let batch_size = self.config.batch_size.clamp(1, MAX_BATCH_SIZE);
        let oldest = self.pending.iter().take(batch_size);
        Some(Block {
            position: self.position(),
            view: self.view,
            requests: oldest.map(|pending| pending.request.clone()).collect(),
        })
    }

    /// In the first round, a replica echoes the leader's proposal to all replicas.
    pub(super) fn send_prepare(&mut self) {
        let mut proposed = Vec::new();
        for proposal in &self.proposals {
            let is_current = proposal.position == self.position() && proposal.view == self.view;
            if is_current && self.is_justified(proposal) {
                proposed.push(proposal.block);
            }
        }
        for block in proposed {
            self.vote(Phase::Prepare, block);
        }
    }

    /// In the second round, a replica that has a prepare certificate from the current view keeps
    /// the certificate for future leaders, and tells all replicas that it has done so.
    pub(super) fn send_commit(&mut self) {
        for certificate in self.certificates(Phase::Prepare) {
            if certificate.vote.view == self.view {
                let block = certificate.vote.block;
                self.prepared = Some(certificate);
                self.vote(Phase::Commit, block);
            }
        }
    }

    /// Casts a vote, unless this replica has already voted in this phase of the current view.
    fn vote(&mut self, phase: Phase, block: Hash) {
        let has_voted = self.sent.iter().any(|message| match message {
            Message::Vote(old) => old.body.phase == phase,
            _ => false,
        });
        if has_voted {
            return;
        }
        let vote = self.identity.sign(Vote {
            phase,
            position: self.position(),
            view: self.view,
            block,
        });
        self.broadcast(Message::Vote(vote));
    }

    /// A quorum of COMMIT votes makes a block final. The votes must share one view, but it need not
    /// be the view that this replica is in.
    pub(super) fn apply_committed_blocks(&mut self) {
        while let Some(certificate) = self.certificates(Phase::Commit).pop() {
            let Some(block) = self.blocks.remove(&certificate.vote.block) else {
                return;
            };
            for request in &block.requests {
                self.history.apply(request);
                self.reply(request);
            }
            let first_view = block.view;
            self.log.push((certificate, block));
            self.forget_decided_messages();
            self.start_position(first_view);
        }
    }

    fn forget_decided_messages(&mut self) {
        let position = self.position();
        self.blocks.retain(|_, block| block.position >= position);
        self.proposals.retain(|it| it.position >= position);
        self.votes.retain(|it| it.body.position >= position);
        self.reports.retain(|it| it.body.position >= position);
        let history = &self.history;
        self.pending.retain(|it| !history.contains(&it.request));
    }

    /// Returns a certificate for each vote that a quorum has cast at the current position. A
    /// certificate is left out until its block has arrived, because a replica must be able to apply
    /// the block or to pass it on.
    fn certificates(&self, phase: Phase) -> Vec<Certificate> {
        let mut tally: BTreeMap<Vote, Vec<(Id, Signature)>> = BTreeMap::new();
        for vote in &self.votes {
            if vote.body.phase == phase && vote.body.position == self.position() {
                let signatures = tally.entry(vote.body).or_default();
                signatures.push((vote.signer, vote.signature));
            }
        }
        let mut certificates = Vec::new();
        for (vote, signatures) in tally {
            if signatures.len() >= self.cluster.quorum() && self.blocks.contains_key(&vote.block) {
                certificates.push(Certificate { vote, signatures });
            }
        }
        certificates
    }
}
