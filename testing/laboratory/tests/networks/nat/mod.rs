//! Real replicas behind simulated home routers. CI runs four networks, and `cargo xtask nat` all.
//!
//! A test also fails if a packet or a name lookup tries to leave the simulated network.

mod embedded;
mod friends;
mod idle;
mod internet;
mod liar;
mod load;
mod recovery;
mod roles;
mod speed;

use friends::{Friends, NAMES, WRITER, timed};
use internet::{INTERNET, Internet, Nat};
use outvote_testkit::cannot_be_done_here;
use roles::Role;

const ALL_PAIRS: [(&str, &str); 6] =
    [("ada", "ben"), ("ada", "cy"), ("ada", "dee"), ("ben", "cy"), ("ben", "dee"), ("cy", "dee")];
const DROP_EVERYTHING: &str =
    "nft 'table inet lost { chain input { type filter hook input priority 0; policy drop; }; }'";

fn internet(programs: &[&str]) -> Option<Internet> {
    roles::play_if_asked();
    let test = std::thread::current();
    Internet::create(programs).map_err(|needs| cannot_be_done_here(test.name().unwrap(), &needs)).ok()
}

/// Four homes with the same kind of router.
fn four_homes(nat: Nat) -> Option<Internet> {
    let mut internet = internet(&[])?;
    NAMES.iter().for_each(|name| internet.add_home(name, INTERNET, nat));
    Some(internet)
}

fn gather_with_one_relay(mut internet: Internet) -> Friends {
    let relay = internet.add_relay("relay");
    Friends::gather(internet, &[relay])
}

#[test]
fn four_homes_connect_directly_even_through_double_nat_and_survive_a_liar_and_lost_machines() {
    let Some(mut internet) = internet(&[]) else { return };
    internet.add_router("provider", INTERNET, Nat::Carrier);
    for name in NAMES {
        internet.add_home(name, if name == "cy" { "provider" } else { INTERNET }, Nat::Home);
    }
    internet.add_home(recovery::GUEST, INTERNET, Nat::Home);
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("direct", &ALL_PAIRS);
    friends.send_and_fetch_a_file();
    recovery::back_up_under_load(&mut friends);
    friends.kill("ada");
    friends.until_messages_commit();
    // Ben's process has used the overlay to join, before it had a log.
    timed("ben has logged that ada is offline", || {
        (friends.count_logged("ben", "a replica is offline") > 0).then_some(())
    });
    friends.start_lying_founder();
    friends.until_caught_lying("ada");
    friends.until_load_commits(10);
    friends.kill("ada");
    friends.start("ada", "start");
    friends.finish();
    recovery::lose_machines(&mut friends);
}

/// Four replicas whose pairs all depend on the relay `first`, although `second` works too.
fn relayed_by_the_first_of_two(first_arguments: &str) -> Option<Friends> {
    let mut internet = four_homes(Nat::Symmetric)?;
    let relays = [internet.add_relay_with("first", first_arguments), internet.add_relay("second")];
    internet.run("second", DROP_EVERYTHING);
    let mut friends = Friends::gather(internet, &relays);
    friends.until_paths("relay first", &ALL_PAIRS);
    friends.internet.run("second", "nft delete table inet lost");
    Some(friends)
}

fn check_losing_one_of_two_relays(fault: &str) {
    let Some(mut friends) = relayed_by_the_first_of_two("") else { return };
    friends.internet.run("first", fault);
    friends.until_messages_commit();
    friends.until_paths("relay second", &ALL_PAIRS);
    friends.send_and_fetch_a_file();
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_second_relay_takes_over_from_one_that_drops_packets() {
    check_losing_one_of_two_relays(DROP_EVERYTHING);
}

#[test]
fn a_second_relay_takes_over_from_one_that_dies() {
    check_losing_one_of_two_relays("kill -KILL $relay");
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_relay_that_tampers_with_packets_falsifies_nothing() {
    let Some(mut friends) = relayed_by_the_first_of_two("--lie percentage") else { return };
    friends.internet.run("first", "echo 20 > percentage");
    timed("the relay has told all four kinds of lie", || {
        (friends.internet.host("first").background_output().lines().count() == 4).then_some(())
    });
    friends.until_load_commits(300);
    friends.until_messages_commit();
    friends.internet.run("first", "echo 100 > percentage");
    friends.until_load_commits(100);
    friends.until_messages_commit();
    friends.until_paths("relay second", &ALL_PAIRS);
    assert_eq!(friends.json(WRITER, "status").unwrap()["evidence"], serde_json::json!([]));
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn two_replicas_share_a_router_and_one_has_many_unused_interfaces() {
    let Some(mut internet) = internet(&[]) else { return };
    ["ada", "cy", "dee"].iter().for_each(|name| internet.add_home(name, INTERNET, Nat::Home));
    internet.add_host("ben", "ada-router");
    internet.run(
        "cy",
        "for n in $(seq 101 116); do ip link add unused$n up type bridge && \
         ip address add 100.64.0.$n/32 dev unused$n || return 1; done",
    );
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("direct", &ALL_PAIRS);
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn symmetric_nat_and_blocked_udp_are_relayed() {
    let Some(mut internet) = internet(&[]) else { return };
    for (name, nat) in NAMES.into_iter().zip([Nat::Symmetric, Nat::Symmetric, Nat::Home, Nat::Home]) {
        internet.add_home(name, INTERNET, nat);
    }
    internet.run("cy-router", "nft add rule inet router forward oifname eth0 udp dport != 53 drop");
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("relay", &ALL_PAIRS);
    friends.kill("cy");
    friends.until_messages_commit();
    friends.start("cy", "start");
    friends.until_caught_up("cy");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_distant_relay_keeps_the_leader_even_during_a_state_transfer() {
    let Some(mut internet) = internet(&["vde_switch", "wirefilter"]) else { return };
    NAMES.iter().for_each(|name| internet.add_home(name, INTERNET, Nat::Symmetric));
    // Replicas discard old blocks, so that a returning one must fetch the state.
    let settings = "export OUTVOTE_LIMITS__RETAIN_BLOCKS=1024 OUTVOTE_LOG__LEVEL=warn,outvote_node=info";
    NAMES.iter().for_each(|name| drop(internet.run(name, settings)));
    let mut friends = gather_with_one_relay(internet);
    friends.kill("cy");
    friends.internet.run(WRITER, &Role::LongHistory.command());
    // A round trip between two replicas crosses the relay's link four times.
    friends.internet.delay("relay", 38);
    friends.until_messages_commit();
    // V25: these suspicions are long withdrawn when Cy returns, so they must not reach it then.
    friends.freeze_until_suspected("ada", &["ben", "dee"]);
    friends.until_messages_commit();
    let view = friends.view();
    friends.until_load_commits(600);
    friends.start("cy", "start");
    timed("cy has fetched the state", || {
        (friends.count_logged("cy", "installed the fetched state") > 0).then_some(())
    });
    friends.until_caught_up("cy");
    friends.until_paths("relay", &ALL_PAIRS);
    friends.until_load_commits(300);
    assert_eq!(friends.view(), view, "the leader was replaced");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn ipv6_only_reaches_ipv4_only_and_a_small_mtu_works() {
    let Some(mut internet) = internet(&[]) else { return };
    ["ada", "cy", "dee"].iter().for_each(|name| internet.add_home(name, INTERNET, Nat::Home));
    internet.add_server("ben");
    internet.remove_ipv4("ben");
    internet.run("cy-router", "ip link set eth0 mtu 1280");
    internet.run("cy", "ip link set eth0 mtu 1280");
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("relay", &[("ben", "ada"), ("ben", "cy"), ("ben", "dee")]);
    friends.until_paths("direct", &[("cy", "ada"), ("cy", "dee")]);
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_replica_comes_back_after_its_public_address_changes_or_its_mappings_expire() {
    let Some(internet) = four_homes(Nat::Home) else { return };
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("direct", &ALL_PAIRS);
    // Without Ada, no message commits until Ben is back.
    friends.kill("ada");
    friends.until_messages_commit();
    friends.internet.move_host("ben-router", INTERNET);
    friends.until_messages_commit();
    friends.until_paths("direct", &[("ben", "cy"), ("ben", "dee")]);
    for first_port in [20_000, 30_000, 40_000] {
        friends.internet.replace_mappings("ben-router", first_port);
        friends.until_messages_commit();
    }
    friends.until_paths("direct", &[("ben", "cy"), ("ben", "dee")]);
    friends.start("ada", "start");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_laptop_sleeps_and_wakes_elsewhere_and_later_boots_without_dns() {
    let Some(mut internet) = four_homes(Nat::Home) else { return };
    internet.add_router("cafe", INTERNET, Nat::Home);
    let mut friends = gather_with_one_relay(internet);
    friends.internet.run("ada", "kill -STOP $replica\n(sleep 60; touch morning) &");
    friends.until_messages_commit();
    friends.internet.move_host("ada", "cafe");
    let morning = friends.internet.host("ada").directory.join("morning");
    timed("a minute has passed", || morning.exists().then_some(()));
    friends.internet.run("ada", "kill -CONT $replica");
    friends.until_caught_up("ada");

    friends.kill("ada");
    friends.internet.move_host("ada", "ada-router");
    friends.internet.run("ada-router", "nft add rule inet router forward th dport 53 counter drop");
    friends.start("ada", "start");
    timed("a name lookup has failed", || {
        let rules = friends.internet.run("ada-router", "nft list chain inet router forward");
        (!rules.contains("packets 0")).then_some(())
    });
    friends.internet.run("ada-router", "nft flush chain inet router forward");
    friends.until_caught_up("ada");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_guest_behind_nat_gets_a_receipt_and_a_copied_replica_exits() {
    let Some(mut internet) = four_homes(Nat::Home) else { return };
    internet.add_home("eve", INTERNET, Nat::Symmetric);
    let roots = internet.roots();
    let mut friends = gather_with_one_relay(internet);
    let invitation = friends.json("dee", "chat invite lobby").unwrap();
    let link = invitation["link"].as_str().unwrap();
    friends.internet.run(
        "eve",
        &format!(
            "outvote join '{link}' --as eve --relays https://relay.example.org --relay-ca '{}'\n\
             outvote chat send lobby hello --receipt receipt.json\noutvote receipt verify receipt.json --committee outvote-chat/committee.toml",
            roots.display()
        ),
    );

    friends
        .internet
        .run("ben", "kill -STOP $replica\ncp -a .local/share/outvote ../eve/copy\nkill -CONT $replica");
    friends.start("eve", "start --home copy");
    timed("the younger process ends", || friends.internet.host("eve").try_run("kill -0 $replica").err());
    friends.until_caught_up("ben");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn direct_connections_outlive_the_only_relay() {
    let Some(internet) = four_homes(Nat::Home) else { return };
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("direct", &ALL_PAIRS);
    friends.internet.run("relay", DROP_EVERYTHING);
    timed("doctor reports the relay", || {
        let report = friends.json("dee", "doctor")?;
        let is_relay_failure =
            |it: &serde_json::Value| it["ok"] == false && it.to_string().contains("relay.example.org");
        report["findings"].as_array()?.iter().any(is_relay_failure).then_some(())
    });
    friends.until_load_commits(300);
    friends.until_paths("direct", &ALL_PAIRS);
    // A command cannot make connections of its own any more, so it uses those of its replica.
    friends.until_messages_commit();
    friends.send_and_fetch_a_file();
    friends.internet.run(WRITER, "outvote committee set-mode federated --yes");
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn replicas_on_one_lan_find_each_other_again_without_a_relay() {
    let Some(mut internet) = internet(&[]) else { return };
    internet.add_router("house", INTERNET, Nat::Home);
    NAMES.iter().for_each(|name| drop(internet.add_host(name, "house")));
    let mut friends = Friends::gather(internet, &[]);
    NAMES.iter().for_each(|name| friends.internet.move_host(name, "house"));
    friends.until_messages_commit();
    friends.until_paths("direct", &ALL_PAIRS);
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn replicas_on_one_lan_need_neither_a_relay_nor_multicast() {
    let Some(mut internet) = internet(&[]) else { return };
    internet.add_router("house", INTERNET, Nat::Home);
    for name in NAMES {
        internet.add_host(name, "house");
        internet.run(
            name,
            "nft 'table inet wifi { chain input { type filter hook input priority 0; udp dport 5353 drop; }; }'",
        );
    }
    let mut friends = Friends::gather(internet, &[]);
    friends.until_paths("direct", &ALL_PAIRS);
    friends.kill("ada");
    friends.until_messages_commit();
    friends.start("ada", "start");
    friends.finish();
}

/// Adds Ada's server with a certificate. Returns her options, and the option that trusts her relay.
fn add_https_server(internet: &mut Internet) -> (String, String) {
    internet.add_server("ada");
    internet.run(
        "ada",
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ada \
         -addext subjectAltName=DNS:ada.example.org -addext basicConstraints=CA:FALSE \
         -keyout key.pem -out certificate.pem",
    );
    internet.trust("ada");
    let trust = format!("--relay-ca '{}'", internet.roots().display());
    (format!("--https ada.example.org --cert certificate.pem --key key.pem {trust}"), trust)
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn a_member_with_https_is_the_relay() {
    let Some(mut internet) = internet(&["openssl"]) else { return };
    let (server, trust) = add_https_server(&mut internet);
    for (name, nat) in [("ben", Nat::Symmetric), ("cy", Nat::Home), ("dee", Nat::Home)] {
        internet.add_home(name, INTERNET, nat);
    }
    let home = format!("--relays https://ada.example.org {trust}");
    let mut friends = Friends::gather_with(internet, [&server, &home, &home, &home]);
    friends.until_paths("relay ada", &[("ben", "cy"), ("ben", "dee")]);
    friends.until_paths("direct", &[("cy", "dee"), ("ben", "ada")]);
    friends.finish();
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn the_only_member_behind_nat_needs_no_relay_once_it_has_joined() {
    let Some(mut internet) = internet(&["openssl"]) else { return };
    let (https, trust) = add_https_server(&mut internet);
    ["ben", "cy"].iter().for_each(|name| internet.add_server(name));
    internet.add_home("dee", INTERNET, Nat::Symmetric);
    let [ada, ben, cy] = [("ada", &format!("{https} --relays none")), ("ben", &trust), ("cy", &trust)]
        .map(|(name, more)| format!("--address {name}.example.org:4100 {more}"));
    // The members dial a new machine before it joins, which needs Ada's relay.
    let mut friends = Friends::gather_with(internet, [&ada, &ben, &cy, &trust]);
    friends.kill("dee");
    friends.internet.run("dee", "rm .local/share/outvote/data/peers");
    friends.start("dee", "start --relays none");
    friends.until_caught_up("dee");
    friends.until_paths("direct", &[("dee", "ada"), ("dee", "ben"), ("dee", "cy")]);
    friends.until_paths("tcp", &[("ada", "ben"), ("ada", "cy"), ("ben", "cy")]);
    // Ada refuses the relays of others, but not her own.
    for name in ["ada", "ben"] {
        timed(&format!("{name} uses Ada's relay"), || {
            (friends.json(name, "status")?["relays"][0]["url"] == "https://ada.example.org").then_some(())
        });
    }
    assert_eq!(friends.json("dee", "status").unwrap()["relays"], serde_json::json!([]));
    friends.finish();
}

/// Lets the hosts behind a router open ports with UPnP, PCP or NAT-PMP.
fn start_port_mapping(internet: &mut Internet, router: &str) {
    internet.run(
        router,
        "nft 'table inet filter { chain miniupnpd { }; chain prerouting_miniupnpd { }; \
         chain postrouting_miniupnpd { }; \
         chain inbound { type nat hook prerouting priority -100; jump prerouting_miniupnpd; }; \
         chain outbound { type nat hook postrouting priority 99; jump postrouting_miniupnpd; }; }'\n\
         printf '%s\\n' ext_ifname=eth0 listening_ip=lan enable_natpmp=yes enable_upnp=yes > upnp.conf",
    );
    internet.host(router).start("miniupnpd -d -f upnp.conf -P upnp.pid");
}

#[test]
#[ignore = "run `cargo xtask nat`"]
fn port_mapping_opens_a_symmetric_nat_unless_a_second_one_is_in_the_way() {
    let Some(mut internet) = internet(&["miniupnpd"]) else { return };
    internet.add_router("provider", INTERNET, Nat::Carrier);
    for name in NAMES {
        internet.add_home(name, if name == "cy" { "provider" } else { INTERNET }, Nat::Symmetric);
    }
    ["ben-router", "cy-router"].iter().for_each(|router| start_port_mapping(&mut internet, router));
    let mut friends = gather_with_one_relay(internet);
    friends.until_paths("direct", &[("ben", "ada"), ("ben", "dee")]);
    friends.until_paths("relay", &[("cy", "ada"), ("cy", "dee")]);
    friends.finish();
}
