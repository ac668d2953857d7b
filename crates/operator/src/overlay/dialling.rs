//! Sets up the endpoint through which this process's clients dial key addresses.

use super::{
    client_listen, files_in, forwarding_file, is_of_guest, link_keys, member_relays, records_file, settings,
};
use crate::common::failure::Failure;
use outvote::CommitteeFile;
use outvote_client_dir::ClientDir;
use outvote_node::{OverlayConfig, Settings as NodeSettings};
use outvote_overlay::{AddressRecords, ForwardedClient, Peers};
use outvote_transport::overlay::{Overlay, install_for_clients};
use outvote_types::{Digest, PublicKey};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

/// Lets this process's clients reach the replica with the link key `key` without a directory.
pub fn dial_with(
    config: &OverlayConfig,
    cluster: Digest,
    key: PublicKey,
    addresses: &[SocketAddr],
) -> Result<(), Failure> {
    dial_with_records(config, cluster, (key, addresses), "")
}

/// Like [`dial_with`], with the address records in `lines`. The members are not known yet, so the
/// relays in records are not used.
pub(crate) fn dial_with_records(
    config: &OverlayConfig,
    cluster: Digest,
    (key, addresses): (PublicKey, &[SocketAddr]),
    lines: &str,
) -> Result<(), Failure> {
    let (listen, mut records) = (client_listen(addresses.iter().copied()), AddressRecords::default());
    records.add(lines);
    let endpoint = outvote_overlay::Endpoint::for_client(settings(config, listen, cluster)?);
    endpoint.set_addresses(key, addresses);
    endpoint.set_records(records, &[]);
    install_for_clients(Arc::new(endpoint));
    Ok(())
}

/// Lets this process's clients dial through the endpoint that [`client_overlay`] creates.
pub(crate) fn dial_committee(file: &CommitteeFile, relays: &[String]) -> Result<(), Failure> {
    client_overlay(file, relays).map(install_for_clients)
}

/// Creates an endpoint that dials key addresses through `relays` and the members' relays, or on the
/// local network if there are none.
pub(crate) fn client_overlay(file: &CommitteeFile, relays: &[String]) -> Result<Arc<dyn Overlay>, Failure> {
    let mut config = OverlayConfig::default();
    let of_members = member_relays(&config, file);
    (config.relays, config.mdns) = (relays.into(), relays.is_empty() && of_members.is_empty());
    // A cluster whose relays are all on loopback runs on this machine.
    let address_of = |relay: &String| relay.split_once("://")?.1.parse().ok();
    let addresses: Option<Vec<_>> = relays.iter().chain(&of_members).map(address_of).collect();
    let listen = client_listen(addresses.unwrap_or_default());
    let endpoint = outvote_overlay::Endpoint::for_client(
        settings(&config, listen, file.committee.cluster_id())?.offered_relays(true),
    );
    endpoint.set_records(AddressRecords::default(), &link_keys(file));
    endpoint.set_member_relays(&of_members);
    Ok(Arc::new(endpoint))
}

/// Lets this process's clients dial key addresses with the relays and addresses that `directory`
/// knows, or through its running replica. Nothing is read or opened until a client dials one.
pub fn dial_from(directory: PathBuf) {
    outvote_transport::overlay::install_for_clients_on_demand(move || {
        let endpoint = client_endpoint(&ClientDir::new(&directory)).map_err(|failure| failure.to_string())?;
        Ok(Arc::new(endpoint))
    });
}

pub(super) fn client_endpoint(dir: &ClientDir) -> Result<ForwardedClient, Failure> {
    let (file, (files, config)) = (dir.committee()?, files_in(dir)?);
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
