//! Follows a cluster's [`Health`] with little traffic.

use super::Health;
use outvote_client::{Client, ClientError};
use std::convert::Infallible;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

/// How often the client's own condition is read, which costs no traffic.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// The pause between two surveys doubles while nothing changes, because a status has kilobytes.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// A stream of a cluster's [`Health`], from [`Health::watch`].
#[derive(Debug)]
pub struct HealthWatch {
    latest: watch::Receiver<Option<Health>>,
    /// Dropping this stops the task.
    _task: JoinSet<Result<Infallible, ClientError>>,
}

impl Health {
    /// Follows the health of the client's cluster. The replicas are asked again when a connection
    /// opens or closes, when the client's requests stall, and at least once a minute.
    ///
    /// # Panics
    /// Panics outside a Tokio runtime.
    #[must_use]
    pub fn watch(client: &Client) -> HealthWatch {
        let (sender, latest) = watch::channel(None);
        let mut task = JoinSet::new();
        task.spawn(follow(client.clone(), sender));
        HealthWatch { latest, _task: task }
    }
}

impl HealthWatch {
    /// Returns the current health, and then waits for each change. Returns `None` once the client
    /// has shut down. This method is cancel safe.
    pub async fn next(&mut self) -> Option<Health> {
        self.latest.changed().await.ok()?;
        self.latest.borrow_and_update().clone()
    }
}

/// The facts whose change suggests that the health has changed too. An update or a restore is among
/// them, because it closes that member's connection.
#[derive(PartialEq, Eq)]
struct Symptoms {
    connected: Vec<bool>,
    is_stalled: bool,
}

impl Symptoms {
    async fn of(client: &Client) -> Result<Self, ClientError> {
        let connected = client.connections().await?.iter().map(|state| state.up).collect();
        Ok(Self { connected, is_stalled: client.is_stalled().await })
    }
}

async fn follow(client: Client, latest: watch::Sender<Option<Health>>) -> Result<Infallible, ClientError> {
    let mut pause = FIRST_PAUSE;
    loop {
        let symptoms = Symptoms::of(&client).await?;
        let health = Some(Health::of(&client).await?);
        let is_new = latest.send_if_modified(|known| std::mem::replace(known, health.clone()) != health);
        pause = if is_new { FIRST_PAUSE } else { LONGEST_PAUSE.min(2 * pause) };
        let due = Instant::now() + pause;
        while Instant::now() < due {
            sleep(CHECK_INTERVAL).await;
            if Symptoms::of(&client).await? != symptoms {
                pause = FIRST_PAUSE / 2;
                break;
            }
        }
    }
}
