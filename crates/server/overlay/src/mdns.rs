//! Finds replicas on the local network with multicast DNS.
//!
//! A relay that an announcement names is ignored.

use crate::error::with_causes;
use futures_util::stream::{BoxStream, StreamExt as _};
use iroh::EndpointId;
use iroh::address_lookup::{AddrFilter, AddressLookup, EndpointData, EndpointInfo, Error, Item};
use iroh_mdns_address_lookup::MdnsAddressLookup;

const SERVICE: &str = "outvote";

/// Takes only IP addresses from an announcement. Anybody on the network can send one, and a relay
/// in it would be contacted without the owner's consent.
#[derive(Debug)]
struct DirectOnly(MdnsAddressLookup);

impl AddressLookup for DirectOnly {
    fn publish(&self, data: &EndpointData) {
        self.0.publish(data);
    }

    fn resolve(&self, id: EndpointId) -> Option<BoxStream<'static, Result<Item, Error>>> {
        let direct = move |item: Item| {
            let addresses = item.endpoint_info().ip_addrs().copied().collect();
            Item::new(EndpointInfo::new(id).with_ip_addrs(addresses), item.provenance(), None)
        };
        Some(self.0.resolve(id)?.map(move |item| item.map(direct)).boxed())
    }
}

/// Starts listening for announcements, and announcing `endpoint` if `announces` is set.
pub(crate) fn start(endpoint: &iroh::Endpoint, announces: bool) -> Result<(), String> {
    let builder = MdnsAddressLookup::builder().service_name(SERVICE).addr_filter(AddrFilter::ip_only());
    let lookup = builder.advertise(announces).build(endpoint.id()).map_err(|error| with_causes(&error))?;
    endpoint.address_lookup().map_err(|error| with_causes(&error))?.add(DirectOnly(lookup));
    Ok(())
}
