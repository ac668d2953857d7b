//! A certificate that the owner provides as files, which are read again when they change.

use crate::certificate::{self, Certificate};
use crate::clock;
use crate::error::Error;
use crate::resolver::Resolver;
use crate::trust;
use outvote_node::{HttpsConfig, HttpsHost};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// How often the files are read. Comparing contents also detects swapped symbolic links, which
/// certbot and Kubernetes use.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The paths of the certificate chain and its key.
#[derive(Clone, Debug)]
pub(crate) struct CertificateFiles {
    cert: PathBuf,
    key: PathBuf,
    host: HttpsHost,
}

impl CertificateFiles {
    /// Returns `None` if the settings name no files.
    pub(crate) fn of(home: &Path, config: &HttpsConfig) -> Option<Self> {
        let cert = home.join(config.cert.as_ref()?);
        let key = home.join(config.key.as_ref()?);
        Some(Self { cert, key, host: config.host.clone() })
    }

    pub(crate) fn load(&self) -> Result<Certificate, Error> {
        let chain = certificate::read(&self.cert)?;
        let key = certificate::read(&self.key)?;
        Certificate::parse(&self.cert, &chain, &self.key, &key, &self.host)
    }
}

/// Keeps a resolver up to date with the files.
pub(crate) struct FileWatcher {
    files: CertificateFiles,
    resolver: Arc<Resolver>,
    served: Option<Certificate>,
    /// The kind of problem that was logged last, so that it is logged only once.
    logged: Option<std::mem::Discriminant<Error>>,
}

impl FileWatcher {
    /// Loads the files for the first time. A problem is only logged, because an expired web
    /// certificate must not stop the replica from voting.
    pub(crate) fn new(files: CertificateFiles, resolver: Arc<Resolver>) -> Self {
        let mut watcher = Self { files, resolver, served: None, logged: None };
        watcher.update(watcher.files.load());
        watcher
    }

    pub(crate) async fn run(mut self) {
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let files = self.files.clone();
            if let Ok(loaded) = tokio::task::spawn_blocking(move || files.load()).await {
                self.update(loaded);
            }
        }
    }

    fn update(&mut self, loaded: Result<Certificate, Error>) {
        let problem = loaded.and_then(|certificate| self.offer(certificate)).err();
        let kind = problem.as_ref().map(std::mem::discriminant);
        if let Some(problem) = problem.filter(|_| kind != self.logged) {
            if self.is_serving_valid_certificate() {
                tracing::warn!("keeping the previous HTTPS certificate: {problem}");
            } else {
                tracing::error!("HTTPS does not work: {problem}");
            }
        }
        self.logged = kind;
    }

    /// Serves the certificate, unless it would replace a valid one with an invalid one.
    fn offer(&mut self, certificate: Certificate) -> Result<(), Error> {
        let validity = certificate.check_time(clock::now());
        let is_new = self.served.as_ref().is_none_or(|served| served.key.cert != certificate.key.cert);
        if is_new && (validity.is_ok() || !self.is_serving_valid_certificate()) {
            let until = clock::format(certificate.fields.not_after);
            tracing::info!("loaded the certificate for {}, which is valid until {until}", self.files.host);
            self.resolver.set(&certificate);
            // The chain is served anyway, because the users' devices may trust other roots.
            if let Some(chain) =
                validity.is_ok().then(|| trust::check(&certificate)).filter(|chain| !chain.ok)
            {
                tracing::warn!("{}: {}", chain.message, chain.fix);
            }
            self.served = Some(certificate);
        }
        validity
    }

    fn is_serving_valid_certificate(&self) -> bool {
        self.served.as_ref().is_some_and(|served| served.check_time(clock::now()).is_ok())
    }
}
