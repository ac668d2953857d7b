//! `outvote testnet --hosts`. `cargo xtask package --check` also runs such a network.

use crate::PROGRAM;
use outvote::NodeDir;
use outvote_node::Settings;
use outvote_testkit::Stage;

#[test]
fn each_replica_gets_its_own_host_and_the_same_ports() {
    let stage = Stage::new(PROGRAM);
    let hosts = "one,two.example.org,192.0.2.3,[2001:db8::4],five";
    stage.json(&["testnet", "-o", "net", "--starting-port", "5000", "--hosts", hosts]);
    let expected: Vec<String> = hosts.split(',').map(|host| format!("{host}:5100")).collect();
    for id in 0..5 {
        let home = NodeDir::new(stage.path(&format!("net/replica-{id}")));
        assert_eq!(home.load_committee().unwrap().addresses, expected);
        let network = Settings::load_with(&home.config(), []).unwrap().network;
        assert!(network.listen.ip().is_unspecified() && network.listen.port() == 5100, "{network:?}");
        assert_eq!(network.http.to_string(), "127.0.0.1:5000");
    }
}

#[test]
fn unusable_hosts_are_refused_before_anything_is_created() {
    let stage = Stage::new(PROGRAM);
    for (arguments, complaint) in [
        ("--hosts a,b,c,A", "twice"),
        ("--hosts a,b,c,d:4100", "without a port"),
        ("--hosts a,b,,d", "without a port"),
        ("--hosts a,b,c,0.0.0.0", "without a port"),
        ("--hosts a,b,c,d -n 4", "cannot be used with"),
        ("--hosts a,b", "4"),
    ] {
        let words: Vec<&str> = ["testnet", "-o", "net"].into_iter().chain(arguments.split(' ')).collect();
        let done = stage.run(&words);
        assert!(done.code == 2 && done.err.contains(complaint), "{arguments}: {done:?}");
        assert!(!stage.path("net").exists());
    }
}
