//! Documents each key of `config.toml` in the generated file, and suggests corrections for misspelt
//! keys.

use super::backup::BACKUP_KEYS;
use super::disk::DISK_KEYS;
use super::limits::LIMIT_KEYS;
use super::overlay::OVERLAY_KEYS;
use super::recovery::RECOVERY_KEYS;
use crate::process::{Section, add_section, registered_sections};
use crate::serving::BLOB_KEYS;
use outvote_session::PARAMETERS;
use std::collections::BTreeMap;
use toml::Table;

/// The maximum edit distance at which a known key is suggested for a misspelt one.
const TYPOS_MAX: usize = 3;

/// The section, name and description of each key. Used for the generated file's comments and for
/// spelling suggestions.
const KEYS: &[(&str, &str, &str)] = &[
    ("network", "listen", "The address to which replicas and clients connect (TLS 1.3 with pinned keys)."),
    (
        "network",
        "http",
        "The address of the web app, API and metrics. This is plain HTTP, so keep it on loopback or \
         behind a proxy, ideally on this machine, because any other address is limited to 256 \
         connections.",
    ),
    (
        "network",
        "http_hosts",
        "Additional host names to accept on any port, such as that of a proxy. Other names are rejected \
         to prevent DNS rebinding.",
    ),
    (
        "batch",
        "count_max",
        "The number of requests in a full batch. One round of votes commits a whole batch.",
    ),
    (
        "batch",
        "growth",
        "Under load, a batch may grow to this multiple of count_max, so that a busy cluster votes less \
         often. 1 disables growth.",
    ),
    ("batch", "bytes_max", "The maximum size of a batch in bytes."),
    (
        "batch",
        "linger_us",
        "How long a batch waits for more requests while other batches are in flight. An idle cluster \
         never waits.",
    ),
    (
        "timeouts",
        "view_ms",
        "The view timeout: how long to wait for a silent leader before replacing it. It grows \
            automatically while view changes fail.",
    ),
    ("limits", "client_connections", "The maximum number of client connections."),
    (
        "limits",
        "client_signatures_per_second",
        "The rate limit per client connection, in signatures per second; a signed query response counts \
         as four. Above the limit, the replica pauses reading from that connection.",
    ),
    (
        "limits",
        "pool_requests",
        "The maximum number of requests waiting to be ordered. Further requests wait for their turn.",
    ),
    ("limits", "database_cache_mib", "The state database's cache size in MiB. Half of it buffers writes."),
    (
        "limits",
        "retain_blocks",
        "How many blocks to keep for receipts and for clients that catch up; 0 sets no limit. Blocks that \
         peers may still need are always kept. Old blocks may also be erased by their age, which `status` shows.",
    ),
    (
        "limits",
        "log_segment_mib",
        "The size of each log file in MiB. A file is deleted once a checkpoint covers all of it.",
    ),
    ("log", "level", "A log filter, such as info or outvote_node=debug,warn."),
    ("log", "format", "The log format: text or json."),
];

/// The keys of the `[https]` section, which the generated file does not contain, and their
/// descriptions.
const HTTPS_KEYS: &[(&str, &str)] = &[
    (
        "host",
        "The DNS name or IP address, with an optional port, at which users open the web app over HTTPS.",
    ),
    ("listen", "The address of the HTTPS listener. Defaults to the port of `host` on all interfaces."),
    ("cert", "A PEM file with the certificate chain. It is read again when it changes."),
    ("key", "A PEM file with the certificate's private key."),
    ("behind_proxy", "True if a reverse proxy handles TLS and forwards requests to network.http."),
    (
        "accept_acme_terms",
        "True if you accept the terms of service of the authority that issues the certificate.",
    ),
    ("acme_directory", "The directory URL of the ACME certificate authority. Defaults to Let's Encrypt."),
    ("acme_root", "A PEM file with the root certificates of acme_directory. Defaults to the system's roots."),
];

/// The replica's own keys that the generated file does not contain, by section, with their
/// descriptions.
const OPTIONAL_SECTIONS: [(&str, &[(&str, &str)]); 7] = [
    ("backup", BACKUP_KEYS),
    ("blobs", BLOB_KEYS),
    ("disk", DISK_KEYS),
    ("https", HTTPS_KEYS),
    ("limits", LIMIT_KEYS),
    ("overlay", OVERLAY_KEYS),
    ("recovery", RECOVERY_KEYS),
];

/// Returns the replica's and the application's keys that the generated file does not contain, by
/// section, with their descriptions.
#[must_use]
pub fn optional_sections() -> BTreeMap<&'static str, &'static [(&'static str, &'static str)]> {
    let registered = registered_sections().into_iter().map(|(name, section)| (name, section.keys));
    OPTIONAL_SECTIONS.into_iter().chain(registered).collect()
}

/// Makes this process accept and check a section whenever it loads a replica's settings.
/// Registering a section again changes nothing.
///
/// # Panics
/// Panics if the replica has a section with this name, or if the default value is not a TOML table.
pub fn register_section<S: Section>() {
    let is_taken = KEYS.iter().any(|(name, ..)| *name == S::NAME)
        || OPTIONAL_SECTIONS.iter().any(|(name, _)| *name == S::NAME);
    assert!(!is_taken, "the replica has its own section [{}]: choose another name", S::NAME);
    add_section::<S>();
}

/// Renders `values`, which has one table per section, as a `config.toml` with comments.
pub(crate) fn commented(values: &Table) -> String {
    let mut text = String::from(
        "# Local configuration of one replica. Every key is optional; these are the defaults. An environment\n\
         # variable overrides its key: OUTVOTE_TIMEOUTS__VIEW_MS=800 overrides view_ms in [timeouts].\n",
    );
    let mut current = "";
    for (section, key, reason) in KEYS {
        if *section != current {
            text.push_str(&format!("\n[{section}]\n"));
            current = section;
        }
        if let Some(value) = values.get(*section).and_then(|section| section.get(*key)) {
            text.push_str(&format!("# {reason}\n{key} = {value}\n"));
        }
    }
    let agreed: Vec<&str> = PARAMETERS.iter().map(|(key, ..)| *key).collect();
    text.push_str(&format!(
        "\n# These settings must be the same on all replicas, so they are fixed when committee.toml is created:\n# {}.\n",
        agreed.join(", ")
    ));
    text
}

/// Adds advice to one of serde's error messages: a "did you mean" suggestion, or an example of a
/// valid value.
pub(crate) fn explain(message: &str) -> String {
    let Some(unknown) = message.strip_prefix("unknown field `").and_then(|rest| rest.split('`').next())
    else {
        return message
            .replace("address syntax", "address: write IP:PORT, such as 0.0.0.0:4100")
            .replace("expected a sequence", "expected a list, such as [\"app.example.org\"]");
    };
    // After the unknown name, serde quotes the names that are allowed in this place.
    let mut allowed: Vec<&str> = message.split('`').skip(3).step_by(2).collect();
    // Only the top level allows `network`, and serde does not know the application's sections.
    if allowed.contains(&"network") {
        allowed.append(&mut registered_sections().into_keys().collect());
    }
    let nearest = allowed.into_iter().map(|name| (strsim::levenshtein(unknown, name), name)).min();
    let advice = match (nearest, misplaced(unknown)) {
        (Some((1, name)), _) | (Some((2..=TYPOS_MAX, name)), None) => format!("did you mean `{name}`?"),
        (_, Some(advice)) => advice,
        _ => "remove it, or see the commented file in a new replica directory".into(),
    };
    format!("unknown key `{unknown}`: {advice}")
}

/// Returns the section and the name of each of the replica's and the application's keys.
pub(super) fn all_keys() -> Vec<(&'static str, &'static str)> {
    let mut all: Vec<(&str, &str)> = KEYS.iter().map(|(section, key, _)| (*section, *key)).collect();
    for (section, keys) in optional_sections() {
        all.extend(keys.iter().map(|(key, _)| (section, *key)));
    }
    all
}

/// Says where `name` belongs, if it is a section or a key of another section.
fn misplaced(name: &str) -> Option<String> {
    let all = all_keys();
    if let Some((_, key)) = all.iter().find(|(section, _)| *section == name) {
        return Some(format!(
            "it is a section, so write [{name}] on a line of its own, followed by keys such as `{key}`"
        ));
    }
    let sections: Vec<&str> =
        all.iter().filter(|(_, key)| *key == name).map(|(section, _)| *section).collect();
    (!sections.is_empty()).then(|| format!("it belongs in the section [{}]", sections.join("] or [")))
}
