//! Decides when a peer sends its stored commands, and how many at once.

use super::inbox::Inbox;
use super::sending::{Queue, pause_after};
use super::stalls::Deliveries;
use super::supervisor::{Running, State, until_running};
use outvote_client::{Client, Progress, SessionKey};
use outvote_sdk::application::Logic;
use outvote_sdk::{StateMachine, active_rules};
use outvote_types::Answer;
use outvote_types::limits::NONCE_WINDOW;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

/// How often a peer that cannot send looks at its connections, which costs no traffic.
pub(super) const CONNECTIONS_INTERVAL: Duration = Duration::from_millis(100);
/// How long a command waits for the voters to name their rules.
const RULES_TIMEOUT: Duration = Duration::from_secs(2);
/// The pause between two queries for the voters' rules grows while a command waits for an update.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(60);

/// The rules of this program.
pub(super) struct OwnRules {
    logic: Logic,
    version: u16,
    /// The code with which a replica rejects a command that it cannot decode.
    pub(super) malformed: Option<String>,
    shares_commands: bool,
}

impl OwnRules {
    pub(super) fn of<M: StateMachine>(machine: &M) -> Self {
        let malformed = match M::malformed() {
            Answer::Refused { code, .. } => Some(code),
            Answer::Done(_) => None,
        };
        Self { logic: machine.logic(), version: M::RULES, malformed, shares_commands: M::SHARES_COMMANDS }
    }
}

pub(super) struct Courier<'a> {
    pub(super) queue: &'a Queue,
    pub(super) rules: OwnRules,
    pub(super) key: SessionKey,
    pub(super) state: watch::Sender<State>,
}

impl Courier<'_> {
    /// Returns only if the peer ends before it has started.
    pub(super) async fn run(&self) {
        let Ok(running) = until_running(self.state.subscribe()).await else { return };
        let deliveries = Deliveries::default();
        let sharing = async {
            if self.rules.shares_commands {
                tokio::join!(self.hand_over(&running), Inbox::run(self, &running));
            }
        };
        tokio::join!(
            sharing,
            deliveries.clone().report(self.state.clone()),
            self.date_earlier_commands(&running.client),
            self.deliver(&running, &deliveries),
        );
    }

    /// Finds a block by which the commands of earlier runs were executed. Their own blocks are not
    /// stored, because a successor or a restored group numbers its blocks differently.
    async fn date_earlier_commands(&self, client: &Client) {
        if !self.queue.commands.borrow().needs_earlier_block() {
            return;
        }
        let block = loop {
            match client.read_latest(active_rules::QUERY).await {
                Ok(response) => break response.sequence,
                Err(error) => pause_after(&error.into()).await,
            }
        };
        self.queue.commands.send_modify(|commands| commands.earlier_block = Some(block));
    }

    async fn deliver(&self, running: &Running, deliveries: &Deliveries) {
        let mut commands = self.queue.commands.subscribe();
        let mut active = None;
        // The first round runs even without a command. It records the key's next nonce, by which a
        // later run recognises an old copy of the outbox.
        loop {
            let round = self.send_round(running, &mut active, deliveries);
            tokio::select! {
                () = round => {}
                () = self.count_while_queued(deliveries) => {}
            }
            self.wait_for_update(&running.client, active.as_ref()).await;
            drop(commands.wait_for(|commands| commands.queued > 0).await);
        }
    }

    /// Lets the health notice that the queue does not move. Never returns.
    async fn count_while_queued(&self, deliveries: &Deliveries) {
        let mut commands = self.queue.commands.subscribe();
        loop {
            drop(commands.wait_for(|commands| commands.queued > 0).await);
            deliveries.count(async { drop(commands.wait_for(|commands| commands.queued == 0).await) }).await;
        }
    }

    /// Sends the next commands, and waits for their outcomes. `active` is the voters' last response
    /// about their rules.
    async fn send_round(&self, running: &Running, active: &mut Option<Answer>, deliveries: &Deliveries) {
        loop {
            // The group would reject the commands of a friend whom a voter has yet to add.
            while !(can_confirm(running).await && self.state.borrow().members.includes_me()) {
                sleep(CONNECTIONS_INTERVAL).await;
            }
            if !self.is_own(active.as_ref()) {
                *active = ask_for_rules(&running.client).await;
            }
            if self.rules.shares_commands {
                self.wait_for_turn(running).await;
            }
            // Voters with other rules may be unable to decode a command yet. It then has to keep
            // its place in the queue, so the next one cannot be sent with it.
            let is_own = self.is_own(active.as_ref());
            let limit = if is_own { NONCE_WINDOW as usize } else { 1 };
            let defer_on = self.rules.malformed.as_deref().filter(|_| !is_own);
            let report = |progress| {
                if !matches!(progress, Progress::Sending(_)) {
                    deliveries.on_progress();
                }
                self.queue.on_progress(progress);
            };
            match self.queue.outbox.deliver_round(&running.client, limit, defer_on, report).await {
                Ok(()) => return,
                Err(error) => pause_after(&error).await,
            }
        }
    }

    pub(super) fn is_own(&self, active: Option<&Answer>) -> bool {
        let Some(Answer::Done(bytes)) = active else { return false };
        active_rules::includes(bytes, self.rules.logic, self.rules.version)
    }

    /// If a command is deferred, waits until it is cancelled, or until the voters' rules differ
    /// from those that could not decode it.
    async fn wait_for_update(&self, client: &Client, rejecting: Option<&Answer>) {
        let since = Instant::now();
        let updated = async {
            loop {
                sleep((since.elapsed() / 4).clamp(FIRST_PAUSE, LONGEST_PAUSE)).await;
                if ask_for_rules(client).await.is_some_and(|active| Some(&active) != rejecting) {
                    return;
                }
            }
        };
        let mut commands = self.queue.commands.subscribe();
        tokio::select! {
            () = async { drop(commands.wait_for(|commands| commands.deferred.is_none()).await) } => {}
            () = updated => self.queue.commands.send_modify(|commands| commands.deferred = None),
        }
    }
}

pub(super) async fn ask_for_rules(client: &Client) -> Option<Answer> {
    Some(timeout(RULES_TIMEOUT, client.read_stale(active_rules::QUERY)).await.ok()?.ok()?.answer)
}

/// Returns false while this peer reaches too few voters to learn any outcome. Its commands then
/// stay on the device, where they can be cancelled.
async fn can_confirm(running: &Running) -> bool {
    // A voter always reaches itself, which helps only in a group of one.
    let least = if running.node.place().is_some() { 2 } else { 1 };
    running.reaches(|quorum| quorum.weak().max(least).min(quorum.n())).await
}
