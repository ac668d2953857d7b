//! The options that make a replica serve its web app over HTTPS.

use crate::common::failure::Failure;
use crate::common::output::confirm;
use crate::overlay::Endpoint;
use crate::service::system_install_command;
use axum::http::Uri;
use clap::Args;
use outvote::{Node, NodeDir};
use outvote_https::{Error, Server};
use outvote_node::{HttpsConfig, HttpsHost, Settings};
use outvote_util::shell::shell_word;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

const HEADING: &str = "HTTPS";

/// The HTTPS options. They are saved in `config.toml`, so later starts do not need them.
#[derive(Clone, Debug, Default, Args)]
#[command(about = None, long_about = None)]
pub(crate) struct HttpsOptions {
    /// Serves HTTPS under this public DNS name or IP address. The certificate comes from Let's
    /// Encrypt, unless you pass --cert or --behind-proxy. These options are saved for later starts.
    #[arg(long, value_name = "HOST[:PORT]", help_heading = HEADING)]
    https: Option<HttpsHost>,
    /// Listens on this address instead of the host's port on all interfaces, for example because a
    /// router forwards port 443 to it.
    #[arg(long, value_name = "IP:PORT", requires = "https", help_heading = HEADING)]
    https_listen: Option<SocketAddr>,
    /// Uses the certificate chain in this PEM file, and reloads it when it changes.
    #[arg(long, value_name = "FILE", requires_all = ["https", "key"], help_heading = HEADING)]
    cert: Option<PathBuf>,
    /// The PEM file with the private key for --cert.
    #[arg(long, value_name = "FILE", requires = "cert", help_heading = HEADING)]
    key: Option<PathBuf>,
    /// Leaves TLS to a reverse proxy, which forwards to this replica's local HTTP address.
    #[arg(long, requires = "https", conflicts_with_all = ["cert", "key", "https_listen"], help_heading = HEADING)]
    behind_proxy: bool,
    /// Accepts the certificate authority's terms of service without asking.
    #[arg(long, requires = "https", conflicts_with_all = ["cert", "behind_proxy"], help_heading = HEADING)]
    accept_acme_terms: bool,
    /// Orders the certificate from the ACME authority with this directory URL instead of Let's
    /// Encrypt.
    #[arg(long, value_name = "URL", value_parser = https_url, requires = "https", help_heading = HEADING)]
    #[arg(conflicts_with_all = ["cert", "behind_proxy"])]
    acme_directory: Option<String>,
    /// Authenticates the ACME authority with the root certificates in this PEM file instead of the
    /// system's.
    #[arg(long, value_name = "FILE", requires = "https", help_heading = HEADING)]
    #[arg(conflicts_with_all = ["cert", "behind_proxy"])]
    acme_root: Option<PathBuf>,
    /// Stops serving HTTPS, and removes the saved options.
    #[arg(long, conflicts_with = "https", help_heading = HEADING)]
    no_https: bool,
}

impl HttpsOptions {
    /// Returns true if these options replace the saved ones.
    pub(crate) const fn is_given(&self) -> bool {
        self.https.is_some() || self.no_https
    }

    /// Checks the options and the files that they name, without asking or writing anything.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        // The paths are absolute, so the replica directory does not matter.
        self.config()?.map_or(Ok(()), |config| outvote_https::check(Path::new(""), &config).map_err(failure))
    }

    /// Saves the options in the replica directory, in place of any earlier ones. Asks the owner to
    /// accept the authority's terms if necessary. Does nothing if no option was given.
    pub(crate) fn save(&self, home: &NodeDir) -> Result<(), Failure> {
        self.check()?;
        let mut config = self.config()?;
        if let Some(config) = config.as_mut().filter(|config| config.uses_acme() && !config.accept_acme_terms)
        {
            accept_terms(home, config)?;
        }
        if config.is_some() || self.no_https {
            HttpsConfig::save(config.as_ref(), &home.config())?;
        }
        Ok(())
    }

    /// With `--no-https`, makes the node tell the other members that its web address is gone.
    pub(crate) fn withdraw_address(&self, node: Node) -> Node {
        if self.no_https { node.web_address(String::new()) } else { node }
    }

    fn config(&self) -> Result<Option<HttpsConfig>, Failure> {
        let Some(host) = &self.https else { return Ok(None) };
        // Symbolic links are kept, because certbot renews a certificate by changing a link.
        let absolute = |path: &Option<PathBuf>| {
            let path = path.as_ref().map(std::path::absolute).transpose();
            path.map_err(|error| Failure::usage(format!("cannot resolve the path of a PEM file: {error}")))
        };
        let mut config = HttpsConfig::new(host.clone());
        config.listen = self.https_listen;
        config.behind_proxy = self.behind_proxy;
        config.cert = absolute(&self.cert)?;
        config.key = absolute(&self.key)?;
        config.acme_directory.clone_from(&self.acme_directory);
        config.acme_root = absolute(&self.acme_root)?;
        config.accept_acme_terms = self.accept_acme_terms;
        Ok(Some(config))
    }
}

/// Asks the owner to accept the terms, unless they accepted those of the same authority before.
fn accept_terms(home: &NodeDir, config: &mut HttpsConfig) -> Result<(), Failure> {
    let saved = Settings::load(&home.config())?.https;
    let terms = outvote_https::terms_of_service(config);
    let question = format!(
        "This replica will request a certificate for {}. Public authorities publish the names in their \
         certificates.\nDo you accept {terms}?",
        config.host.name()
    );
    config.accept_acme_terms = saved
        .is_some_and(|saved| saved.accept_acme_terms && saved.acme_directory == config.acme_directory)
        || confirm(&question) == Some(true);
    if config.accept_acme_terms { Ok(()) } else { Err(failure(Error::TermsNotAccepted(terms))) }
}

/// Opens the HTTPS port if the replica directory has HTTPS settings, and makes the node serve it,
/// together with a relay for the cluster.
pub(crate) fn attach(
    node: Node,
    home: &NodeDir,
    settings: &Settings,
    endpoint: &mut Endpoint,
) -> Result<Node, Failure> {
    Ok(match open(home, settings, endpoint)? {
        Some(server) => server.attach(node),
        None => node,
    })
}

/// Like `attach`, but leaves the serving to the caller.
pub(crate) fn open(
    home: &NodeDir,
    settings: &Settings,
    endpoint: &mut Endpoint,
) -> Result<Option<Server>, Failure> {
    let opened = Server::open(home, settings.https.clone()).map_err(|error| match error {
        Error::PortNotPermitted(address) if cfg!(target_os = "linux") => not_permitted(address.port(), home),
        Error::PortNotPermitted(address) if cfg!(windows) => Failure::failed(format!(
            "Windows has reserved port {} for another program. Stop that program, or forward the port and add \
             `--https-listen 0.0.0.0:8443`. To start without HTTPS, pass --no-https",
            address.port()
        )),
        _ => failure(error),
    });
    let Some(mut server) = opened? else { return Ok(None) };
    tracing::info!("the public address is {}", server.host().url());
    endpoint.mount_relay(&mut server, home);
    Ok(Some(server))
}

/// Suggests `setcap` first, because `gather` has to run the replica itself while it joins.
fn not_permitted(port: u16, home: &NodeDir) -> Failure {
    let program = std::env::current_exe().unwrap_or_else(|_| "PROGRAM".into());
    Failure::usage(format!(
        "this user is not permitted to listen on port {port}. Grant that permission to the program, and \
         then run the same command again:\n  sudo setcap cap_net_bind_service=+ep {}\nOnce this machine \
         is a member, a system service can run the replica without setcap:\n  {}\nIf your router or \
         firewall forwards the port, add `--https-listen 0.0.0.0:8443` to --https instead. To turn HTTPS \
         off, pass --no-https in place of --https",
        shell_word(&program),
        system_install_command(home.root())
    ))
}

fn failure(error: Error) -> Failure {
    match error {
        Error::Config(error) => error.into(),
        Error::Listen { .. } => Failure::failed(error),
        _ => Failure::usage(error),
    }
}

/// Keeps the text as it was written, because it names the folder of the ACME account.
fn https_url(text: &str) -> Result<String, &'static str> {
    // The ACME client parses it as a `Uri`.
    let is_url = text.parse::<Uri>().is_ok_and(|url| url.scheme_str() == Some("https"));
    is_url.then(|| text.into()).ok_or("give a URL that starts with https://")
}
