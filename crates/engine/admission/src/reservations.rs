//! The costs of admitted requests that the ledger has not charged yet (P17).

use crate::facts::Candidate;
use crate::payer::Payer;
use outvote_types::{Instant, Nonce, PublicKey};
use std::collections::BTreeMap;

/// A reservation whose request was lost ends after this time.
const RESERVATION_US: u64 = 5_000_000;

#[derive(Clone, Copy, Debug)]
struct Reservation {
    payer: Payer,
    bytes: u64,
    since: Instant,
}

#[derive(Debug, Default)]
pub(crate) struct Reservations {
    requests: BTreeMap<(PublicKey, Nonce), Reservation>,
    totals: BTreeMap<Payer, u64>,
    swept_at: Instant,
}

impl Reservations {
    /// Reserves `bytes` for a request, unless the payer's reservations would exceed `room`. A
    /// request that is sent again keeps one reservation.
    pub(crate) fn try_add(
        &mut self,
        now: Instant,
        request: &Candidate,
        payer: Payer,
        bytes: u64,
        room: u64,
    ) -> bool {
        let name = (request.session, request.nonce);
        let earlier = self.requests.get(&name).filter(|it| it.payer == payer).map_or(0, |it| it.bytes);
        let bytes = bytes.max(earlier);
        let total = self.totals.get(&payer).copied().unwrap_or(0) - earlier + bytes;
        if total > room {
            return false;
        }
        self.remove(request);
        self.requests.insert(name, Reservation { payer, bytes, since: now });
        self.totals.insert(payer, total);
        true
    }

    /// Ends a request's reservation, and returns its payer.
    pub(crate) fn remove(&mut self, request: &Candidate) -> Option<Payer> {
        let reservation = self.requests.remove(&(request.session, request.nonce))?;
        release(&mut self.totals, reservation);
        Some(reservation.payer)
    }

    pub(crate) fn expire(&mut self, now: Instant) {
        if now.since(self.swept_at) >= RESERVATION_US / 4 {
            self.swept_at = now;
            let expired = self.requests.extract_if(.., |_, it| now.since(it.since) >= RESERVATION_US);
            expired.for_each(|(_, reservation)| release(&mut self.totals, reservation));
        }
    }
}

fn release(totals: &mut BTreeMap<Payer, u64>, Reservation { payer, bytes, .. }: Reservation) {
    let rest = totals.remove(&payer).unwrap_or(0).saturating_sub(bytes);
    if rest > 0 {
        totals.insert(payer, rest);
    }
}
