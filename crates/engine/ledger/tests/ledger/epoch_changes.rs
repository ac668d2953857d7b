//! Tests the state at the transition between two epochs.

use crate::common::{Chain, config, request};
use outvote_ledger::{
    Answer, Application, Context, Executor, ExecutorConfig, Logic, MemoryBackend, Reading, StateReader,
    StateWriter,
};
use outvote_types::{
    Block, BoundedVec, Change, Committee, Epoch, Member, Mode, Parameters, PublicKey, ReplicaId, Sequence,
    Signature, SignedChange, WallTime,
};

/// Tells how many members it is shown.
struct Census;

impl Application for Census {
    fn apply(&self, _: &Context, _: &[u8], _: &mut StateWriter<'_>) -> Answer {
        Answer::done(Vec::new())
    }

    fn query(&self, _: &[u8], state: &StateReader<'_>) -> Answer {
        Answer::done(vec![state.members().unwrap().committee.members.len() as u8])
    }

    fn logic(&self) -> Logic {
        Logic::versioned()
    }
}

fn member(seed: u8) -> Member {
    Member { consensus_key: PublicKey([seed; 32]), link_key: PublicKey([seed + 100; 32]) }
}

pub(crate) fn first_committee() -> Committee {
    let genesis_salt = [7; 32];
    let epoch = Epoch(0);
    let parameters = Parameters::default();
    let members = BoundedVec::truncated(vec![member(1)]);
    Committee { genesis_salt, epoch, mode: Mode::Federated, demo: false, parameters, members }
}

/// One member takes in two more.
fn final_block(chain: &mut Chain) -> Block {
    let come = BoundedVec::truncated(vec![member(2), member(3)]);
    let change =
        Change { mode: Mode::Federated, expires: WallTime(u64::MAX), leave: BoundedVec::default(), come };
    let approvals = BoundedVec::truncated(vec![(ReplicaId(0), Signature::default())]);
    let consents = BoundedVec::truncated(vec![Signature::default(); 2]);
    let mut block = chain.block(Vec::new());
    (block.batches, block.header.body.batches) = Default::default();
    block.header.body.control = SignedChange { change, approvals, consents }.to_blob();
    chain.parent = block.header.body.id();
    block
}

// H9, H13, H17
#[test]
fn a_checkpoint_follows_the_final_block_and_no_restart_goes_back_before_it() {
    let backend = MemoryBackend::default();
    let open = || {
        let config = ExecutorConfig { restarts_at_checkpoint: true, ..config(4) };
        let mut executor = Executor::open(Box::new(backend.clone()), Box::new(Census), config).unwrap();
        // No proof was kept.
        executor.set_committees(vec![(Sequence(0), first_committee())]);
        executor
    };
    let mut executor = open();
    let mut chain = Chain::new();
    for nonce in 1..=5 {
        executor.execute(&chain.block(vec![request(1, nonce, &["x"])])).unwrap();
    }
    executor.flush().unwrap();
    assert_eq!((executor.restarts_at(), executor.query(&[]).unwrap()), (Sequence(4), Answer::done(vec![1])));

    let root = executor.execute(&final_block(&mut chain)).unwrap().state_root.unwrap();
    executor.wait_for_flush().unwrap();
    for mut executor in [executor, open()] {
        assert_eq!(executor.new_checkpoints().last(), Some(&(Sequence(6), root)));
        assert_eq!(
            (executor.restarts_at(), executor.query(&[]).unwrap()),
            (Sequence(6), Answer::done(vec![3]))
        );
    }
}

// R17
#[test]
fn a_watched_query_that_reads_the_committee_runs_again_after_every_block() {
    let mut executor =
        Executor::open(Box::new(MemoryBackend::default()), Box::new(Census), config(4)).unwrap();
    executor.set_committees(vec![(Sequence(0), first_committee())]);
    let (answer, reads) = executor.answer(&[], &Reading::Watched(None)).unwrap();
    assert_eq!(answer, Answer::done(vec![1]));
    assert!(reads.unwrap().changes_with_any_block);
}
