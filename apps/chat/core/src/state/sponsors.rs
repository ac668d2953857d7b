//! The record of who invited a user, which decides whose quotas that user's activity counts
//! towards.

use super::Records;
use crate::formats::Refusal;
use crate::keys;
use borsh::{BorshDeserialize, BorshSerialize};
use outvote_sdk::PublicKey;

/// The origin of a name that was registered through an invitation link. A *host* is a replica's
/// owner, or an owner or moderator of the lobby.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Sponsors {
    /// The user to whom this name is charged. A name that a host invited is its own account.
    pub(crate) account: PublicKey,
    /// The link through which the account joined. It is `None` if that is not recorded.
    pub(crate) link: Option<PublicKey>,
    /// The user at the top of the chain of invitations.
    pub(crate) root: PublicKey,
}

/// Returns the name of the quotas that all users of an account share, except for the first.
fn guests_of(account: &PublicKey) -> Vec<u8> {
    [&account.0[..], b"guests"].concat()
}

impl Records<'_> {
    /// Returns a user's sponsors. Replicas' owners and users who needed no link have none.
    pub(crate) fn sponsors(&self, person: &PublicKey) -> Result<Option<Sponsors>, Refusal> {
        if self.rules()?.charges_inviters() { self.load(&keys::sponsors(person)) } else { Ok(None) }
    }

    /// G73: returns the link whose allowance this user shares, if there is one.
    pub(crate) fn link_of(&self, person: &PublicKey) -> Result<Option<PublicKey>, Refusal> {
        if !self.rules()?.has_link_allowances() {
            return Ok(None);
        }
        Ok(self.sponsors(person)?.and_then(|sponsors| sponsors.link))
    }

    /// G65: returns the name of the daily quotas that this user draws on.
    pub(crate) fn quota_owner(&self, person: &PublicKey) -> Result<Vec<u8>, Refusal> {
        Ok(self.charged_to(person)?.map_or_else(|| person.0.to_vec(), |account| guests_of(&account)))
    }

    /// G64: returns the other user to whom this user is charged, if there is one.
    pub(crate) fn charged_to(&self, person: &PublicKey) -> Result<Option<PublicKey>, Refusal> {
        Ok(self.sponsors(person)?.map(|sponsors| sponsors.account).filter(|account| account != person))
    }
}
