//! Tells a new member how phones reach the web app.

use outvote::{CommitteeFile, NodeDir};
use outvote_chat::terminal::escape_name;
use outvote_node::{Settings, web_url};

/// Returns one line that names an HTTPS address of the cluster, or says how to get one.
pub(super) fn advice(home: &NodeDir, file: &CommitteeFile) -> String {
    // The committee file may not have this replica's own address yet.
    let own = Settings::load(&home.config())
        .ok()
        .and_then(|settings| settings.https)
        .map(|config| config.host.url());
    let announced = file.http.iter().filter(|http| !http.is_empty()).map(|http| web_url(http));
    own.into_iter().chain(announced).find(|url| url.starts_with("https://")).map_or_else(
        || {
            "Phones need one member with --https. Without a domain, use a tunnel: see docs/networks.md."
                .into()
        },
        |url| format!("Phones can join through invitation links that lead to {}", escape_name(&url)),
    )
}
