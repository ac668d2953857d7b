//! Serves browsers, from the replica's HTTP server or from the application's own.

use crate::common::failure::Failure;
use crate::common::files::cannot;
use axum::body::Bytes;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::routing::get;
use outvote::{AppRoutes, NodeHandle};
use outvote_node::{PagePolicy, mountable_router};
use std::fs;
use std::path::{Path, PathBuf};

/// Returns the routes for the JavaScript client, to merge into your own axum 0.8 server, as in
/// `Router::new().merge(web_api(replica.handle(), &["app.example.org"]))`.
///
/// `hosts` lists the host names of your server and of any other pages that use it, as
/// [`Program::allow_origin`](crate::Program::allow_origin) does. A server that is reached as
/// `localhost` or by its IP address needs no entry.
///
/// The routes are below `/api/v1/`. They have the replica's limits on requests and its protection
/// against cross-site requests, neither of which affects your own routes. The limits for each IP
/// address need `into_make_service_with_connect_info::<SocketAddr>()`. Your server or its proxy
/// must limit the number of connections, and close stalled ones.
///
/// Call this once, inside a Tokio runtime.
pub fn web_api(handle: &NodeHandle, hosts: &[&str]) -> axum::Router {
    let hosts: Vec<String> = hosts.iter().map(ToString::to_string).collect();
    mountable_router(handle, outvote_gateway::routes(handle), &hosts)
}

/// The names of the modules that `dev` writes for a page.
pub(crate) const TYPES_MODULE: &str = "types.js";
pub(crate) const CLIENT_MODULE: &str = "outvote-client.js";

#[derive(Default)]
pub(crate) struct Web {
    pub(crate) has_api: bool,
    pub(crate) files: Option<PathBuf>,
    /// The directory whose modules are served instead of those among the static files.
    pub(crate) modules: Option<PathBuf>,
    pub(crate) policy: Option<String>,
    pub(crate) hosts: Vec<String>,
}

impl Web {
    /// Checks the settings, and returns the function that builds the routes.
    pub(crate) fn routes(&self) -> Result<impl FnOnce(&NodeHandle) -> AppRoutes + use<>, Failure> {
        let has_api = self.has_api;
        let files = self.files.as_deref().map(resolve).transpose()?;
        let policy = self.policy.as_deref().map(parse_policy).transpose()?.unwrap_or_default();
        let modules = self.modules.as_deref().map(module_routes).transpose()?.unwrap_or_default();
        Ok(move |handle: &NodeHandle| {
            let api = if has_api { outvote_gateway::routes(handle) } else { AppRoutes::new() };
            api.merge(modules)
                .merge(files.map(|root| outvote_gateway::static_files(root, policy)).unwrap_or_default())
        })
    }
}

fn module_routes(directory: &Path) -> Result<AppRoutes, Failure> {
    [TYPES_MODULE, CLIENT_MODULE].into_iter().try_fold(AppRoutes::new(), |routes, name| {
        let path = directory.join(name);
        let module = Bytes::from(fs::read(&path).map_err(|error| cannot("read", &path, &error))?);
        let headers = [(CONTENT_TYPE, "text/javascript; charset=utf-8"), (CACHE_CONTROL, "no-cache")];
        let serve = move || std::future::ready((headers, module));
        Ok(routes.map(|router| router.route(&format!("/{name}"), get(serve))))
    })
}

fn parse_policy(text: &str) -> Result<PagePolicy, Failure> {
    PagePolicy::new(text).ok_or_else(|| {
        Failure::usage(
            "the text passed to `Program::content_security_policy` is not printable ASCII. Use straight \
             quotes, and write international names in Punycode (xn--)",
        )
    })
}

fn resolve(directory: &Path) -> Result<PathBuf, Failure> {
    directory.read_dir().and_then(|_| directory.canonicalize()).map_err(|error| {
        Failure::usage(format!(
            "cannot read the directory of static files, {}: {error}. Create it, or start the program in \
             the directory that contains it",
            directory.display()
        ))
    })
}
