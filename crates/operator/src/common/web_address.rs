//! Chooses the web address that a link made in this directory leads to.

use crate::common::address::is_loopback_address;
use crate::common::failure::Failure;
use crate::common::home_dir::HomeDir;
use outvote::{CommitteeFile, NodeDir};
use outvote_client_dir::connection;
use outvote_node::Settings;
use outvote_node::web_url;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use url::Url;

/// Where a replica serves the web app on its own machine by default.
pub const DEFAULT_URL: &str = "http://127.0.0.1:4000";

/// The URL of the web app that belongs to this directory. In order of preference, it is served by
/// the directory's own replica, by the machine that the user's link led to, or by any member.
/// Among several candidates, those that are known to be stopped come last. A member that serves
/// HTTPS is preferred to one that does not, and to an address that works only on this machine.
pub fn of_home(home_dir: &HomeDir) -> Result<Option<String>, Failure> {
    let file = home_dir.committee()?;
    let mut urls: Vec<String> =
        home_dir.homes().into_iter().filter_map(|home| of_replica(&NodeDir::new(home), &file)).collect();
    let members = file.http.iter().filter(|http| !http.is_empty()).map(|http| web_url(http));
    let (secure, plain): (Vec<String>, Vec<String>) = members.partition(|url| url.starts_with("https://"));
    let has_replica = !urls.is_empty();
    if !has_replica {
        urls.extend(home_dir.dir().web_address());
    }
    if urls.iter().all(|url| is_local(url)) {
        urls.splice(..0, secure);
    }
    if !has_replica {
        urls.extend(plain);
    }
    Ok(urls.iter().find(|url| !is_stopped(url)).or(urls.first()).cloned())
}

/// Returns `None` unless this is the readable directory of a current member.
fn of_replica(home: &NodeDir, file: &CommitteeFile) -> Option<String> {
    let key = home.keys().ok()?.consensus.public_key();
    let id = file.committee.members.iter().position(|member| member.consensus_key == key)?;
    let network = Settings::load(&home.config()).ok()?.network;
    let announced = file.http.get(id).filter(|http| !http.is_empty() && !is_loopback_address(http));
    let public = outvote_node::public_url(&network, file.addresses.get(id)?);
    public.or(announced.map(|http| web_url(http))).or_else(|| Some(local_url(network.http)))
}

/// The URL at which a browser on this machine reaches a web server that listens here.
pub fn local_url(mut listen: SocketAddr) -> String {
    match listen.ip() {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => listen.set_ip(Ipv4Addr::LOCALHOST.into()),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => listen.set_ip(Ipv6Addr::LOCALHOST.into()),
        _ => {}
    }
    format!("http://{listen}")
}

/// Returns true if the URL leads every machine to itself.
pub fn is_local(url: &str) -> bool {
    Url::parse(url).ok().as_ref().and_then(host_and_port).is_some_and(|address| is_loopback_address(&address))
}

/// Returns true if the URL leads to a plain HTTP server on this machine that is not running.
fn is_stopped(url: &str) -> bool {
    let url = Url::parse(url).ok().filter(|url| url.scheme() == "http");
    url.as_ref().and_then(host_and_port).is_some_and(|address| connection::is_stopped(&address))
}

fn host_and_port(url: &Url) -> Option<String> {
    Some(format!("{}:{}", url.host_str()?, url.port_or_known_default()?))
}
