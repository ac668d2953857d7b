//! Prepares routes for an HTTP server that the application runs itself.

use super::connection_permits::{Caller, UNREAD_FROM_ONE_ADDRESS_MAX};
use super::guard::Guards;
use super::{ANSWER_TIMEOUT, AppRoutes, blobs, with_middleware};
use crate::serving::NodeHandle;
use axum::extract::{ConnectInfo, Request, State};
use axum::{Router, middleware};
use outvote_transport::limits::network;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::sync::Semaphore;

/// Returns `routes` and the routes for blobs, behind the limits and checks of the replica's own
/// server. `hosts` are allowed in addition to `network.http_hosts`.
pub fn mountable_router(handle: &NodeHandle, routes: AppRoutes, hosts: &[String]) -> Router {
    let (router, _) = routes.merge(blobs::routes(handle)).into_parts();
    let guards = Guards::new(handle, &[handle.http_hosts(), hosts].concat());
    with_middleware(router, guards, ANSWER_TIMEOUT)
        .layer(middleware::map_request_with_state(AddressBudgets::default(), identify))
        // Otherwise, the middleware would also handle the application's unknown paths.
        .reset_fallback()
}

/// The budget for unread responses of each address that has a request in progress.
#[derive(Clone, Default)]
struct AddressBudgets(Arc<Mutex<BTreeMap<IpAddr, Arc<Semaphore>>>>);

impl AddressBudgets {
    fn of(&self, from: IpAddr) -> Arc<Semaphore> {
        // Entries are added and removed in single steps, so a poisoned map is still valid.
        let mut budgets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        budgets.retain(|_, budget| Arc::strong_count(budget) > 1);
        let new = || Arc::new(Semaphore::new(UNREAD_FROM_ONE_ADDRESS_MAX as usize));
        Arc::clone(budgets.entry(from).or_insert_with(new))
    }
}

/// Passes the client's address on to the limits for each address. If the server does not report
/// it, all clients count as one local proxy.
async fn identify(State(budgets): State<AddressBudgets>, mut request: Request) -> Request {
    if let Some(&ConnectInfo(peer)) = request.extensions().get::<ConnectInfo<SocketAddr>>() {
        let mut caller = Caller::of(network(peer.ip()));
        if !caller.from.is_loopback() {
            caller.unread = budgets.of(caller.from);
        }
        request.extensions_mut().insert(ConnectInfo(caller.from));
        request.extensions_mut().insert(caller);
    }
    request
}
