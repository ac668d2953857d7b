//! Prepares a peer's replica directory for a start. These calls block on the disk.

use super::{Card, PeerError, card};
use crate::setup::NewReplica;
use outvote_crypto::{KeyFile, KeyPair, KeyRole};
use outvote_ledger::Application;
use outvote_node::{NodeDir, NodeError, renewal};

/// Creates the directory if necessary, and returns the card of its replica.
pub(super) fn prepare(
    dir: &NodeDir,
    key: &KeyPair,
    application: &dyn Application,
) -> Result<Card, PeerError> {
    let (address, http, name) = dir.saved_address().unwrap_or_default();
    if let Some((owner, _)) = card::parse(&address).filter(|(owner, _)| *owner != key.public_key()) {
        return Err(PeerError::OtherKey(owner));
    }
    if has_joined(dir) && !dir.consensus_key().exists() && !is_voter(dir)? {
        // H21: a former voter's key was deleted. With new keys, it is like any peer without a vote.
        renewal::renew_keys(dir, None, |_| Ok(()))?;
    }
    let identity = || NewReplica::new(dir.root()).open_or_create(application);
    let replica = identity()?.member();
    if !(has_joined(dir) && is_voter(dir)?) {
        dir.note_address(&card::address(key, &replica), &http, &name)?;
    }
    Ok(Card(identity()?))
}

/// Returns true if the directory belongs to a group.
pub(super) fn has_joined(dir: &NodeDir) -> bool {
    dir.committee().is_file()
}

fn is_voter(dir: &NodeDir) -> Result<bool, NodeError> {
    let link_key = KeyFile::load(&dir.link_key(), KeyRole::Link)?.public_key();
    Ok(dir.lineage()?.present().has_key(&link_key))
}

/// Runs work that blocks on the disk outside the runtime's own threads.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, PeerError> + Send + 'static,
) -> Result<T, PeerError> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result,
        Err(error) => std::panic::resume_unwind(error.try_into_panic().map_err(|_| PeerError::Stopped)?),
    }
}
