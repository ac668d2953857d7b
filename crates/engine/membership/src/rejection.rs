//! The reasons for which a node refuses its operator's membership commands.

use outvote_types::news::MAX_CHANGES_PER_MEMBER;
use outvote_types::{ChangeError, Digest};

/// An error in proposing, approving or withdrawing a membership change, or in announcing an
/// address.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ChangeRejection {
    /// The membership rules do not allow the change.
    #[error(transparent)]
    Forbidden(#[from] ChangeError),
    /// This replica is not a member of the current committee.
    #[error("this replica is not a member of the current committee: do this on a member's machine")]
    NoMember,
    /// An address or name is not valid in a committee file.
    #[error(
        "`{0}` is invalid: an address must be host:port, such as dee.example.org:4100, and a name must \
         be one line of at most 64 bytes"
    )]
    BadAddress(String),
    /// Another machine of the cluster has this address.
    #[error(
        "{address} is the address of {owner}, so nothing was announced: check the host and the port. If this replica really took \
         over that address, start it there and announce the address again"
    )]
    AddressTaken {
        /// The address that was refused.
        address: String,
        /// The machine that has it, such as `replica 1`.
        owner: String,
    },
    /// No open change has this ID.
    #[error(
        "change {0} is not open: it has expired or taken effect, or another change took effect first and cancelled it. Propose it again if it is still needed"
    )]
    Unknown(Digest),
    /// The committee has changed since the proposal was drafted.
    #[error(
        "the members have changed in the meantime: check the current committee and propose the change again"
    )]
    Outdated,
    /// This member has withdrawn its approval and cannot approve the same change again.
    #[error(
        "this member has withdrawn its approval, which cannot be undone: propose the change again if it \
         is still needed"
    )]
    Withdrawn,
    /// The change is in version 1, which certifies no state (H42).
    #[error(
        "this change was proposed in the format of an older release, in which a lying replica could stop \
         the cluster for good. Have it withdrawn, and propose it again"
    )]
    OlderFormat,
    /// This member has no approval to withdraw.
    #[error("this member has not approved the change")]
    NotApproved,
    /// This member has reached its limit of open changes.
    #[error("this member already has {MAX_CHANGES_PER_MEMBER} open proposals: withdraw one first")]
    TooMany,
    /// This member announced another address too recently.
    #[error("this member announced an address a moment ago: try again in a few seconds")]
    TooSoon,
    /// No member responded or accepted the message.
    #[error(
        "no member responded or accepted the message ({0}): check that they run a version that \
        supports membership changes"
    )]
    Unheard(String),
}
