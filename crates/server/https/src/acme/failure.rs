//! Explains to the owner why the authority issued no certificate.

use instant_acme::{Error, Problem};
use outvote_node::HttpsHost;
use serde::{Deserialize, Serialize};

/// The most characters of an authority's message that are logged and saved.
const DETAIL_CHARACTERS_MAX: usize = 500;

/// The error that ended an order.
pub(super) struct OrderError {
    pub(super) error: Error,
    /// True if the authority tried to verify the host and failed.
    pub(super) is_validation: bool,
}

impl From<Error> for OrderError {
    fn from(error: Error) -> Self {
        Self { error, is_validation: false }
    }
}

/// A failed attempt to get a certificate.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Failure {
    /// What went wrong.
    pub(crate) problem: String,
    /// What the owner can do about it.
    pub(crate) fix: String,
}

impl Failure {
    /// Creates a failure from its two texts.
    pub fn new(problem: impl ToString, fix: &str) -> Self {
        Self { problem: problem.to_string(), fix: fix.into() }
    }

    /// Describes an error that occurred before anything was ordered.
    pub(super) fn unreachable(directory: &str, error: &Error) -> Self {
        Self::new(
            format!("cannot use the certificate authority at {directory}: {}", detail(error)),
            "check this machine's internet connection and its clock. For a private authority, also check \
             --acme-directory and --acme-root",
        )
    }

    /// Describes an error in an order for `host`.
    pub(super) fn of_order(host: &HttpsHost, OrderError { error, is_validation }: &OrderError) -> Self {
        let name = host.name();
        let (problem, fix) = match problem_type(error) {
            Some("dns") => (
                format!("the certificate authority found no address for {name} in DNS"),
                format!("create an A or AAAA record for {name} with this machine's public address"),
            ),
            Some("caa") => (
                format!("a CAA record in DNS forbids this authority to issue certificates for {name}"),
                "add the authority to the CAA record".into(),
            ),
            Some("rateLimited") => (
                "the certificate authority's rate limit is reached".into(),
                "wait for the next attempt. Do not delete keys/https/, which would order more certificates"
                    .into(),
            ),
            // Authorities differ in which error type they use for which cause.
            kind if *is_validation && kind != Some("serverInternal") => (
                format!("the certificate authority did not reach this replica at {name}"),
                format!(
                    "check that {name} points to this machine's public address, including any AAAA record, \
                     and that your router and firewall let TCP port 443 through. If a proxy handles TLS \
                     for that host, start with --behind-proxy"
                ),
            ),
            _ => (
                format!("the order for {name} failed"),
                "wait for the next attempt, or use your own certificate with --cert and --key".into(),
            ),
        };
        Self { problem: format!("{problem} ({})", detail(error)), fix }
    }
}

/// Returns the last part of an ACME error type, such as `dns`.
pub(super) fn problem_type(error: &Error) -> Option<&str> {
    let Error::Api(Problem { r#type, subproblems, .. }) = error else { return None };
    let specific = subproblems.first().and_then(|problem| problem.r#type.as_deref());
    specific.or(r#type.as_deref())?.strip_prefix("urn:ietf:params:acme:error:")
}

/// Returns the error's text in a form that is safe for a log or a terminal.
fn detail(error: &Error) -> String {
    let text = match error {
        Error::Api(Problem { detail: Some(detail), .. }) => detail.clone(),
        other => other.to_string(),
    };
    let printable = |character: char| if character.is_ascii_graphic() { character } else { ' ' };
    text.chars().map(printable).take(DETAIL_CHARACTERS_MAX).collect()
}
