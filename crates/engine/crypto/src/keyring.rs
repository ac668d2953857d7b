//! A committee together with the precomputed values needed to verify its signatures.

use crate::cache::{name, name_of_request};
use crate::scheme::Check;
use outvote_types::{
    Certificate, CheckpointCertificate, Committee, Digest, Domain, Epoch, PublicKey, Quorum, ReplicaId,
    Request, Signable, Signature, Signed, Suspect, TimeoutCertificate,
};

/// A committee, its quorum and its signing domains.
#[derive(Clone, Debug)]
pub struct Keyring {
    committee: Committee,
    quorum: Quorum,
    replicas: Domain,
    clients: Domain,
}

impl Keyring {
    /// Creates the keyring for `committee`.
    ///
    /// # Panics
    /// Panics if the committee's size is invalid. Call [`crate::check_committee`] first when
    /// loading a committee.
    #[must_use]
    pub fn new(committee: Committee) -> Self {
        let Ok(quorum) = committee.quorum() else {
            unreachable!("a committee passes check_committee when it is loaded");
        };
        let replicas = committee.domain();
        let clients = Domain::clients(&committee.cluster_id());
        Self { committee, quorum, replicas, clients }
    }

    /// Returns the committee.
    #[must_use]
    pub const fn committee(&self) -> &Committee {
        &self.committee
    }

    /// Returns the committee's quorum sizes.
    #[must_use]
    pub const fn quorum(&self) -> Quorum {
        self.quorum
    }

    /// Returns the committee's epoch.
    #[must_use]
    pub const fn epoch(&self) -> Epoch {
        self.committee.epoch()
    }

    /// Returns the signing domain for replicas.
    #[must_use]
    pub const fn replica_domain(&self) -> &Domain {
        &self.replicas
    }

    /// Returns the signing domain for clients and authors.
    #[must_use]
    pub const fn client_domain(&self) -> &Domain {
        &self.clients
    }

    /// Returns the `Check` that verifies `signature` against the key of the replica that `body`
    /// names. Returns `None` if that replica is not a member.
    #[must_use]
    pub fn check<B: Signable>(&self, body: &B, signature: &Signature) -> Option<Check> {
        self.check_digest(body, &body.digest(), signature)
    }

    /// Returns the `Check` for a signed body, or `None` if its signer is not a member.
    #[must_use]
    pub fn check_signed<B: Signable>(&self, signed: &Signed<B>) -> Option<Check> {
        self.check(&signed.body, &signed.signature)
    }

    /// Like `check`, but takes the body's precomputed digest.
    pub(crate) fn check_digest<B: Signable>(
        &self,
        body: &B,
        digest: &Digest,
        signature: &Signature,
    ) -> Option<Check> {
        let key = self.key_of(body)?;
        Some(Check { key, bytes: self.replicas.signing_bytes(body.kind(), digest), signature: *signature })
    }

    /// Returns the consensus key of the replica that `body` names, or `None` if that replica is not
    /// a member.
    pub(crate) fn key_of<B: Signable>(&self, body: &B) -> Option<PublicKey> {
        // M4: the signer's ID is part of the signed body, and determines which key to verify
        // against.
        Some(self.committee.member(body.signer())?.consensus_key)
    }

    /// Returns the signatures to verify for a certificate, or `None` if the certificate is
    /// malformed.
    #[must_use]
    pub fn checks_of_certificate(&self, certificate: &Certificate) -> Option<Vec<Check>> {
        // Q4: require q distinct members, whose votes differ only in the signer.
        let is_valid = certificate.is_well_formed(self.quorum) && certificate.sequence.0 != 0;
        is_valid.then(|| self.checks_of(&certificate.votes, |id| certificate.vote_of(id))).flatten()
    }

    /// Returns the signatures to verify for a checkpoint certificate, or `None` if the certificate
    /// is malformed.
    #[must_use]
    pub fn checks_of_checkpoint(&self, certificate: &CheckpointCertificate) -> Option<Vec<Check>> {
        let is_valid = certificate.is_well_formed(self.quorum) && certificate.sequence.0 != 0;
        is_valid.then(|| self.checks_of(&certificate.votes, |id| certificate.vote_of(id))).flatten()
    }

    /// Returns the signatures to verify for a timeout certificate, or `None` if the certificate is
    /// malformed.
    #[must_use]
    pub fn checks_of_timeout(&self, certificate: &TimeoutCertificate) -> Option<Vec<Check>> {
        let suspect = |id| Suspect { view: certificate.view, replica: id };
        let is_valid = certificate.is_well_formed(self.quorum);
        is_valid.then(|| self.checks_of(&certificate.votes, suspect)).flatten()
    }

    /// Returns a `Check` for each vote. `body_of` rebuilds the body that each voter must have
    /// signed.
    fn checks_of<B: Signable>(
        &self,
        votes: &[(ReplicaId, Signature)],
        body_of: impl Fn(ReplicaId) -> B,
    ) -> Option<Vec<Check>> {
        votes.iter().map(|(id, signature)| self.check(&body_of(*id), signature)).collect()
    }

    /// Returns the signatures to verify for a request (the session's and every author's), each with
    /// its signature cache key.
    pub(crate) fn checks_of_request(&self, request: &Request) -> impl Iterator<Item = (Digest, Check)> {
        let mut own = Some(name_of_request(request));
        request.signatures(&self.clients).map(move |(key, bytes, signature)| {
            let check = Check { key, bytes, signature };
            (own.take().unwrap_or_else(|| name(&check)), check)
        })
    }
}
