//! The chat's part of the library's carrier: whose requests it stores, and who sees them.

use super::listing::{Requests, rooms, shown_in};
use super::subject::Subject;
use crate::registration::UNCONFIRMED_REQUESTS;
use crate::wall_clock::wall;
use outvote::NodeHandle;
use outvote::replica::ApiError;
use outvote::unstable::local::read_state;
use outvote::unstable::unconfirmed::{self, Admission, Carrier, Policy};
use outvote_chat_core::readers::may_read;
use outvote_chat_core::writers::{account_of, is_writer};
use outvote_operator::unstable::web::Gateway;
use outvote_sdk::PublicKey;
use outvote_sdk::client::untyped::Outcome;
use outvote_sdk::protocol::{Request, encode};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{broadcast, mpsc};

/// The number of hints that wait for the event streams.
const HINTS_MAX: usize = 256;

/// The news that a room has another message or withdrawal.
#[derive(Clone, Debug)]
pub(crate) struct Hint {
    pub(crate) room: Arc<str>,
    /// The new message, if it is shown to the room's readers.
    pub(crate) message: Option<Arc<StoredMessage>>,
}

/// What a push needs to know about an unconfirmed message.
#[derive(Debug)]
pub(crate) struct StoredMessage {
    /// The index of its withdrawal.
    pub(crate) name: u64,
    pub(crate) device: PublicKey,
    pub(crate) notify: Vec<PublicKey>,
}

pub(crate) type Refusal = unconfirmed::Refusal<ApiError>;

/// One replica's unconfirmed requests.
pub(crate) struct Unconfirmed(Carrier<Devices>);

impl Unconfirmed {
    /// Loads the stored requests, and starts the tasks, which end when the node stops.
    pub(crate) fn start(
        handle: &NodeHandle,
        timeout: Option<Duration>,
        forwarded: mpsc::Receiver<Vec<u8>>,
    ) -> Arc<Self> {
        let hints = broadcast::Sender::new(HINTS_MAX);
        let policy = Devices { gateway: Gateway::new(handle, timeout), timeout, hints };
        let service = Arc::new(Self(Carrier::open(handle, UNCONFIRMED_REQUESTS.path(handle.home()), policy)));
        let task = Arc::clone(&service);
        tokio::spawn(async move { task.0.run(forwarded).await });
        service
    }

    pub(crate) const fn handle(&self) -> &NodeHandle {
        self.0.handle()
    }

    pub(crate) fn hints(&self) -> broadcast::Receiver<Hint> {
        self.0.policy().hints.subscribe()
    }

    /// U11: returns the encoded withdrawals and messages in the rooms that this user may read.
    pub(crate) async fn shown_to(&self, user: PublicKey) -> Option<Vec<Vec<u8>>> {
        let mut rooms = rooms(&*self.0.store().await);
        if !rooms.is_empty() {
            let readable = read_state(self.handle(), move |state| {
                rooms.retain(|room| may_read(&user, room, state));
                rooms
            });
            rooms = readable.await?;
        }
        Some(shown_in(&*self.0.store().await, &rooms).iter().map(|record| encode(&record.request)).collect())
    }

    /// U7: checks a request, and returns once it is on disk.
    pub(crate) async fn admit(&self, request: Request) -> Result<(), Refusal> {
        self.0.admit(request).await
    }
}

/// Takes the requests of registered users' devices.
struct Devices {
    /// Checks signatures, and never connects.
    gateway: Gateway,
    /// The timeout of the gateways that submit.
    timeout: Option<Duration>,
    hints: broadcast::Sender<Hint>,
}

impl Policy for Devices {
    type Subject = Option<Subject>;
    type Error = ApiError;
    type Submitter = Gateway;

    fn subject(request: &Request) -> Option<Subject> {
        Subject::of(request)
    }

    async fn check(&self, request: &Request) -> Result<Admission, Refusal> {
        self.gateway.check(request).await.map_err(Refusal::Invalid)?;
        let device = request.body.session;
        let room = Subject::of(request).as_ref().and_then(Subject::audience).map(String::from);
        let lookup = read_state(self.gateway.handle(), move |state| {
            let is_shown = room.is_some_and(|room| is_writer(&device, &room, wall(), state));
            account_of(&device, state).map(|account| Admission { account, is_shown })
        });
        lookup.await.ok_or(Refusal::Unavailable)?.ok_or(Refusal::Stranger)
    }

    fn on_stored(&self, request: &Request, admission: Admission, store: &Requests) {
        let subject = Subject::of(request).filter(|_| admission.is_shown);
        let Some(room) = subject.as_ref().and_then(Subject::audience) else { return };
        let mut hint = Hint { room: room.into(), message: None };
        let device = request.body.session;
        let name = (device, request.body.nonce);
        if let Some(Subject::Message { room, index, notify }) = subject
            && shown_in(store, &[room].into()).iter().any(|shown| shown.name() == name)
        {
            hint.message = Some(Arc::new(StoredMessage { name: index, device, notify }));
        }
        // Sending fails only if nobody listens.
        let _ = self.hints.send(hint);
    }

    fn submitter(&self) -> Gateway {
        Gateway::new(self.gateway.handle(), self.timeout)
    }

    async fn submit(&self, gateway: &Gateway, request: Request) -> bool {
        gateway.submit(request).await.is_ok_and(|(_, finished)| !matches!(finished.outcome, Outcome::Pending))
    }
}
