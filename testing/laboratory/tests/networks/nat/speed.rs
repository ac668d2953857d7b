//! Write latency and throughput on each kind of path. `OUTVOTE_BINARY` chooses the program.

use super::friends::{Friends, NAMES, WRITER, show};
use super::internet::Nat;
use super::load::FIGURES;
use super::roles::Role;
use super::{ALL_PAIRS, four_homes, internet};

#[test]
#[ignore = "run `cargo xtask nat`"]
fn latency_and_throughput_over_tcp_direct_and_relayed_paths() {
    let Some(mut servers) = internet(&[]) else { return };
    NAMES.iter().for_each(|name| servers.add_server(name));
    let options = NAMES.map(|name| format!("--address {name}.example.org:4100"));
    measure("tcp", Friends::gather_idle(servers, options.each_ref().map(String::as_str)));
    for (path, nat) in [("direct", Nat::Home), ("relay", Nat::Symmetric)] {
        let mut homes = four_homes(nat).unwrap();
        let relay = homes.add_relay("relay");
        let options = homes.relay_options(&[relay]);
        measure(path, Friends::gather_idle(homes, [&options; 4].map(String::as_str)));
    }
}

fn measure(path: &str, mut friends: Friends) {
    friends.until_paths(path, &ALL_PAIRS);
    friends.internet.run(WRITER, &Role::Benchmark.command());
    friends.until_paths(path, &ALL_PAIRS);
    show(&format!("{path}: {}", friends.internet.run(WRITER, &format!("cat {FIGURES}"))));
    friends.until_states_are_equal();
    friends.internet.assert_nothing_tried_to_leave();
}
