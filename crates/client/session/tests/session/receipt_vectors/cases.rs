//! Valid receipts, altered receipts, and receipts at or beyond each limit, each with its expected
//! verdict.

use super::forge::{Draft, Forge, batch, chain, digest, path};
use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::edwards::CompressedEdwardsY;
use outvote_session::receipt::{AnswerPart, Hex, HexBytes, KindPart, Receipt, Step};
use outvote_types::{Phase, PublicKey};

/// A receipt's text with its committee's, and whether it holds.
pub struct Case {
    pub about: String,
    pub committee: String,
    pub receipt: String,
    pub holds: bool,
}

pub struct Cases(pub Vec<Case>);

pub fn all() -> Vec<Case> {
    let mut cases = Cases(Vec::new());
    kinds(&mut cases);
    bounds(&mut cases);
    blocks(&mut cases);
    signers(&mut cases);
    crafted_signatures(&mut cases);
    committees(&mut cases);
    federated(&mut cases);
    members_keys(&mut cases);
    super::spellings::spellings(&mut cases);
    super::nested::nested(&mut cases);
    cases.0
}

impl Cases {
    pub fn add(&mut self, about: &str, holds: bool, forge: &Forge, receipt: &Receipt) {
        let receipt = serde_json::to_string(receipt).unwrap();
        self.0.push(Case { about: about.into(), committee: forge.toml(), receipt, holds });
    }

    /// A draft of the first committee, signed as it should be.
    fn draft(&mut self, about: &str, holds: bool, change: impl FnOnce(&mut Draft)) {
        let forge = Forge::new(4);
        self.add(about, holds, &forge, &forge.receipt(Draft::new().with(change)));
    }

    /// A receipt that was altered after it was signed.
    fn altered(&mut self, about: &str, holds: bool, change: impl FnOnce(&Forge, &mut Receipt)) {
        let forge = Forge::new(4);
        let mut receipt = forge.receipt(Draft::new());
        change(&forge, &mut receipt);
        self.add(about, holds, &forge, &receipt);
    }
}

fn refused(code: &str, message: &str) -> AnswerPart {
    AnswerPart::Refused { code: code.into(), message: message.into() }
}

fn kinds(cases: &mut Cases) {
    cases.draft("applied", true, |_| {});
    for (about, kind, answer) in [
        ("held", KindPart::Held, AnswerPart::Done(HexBytes(Vec::new()))),
        ("duplicate", KindPart::Duplicate, refused("duplicate", "this request was executed before")),
        ("nonce reused", KindPart::NonceReused, refused("nonce-reused", "another request was ordered")),
        ("too far", KindPart::TooFar, refused("too-far", "too many earlier requests are missing")),
        ("refused", KindPart::Refused, refused("no-such-room", "there is no \"room\"\n of that name")),
        (
            "put off, as too many sessions began",
            KindPart::Refused,
            refused("too-many-new-sessions", "too many new sessions at once; try again in a second"),
        ),
        (
            "refused for good with the same code",
            KindPart::Refused,
            refused("too-many-new-sessions", "my own rule"),
        ),
        ("refused without a word", KindPart::Refused, refused("", "")),
        ("refused in words beyond ASCII", KindPart::Refused, refused("ключ", "größer als 🜁")),
    ] {
        cases.draft(about, true, |draft| {
            draft.result.kind = kind;
            draft.result.answer = answer;
        });
    }
    cases.draft("held, and applied in a later block", true, |draft| draft.released = Some(chain(13, 2)));
    cases.draft("an ordered question", true, |draft| draft.operation.query = true);
    cases.draft("no payload, answer, or steps", true, |draft| {
        draft.operation.payload = HexBytes(Vec::new());
        draft.result.answer = AnswerPart::Done(HexBytes(Vec::new()));
        draft.payload_path = Vec::new();
        draft.result_path = Vec::new();
    });
}

fn bounds(cases: &mut Cases) {
    for (about, holds, steps) in [("32 steps", true, 32), ("33 steps", false, 33)] {
        cases.draft(&format!("{about} to the payloads' root"), holds, |draft| {
            draft.payload_path = path(steps);
        });
        cases.draft(&format!("{about} to the results' root"), holds, |draft| draft.result_path = path(steps));
    }
    for (about, holds, count) in [("8 batches", true, 8), ("9 batches", false, 9)] {
        cases.draft(about, holds, |draft| draft.ordered[0].batches = vec![batch(); count]);
    }
    for (about, holds, bytes) in [("16 KiB of control", true, 16_384), ("a byte more", false, 16_385)] {
        cases.draft(about, holds, |draft| draft.ordered[0].control = Some(HexBytes(vec![0; bytes])));
    }
    cases.draft("a control of no bytes", true, |draft| draft.ordered[0].control = Some(HexBytes(Vec::new())));
    for (about, holds, bytes) in
        [("an answer of 1 MiB", true, 1 << 20), ("an answer of a byte more", false, (1 << 20) + 1)]
    {
        cases.draft(about, holds, |draft| draft.result.answer = AnswerPart::Done(HexBytes(vec![0; bytes])));
    }
    for (about, holds, count) in [("256 headers", true, 256), ("257 headers", false, 257)] {
        cases.draft(about, holds, |draft| draft.ordered = chain(12, count));
    }
    cases.draft("numbers above 2^53", true, |draft| {
        draft.operation.nonce = (1 << 53) + 1;
        draft.ordered[0].time_us = (1 << 60) + 1;
    });
    cases.draft("the largest numbers", true, |draft| {
        draft.operation.nonce = u64::MAX;
        draft.operation.index = u32::MAX;
        let header = &mut draft.ordered[0];
        header.view = u64::MAX;
        header.time_us = u64::MAX;
        header.sequence = u64::MAX;
        header.leader = u16::MAX;
        header.batches = vec![batch()];
        header.batches[0].lane_sequence = u64::MAX;
        header.batches[0].count = u32::MAX;
        header.batches[0].bytes = u32::MAX;
    });
}

fn blocks(cases: &mut Cases) {
    cases.draft("block 0", false, |draft| draft.ordered = chain(0, 1));
    cases.draft("block 0 below a certified one", true, |draft| draft.ordered = chain(0, 2));
    cases.draft("a sequence that begins anew", false, |draft| draft.ordered = chain(u64::MAX, 2));
    cases.draft("a gap in the headers", false, |draft| draft.ordered = [chain(12, 1), chain(14, 1)].concat());
    cases.draft("another epoch", false, |draft| draft.ordered[0].epoch = 1);
    cases.draft("another epoch in a later header", false, |draft| {
        draft.ordered = chain(12, 2);
        draft.ordered[1].epoch = 1;
    });
    cases.draft("released by the same block", false, |draft| draft.released = Some(chain(12, 1)));
    cases.draft("released by an earlier block", false, |draft| draft.released = Some(chain(11, 1)));
    cases.altered("a header with another parent", false, |forge, receipt| {
        receipt.ordered.headers.extend(chain(13, 1));
        let last = receipt.ordered.headers[1].clone();
        receipt.ordered.commits = (0..3).map(|id| forge.commit(&last, id)).collect();
    });
    cases.altered("no header", false, |_, receipt| receipt.ordered.headers.clear());
    cases.altered("an operation of another block", false, |forge, receipt| {
        receipt.ordered.headers[0].payload_root = Hex(digest("others").0);
        let header = receipt.ordered.headers[0].clone();
        receipt.ordered.commits = (0..3).map(|id| forge.commit(&header, id)).collect();
        receipt.replies = (0..2).map(|id| forge.reply(receipt, id)).collect();
    });
    cases.altered("another committee's receipt", false, |_, receipt| {
        *receipt = Forge::new(5).receipt(Draft::new());
    });
}

fn signers(cases: &mut Cases) {
    cases.altered("other members signed", true, |forge, receipt| {
        let header = receipt.ordered.headers[0].clone();
        receipt.ordered.commits = [0, 2, 3].map(|id| forge.commit(&header, id)).into();
        receipt.replies = [1, 3].map(|id| forge.reply(receipt, id)).into();
    });
    cases.altered("a COMMIT less", false, |_, receipt| receipt.ordered.commits.truncate(2));
    cases.altered("a REPLY less", false, |_, receipt| receipt.replies.truncate(1));
    cases.altered("no COMMIT", false, |_, receipt| receipt.ordered.commits.clear());
    cases.altered("no REPLY", false, |_, receipt| receipt.replies.clear());
    cases.altered("a valid COMMIT more", false, |forge, receipt| {
        let more = forge.commit(&receipt.ordered.headers[0], 3);
        receipt.ordered.commits.push(more);
    });
    cases.altered("a valid REPLY more", false, |forge, receipt| {
        let more = forge.reply(receipt, 2);
        receipt.replies.push(more);
    });
    cases.altered("one COMMIT twice", false, |_, receipt| {
        receipt.ordered.commits[1] = receipt.ordered.commits[0].clone();
    });
    cases.altered("one REPLY twice", false, |_, receipt| receipt.replies[1] = receipt.replies[0].clone());
    cases.altered("COMMITs in another order", false, |_, receipt| receipt.ordered.commits.swap(0, 1));
    cases.altered("REPLYs in another order", false, |_, receipt| receipt.replies.swap(0, 1));
    cases.altered("a COMMIT in another's name", false, |_, receipt| receipt.ordered.commits[2].replica = 3);
    cases.altered("a REPLY in another's name", false, |_, receipt| receipt.replies[1].replica = 3);
    cases.altered("a COMMIT of no member", false, |_, receipt| receipt.ordered.commits[2].replica = 4);
    cases.altered("a REPLY of no member", false, |_, receipt| receipt.replies[1].replica = u16::MAX);
    cases.altered("PREPAREs for COMMITs", false, |forge, receipt| {
        let header = receipt.ordered.headers[0].clone();
        receipt.ordered.commits = (0..3).map(|id| forge.vote(Phase::Prepare, &header, id)).collect();
    });
    cases.altered("a step on the other side", false, |_, receipt| {
        let Step::Right(sibling) = receipt.payload_path[0] else { unreachable!() };
        receipt.payload_path[0] = Step::Left(sibling);
    });
}

/// ZIP-215: what only the signer can craft, and what it must hold or not hold everywhere.
fn crafted_signatures(cases: &mut Cases) {
    let negative_zero = |first: u8| {
        let mut bytes = [0; 32];
        bytes[0] = first;
        bytes[31] = 0x80;
        bytes
    };
    // p + 1, which stands for 1.
    let mut not_reduced = [0xff; 32];
    not_reduced[0] = 0xee;
    not_reduced[31] = 0x7f;
    for (about, secret, torsion, spelled) in [
        ("a commitment with a part of order 8", 5, 1, None),
        ("a commitment with a part of order 2", 5, 4, None),
        ("a commitment of order 8", 0, 3, None),
        ("the identity as commitment", 0, 0, None),
        ("the identity with the wrong sign", 0, 0, Some(negative_zero(1))),
        ("the identity in a number that is not reduced", 0, 0, Some(not_reduced)),
    ] {
        cases.altered(about, true, |forge, receipt| {
            receipt.replies[1] = forge.crafted_reply(receipt, 1, secret, torsion, spelled);
        });
    }
    cases.altered("a commitment that is no point", false, |forge, receipt| {
        let mut no_point = [0; 32];
        no_point[0] =
            (2..).find(|first| CompressedEdwardsY(with_first(*first)).decompress().is_none()).unwrap();
        receipt.replies[1] = forge.crafted_reply(receipt, 1, 0, 0, Some(no_point));
    });
    cases.altered("an s beyond the group's order", false, |_, receipt| {
        let order = hex::decode("edd3f55c1a631258d69cf7a2def9de1400000000000000000000000000000010").unwrap();
        let mut carry = 0;
        for (byte, add) in receipt.replies[1].signature.0[32..].iter_mut().zip(order) {
            let sum = u16::from(*byte) + u16::from(add) + carry;
            *byte = sum.to_le_bytes()[0];
            carry = sum >> 8;
        }
    });
}

fn with_first(first: u8) -> [u8; 32] {
    let mut bytes = [0; 32];
    bytes[0] = first;
    bytes
}

fn committees(cases: &mut Cases) {
    let mut committee = |about: &str, holds: bool, forge: &Forge| {
        cases.add(about, holds, forge, &forge.receipt(Draft::new()));
    };
    for (n, holds) in [(3, false), (5, true), (6, true), (7, true), (128, true), (129, false)] {
        committee(&format!("{n} members"), holds, &Forge::new(n));
    }
    committee("a demonstration", true, &Forge::new(4).with(|forge| forge.demo = true));
    for (at, about, holds, value) in [
        (0, "no checkpoints by blocks", false, 0),
        (1, "no checkpoints by bytes", false, 0),
        (0, "the smallest interval", true, 1),
        (3, "turns that take 2^63 milliseconds less one", true, (1 << 63) - 1),
    ] {
        committee(about, holds, &Forge::new(4).with(|forge| forge.parameters[at] = value));
    }
    let forge = Forge::new(4);
    let receipt = forge.receipt(Draft::new());
    cases.add("a committee under another name", false, &forge, &receipt);
    let last = cases.0.last_mut().unwrap();
    last.committee = last.committee.replacen(&forge.cluster().to_hex(), &digest("another").to_hex(), 1);
    cases.add("a committee in upper-case digits", true, &forge, &receipt);
    let last = cases.0.last_mut().unwrap();
    let key = forge.members[0].consensus_key.to_hex();
    last.committee = last.committee.replacen(&key, &key.to_uppercase(), 1);
}

/// Where members trust each other a majority decides, and one of them answers for all.
fn federated(cases: &mut Cases) {
    let of = |n| Forge::new(n).with(|forge| forge.mode = 1);
    for (n, holds) in
        [(1, true), (2, true), (3, true), (4, true), (5, true), (7, true), (128, true), (129, false)]
    {
        let forge = of(n);
        let about = format!("{n} members who trust each other");
        cases.add(&about, holds, &forge, &forge.receipt(Draft::new()));
    }
    let nobody = of(1).with(|forge| forge.members.clear());
    cases.add("nobody who trusts anybody", false, &nobody, &nobody.receipt(Draft::new()));
    let forge = of(5);
    let mut altered = |about: &str, change: &dyn Fn(&mut Receipt)| {
        let mut receipt = forge.receipt(Draft::new());
        change(&mut receipt);
        cases.add(&format!("{about} where members trust each other"), false, &forge, &receipt);
    };
    altered("a COMMIT less than a majority", &|receipt| receipt.ordered.commits.truncate(2));
    altered("as many COMMITs as among liars", &|receipt| {
        let more = forge.commit(&receipt.ordered.headers[0], 3);
        receipt.ordered.commits.push(more);
    });
    altered("as many REPLYs as among liars", &|receipt| {
        let more = forge.reply(receipt, 1);
        receipt.replies.push(more);
    });
    altered("no REPLY", &|receipt| receipt.replies.clear());
}

/// The last member signs nothing here: its keys alone decide.
fn members_keys(cases: &mut Cases) {
    let own = Forge::new(4).members[3].consensus_key.0;
    let mixed = CompressedEdwardsY(own).decompress().unwrap() + EIGHT_TORSION[1];
    let small = |at: usize| EIGHT_TORSION[at].compress().0;
    let not_reduced = |y: u8| {
        let mut bytes = [0xff; 32];
        bytes[0] = 0xed + y;
        bytes[31] = 0x7f;
        bytes
    };
    // The lowest number above 1 that stands for a point.
    let low = (2..19).find(|y| CompressedEdwardsY(with_first(*y)).decompress().is_some()).unwrap();
    let no_point = (2..).find(|y| CompressedEdwardsY(with_first(*y)).decompress().is_none()).unwrap();
    for (about, key) in [
        ("with a part of order 8", mixed.compress().0),
        ("of order 1", small(0)),
        ("of order 2", small(4)),
        ("of order 4", small(2)),
        ("of order 8", small(1)),
        ("in a number that is not reduced", not_reduced(low)),
        ("that is no point", with_first(no_point)),
        ("that another member has", Forge::new(4).members[0].consensus_key.0),
        ("that is another member's for links", Forge::new(4).members[0].link_key.0),
    ] {
        let forge = Forge::new(4).with(|forge| forge.members[3].consensus_key = PublicKey(key));
        cases.add(&format!("a member's key {about}"), false, &forge, &forge.receipt(Draft::new()));
        let forge = Forge::new(4).with(|forge| forge.members[3].link_key = PublicKey(key));
        cases.add(&format!("a link's key {about}"), false, &forge, &forge.receipt(Draft::new()));
    }
}
