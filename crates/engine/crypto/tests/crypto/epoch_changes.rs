//! Tests membership changes and epoch change proofs. The proofs are also published in
//! `testing/vectors/border-vectors.json`, for verifiers in other languages.

use crate::common::key;
use outvote_crypto::{Checker, CommitteeChain, Ed25519, Rejected, Verifier, check_signed_change, sign_body};
use outvote_types::*;
use serde_json::json;
use std::sync::Arc;

const EXPIRES: WallTime = WallTime(1_000_000);

fn member(seed: u8) -> Member {
    Member { consensus_key: key(seed).public_key(), link_key: key(seed + 100).public_key() }
}

fn first(mode: Mode, n: u8) -> Committee {
    let members = BoundedVec::truncated((1..=n).map(member).collect());
    let parameters = Parameters::default();
    Committee { genesis_salt: [7; 32], epoch: Epoch(0), mode, demo: false, parameters, members }
}

fn change(mode: Mode, leave: &[u16], come: &[u8]) -> Change {
    let leave = BoundedVec::truncated(leave.iter().copied().map(ReplicaId).collect());
    let come = BoundedVec::truncated(come.iter().copied().map(member).collect());
    Change { mode, expires: EXPIRES, leave, come }
}

fn sign(by: &PublicKey, bytes: &[u8]) -> Signature {
    let pair = (1..20).map(key).find(|pair| pair.public_key() == *by);
    pair.map_or_else(Signature::default, |pair| pair.sign_bytes(bytes))
}

/// The signatures of the first members that make a quorum.
fn votes<B: Signable>(by: &Committee, body: impl Fn(ReplicaId) -> B) -> Vec<(ReplicaId, Signature)> {
    let quorum = by.quorum().unwrap();
    let vote = |id| {
        let bytes = by.domain().signing_bytes(body(id).kind(), &body(id).digest());
        (id, sign(&by.member(id).unwrap().consensus_key, &bytes))
    };
    quorum.members().take(quorum.quorum()).map(vote).collect()
}

fn control(by: &Committee, change: Change) -> SignedChange {
    let keys = change.come.iter().map(|newcomer| &newcomer.consensus_key);
    let consents = keys.map(|key| sign(key, &change.consent_bytes(&by.domain(), key))).collect();
    let approvals = BoundedVec::truncated(votes(by, |id| change.approval_of(id)));
    SignedChange { approvals, consents: BoundedVec::truncated(consents), change }
}

fn final_block(by: &Committee, control: &SignedChange) -> Header {
    Header {
        epoch: by.epoch(),
        view: View(0),
        sequence: Sequence(10 * (by.epoch.0 + 1)),
        parent: Digest([9; 32]),
        time: EXPIRES,
        leader: ReplicaId(0),
        batches: BoundedVec::default(),
        payload_root: merkle::root(&[]),
        new_view_digest: None,
        control: control.to_blob(),
    }
}

fn above(by: &Committee, parent: &Header) -> Header {
    let view = parent.view.next();
    let sequence = parent.sequence.next();
    let leader = by.leader(view).unwrap();
    let time = parent.time.next();
    Header { view, sequence, leader, time, parent: parent.id(), control: None, ..parent.clone() }
}

fn certified(by: &Committee, phase: Phase, headers: &[Header]) -> EpochChangeProof {
    let last = headers.last().unwrap();
    let view = last.view;
    let sequence = last.sequence;
    let id = last.id();
    let votes = BoundedVec::truncated(votes(by, |replica| Vote { phase, view, sequence, id, replica }));
    let certificate = Certificate { phase, view, sequence, id, votes };
    EpochChangeProof { headers: BoundedVec::truncated(headers.to_vec()), certificate }
}

fn proof_of(by: &Committee, control: &SignedChange) -> EpochChangeProof {
    certified(by, Phase::Commit, &[final_block(by, control)])
}

fn proof(by: &Committee, change: Change) -> EpochChangeProof {
    proof_of(by, &control(by, change))
}

/// The proofs of these changes, one after the other.
fn line(first: &Committee, changes: &[Change]) -> Vec<EpochChangeProof> {
    let mut present = first.clone();
    let next = |change: &Change| {
        let proof = proof(&present, change.clone());
        present = present.after(proof.border().unwrap()).unwrap_or_else(|_| present.clone());
        proof
    };
    changes.iter().map(next).collect()
}

#[derive(Default)]
struct Vectors(Vec<String>);

impl Vectors {
    /// `expected` is how the refusal begins, as `Debug` writes it; empty for proofs that hold.
    fn case(&mut self, about: &str, first: &Committee, proofs: &[EpochChangeProof], expected: &str) {
        let bytes: Vec<String> = proofs.iter().map(|proof| hex::encode(encode(proof))).collect();
        let mut case = json!({ "about": about, "first": hex::encode(encode(first)), "proofs": bytes });
        match CommitteeChain::of(&Verifier::default(), first.clone(), proofs.to_vec()) {
            Ok(lineage) => {
                assert_eq!(expected, "", "{about}");
                let present = lineage.present();
                assert_eq!(decode::<Committee>(&encode(present)).unwrap(), *present);
                assert_eq!(present.cluster_id(), first.config_digest());
                assert_eq!(present.genesis_id(), first.genesis_id());
                assert_eq!(present.initial_rules(), first.initial_rules());
                case["present"] = json!(hex::encode(encode(present)));
                case["digest"] = json!(present.config_digest().to_hex());
            }
            Err(error) => {
                assert!(
                    !expected.is_empty() && format!("{error:?}").starts_with(expected),
                    "{about}: {error}"
                );
                case["why"] = json!(error.to_string());
            }
        }
        case["holds"] = json!(expected.is_empty());
        self.0.push(case.to_string());
    }

    // H1, H4
    fn of_changes(&mut self) {
        use Mode::{Byzantine as B, Federated as F};
        let mut case = |about, (mode, n), changes: &[Change], expected| {
            self.case(about, &first(mode, n), &line(&first(mode, n), changes), expected);
        };
        case("one is replaced", (B, 4), &[change(B, &[1], &[5])], "");
        let growth = [change(F, &[], &[2, 3]), change(B, &[], &[4]), change(F, &[0], &[])];
        case("one, three, four that outvote a liar, three", (F, 1), &growth, "");
        case("two of seven leave, and the last ones move", (B, 7), &[change(B, &[1, 2], &[])], "");
        case("the mode alone", (B, 4), &[change(F, &[], &[])], "");
        case("nothing changes", (B, 4), &[change(B, &[], &[])], "Change(Empty");
        case("three cannot outvote a liar", (B, 4), &[change(B, &[1], &[])], "Change(Size");
        case("two of six leave", (B, 6), &[change(B, &[1, 2], &[])], "Change(TooManyLeave");
        case("two come to four", (B, 4), &[change(B, &[], &[5, 6])], "Change(TooManyCome");
        case("two come to two", (F, 2), &[change(F, &[], &[5, 6])], "Change(TooManyCome");
        case("a stranger leaves", (B, 4), &[change(B, &[4], &[5])], "Change(Strangers");
        case("one leaves twice", (B, 7), &[change(B, &[1, 1], &[])], "Change(Strangers");
        case("who leaves comes", (B, 4), &[change(B, &[1], &[2])], "Change(UsedKey");
        case("one comes twice", (F, 1), &[change(F, &[], &[2, 2])], "Change(UsedKey");
        // Scenario 59
        let back = [change(B, &[1], &[5]), change(B, &[], &[2])];
        case("a former member comes back", (B, 4), &back, "Change(UsedKey");
        let weak = vec![Member { link_key: PublicKey([0; 32]), ..member(5) }];
        let weak = Change { come: BoundedVec::truncated(weak), ..change(B, &[], &[]) };
        case("a key of small order", (B, 4), &[weak], "Change(UnusableKey");
        // H11
        let marked = Committee { genesis_salt: salt_with_rules_version([7; 32], 3), ..first(B, 4) };
        self.case("the mark of the rules stays", &marked, &line(&marked, &[change(B, &[], &[5])]), "");
    }

    // H2, H5, Scenario 59, Scenario 63
    fn of_signatures(&mut self, mode: Mode) {
        let four = first(mode, 4);
        let good = control(&four, change(mode, &[3], &[5]));
        let mut case = |about: &str, control: SignedChange, expected| {
            self.case(&format!("{}: {about}", mode.name()), &four, &[proof_of(&four, &control)], expected);
        };
        let with = |approvals| SignedChange { approvals: BoundedVec::truncated(approvals), ..good.clone() };
        case("an approval less", with(good.approvals[1..].to_vec()), "Change(Approvals");
        case("one approves thrice", with(vec![good.approvals[0]; 3]), "Change(Approvals");
        let statement = good.change.id();
        let of_application = votes(&four, |replica| Approval { replica, time: EXPIRES, statement });
        case("approvals that the application asked for", with(of_application), "Change(BadSignature");
        let later = four.clone().in_epoch(Epoch(1), four.cluster_id());
        let of_later = votes(&later, |id| good.change.approval_of(id));
        case("approvals of another epoch", with(of_later), "Change(BadSignature");
        case(
            "no consent",
            SignedChange { consents: BoundedVec::default(), ..good.clone() },
            "Change(Consents",
        );
        let consents = control(&four, change(mode, &[2], &[5])).consents;
        case("consent to another change", SignedChange { consents, ..good.clone() }, "Change(BadSignature");
        let lapsed = Change { expires: WallTime(EXPIRES.0 - 1), ..good.change.clone() };
        case("a microsecond too late", control(&four, lapsed), "Change(Misplaced");
    }

    // H10, Scenario 62
    fn of_proofs(&mut self) {
        let four = first(Mode::Byzantine, 4);
        let final_block = final_block(&four, &control(&four, change(Mode::Byzantine, &[0], &[5])));
        let next = four.after(&final_block).unwrap();
        let one = above(&four, &final_block);
        let commit = |headers: &[&Header]| {
            certified(&four, Phase::Commit, &headers.iter().copied().cloned().collect::<Vec<_>>())
        };
        let mut case = |about, proof, expected| self.case(about, &four, &[proof], expected);
        case("committed two views later", commit(&[&final_block, &one, &above(&four, &one)]), "");
        case("a header is left out", commit(&[&final_block, &above(&four, &one)]), "NoChain");
        case("it begins above the change", commit(&[&one]), "Change(NoChange");
        let second = Header { control: final_block.control.clone(), time: final_block.time, ..one.clone() };
        case("a second change above it", commit(&[&final_block, &second]), "NoChain");
        let batch =
            BatchRef { author: ReplicaId(0), lane_sequence: 1, digest: Digest::ZERO, count: 1, bytes: 1 };
        let batches = BoundedVec::truncated(vec![batch]);
        let laden = Header { batches: batches.clone(), ..one.clone() };
        case("payload above it", commit(&[&final_block, &laden]), "NoChain");
        case("payload in it", commit(&[&Header { batches, ..final_block.clone() }]), "Change(Misplaced");
        let usurped = Header { leader: ReplicaId(1), ..final_block.clone() };
        case("not of its view's leader", commit(&[&usurped]), "NoChain");
        let good = commit(&[&final_block]);
        let alone = std::slice::from_ref(&final_block);
        case("no header", EpochChangeProof { headers: BoundedVec::default(), ..good.clone() }, "NoChain");
        let certificate = commit(&[&one]).certificate;
        case("COMMITs for another block", EpochChangeProof { certificate, ..good.clone() }, "NoChain");
        case("PREPAREs", certified(&four, Phase::Prepare, alone), "NotCommitted");
        case("COMMITs of the next committee", certified(&next, Phase::Commit, alone), "NotCommitted");
        let mut short = good.clone();
        short.certificate.votes = BoundedVec::truncated(good.certificate.votes[1..].to_vec());
        case("a COMMIT less", short, "NotCommitted");
        let later = proof(&next, change(Mode::Byzantine, &[], &[6]));
        case("a proof is left out", later.clone(), "OtherEpoch");
        // H12, Scenario 66
        self.case("a later committee under the cluster's name", &next, &[later], "NotFirst");
    }
}

/// This test generates the file. Run it with `OUTVOTE_UPDATE_EXAMPLES=1` after a change.
#[test]
fn each_proof_has_the_verdict_that_the_vectors_state() {
    let mut vectors = Vectors::default();
    vectors.of_changes();
    vectors.of_signatures(Mode::Byzantine);
    vectors.of_signatures(Mode::Federated);
    vectors.of_proofs();
    let text = format!("[\n{}\n]\n", vectors.0.join(",\n"));
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../testing/vectors/border-vectors.json");
    if std::env::var_os("OUTVOTE_UPDATE_EXAMPLES").is_some() {
        std::fs::write(path, &text).unwrap();
    }
    assert!(std::fs::read_to_string(path).unwrap() == text, "the vectors are not those of this test");
}

// H1
#[test]
fn new_members_fill_vacated_indexes_and_the_last_members_move_into_the_rest() {
    let after = |n, leave: &[u16], come: &[u8]| {
        change(Mode::Federated, leave, come).members_after(&first(Mode::Federated, n)).unwrap()
    };
    assert_eq!(after(5, &[1], &[11, 12]), [1, 11, 3, 4, 5, 12].map(member));
    assert_eq!(after(7, &[0, 1, 2], &[11]), [11, 6, 7, 4, 5].map(member));
    assert_eq!(after(7, &[1, 6], &[]), [1, 6, 3, 4, 5].map(member));
}

// H4, H5
#[test]
fn the_largest_changes_fit_into_a_header() {
    for (n, come) in [(1, 127), (127, 63), (128, 42)] {
        let approvals = Quorum::of(Mode::Federated, n).unwrap().quorum().max(2 * n / 3 + 1);
        let change = Change {
            leave: BoundedVec::truncated(vec![ReplicaId(0); come.min(n)]),
            come: BoundedVec::truncated(vec![member(1); come]),
            ..change(Mode::Federated, &[], &[])
        };
        let approvals = BoundedVec::truncated(vec![(ReplicaId(0), Signature::default()); approvals]);
        let consents = BoundedVec::truncated(vec![Signature::default(); come]);
        assert!(SignedChange { change, approvals, consents }.to_blob().is_some(), "{n} take {come}");
    }
}

// H20, Scenario 66
#[test]
fn conflicting_final_blocks_are_not_followed_and_their_common_signers_are_reported() {
    let verifier = Verifier::default();
    let four = first(Mode::Byzantine, 4);
    let replace = |place, seed| change(Mode::Byzantine, &[place], &[seed]);
    let real = line(&four, &[replace(0, 5), replace(1, 6), replace(2, 7)]);
    let other = line(&four, &[replace(0, 5), replace(3, 8)]).remove(1);
    let mut junk = other.clone();
    junk.certificate.votes = BoundedVec::default();

    let mut all = CommitteeChain::new(four.clone()).unwrap();
    let brought = [&real[2], &junk, &real[0], &real[1], &real[0]];
    assert_eq!(all.follow(&verifier, brought.map(Clone::clone)), Ok(3));
    let epochs = [10, 11, 30, 31].map(|sequence| all.committee_of_block(Sequence(sequence)).epoch.0);
    assert_eq!((epochs, all.base().sequence, all.base().former_keys.len()), ([0, 1, 2, 3], Sequence(30), 12));

    let fork = EpochChangeError::TwoBorders { epoch: Epoch(1), signers: [0, 1, 2].map(ReplicaId).to_vec() };
    let mut behind = CommitteeChain::new(four).unwrap();
    assert_eq!(behind.follow(&verifier, real.into_iter().chain([other.clone()])), Err(fork.clone()));
    assert_eq!(behind.epoch(), Epoch(1));
    // A client that has followed a change never goes back.
    assert_eq!((all.take(&verifier, other), all.epoch()), (Err(fork), Epoch(3)));
}

// H5, Scenario 63
#[test]
fn a_membership_change_is_verified_even_from_a_trusted_leader() {
    let three = first(Mode::Federated, 3);
    let good = control(&three, change(Mode::Federated, &[2], &[5]));
    let own = vec![good.approvals[0], (ReplicaId(1), good.approvals[0].1)];
    let forged = SignedChange { approvals: BoundedVec::truncated(own), ..good.clone() };
    let mut checker = Checker::new(three.clone(), Arc::new(Ed25519::new(key(2))));
    for (control, holds) in [(good, true), (forged, false)] {
        let header = sign_body(&key(1), &three.domain(), final_block(&three, &control));
        let vote = proof_of(&three, &control).certificate.vote_of(ReplicaId(0));
        let prepare = sign_body(&key(1), &three.domain(), Vote { phase: Phase::Prepare, ..vote });
        let propose = Propose { header, prepare, batches: BoundedVec::default() };
        let pending = checker.prepare_from(ReplicaId(0), Message::Propose(propose.into())).unwrap();
        let verdicts = Verifier::default().verify_all(pending.checks());
        let why = checker.finish(pending, &verdicts).err().map(|rejected| rejected.why);
        assert_eq!(why, (!holds).then_some(Rejected::INVALID_CHANGE));
        assert_eq!(
            check_signed_change(&Verifier::default(), &three, &EpochBase::genesis(&three), control).is_ok(),
            holds
        );
    }
}

// H41, H42
#[test]
fn only_the_proof_of_a_version_2_change_certifies_a_state() {
    let first = first(Mode::Byzantine, 4);
    let root = Some(Digest([5; 32]));
    let older = change(Mode::Byzantine, &[3], &[5]);
    for (change, expected) in [(older.clone().certifying_state(), root), (older, None)] {
        assert_eq!(change.deadline(), EXPIRES);
        let header = Header { new_view_digest: root, ..final_block(&first, &control(&first, change)) };
        let proof = certified(&first, Phase::Commit, &[header]);
        let lineage = CommitteeChain::of(&Verifier::default(), first.clone(), [proof]).unwrap();
        assert_eq!(lineage.proofs()[0].certified_state_root(), expected);
    }
}
