//! Runs a whole cluster in one thread, with a simulated clock and network.
//!
//! Replicas do no I/O, so the same seed always gives the same run, and a simulated minute takes a
//! fraction of a second.

mod checks;
pub mod random;
mod story;

use crate::cluster::{Cluster, Id};
use crate::crypto::{Identity, hash};
use crate::liar::Lie;
use crate::member::Member;
use crate::message::{Message, Millis, Outgoing};
use crate::replica::Config;
use crate::verify::{Verified, verify};
use ed25519_dalek::SigningKey;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use story::Story;

/// The first member, who leads view 0.
pub const ADA: Id = 0;
/// The second member, who leads view 1.
pub const BEN: Id = 1;
/// The third member, who leads view 2.
pub const CY: Id = 2;
/// The fourth member, who leads view 3.
pub const DEE: Id = 3;

/// The clock advances in steps of this length. A message takes at least one step.
const STEP: Millis = 10;

/// Creates a cluster of 4 to 40 members. Anybody can derive these keys, so they are only for tests.
pub fn test_cluster(size: usize) -> (Cluster, Vec<Identity>) {
    let identity = |id| Identity {
        id,
        key: SigningKey::from_bytes(&hash(&id)),
    };
    let identities: Vec<Identity> = (0..size).map(identity).collect();
    let keys = identities.iter().map(|it| it.key.verifying_key()).collect();
    let cluster = Cluster::new(keys).expect("a test cluster must have 4 to 40 members");
    (cluster, identities)
}

/// Decides from the sender, the recipient and the message whether the network drops the message.
type Filter = Box<dyn Fn(usize, usize, &Message) -> bool>;

/// A simulated cluster.
pub struct Simulator {
    cluster: Cluster,
    identities: Vec<Identity>,
    config: Config,
    /// A member's index in this list is its ID, except for twins, which come last.
    members: Vec<Member>,
    /// The members that lie or have a twin. The checks expect nothing of them.
    liars: Vec<Id>,
    /// The author and text of everything that was posted.
    posted: Vec<(Id, String)>,

    now: Millis,
    rng: fastrand::Rng,
    loss_percent: u32,
    max_delay: Millis,
    extra_delay: Millis,
    filter: Filter,
    /// The messages that are on their way, with their recipients, by time of arrival.
    in_flight: BTreeMap<Millis, Vec<(usize, Rc<Verified>)>>,
    /// Verifying takes most of the time, and all members reach the same verdict, so the simulator
    /// verifies each message only once.
    verdicts: HashMap<Message, Option<Rc<Verified>>>,
    story: Option<Story>,
}

impl Simulator {
    /// Creates a cluster on a perfect network, in which every message takes 10 ms.
    pub fn new(size: usize, config: Config, liars: &[(Id, Lie)]) -> Self {
        let (cluster, identities) = test_cluster(size);
        let mut members = Vec::new();
        for identity in &identities {
            let liar = liars.iter().find(|(id, _)| *id == identity.id);
            let lie = liar.map(|(_, lie)| *lie);
            members.push(Member::new(identity.clone(), &cluster, config, lie, 1));
        }
        Self {
            cluster,
            identities,
            config,
            members,
            liars: liars.iter().map(|(id, _)| *id).collect(),
            posted: Vec::new(),
            now: 0,
            rng: fastrand::Rng::with_seed(0),
            loss_percent: 0,
            max_delay: STEP,
            extra_delay: 0,
            filter: Box::new(|_, _, _| false),
            in_flight: BTreeMap::new(),
            verdicts: HashMap::new(),
            story: None,
        }
    }

    /// Creates a cluster of four with the default settings, and records its story.
    pub fn of_four(liars: &[(Id, Lie)]) -> Self {
        Self::with_story(4, liars)
    }

    /// Creates a cluster of any size with the default settings, and records its story.
    pub fn with_story(size: usize, liars: &[(Id, Lie)]) -> Self {
        let mut simulator = Self::new(size, Config::default(), liars);
        simulator.story = Some(Story::default());
        simulator
    }

    /// Starts a second honest copy of a member, with the same key. The two copies hear different
    /// things and so contradict each other, which produces lies that nobody had to think of.
    pub fn add_twin(&mut self, id: Id) {
        let identity = self.identities[id].clone();
        let twin = Member::new(identity, &self.cluster, self.config, None, 1);
        self.members.push(twin);
        self.liars.push(id);
    }

    /// Makes the network drop each message for which `filter(from, to, message)` is true. This
    /// replaces the previous filter. A member's messages to itself always arrive.
    pub fn drop_if(&mut self, filter: impl Fn(usize, usize, &Message) -> bool + 'static) {
        self.filter = Box::new(filter);
    }

    /// Makes each message take a random time of up to `max_delay`.
    pub fn delay_up_to(&mut self, max_delay: Millis) {
        self.max_delay = max_delay.max(STEP);
    }

    /// Adds a fixed time to the journey of each message from one member to another.
    pub fn slow_down(&mut self, extra_delay: Millis) {
        self.extra_delay = extra_delay.next_multiple_of(STEP);
    }

    /// Makes the network perfect again. Messages that were dropped stay lost.
    pub fn heal(&mut self) {
        self.loss_percent = 0;
        self.max_delay = STEP;
        self.extra_delay = 0;
        self.drop_if(|_, _, _| false);
    }

    /// Makes a member's client post a valid chat message.
    pub fn post(&mut self, author: usize, text: &str) {
        let member = &mut self.members[author];
        let outbox = member.client.post(text, self.now);
        self.posted.push((member.id, text.to_string()));
        self.send(author, outbox.expect("a simulated text must be valid"));
    }

    /// Adds a line such as "Dee went offline" to the story, which does not show lost messages.
    pub fn narrate(&mut self, actor: Id, action: &str) {
        if let Some(story) = &mut self.story {
            story.note_other(self.now, actor, action);
        }
    }

    /// Lets the given time pass.
    pub fn run_for(&mut self, duration: Millis) {
        for _ in 0..duration / STEP {
            self.step();
        }
    }

    /// Runs until the honest members' messages are applied and confirmed, but for no longer than
    /// `limit`, and then checks the outcome. An error describes the broken guarantee.
    pub fn finish_within(&mut self, limit: Millis) -> Result<(), String> {
        let deadline = self.now + limit;
        while self.now < deadline && self.check_progress().is_err() {
            self.step();
        }
        self.check_safety()?;
        self.check_progress()
    }

    /// Returns a member.
    pub fn member(&self, id: Id) -> &Member {
        &self.members[id]
    }

    /// Returns what has happened so far, one event to a line, if the story is being recorded.
    pub fn story(&self) -> Vec<String> {
        self.story.as_ref().map(Story::lines).unwrap_or_default()
    }

    fn step(&mut self) {
        self.now += STEP;
        for (to, message) in self.in_flight.remove(&self.now).unwrap_or_default() {
            let outbox = self.members[to].receive(&message, self.now);
            self.send(to, outbox);
        }
        for index in 0..self.members.len() {
            let outbox = self.members[index].tick(self.now);
            self.send(index, outbox);
        }
    }

    fn send(&mut self, from: usize, outbox: Vec<Outgoing>) {
        if let Some(story) = &mut self.story {
            let member = &self.members[from];
            if !self.liars.contains(&member.id) {
                story.note_progress(self.now, member);
            }
            story.note_sent(self.now, member.id, &outbox);
        }
        for outgoing in outbox {
            for to in 0..self.members.len() {
                if self.members[to].id == outgoing.to {
                    self.transmit(from, to, &outgoing.message);
                }
            }
        }
    }

    fn transmit(&mut self, from: usize, to: usize, message: &Message) {
        let is_lost = self.rng.u32(0..100) < self.loss_percent || (self.filter)(from, to, message);
        if is_lost && from != to {
            return;
        }
        if let Some(verified) = self.verify_once(message) {
            let delay = STEP * self.rng.u64(1..=self.max_delay / STEP);
            let extra_delay = if from == to { 0 } else { self.extra_delay };
            let arrival = self.now + delay + extra_delay;
            let arrivals = self.in_flight.entry(arrival).or_default();
            arrivals.push((to, verified));
        }
    }

    fn verify_once(&mut self, message: &Message) -> Option<Rc<Verified>> {
        if let Some(verdict) = self.verdicts.get(message) {
            return verdict.clone();
        }
        let verdict = verify(message.clone(), &self.cluster).map(Rc::new);
        self.verdicts.insert(message.clone(), verdict.clone());
        verdict
    }
}
