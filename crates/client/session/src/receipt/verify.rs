//! Verifies a receipt using only its contents and the committee (R5, R6).

use super::format::{BlockProof, HeaderPart, Receipt, SignaturePart, Step};
use super::{FORMAT, LATER_FORMAT, NESTED_FORMAT, hex::Hex};
use outvote_crypto::{
    CommitteeChain, CommitteeError, Keyring, Verifier, Verify, check_certificate, check_committee,
    check_reply,
};
use outvote_types::client::MAX_PROOF_HEADERS;
use outvote_types::merkle::MAX_DEPTH;
use outvote_types::{
    Answer, BoundedVec, Certificate, Committee, Digest, EpochChangeError, Header, Mode, Nonce, PayloadLeaf,
    Phase, PublicKey, Reply, ResultKind, ResultLeaf, Sequence, Signed, WallTime, nested,
};

/// The reason why a receipt is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReceiptError {
    /// The text is not JSON or does not have a receipt's fields.
    #[error("this is not a valid receipt: {0}")]
    NotAReceipt(String),
    /// The receipt has an unsupported format version.
    #[error(
        "the receipt has format {0:?}, but this program only reads {FORMAT:?}, {LATER_FORMAT:?} and \
         {NESTED_FORMAT:?}. Use a newer version"
    )]
    OtherFormat(String),
    /// The committee given for verification is invalid.
    #[error("the committee is invalid: {0}")]
    Committee(String),
    /// The receipt is from a different cluster.
    #[error(
        "the receipt is from cluster {receipt}, but the committee file belongs to cluster {committee}. \
         Use the committee.toml whose `cluster` line matches the receipt. A cluster gets a new ID when it \
         is created again"
    )]
    OtherCluster {
        /// The cluster ID in the receipt.
        receipt: String,
        /// The cluster ID of the committee given for verification.
        committee: String,
    },
    /// The receipt's proofs of membership changes are invalid, or conflict with those that the
    /// verifier knows.
    #[error("the receipt's membership changes are not proven: {0}")]
    Border(#[from] EpochChangeError),
    /// A field violates a limit or a structural rule of the protocol.
    #[error("{0}")]
    Malformed(&'static str),
    /// The Merkle path does not prove that the operation is in the block.
    #[error("the operation is not in the block: its Merkle path does not lead to the header's payload root")]
    NotInBlock,
    /// The headers do not form a chain.
    #[error("the block headers do not form a chain")]
    BrokenChain,
    /// The commit certificate is invalid.
    #[error(
        "the block is not proven to be committed: this requires exactly {quorum} valid COMMIT signatures \
         from different replicas, in ascending order"
    )]
    NotCommitted {
        /// The number of COMMIT signatures required.
        quorum: usize,
    },
    /// The reply signatures do not prove the result.
    #[error(
        "the outcome is not proven: this requires exactly {weak} valid REPLY signatures for this result \
         from different replicas, in ascending order"
    )]
    NotAnswered {
        /// The number of REPLY signatures required.
        weak: usize,
    },
}

impl From<CommitteeError> for ReceiptError {
    fn from(error: CommitteeError) -> Self {
        Self::Committee(error.to_string())
    }
}

/// The facts that a verified receipt proves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProvenOperation {
    /// The sequence number of the block that executed the operation.
    pub sequence: Sequence,
    /// The agreed timestamp of the block that executed the operation.
    pub time: WallTime,
    /// The sequence number of the block that contains the operation. It equals `sequence` unless
    /// the request had to wait for an earlier nonce.
    pub ordered: Sequence,
    /// The public key of the operation's author.
    pub author: PublicKey,
    /// The public key of the session that submitted the operation.
    pub session: PublicKey,
    /// The request's nonce.
    pub nonce: Nonce,
    /// The operation's index within its request.
    pub index: u32,
    /// Whether the operation is a read-only query.
    pub query: bool,
    /// The operation, in the application's encoding.
    pub payload: Vec<u8>,
    /// How the operation was handled. Only [`ResultKind::Applied`] means success.
    pub kind: ResultKind,
    /// The result that the application returned, or the reason for the rejection.
    pub answer: Answer,
}

impl Receipt {
    /// Verifies the receipt offline against the committee's keys, and returns what it proves. A
    /// receipt from a later committee also verifies, because it includes the proofs of the
    /// membership changes.
    ///
    /// # Errors
    /// Returns the first check that fails. For a receipt issued before this committee's epoch, use
    /// [`Receipt::verify_in`] instead.
    pub fn verify(&self, committee: &Committee) -> Result<ProvenOperation, ReceiptError> {
        check_committee(committee)?;
        self.verify_with(&Keyring::new(committee.clone()), &Verifier::default())
    }

    /// Like `verify`, but against a known chain of committees. It accepts receipts from any epoch,
    /// and former members cannot forge a history that conflicts with the known chain.
    ///
    /// # Errors
    /// Returns the first check that fails.
    pub fn verify_in(&self, known: &CommitteeChain) -> Result<ProvenOperation, ReceiptError> {
        check_committee(known.first())?;
        let verify = Verifier::default();
        let own = self.own_lineage(known.first(), &verify)?;
        // H20: the receipt and the known chain must agree on every epoch change that both contain.
        let mut longest = known.clone();
        own.proofs().iter().try_for_each(|proof| longest.take(&verify, proof.clone()).map(drop))?;
        self.check(&own, &longest, &verify)
    }

    /// Like [`Receipt::verify`], but with an already validated committee and a custom signature
    /// verifier.
    ///
    /// # Errors
    /// Returns the first check that fails.
    #[doc(hidden)]
    pub fn verify_with<V: Verify + ?Sized>(
        &self,
        keyring: &Keyring,
        verify: &V,
    ) -> Result<ProvenOperation, ReceiptError> {
        let own = self.own_lineage(keyring.committee(), verify)?;
        // The receipt's chain must include this committee. Otherwise former members could forge a
        // history that ends before it.
        if own.committee(keyring.epoch()) != Some(keyring.committee()) {
            return Err(ReceiptError::Malformed(
                "the receipt's membership changes do not lead to this committee. Verify an older receipt \
                 against the whole chain of committees",
            ));
        }
        self.check(&own, &own, verify)
    }

    /// Returns the weakest fault tolerance mode among the committees on which the receipt relies,
    /// if only the committee `first` is trusted. Call this only on a verified receipt.
    #[must_use]
    pub fn mode(&self, first: &Committee) -> Mode {
        self.mode_from(first, first.epoch().0)
    }

    /// Like [`Receipt::mode`], for a receipt that was verified with [`Receipt::verify_in`]. It
    /// relies on the committees from its block's epoch onwards. If `known` ends earlier, those in
    /// between count too, because each of them could have forged its successors (H24).
    #[must_use]
    pub fn mode_in(&self, known: &CommitteeChain) -> Mode {
        self.mode_from(known.first(), known.epoch().0)
    }

    fn mode_from(&self, first: &Committee, trusted_epoch: u64) -> Mode {
        let from = self.ordered.headers.first().map_or(0, |header| header.epoch).min(trusted_epoch);
        let is_byzantine = |own: CommitteeChain| {
            let mut committees = own.committees().into_iter().map(|(_, committee)| committee);
            committees.all(|committee| committee.epoch().0 < from || committee.mode == Mode::Byzantine)
        };
        let own = self.own_lineage(first, &Verifier::default());
        if own.is_ok_and(is_byzantine) { Mode::Byzantine } else { Mode::Federated }
    }

    /// Verifies and returns the receipt's own chain of committees, which ends with the one that
    /// signed the replies.
    fn own_lineage<V: Verify + ?Sized>(
        &self,
        known: &Committee,
        verify: &V,
    ) -> Result<CommitteeChain, ReceiptError> {
        self.check_format()?;
        let cluster = known.cluster_id();
        if self.cluster != Hex(cluster.0) {
            let receipt = Digest(self.cluster.0).to_hex();
            return Err(ReceiptError::OtherCluster { receipt, committee: cluster.to_hex() });
        }
        match &self.lineage {
            Some(part) => part.check(cluster, verify),
            None => Ok(CommitteeChain::new(known.clone())?),
        }
    }

    /// Verifies the receipt's proofs. `own` is the receipt's chain of committees. `longest` starts
    /// with `own`, but may also show that the last epoch of `own` has ended.
    pub(super) fn check<V: Verify + ?Sized>(
        &self,
        own: &CommitteeChain,
        longest: &CommitteeChain,
        verify: &V,
    ) -> Result<ProvenOperation, ReceiptError> {
        let ordered = self.ordered.check(own, longest, verify)?;
        // R5: the operation's Merkle path must lead to the payload root in its block's header.
        if self.payload_root()? != ordered.payload_root {
            return Err(ReceiptError::NotInBlock);
        }
        let executed = match &self.released {
            None => ordered.clone(),
            // R6: a held operation's result is in the block that released it.
            Some(released) => released.check(own, longest, verify)?,
        };
        let is_early = self.released.is_some() && executed.sequence <= ordered.sequence;
        if is_early {
            return Err(ReceiptError::Malformed(
                "the block that executed the held request does not come after the block that ordered it",
            ));
        }
        let answer =
            self.result.answer.answer().ok_or(ReceiptError::Malformed("the result exceeds 1 MiB"))?;
        self.check_replies(&Keyring::new(own.present().clone()), verify, &executed, &answer)?;
        Ok(ProvenOperation {
            sequence: executed.sequence,
            time: executed.time,
            ordered: ordered.sequence,
            author: PublicKey(self.operation.author.0),
            session: PublicKey(self.operation.session.0),
            nonce: Nonce(self.operation.nonce),
            index: self.operation.index,
            query: self.operation.query,
            payload: self.operation.payload.0.clone(),
            kind: self.result.kind.into(),
            answer,
        })
    }

    /// Returns the root that the operation's Merkle path leads to.
    fn payload_root(&self) -> Result<Digest, ReceiptError> {
        let leaf = self.payload_leaf();
        let steps = &self.payload_path[..];
        if self.format != NESTED_FORMAT {
            return walk(leaf.digest(), steps);
        }
        // M15: the first steps lead to the request's leaf. The index determines their sides.
        let (own, others) = limited(steps)?.split_first_chunk().ok_or(ReceiptError::NotInBlock)?;
        let siblings = own.each_ref().map(|(Step::Left(sibling) | Step::Right(sibling))| Digest(sibling.0));
        let has_sides = own.iter().map(|step| matches!(step, Step::Left(_))).eq(nested::sides(leaf.index));
        let request = nested::leaf_from(&leaf, &self.operation.payload.0, &siblings).filter(|_| has_sides);
        walk(request.ok_or(ReceiptError::NotInBlock)?, others)
    }

    fn payload_leaf(&self) -> PayloadLeaf {
        let operation = &self.operation;
        PayloadLeaf {
            session: PublicKey(operation.session.0),
            nonce: Nonce(operation.nonce),
            index: operation.index,
            request: Digest(operation.request.0),
            author: PublicKey(operation.author.0),
            query: operation.query,
            payload: Digest::of(&operation.payload.0),
        }
    }

    /// R6: checks that `f + 1` members signed a result root that covers this operation's result
    /// leaf.
    fn check_replies<V: Verify + ?Sized>(
        &self,
        keyring: &Keyring,
        verify: &V,
        executed: &Header,
        answer: &Answer,
    ) -> Result<(), ReceiptError> {
        let leaf = ResultLeaf {
            request: Digest(self.operation.request.0),
            index: self.operation.index,
            kind: self.result.kind.into(),
            answer: answer.digest(),
        };
        let result_root = walk(leaf.digest(), &self.result_path)?;
        let sequence = executed.sequence;
        let id = executed.id();
        let weak = keyring.quorum().weak();
        // Require exactly `f + 1` signatures, so that the receipt contains no signature that it
        // does not depend on.
        let is_valid = self.replies.len() == weak
            && is_ascending(&self.replies)
            && self.replies.iter().map(SignaturePart::pair).all(|(replica, signature)| {
                let body = Reply { sequence, id, result_root, replica };
                check_reply(verify, keyring, &Signed { body, signature })
            });
        if is_valid { Ok(()) } else { Err(ReceiptError::NotAnswered { weak }) }
    }
}

impl BlockProof {
    /// Verifies the header chain and the commit certificate of its last header, and returns the
    /// first header.
    fn check<V: Verify + ?Sized>(
        &self,
        own: &CommitteeChain,
        longest: &CommitteeChain,
        verify: &V,
    ) -> Result<Header, ReceiptError> {
        if self.headers.is_empty() || self.headers.len() > MAX_PROOF_HEADERS {
            return Err(ReceiptError::Malformed("a block proof must have between 1 and 256 headers"));
        }
        let headers: Option<Vec<Header>> = self.headers.iter().map(HeaderPart::header).collect();
        let headers = headers.ok_or(ReceiptError::Malformed("a block header exceeds a size limit"))?;
        // H24: verify each block with the committee whose epoch contains its sequence number. A
        // committee has no authority over blocks after its epoch, whatever its keys sign.
        let committee = longest.committee_of_block(headers[0].sequence);
        let keyring = &Keyring::new(committee.clone());
        if keyring.epoch() > own.epoch() || headers.iter().any(|header| header.epoch != keyring.epoch()) {
            return Err(ReceiptError::Malformed("the receipt is from a different epoch than this committee"));
        }
        let is_chain = headers.windows(2).all(|pair| {
            pair[1].parent == pair[0].id() && Some(pair[1].sequence.0) == pair[0].sequence.0.checked_add(1)
        });
        if !is_chain {
            return Err(ReceiptError::BrokenChain);
        }
        let quorum = keyring.quorum().quorum();
        let votes = BoundedVec::new(self.commits.iter().map(SignaturePart::pair).collect());
        let (Some(first), Some(last), Some(votes)) = (headers.first(), headers.last(), votes) else {
            return Err(ReceiptError::NotCommitted { quorum });
        };
        let phase = Phase::Commit;
        let view = last.view;
        let sequence = last.sequence;
        let id = last.id();
        let certificate = Certificate { phase, view, sequence, id, votes };
        // Require exactly `q` signatures, so that the receipt contains no signature that it does
        // not depend on.
        if self.commits.len() != quorum || !check_certificate(verify, keyring, &certificate) {
            return Err(ReceiptError::NotCommitted { quorum });
        }
        Ok(first.clone())
    }
}

fn is_ascending(signatures: &[SignaturePart]) -> bool {
    signatures.windows(2).all(|pair| pair[0].replica < pair[1].replica)
}

fn limited(steps: &[Step]) -> Result<&[Step], ReceiptError> {
    if steps.len() > MAX_DEPTH {
        return Err(ReceiptError::Malformed("a Merkle path must have at most 32 steps"));
    }
    Ok(steps)
}

/// Returns the Merkle root that `steps` lead to from `leaf`.
fn walk(leaf: Digest, steps: &[Step]) -> Result<Digest, ReceiptError> {
    let node = |left: &[u8; 32], right: &[u8; 32]| Digest::of_parts(&[&[1], left, right]);
    Ok(limited(steps)?.iter().fold(leaf, |digest, step| match step {
        Step::Left(sibling) => node(&sibling.0, &digest.0),
        Step::Right(sibling) => node(&digest.0, &sibling.0),
    }))
}
