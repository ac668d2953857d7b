//! Decides when to contact the authority. The schedule is saved, because Let's Encrypt allows only
//! five certificates per name per week and five failed validations per hour, however often the
//! replica restarts. All times are seconds since 1970.
//!
//! After a failed order, the replica waits five minutes, and twice as long after each further
//! failure, up to four hours.

use super::failure::Failure;
use crate::clock::{DAY, HOUR, MINUTE};
use crate::x509::Fields;
use serde::{Deserialize, Serialize};

/// The pause after the first failed order. It doubles with each failure, so that at most four
/// orders fail within any hour.
const BACKOFF_MIN: u64 = 5 * MINUTE;
const BACKOFF_MAX: u64 = 4 * HOUR;
/// The longest pause that an authority can ask for. A saved time that is further ahead was written
/// under a wrong clock, and is ignored.
const PAUSE_MAX: u64 = 7 * DAY;
/// How often renewal information is requested if the authority does not say.
const CHECK_INTERVAL: u64 = 6 * HOUR;

/// The next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// Order a certificate.
    Order,
    /// Ask the authority when it wants the certificate renewed (ARI, RFC 9773).
    CheckRenewalInfo,
    /// Do nothing until this time.
    WaitUntil(u64),
}

/// The state of the orders for one host.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Schedule {
    /// The number of orders since the last successful one.
    attempts: u32,
    /// No order may start before this time.
    pub(crate) next_order_at: u64,
    /// The renewal time that the authority suggested.
    suggested_renewal_at: Option<u64>,
    next_check_at: u64,
    /// The reason why the latest attempt failed.
    pub(crate) failure: Option<Failure>,
}

impl Schedule {
    /// Returns what to do now, given the current certificate.
    pub fn next_step(&self, certificate: Option<&Fields>, now: u64) -> Step {
        let plausible = |time: u64| if time > now + PAUSE_MAX { now } else { time };
        let order_at =
            certificate.map_or(0, |fields| self.renewal_at(fields)).max(plausible(self.next_order_at));
        let check_at = certificate.map_or(u64::MAX, |_| plausible(self.next_check_at));
        if order_at <= now {
            Step::Order
        } else if check_at <= now {
            Step::CheckRenewalInfo
        } else {
            Step::WaitUntil(order_at.min(check_at))
        }
    }

    /// Returns the suggested renewal time, or else the middle of the certificate's lifetime. A
    /// tenth of the lifetime is always left for retries.
    pub fn renewal_at(&self, certificate: &Fields) -> u64 {
        let latest = certificate.not_after - certificate.lifetime() / 10;
        self.suggested_renewal_at.unwrap_or(certificate.not_after - certificate.lifetime() / 2).min(latest)
    }

    /// Counts an order as failed before it starts, so that a crash cannot repeat it at once.
    pub fn on_order_started(&mut self, now: u64) {
        self.next_order_at = now + (BACKOFF_MIN << self.attempts.min(16)).min(BACKOFF_MAX);
        self.attempts = self.attempts.saturating_add(1);
    }

    /// Records a failure, and postpones the next order by at least `pause` seconds.
    pub fn on_failure(&mut self, failure: Failure, pause: u64, now: u64) {
        let planned = Some(self.next_order_at).filter(|time| *time <= now + PAUSE_MAX).unwrap_or(0);
        self.next_order_at = planned.max(now + pause.min(PAUSE_MAX));
        self.failure = Some(failure);
    }

    /// Starts the schedule of a new certificate. The pause prevents a loop of orders if the new
    /// certificate is due at once.
    pub fn on_issued(&mut self, certificate: &Fields, now: u64) {
        let pause = (certificate.lifetime() / 4).clamp(1, BACKOFF_MAX);
        *self = Self { next_order_at: now + pause, ..Self::default() };
    }

    /// Picks a time in the authority's renewal window. The random serial number spreads the
    /// renewals of different replicas, and gives the same time at every check.
    pub fn on_renewal_window(&mut self, certificate: &Fields, (start, end): (u64, u64)) {
        let fraction = u64::from(certificate.serial.last().copied().unwrap_or(0));
        self.suggested_renewal_at = Some(start + end.saturating_sub(start) * fraction / 256);
    }

    /// Plans the next request for renewal information.
    pub fn on_checked(&mut self, interval: Option<u64>, now: u64) {
        self.next_check_at = now + interval.unwrap_or(CHECK_INTERVAL).clamp(MINUTE, DAY);
    }
}
