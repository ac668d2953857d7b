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
/// The pause between two surveys grows while nothing changes, because a status has kilobytes.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// How long an obstacle must last before it ends `Writable`. At a membership change, the members
/// enter the new epoch a moment apart, which looks like a lost quorum.
const GRACE: Duration = Duration::from_secs(3);

/// A stream of a cluster's [`Health`], from [`Health::watch`].
#[derive(Debug)]
pub struct HealthWatch {
    latest: watch::Receiver<Option<Health>>,
    /// Dropping this stops the task.
    _task: JoinSet<Result<Infallible, ClientError>>,
}

impl Health {
    /// Follows the health of the client's cluster. The replicas are asked again when a connection
    /// opens or closes, when the members change, when the client's requests stall, and at least
    /// once a minute. An obstacle that interrupts writes for under three seconds is not reported.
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
    epoch: u64,
    connected: Vec<bool>,
    is_stalled: bool,
}

impl Symptoms {
    async fn of(client: &Client) -> Result<Self, ClientError> {
        let connected = client.connections().await?.iter().map(|state| state.up).collect();
        let epoch = client.committee().committee.epoch.0;
        Ok(Self { epoch, connected, is_stalled: client.is_stalled().await })
    }
}

/// Returns the pause after a survey that has found nothing new. An obstacle can end without a
/// symptom, as when a member has caught up, so the pause then grows more slowly.
fn longer(pause: Duration, health: &Health) -> Duration {
    let growth = if *health == Health::Writable { pause } else { pause / 4 };
    LONGEST_PAUSE.min(pause + growth)
}

/// Repeats a survey until it finds no obstacle, or until the obstacle has lasted for [`GRACE`].
async fn settled<F: Future<Output = Result<Health, ClientError>>>(
    mut survey: impl FnMut() -> F,
) -> Result<Health, ClientError> {
    let deadline = Instant::now() + GRACE;
    loop {
        let health = survey().await?;
        if health == Health::Writable || Instant::now() >= deadline {
            return Ok(health);
        }
        sleep(FIRST_PAUSE).await;
    }
}

async fn follow(client: Client, latest: watch::Sender<Option<Health>>) -> Result<Infallible, ClientError> {
    let mut pause = FIRST_PAUSE;
    loop {
        let symptoms = Symptoms::of(&client).await?;
        let was_writable = *latest.borrow() == Some(Health::Writable);
        let survey = || Health::of(&client);
        let health = if was_writable { settled(survey).await? } else { survey().await? };
        let is_new = latest.send_if_modified(|known| known.replace(health.clone()).as_ref() != Some(&health));
        pause = if is_new { FIRST_PAUSE } else { longer(pause, &health) };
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

#[cfg(test)]
mod tests {
    use super::{FIRST_PAUSE, GRACE, LONGEST_PAUSE, longer, settled};
    use crate::Health;
    use std::time::Duration;

    #[tokio::test(start_paused = true)]
    async fn only_an_obstacle_that_lasts_is_reported() {
        let obstacle = Health::CatchingUp { who: Vec::new(), needed: 1 };
        for (lasts, expected) in [(GRACE / 2, &Health::Writable), (GRACE * 2, &obstacle)] {
            let end = tokio::time::Instant::now() + lasts;
            let survey = || {
                let is_over = tokio::time::Instant::now() >= end;
                std::future::ready(Ok(if is_over { Health::Writable } else { obstacle.clone() }))
            };
            assert_eq!(settled(survey).await.unwrap(), *expected);
        }
    }

    #[test]
    fn a_banner_outlasts_its_obstacle_by_a_quarter_and_a_long_one_costs_a_survey_a_minute() {
        let health = Health::CatchingUp { who: Vec::new(), needed: 1 };
        let mut age = Duration::ZERO;
        let mut pause = FIRST_PAUSE;
        for _ in 0..20 {
            assert!(pause <= FIRST_PAUSE + age / 4, "{pause:?} after {age:?}");
            age += pause;
            pause = longer(pause, &health);
        }
        assert_eq!(pause, LONGEST_PAUSE);
    }
}
