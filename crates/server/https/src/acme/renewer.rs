//! The task that keeps the ACME certificate current while the replica runs.

use super::authority::Authority;
use super::failure::{Failure, problem_type};
use super::http_client::HttpClient;
use super::order::order;
use super::schedule::{Schedule, Step};
use super::store::Store;
use crate::certificate::Certificate;
use crate::clock::{self, MINUTE};
use crate::error::Error;
use crate::resolver::Resolver;
use crate::tls_client;
use futures_util::FutureExt as _;
use instant_acme::{Account, CertificateIdentifier, NewAccount};
use outvote_node::{HttpsConfig, HttpsHost};
use std::panic::AssertUnwindSafe;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The first and the longest pause after an attempt that ordered nothing, for example because the
/// network was not up yet. Such attempts do not count towards the authority's limits.
const RETRY_MIN: u64 = 5;
const RETRY_MAX: u64 = 15 * MINUTE;
/// The longest sleep. Timers stop while a machine is suspended, but certificates keep ageing.
const SLEEP_MAX: u64 = MINUTE;

pub(crate) struct Renewer {
    host: HttpsHost,
    authority: Authority,
    store: Store,
    resolver: Arc<Resolver>,
    certificate: Option<Certificate>,
    schedule: Schedule,
    retry_pause: u64,
    /// The pause that the authority asked for, in seconds.
    retry_after: Arc<AtomicU64>,
}

impl Renewer {
    /// Serves the saved certificate, if there is one.
    pub(crate) fn new(home: &Path, config: &HttpsConfig, resolver: Arc<Resolver>) -> Result<Self, Error> {
        let authority = Authority::of(home, config)?;
        let store = Store::new(home, &authority, &config.host);
        let certificate = store.certificate().unwrap_or_else(|error| {
            tracing::warn!("a new HTTPS certificate is needed: {error}");
            None
        });
        certificate.iter().for_each(|certificate| resolver.set(certificate));
        Ok(Self {
            host: config.host.clone(),
            authority,
            schedule: store.schedule(),
            store,
            resolver,
            certificate,
            retry_pause: RETRY_MIN,
            retry_after: Arc::default(),
        })
    }

    pub(crate) async fn run(mut self) {
        if self.schedule.next_order_at > clock::now() {
            self.log_failure();
        }
        loop {
            let now = clock::now();
            match self.schedule.next_step(self.certificate.as_ref().map(|it| &it.fields), now) {
                Step::Order => self.renew().await,
                Step::CheckRenewalInfo => self.check_renewal_info().await,
                Step::WaitUntil(time) => {
                    tokio::time::sleep(Duration::from_secs((time - now).min(SLEEP_MAX))).await
                }
            }
        }
    }

    async fn renew(&mut self) {
        // A response that makes the ACME library panic must not stop the replica.
        let result = AssertUnwindSafe(self.try_renew()).catch_unwind().await.unwrap_or_else(|_| {
            Err(Failure::new("the ACME client panicked", "please report the message above"))
        });
        if let Err(failure) = result {
            let pause = self.retry_after.swap(0, Ordering::Relaxed).max(self.retry_pause);
            self.retry_pause = (2 * self.retry_pause).min(RETRY_MAX);
            self.schedule.on_failure(failure, pause, clock::now());
            self.save_schedule().await;
            self.log_failure();
        }
    }

    async fn try_renew(&mut self) -> Result<(), Failure> {
        let account = self.account().await?;
        self.schedule.on_order_started(clock::now());
        let schedule = self.schedule.clone();
        self.save(move |store| store.save_schedule(&schedule)).await?;
        tracing::info!("ordering a certificate for {} from {}", self.host.name(), self.authority.directory);
        let pem =
            order(&account, &self.host, self.certificate_id(), &self.resolver).await.map_err(|error| {
                if problem_type(&error.error) == Some("accountDoesNotExist") {
                    self.store.forget_account();
                }
                Failure::of_order(&self.host, &error)
            })?;
        let certificate = self.store.parse_certificate(pem.as_bytes()).map_err(|error| {
            Failure::new(
                format!("the authority issued an unusable certificate: {error}"),
                "use another authority",
            )
        })?;
        // Use the certificate even if it cannot be saved, because the authority has counted it.
        if let Err(Failure { problem, fix }) = self.save(move |store| store.save_certificate(&pem)).await {
            tracing::error!(
                "the new HTTPS certificate will be lost at the next restart: {problem}. To fix this, {fix}"
            );
        }
        self.schedule.on_issued(&certificate.fields, clock::now());
        self.save_schedule().await;
        self.resolver.set(&certificate);
        let until = clock::format(certificate.fields.not_after);
        tracing::info!("received a certificate for {}, which is valid until {until}", self.host.name());
        self.certificate = Some(certificate);
        self.retry_pause = RETRY_MIN;
        Ok(())
    }

    /// Connects to the authority with the saved account, or registers a new one.
    async fn account(&self) -> Result<Account, Failure> {
        let tls = tls_client::trusting(self.authority.root.as_deref());
        let tls = tls.map_err(|error| Failure::new(error, "provide the authority's root certificate"))?;
        let builder =
            Account::builder_with_http(Box::new(HttpClient::new(tls, Arc::clone(&self.retry_after))));
        let unreachable = |error| Failure::unreachable(&self.authority.directory, &error);
        if let Some(credentials) = self.store.account() {
            return builder.from_credentials(credentials).await.map_err(unreachable);
        }
        // Registrations are limited too, so first make sure that the account can be saved.
        let schedule = self.schedule.clone();
        self.save(move |store| store.save_schedule(&schedule)).await?;
        let request = NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let created = builder.create(&request, self.authority.directory.clone(), None).await;
        let (account, credentials) = created.map_err(unreachable)?;
        self.save(move |store| store.save_account(&credentials)).await?;
        Ok(account)
    }

    /// Without renewal information, the certificate is renewed at half its lifetime.
    async fn check_renewal_info(&mut self) {
        let request = async { self.account().await.ok()?.renewal_info(&self.certificate_id()?).await.ok() };
        let response = AssertUnwindSafe(request).catch_unwind().await.ok().flatten();
        if let Some((info, _)) = &response
            && let Some(certificate) = &self.certificate
        {
            let window =
                (clock::seconds(info.suggested_window.start), clock::seconds(info.suggested_window.end));
            self.schedule.on_renewal_window(&certificate.fields, window);
        }
        self.schedule.on_checked(response.map(|(_, interval)| interval.as_secs()), clock::now());
        self.save_schedule().await;
    }

    fn certificate_id(&self) -> Option<CertificateIdentifier<'static>> {
        let fields = &self.certificate.as_ref()?.fields;
        Some(CertificateIdentifier::new(fields.authority_key.clone()?.into(), fields.serial.clone().into()))
    }

    async fn save_schedule(&self) {
        let schedule = self.schedule.clone();
        // The schedule in memory still applies, and no order starts until it can be saved.
        let _ = self.save(move |store| store.save_schedule(&schedule)).await;
    }

    /// Writes to the store without blocking the HTTP server's threads.
    async fn save(
        &self,
        write: impl FnOnce(&Store) -> Result<(), Error> + Send + 'static,
    ) -> Result<(), Failure> {
        let store = self.store.clone();
        let result =
            tokio::task::spawn_blocking(move || write(&store).map_err(|error| error.to_string())).await;
        let result = result.unwrap_or_else(|error| Err(error.to_string()));
        result.map_err(|problem| Failure::new(problem, "make keys/https/ writable, and check the free space"))
    }

    fn log_failure(&self) {
        let Some(Failure { problem, fix }) = &self.schedule.failure else { return };
        tracing::error!(
            "cannot get an HTTPS certificate: {problem}. To fix this, {fix}. The next attempt is at {}",
            clock::format(self.schedule.next_order_at)
        );
    }
}
