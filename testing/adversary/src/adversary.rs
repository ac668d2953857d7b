//! The wrapper that makes an honest replica lie.

use crate::behaviour::Behaviour;
use crate::censor::Censor;
use crate::context::LiarContext;
use crate::corruptor::Corruptor;
use crate::delayer::Delayer;
use crate::equivocator::Equivocator;
use crate::flooder::Flooder;
use crate::forger::Forger;
use crate::half_batch::HalfBatch;
use crate::liar::Liar;
use crate::mute::Mute;
use crate::omitter::Omitter;
use crate::replayer::Replayer;
use crate::slow_leader::SlowLeader;
use crate::state_requester::StateRequester;
use crate::tiny_batcher::TinyBatcher;
use crate::view_change_spammer::{ViewChangeSpammer, ViewJumper};
use crate::withholder::Withholder;
use outvote_crypto::Scheme;
use outvote_replica::{Action, Event};
use outvote_types::{Committee, Instant, PublicKey, QuorumError, ReplicaId, ToClient};
use std::sync::Arc;

/// Sits between a replica and the network, and alters its events and actions. The replica's own
/// code stays honest.
///
/// The caller passes each event through [`on_event`](Self::on_event), the resulting actions through
/// [`act`](Self::act), and messages to clients through [`answer`](Self::answer). At
/// [`wake_at`](Self::wake_at), it calls [`act`](Self::act) with no actions to collect delayed
/// messages.
pub struct Adversary {
    behaviour: Behaviour,
    liar: Option<Box<dyn Liar>>,
    context: LiarContext,
}

impl Adversary {
    /// Creates the adversary for replica `me`. It can sign only with that replica's key.
    ///
    /// # Errors
    /// Fails if the committee's size is invalid for its mode.
    pub fn new(
        behaviour: Behaviour,
        scheme: Arc<dyn Scheme>,
        committee: &Committee,
        me: ReplicaId,
        seed: u64,
    ) -> Result<Self, QuorumError> {
        let context = LiarContext::new(scheme, committee, committee.quorum()?, me, seed);
        let mut adversary = Self { behaviour: Behaviour::Honest, liar: None, context };
        adversary.behave(behaviour);
        Ok(adversary)
    }

    /// Makes flooding behaviours add their extra messages to only one in `every` real messages.
    /// Processing them takes no simulated time, but slows down the simulator.
    #[must_use]
    pub const fn flooding_every(mut self, every: u64) -> Self {
        self.context.extra_messages_every = every;
        self
    }

    /// Switches to a different behaviour.
    pub fn behave(&mut self, behaviour: Behaviour) {
        self.behaviour = behaviour;
        self.liar = match behaviour {
            Behaviour::Honest => None,
            Behaviour::Mute => Some(Box::new(Mute)),
            Behaviour::Equivocate => Some(Box::<Equivocator>::default()),
            Behaviour::Forge => Some(Box::new(Forger)),
            Behaviour::HalfBatch => Some(Box::<HalfBatch>::default()),
            Behaviour::Slow => Some(Box::<SlowLeader>::default()),
            Behaviour::Censor => Some(Box::<Censor>::default()),
            Behaviour::CorruptAnswers => Some(Box::new(Corruptor)),
            Behaviour::Replay => Some(Box::<Replayer>::default()),
            Behaviour::SlowBy1Ms => Some(Box::new(Delayer::of_proposals(1_000))),
            Behaviour::SlowBy10Ms => Some(Box::new(Delayer::of_proposals(10_000))),
            Behaviour::SlowBy100Ms => Some(Box::new(Delayer::of_proposals(100_000))),
            Behaviour::Smart => Some(Box::new(Delayer::smart())),
            Behaviour::TinyBatches => Some(Box::<TinyBatcher>::default()),
            Behaviour::LateVotes => Some(Box::new(Delayer::of_votes())),
            Behaviour::Flood => Some(Box::<Flooder>::default()),
            Behaviour::Storm => Some(Box::<ViewChangeSpammer>::default()),
            Behaviour::Jump => Some(Box::new(ViewJumper)),
            Behaviour::AskForState => Some(Box::<StateRequester>::default()),
            Behaviour::Omit => Some(Box::<Omitter>::default()),
            Behaviour::Hoard => Some(Box::<Withholder>::default()),
        };
    }

    /// Starts censoring the client with this session key.
    pub fn censor(&mut self, victim: PublicKey) {
        self.behaviour = Behaviour::Censor;
        self.liar = Some(Box::new(Censor::of(victim)));
    }

    /// Installs a custom behaviour.
    pub fn lie(&mut self, liar: Box<dyn Liar>) {
        self.liar = Some(liar);
    }

    /// Returns the current behaviour.
    #[must_use]
    pub const fn behaviour(&self) -> Behaviour {
        self.behaviour
    }

    /// Returns true if no behaviour is installed, so that all events reach the replica unchanged.
    #[must_use]
    pub const fn hears_all(&self) -> bool {
        self.liar.is_none()
    }

    /// Returns the event to pass to the replica, or `None` to drop it.
    #[must_use]
    pub fn on_event(&mut self, now: Instant, event: Event) -> Option<Event> {
        match &mut self.liar {
            Some(liar) => liar.on_event(&mut self.context, now, event),
            None => Some(event),
        }
    }

    /// Returns the actions to perform instead of `actions`, including delayed ones that are now
    /// due.
    #[must_use]
    pub fn act(&mut self, now: Instant, actions: Vec<Action>) -> Vec<Action> {
        let mut out = self.context.due(now);
        match &mut self.liar {
            Some(liar) => {
                actions.into_iter().for_each(|action| liar.act(&mut self.context, now, action, &mut out))
            }
            None if out.is_empty() => return actions,
            None => out.extend(actions),
        }
        out
    }

    /// Returns the message to send to a client instead of `answer`, or `None` to drop it.
    #[must_use]
    pub fn answer(&mut self, answer: ToClient) -> Option<ToClient> {
        match &mut self.liar {
            Some(liar) => liar.answer(&mut self.context, answer),
            None => Some(answer),
        }
    }

    /// Returns when the next delayed action is due.
    #[must_use]
    pub fn wake_at(&self) -> Option<Instant> {
        self.context.wake_at()
    }
}
