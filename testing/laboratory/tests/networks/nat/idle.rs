//! Measures the traffic of a cluster in which nobody writes.

use super::friends::{Friends, NAMES, show};
use super::internet::Nat;
use super::{ALL_PAIRS, four_homes};

/// Replicas use fewer relays after a minute.
const SETTLE_SECONDS: u64 = 90;
/// iroh's longest cycle.
const MEASURED_SECONDS: u64 = 300;

#[test]
#[ignore = "run `cargo xtask nat`"]
fn daily_traffic_of_idle_machines_with_two_relays() {
    let Some(mut homes) = four_homes(Nat::Home) else { return };
    let relays = [homes.add_relay("first"), homes.add_relay("second")];
    let options = homes.relay_options(&relays);
    let mut friends = Friends::gather_idle(homes, [&options; 4].map(String::as_str));
    friends.until_paths("direct", &ALL_PAIRS);
    let mut bytes_after = |seconds: u64| {
        friends.internet.run(NAMES[0], &format!("sleep {seconds}"));
        NAMES.map(|name| {
            let line = friends.internet.run(&format!("{name}-router"), "sed -n 's/ *eth0://p' /proc/net/dev");
            // The bytes received are in the first column, and those sent in the ninth.
            line.split_whitespace().step_by(8).map(|bytes| bytes.parse::<u64>().unwrap()).sum::<u64>()
        })
    };
    let before = bytes_after(SETTLE_SECONDS);
    let after = bytes_after(MEASURED_SECONDS);
    let daily = [0, 1, 2, 3].map(|at| (after[at] - before[at]) * 86_400 / MEASURED_SECONDS / 1_000_000);
    show(&format!("MB per day of {NAMES:?}: {daily:?}"));
    friends.until_paths("direct", &ALL_PAIRS);
    friends.internet.assert_nothing_tried_to_leave();
}
