//! Faults that only a replica's log can report, at its default level.

use super::Net;
use std::fs;

#[test]
fn an_error_for_a_timers_command_is_logged_by_default() {
    let test = "log_messages::an_error_for_a_timers_command_is_logged_by_default";
    let mut net = Net::create::<false>(test, 1, "--mode federated");
    net.start(0, "");
    net.execute(["rest later"]);
    net.until_logged(0, "`apply` returned an error for a timer's command");
}

// Faults: F-S12
#[test]
#[ignore = "slow"]
fn a_replica_whose_data_was_deleted_logs_the_remedy() {
    let mut net =
        Net::create::<false>("log_messages::a_replica_whose_data_was_deleted_logs_the_remedy", 4, "");
    (0..4).for_each(|id| net.start(id, ""));
    net.execute(["count"]);
    net.stop(3);
    fs::remove_dir_all(net.path("net/replica-3/data")).unwrap();
    net.start(3, "");
    net.until_logged(3, "stop it, and run the `restore` command");
    let section = "A replica has lost its disk or its log";
    net.until_logged(3, section);
    assert!(fs::read_to_string("../../docs/recovery.md").unwrap().contains(&format!("## {section}\n")));
}
