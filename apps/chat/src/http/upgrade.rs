//! Upgrades the chat to the newest rules version automatically.

use outvote::NodeHandle;
use outvote::unstable::upgrades::approve_rules;
use outvote_chat_core::ChatSwitch;

/// Starts a task that collects approvals for the newest rules version, and then registers this
/// replica's owner link. It ends at the latest when the node stops.
pub(crate) fn start(handle: &NodeHandle) {
    let handle = handle.clone();
    tokio::spawn(async move {
        approve_rules(&handle, &ChatSwitch, || super::owner::register_owner_link(&handle)).await;
    });
}
