//! Switches to the latest version of the engine's rules once every replica supports it (M13, M14).
//!
//! Blocks of both versions stay valid for good, so replicas need not switch at the same block. They
//! only have to avoid certifying a block that some member's program cannot decode.

use crate::limits::STATUS_INTERVAL_US;
use crate::output::{Draft, Recipients};
use crate::record::Record;
use crate::replica::Replica;
use alloc::collections::BTreeMap;
use outvote_types::batch_digest::version_of_block;
use outvote_types::injected_bugs::{self, Bug};
use outvote_types::nested::is_nested;
use outvote_types::{
    Block, BoundedVec, EngineApproval, EngineCertificate, EngineRules, Instant, Message, ReplicaId, Request,
    Signature, Signed,
};

/// What a replica knows about the committee's support for [`EngineRules::LATEST`].
#[derive(Debug)]
pub(crate) struct EngineUpgrade {
    /// The approvals of this replica and its connected peers, until there is a certificate.
    approvals: BTreeMap<ReplicaId, Signature>,
    certificate: Option<EngineCertificate>,
    /// Whether the certificate is in the log, or queued for it.
    is_logged: bool,
    /// When each peer last got the certificate in response to its approval.
    answered: BTreeMap<ReplicaId, Instant>,
}

impl EngineUpgrade {
    /// Starts with the certificate that the log contains, if any.
    pub(crate) const fn new(certificate: Option<EngineCertificate>) -> Self {
        let is_logged = certificate.is_some();
        Self { approvals: BTreeMap::new(), certificate, is_logged, answered: BTreeMap::new() }
    }

    /// Returns the version with which this replica proposes, which is the latest that it prepares.
    pub(crate) fn version(&self) -> EngineRules {
        self.certificate.as_ref().map_or(EngineRules::V1, |certificate| certificate.version)
    }

    /// M13: forgets a disconnected peer's approval, because it may return with an older program.
    pub(crate) fn forget_approval(&mut self, peer: ReplicaId) {
        self.approvals.remove(&peer);
    }

    /// M14: returns true if every replica is known to be able to decode `block`.
    pub(crate) fn allows(&self, block: &Block) -> bool {
        version_of_block(block) <= self.version() || injected_bugs::is_on(Bug::UnapprovedRulesPrepared)
    }

    /// M16: returns true if `request` may enter the pool, from which it is relayed and proposed.
    /// Otherwise it is dropped, and its client sends it again in the flat form (M17).
    pub(crate) fn admits(&self, request: &Request) -> bool {
        self.version() >= EngineRules::V2
            || !is_nested(request)
            || injected_bugs::is_on(Bug::NestedRequestAdmitted)
    }

    /// M14: returns the certificate's record if `block` is the first in the log that needs it.
    /// Until then, the log stays readable for older programs.
    pub(crate) fn record_for(&mut self, block: &Block) -> Option<Record> {
        if self.is_logged || version_of_block(block) == EngineRules::V1 {
            return None;
        }
        self.is_logged = self.certificate.is_some();
        self.logged_record()
    }

    /// Returns the certificate's record if it is in the log, where truncation must not lose it.
    pub(crate) fn logged_record(&self) -> Option<Record> {
        self.certificate.clone().filter(|_| self.is_logged).map(Record::EngineCertificate)
    }
}

impl Replica {
    /// Returns true if this replica takes part in the switch to `version`.
    fn approves(&self, version: EngineRules) -> bool {
        version == EngineRules::LATEST && version <= self.config.tunables.engine_rules_max
    }

    /// M13: sends this replica's approval, for as long as it has no certificate.
    ///
    /// The approval is sent on each new connection, and with each periodic STATUS message.
    pub(crate) fn send_engine_approval(&mut self, to: Recipients) {
        let version = EngineRules::LATEST;
        if self.approves(version) && self.engine.certificate.is_none() {
            self.send(to, Draft::EngineApproval(EngineApproval { version, replica: self.config.me }), None);
        }
    }

    fn send_engine_certificate(&mut self, to: Recipients) {
        if let Some(certificate) = self.engine.certificate.clone() {
            self.send_ready(to, Message::EngineCertificate(certificate));
        }
    }

    /// M13: tells a new connection what this replica knows, before any proposal is sent on it.
    pub(crate) fn greet_with_engine_rules(&mut self, peer: ReplicaId) {
        self.send_engine_approval(Recipients::One(peer));
        self.send_engine_certificate(Recipients::One(peer));
    }

    /// M13: returns true if an approval is news. It must come from its signer, because a forwarded
    /// one may stem from a program that no longer runs.
    pub(crate) fn is_engine_approval_useful(&self, from: ReplicaId, approval: EngineApproval) -> bool {
        // B3: a short approval must not cause a long certificate to be sent again and again.
        let answered = self.engine.answered.get(&from);
        let is_answered = answered.is_some_and(|at| self.now.since(*at) < STATUS_INTERVAL_US / 2);
        self.approves(approval.version)
            && approval.replica == from
            && !self.engine.approvals.contains_key(&from)
            && !is_answered
    }

    pub(crate) fn is_engine_certificate_useful(&self, certificate: &EngineCertificate) -> bool {
        self.approves(certificate.version) && self.engine.certificate.is_none()
    }

    pub(crate) fn on_engine_approval(&mut self, from: ReplicaId, approval: &Signed<EngineApproval>) {
        if !self.is_engine_approval_useful(from, approval.body) {
            return;
        }
        if self.engine.certificate.is_some() {
            // T6: a peer that still sends its approval has missed the certificate.
            self.engine.answered.insert(from, self.now);
            return self.send_engine_certificate(Recipients::One(from));
        }
        self.engine.approvals.insert(from, approval.signature);
        if self.engine.approvals.len() == self.quorum.n() {
            let signatures = BoundedVec::truncated(self.engine.approvals.values().copied().collect());
            self.on_engine_certificate(EngineCertificate { version: approval.body.version, signatures });
        }
    }

    pub(crate) fn on_engine_certificate(&mut self, certificate: EngineCertificate) {
        if self.is_engine_certificate_useful(&certificate) {
            self.engine.approvals.clear();
            self.engine.certificate = Some(certificate);
            // M13: a liar may have sent its approval to this replica alone. The others would then
            // refuse this replica's proposals.
            self.send_engine_certificate(Recipients::Others);
        }
    }
}
