//! The HTTPS checks of `doctor`: the state of the certificate, and whether the public address leads
//! to this replica. They change nothing, and never contact the certificate authority.

use crate::acme::{self, Authority, Store};
use crate::certificate::Certificate;
use crate::clock::{self, DAY};
use crate::error::Error;
use crate::files::CertificateFiles;
use crate::{reachability, trust};
use outvote_node::HttpsConfig;
use std::path::Path;

/// A certificate from files gets a reminder this long before it expires, or at a quarter of its
/// lifetime if that is shorter.
const EXPIRY_NOTICE: u64 = 14 * DAY;

/// The result of one check.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Check {
    /// The subject of the check.
    pub subject: &'static str,
    /// True if the check passed.
    pub ok: bool,
    /// A description of the result.
    pub message: String,
    /// The suggested action. Empty if none is needed.
    pub fix: String,
}

impl Check {
    fn certificate(ok: bool, message: impl ToString, fix: impl Into<String>) -> Self {
        Self { subject: "HTTPS certificate", ok, message: message.to_string(), fix: fix.into() }
    }
}

/// Checks the certificate of the replica directory `home`. If the replica is running, also connects
/// to its public address.
pub async fn diagnose(home: &Path, config: &HttpsConfig, is_running: bool) -> Vec<Check> {
    let (certificate, check) = match CertificateFiles::of(home, config) {
        Some(files) => from_files(&files),
        None if config.behind_proxy => (None, Check::certificate(true, "the reverse proxy holds it", "")),
        None => from_authority(home, config)
            .unwrap_or_else(|error| (None, Check::certificate(false, error, "fix the error above"))),
    };
    let mut checks = vec![check];
    checks.extend(certificate.as_ref().map(trust::check));
    if let Some(certificate) = certificate.as_ref().filter(|_| is_running)
        && let Some(failure) = reachability::check_listener(config, certificate).await
    {
        checks.push(failure);
    } else if is_running && (config.behind_proxy || certificate.is_some()) {
        checks.push(reachability::check(&config.host, certificate.as_ref()).await);
    }
    checks
}

fn from_files(files: &CertificateFiles) -> (Option<Certificate>, Check) {
    let now = clock::now();
    match files.load().and_then(|certificate| certificate.check_time(now).map(|()| certificate)) {
        Ok(certificate) => {
            let fields = &certificate.fields;
            let is_ending = fields.not_after - now < EXPIRY_NOTICE.min(fields.lifetime() / 4);
            let fix = if is_ending { "renew it soon. The replica reloads its files by itself" } else { "" };
            let check =
                Check::certificate(true, format!("valid until {}", clock::format(fields.not_after)), fix);
            (Some(certificate), check)
        }
        Err(error) => (None, Check::certificate(false, error, "replace the files. No restart is needed")),
    }
}

fn from_authority(home: &Path, config: &HttpsConfig) -> Result<(Option<Certificate>, Check), Error> {
    if !config.accept_acme_terms {
        return Err(Error::TermsNotAccepted(acme::terms_of_service(config)));
    }
    let store = Store::new(home, &Authority::of(home, config)?, &config.host);
    let certificate = store.certificate()?;
    let schedule = store.schedule();
    let now = clock::now();
    let state = match &certificate {
        Some(certificate) => match certificate.check_time(now) {
            Ok(()) => format!("valid until {}", clock::format(certificate.fields.not_after)),
            Err(error) => error.to_string(),
        },
        None => "none has been issued yet".into(),
    };
    let certificate = certificate.filter(|certificate| certificate.check_time(now).is_ok());
    let check = match (&schedule.failure, &certificate) {
        (Some(failure), _) => Check::certificate(
            false,
            format!("{state}. The last attempt failed: {}", failure.problem),
            format!(
                "{}. The next attempt is at {}. To try sooner, stop the replica, delete {} and start it again",
                failure.fix,
                clock::format(schedule.next_order_at),
                store.schedule.display()
            ),
        ),
        (None, Some(certificate)) => {
            let renewal = clock::format(schedule.renewal_at(&certificate.fields).max(schedule.next_order_at));
            Check::certificate(true, format!("{state}, and due for automatic renewal at {renewal}"), "")
        }
        (None, None) => {
            Check::certificate(false, state, "keep the replica running, and check again in a minute")
        }
    };
    Ok((certificate, check))
}
