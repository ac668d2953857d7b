//! The reasons why a push fails, and each device's last failure.

use super::schedule::Outcome;
use super::status::{PushFailure, PushStatus};
use outvote_sdk::{Digest, PublicKey};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// B1: the number of devices whose last failure is remembered.
const DEVICES_MAX: usize = 65_536;
/// B1: the number of different failures in the status report.
const REPORTED_MAX: usize = 32;
/// How long the status report shows a failure. The device may have unsubscribed since.
const REPORTED_FOR: Duration = Duration::from_secs(24 * 3600);

/// The reason why a push failed. The messages are public, so they never contain an endpoint.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The push service answered 404 or 410.
    #[error("The push service no longer knows this subscription. Turn notifications off and on again.")]
    Gone,
    /// The endpoint's scheme, port or host is not allowed.
    #[error(
        "The subscription's push service is not allowed on this replica. It must use HTTPS on port 443, and \
         the operator must add its host to push.hosts."
    )]
    EndpointNotAllowed,
    /// The host has no globally routable address.
    #[error(
        "The push service's name resolves only to addresses that are not public. The operator should check \
         whether the replica's DNS server blocks it."
    )]
    AddressNotAllowed,
    /// The VAPID key is not a P-256 key pair.
    #[error("The subscription has an invalid key. Turn notifications off and on again.")]
    BadKey,
    /// The push service answered 413.
    #[error("The push service rejected the notification as too large. Use another browser or push service.")]
    TooLarge,
    /// The push service answered with a redirect or another permanent error.
    #[error(
        "The push service rejected the notification with HTTP status {0}. The operator should check \
         push.contact and the replica's clock. If both are right, turn notifications off and on again."
    )]
    Rejected(u16),
    /// The push service answered 406, 429 or 5xx, timed out or could not be reached.
    #[error(
        "The push service is unavailable ({reason}). If this lasts, the operator should check that the replica \
         can connect to it on port 443."
    )]
    Unavailable {
        /// The status or the connection error.
        reason: String,
        /// The value of `Retry-After`, or zero.
        retry_after: Duration,
    },
}

impl Failure {
    pub(super) fn unavailable(reason: impl ToString) -> Self {
        Self::Unavailable { reason: reason.to_string(), retry_after: Duration::ZERO }
    }

    /// Returns the machine-readable error code.
    #[must_use]
    pub const fn code(&self) -> &'static str {
        match self {
            Self::Gone => "gone",
            Self::EndpointNotAllowed => "endpoint-not-allowed",
            Self::AddressNotAllowed => "address-not-allowed",
            Self::BadKey => "bad-key",
            Self::TooLarge => "too-large",
            Self::Rejected(_) => "rejected",
            Self::Unavailable { .. } => "unavailable",
        }
    }

    /// Returns whether and when the push should be sent again.
    #[must_use]
    pub const fn outcome(&self) -> Outcome {
        match self {
            Self::Unavailable { retry_after, .. } => Outcome::Retry(*retry_after),
            _ => Outcome::Dropped,
        }
    }
}

#[derive(Debug)]
struct LastFailure {
    subscription: Digest,
    /// The push service's host, or an empty string if it is not allowed.
    host: String,
    failure: Failure,
    time: Instant,
}

/// The devices whose last push from this replica failed, and the totals for the status report.
#[derive(Debug, Default)]
pub struct Failures {
    devices: BTreeMap<PublicKey, LastFailure>,
    sent: u64,
    acknowledgements: u64,
}

impl Failures {
    /// Counts an accepted push, and forgets the device's failure.
    pub fn on_success(&mut self, device: &PublicKey) {
        self.devices.remove(device);
        self.sent += 1;
    }

    /// Counts an acknowledgement that applies to a subscribed device.
    pub fn on_seen(&mut self) {
        self.acknowledgements += 1;
    }

    /// Records a failure of the subscription with this digest.
    pub fn on_failure(
        &mut self,
        time: Instant,
        device: PublicKey,
        subscription: Digest,
        host: String,
        failure: Failure,
    ) {
        self.devices.insert(device, LastFailure { subscription, host, failure, time });
        if self.devices.len() > DEVICES_MAX {
            self.devices.pop_first();
        }
    }

    /// Returns the device's last failure, unless the device has replaced that subscription.
    #[must_use]
    pub fn of(&self, device: &PublicKey, subscription: Digest) -> Option<&Failure> {
        self.devices.get(device).filter(|last| last.subscription == subscription).map(|last| &last.failure)
    }

    /// Returns the field `push` of the status report. Expired subscriptions are normal, so it omits
    /// them.
    #[must_use]
    pub fn report(&self, now: Instant) -> PushStatus {
        let mut groups = BTreeMap::<(&str, &str), (&Failure, u32)>::new();
        for last in self.devices.values() {
            if last.failure != Failure::Gone && now < last.time + REPORTED_FOR {
                groups.entry((&last.host, last.failure.code())).or_insert((&last.failure, 0)).1 += 1;
            }
        }
        let mut groups = Vec::from_iter(groups);
        groups.sort_by_key(|(_, (_, devices))| std::cmp::Reverse(*devices));
        let failures = groups.into_iter().take(REPORTED_MAX).map(|((host, code), (failure, devices))| {
            PushFailure { code: code.into(), devices, host: host.into(), message: failure.to_string() }
        });
        PushStatus { acknowledgements: self.acknowledgements, failures: failures.collect(), sent: self.sent }
    }
}
