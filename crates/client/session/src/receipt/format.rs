//! The JSON format of a receipt.

use super::hex::{Hex, HexBytes};
use super::verify::ReceiptError;
use super::{FORMAT, LATER_FORMAT, MAX_RECEIPT_CHARACTERS, NESTED_FORMAT};
use outvote_types::{
    Answer, BatchRef, Blob, BoundedVec, Digest, Epoch, Header, ReplicaId, ResultKind, Sequence, Signature,
    View, WallTime,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// An offline proof of an operation's position in the log and of its result.
///
/// This type mirrors the receipt's JSON file, and its fields must not be trusted until `verify` or
/// `verify_in` has succeeded. Verification needs only the committee's public keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Receipt {
    /// The format version: [`FORMAT`], or [`LATER_FORMAT`] if `lineage` is present. It is
    /// [`NESTED_FORMAT`] in both cases if the operation belongs to a nested request.
    pub format: String,
    /// The cluster ID.
    pub cluster: Hex<32>,
    /// The proof that the committee which signed the replies descends from genesis. Absent if the
    /// membership has never changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lineage: Option<LineagePart>,
    /// The operation that the receipt is for.
    pub operation: OperationPart,
    /// The Merkle path from the operation's leaf to the `payload_root` in its block's header.
    pub payload_path: Vec<Step>,
    /// The proof that the block containing the operation is committed.
    pub ordered: BlockProof,
    /// The proof that the block which executed the operation is committed. Present only if that is
    /// a later block, because the request had to wait for an earlier nonce.
    pub released: Option<BlockProof>,
    /// The operation's result.
    pub result: ResultPart,
    /// The Merkle path from the result's leaf to the result root that the replies sign.
    pub result_path: Vec<Step>,
    /// Exactly `f + 1` replicas' signatures on the results of the block that executed the
    /// operation.
    pub replies: Vec<SignaturePart>,
}

/// A cluster's genesis committee and the proof of each membership change since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LineagePart {
    /// The canonical encoding of the genesis committee.
    pub first: HexBytes,
    /// For each ended epoch, the proof that its final block is committed.
    pub borders: Vec<BlockProof>,
}

/// An operation and its position within its request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OperationPart {
    /// The public key of the session that submitted the operation.
    pub session: Hex<32>,
    /// The request's nonce.
    pub nonce: u64,
    /// The operation's index within its request.
    pub index: u32,
    /// The request's ID.
    pub request: Hex<32>,
    /// The public key of the operation's author.
    pub author: Hex<32>,
    /// Whether the operation is a read-only query.
    pub query: bool,
    /// The operation, in the application's encoding.
    pub payload: HexBytes,
}

/// One step of a Merkle path: the sibling's hash and its side.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Step {
    /// The sibling is hashed before the node.
    Left(Hex<32>),
    /// The sibling is hashed after the node.
    Right(Hex<32>),
}

/// The proof that a block is committed: a chain of headers whose last one has a commit certificate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BlockProof {
    /// The block's header, followed by each of its descendants up to the certified block.
    pub headers: Vec<HeaderPart>,
    /// Exactly `q` COMMIT signatures for the last header.
    pub commits: Vec<SignaturePart>,
}

/// One member's signature.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SignaturePart {
    /// The signer's replica ID.
    pub replica: u16,
    /// The signature.
    pub signature: Hex<64>,
}

impl SignaturePart {
    pub(super) const fn pair(&self) -> (ReplicaId, Signature) {
        (ReplicaId(self.replica), Signature(self.signature.0))
    }

    pub(super) const fn of((id, signature): (ReplicaId, Signature)) -> Self {
        Self { replica: id.0, signature: Hex(signature.0) }
    }
}

/// A block header, with the same fields as [`Header`] in the same order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HeaderPart {
    /// The epoch of the committee that ordered the block.
    pub epoch: u64,
    /// The view in which the block was proposed.
    pub view: u64,
    /// The block's position in the log.
    pub sequence: u64,
    /// The ID of the previous block.
    pub parent: Hex<32>,
    /// The agreed time, microseconds since the Unix epoch.
    pub time_us: u64,
    /// The replica ID of the leader that proposed the block.
    pub leader: u16,
    /// References to the block's batches.
    pub batches: Vec<BatchPart>,
    /// Merkle root over the payload leaves.
    pub payload_root: Hex<32>,
    /// The digest of the NEWVIEW that started the view. Set only in the view's first block.
    pub new_view_digest: Option<Hex<32>>,
    /// The encoded membership change, if the block carries one.
    pub control: Option<HexBytes>,
}

/// A reference to a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BatchPart {
    /// The ID of the replica that created the batch.
    pub author: u16,
    /// The batch's number among its author's batches.
    pub lane_sequence: u64,
    /// The batch's digest.
    pub digest: Hex<32>,
    /// The number of requests in the batch.
    pub count: u32,
    /// The encoded size of the batch in bytes.
    pub bytes: u32,
}

/// The result of the operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ResultPart {
    /// Whether the operation was executed, and if not, why.
    pub kind: KindPart,
    /// The result that the application returned, or the reason for the rejection.
    pub answer: AnswerPart,
}

/// The JSON form of [`ResultKind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[allow(missing_docs, reason = "the variants are documented in ResultKind")]
pub enum KindPart {
    Applied,
    Held,
    Duplicate,
    NonceReused,
    TooFar,
    Refused,
}

/// The JSON form of an application's `Answer`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub enum AnswerPart {
    /// Success, with the result in the application's own encoding.
    Done(HexBytes),
    /// The operation was rejected.
    Refused {
        /// A stable, machine-readable error code.
        code: String,
        /// A human-readable explanation.
        message: String,
    },
}

impl Receipt {
    /// Parses a receipt without verifying it. Unknown, missing and repeated fields are errors, and
    /// so are upper-case hexadecimal digits.
    ///
    /// # Errors
    /// Fails if `text` is not a receipt in a supported format.
    pub fn from_json(text: &str) -> Result<Self, ReceiptError> {
        if text.len() > MAX_RECEIPT_CHARACTERS {
            return Err(ReceiptError::NotAReceipt("the text is too long".into()));
        }
        let receipt: Self =
            serde_json::from_str(text).map_err(|error| ReceiptError::NotAReceipt(error.to_string()))?;
        receipt.check_format()?;
        // serde also accepts an array in place of an object, and a missing field in place of
        // `null`. Reject both, so that each receipt has only one JSON structure.
        let has_canonical_shape = serde_json::from_str::<Value>(text)
            .is_ok_and(|found| serde_json::to_value(&receipt).is_ok_and(|own| own == found));
        if has_canonical_shape {
            Ok(receipt)
        } else {
            Err(ReceiptError::NotAReceipt(
                "a field is missing, or an array appears where an object is expected".into(),
            ))
        }
    }

    pub(super) fn check_format(&self) -> Result<(), ReceiptError> {
        match (self.format.as_str(), &self.lineage) {
            (FORMAT, None) | (LATER_FORMAT, Some(_)) | (NESTED_FORMAT, _) => Ok(()),
            (FORMAT | LATER_FORMAT, _) => Err(ReceiptError::NotAReceipt(
                "the `lineage` field is required in format 2 and not allowed in format 1".into(),
            )),
            _ => Err(ReceiptError::OtherFormat(self.format.clone())),
        }
    }

    /// Serialises the receipt as indented JSON with a trailing newline.
    #[must_use]
    pub fn to_json(&self) -> String {
        match serde_json::to_string_pretty(self) {
            Ok(text) => text + "\n",
            Err(_) => unreachable!("a receipt has only string keys and finite numbers"),
        }
    }
}

impl HeaderPart {
    pub(super) fn of(header: &Header) -> Self {
        Self {
            epoch: header.epoch.0,
            view: header.view.0,
            sequence: header.sequence.0,
            parent: Hex(header.parent.0),
            time_us: header.time.0,
            leader: header.leader.0,
            batches: header.batches.iter().map(BatchPart::of).collect(),
            payload_root: Hex(header.payload_root.0),
            new_view_digest: header.new_view_digest.map(|digest| Hex(digest.0)),
            control: header.control.as_ref().map(|control| HexBytes(control.to_vec())),
        }
    }

    /// Converts to a `Header`. Returns `None` if a field exceeds the size limits for headers.
    pub(super) fn header(&self) -> Option<Header> {
        let control = match &self.control {
            Some(bytes) => Some(Blob::new(bytes.0.clone())?),
            None => None,
        };
        Some(Header {
            epoch: Epoch(self.epoch),
            view: View(self.view),
            sequence: Sequence(self.sequence),
            parent: Digest(self.parent.0),
            time: WallTime(self.time_us),
            leader: ReplicaId(self.leader),
            batches: BoundedVec::new(self.batches.iter().map(BatchPart::reference).collect())?,
            payload_root: Digest(self.payload_root.0),
            new_view_digest: self.new_view_digest.map(|digest| Digest(digest.0)),
            control,
        })
    }
}

impl BatchPart {
    const fn of(batch: &BatchRef) -> Self {
        Self {
            author: batch.author.0,
            lane_sequence: batch.lane_sequence,
            digest: Hex(batch.digest.0),
            count: batch.count,
            bytes: batch.bytes,
        }
    }

    const fn reference(&self) -> BatchRef {
        BatchRef {
            author: ReplicaId(self.author),
            lane_sequence: self.lane_sequence,
            digest: Digest(self.digest.0),
            count: self.count,
            bytes: self.bytes,
        }
    }
}

impl From<ResultKind> for KindPart {
    fn from(kind: ResultKind) -> Self {
        match kind {
            ResultKind::Applied => Self::Applied,
            ResultKind::Held => Self::Held,
            ResultKind::Duplicate => Self::Duplicate,
            ResultKind::NonceReused => Self::NonceReused,
            ResultKind::TooFar => Self::TooFar,
            ResultKind::Refused => Self::Refused,
        }
    }
}

impl From<KindPart> for ResultKind {
    fn from(kind: KindPart) -> Self {
        match kind {
            KindPart::Applied => Self::Applied,
            KindPart::Held => Self::Held,
            KindPart::Duplicate => Self::Duplicate,
            KindPart::NonceReused => Self::NonceReused,
            KindPart::TooFar => Self::TooFar,
            KindPart::Refused => Self::Refused,
        }
    }
}

impl AnswerPart {
    pub(super) fn of(answer: &Answer) -> Self {
        match answer {
            Answer::Done(bytes) => Self::Done(HexBytes(bytes.to_vec())),
            Answer::Refused { code, message } => {
                Self::Refused { code: code.clone(), message: message.clone() }
            }
        }
    }

    pub(super) fn answer(&self) -> Option<Answer> {
        Some(match self {
            Self::Done(bytes) => Answer::Done(Blob::new(bytes.0.clone())?),
            Self::Refused { code, message } => {
                Answer::Refused { code: code.clone(), message: message.clone() }
            }
        })
    }
}
