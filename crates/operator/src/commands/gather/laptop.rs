//! Recognises a laptop, whose replica stops whenever the machine sleeps.

use std::path::Path;

pub(super) const WARNING: &str = "warning: this machine has a battery, so it may be a laptop. While it \
    sleeps, it counts as the one machine that may be offline. If two machines are offline, all writes wait.";

/// Returns true if the machine runs on a battery of its own.
pub(super) fn is_laptop() -> bool {
    if cfg!(target_os = "macos") {
        let report = std::process::Command::new("/usr/bin/pmset").args(["-g", "batt"]).output();
        return report
            .is_ok_and(|report| String::from_utf8_lossy(&report.stdout).contains("InternalBattery"));
    }
    let supplies = std::fs::read_dir("/sys/class/power_supply").into_iter().flatten().flatten();
    supplies.map(|supply| supply.path()).any(|supply| is_system_battery(&supply))
}

/// The battery of a wireless mouse or keyboard has the scope `Device`.
fn is_system_battery(supply: &Path) -> bool {
    let read = |name| std::fs::read_to_string(supply.join(name)).unwrap_or_default();
    read("type").trim() == "Battery" && read("scope").trim() != "Device"
}
