//! Tests the approval of newer rules (E17) and the checksums of stored outcomes (E28).

use crate::common::{Bench, request};
use crate::epoch_changes::first_committee;
use outvote_ledger::execution::CommandOutcome;
use outvote_ledger::rules::{ApprovalCheck, GRACE_PERIOD_US, RulesSwitch};
use outvote_ledger::{Answer, ExecutionError, LoggedCommand, Members, Monitor};
use outvote_types::{
    Approval, BoundedVec, Committee, Digest, PublicKey, ReplicaId, Sequence, Signature, Signed, WallTime,
};
use std::sync::Arc;

/// Accepts only a block with one command that has this checksum.
struct Recorded(u32);

impl Monitor for Recorded {
    fn end_block(&self, _: Sequence, _: Digest, outcomes: &[CommandOutcome]) -> bool {
        outcomes.iter().map(|outcome| outcome.checksum).eq([self.0])
    }

    fn needs_outcomes(&self, _: Sequence) -> bool {
        true
    }

    fn begin_command(&self, _: &LoggedCommand) -> bool {
        true
    }

    fn begin_query(&self) {}
    fn end_call(&self) {}
    fn forget_outcomes(&self) {}
}

fn replay(bench: &mut Bench, command: &str, checksum: u32) -> Result<Digest, ExecutionError> {
    let request = request(1, bench.chain.sequence.next().0, &[command]);
    bench.executor.dry_run(&bench.chain.block(vec![request]), Arc::new(Recorded(checksum)))
}

/// Earlier releases have stored these values, which were computed with Python's `zlib.crc32`.
const CHECKSUMS: [(&str, u32); 6] = [
    ("put key value", 0x7670_e13e),
    ("put key", 0xefb1_bb30),
    ("del key", 0x33c4_2851),
    ("refuse key", 0x8f22_c484),
    ("heap b a b", 0xd114_ec24),
    ("heap a b", 0xd114_ec24),
];

#[test]
fn the_checksums_of_outcomes_never_change() {
    let mut bench = Bench::new();
    for (command, checksum) in CHECKSUMS {
        assert!(replay(&mut bench, command, checksum).is_ok(), "{command}");
    }
}

#[test]
fn a_block_with_other_outcomes_is_never_stored() {
    let mut bench = Bench::new();
    assert_eq!(replay(&mut bench, "put key other", CHECKSUMS[0].1), Err(ExecutionError::Stopped));
    assert_eq!(bench.executor.save(), Err(ExecutionError::Stopped));
}

/// Takes every signature for valid, and has no encoding.
struct Trusting;

impl RulesSwitch for Trusting {
    fn newest(&self) -> u16 {
        2
    }

    fn statement(&self, _: u16, _: &Committee) -> Digest {
        Digest::ZERO
    }

    fn verify(&self, _: PublicKey, _: [u8; 65], _: Signature) -> bool {
        true
    }

    fn encode(&self, _: u16, _: &Committee, _: Vec<Signed<Approval>>) -> Option<Vec<u8>> {
        None
    }

    fn is_switch(&self, _: &[u8]) -> bool {
        false
    }

    fn decode(&self, _: &[u8]) -> Option<(u16, Vec<Signed<Approval>>)> {
        None
    }

    fn query(&self) -> Vec<u8> {
        Vec::new()
    }

    fn active(&self, _: &Answer) -> Option<u16> {
        None
    }
}

#[test]
fn a_quorum_switches_the_rules_only_after_a_week() {
    let mut committee = first_committee();
    committee.members = BoundedVec::truncated(vec![committee.members[0]; 3]);
    let members = Members::of(&committee);
    let approvals = [0, 1, 2].map(|id| {
        let approval = Approval { replica: ReplicaId(id), time: WallTime(0), statement: Digest::ZERO };
        Signed::new(approval, Signature::default())
    });
    let check = ApprovalCheck::new(&Trusting, &members, 2);
    let needed = |now| (1..=3).find(|count| check.suffice(WallTime(now), &approvals[..*count]));
    assert_eq!([needed(GRACE_PERIOD_US - 1), needed(GRACE_PERIOD_US)], [Some(3), Some(2)]);
}
