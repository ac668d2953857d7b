//! Limits the memory used by large responses that clients have not read yet, so that a client
//! cannot exhaust memory by sending requests and never reading (B1).

use super::connection_permits::{Caller, UNREAD_BYTES_MAX, UNREAD_FROM_ONE_ADDRESS_MAX};
use super::error;
use axum::body::{Body, Bytes, HttpBody as _};
use axum::extract::{Request, State};
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use http_body_util::BodyExt as _;
use outvote_util::bounds::largest_above;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// This many bytes of each response are exempt from the budget, so that large responses cannot
/// block small ones. The connection limit bounds the exempt memory.
const SHORT_ANSWER_BYTES: u64 = 32 << 10;
/// How long to wait for evicted connections to close and release their budget.
const EVICTIONS_MAX: Duration = Duration::from_secs(1);

/// The memory budget for unread responses, shared by all connections.
#[derive(Clone)]
pub(crate) struct ResponseBudget {
    bytes: Arc<Semaphore>,
    /// The responses that hold budget or are about to, oldest first. Some entries may already have
    /// released theirs. An evicted response is removed immediately, so that the remaining ones fit
    /// and none is evicted twice for the same new response.
    unread: Arc<Mutex<Vec<Weak<UnreadResponse>>>>,
}

impl Default for ResponseBudget {
    fn default() -> Self {
        Self { bytes: Arc::new(Semaphore::new(UNREAD_BYTES_MAX as usize)), unread: Arc::default() }
    }
}

/// A large response that the client has not fully read.
struct UnreadResponse {
    from: IpAddr,
    bytes: u32,
    /// Closes the response's connection when notified.
    evict_signal: Arc<Notify>,
    /// Marks the request as in progress, so that the connection does not count as idle.
    _request: Arc<()>,
    /// The response's share of the per-address budget.
    _own: OwnedSemaphorePermit,
}

/// A response and its share of the global budget. The tuple's order releases the share right after
/// the response is dropped.
type ChargedResponse = (Arc<UnreadResponse>, OwnedSemaphorePermit);

impl ResponseBudget {
    fn unread(&self) -> MutexGuard<'_, Vec<Weak<UnreadResponse>>> {
        // Entries are added and removed in single steps, so the list is valid even if the mutex is
        // poisoned.
        self.unread.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reserves `bytes` of the budget, evicting other responses if necessary. Returns `None` if
    /// that is not possible.
    async fn take(&self, caller: &Caller, bytes: u32) -> Option<ChargedResponse> {
        let own = Arc::clone(&caller.unread).try_acquire_many_owned(bytes).ok()?;
        let evict_signal = Arc::clone(&caller.evict_signal);
        let request = caller.activity.begin();
        let answer =
            Arc::new(UnreadResponse { from: caller.from, bytes, evict_signal, _request: request, _own: own });
        if !self.try_register(&answer) {
            return None;
        }
        let room = Arc::clone(&self.bytes).acquire_many_owned(bytes);
        let room = tokio::time::timeout(EVICTIONS_MAX, room).await.ok()?.ok()?;
        Some((answer, room))
    }

    /// Registers a new response if it fits into the budget, or will fit after evictions. Returns
    /// false otherwise.
    ///
    /// B1: the address with the most unread bytes loses its oldest responses to an address with
    /// fewer. Otherwise, a few addresses that read very slowly could block the web app for everyone
    /// else for hours. Loopback addresses are never evicted, because all users behind a local proxy
    /// share them.
    fn try_register(&self, newcomer: &Arc<UnreadResponse>) -> bool {
        let max = UNREAD_BYTES_MAX as usize;
        let bytes = newcomer.bytes as usize;
        let mut unread = self.unread();
        let mut by_address = BTreeMap::<IpAddr, usize>::new();
        unread.retain(|answer| answer.strong_count() > 0);
        for answer in unread.iter().filter_map(Weak::upgrade) {
            *by_address.entry(answer.from).or_default() += answer.bytes as usize;
        }
        let mut all = by_address.values().sum::<usize>() + bytes;
        if all > max {
            // The evicted address must still hold at least as much as the new one afterwards, so
            // that two addresses cannot keep evicting each other.
            let enough = by_address.get(&newcomer.from).copied().unwrap_or_default() + 2 * bytes;
            let others = by_address.into_iter().filter(|(other, _)| !other.is_loopback());
            let others = others.map(|(other, theirs)| (theirs, other));
            let Some(largest) = largest_above(others, enough) else { return false };
            unread.retain(|answer| {
                let Some(answer) = answer.upgrade() else { return false };
                let keep = all <= max || answer.from != largest;
                if !keep {
                    answer.evict_signal.notify_one();
                    all -= answer.bytes as usize;
                }
                keep
            });
        }
        unread.push(Arc::downgrade(newcomer));
        true
    }
}

/// A response's bytes, which hold their budget until the kernel has accepted all of them or the
/// connection has closed.
struct ResponseBytes {
    bytes: Bytes,
    _taken: Arc<ChargedResponse>,
}

impl AsRef<[u8]> for ResponseBytes {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Middleware that charges each large response to the budget until it has been sent.
pub(crate) async fn hold(State(room): State<ResponseBudget>, request: Request, next: Next) -> Response {
    let caller = request.extensions().get::<Caller>().cloned().unwrap_or_default();
    let response = next.run(request).await;
    let Some(length) = response.body().size_hint().exact() else {
        // A streaming response needs no budget, because its chunks are produced on demand. Its
        // request counts as in progress until the stream ends.
        let request = caller.activity.begin();
        let piece = move |frame| {
            let _ = &request;
            frame
        };
        return response.map(|body| Body::new(body.map_frame(piece)));
    };
    if length <= SHORT_ANSWER_BYTES {
        return response;
    }
    // A response that exceeds the per-address budget is charged that entire budget.
    let bytes = u32::try_from(length - SHORT_ANSWER_BYTES).unwrap_or(u32::MAX);
    let Some(taken) = room.take(&caller, bytes.min(UNREAD_FROM_ONE_ADDRESS_MAX)).await else {
        return error::busy("too many responses are waiting for clients to read them");
    };
    let taken = Arc::new(taken);
    let held = move |bytes| Bytes::from_owner(ResponseBytes { bytes, _taken: Arc::clone(&taken) });
    let mut response = response.map(|body| Body::new(body.map_frame(move |frame| frame.map_data(&held))));
    // The wrapped body does not report its length, so set the header explicitly.
    response.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from(length));
    response
}
