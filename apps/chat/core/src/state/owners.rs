//! Reads the replicas' owner links, and the users who have redeemed them.

use super::{OwnerInvitation, Records};
use crate::formats::{InvitationState, Refusal};
use crate::keys;
use outvote_sdk::PublicKey;

type Outcome<T> = Result<T, Refusal>;

impl Records<'_> {
    /// Returns the consensus keys of the current committee.
    pub(crate) fn replica_keys(&self) -> Vec<PublicKey> {
        let replicas = self.0.members().into_iter().flat_map(|members| &members.committee.members);
        replicas.map(|replica| replica.consensus_key).collect()
    }

    /// Returns the record of the owner link with this key.
    pub(crate) fn owner_invitation(&self, key: &PublicKey) -> Outcome<Option<OwnerInvitation>> {
        if self.rules()?.has_access_control() { self.load(&keys::owner_invitation(key)) } else { Ok(None) }
    }

    /// G32: returns the state of an owner link. It is valid only while it is the newest link of one
    /// of the current replicas.
    pub(crate) fn owner_link_state(
        &self,
        key: &PublicKey,
        link: OwnerInvitation,
    ) -> Outcome<InvitationState> {
        if link.owner.is_some() {
            return Ok(InvitationState::UsedUp);
        }
        if !self.rules()?.renews_owner_links() {
            return Ok(InvitationState::Open);
        }
        for member in self.replica_keys() {
            if self.load(&keys::owner_link_of(&member))? == Some(*key) {
                return Ok(InvitationState::Open);
            }
        }
        Ok(InvitationState::Withdrawn)
    }

    /// Returns the user who last redeemed an owner link of the replica with this consensus key.
    pub(crate) fn owner_of(&self, member: &PublicKey) -> Outcome<Option<PublicKey>> {
        let Some(key) = self.load(&keys::owner_link_of(member))? else { return Ok(None) };
        match self.owner_invitation(&key)?.and_then(|link| link.owner) {
            None if self.rules()?.renews_owner_links() => self.load(&keys::earlier_owner_of(member)),
            owner => Ok(owner),
        }
    }

    /// Returns true if the user owns a replica of the current committee.
    pub(crate) fn owns_replica(&self, person: &PublicKey) -> Outcome<bool> {
        for member in self.replica_keys() {
            if self.owner_of(&member)? == Some(*person) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
