//! Loads a node's keys, and checks them against its committee.

use super::home::{NodeDir, NodeKeys};
use super::membership_files::LoadedMembership;
use crate::process::{Identity, NOT_A_MEMBER, NodeError};
use outvote_crypto::{KeyFile, KeyRole};
use std::sync::Arc;

/// Reads the committee and the keys, and finds this node's place in the committee.
pub(crate) fn load_identity(
    home: &NodeDir,
) -> Result<(LoadedMembership, NodeKeys, Arc<Identity>), NodeError> {
    let roster = LoadedMembership::load(home)?;
    let keys = keys_of(home, &roster)?;
    let identity = Arc::new(roster.identity(home, &keys.consensus.public_key()));
    check_link_key(home, &identity, &keys)?;
    Ok((roster, keys, identity))
}

/// Loads the node's keys. Returns `NodeError::Left` if the consensus key was deleted because the
/// node left the committee (H21).
fn keys_of(home: &NodeDir, roster: &LoadedMembership) -> Result<NodeKeys, NodeError> {
    home.keys().map_err(|error| {
        let lineage = Arc::clone(&roster.membership.known().lineage);
        let link = KeyFile::load(&home.link_key(), KeyRole::Link).ok().map(|key| key.public_key());
        let has_left = |key| lineage.base().former_keys.contains(&key) && !lineage.present().has_key(&key);
        if link.is_some_and(has_left) { NodeError::Left { home: home.root().into() } } else { error }
    })
}

/// Checks that the node's consensus key and link key belong to the same member, or both to no
/// member.
pub(crate) fn check_link_key(home: &NodeDir, identity: &Identity, keys: &NodeKeys) -> Result<(), NodeError> {
    let link = keys.link.public_key();
    let committee = &identity.committee.committee;
    match committee.member(identity.me) {
        Some(member) if member.link_key != link => {
            let expected = member.link_key.to_hex();
            let found = link.to_hex();
            Err(NodeError::WrongLinkKey {
                member: identity.me,
                expected,
                found,
                committee: home.present_committee(),
            })
        }
        // A node that has only a member's link key must not start as a new machine.
        None if committee.has_key(&link) => check_member(home, identity, keys),
        _ => Ok(()),
    }
}

/// Fails unless the node is a member of the committee.
pub(crate) fn check_member(home: &NodeDir, identity: &Identity, keys: &NodeKeys) -> Result<(), NodeError> {
    if identity.me == NOT_A_MEMBER {
        let key = keys.consensus.public_key().to_hex();
        return Err(NodeError::NotAMember { key, committee: home.present_committee() });
    }
    Ok(())
}
