//! Drives state transfers. At most one runs at a time.

use super::forgetting::Forgetting;
use super::{EarlyCheckpoint, Ledger, LongWork, Output};
use crate::error::ExecutionError;
use crate::transfer::{Transfer, TransferOutput};
use outvote_types::{CheckpointCertificate, Data, FromLedger, ReplicaId, Sequence, SequenceOffset};

impl<T> Ledger<T> {
    /// Starts a state transfer for this checkpoint, abandoning any transfer in progress.
    pub(super) fn fetch_state(
        &mut self,
        certificate: CheckpointCertificate,
        repair: bool,
    ) -> Result<(), ExecutionError> {
        self.cancel_rewrite()?;
        // C4: an earlier process may have exited in the middle of repairing a wrong state.
        let continues = self.executor.interrupted_transfer().is_some() && self.executor.outvoted().is_some();
        let checkpoint = certificate.sequence;
        self.out.push(Output::FetchBegins { checkpoint, repair: repair || continues });
        let quorum = self.config.quorum;
        let me = self.config.me;
        let mut transfer = Transfer::new(&self.executor, certificate, repair, quorum, me);
        // Tick immediately to send the first requests. Only then does the transfer have a wake-up
        // time.
        let outputs = transfer.on_tick(self.now);
        self.transfer = Some(transfer);
        self.on_transfer(outputs)
    }

    /// Ticks the state transfer if its timer has expired.
    pub(super) fn wake_transfer(&mut self) -> Result<(), ExecutionError> {
        let now = self.now;
        let due = self.transfer.as_mut().filter(|transfer| transfer.wake_at().is_some_and(|at| at <= now));
        let outputs = due.map(|transfer| transfer.on_tick(now)).unwrap_or_default();
        self.on_transfer(outputs)
    }

    /// Passes a peer's response to the state transfer.
    pub(super) fn on_state_data(&mut self, from: ReplicaId, data: Data) -> Result<(), ExecutionError> {
        let Some(transfer) = &mut self.transfer else { return Ok(()) };
        let outputs = transfer.on_data(&mut self.executor, from, data, self.now)?;
        self.last_long_work = Some(LongWork::StateData);
        self.on_transfer(outputs)
    }

    fn on_transfer(&mut self, outputs: Vec<TransferOutput>) -> Result<(), ExecutionError> {
        for output in outputs {
            match output {
                TransferOutput::Fetch { to, fetch } => {
                    self.send_to_consensus(FromLedger::FetchState { to, fetch })
                }
                TransferOutput::Blame { from, why } => self.out.push(Output::Blame { from, why }),
                TransferOutput::Done { certificate, header } => {
                    let installed = self.executor.executed();
                    let outvoted = self.executor.outvoted();
                    self.archive.on_state_installed(installed, outvoted);
                    self.early_checkpoint = EarlyCheckpoint::Unnecessary;
                    self.checkpoint_requests.on_checkpoint(self.now, installed);
                    self.forgetting.iter_mut().for_each(Forgetting::on_state_installed);
                    self.require_savepoint_if_needed();
                    self.end_transfer(FromLedger::StateInstalled { certificate, header });
                }
                TransferOutput::Abandoned => {
                    // C11: restore the state from before the transfer.
                    self.executor.abort_transfer()?;
                    self.archive.on_state_kept()?;
                    let header = self.executor.executed_header().cloned().map(Box::new);
                    self.end_transfer(FromLedger::StateKept { header });
                }
            }
        }
        Ok(())
    }

    /// C15: makes restarts begin at a savepoint if a peer could not rebuild its state from this
    /// replica's blocks alone.
    pub(super) fn require_savepoint_if_needed(&mut self) {
        let lacks_history = self.config.retain_blocks > 0
            || self.archive.oldest() > Sequence(1)
            // E23: no single program can execute the blocks of two logics.
            || self.executor.logic.record.as_ref().is_some_and(|record| record.switches > 1)
            || self.executor.config.origin != SequenceOffset::default();
        self.executor.config.restarts_at_checkpoint |= lacks_history && self.config.quorum.n() > 1;
    }

    fn end_transfer(&mut self, message: FromLedger) {
        self.transfer = None;
        self.resumes_at = Some(self.executor.executed());
        self.logic.on_transfer_ended();
        // C4: notify consensus only now. It then resumes serving clients from the archive, which
        // held the wrong results until this point.
        self.send_to_consensus(message);
        self.report_digest();
    }
}
