//! Creates the endpoints through which clients dial key addresses.

use super::{
    client_listen, files_in, forwarding_file, is_of_guest, link_keys, member_relays, records_file, settings,
};
use crate::common::failure::Failure;
use outvote::CommitteeFile;
use outvote_client_dir::ClientDir;
use outvote_node::{OverlayConfig, Settings as NodeSettings};
use outvote_overlay::{AddressRecords, ForwardedClient, Peers};
use outvote_transport::Connector;
use outvote_transport::overlay::{IncomingStream, Overlay, OverlayFuture, OverlayStream, Path, RelayState};
use outvote_types::{Digest, PublicKey};
use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

/// Returns a connector that reaches the replica with the link key `key` without a directory.
/// `lines` are address records. The members are not known yet, so the relays in those are not used.
pub(crate) fn connector_to(
    config: &OverlayConfig,
    cluster: Digest,
    key: PublicKey,
    addresses: &[SocketAddr],
    lines: &str,
) -> Result<Connector, Failure> {
    let listen = client_listen(addresses.iter().copied());
    let mut records = AddressRecords::default();
    records.add(lines);
    let endpoint = outvote_overlay::Endpoint::for_client(settings(config, listen, cluster)?);
    endpoint.set_addresses(key, addresses);
    endpoint.set_records(records, &[]);
    Ok(Connector::with_overlay(Arc::new(endpoint)))
}

/// Creates an endpoint that dials key addresses through `relays` and the members' relays, or on the
/// local network if there are none.
pub(crate) fn client_overlay(file: &CommitteeFile, relays: &[String]) -> Result<Arc<dyn Overlay>, Failure> {
    let mut config = OverlayConfig::default();
    let of_members = member_relays(&config, file);
    config.relays = relays.into();
    config.mdns = relays.is_empty() && of_members.is_empty();
    // A cluster whose relays are all on loopback runs on this machine.
    let address_of = |relay: &String| {
        let url = url::Url::parse(relay).ok()?;
        format!("{}:{}", url.host_str()?, url.port()?).parse().ok()
    };
    let addresses: Option<Vec<_>> = relays.iter().chain(&of_members).map(address_of).collect();
    let listen = client_listen(addresses.unwrap_or_default());
    let endpoint = outvote_overlay::Endpoint::for_client(
        settings(&config, listen, file.committee.cluster_id())?.offered_relays(true),
    );
    endpoint.set_records(AddressRecords::default(), &link_keys(file));
    endpoint.set_member_relays(&of_members);
    Ok(Arc::new(endpoint))
}

/// Returns a connector that dials key addresses with the relays and addresses that `directory`
/// knows, or through its running replica. Nothing is read or opened until a client dials one.
pub fn connector_of(directory: PathBuf) -> Connector {
    Connector::with_overlay(Arc::new(OnDemand { dir: ClientDir::new(directory), endpoint: Mutex::new(None) }))
}

/// A directory's client endpoint, which is created at the first dial. Most clusters never need one,
/// and a command may still have to write the files that it is made from.
struct OnDemand {
    dir: ClientDir,
    endpoint: Mutex<Option<Arc<ForwardedClient>>>,
}

impl OnDemand {
    fn endpoint(&self) -> io::Result<Arc<ForwardedClient>> {
        // Ignoring poisoning is safe, because no panic can leave the entry half updated.
        let mut endpoint = self.endpoint.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(existing) = &*endpoint {
            return Ok(Arc::clone(existing));
        }
        let created = client_endpoint(&self.dir).map_err(|failure| io::Error::other(failure.to_string()))?;
        Ok(Arc::clone(endpoint.insert(Arc::new(created))))
    }
}

/// Only `open` matters, because a client accepts no streams and reports no paths.
impl Overlay for OnDemand {
    fn open<'a>(
        &'a self,
        remote: PublicKey,
        hints: &'a [SocketAddr],
    ) -> OverlayFuture<'a, io::Result<Box<dyn OverlayStream>>> {
        Box::pin(async move { self.endpoint()?.open(remote, hints).await })
    }

    fn accept(&self) -> OverlayFuture<'_, IncomingStream> {
        Box::pin(std::future::pending())
    }

    fn set_members(&self, _: &[PublicKey]) {}

    fn path(&self, _: &PublicKey) -> Option<Path> {
        None
    }

    fn relays(&self) -> Vec<RelayState> {
        Vec::new()
    }
}

pub(super) fn client_endpoint(dir: &ClientDir) -> Result<ForwardedClient, Failure> {
    let file = dir.committee()?;
    let (files, config) = files_in(dir)?;
    let mut known: Vec<_> = Peers::load(&files.peers).best_addresses().collect();
    if known.is_empty() && !is_of_guest(&files, dir.path()) {
        known.push(NodeSettings::load(&files.config)?.network.listen);
    }
    let listen = client_listen(known);
    let settings = settings(&config, listen, file.committee.cluster_id())?;
    let mut settings = settings.offered_relays(!config.ignore_member_relays);
    // In a replica directory, only the replica writes the file.
    if is_of_guest(&files, dir.path()) {
        settings = settings.records_file(records_file(&files));
    }
    let endpoint = outvote_overlay::Endpoint::for_client(settings.peers_file(files.peers.clone()));
    endpoint.set_member_relays(&member_relays(&config, &file));
    endpoint.set_records(AddressRecords::load(&records_file(&files)), &link_keys(&file));
    Ok(ForwardedClient::new(endpoint, forwarding_file(&files)))
}
