//! Tests saving the state between checkpoints (E18).

use crate::checkpoint_requests::{MEMBER, checkpoint_request};
use crate::common::Chain;
use crate::epoch_changes::first_committee;
use crate::steps::{blocks, opened_with};
use outvote_ledger::{Backend as _, Input, MemoryBackend, Output};
use outvote_types::{FromLedger, Instant, Mode, OrderedBlock, Quorum, ReplicaId, Sequence, ToLedger};
use std::sync::Arc;

#[test]
fn an_idle_ledger_saves_its_state_with_growing_gaps_until_the_next_checkpoint() {
    let mut ledger = opened_with(&MemoryBackend::new(), 16);
    let mut now = Instant(0);
    let mut saved = Vec::new();
    ledger.save_when_idle();
    for block in blocks(&mut Chain::new(), 1..=17) {
        ledger.step(now, ToLedger::Ordered(block).into()).unwrap();
        while let Some(due) = ledger.wake_at() {
            now = due;
            ledger.step(now, Input::Tick).unwrap();
        }
        saved.push(ledger.executor().flushed().0);
    }
    saved.dedup();
    assert_eq!(saved, [1, 2, 4, 7, 12, 16, 17]);
}

#[test]
fn an_eager_ledger_saves_every_block_at_once() {
    let mut ledger = opened_with(&MemoryBackend::new(), 16);
    ledger.save_when_idle();
    ledger.save_eagerly(true);
    let mut now = Instant(0);
    for (number, block) in (1..).zip(blocks(&mut Chain::new(), 1..=9)) {
        ledger.step(now, ToLedger::Ordered(block).into()).unwrap();
        let end = now.plus(50_000);
        while let Some(due) = ledger.wake_at().filter(|due| *due <= end) {
            now = due;
            ledger.step(now, Input::Tick).unwrap();
        }
        assert_eq!(ledger.executor().flushed(), Sequence(number));
    }
}

#[test]
fn a_restart_can_begin_at_the_last_checkpoint_or_at_the_saved_state() {
    for (keeps_savepoint, first) in [(true, 4), (false, 6)] {
        let mut backend = MemoryBackend::new();
        let mut ledger = opened_with(&backend, 4);
        for block in blocks(&mut Chain::new(), 1..=6) {
            ledger.step(Instant(0), ToLedger::Ordered(block).into()).unwrap();
            ledger.save().unwrap();
        }
        assert_eq!(ledger.executor().restarts_at(), Sequence(4));
        if !keeps_savepoint {
            backend.delete_savepoint().unwrap();
        }
        assert_eq!(opened_with(&backend, 4).executor().executed(), Sequence(first));
    }
}

// H3: a new machine freezes its copy before it consents, and has no log to replay it from.
#[test]
fn a_restart_does_not_undo_a_state_that_was_saved_and_then_frozen() {
    let backend = MemoryBackend::new();
    let mut ledger = opened_with(&backend, 4);
    ledger.step(Instant(0), ToLedger::Ordered(blocks(&mut Chain::new(), 1..=1).remove(0)).into()).unwrap();
    ledger.save().unwrap();
    ledger.freeze().unwrap();
    assert_eq!(opened_with(&backend, 4).executor().executed(), Sequence(1));
}

// C27
#[test]
fn a_start_between_checkpoints_requests_one_checkpoint() {
    for (interval, keeps_savepoint, expected) in
        [(4, false, 1), (4, true, 0), (8, true, 0), (10_000, false, 1)]
    {
        let mut backend = MemoryBackend::new();
        let mut chain = Chain::new();
        let mut ledger = opened_with(&backend, interval);
        for block in blocks(&mut chain, 1..=5) {
            ledger.step(Instant(0), ToLedger::Ordered(block).into()).unwrap();
        }
        ledger.save().unwrap();
        if !keeps_savepoint {
            backend.delete_savepoint().unwrap();
        }
        let mut ledger = opened_with(&backend, interval);
        ledger.allow_early_checkpoint();
        let is_request = |output| matches!(output, Output::ToOrdering(FromLedger::RequestCheckpoint));
        let quorum = Quorum::of(Mode::Byzantine, 4).unwrap();
        let started = ledger.enter(ReplicaId(3), quorum, vec![(Sequence(0), first_committee())]).unwrap();
        assert!(!started.into_iter().any(is_request));
        ledger.backup_base().unwrap();
        let mut requests = 0;
        for now in (0..5).map(|minute| Instant(minute * 60_000_000)) {
            if ledger.step(now, Input::Tick).unwrap().into_iter().any(is_request) {
                requests += 1;
                chain.time = chain.time.plus(1_000_000);
                let block = Arc::new(chain.block(vec![checkpoint_request(MEMBER)]));
                let ordered = OrderedBlock { id: chain.parent, block, certificate: None };
                ledger.step(now, ToLedger::Ordered(Arc::new(ordered)).into()).unwrap();
                ledger.step(now, ToLedger::StableLogged(chain.sequence).into()).unwrap();
            }
            // A liar may ask for the state again and again.
            ledger.request_early_checkpoint();
        }
        assert_eq!(requests, expected, "{interval} {keeps_savepoint}");
    }
}
