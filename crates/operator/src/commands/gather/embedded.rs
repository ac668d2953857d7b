//! Grows or restores the directory of an embedded replica. That replica picks free local ports at
//! each start, so its settings have port 0, and its committee file has the ports of its last run.

use super::replica_dir::ReplicaDir;
use super::successor::commit_first_block;
use crate::common::connection::multi_thread_runtime;
use crate::common::failure::Failure;
use crate::common::files;
use crate::common::output::note;
use crate::hooks::Hooks;
use outvote::membership::Learner;
use outvote::replica::start_single_with;
use outvote::{Node, NodeError};
use outvote_node::{DataLock, Settings, succession};
use outvote_session::handovers::with_handovers;

/// Records the replica's permanent addresses and name, and writes them into its committee file.
pub(super) fn set_addresses(dir: &ReplicaDir, address: &str, http: &str, name: &str) -> Result<(), Failure> {
    let _lock = DataLock::open(dir.home.root()).map_err(NodeError::from)?;
    dir.home.note_address(address, http, name)?;
    let Learner { address, http, name, .. } = dir.identity()?;
    let mut file = dir.home.load_committee()?;
    file.addresses = vec![address];
    let text = with_handovers(&file.with_http([http]).to_toml_with_names(&[name]), &dir.home.handovers()?);
    files::replace_public(&dir.home.committee(), text.as_bytes())
}

/// Completes a restore, after which the replica stays embedded. Anything else needs an address.
pub(super) fn run_without_address(dir: &ReplicaDir, hooks: &dyn Hooks) -> Result<(), Failure> {
    let root = dir.home.root();
    if succession::awaited_machines(&dir.home) != Some(0) {
        return Err(Failure::usage(format!(
            "the replica in {} is embedded, so other machines cannot reach it. Stop the program that runs \
             it, and run this command again with --address HOST:PORT",
            root.display()
        )));
    }
    let application = hooks.application(&dir.home, None)?;
    let node = Node::with_settings(dir.home.clone(), Settings::load(&dir.home.config())?, application);
    multi_thread_runtime()?.block_on(async {
        let replica = start_single_with(root, |_| Ok(node)).await.map_err(Failure::failed)?;
        let result = commit_first_block(dir, replica.handle()).await;
        replica.stop().await;
        result
    })?;
    succession::clean_up(&dir.home);
    note(&format!(
        "Restored the embedded replica in {}. Start the program that runs it. The cluster has a new ID, so \
         its clients need the new config/committee.toml.",
        root.display()
    ));
    Ok(())
}
