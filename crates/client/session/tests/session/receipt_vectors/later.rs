//! Receipts from clusters whose membership has changed, verified with committee files of different
//! epochs.

use super::cases::Case;
use super::forge::{Draft, Forge, chain, digest, key, pair_of};
use outvote_crypto::{CommitteeChain, Verifier};
use outvote_session::CommitteeFile;
use outvote_session::epoch_changes::with_lineage;
use outvote_session::receipt::{
    BlockProof, HeaderPart, Hex, HexBytes, LATER_FORMAT, LineagePart, NESTED_FORMAT, Receipt, SignaturePart,
};
use outvote_types::{
    BoundedVec, Certificate, Change, Committee, Digest, EpochChangeProof, Header, Member, Mode, Phase,
    ReplicaId, Sequence, Signable as _, Signature, SignedChange, View, WallTime, encode,
};

/// A cluster's past, sound or not.
#[derive(Clone)]
struct Past {
    committees: Vec<Committee>,
    epoch_proofs: Vec<(BlockProof, EpochChangeProof)>,
}

fn member(number: usize) -> Member {
    Member {
        consensus_key: key(&format!("consensus {number}")).public_key(),
        link_key: key(&format!("link {number}")).public_key(),
    }
}

fn change(mode: Mode, leave: &[u16], come: &[usize]) -> Change {
    let leave = BoundedVec::truncated(leave.iter().copied().map(ReplicaId).collect());
    Change {
        mode,
        expires: WallTime(u64::MAX),
        leave,
        come: BoundedVec::truncated(come.iter().copied().map(member).collect()),
    }
}

impl Past {
    fn new(first: &Forge) -> Self {
        Self {
            committees: vec![CommitteeFile::parse(&first.toml()).unwrap().committee],
            epoch_proofs: Vec::new(),
        }
    }

    /// One more change, at this sequence. `spoil` alters it once it is approved.
    fn then(&self, sequence: u64, change: Change, spoil: impl FnOnce(&mut SignedChange)) -> Self {
        let mut past = self.clone();
        let old = self.committees.last().unwrap();
        let forge = Forge::of(old);
        let approve = |id: ReplicaId| {
            let body = change.approval_of(id);
            (
                id,
                pair_of(&old.member(id).unwrap().consensus_key)
                    .sign_bytes(&old.domain().signing_bytes(body.kind(), &body.digest())),
            )
        };
        let approvals = BoundedVec::truncated(
            old.quorum().unwrap().members().take(forge.quorum()).map(approve).collect(),
        );
        let consent = |one: &Member| {
            pair_of(&one.consensus_key).sign_bytes(&change.consent_bytes(&old.domain(), &one.consensus_key))
        };
        let consents = BoundedVec::truncated(change.come.iter().map(consent).collect());
        let mut control = SignedChange { change, approvals, consents };
        spoil(&mut control);
        let mut part = of_epoch(old.epoch.0, sequence).remove(0);
        part.control = Some(HexBytes(control.to_blob().unwrap().to_vec()));
        let header = Header {
            epoch: old.epoch(),
            view: View(0),
            sequence: Sequence(sequence),
            parent: Digest(part.parent.0),
            time: WallTime(part.time_us),
            leader: ReplicaId(0),
            batches: BoundedVec::default(),
            payload_root: Digest(part.payload_root.0),
            new_view_digest: None,
            control: control.to_blob(),
        };
        let proof = forge.proof(vec![part]);
        let pair = |vote: &SignaturePart| (ReplicaId(vote.replica), Signature(vote.signature.0));
        let votes = BoundedVec::truncated(proof.commits.iter().map(pair).collect());
        let certificate = Certificate {
            phase: Phase::Commit,
            view: View(0),
            sequence: header.sequence,
            id: header.id(),
            votes,
        };
        past.committees.push(old.after(&header).unwrap_or_else(|_| old.clone()));
        past.epoch_proofs
            .push((proof, EpochChangeProof { headers: BoundedVec::truncated(vec![header]), certificate }));
        past
    }

    fn toml(&self) -> String {
        let proofs = self.epoch_proofs.iter().map(|(_, proof)| proof.clone());
        let lineage = CommitteeChain::of(&Verifier::default(), self.committees[0].clone(), proofs).unwrap();
        let committee = lineage.present().clone();
        let n = lineage.present().members.len();
        let mut file = CommitteeFile::parse(&Forge::new(n.max(4)).toml()).unwrap();
        file.addresses = (0..n).map(|id| format!("127.0.0.1:{}", 4100 + id)).collect();
        file.committee = committee;
        file.http.truncate(n);
        with_lineage(&file.to_toml(), &lineage)
    }

    /// Of a block that the committee of `epoch` signs at `sequence`. The last committee replies.
    fn receipt(&self, epoch: usize, sequence: u64) -> Receipt {
        let draft = Draft::new().with(|draft| draft.ordered = of_epoch(epoch as u64, sequence));
        self.answered(Forge::of(&self.committees[epoch]).receipt(draft))
    }

    fn answered(&self, mut receipt: Receipt) -> Receipt {
        let last = Forge::of(self.committees.last().unwrap());
        receipt.replies =
            (0..u16::try_from(last.weak()).unwrap()).map(|id| last.reply(&receipt, id)).collect();
        if !self.epoch_proofs.is_empty() {
            let epoch_proofs = self.epoch_proofs.iter().map(|(proof, _)| proof.clone()).collect();
            receipt.lineage =
                Some(LineagePart { first: HexBytes(encode(&self.committees[0])), borders: epoch_proofs });
            receipt.format = LATER_FORMAT.into();
        }
        receipt
    }
}

fn of_epoch(epoch: u64, sequence: u64) -> Vec<HeaderPart> {
    chain(sequence, 1).into_iter().map(|header| HeaderPart { epoch, ..header }).collect()
}

fn case(about: &str, holds: bool, file: &Past, receipt: &Receipt) -> Case {
    Case {
        about: about.into(),
        committee: file.toml(),
        receipt: serde_json::to_string(receipt).unwrap(),
        holds,
    }
}

/// M15: format 3 has a lineage after a membership change.
fn nested(first: &Past, second: &Past) -> [Case; 3] {
    let draft = Draft::new().with(|draft| draft.ordered = of_epoch(1, 25));
    let mislabelled = second.answered(super::nested::receipt(&Forge::of(&second.committees[1]), draft));
    let sound = Receipt { format: NESTED_FORMAT.into(), ..mislabelled.clone() };
    [
        case("nested, of the second committee", true, first, &sound),
        case("nested, without its lineage", false, first, &Receipt { lineage: None, ..sound }),
        case("nested, but labelled as format 2", false, first, &mislabelled),
    ]
}

pub fn all() -> Vec<Case> {
    let first = Past::new(&Forge::new(4));
    let second = first.then(20, change(Mode::Byzantine, &[3], &[4]), |_| {});
    let third = second.then(30, change(Mode::Federated, &[0], &[]), |_| {});
    let other = first.then(21, change(Mode::Byzantine, &[3], &[5]), |_| {});
    let alone = Past::new(&Forge::new(1).with(|forge| forge.mode = 1));
    let grown = alone.then(20, change(Mode::Federated, &[], &[1, 2]), |_| {});
    let mut held = first.receipt(0, 12);
    held.released = Some(Forge::of(&second.committees[1]).proof(of_epoch(1, 25)));
    let mut cases = vec![
        case("of the second committee, read with the first file", true, &first, &second.receipt(1, 25)),
        case("the same, read with its own file", true, &second, &second.receipt(1, 25)),
        case("the same, read with a later file", true, &third, &second.receipt(1, 25)),
        case("of the first committee, read with the last file", true, &third, &first.receipt(0, 12)),
        case("an old block, answered for by the last committee", true, &first, &third.receipt(0, 12)),
        case("of the third committee, which is federated", true, &first, &third.receipt(2, 31)),
        case("held before a border, and applied after it", true, &first, &second.answered(held)),
        case("one member has become three", true, &alone, &grown.receipt(1, 21)),
        case("the first committee signs above its border", false, &second, &first.receipt(0, 25)),
        case("the same, with the border in the receipt", false, &first, &second.receipt(0, 25)),
        case("the second committee signs below its border", false, &first, &second.receipt(1, 12)),
        case("another past, to a reader who knows none", true, &first, &other.receipt(1, 25)),
        case("another past, which ends before the reader's committee", false, &third, &other.receipt(1, 25)),
        case("another past than the reader's", false, &second, &other.receipt(1, 25)),
    ];
    cases.extend(nested(&first, &second));
    let mut spoiled = |about: &str, past: Past| {
        cases.push(case(about, false, &first, &past.receipt(0, 12)));
    };
    let replace = || change(Mode::Byzantine, &[3], &[4]);
    let forged = BoundedVec::truncated(vec![Signature([1; 64])]);
    spoiled("a forged consent", first.then(20, replace(), |control| control.consents = forged));
    let fewer = |control: &mut SignedChange| {
        control.approvals = BoundedVec::truncated(control.approvals[1..].to_vec())
    };
    spoiled("one approval less", first.then(20, replace(), fewer));
    spoiled(
        "approvals of another change",
        first.then(20, replace(), |control| control.change.expires.0 -= 1),
    );
    spoiled("a change that had lapsed", first.then(20, Change { expires: WallTime(1), ..replace() }, |_| {}));
    spoiled("two of four leave at once", first.then(20, change(Mode::Byzantine, &[2, 3], &[4, 5]), |_| {}));
    spoiled("a former member comes back", second.then(30, change(Mode::Byzantine, &[0], &[3]), |_| {}));
    spoiled("a border below the one before", second.then(19, change(Mode::Byzantine, &[0], &[5]), |_| {}));
    cases.extend(altered(&first, &second));
    cases
}

fn altered(first: &Past, second: &Past) -> Vec<Case> {
    let alter = |about: &str, change: &dyn Fn(&mut Receipt, &mut LineagePart)| {
        let mut receipt = second.receipt(0, 12);
        let mut lineage = receipt.lineage.take().unwrap();
        change(&mut receipt, &mut lineage);
        case(about, false, first, &Receipt { lineage: Some(lineage), ..receipt })
    };
    let old = Forge::of(&second.committees[0]);
    let new = Forge::of(&second.committees[1]);
    vec![
        alter("a border with one COMMIT less", &|_, lineage| lineage.borders[0].commits.truncate(2)),
        alter("a border with one COMMIT more", &|_, lineage| {
            let final_block = &mut lineage.borders[0];
            final_block.commits.push(old.commit(&final_block.headers[0], 3));
        }),
        alter("a border that the new committee signed", &|_, lineage| {
            lineage.borders[0] = new.proof(lineage.borders[0].headers.clone());
        }),
        alter("replies of the committee before", &|receipt, _| {
            receipt.replies = first.receipt(0, 12).replies
        }),
        alter("another first committee", &|_, lineage| lineage.first.0[0] ^= 1),
        alter("a lineage without a border", &|receipt, lineage| {
            receipt.replies = first.receipt(0, 12).replies;
            lineage.borders = Vec::new();
        }),
        alter("a lineage in the first format", &|receipt, _| receipt.format = first.receipt(0, 12).format),
        alter("a later receipt of another cluster", &|receipt, _| receipt.cluster = Hex(digest("other").0)),
    ]
}

// H24
#[test]
fn a_receipt_is_only_as_strong_as_the_committees_since_the_verifiers_file() {
    let alone = Past::new(&Forge::new(1).with(|forge| forge.mode = 1));
    let gathered = alone.then(20, change(Mode::Byzantine, &[], &[1, 2, 3]), |_| {});
    let receipt = gathered.receipt(1, 21);
    for (file, mode) in [(&alone, Mode::Federated), (&gathered, Mode::Byzantine)] {
        let known = CommitteeFile::parse_with_lineage(&file.toml()).unwrap().1;
        receipt.verify_in(&known).unwrap();
        assert_eq!((receipt.mode_in(&known), receipt.mode(known.present())), (mode, mode));
    }
}
