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
use crate::process::Clock;
use outvote_client::{Client, ClientError, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::rules::{ApprovalCheck, RulesSwitch, is_past_grace_period};
use outvote_ledger::{Application, Members};
use outvote_types::{Approval, ReplicaId, Signed};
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
/// How often to check whether the approvals are old enough for a quorum to upgrade without the
/// remaining replicas.
const POLL_INTERVAL: Duration = Duration::from_secs(3600);
/// The maximum number of switch operations examined per block, because anybody can submit fake
/// approvals.
const READ_AT_ONCE: usize = 256;

/// The task that approves a typed application's newer rules.
pub(crate) struct RulesTask {
    switch: Option<Box<dyn RulesSwitch>>,
    /// The channel closes when the task ends.
    pub(crate) running: watch::Sender<()>,
}

impl RulesTask {
    pub(crate) fn of(application: &dyn Application) -> Self {
        Self { switch: application.rules_switch(), running: watch::Sender::new(()) }
    }

    pub(crate) async fn run(self, handle: NodeHandle) {
        if let Some(switch) = &self.switch {
            Box::pin(approve_rules(&handle, &**switch, || async {})).await;
        }
    }
}

/// G2, E17: collects approvals for each newer rules version in turn, since older replicas may
/// support only some of them. Then runs `finish`, which starts again if the epoch ends first.
pub async fn approve_rules<F: Future<Output = ()>>(
    handle: &NodeHandle,
    switch: &dyn RulesSwitch,
    finish: impl Fn() -> F,
) {
    // Restart in each epoch, because approvals are valid for only one epoch and a joining node
    // cannot approve until it is a member.
    loop {
        let (epoch, place) = (handle.committee().committee.epoch(), handle.place());
        let gathering = async {
            for version in 2..=switch.newest() {
                if let Some(gathering) = ApprovalCollector::new(switch, version, handle) {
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

struct ApprovalCollector<'a> {
    switch: &'a dyn RulesSwitch,
    /// The rules version for which approvals are being collected.
    version: u16,
    members: Members,
    /// The earliest known approval of each replica.
    known: BTreeMap<ReplicaId, Signed<Approval>>,
    /// The replicas whose approvals were in the most recent switch operation in the log.
    notified: BTreeSet<ReplicaId>,
    /// The current delay before the next resubmission.
    pause: Duration,
    /// The key of the client session that submits the approvals.
    key: Arc<KeyPair>,
    /// The number of submissions so far.
    submitted: u32,
    /// The client for submissions. It is kept connected only while submissions are frequent.
    client: Option<Client>,
}

impl<'a> ApprovalCollector<'a> {
    fn new(switch: &'a dyn RulesSwitch, version: u16, handle: &NodeHandle) -> Option<Self> {
        let committee = &handle.committee().committee;
        let own = handle.approve(switch.statement(version, committee))?;
        // An application that cannot encode a switch keeps its rules.
        switch.encode(version, committee, vec![own.clone()])?;
        Some(Self {
            switch,
            version,
            members: Members::of(committee),
            known: BTreeMap::from([(own.body.replica, own)]),
            notified: BTreeSet::new(),
            pause: RETRY_AFTER[0],
            // A random session key suffices, because each approval carries its own signature.
            key: Arc::new(KeyPair::generate().ok()?),
            submitted: 0,
            client: None,
        })
    }

    async fn run(mut self, handle: &NodeHandle) {
        let mut blocks = handle.executed();
        if self.is_active(handle).await {
            return;
        }
        tracing::info!("rules version {} becomes active once the replicas have approved it", self.version);
        let turn = TURN * u32::from(handle.me().0);
        let mut next = Instant::now() + turn;
        loop {
            let block = tokio::select! {
                block = blocks.next() => block,
                () = tokio::time::sleep_until(next) => {
                    if self.is_active(handle).await {
                        tracing::info!("rules version {} is active", self.version);
                        return;
                    }
                    next = Instant::now() + self.send_approval(handle).await;
                    continue;
                }
            };
            match block {
                // The approvals in this block may be incomplete, so schedule a submission for this
                // replica's turn.
                Some(Ok(block)) if self.read(&block) => {
                    // B3: rate-limit the responses, because anybody can replay an old approval to
                    // provoke one.
                    let is_quick = self.submitted < QUICK_ANSWERS;
                    next = Instant::now() + if is_quick { turn } else { RETRY_AFTER[0] * 10 + turn };
                }
                Some(_) => {}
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
        self.submitted = self.submitted.saturating_add(1);
        if let Err(error) = self.submit(handle).await {
            tracing::debug!(%error, "the approval of a newer rules version is not committed yet");
        }
        let pause = self.pause;
        if pause > RETRY_AFTER[0] {
            self.client = None;
        }
        self.pause = (pause * 2).min(RETRY_AFTER[1]);
        pause
    }

    /// Records the valid approvals in a block, and returns true if there were any.
    fn read(&mut self, block: &ExecutedBlock) -> bool {
        let (switch, mut has_any) = (self.switch, false);
        for payload in block.payloads().filter(|payload| switch.is_switch(payload)).take(READ_AT_ONCE) {
            let Some((version, approvals)) = switch.decode(payload) else { continue };
            if version != self.version {
                continue;
            }
            let mut notified = BTreeSet::new();
            for approval in approvals {
                let Approval { replica, time, .. } = approval.body;
                let known = self.known.get(&replica);
                if known == Some(&approval) || self.check().is_valid(&approval) {
                    notified.insert(replica);
                    if known.is_none_or(|known| time < known.body.time) {
                        self.known.insert(replica, approval);
                    }
                }
            }
            has_any |= !notified.is_empty();
            // Replace the set rather than extend it. A restarted replica submits fewer approvals
            // than before, and must be sent the rest again.
            if !notified.is_empty() {
                self.notified = notified;
                self.pause = RETRY_AFTER[0];
            }
        }
        has_any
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
                Client::builder(handle.committee().clone()).identity(key).connect().await?
            }
        };
        let submitted = client.submit_bytes(operation).await;
        self.client = Some(client);
        submitted.map(drop)
    }

    /// Returns true if this replica already uses this rules version or a newer one.
    async fn is_active(&self, handle: &NodeHandle) -> bool {
        let response = handle.query(self.switch.query()).await;
        response.and_then(|(_, answer)| self.switch.active(&answer)) >= Some(self.version)
    }
}
