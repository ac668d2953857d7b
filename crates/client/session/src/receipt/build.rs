//! Builds a receipt from the parts that `f + 1` replicas supply.

use super::format::{
    AnswerPart, BlockProof, HeaderPart, LineagePart, OperationPart, Receipt, ResultPart, SignaturePart, Step,
};
use super::verify::ReceiptError;
use super::{FORMAT, Hex, HexBytes, LATER_FORMAT, NESTED_FORMAT};
use outvote_crypto::{CommitteeChain, Keyring, Verify, check_certificate, check_reply};
use outvote_types::client::ReceiptParts;
use outvote_types::merkle::Path;
use outvote_types::{BoundedVec, Certificate, Digest, ReplicaId, Signature, SignedHeader, nested};
use std::collections::BTreeMap;

impl Receipt {
    /// Builds and verifies a receipt from several replicas' parts. One replica's part provides the
    /// headers and certificates, and the others contribute their signed replies. Invalid parts are
    /// skipped.
    ///
    /// # Errors
    /// Fails if the parts cannot be combined into a valid receipt, and returns the last candidate's
    /// error.
    #[doc(hidden)]
    pub fn build<V: Verify + ?Sized>(
        keyring: &Keyring,
        parts: &[&ReceiptParts],
        verify: &V,
    ) -> Result<Self, ReceiptError> {
        Self::build_in(&CommitteeChain::new(keyring.committee().clone())?, parts, verify)
    }

    /// Like `build`, but for a block from any epoch. The parts must come from members of the
    /// current committee of `lineage`.
    ///
    /// # Errors
    /// Fails in the same cases as [`Receipt::build`].
    #[doc(hidden)]
    pub fn build_in<V: Verify + ?Sized>(
        lineage: &CommitteeChain,
        parts: &[&ReceiptParts],
        verify: &V,
    ) -> Result<Self, ReceiptError> {
        let keyring = &Keyring::new(lineage.present().clone());
        let mut last = ReceiptError::NotAnswered { weak: keyring.quorum().weak() };
        for base in parts {
            let replies = equal_replies(keyring, base, parts, verify);
            if replies.len() < keyring.quorum().weak() {
                continue;
            }
            let receipt = Self::assemble(lineage, base, replies, verify);
            match receipt.check(lineage, lineage, verify) {
                Ok(_) => return Ok(receipt),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    fn assemble<V: Verify + ?Sized>(
        lineage: &CommitteeChain,
        base: &ReceiptParts,
        replies: Vec<SignaturePart>,
        verify: &V,
    ) -> Self {
        let leaf = &base.payload_leaf;
        let later = LineagePart::of(lineage);
        let (format, payload_path) = match nested_steps(&base.payload_path, leaf.index) {
            Some(steps) => (NESTED_FORMAT, steps),
            None => (if later.is_some() { LATER_FORMAT } else { FORMAT }, steps(&base.payload_path)),
        };
        Self {
            format: format.into(),
            cluster: Hex(lineage.first().cluster_id().0),
            lineage: later,
            operation: OperationPart {
                session: Hex(leaf.session.0),
                nonce: leaf.nonce.0,
                index: leaf.index,
                request: Hex(leaf.request.0),
                author: Hex(leaf.author.0),
                query: leaf.query,
                payload: HexBytes(base.payload.to_vec()),
            },
            payload_path,
            ordered: block_proof(lineage, &base.headers, &base.certificate, verify),
            released: base
                .released
                .as_ref()
                .map(|(headers, certificate)| block_proof(lineage, headers, certificate, verify)),
            result: ResultPart { kind: base.result_leaf.kind.into(), answer: AnswerPart::of(&base.answer) },
            result_path: steps(&base.result_path),
            replies,
        }
    }
}

/// Returns true if both parts report the same result for the same operation. A reply signs a whole
/// block, and a Merkle path's position depends on the leaf count, which is unsigned. A single liar
/// could therefore present a different operation of the block as the one at the requested position.
fn is_same(one: &ReceiptParts, other: &ReceiptParts) -> bool {
    one.payload_leaf == other.payload_leaf
        && one.result_leaf.kind == other.result_leaf.kind
        && one.answer == other.answer
}

/// Returns up to `f + 1` valid reply signatures from distinct replicas whose parts agree with
/// `base`, in ascending order of replica ID.
fn equal_replies<V: Verify + ?Sized>(
    keyring: &Keyring,
    base: &ReceiptParts,
    parts: &[&ReceiptParts],
    verify: &V,
) -> Vec<SignaturePart> {
    let mut responses: BTreeMap<ReplicaId, Signature> = BTreeMap::new();
    let signers = parts.iter().filter(|part| is_same(part, base));
    for reply in signers.map(|part| &part.reply) {
        let mut expected = base.reply.body;
        expected.replica = reply.body.replica;
        if reply.body == expected && check_reply(verify, keyring, reply) {
            responses.insert(reply.body.replica, reply.signature);
        }
    }
    responses.into_iter().take(keyring.quorum().weak()).map(SignaturePart::of).collect()
}

/// Builds a block proof from the headers and the first `q` signatures of their certificate.
fn block_proof<V: Verify + ?Sized>(
    lineage: &CommitteeChain,
    headers: &[SignedHeader],
    certificate: &Certificate,
    verify: &V,
) -> BlockProof {
    let sequence = headers.first().map_or(certificate.sequence, |header| header.body.sequence);
    let keyring = &Keyring::new(lineage.committee_of_block(sequence).clone());
    let votes = if check_certificate(verify, keyring, certificate) { &certificate.votes[..] } else { &[] };
    BlockProof {
        headers: headers.iter().map(|header| HeaderPart::of(&header.body)).collect(),
        commits: votes.iter().take(keyring.quorum().quorum()).copied().map(SignaturePart::of).collect(),
    }
}

/// M15: converts the path of operation `index` of a nested request. Returns `None` unless the path
/// has the additional siblings of such an operation.
fn nested_steps(path: &Path, index: u32) -> Option<Vec<Step>> {
    let (own, others) = path.siblings.split_at_checked(nested::SIBLINGS)?;
    if steps(path).len() != others.len() {
        return None;
    }
    let step = |(sibling, is_left): (&Digest, bool)| {
        if is_left { Step::Left(Hex(sibling.0)) } else { Step::Right(Hex(sibling.0)) }
    };
    let others = steps(&Path { siblings: BoundedVec::truncated(others.to_vec()), ..*path });
    Some(own.iter().zip(nested::sides(index)).map(step).chain(others).collect())
}

/// Converts a Merkle path to explicit left and right steps. The leaf's position determines each
/// sibling's side.
fn steps(path: &Path) -> Vec<Step> {
    let mut at = path.index;
    let mut width = path.count;
    let mut steps = Vec::new();
    let mut siblings = path.siblings.iter().map(|sibling| Hex(sibling.0));
    while width > 1 {
        if at % 2 == 1 {
            steps.extend(siblings.next().map(Step::Left));
        } else if at + 1 < width {
            steps.extend(siblings.next().map(Step::Right));
        }
        at /= 2;
        width = width.div_ceil(2);
    }
    steps
}
