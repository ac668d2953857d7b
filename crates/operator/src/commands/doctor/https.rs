//! Checks a replica's HTTPS certificate and its public address.

use super::Finding;
use crate::common::connection::runtime;
use outvote::NodeDir;
use outvote_https::Check;
use outvote_node::Settings;
use std::io::ErrorKind;

/// Adds nothing if the replica has no HTTPS settings.
pub(super) fn examine(name: &str, home: &NodeDir, is_running: bool, findings: &mut Vec<Finding>) {
    // Another finding reports an invalid configuration.
    let Ok(Settings { https: Some(config), .. }) = Settings::load(&home.config()) else { return };
    let Ok(runtime) = runtime() else { return };
    let is_denied = |error: std::io::Error| error.kind() == ErrorKind::PermissionDenied;
    if !config.behind_proxy && std::fs::File::open(home.link_key()).is_err_and(is_denied) {
        return findings.push(Finding::unchecked(
            format!("{name}: HTTPS certificate"),
            "not checked, because this user cannot read the replica's keys",
            super::replica_dir::run_as_owner_hint(home.root()),
        ));
    }
    let checks = runtime.block_on(outvote_https::diagnose(home.root(), &config, is_running));
    // Do not wait for a DNS lookup that has timed out.
    runtime.shutdown_background();
    for Check { subject, ok, message, fix, .. } in checks {
        let is_checked = !message.starts_with("not checked");
        findings.push(Finding { subject: format!("{name}: {subject}"), ok, is_checked, message, fix });
    }
}
