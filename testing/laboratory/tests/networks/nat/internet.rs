//! A small internet of network namespaces: public hosts, home routers, a name server and relays.
//! Nothing connects it to the real machine's network.

use crate::PROGRAM;
use crate::hosts::{HOST_NAMESPACES, Host, check_requirements};
use outvote_testkit::{PATIENCE, until};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The host that joins all public addresses. It is their gateway and name server.
pub(super) const INTERNET: &str = "internet";
/// `miniupnpd` refuses the address ranges that are reserved for documentation.
const PUBLIC: &str = "11.0.0";
const PUBLIC_V6: &str = "2001:db8:";
/// All homes use the same private addresses, as real ones often do.
const HOME: &str = "192.168.1";
const CARRIER: &str = "100.64.0";

/// How a router chooses the public port of an outgoing packet.
#[derive(Clone, Copy)]
pub(super) enum Nat {
    /// Keeps the port if it can, so hole punching works.
    Home,
    /// Chooses a random port for every destination, so hole punching fails.
    Symmetric,
    /// Like `Home`, but for a provider's network with routers behind it.
    Carrier,
}

/// The network behind one router.
struct Segment {
    prefix: &'static str,
    hosts: u8,
}

pub(super) struct Internet {
    hosts: BTreeMap<String, Host>,
    segments: BTreeMap<String, Segment>,
    cables: u32,
    /// The router's end of each host's cable.
    cable_of: BTreeMap<String, String>,
    directory: TempDir,
}

impl Internet {
    /// The error names what this machine lacks.
    pub(super) fn create(programs: &[&str]) -> Result<Self, String> {
        check_requirements(&[&["nft", "dnsmasq", "nsenter"], programs].concat())?;
        let directory = tempfile::tempdir().unwrap();
        let (hosts, segments, cable_of) = Default::default();
        let mut internet = Self { hosts, segments, cables: 0, cable_of, directory };
        internet.add_unplugged(INTERNET);
        internet.add_segment(INTERNET, PUBLIC);
        let known = format!("{PUBLIC}.0/24, {HOME}.0/24, {CARRIER}.0/24, 127.0.0.0/8, 224.0.0.0/3");
        let count_strays = format!(
            "nft 'table inet strays {{ set targets {{ type ipv4_addr; flags dynamic; }}; \
             set targets6 {{ type ipv6_addr; flags dynamic; }}; \
             chain count {{ type filter hook prerouting priority 0; \
             ip daddr != {{ {known} }} add @targets {{ ip daddr }}; \
             ip6 daddr != {{ {PUBLIC_V6}:/64, fe80::/10, ff00::/8, ::1 }} add @targets6 {{ ip6 daddr }}; }}; }}'"
        );
        internet.host(INTERNET).try_run(&count_strays).map_err(|_| "nftables in the kernel")?;
        internet.run(INTERNET, &format!("ip address add {PUBLIC_V6}:254/64 dev lan nodad\ntouch names"));
        internet.restart_name_server();
        Ok(internet)
    }

    pub(super) fn host(&mut self, name: &str) -> &mut Host {
        self.hosts.get_mut(name).unwrap_or_else(|| panic!("there is no host {name}"))
    }

    pub(super) fn run(&mut self, name: &str, code: &str) -> String {
        self.host(name).run(code)
    }

    /// Adds a host behind `router`, which may be `INTERNET`. Returns its address.
    pub(super) fn add_host(&mut self, name: &str, router: &str) -> String {
        self.add_unplugged(name);
        self.plug(name, router)
    }

    /// Adds a router, which drops every unsolicited packet from outside.
    pub(super) fn add_router(&mut self, name: &str, upstream: &str, nat: Nat) {
        self.add_host(name, upstream);
        self.add_segment(name, if matches!(nat, Nat::Carrier) { CARRIER } else { HOME });
        let ports = if matches!(nat, Nat::Symmetric) { "fully-random" } else { "" };
        let rules = format!(
            "nft 'table inet router {{ \
             chain input {{ type filter hook input priority 0; iifname eth0 ct state != established drop; }}; \
             chain forward {{ type filter hook forward priority 0; }}; \
             chain source {{ type nat hook postrouting priority 100; oifname eth0 masquerade {ports}; }}; }}'"
        );
        self.run(name, &format!("echo 1 > /proc/sys/net/ipv4/ip_forward\n{rules}"));
    }

    /// Adds a host with a router of its own, called `NAME-router`.
    pub(super) fn add_home(&mut self, name: &str, upstream: &str, nat: Nat) {
        let router = format!("{name}-router");
        self.add_router(&router, upstream, nat);
        self.add_host(name, &router);
    }

    /// Adds a public host called `NAME.example.org`, with an address of each IP version.
    pub(super) fn add_server(&mut self, name: &str) {
        let v4 = self.add_host(name, INTERNET);
        let v6 = self.add_ipv6(name);
        self.run(INTERNET, &format!("printf '%s {name}.example.org\\n' {v4} {v6} >> names"));
        self.restart_name_server();
    }

    /// Adds a server that runs an independent relay, and returns the relay's URL. The shell
    /// variable `relay` holds its process ID.
    pub(super) fn add_relay(&mut self, name: &str) -> String {
        self.add_relay_with(name, "")
    }

    /// Like `add_relay`, with further arguments for the relay's program.
    pub(super) fn add_relay_with(&mut self, name: &str, arguments: &str) -> String {
        self.add_server(name);
        let program = Path::new(PROGRAM).with_file_name("examples/relay");
        assert!(program.is_file(), "build it first: cargo build --release --workspace --example relay");
        let host = self.host(name);
        host.run(&format!(
            "'{}' {name}.example.org certificate.pem {arguments} >.background-output 2>&1 & relay=$!",
            program.display()
        ));
        let file = host.directory.join("certificate.pem");
        until("the relay listens", PATIENCE, || {
            fs::read_to_string(&file).ok().filter(|pem| pem.contains("END CERTIFICATE"))
        });
        self.trust(name);
        format!("https://{name}.example.org")
    }

    /// Adds a server's `certificate.pem` to `roots`.
    pub(super) fn trust(&mut self, name: &str) {
        let roots = self.roots();
        self.run(name, &format!("cat certificate.pem >> '{}'", roots.display()));
    }

    /// The file with the certificates of all relays.
    pub(super) fn roots(&self) -> PathBuf {
        self.directory.path().join("roots.pem")
    }

    /// Returns the options with which `gather` uses these relays, or none.
    pub(super) fn relay_options(&self, relays: &[String]) -> String {
        match relays {
            [] => "--relays none".into(),
            _ => format!("--relays {} --relay-ca '{}'", relays.join(","), self.roots().display()),
        }
    }

    /// Delays every packet to and from a public host. Not every kernel has netem, so the packets
    /// pass through two tap devices with VDE's `wirefilter` between them.
    pub(super) fn delay(&mut self, name: &str, milliseconds: u32) {
        let cable = self.cable_of[name].clone();
        let bridge = format!("{cable}bridge");
        let near = format!("{cable}near");
        let far = format!("{cable}far");
        self.run(
            INTERNET,
            &format!(
                "ip link add {bridge} up type bridge mcast_snooping 0\n\
                 ip tuntap add {near} mode tap && ip link set {near} master {bridge} up\n\
                 ip tuntap add {far} mode tap && ip link set {far} master lan up\n\
                 vde_switch --daemon --hub --tap {near} --sock $PWD/{cable}\n\
                 sleep infinity | wirefilter -v $PWD/{cable}:tap://{far} -d {milliseconds} >{cable}.log 2>&1 &"
            ),
        );
        until("the delayed link is up", PATIENCE, || {
            self.run(INTERNET, &format!("ip link show {far}")).contains("LOWER_UP").then_some(())
        });
        self.run(INTERNET, &format!("ip link set {cable} master {bridge}"));
    }

    /// Gives a public host an IPv6 address, and returns it.
    pub(super) fn add_ipv6(&mut self, name: &str) -> String {
        let address = format!("{PUBLIC_V6}:1:{}", self.cables);
        let route = format!("ip -6 route add default via {PUBLIC_V6}:254");
        self.run(name, &format!("ip address add {address}/64 dev eth0 nodad\n{route}"));
        address
    }

    /// Leaves a public host with IPv6 only.
    pub(super) fn remove_ipv4(&mut self, name: &str) {
        let name_server = format!("echo nameserver {PUBLIC_V6}:254 > resolv.conf");
        self.run(name, &format!("ip -4 address flush dev eth0\n{name_server}"));
    }

    /// Unplugs a host and plugs it in behind `router`, where it gets a new address.
    pub(super) fn move_host(&mut self, name: &str, router: &str) {
        self.run(name, "ip link delete eth0");
        self.plug(name, router);
    }

    /// Makes a router forget its mappings, and take new UDP ports from a range that starts at
    /// `first_port`. It would otherwise choose the same ports again, and nobody would notice.
    pub(super) fn replace_mappings(&mut self, router: &str, first_port: u16) {
        let ports = format!("{first_port}-{}", first_port + 999);
        // A router forgets all its mappings when its outside interface goes down.
        let script = format!(
            "nft insert rule inet router source oifname eth0 meta l4proto udp masquerade to :{ports}\n\
             route=$(ip route show default)\nip link set eth0 down\nip link set eth0 up\nip route add $route"
        );
        self.run(router, &script);
    }

    pub(super) fn stop_name_server(&mut self) {
        self.run(INTERNET, "[ -z \"$names\" ] || { kill $names; wait $names; names=; }");
    }

    pub(super) fn restart_name_server(&mut self) {
        self.stop_name_server();
        self.run(
            INTERNET,
            "rm -f names.pid\n\
             dnsmasq --keep-in-foreground --conf-file=/dev/null --user=root --no-resolv --no-hosts \
             --local=/example.org/ --addn-hosts=$PWD/names --pid-file=$PWD/names.pid \
             --log-queries --log-facility=$PWD/queries >/dev/null 2>&1 & names=$!",
        );
        let file = self.host(INTERNET).directory.join("names.pid");
        until("the name server listens", PATIENCE, || file.exists().then_some(()));
    }

    /// Fails if any host has sent a packet to an outside address, or has looked up an outside name.
    pub(super) fn assert_nothing_tried_to_leave(&mut self) {
        let strays = self.run(INTERNET, "nft list table inet strays");
        assert!(!strays.contains("elements"), "packets for outside addresses:\n{strays}");
        let queries = self.run(INTERNET, "cat queries");
        let is_outside = |line: &&str| line.contains(" query[") && !line.contains(".example.org from ");
        assert_eq!(queries.lines().filter(is_outside).collect::<Vec<_>>(), [""; 0]);
    }

    fn add_unplugged(&mut self, name: &str) {
        let program = std::env::var("OUTVOTE_BINARY").unwrap_or_else(|_| PROGRAM.into());
        let mut host = Host::new(&self.directory.path().join(name), &HOST_NAMESPACES);
        host.run(&format!(
            "ip link set lo up\necho nameserver {PUBLIC}.254 > resolv.conf\n\
             mount --bind resolv.conf /etc/resolv.conf\n\
             mkdir -p .cargo/bin\nln -s '{program}' .cargo/bin/outvote"
        ));
        self.hosts.insert(name.into(), host);
    }

    fn add_segment(&mut self, router: &str, prefix: &'static str) {
        let bridge = "ip link add lan type bridge mcast_snooping 0\nip link set lan up";
        self.run(router, &format!("{bridge}\nip address add {prefix}.254/24 dev lan"));
        self.segments.insert(router.into(), Segment { prefix, hosts: 0 });
    }

    fn plug(&mut self, name: &str, router: &str) -> String {
        self.cables += 1;
        let segment = self.segments.get_mut(router).unwrap();
        segment.hosts += 1;
        let prefix = segment.prefix;
        let number = segment.hosts;
        let cable = format!("cable{}", self.cables);
        let host = self.host(name).process_id();
        let router_process = self.host(router).process_id();
        // The hosts cannot see each other's processes, so the cable is laid from outside.
        let ends = format!("link add {cable} netns {router_process} type veth peer name eth0 netns {host}");
        let mut ip = std::process::Command::new("nsenter");
        ip.args([&format!("--net=/proc/{host}/ns/net"), "ip"]).args(ends.split(' '));
        assert!(ip.status().unwrap().success());
        self.run(router, &format!("ip link set {cable} master lan up"));
        self.cable_of.insert(name.into(), cable);
        self.run(
            name,
            &format!(
                "ip address add {prefix}.{number}/24 dev eth0\nip link set eth0 up\n\
                 ip route add default via {prefix}.254"
            ),
        );
        format!("{prefix}.{number}")
    }
}
