//! Tests that a replica which is restored at a new address listens there. No replica is started.

use crate::PROGRAM;
use crate::restoring::copy_keys_and_settings;
use outvote::NodeDir;
use outvote::setup::Restore;
use outvote_kv::Kv;
use outvote_node::Settings;
use outvote_testkit::Stage;
use std::fs;

/// Restores a replica that had the public address `OLD:5100`, and returns its new listen address.
fn listen_after_restore(old: &str, listen: &str, new: &str) -> String {
    let stage = Stage::new(PROGRAM);
    let hosts = format!("{old},b.example.org,c.example.org,d.example.org");
    stage.json(&["testnet", "-o", "net", "--app", "kv", "--starting-port", "5000", "--hosts", &hosts]);
    copy_keys_and_settings(&stage, "net/replica-0", "copy");
    fs::write(NodeDir::new(stage.path("copy")).config(), format!("[network]\nlisten = '{listen}'")).unwrap();
    let home = NodeDir::new(stage.path("new"));
    let identity = Restore::new(&home).backup(stage.path("copy")).address(new).run(Kv).unwrap();
    assert_eq!(identity.learner().address, new);
    Settings::load_with(&home.config(), []).unwrap().network.listen.to_string()
}

#[test]
fn a_restored_replica_listens_at_its_new_address() {
    for (old, listen, new, expected) in [
        ("127.0.0.1", "127.0.0.1:5100", "127.0.0.2:5100", "127.0.0.2:5100"),
        ("localhost", "127.0.0.1:5100", "192.0.2.2:5101", "0.0.0.0:5101"),
        ("192.0.2.1", "192.0.2.1:5100", "new.example.org:5100", "[::]:5100"),
        ("192.0.2.1", "0.0.0.0:5100", "[2001:db8::2]:5100", "[::]:5100"),
    ] {
        assert_eq!(listen_after_restore(old, listen, new), expected, "from {old} to {new}");
    }
}

#[test]
fn a_restored_replica_keeps_a_forwarded_port_a_tunnel_and_the_interface_of_an_unchanged_host() {
    for (listen, new, expected) in [
        ("[::]:7000", "192.0.2.2:5100", "[::]:7000"),
        ("127.0.0.1:5100", "new.example.org:5100", "127.0.0.1:5100"),
        ("192.168.1.5:5100", "old.example.org:5101", "192.168.1.5:5101"),
    ] {
        assert_eq!(listen_after_restore("old.example.org", listen, new), expected, "{listen} at {new}");
    }
}
