//! Asking for receipts.

use crate::fetch_receipt::ReceiptWish;
use crate::output::{Output, ReceiptId, Ticket};
use crate::pool::Pool;
use crate::timers::{Timer, after_ms};
use outvote_crypto::Lineage;
use outvote_types::client::ToReplica;
use outvote_types::{Instant, Sequence};

/// How often a wish for a receipt is repeated, milliseconds: a replica may execute the block only
/// after the client heard of it from others.
const RECEIPT_REPEAT_MS: u64 = 200;

impl Pool {
    /// Says how the cluster came to this pool's committee. Without it a pool of a later committee
    /// makes no receipt (H24).
    pub fn know_lineage(&mut self, lineage: Lineage) {
        if lineage.present() == self.verifier.keyring().committee() {
            self.lineage = Some(lineage);
            self.wishes.values_mut().for_each(ReceiptWish::ask_anew);
        }
    }

    /// Asks for the receipt of the `index`-th operation of a committed request; [`Output::Receipt`]
    /// follows.
    pub fn receipt(&mut self, now: Instant, ticket: Ticket, index: u32) -> ReceiptId {
        let id = self.fresh_id();
        self.wish(now, id, ToReplica::Receipt { id, session: ticket.session, nonce: ticket.nonce, index })
    }

    /// Asks for the receipt of the `position`-th result of the block at `sequence`;
    /// [`Output::Receipt`] follows.
    pub fn receipt_at(&mut self, now: Instant, sequence: Sequence, position: u32) -> ReceiptId {
        let id = self.fresh_id();
        self.wish(now, id, ToReplica::ReceiptAt { id, sequence, position })
    }

    /// Says what an operation may say whose receipt was asked for. Replicas prove the place of all,
    /// and keep the bytes of some from strangers.
    pub fn know(&mut self, receipt: ReceiptId, payloads: Vec<Vec<u8>>) {
        if let Some(wish) = self.wishes.get_mut(&receipt.0) {
            wish.know(payloads);
        }
    }

    fn wish(&mut self, now: Instant, id: u64, ask: ToReplica) -> ReceiptId {
        let deadline = after_ms(now, self.deadline_ms());
        let ask_again_at = after_ms(now, RECEIPT_REPEAT_MS);
        self.timers.set(ask_again_at, Timer::Receipt(id));
        self.wishes.insert(id, ReceiptWish::new(ask.clone(), deadline, ask_again_at));
        for to in self.links.reachable() {
            self.outputs.push(Output::Send { to, message: ask.clone() });
        }
        ReceiptId(id)
    }
}
