//! Runs Pebble, the test ACME server of Let's Encrypt, and its DNS server on loopback.

use super::client::{Authority, connect, get, plain};
use super::site::Site;
use outvote_testkit::{KillOnDrop, PATIENCE, free_ports, until};
use serde_json::{Map, Value, json};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The variable that names the directory with `pebble` and `pebble-challtestsrv`.
const PROGRAMS: &str = "OUTVOTE_PEBBLE";

fn start_server(name: &str, arguments: &[String], log: &Path) -> KillOnDrop {
    let directory = PathBuf::from(std::env::var_os(PROGRAMS).expect("run `cargo xtask acme`"));
    let log = File::create(log).unwrap();
    let mut command = Command::new(directory.join(name));
    // By default, Pebble delays validations and rejects some nonces at random.
    command.args(arguments).env("PEBBLE_VA_NOSLEEP", "1").env("PEBBLE_WFE_NONCEREJECT", "0");
    KillOnDrop(command.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap())
}

pub(super) struct Pebble {
    _servers: [KillOnDrop; 2],
    log: PathBuf,
    /// The root of the certificates that it issues, in PEM format.
    pub(super) root: String,
    /// The options of `start` that select this authority.
    pub(super) options: String,
}

impl Pebble {
    /// Starts an authority that validates hosts on the site's HTTPS port. Every name resolves to
    /// `address`, or to nothing if that is empty. `profiles` has lifetimes in seconds.
    pub(super) fn start(site: &Site, address: &str, profiles: &[(&str, u64)]) -> Self {
        let stage = &site.stage;
        let authority = Authority::new();
        let port = free_ports();
        let [acme, management, dns, dns_management] =
            [0, 1, 2, 3].map(|at| format!("127.0.0.1:{}", port + at));
        authority.issue(&stage.path("pebble"), "localhost", 2999);
        fs::write(stage.path("pebble-root.pem"), authority.root()).unwrap();
        let profile = |(name, seconds): &(&str, u64)| (name.to_string(), json!({"validityPeriod": seconds}));
        let profiles: Map<String, Value> = profiles.iter().map(profile).collect();
        let config = json!({"pebble": {
            "listenAddress": acme, "managementListenAddress": management,
            "certificate": stage.path("pebble.crt"), "privateKey": stage.path("pebble.key"),
            "tlsPort": site.https, "keyAlgorithm": "ecdsa", "profiles": profiles,
            "retryAfter": {"authz": 1, "order": 1},
        }});
        fs::write(stage.path("pebble.json"), config.to_string()).unwrap();

        let dns_flags = format!(
            "-http01= -https01= -doh= -tlsalpn01= -defaultIPv6= -defaultIPv4={address} -dnsserver={dns} \
             -management={dns_management}"
        );
        let dns_flags: Vec<String> = dns_flags.split(' ').map(String::from).collect();
        let flags = [format!("-config={}", stage.path("pebble.json").display()), format!("-dnsserver={dns}")];
        let log = stage.path("pebble.log");
        let servers = [
            start_server("pebble-challtestsrv", &dns_flags, &stage.path("dns.log")),
            start_server("pebble", &flags, &log),
        ];
        until("Pebble and its DNS server listen", PATIENCE, || plain(port).and(plain(port + 2)).ok());
        let mut stream =
            until("Pebble starts", PATIENCE, || connect(port + 1, "localhost", &authority.root()).ok());
        let root = get(&mut stream, "/roots/0", "Host: localhost").1;
        let options = format!(
            "--accept-acme-terms --acme-directory https://localhost:{port}/dir --acme-root pebble-root.pem"
        );
        Self { _servers: servers, log, root, options }
    }

    /// Returns how often Pebble's log contains a text.
    pub(super) fn count(&self, text: &str) -> usize {
        fs::read_to_string(&self.log).unwrap().matches(text).count()
    }
}
