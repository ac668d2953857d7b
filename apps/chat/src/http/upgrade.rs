//! Gathers the members' approvals of newer rules, without anybody's help.
//!
//! A replica that can follow newer rules than the chat has submits an operation that carries its
//! approval. All replicas refuse it, as programs do that do not know it, yet it stands in a block.
//! So every new replica reads there who else can follow, and as soon as the approvals suffice one
//! of them submits them all. Nothing of this is state: after a restart it begins anew, and whoever
//! knows more answers.

use crate::answer::ChatAnswer;
use crate::operation::ChatOperation;
use crate::question::ChatQuestion;
use crate::rules::upgrade::{PATIENCE_US, suffice};
use crate::rules::{GivenApproval, NEWEST_RULES, Registration, rules_statement};
use outvote_client::{Client, ClientError, SessionKey};
use outvote_crypto::KeyPair;
use outvote_ledger::Members;
use outvote_node::{ExecutedBlock, NodeHandle};
use outvote_types::{BoundedVec, Digest, ReplicaId, WallTime};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::time::Instant;

/// How long each replica lets those before it speak first, times its number.
const TURN: Duration = Duration::from_millis(40);
/// How soon what was submitted and does not stand in a block is submitted again: later each time,
/// up to the second.
const AGAIN_AFTER: [Duration; 2] = [Duration::from_secs(2), Duration::from_secs(600)];
/// So often a replica answers at once what another one said.
const QUICK_ANSWERS: u32 = 16;
/// How often it is looked whether the approvals are old enough for a quorum to go on alone.
const LOOK_EVERY: Duration = Duration::from_secs(3600);
/// Operations of a block that are looked at at most: anybody may submit what looks like approvals.
const READ_AT_ONCE: usize = 256;

/// Begins to gather for the rules that do not hold yet, one after the other: older members may know
/// some of them. Then this machine's owner is let in. Ends with the node.
pub(crate) fn start(handle: &NodeHandle) {
    let handle = handle.clone();
    tokio::spawn(async move {
        // Approvals end with their epoch, and a newcomer has none to give before its own.
        loop {
            let (epoch, place) = (handle.committee().committee.epoch(), handle.place());
            let gathering = async {
                for version in 2..=NEWEST_RULES {
                    if let Some(gathering) = Gathering::new(version, &handle) {
                        gathering.run(&handle).await;
                    }
                }
                // A member is done: rules that hold stay.
                if place.is_none() {
                    let mut blocks = handle.executed();
                    while blocks.next().await.is_some() {}
                }
                super::owner::open_seat(&handle).await;
            };
            tokio::select! {
                () = gathering => return,
                () = handle.until_after(epoch) => {}
            }
        }
    });
}

struct Gathering {
    /// Which rules.
    version: u16,
    statement: Digest,
    members: Members,
    /// The earliest approval of each member that is known.
    known: BTreeMap<ReplicaId, GivenApproval>,
    /// Whose approvals stand together in one operation that all can read.
    told: BTreeSet<ReplicaId>,
    /// How long to wait before saying it again.
    pause: Duration,
    /// The session in which this is submitted.
    key: Arc<KeyPair>,
    /// How often that was done.
    submitted: u32,
    /// What submits it, as long as it is used often.
    client: Option<Client>,
}

impl Gathering {
    fn new(version: u16, handle: &NodeHandle) -> Option<Self> {
        let statement = rules_statement(version, Registration::of(version, &handle.committee().committee));
        let own = GivenApproval::from(handle.approve(statement)?);
        Some(Self {
            version,
            statement,
            members: Members::of(&handle.committee().committee),
            known: BTreeMap::from([(own.replica, own)]),
            told: BTreeSet::new(),
            pause: AGAIN_AFTER[0],
            // Anybody may submit approvals: they speak for themselves.
            key: Arc::new(KeyPair::generate().ok()?),
            submitted: 0,
            client: None,
        })
    }

    async fn run(mut self, handle: &NodeHandle) {
        let mut blocks = handle.executed();
        if self.holds(handle).await {
            return;
        }
        let turn = TURN * u32::from(handle.me().0);
        let mut next = Instant::now() + turn;
        loop {
            let block = tokio::select! {
                block = blocks.next() => block,
                () = tokio::time::sleep_until(next) => {
                    if self.holds(handle).await {
                        return;
                    }
                    next = Instant::now() + self.speak(handle).await;
                    continue;
                }
            };
            match block {
                // What another one said may lack something: that is said when it is our turn.
                Some(Ok(block)) if self.read(&block) => {
                    // B3: anybody may repeat an old approval, and have it answered.
                    let is_quick = self.submitted < QUICK_ANSWERS;
                    next = Instant::now() + if is_quick { turn } else { AGAIN_AFTER[0] * 10 + turn };
                }
                Some(_) => {}
                None => return,
            }
        }
    }

    /// Says what is known, if others lack some of it or it suffices, and how long to wait then.
    async fn speak(&mut self, handle: &NodeHandle) -> Duration {
        let has_news = self.known.keys().any(|member| !self.told.contains(member));
        if !has_news && !self.is_due() {
            return LOOK_EVERY;
        }
        self.submitted = self.submitted.saturating_add(1);
        if let Err(error) = self.submit(handle).await {
            tracing::debug!(%error, "the approval of newer rules waits");
        }
        let pause = self.pause;
        if pause > AGAIN_AFTER[0] {
            self.client = None;
        }
        self.pause = (pause * 2).min(AGAIN_AFTER[1]);
        pause
    }

    /// Takes in the approvals that stand in a block; says whether there were any.
    fn read(&mut self, block: &ExecutedBlock) -> bool {
        let mut has_any = false;
        for payload in block.payloads().filter(|payload| is_switch(payload)).take(READ_AT_ONCE) {
            let Ok(ChatOperation::UseRules { version, approvals, .. }) = ChatOperation::decode(payload)
            else {
                continue;
            };
            if version != self.version {
                continue;
            }
            let mut told = BTreeSet::new();
            for approval in &approvals {
                let known = self.known.get(&approval.replica);
                let is_known = known == Some(approval);
                if is_known || approval.is_good(&self.members, self.statement) {
                    told.insert(approval.replica);
                    if known.is_none_or(|known| approval.time < known.time) {
                        self.known.insert(approval.replica, *approval);
                    }
                }
            }
            has_any |= !told.is_empty();
            // A replica that has just begun says less than was said before: then it is to hear the
            // rest.
            if !told.is_empty() {
                self.told = told;
                self.pause = AGAIN_AFTER[0];
            }
        }
        has_any
    }

    /// What is to be said: all that is known, or where some cannot follow those who have waited
    /// long enough.
    fn approvals(&self) -> Vec<GivenApproval> {
        let all: Vec<GivenApproval> = self.known.values().copied().collect();
        let now = wall();
        let is_enough = |given: &[GivenApproval]| suffice(&self.members, now, self.statement, given);
        if is_enough(&all) {
            return all;
        }
        let alone = |one: &GivenApproval| one.time.0.saturating_add(PATIENCE_US) <= now.0;
        let patient: Vec<GivenApproval> = all.iter().copied().filter(alone).collect();
        if is_enough(&patient) { patient } else { all }
    }

    fn is_due(&self) -> bool {
        suffice(&self.members, wall(), self.statement, &self.approvals())
    }

    async fn submit(&mut self, handle: &NodeHandle) -> Result<(), ClientError> {
        let Some(approvals) = BoundedVec::new(self.approvals()) else { return Ok(()) };
        let (version, registration) = (self.version, Registration::of(self.version, &self.members.committee));
        let operation = ChatOperation::UseRules { version, registration, approvals };
        let client = match self.client.take() {
            Some(client) => client,
            None => {
                let key = Arc::clone(&self.key) as SessionKey;
                Client::builder(handle.committee().clone()).identity(key).connect().await?
            }
        };
        let submitted = client.submit_bytes(operation.encode()).await;
        self.client = Some(client);
        submitted.map(drop)
    }

    /// Whether these rules hold here, or newer ones.
    async fn holds(&self, handle: &NodeHandle) -> bool {
        let Some((_, answer)) = handle.query(ChatQuestion::Rules {}.encode()).await else {
            return false;
        };
        matches!(ChatAnswer::parse(&answer), Ok(ChatAnswer::Rules { version, .. }) if version >= self.version)
    }
}

/// Looks at the first byte alone: most operations are something else.
fn is_switch(payload: &[u8]) -> bool {
    payload.first() == Some(&7)
}

fn wall() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(u64::try_from(since.as_micros()).unwrap_or(u64::MAX))
}
