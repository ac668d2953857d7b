//! Follows the manual's recipe for a machine without a domain. A TCP proxy stands in for the
//! tunnel, and the test's authority for `tailscale cert`.

use super::client::{Authority, connect, get, presented};
use super::site::{Site, assert_mentions};
use outvote_testkit::proxy::{Link, Proxy};
use outvote_testkit::until_is;
use std::net::{Ipv4Addr, SocketAddr};

const MANUAL: &str = include_str!("../../../../../docs/networks.md");
const HOST: &str = "ada.tail1234.ts.net";
const LISTEN: &str = "127.0.0.1:8443";

/// Returns the arguments of the recipe's command that starts with these words.
fn recipe(command: &str) -> &'static str {
    let section = MANUAL.split_once("### Serve through a tunnel").unwrap().1;
    section.lines().find_map(|line| line.strip_prefix(command)).unwrap()
}

#[test]
#[ignore = "slow"]
fn the_recipe_for_a_tunnel_serves_the_web_app_and_doctor_checks_the_whole_path() {
    let site = Site::new(1);
    let authority = Authority::new();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let listen = SocketAddr::from((Ipv4Addr::LOCALHOST, site.https));
    let tunnel =
        runtime.block_on(Proxy::start((Ipv4Addr::LOCALHOST, 0).into(), Link::to(listen), 1)).unwrap();
    let public = tunnel.address();
    let root = authority.root();
    assert_mentions(&recipe("tailscale funnel "), &["--tcp 443", LISTEN]);
    assert_mentions(&recipe("tailscale cert "), &["--cert-file chat.crt --key-file chat.key", HOST]);
    authority.issue(&site.stage.path("chat"), "127.0.0.1", 2999);
    let options = recipe("outvote start ").replace(LISTEN, &listen.to_string());
    let replica = site.start(&options.replace(HOST, &public.to_string()));

    replica.says(&["serves"]);
    assert_mentions(
        &crate::door::owner_link(&site.stage, "net/replica-0"),
        &[&format!("https://{public}/#")],
    );
    site.connect("127.0.0.1", &root);
    let phone = || connect(public.port(), "127.0.0.1", &root).unwrap();
    assert_eq!(get(&mut phone(), "/", &format!("Host: {public}")).0, 200);
    let (_, metrics) = get(&mut phone(), "/metrics", "Host: localhost");
    assert!(!metrics.contains("# TYPE"), "a visitor is not local, although the tunnel is");
    assert_mentions(&site.finding("HTTPS address"), &["\"ok\":true", "leads to this replica"]);

    let renewed = authority.issue(&site.stage.path("chat"), "127.0.0.1", 2998);
    until_is(&renewed, || presented(&phone()));

    tunnel.control().retarget((Ipv4Addr::LOCALHOST, site.http).into());
    assert_mentions(&site.finding("HTTPS address"), &["\"ok\":false", "tunnel"]);
}
