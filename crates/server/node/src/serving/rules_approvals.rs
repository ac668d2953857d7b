//! Collects the replicas' approvals of a newer rules version automatically.
//!
//! A replica that supports a newer rules version than the cluster uses submits a switch operation
//! with its own approval. All replicas reject that operation, as older programs do, but it is still
//! recorded in a block. Upgraded replicas thus learn from the blocks which others have approved,
//! and once the approvals are sufficient, one of them submits them all together.
//!
//! None of this is persisted. A restarted replica submits its own approval again, and a replica
//! that knows more approvals responds by submitting them.

use super::{ExecutedBlock, NodeHandle};
use crate::process::{Clock, RulesStatus};
use outvote_client::{Client, ClientError, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::rules::{ApprovalCheck, RulesSwitch, is_past_grace_period};
use outvote_ledger::{Application, Members};
use outvote_types::{Approval, ReplicaId, Signed, WallTime};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// A replica waits this long, multiplied by its ID, before submitting, so that replicas with lower
/// IDs go first.
const TURN: Duration = Duration::from_millis(40);
/// The initial and the maximum delay before resubmitting approvals that have not appeared in a
/// block. The delay doubles each time.
const RETRY_AFTER: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(600)];
/// After this many submissions, a replica no longer responds immediately to other replicas'
/// approvals.
const QUICK_ANSWERS: u32 = 16;
/// The delay of all later responses.
const SLOW_ANSWER: Duration = Duration::from_secs(20);
/// How often to check whether the approvals are old enough for a quorum to upgrade without the
/// remaining replicas.
const POLL_INTERVAL: Duration = Duration::from_secs(3600);

/// The task that approves a typed application's newer rules.
pub(crate) struct RulesTask {
    switch: Option<Box<dyn RulesSwitch>>,
    /// The newest version that the application supports, if it has versions.
    newest: Option<u16>,
    /// The channel closes when the task ends.
    pub(crate) running: watch::Sender<()>,
}

impl RulesTask {
    pub(crate) fn of(application: &dyn Application) -> Self {
        Self {
            switch: application.rules_switch(),
            newest: application.newest_rules(),
            running: watch::Sender::new(()),
        }
    }

    pub(crate) async fn run(self, handle: NodeHandle) {
        if let Some(switch) = &self.switch {
            Box::pin(approve_rules(&handle, &**switch, || async {})).await;
        } else {
            handle.state.status.change_rules(|rules| match self.newest {
                Some(newest) => rules.newest = newest,
                None => *rules = RulesStatus { active: Some(1), newest: 1, approved_by: Vec::new() },
            });
        }
    }
}

/// G2, E17: collects approvals for the newest rules version, and before that for each version that
/// they do not cover. Then runs `finish`, which starts again if the epoch ends first.
pub async fn approve_rules<F: Future<Output = ()>>(
    handle: &NodeHandle,
    switch: &dyn RulesSwitch,
    finish: impl Fn() -> F,
) {
    collect_approvals(handle, switch, Clock::wall, finish).await;
}

/// G2: like [`approve_rules`], but the switch happens as soon as a quorum has approved. A replica
/// with an older program then stops.
///
/// The approvals are dated 1970, so their grace period is already over. Older programs therefore
/// find the same switch sufficient, and none of them goes on executing under the old rules.
pub async fn approve_rules_at_once<F: Future<Output = ()>>(
    handle: &NodeHandle,
    switch: &dyn RulesSwitch,
    finish: impl Fn() -> F,
) {
    collect_approvals(handle, switch, || WallTime(0), finish).await;
}

/// `date` returns the time at which the grace period of this replica's approval begins.
async fn collect_approvals<F: Future<Output = ()>>(
    handle: &NodeHandle,
    switch: &dyn RulesSwitch,
    date: fn() -> WallTime,
    finish: impl Fn() -> F,
) {
    // Restart in each epoch, because approvals are valid for only one epoch and a joining node
    // cannot approve until it is a member.
    loop {
        let epoch = handle.committee().committee.epoch();
        let place = handle.place();
        let gathering = async {
            handle.state.status.change_rules(|rules| {
                rules.newest = switch.newest();
                rules.approved_by.clear();
            });
            let first = if switch.covers_earlier_versions() { switch.newest() } else { 2 };
            for version in first..=switch.newest() {
                if let Some(gathering) = ApprovalCollector::new(switch, version, date(), handle) {
                    gathering.run(handle).await;
                }
            }
            // A committee member is finished, because upgrades are permanent. A non-member waits
            // here for the next epoch.
            if place.is_none() {
                let mut blocks = handle.executed();
                while blocks.next().await.is_some() {}
            }
            finish().await;
        };
        tokio::select! {
            () = gathering => return,
            () = handle.until_after(epoch) => {}
        }
    }
}

/// Decides when a replica next submits the approvals that it knows.
struct Schedule {
    turn: Duration,
    next: Instant,
    /// The current delay before the next resubmission.
    pause: Duration,
    /// The number of submissions so far.
    submitted: u32,
}

impl Schedule {
    fn new(me: ReplicaId, now: Instant) -> Self {
        let turn = TURN * u32::from(me.0);
        Self { turn, next: now + turn, pause: RETRY_AFTER[0], submitted: 0 }
    }

    /// Plans a response to approvals in a block, which may be incomplete. B3: anybody can replay
    /// an approval, so responses are rate-limited, and a planned submission is never postponed.
    fn on_approvals(&mut self, now: Instant) {
        let mut delay = self.turn;
        if self.submitted < QUICK_ANSWERS {
            self.pause = RETRY_AFTER[0];
        } else {
            self.pause = SLOW_ANSWER;
            delay += SLOW_ANSWER;
        }
        self.next = self.next.min(now + delay);
    }

    /// Returns the delay before the next resubmission.
    fn on_submitted(&mut self) -> Duration {
        self.submitted = self.submitted.saturating_add(1);
        let doubled = (self.pause * 2).min(RETRY_AFTER[1]);
        std::mem::replace(&mut self.pause, doubled)
    }
}

struct ApprovalCollector<'a> {
    switch: &'a dyn RulesSwitch,
    /// The rules version for which approvals are being collected.
    version: u16,
    members: Members,
    /// The earliest known approval of each replica.
    known: BTreeMap<ReplicaId, Signed<Approval>>,
    /// The replicas whose approvals were in the most recent switch operation in the log.
    notified: BTreeSet<ReplicaId>,
    schedule: Schedule,
    /// The rules version that this replica was last seen to use.
    active: Option<u16>,
    /// The key of the client session that submits the approvals.
    key: Arc<KeyPair>,
    /// The client for submissions. It is kept connected only while submissions are frequent.
    client: Option<Client>,
}

impl<'a> ApprovalCollector<'a> {
    fn new(switch: &'a dyn RulesSwitch, version: u16, date: WallTime, handle: &NodeHandle) -> Option<Self> {
        let committee = &handle.committee().committee;
        let own = handle.approve_dated(switch.statement(version, committee), date)?;
        // An application that cannot encode a switch keeps its rules.
        switch.encode(version, committee, vec![own.clone()])?;
        Some(Self {
            switch,
            version,
            members: Members::of(committee),
            known: BTreeMap::from([(own.body.replica, own)]),
            notified: BTreeSet::new(),
            schedule: Schedule::new(handle.me(), Instant::now()),
            active: None,
            // A random session key suffices, because each approval carries its own signature.
            key: Arc::new(KeyPair::generate().ok()?),
            client: None,
        })
    }

    async fn run(mut self, handle: &NodeHandle) {
        let mut blocks = handle.executed();
        if self.is_active(handle).await {
            return;
        }
        tracing::info!("rules version {} becomes active once the replicas have approved it", self.version);
        loop {
            let approved_by = self.known.keys().map(|replica| replica.0).collect();
            handle.state.status.change_rules(|rules| rules.approved_by = approved_by);
            let block = tokio::select! {
                block = blocks.next() => block,
                () = tokio::time::sleep_until(self.schedule.next) => {
                    if self.is_active(handle).await {
                        tracing::info!("rules version {} is active", self.version);
                        return;
                    }
                    self.schedule.next = Instant::now() + self.send_approval(handle).await;
                    continue;
                }
            };
            match block {
                Some(Ok(block)) => self.read(&block).await,
                // The missed blocks may have had approvals. Peers that know more respond with them.
                Some(Err(_)) => {
                    self.notified.clear();
                    self.schedule.on_approvals(Instant::now());
                }
                None => return,
            }
        }
    }

    /// Submits the known approvals if the log lacks some of them or if they are sufficient. Returns
    /// the delay until the next attempt.
    async fn send_approval(&mut self, handle: &NodeHandle) -> Duration {
        let has_news = self.known.keys().any(|member| !self.notified.contains(member));
        if !has_news && !self.is_due() {
            return POLL_INTERVAL;
        }
        if let Err(error) = self.submit(handle).await {
            tracing::debug!(%error, "the approval of a newer rules version is not committed yet");
        }
        let pause = self.schedule.on_submitted();
        if pause > RETRY_AFTER[0] {
            self.client = None;
        }
        pause
    }

    /// Records the valid approvals in a block. It reads every switch, because a client could
    /// otherwise hide a replica's switch behind its own.
    async fn read(&mut self, block: &ExecutedBlock) {
        let switches: Vec<_> = block.payloads().filter(|payload| self.switch.is_switch(payload)).collect();
        for payload in switches {
            if let Some((version, approvals)) = self.switch.decode(payload)
                && version == self.version
            {
                self.record(approvals);
                // B3: verifying many fake approvals must not hold up the replica's connections.
                tokio::task::yield_now().await;
            }
        }
    }

    fn record(&mut self, approvals: Vec<Signed<Approval>>) {
        let mut notified = BTreeSet::new();
        for approval in approvals {
            let Approval { replica, time, .. } = approval.body;
            let known = self.known.get(&replica);
            // B3: no honest replica repeats an approval in a switch, or submits an invalid one.
            if !(known == Some(&approval) || self.check().is_valid(&approval)) || !notified.insert(replica) {
                break;
            }
            if known.is_none_or(|known| time < known.body.time) {
                self.known.insert(replica, approval);
            }
        }
        // Replace the set rather than extend it. A restarted replica submits fewer approvals than
        // before, and must be sent the rest again.
        if !notified.is_empty() {
            self.notified = notified;
            self.schedule.on_approvals(Instant::now());
        }
    }

    /// Returns the approvals to submit: all known ones or, if some replicas have not approved, a
    /// sufficient set of week-old ones.
    fn approvals(&self) -> Vec<Signed<Approval>> {
        let all: Vec<_> = self.known.values().cloned().collect();
        let now = Clock::wall();
        if self.check().suffice(now, &all) {
            return all;
        }
        let aged: Vec<_> = all.iter().filter(|item| is_past_grace_period(item, now)).cloned().collect();
        if self.check().suffice(now, &aged) { aged } else { all }
    }

    fn is_due(&self) -> bool {
        self.check().suffice(Clock::wall(), &self.approvals())
    }

    fn check(&self) -> ApprovalCheck<'_> {
        ApprovalCheck::new(self.switch, &self.members, self.version)
    }

    async fn submit(&mut self, handle: &NodeHandle) -> Result<(), ClientError> {
        let Some(operation) = self.switch.encode(self.version, &self.members.committee, self.approvals())
        else {
            return Ok(());
        };
        let client = match self.client.take() {
            Some(client) => client,
            None => {
                let key = Arc::clone(&self.key) as SessionKey;
                handle.client_builder().identity(key).connect().await?
            }
        };
        // P17: a switch is rejected until it has enough approvals, and strangers must not block it.
        handle.state.admission.step(|admission, _| admission.set_own_key(self.key.public_key()));
        let submitted = client.submit_bytes(operation).await;
        self.client = Some(client);
        submitted.map(drop)
    }

    /// Returns true if this replica already uses this rules version or a newer one.
    async fn is_active(&mut self, handle: &NodeHandle) -> bool {
        let response = handle.query(self.switch.query()).await;
        let active = response.and_then(|(_, answer)| self.switch.active(&answer));
        handle.state.status.change_rules(|rules| {
            if active > rules.active {
                rules.active = active;
                rules.approved_by.clear();
            }
        });
        if active > self.active {
            // B3: only a sufficient switch raises the version, so replays cannot lift the limit.
            self.active = active;
            self.schedule.submitted = 0;
        }
        active >= Some(self.version)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replayed_approvals_neither_postpone_submissions_nor_cause_a_flood() {
        let start = Instant::now();
        let mut schedule = Schedule::new(ReplicaId(3), start);
        for now in (0..11_000).map(|step| start + Duration::from_millis(10) * step) {
            schedule.on_approvals(now);
            if schedule.next <= now {
                schedule.next = now + schedule.on_submitted();
            }
        }
        assert_eq!(schedule.submitted, QUICK_ANSWERS + 6, "110 seconds allow six slow responses");
    }
}
