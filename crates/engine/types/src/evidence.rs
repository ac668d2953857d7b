//! Proof of misbehaviour that anyone can verify from signed bytes and the committee alone.

use crate::block::{BatchRef, Header, SignedHeader};
use crate::change::SignedChange;
use crate::digest::Digest;
use crate::id::{Epoch, ReplicaId, Sequence, View};
use crate::limits::{MAX_BATCH_BYTES, MAX_REQUESTS_PER_BATCH};
use crate::quorum::Quorum;
use crate::signing::{Signable, Signed};
use crate::view_change::{NewViewBody, ViewChangeHead};
use crate::vote::{Phase, Vote};
use alloc::boxed::Box;
use borsh::{BorshDeserialize, BorshSerialize};

/// The protocol rule whose violation a piece of evidence proves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
#[borsh(use_discriminant = true)]
#[repr(u8)]
pub enum Rule {
    /// Two headers for one slot.
    TwoProposals = 0,
    /// Two PREPAREs for one slot.
    TwoPrepares = 1,
    /// Two COMMITs for one slot.
    TwoCommits = 2,
    /// Two NEWVIEWs for one view.
    TwoNewViews = 3,
    /// A header that is invalid under all circumstances.
    ForbiddenHeader = 4,
    /// A NEWVIEW that is invalid under all circumstances.
    ForbiddenNewView = 5,
    /// A VIEWCHANGE that is invalid under all circumstances.
    ForbiddenViewChange = 6,
}

impl Rule {
    /// Returns a description of the violation for the web app and the command line.
    #[must_use]
    pub const fn describe(self) -> &'static str {
        match self {
            Self::TwoProposals => "two proposals for one slot",
            Self::TwoPrepares => "two PREPARE votes for one slot",
            Self::TwoCommits => "two COMMIT votes for one slot",
            Self::TwoNewViews => "two openings of one view",
            Self::ForbiddenHeader => "a proposal that no rule allows",
            Self::ForbiddenNewView => "an opening of a view that no rule allows",
            Self::ForbiddenViewChange => "a view change that no rule allows",
        }
    }
}

/// Proof that a replica lied: two conflicting signed messages, or one that an honest replica would
/// never sign.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, BorshSerialize, BorshDeserialize)]
pub enum Evidence {
    /// Two different headers signed by the same leader for the same slot.
    Headers(Box<SignedHeader>, Box<SignedHeader>),
    /// Two different votes by the same replica for the same phase and slot.
    Votes(Signed<Vote>, Signed<Vote>),
    /// Two different NEWVIEWs signed by the same leader for the same view.
    NewViews(Box<Signed<NewViewBody>>, Box<Signed<NewViewBody>>),
    /// A header that is invalid under all circumstances.
    Header(Box<SignedHeader>),
    /// A NEWVIEW that is invalid under all circumstances.
    NewView(Box<Signed<NewViewBody>>),
    /// A VIEWCHANGE head that is invalid under all circumstances.
    ViewChange(Signed<ViewChangeHead>),
}

/// The accusation that a piece of evidence proves, provided that its signatures are valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Charge {
    /// The replica that broke the rule.
    pub accused: ReplicaId,
    /// The rule that was broken.
    pub rule: Rule,
    /// The view in which the rule was broken.
    pub view: View,
    /// The sequence number of the affected slot, or 0 if the violation concerns a whole view.
    pub sequence: Sequence,
}

impl Evidence {
    /// Returns the evidence's ID, which is the digest of its encoding.
    #[must_use]
    pub fn id(&self) -> Digest {
        Digest::of_canonical(self)
    }

    /// Returns the accusation that this evidence proves, or `None` if it proves nothing. The result
    /// depends only on the signed bytes and the committee.
    ///
    /// The caller must verify the signatures, using `outvote-crypto`.
    #[doc(hidden)]
    #[must_use]
    pub fn charge(&self, quorum: Quorum, epoch: Epoch) -> Option<Charge> {
        // X1, X2: decide from the signed bytes alone. "Same slot" means the same epoch (part of the
        // signing domain), view and sequence number.
        let charge = match self {
            Self::Headers(a, b) => {
                let same = slot(&a.body) == slot(&b.body) && a.body != b.body;
                same.then(|| of_header(&a.body, Rule::TwoProposals))?
            }
            Self::Votes(a, b) => votes(&a.body, &b.body)?,
            Self::NewViews(a, b) => {
                let same = a.body.view == b.body.view && a.body.leader == b.body.leader && a.body != b.body;
                same.then(|| of_view(a.body.leader, Rule::TwoNewViews, a.body.view))?
            }
            Self::Header(header) => (!is_header_allowed(&header.body, quorum, epoch))
                .then(|| of_header(&header.body, Rule::ForbiddenHeader))?,
            Self::NewView(signed) => (!signed.body.is_allowed(quorum))
                .then(|| of_view(signed.body.leader, Rule::ForbiddenNewView, signed.body.view))?,
            Self::ViewChange(head) => (!head.body.is_allowed())
                .then(|| of_view(head.body.replica, Rule::ForbiddenViewChange, head.body.view))?,
        };
        quorum.has(charge.accused).then_some(charge)
    }
}

fn slot(header: &Header) -> (Epoch, View, Sequence, ReplicaId) {
    (header.epoch, header.view, header.sequence, header.leader)
}

const fn of_header(header: &Header, rule: Rule) -> Charge {
    Charge { accused: header.leader, rule, view: header.view, sequence: header.sequence }
}

const fn of_view(accused: ReplicaId, rule: Rule, view: View) -> Charge {
    Charge { accused, rule, view, sequence: Sequence(0) }
}

fn votes(a: &Vote, b: &Vote) -> Option<Charge> {
    let same = a.phase == b.phase && a.rank() == b.rank() && a.signer() == b.signer() && a.id != b.id;
    let rule = if a.phase == Phase::Prepare { Rule::TwoPrepares } else { Rule::TwoCommits };
    same.then_some(Charge { accused: a.replica, rule, view: a.view, sequence: a.sequence })
}

/// Returns true if an honest leader could have signed this header. The result depends only on the
/// header's bytes and the committee.
#[must_use]
pub fn is_header_allowed(header: &Header, quorum: Quorum, epoch: Epoch) -> bool {
    // N8: validity is a pure function of bytes and configuration.
    header.epoch == epoch
        && quorum.leader(header.view) == header.leader
        && header.sequence.0 > 0
        && (!header.is_change() || SignedChange::in_header(header, quorum).is_ok())
        && are_batches_allowed(&header.batches)
}

fn are_batches_allowed(batches: &[BatchRef]) -> bool {
    let sizes = batches.iter().map(|batch| u64::from(batch.bytes));
    // Limit the total size, because a block must fit in one log record, and in one message to a
    // replica that is missing it.
    let bytes: u64 = sizes.sum();
    usize::try_from(bytes).is_ok_and(|bytes| bytes <= MAX_BATCH_BYTES)
        && batches.iter().enumerate().all(|(at, batch)| {
            batch.count > 0
                && usize::try_from(batch.count).is_ok_and(|count| count <= MAX_REQUESTS_PER_BATCH)
                && batches.iter().take(at).all(|other| other.digest != batch.digest)
        })
}
