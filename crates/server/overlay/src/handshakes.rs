//! Bounds the QUIC handshakes that others can start, each of which costs a signature.

use iroh::RelayUrl;
use outvote_types::PublicKey;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

/// QUIC resends its first packet ever more rarely, so a new attempt finds a peer sooner.
pub(crate) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(4);
/// The handshakes per second from one source, and from all strangers together. With the timeout,
/// these also bound how many are under way.
const PER_SOURCE_MAX: u32 = 32;
const STRANGERS_MAX: u32 = 128;
/// Beyond this many, a sender must first prove its address, so that forged packets use up no more.
const UNVALIDATED_MAX: u32 = 16;

/// Where a handshake comes from. A relay can claim any sender, so each relay is counted separately.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sender {
    /// A host in this network, as [`outvote_transport::limits::network`] defines it.
    Network(IpAddr),
    /// The relay says that it comes from the member with this key.
    RelayedMember(RelayUrl, PublicKey),
    RelayedStranger(RelayUrl),
}

pub(crate) enum Verdict {
    Accept,
    /// Ask the sender to prove that it receives packets at its address.
    Validate,
    /// Drop the packet. The sender tries again later.
    Ignore,
}

/// The handshakes that began in the current second.
///
/// A flood can keep out a member's direct handshake, whose key is unknown until it ends. The link
/// still comes up, because this endpoint dials the member too.
#[derive(Debug, Default)]
pub(crate) struct Handshakes {
    of_members: BTreeMap<Sender, u32>,
    of_strangers: BTreeMap<Sender, u32>,
    unvalidated: u32,
}

impl Handshakes {
    /// Counts a handshake.
    pub(crate) fn admit(&mut self, sender: Sender, is_validated: bool) -> Verdict {
        if !is_validated && !count(&mut self.unvalidated, UNVALIDATED_MAX) {
            return Verdict::Validate;
        }
        let is_allowed = match sender {
            Sender::RelayedMember(..) => count(self.of_members.entry(sender).or_default(), PER_SOURCE_MAX),
            Sender::Network(_) | Sender::RelayedStranger(_) => {
                self.of_strangers.values().sum::<u32>() < STRANGERS_MAX
                    && count(self.of_strangers.entry(sender).or_default(), PER_SOURCE_MAX)
            }
        };
        if is_allowed { Verdict::Accept } else { Verdict::Ignore }
    }
}

/// Counts one more, unless `max` is reached.
fn count(counter: &mut u32, max: u32) -> bool {
    let has_room = *counter < max;
    *counter += u32::from(has_room);
    has_room
}
