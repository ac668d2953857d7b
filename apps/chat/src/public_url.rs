//! The URL at which other people open a running replica's web app.

pub use outvote_node::public_url;
use outvote_node::{Home, NodeConfig, NodeHandle};

/// [`public_url`] for a running replica, according to its configuration file.
pub(crate) fn of_running_replica(handle: &NodeHandle) -> Option<String> {
    let network = NodeConfig::load(&Home::new(handle.home()).config()).ok()?.network;
    public_url(&network, handle.committee().address(handle.me())?)
}
