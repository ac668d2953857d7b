//! The ledger's handling of committed blocks.

use super::{Ledger, LongWork, Output};
use crate::archive::ArchivedBlock;
use crate::error::ExecutionError;
use crate::execution::Monitor;
use crate::state::WrittenKeys;
use outvote_types::{
    Epoch, FromLedger, Nonce, OrderedBlock, PlannedBlock, PublicKey, Request, Sequence, WallTime,
};
use std::sync::Arc;

/// The report to consensus about an executed block. It is held back until the checkpoint's flush
/// has started, if a checkpoint is due.
pub(super) struct Unreported {
    epoch: Epoch,
    sequence: Sequence,
    bytes: u64,
    put_off: Vec<(PublicKey, Nonce)>,
    /// The early requests whose turn has come, one list per session (P13).
    due: Vec<Vec<Request>>,
}

impl<T> Ledger<T> {
    /// R17: returns the keys written since the last call. They are recorded from the first watched
    /// query on, until `is_still_wanted` is false.
    pub fn take_written(&mut self, is_still_wanted: bool) -> WrittenKeys {
        self.executor.take_written(is_still_wanted)
    }

    /// Reports every later call into the application to `monitor`.
    pub fn set_monitor(&mut self, monitor: Arc<dyn Monitor>) {
        self.executor.monitor = Some(monitor);
    }

    pub(super) fn execute(&mut self, ordered: Arc<OrderedBlock>) -> Result<(), ExecutionError> {
        let sequence = ordered.sequence();
        let executed = self.executor.executed();
        if self.executor.interrupted_transfer().is_some() {
            // Drop the block during a state transfer. Consensus delivers it again once the state is
            // installed.
            return Ok(());
        }
        if sequence <= executed {
            return self.report_again(&ordered);
        }
        if self.try_skip(&ordered.block) {
            return Ok(());
        }
        if sequence > executed.next() && self.resumes_at == Some(executed) {
            // Consensus sent this block before it learned where the state transfer ended. It will
            // resend from that point.
            return Ok(());
        }
        let fires_timer = self.forgetting.is_some()
            && self.executor.next_timer()?.is_some_and(|due| due <= ordered.header().time);
        let was_agreed = self.executor.logic.record.is_some();
        let mut result = self.executor.execute_block(ordered.id, &ordered.block)?;
        let header = ordered.header();
        let requests = self.executor.charge_block(&ordered.block, &result.results)?;
        self.out.push(Output::Charged { time: header.time, requests });
        let put_off = result.put_off();
        let mut due = self.early.on_executed(&self.executor, &ordered.block, &put_off)?;
        due.retain_mut(|requests| {
            requests.retain(|request| self.executor.may_resubmit(request));
            !requests.is_empty()
        });
        if self.executor.logic.switched_at == Some(sequence) {
            self.logic.forget_announcements();
            // E28: a replica that has just caught up may have executed the blocks from before the
            // adoption with another logic than the cluster did.
            if !was_agreed && self.executor.lacks_logic() {
                self.archive.give_up(sequence.next());
            }
            self.require_savepoint_if_needed();
        }
        let epoch = header.epoch;
        let bytes = header.block_bytes();
        self.unreported = Some(Unreported { epoch, sequence, bytes, put_off, due });
        let alarms = std::mem::take(&mut result.alarms);
        let block = Arc::new(ArchivedBlock::new(ordered, result));
        self.archive.add(Arc::clone(&block));
        if let Some(forgetting) = &mut self.forgetting {
            forgetting.on_executed(&block, fires_timer, self.executor.is_checkpoint_due());
        }
        self.out.push(Output::Executed(block));
        self.out.extend(alarms.into_iter().map(|alarm| Output::Alarm { sequence, alarm }));
        self.last_long_work = Some(LongWork::Block);
        self.worked_at = Some(self.now);
        self.digests.on_executed(self.now);
        // D6: at a checkpoint, return first so that replies go out. The checkpoint's flush may have
        // to wait for the previous flush.
        if self.executor.is_checkpoint_due() { Ok(()) } else { self.end_block() }
    }

    /// Starts the flush if the last block is a checkpoint, and reports the block to consensus.
    pub(super) fn end_block(&mut self) -> Result<(), ExecutionError> {
        let Some(Unreported { epoch, sequence, bytes, put_off, due }) = self.unreported.take() else {
            return Ok(());
        };
        let state_root = self.executor.begin_checkpoint()?;
        if state_root.is_some() {
            self.checkpoint_requests.on_checkpoint(self.now, sequence);
        }
        self.idle.on_executed(self.now, state_root.is_some());
        self.flushes.on_executed(bytes, state_root.is_some());
        self.report_debts();
        self.send_to_consensus(FromLedger::Executed { epoch, sequence, state_root });
        if !put_off.is_empty() {
            self.send_to_consensus(FromLedger::PutOff { sequence, requests: put_off });
        }
        // P13: send these last. Until it hears of the deferral, consensus takes them for ordered.
        due.into_iter().for_each(|requests| self.send_to_consensus(FromLedger::Resubmit(requests)));
        Ok(())
    }

    /// P20: tells consensus what the replicas owe, if that has changed.
    pub(super) fn report_debts(&mut self) {
        if std::mem::take(&mut self.executor.charges.is_report_due) {
            self.send_to_consensus(FromLedger::Debts(self.executor.replica_debts()));
        }
    }

    /// H41: tells consensus which state root a proposed final block would produce.
    pub(super) fn preview(&mut self, block: PlannedBlock) -> Result<(), ExecutionError> {
        if let Some(state_root) = self.executor.preview(block)? {
            self.send_to_consensus(FromLedger::Previewed { block, state_root });
        }
        Ok(())
    }

    /// E15: reports the earliest timer when it changes, and after each block while it is overdue.
    pub(super) fn report_next_timer(&mut self) -> Result<(), ExecutionError> {
        // The initial state may contain timers, and queries must see it before the first block.
        self.executor.try_initialize()?;
        let due = self.executor.next_timer()?;
        // C23: an idle cluster needs a block to agree that a round is due.
        let due = due.into_iter().chain(self.next_round_at()).min();
        // E25: consensus would drop a tick, so the timer is reported again when the pause has
        // ended.
        let due = due.filter(|_| !self.logic.orders_only_declarations());
        let executed = self.executor.executed();
        let report = due.map(|due| (due, if due == WallTime(0) { executed } else { Sequence(0) }));
        if std::mem::replace(&mut self.reported_timer, report) != report {
            self.send_to_consensus(FromLedger::NextTimer(due));
        }
        Ok(())
    }

    /// Reports an already executed block again. Consensus redelivers such blocks after it learns of
    /// a state transfer's outcome.
    fn report_again(&mut self, ordered: &OrderedBlock) -> Result<(), ExecutionError> {
        let epoch = ordered.epoch();
        let sequence = ordered.sequence();
        let Some(block) = self.archive.block(sequence)?.filter(|block| block.id() == ordered.id) else {
            return Ok(());
        };
        let taken = self.snapshot(sequence).map(|state| state.state_root());
        let state_root = taken.or_else(|| self.executor.flushing_root(sequence));
        // Consensus may not have allowed replies to clients when the block was first executed.
        self.out.push(Output::ExecutedBefore(block));
        self.send_to_consensus(FromLedger::Executed { epoch, sequence, state_root });
        if let Some(state_root) = taken {
            self.send_to_consensus(FromLedger::CheckpointTaken { sequence, state_root });
        }
        Ok(())
    }
}
