//! Self-documenting HTTP routes. The same table is used to serve requests and to generate
//! `/openapi.json`.

use super::openapi::Route;
use axum::Router;
use axum::handler::Handler;
use axum::routing::{get, post, put};
use std::fmt;

/// A route's entry in `/openapi.json`.
#[derive(Clone, Debug)]
pub(crate) struct Documented {
    pub(crate) path: &'static str,
    pub(crate) method: &'static str,
    pub(crate) route: Route,
}

/// An application's HTTP routes with their descriptions. Every route requires a description, so the
/// OpenAPI document is always complete.
///
/// Handlers are `axum` 0.8 handlers, so add that version to your `Cargo.toml`. A handler can get
/// the client's address with `Extension<ConnectInfo<IpAddr>>`. For IPv6, this is only the network
/// prefix.
pub struct AppRoutes<S = ()> {
    router: Router<S>,
    documented: Vec<Documented>,
}

impl<S> fmt::Debug for AppRoutes<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("AppRoutes").field("documented", &self.documented).finish_non_exhaustive()
    }
}

impl<S: Clone + Send + Sync + 'static> Default for AppRoutes<S> {
    fn default() -> Self {
        Self { router: Router::new(), documented: Vec::new() }
    }
}

impl<S: Clone + Send + Sync + 'static> AppRoutes<S> {
    /// Creates an empty set of routes.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a GET route. A path segment such as `{room}` is a parameter.
    #[must_use]
    pub fn get<H: Handler<T, S>, T: 'static>(self, path: &'static str, route: Route, handler: H) -> Self {
        let Self { router, documented } = self;
        Self { router: router.route(path, get(handler)), documented }.document(path, "get", route)
    }

    /// Adds a POST route.
    #[must_use]
    pub fn post<H: Handler<T, S>, T: 'static>(self, path: &'static str, route: Route, handler: H) -> Self {
        let Self { router, documented } = self;
        Self { router: router.route(path, post(handler)), documented }.document(path, "post", route)
    }

    /// Adds a PUT route.
    #[must_use]
    pub(super) fn put<H: Handler<T, S>, T: 'static>(
        self,
        path: &'static str,
        route: Route,
        handler: H,
    ) -> Self {
        let Self { router, documented } = self;
        Self { router: router.route(path, put(handler)), documented }.document(path, "put", route)
    }

    /// Provides the state that the handlers extract.
    #[must_use]
    pub fn with_state<T>(self, state: S) -> AppRoutes<T> {
        AppRoutes { router: self.router.with_state(state), documented: self.documented }
    }

    /// Combines two sets of routes.
    #[must_use]
    pub fn merge(mut self, other: Self) -> Self {
        self.documented.extend(other.documented);
        Self { router: self.router.merge(other.router), documented: self.documented }
    }

    /// Modifies the underlying router, for example to add middleware or a fallback. Paths that a
    /// fallback serves do not appear in the OpenAPI document.
    #[must_use]
    pub fn map(self, change: impl FnOnce(Router<S>) -> Router<S>) -> Self {
        Self { router: change(self.router), documented: self.documented }
    }

    /// Returns the router and the descriptions of its routes.
    pub(crate) fn into_parts(self) -> (Router<S>, Vec<Documented>) {
        (self.router, self.documented)
    }

    fn document(mut self, path: &'static str, method: &'static str, route: Route) -> Self {
        self.documented.push(Documented { path, method, route });
        self
    }
}
