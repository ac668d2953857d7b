//! Upgrades the chat to the newest rules version automatically.

use outvote::NodeHandle;
use outvote::unstable::upgrades::approve_rules_at_once;
use outvote_chat_core::ChatSwitch;

/// Starts a task that collects approvals for the newest rules version, and then registers this
/// replica's owner link. It ends at the latest when the node stops.
///
/// G2: clients write only under the newest rules, so the switch must not wait for the last replica.
pub(crate) fn start(handle: &NodeHandle) {
    let handle = handle.clone();
    tokio::spawn(async move {
        approve_rules_at_once(&handle, &ChatSwitch, || super::owner::register_owner_link(&handle)).await;
    });
}
