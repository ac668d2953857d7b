//! The `[push]` section of `config/config.toml`.

use outvote::unstable::settings::Section;
use serde::{Deserialize, Serialize};
use std::net::{IpAddr, SocketAddr};
use url::{Host, Url};

/// The push services of Chrome, Chromium, Safari, Firefox and Edge, and a UnifiedPush service.
const DEFAULT_HOSTS: [&str; 6] = [
    "fcm.googleapis.com",
    "jmt17.google.com",
    "*.push.apple.com",
    "*.push.services.mozilla.com",
    "*.notify.windows.com",
    "ntfy.sh",
];
/// Apple requires a contact, and rejects `localhost`, `.local` and `.invalid`. It accepts this
/// domain, which RFC 2606 reserves, so no stranger receives mail about a replica.
const DEFAULT_CONTACT: &str = "mailto:noreply@example.com";
/// The upper limit of each delay, which is one hour.
const DELAY_MS_MAX: u64 = 3_600_000;

/// The keys of the section, which the generated file does not contain, and their descriptions.
const KEYS: &[(&str, &str)] = &[
    (
        "hosts",
        "The push services that this replica may contact, such as ntfy.sh or *.push.apple.com. Defaults to \
         those of the common browsers. An empty list turns notifications off.",
    ),
    (
        "contact",
        "A mailto: or https:// URL at which push services can reach you. The default reaches nobody.",
    ),
    ("test_origin", "For tests only: a push service on loopback, such as http://127.0.0.1:8030."),
    ("delay_ms", "How long the first replica waits before it sends a push. Defaults to 2000."),
    ("takeover_ms", "How much longer each further replica waits. Defaults to 15000."),
    (
        "interval_ms",
        "The minimum time between this replica's pushes to one device. It doubles while the device does \
         not respond. Defaults to 10000.",
    ),
];

/// How a replica of the chat sends push notifications.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct PushConfig {
    /// The allowed host names. An entry that starts with `*.` allows all subdomains.
    pub hosts: Vec<String>,
    /// The subject of VAPID tokens.
    pub contact: String,
    /// One loopback origin that is allowed besides `hosts`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub test_origin: Option<String>,
    /// How long the first replica waits before it sends a push.
    pub delay_ms: u64,
    /// How much longer each further replica waits.
    pub takeover_ms: u64,
    /// The minimum time between one replica's pushes to one device.
    pub interval_ms: u64,
}

impl Default for PushConfig {
    fn default() -> Self {
        Self {
            hosts: DEFAULT_HOSTS.map(String::from).into(),
            contact: DEFAULT_CONTACT.into(),
            test_origin: None,
            delay_ms: 2_000,
            takeover_ms: 15_000,
            interval_ms: 10_000,
        }
    }
}

impl PushConfig {
    /// Returns the default settings without any allowed host.
    #[must_use]
    pub fn disabled() -> Self {
        Self { hosts: Vec::new(), ..Self::default() }
    }

    /// Returns the address of `test_origin`, or `None` unless it is a valid loopback origin.
    #[must_use]
    pub fn test_address(&self) -> Option<SocketAddr> {
        let url = self.test_url()?;
        let ip = match url.host()? {
            Host::Ipv4(ip) => IpAddr::V4(ip),
            Host::Ipv6(ip) => IpAddr::V6(ip),
            Host::Domain(_) => return None,
        };
        ip.is_loopback().then_some(SocketAddr::new(ip, url.port_or_known_default()?))
    }

    /// Returns `test_origin`, or `None` unless it has only a web scheme, a host and a port.
    pub(super) fn test_url(&self) -> Option<Url> {
        let url = Url::parse(self.test_origin.as_ref()?).ok()?;
        let is_origin = url.as_str() == format!("{}/", url.origin().ascii_serialization());
        (matches!(url.scheme(), "http" | "https") && is_origin).then_some(url)
    }
}

impl Section for PushConfig {
    const NAME: &'static str = "push";
    const KEYS: &'static [(&'static str, &'static str)] = KEYS;

    fn check(&self) -> Result<(), String> {
        if let Some(host) = self.hosts.iter().find(|host| !is_host_pattern(host)) {
            return Err(format!(
                "push.hosts contains {host:?}: write a host name without a scheme or port, such as ntfy.sh \
                 or *.push.apple.com"
            ));
        }
        if !is_contact(&self.contact) {
            return Err("push.contact must be a mailto: or https:// URL with a public domain, such as \
                        mailto:ada@example.org"
                .into());
        }
        if self.test_origin.is_some() && self.test_address().is_none() {
            return Err(
                "push.test_origin must be a loopback IP address and port, such as http://127.0.0.1:8030"
                    .into(),
            );
        }
        let delays = [
            ("delay_ms", self.delay_ms),
            ("takeover_ms", self.takeover_ms),
            ("interval_ms", self.interval_ms),
        ];
        match delays.iter().find(|(_, value)| !(1..=DELAY_MS_MAX).contains(value)) {
            Some((key, _)) => Err(format!("push.{key} must be between 1 and {DELAY_MS_MAX}")),
            None => Ok(()),
        }
    }
}

/// Tokens carry the contact as it was written, so its scheme must be spelled exactly.
fn is_contact(text: &str) -> bool {
    let Ok(url) = Url::parse(text) else { return false };
    let is_mail = text.starts_with("mailto:") && url.path().contains('.');
    let is_site = text.starts_with("https://") && url.host_str().is_some_and(|host| host.contains('.'));
    (is_mail || is_site) && !text.contains(char::is_whitespace)
}

fn is_host_pattern(pattern: &str) -> bool {
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    pattern.strip_prefix("*.").unwrap_or(pattern).split('.').all(is_label)
}
