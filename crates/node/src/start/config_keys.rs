//! Documents each key of `config.toml` in the generated file, and suggests corrections for misspelt
//! keys.

use outvote_session::PARAMETERS;
use toml::Table;

/// The maximum edit distance at which a known key is suggested for a misspelt one.
const TYPOS_MAX: usize = 3;

/// The section, name and description of each key. Used for the generated file's comments and for
/// spelling suggestions.
const KEYS: &[(&str, &str, &str)] = &[
    ("network", "listen", "Where replicas and clients connect (TLS 1.3, keys pinned)."),
    (
        "network",
        "http",
        "The page, the API and the metrics. Plain HTTP: keep it on loopback or behind a proxy, best on \
         this machine: any other address has 256 connections at most.",
    ),
    (
        "network",
        "http_hosts",
        "More host names under which the page may be reached, as behind a proxy, on any port; others are refused (DNS rebinding).",
    ),
    ("batch", "count_max", "Requests that make a batch: one round of votes for all of them."),
    (
        "batch",
        "growth",
        "Under load a batch may hold so many times count_max, so that a busy cluster votes less often; 1 for never.",
    ),
    ("batch", "bytes_max", "Bytes in a batch at most."),
    (
        "batch",
        "linger_us",
        "How long a batch waits for more while others are under way; an idle cluster never waits.",
    ),
    ("timeouts", "view_ms", "How long a silent leader stays leader. It grows by itself while views fail."),
    ("limits", "client_connections", "Client connections at most."),
    (
        "limits",
        "client_signatures_per_second",
        "So many signatures, or a quarter as many signed answers, one client connection may bring in a second; beyond it reading \
         pauses, so that a flood waits at its own door.",
    ),
    ("limits", "pool_requests", "Requests waiting for their order at most; more are refused early as busy."),
    (
        "limits",
        "database_cache_mib",
        "Cache of the state database: half of it takes what is written at a time.",
    ),
    (
        "limits",
        "retain_blocks",
        "Blocks kept for receipts and late followers; 0 keeps all. What peers may still need is kept in any case.",
    ),
    (
        "limits",
        "log_segment_mib",
        "The length of a file of the log, MiB; a file is deleted once a checkpoint covers all of it.",
    ),
    ("log", "level", "A filter such as info, or outvote_node=debug,warn."),
    ("log", "format", "text or json."),
];

/// Renders `values`, which has one table per section, as a `config.toml` with comments.
pub(super) fn commented(values: &Table) -> String {
    let mut text = String::from(
        "# Local configuration of one replica. Every key is optional; these are the defaults. A variable in the\n\
         # environment goes before its key: OUTVOTE_TIMEOUTS__VIEW_MS=800 before view_ms in [timeouts].\n",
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
        "\n# Not here, because all members must agree on them, but in committee.toml, chosen when it is made:\n# {}.\n",
        agreed.join(", ")
    ));
    text
}

/// Adds advice to one of serde's error messages: a "did you mean" suggestion, or an example of a
/// valid value.
pub(super) fn explain(message: &str) -> String {
    let Some(unknown) = message.strip_prefix("unknown field `").and_then(|rest| rest.split('`').next())
    else {
        return message
            .replace("address syntax", "address: write IP:PORT, such as 0.0.0.0:4100")
            .replace("expected a sequence", "expected a list, such as [\"chat.example.org\"]");
    };
    let names = KEYS.iter().flat_map(|(section, key, _)| [*section, *key]);
    let best = names.map(|name| (strsim::levenshtein(unknown, name), name)).min();
    match best {
        Some((distance, name)) if distance <= TYPOS_MAX => {
            format!("unknown key `{unknown}`: did you mean `{name}`?")
        }
        _ => format!(
            "unknown key `{unknown}`: remove it, or see the commented file that `outvote init` writes"
        ),
    }
}
