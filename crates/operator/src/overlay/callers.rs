//! Finds running replicas whose keys a directory does not know.
//!
//! A key address cannot be dialled without its key. But the other members keep dialling a lost
//! replica, and log in at its relay, and both reveal their current keys.

use super::dialling::client_endpoint;
use super::{Endpoint, files_in, member_relays, offered_relays, settings};
use crate::common::failure::Failure;
use outvote::NodeDir;
use outvote_client_dir::ClientDir;
use outvote_node::Settings;
use outvote_overlay::{ForwardedClient, Relay};
use outvote_transport::Connector;
use outvote_transport::overlay::{Overlay as _, key_address};
use std::sync::Arc;
use tokio::task::JoinHandle;

/// Notices the machines that try to reach a stopped replica, until it is dropped.
pub(crate) struct Callers {
    client: Arc<ForwardedClient>,
    listener: Option<(Arc<outvote_overlay::Endpoint>, JoinHandle<()>)>,
}

impl Callers {
    /// Uses the settings in `home`, which may be the working copy of a backup.
    pub(crate) fn new(home: &NodeDir) -> Result<Self, Failure> {
        let client = Arc::new(client_endpoint(&ClientDir::of_replica(home.root()))?);
        Ok(Self { client, listener: None })
    }

    /// Returns a connector that also reaches the callers at their [addresses](Self::addresses).
    pub(crate) fn connector(&self) -> Connector {
        Connector::with_overlay(self.client.clone())
    }

    /// Accepts connections with the replica's link key, but serves nothing. Relays then send that
    /// key's packets here, so call this only if the replica does not respond through them.
    pub(crate) async fn listen(&mut self, home: &NodeDir) -> Result<(), Failure> {
        let dir = ClientDir::of_replica(home.root());
        let file = dir.committee()?;
        let (files, config) = files_in(&dir)?;
        let listen = Settings::load(&home.config())?.network.listen;
        let settings = settings(&config, listen, file.committee.cluster_id())?;
        let endpoint = Arc::new(outvote_overlay::Endpoint::for_replica(&home.keys()?.link, settings));
        let offered = offered_relays(&config, &file, &files);
        endpoint.set_member_relays(&[member_relays(&config, &file), offered].concat());
        endpoint.bind().await.map_err(Failure::failed)?;
        let refusing = Arc::clone(&endpoint);
        let task = tokio::spawn(async move {
            loop {
                drop(refusing.accept().await);
            }
        });
        self.listener = Some((endpoint, task));
        Ok(())
    }

    /// Returns the key addresses of the callers, and of the users of the relay that `serving`
    /// runs. Anybody can be among them.
    pub(crate) fn addresses(&self, serving: &Endpoint) -> Vec<String> {
        let client = self.client.endpoint();
        let mut keys = serving.relay.as_ref().map(Relay::users).unwrap_or_default();
        for (key, address) in self.listener.iter().flat_map(|(endpoint, _)| endpoint.connected()) {
            client.set_addresses(key, address.as_slice());
            keys.push(key);
        }
        keys.iter().filter(|key| **key != client.key()).map(key_address).collect()
    }
}

impl Drop for Callers {
    fn drop(&mut self) {
        if let Some((endpoint, task)) = &self.listener {
            task.abort();
            endpoint.close();
        }
    }
}
