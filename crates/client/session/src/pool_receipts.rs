//! The pool's methods for requesting receipts.

use crate::fetch_receipt::ReceiptRequest;
use crate::output::{Output, ReceiptId, RequestId};
use crate::pool::Pool;
use crate::timers::{Timer, after_ms};
use outvote_crypto::CommitteeChain;
use outvote_types::client::ToReplica;
use outvote_types::{Instant, Sequence};

/// The interval in milliseconds at which a request for a receipt is repeated. A replica may execute
/// a block only after the client has already heard about it from others.
const RECEIPT_REPEAT_MS: u64 = 200;

impl Pool {
    /// Supplies the chain of committees that leads to this pool's committee. After the first epoch,
    /// the pool cannot build receipts without it (H24).
    pub fn set_committee_chain(&mut self, lineage: CommitteeChain) {
        if lineage.present() == self.verifier.keyring().committee() {
            self.lineage = Some(lineage);
            self.receipt_requests.values_mut().for_each(ReceiptRequest::reset);
        }
    }

    /// Requests the receipt for operation `index` of a committed request. The result arrives as
    /// [`Output::Receipt`].
    pub fn receipt(&mut self, now: Instant, request_id: RequestId, index: u32) -> ReceiptId {
        let id = self.fresh_id();
        self.receipt_request(
            now,
            id,
            ToReplica::Receipt { id, session: request_id.session, nonce: request_id.nonce, index },
        )
    }

    /// Requests the receipt for result number `position` in the block at `sequence`. The result
    /// arrives as [`Output::Receipt`].
    pub fn receipt_at(&mut self, now: Instant, sequence: Sequence, position: u32) -> ReceiptId {
        let id = self.fresh_id();
        self.receipt_request(now, id, ToReplica::ReceiptAt { id, sequence, position })
    }

    /// Supplies candidate payloads for a requested receipt. Replicas prove the position of every
    /// operation but conceal the payloads of some, and the receipt then needs the payload from the
    /// caller.
    pub fn set_receipt_payloads(&mut self, receipt: ReceiptId, payloads: Vec<Vec<u8>>) {
        if let Some(receipt_request) = self.receipt_requests.get_mut(&receipt.0) {
            receipt_request.set_receipt_payloads(payloads);
        }
    }

    fn receipt_request(&mut self, now: Instant, id: u64, ask: ToReplica) -> ReceiptId {
        let deadline = after_ms(now, self.deadline_ms());
        let retry_at = after_ms(now, RECEIPT_REPEAT_MS.max(self.transit.response_ms()));
        self.timers.set(retry_at, Timer::Receipt(id));
        self.receipt_requests.insert(id, ReceiptRequest::new(ask.clone(), deadline, retry_at));
        for to in self.links.reachable() {
            self.outputs.push(Output::Send { to, message: ask.clone() });
        }
        ReceiptId(id)
    }
}
