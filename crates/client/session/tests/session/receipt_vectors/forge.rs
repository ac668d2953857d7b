//! Builds committees and receipts that break exactly one rule, and are otherwise correctly signed
//! and hashed.

use borsh::to_vec;
use curve25519_dalek::constants::{ED25519_BASEPOINT_POINT, EIGHT_TORSION};
use curve25519_dalek::edwards::EdwardsPoint;
use curve25519_dalek::scalar::{Scalar, clamp_integer};
use outvote_crypto::{KeyPair, sign_body};
use outvote_session::receipt::{
    AnswerPart, BatchPart, BlockProof, FORMAT, HeaderPart, Hex, HexBytes, KindPart, OperationPart, Receipt,
    ResultPart, SignaturePart, Step,
};
use outvote_types::{
    Committee, Digest, Domain, Epoch, Member, Nonce, PayloadLeaf, Phase, PublicKey, ReplicaId, Reply,
    ResultKind, ResultLeaf, Sequence, Signable as _, View, Vote,
};
use sha2::{Digest as _, Sha512};
use std::fmt::Write as _;

pub fn digest(name: &str) -> Digest {
    Digest::of(name.as_bytes())
}

pub fn key(name: &str) -> KeyPair {
    KeyPair::from_seed(digest(name).0)
}

pub fn pair_of(public: &PublicKey) -> KeyPair {
    (0..8).map(|id| key(&format!("consensus {id}"))).find(|pair| pair.public_key() == *public).unwrap()
}

/// A committee, sound or not, whose members sign what they are told to.
pub struct Forge {
    keys: Vec<KeyPair>,
    pub members: Vec<Member>,
    pub mode: u8,
    pub demo: bool,
    /// In the order of the committee file.
    pub parameters: [u64; 4],
    /// A later committee, if it signs for one.
    later: Option<Committee>,
}

impl Forge {
    pub fn new(n: usize) -> Self {
        let keys: Vec<KeyPair> = (0..n).map(|id| key(&format!("consensus {id}"))).collect();
        let links = (0..n).map(|id| key(&format!("link {id}")).public_key());
        let members = keys.iter().zip(links);
        let members = members.map(|(own, link_key)| Member { consensus_key: own.public_key(), link_key });
        let members = members.collect();
        Self { keys, members, mode: 0, demo: false, parameters: [1024, 67_108_864, 0, 0], later: None }
    }

    /// Of any committee whose keys are among the first eight.
    pub fn of(committee: &Committee) -> Self {
        let keys = committee.members.iter().map(|member| pair_of(&member.consensus_key)).collect();
        let members = committee.members.to_vec();
        let mode = committee.mode as u8;
        Self { keys, members, mode, later: Some(committee.clone()), ..Self::new(0) }
    }

    /// The same with something wrong.
    pub fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    pub fn cluster(&self) -> Digest {
        let committee = ([7u8; 32], 0u64, self.mode, self.demo, self.parameters, &self.members);
        let first = Digest::of_parts(&[b"outvote/committee", &to_vec(&committee).unwrap()]);
        self.later.as_ref().map_or(first, Committee::cluster_id)
    }

    fn domain(&self) -> Domain {
        let first = Domain::replicas(&self.cluster(), Epoch(0), &self.cluster());
        self.later.as_ref().map_or(first, Committee::domain)
    }

    pub fn quorum(&self) -> usize {
        let n = self.keys.len();
        if self.mode == 0 { (2 * n).div_ceil(3) } else { n / 2 + 1 }
    }

    pub fn weak(&self) -> usize {
        if self.mode == 0 { (self.keys.len() - 1) / 3 + 1 } else { 1 }
    }

    /// The committee's file, which `CommitteeFile` would not write if anything is wrong with it.
    pub fn toml(&self) -> String {
        let mode = if self.mode == 0 { "byzantine" } else { "federated" };
        let [interval, bytes, blocks, time] = self.parameters;
        let mut text = format!(
            "cluster = \"{}\"\nmode = \"{mode}\"\ndemo = {}\nepoch = 0\ngenesis_salt = \"{}\"\ncheckpoint_interval = {interval}\n\
             checkpoint_bytes = {bytes}\ntenure_blocks = {blocks}\ntenure_ms = {time}\n",
            self.cluster(),
            self.demo,
            Digest([7; 32])
        );
        for Member { consensus_key, link_key } in &self.members {
            let consensus = consensus_key.to_hex();
            let link = link_key.to_hex();
            writeln!(text, "\n[[member]]\nconsensus_key = \"{consensus}\"\nlink_key = \"{link}\"").unwrap();
            text.push_str("address = \"127.0.0.1:4100\"\n");
        }
        text
    }

    pub fn commit(&self, header: &HeaderPart, replica: u16) -> SignaturePart {
        self.vote(Phase::Commit, header, replica)
    }

    pub fn vote(&self, phase: Phase, header: &HeaderPart, replica: u16) -> SignaturePart {
        let view = View(header.view);
        let sequence = Sequence(header.sequence);
        let body = Vote { phase, view, sequence, id: id_of(header), replica: ReplicaId(replica) };
        let signed = sign_body(&self.keys[usize::from(replica)], &self.domain(), body);
        SignaturePart { replica, signature: Hex(signed.signature.0) }
    }

    fn reply_body(receipt: &Receipt, replica: u16) -> Reply {
        let executed = &receipt.released.as_ref().unwrap_or(&receipt.ordered).headers[0];
        let leaf = ResultLeaf {
            request: Digest(receipt.operation.request.0),
            index: receipt.operation.index,
            kind: ResultKind::from(receipt.result.kind),
            answer: answer_digest(&receipt.result.answer),
        };
        let result_root = walk(leaf.digest(), &receipt.result_path);
        let sequence = Sequence(executed.sequence);
        let id = id_of(executed);
        Reply { sequence, id, result_root, replica: ReplicaId(replica) }
    }

    pub fn reply(&self, receipt: &Receipt, replica: u16) -> SignaturePart {
        let body = Self::reply_body(receipt, replica);
        let signed = sign_body(&self.keys[usize::from(replica)], &self.domain(), body);
        SignaturePart { replica, signature: Hex(signed.signature.0) }
    }

    /// A REPLY as its signer alone can craft it: with a commitment of which a part, or all, is of
    /// small order, perhaps spelled otherwise.
    pub fn crafted_reply(
        &self,
        receipt: &Receipt,
        replica: u16,
        secret: u64,
        torsion: usize,
        spelled: Option<[u8; 32]>,
    ) -> SignaturePart {
        let body = Self::reply_body(receipt, replica);
        let own = &self.keys[usize::from(replica)];
        let bytes = self.domain().signing_bytes(body.kind(), &body.digest());
        let mut half = [0; 32];
        half.copy_from_slice(&Sha512::digest(*own.seed())[..32]);
        let a = Scalar::from_bytes_mod_order(clamp_integer(half));
        let r = Scalar::from(secret);
        let commitment: EdwardsPoint = ED25519_BASEPOINT_POINT * r + EIGHT_TORSION[torsion];
        let commitment = spelled.unwrap_or(commitment.compress().0);
        let hash =
            Sha512::new().chain_update(commitment).chain_update(own.public_key().0).chain_update(bytes);
        let s = r + Scalar::from_bytes_mod_order_wide(&hash.finalize().into()) * a;
        let mut signature = [0; 64];
        signature[..32].copy_from_slice(&commitment);
        signature[32..].copy_from_slice(&s.to_bytes());
        SignaturePart { replica, signature: Hex(signature) }
    }

    pub fn proof(&self, mut headers: Vec<HeaderPart>) -> BlockProof {
        for at in 1..headers.len() {
            headers[at].parent = Hex(id_of(&headers[at - 1]).0);
        }
        let signers = 0..u16::try_from(self.quorum()).unwrap();
        let commits = headers.last().map(|last| signers.map(|id| self.commit(last, id)).collect());
        BlockProof { headers, commits: commits.unwrap_or_default() }
    }

    /// The receipt of this draft, with everything hashed and signed.
    pub fn receipt(&self, draft: Draft) -> Receipt {
        let operation = &draft.operation;
        let leaf = PayloadLeaf {
            session: PublicKey(operation.session.0),
            nonce: Nonce(operation.nonce),
            index: operation.index,
            request: Digest(operation.request.0),
            author: PublicKey(operation.author.0),
            query: operation.query,
            payload: Digest::of(&operation.payload.0),
        };
        let root = walk(leaf.digest(), &draft.payload_path);
        self.receipt_with_root(draft, root)
    }

    /// Like `receipt`, for a block with this payload root.
    pub fn receipt_with_root(&self, draft: Draft, root: Digest) -> Receipt {
        let Draft { operation, payload_path, mut ordered, released, result, result_path } = draft;
        ordered[0].payload_root = Hex(root.0);
        let format = FORMAT.into();
        let cluster = Hex(self.cluster().0);
        let ordered = self.proof(ordered);
        let released = released.map(|headers| self.proof(headers));
        let replies = Vec::new();
        let mut receipt = Receipt {
            format,
            cluster,
            lineage: None,
            operation,
            payload_path,
            ordered,
            released,
            result,
            result_path,
            replies,
        };
        let signers = 0..u16::try_from(self.weak()).unwrap();
        receipt.replies = signers.map(|id| self.reply(&receipt, id)).collect();
        receipt
    }
}

/// What a receipt shall say.
pub struct Draft {
    pub operation: OperationPart,
    pub payload_path: Vec<Step>,
    pub ordered: Vec<HeaderPart>,
    pub released: Option<Vec<HeaderPart>>,
    pub result: ResultPart,
    pub result_path: Vec<Step>,
}

impl Draft {
    pub fn new() -> Self {
        let session = Hex(key("client").public_key().0);
        Self {
            operation: OperationPart {
                session,
                nonce: 7,
                index: 0,
                request: Hex(digest("request").0),
                author: session,
                query: false,
                payload: HexBytes(b"hello".to_vec()),
            },
            payload_path: path(1),
            ordered: chain(12, 1),
            released: None,
            result: ResultPart {
                kind: KindPart::Applied,
                answer: AnswerPart::Done(HexBytes(b"done".to_vec())),
            },
            result_path: path(2),
        }
    }

    pub fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }
}

/// So many headers from this sequence on.
pub fn chain(first: u64, count: u64) -> Vec<HeaderPart> {
    let header = |sequence: u64| HeaderPart {
        epoch: 0,
        view: 0,
        sequence,
        parent: Hex(digest("parent").0),
        time_us: 1_790_000_000_000_000,
        leader: 0,
        batches: Vec::new(),
        payload_root: Hex(digest("payloads").0),
        new_view_digest: None,
        control: None,
    };
    (0..count).map(|at| header(first.wrapping_add(at))).collect()
}

pub fn batch() -> BatchPart {
    BatchPart { author: 1, lane_sequence: 3, digest: Hex(digest("batch").0), count: 1, bytes: 150 }
}

/// So many steps, to both sides in turn.
pub fn path(steps: u8) -> Vec<Step> {
    let sibling = |at: u8| Hex(Digest::of(&[at]).0);
    let step = |at: u8| {
        if at.is_multiple_of(2) { Step::Right(sibling(at)) } else { Step::Left(sibling(at)) }
    };
    (0..steps).map(step).collect()
}

pub fn walk(leaf: Digest, steps: &[Step]) -> Digest {
    steps.iter().fold(leaf, |node, step| match step {
        Step::Left(sibling) => Digest::of_parts(&[&[1], &sibling.0, &node.0]),
        Step::Right(sibling) => Digest::of_parts(&[&[1], &node.0, &sibling.0]),
    })
}

/// Of any header, also of one that no honest program can make.
fn id_of(header: &HeaderPart) -> Digest {
    let batches = header.batches.iter();
    let batches = batches.map(|one| (one.author, one.lane_sequence, one.digest.0, one.count, one.bytes));
    let fields = (
        (header.epoch, header.view, header.sequence, header.parent.0, header.time_us, header.leader),
        batches.collect::<Vec<_>>(),
        header.payload_root.0,
        header.new_view_digest.map(|digest| digest.0),
        header.control.as_ref().map(|control| control.0.clone()),
    );
    Digest::of(&to_vec(&fields).unwrap())
}

/// Of any answer, also of one that is too long.
fn answer_digest(answer: &AnswerPart) -> Digest {
    Digest::of(&match answer {
        AnswerPart::Done(bytes) => to_vec(&(0u8, &bytes.0)).unwrap(),
        AnswerPart::Refused { code, message } => to_vec(&(1u8, code, message)).unwrap(),
    })
}
