//! Paces the queries for read marks and for the replicas' status. Those are not part of the chat's
//! state, so no watch reports them. They matter only while somebody looks at the screen.

use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// How long after a key press or a new message the user is assumed to look at the screen.
const ATTENTION_SPAN: Duration = Duration::from_secs(60);

/// The time of the last key press or new message.
#[derive(Clone)]
pub(super) struct Attention(watch::Sender<Instant>);

impl Attention {
    pub(super) fn new() -> Self {
        Self(watch::Sender::new(Instant::now()))
    }

    pub(super) fn renew(&self) {
        self.0.send_replace(Instant::now());
    }

    /// Waits for `interval`, or longer if nothing has happened for a while.
    pub(super) async fn pause(&self, interval: Duration) {
        let started = Instant::now();
        loop {
            sleep(interval).await;
            if is_pause_over(started.elapsed(), self.0.borrow().elapsed()) {
                return;
            }
        }
    }
}

/// Once the attention span has passed, each pause is as long as all earlier ones together.
fn is_pause_over(paused: Duration, idle: Duration) -> bool {
    paused * 2 >= idle.saturating_sub(ATTENTION_SPAN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unattended_screen_asks_fewer_than_twenty_times_a_day() {
        let mut asked_at = vec![0];
        for second in 1..86_400 {
            let paused = Duration::from_secs(second - asked_at[asked_at.len() - 1]);
            asked_at.extend(is_pause_over(paused, Duration::from_secs(second)).then_some(second));
        }
        let attended = asked_at.partition_point(|second| *second <= ATTENTION_SPAN.as_secs());
        assert_eq!((attended, asked_at.len() - attended), (61, 17));
    }
}
