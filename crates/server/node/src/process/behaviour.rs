//! A hook between a replica and the network that makes the replica lie on request. Works only in
//! demo clusters.
//!
//! The core, the dispatcher and the lookup thread each have their own `DemoBehaviour`, and all
//! three are switched together.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// How often each behaviour has altered, added or withheld messages. Clones share the counts.
#[derive(Clone, Debug, Default)]
pub(crate) struct LieCounts(Arc<Mutex<BTreeMap<&'static str, u64>>>);

impl LieCounts {
    pub(crate) fn get(&self, behaviour: &str) -> u64 {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(behaviour).copied().unwrap_or(0)
    }

    #[cfg(feature = "demo")]
    pub(crate) fn add(&self, behaviour: &'static str) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner).entry(behaviour).or_default() += 1;
    }
}

/// A callback that receives the result of a request to switch behaviour. It must not block.
pub(crate) type BehaviourCallback = Box<dyn FnOnce(Result<(), String>) + Send>;

#[cfg(not(feature = "demo"))]
pub(crate) use honest::DemoBehaviour;
#[cfg(feature = "demo")]
pub(crate) use liar::DemoBehaviour;

/// The implementation without the `demo` feature, which passes every message through unchanged.
#[cfg(not(feature = "demo"))]
mod honest {
    use crate::process::Identity;
    use outvote_crypto::Scheme;
    use outvote_replica::{Action, Event};
    use outvote_types::{Instant, ToClient};
    use std::sync::Arc;

    const IMPOSSIBLE: &str =
        "this program was built without the feature `demo`: rebuild with it to make replicas lie";

    pub(crate) struct DemoBehaviour;

    #[allow(clippy::unused_self, reason = "matches the signature used with the demo feature")]
    impl DemoBehaviour {
        pub(crate) fn new(_: &Identity, _: &Arc<dyn Scheme>) -> Self {
            Self
        }
        pub(crate) fn name(&self) -> &'static str {
            "honest"
        }
        pub(crate) fn wake_at(&self) -> Option<Instant> {
            None
        }
        /// Returns an error with the reason if this replica cannot be made to lie.
        pub(crate) fn are_possible(_: &Identity) -> Result<(), String> {
            Err(IMPOSSIBLE.into())
        }
        pub(crate) fn switch(&mut self, _behaviour: &str) -> Result<(), String> {
            Err(IMPOSSIBLE.into())
        }
        pub(crate) fn on_event(&mut self, _now: Instant, event: Event) -> Option<Event> {
            Some(event)
        }
        pub(crate) fn distort(&mut self, _now: Instant, actions: Vec<Action>) -> Vec<Action> {
            actions
        }
        pub(crate) fn answer(&mut self, answer: ToClient) -> Option<ToClient> {
            Some(answer)
        }
    }
}

/// The implementation with the `demo` feature, which applies the simulator's Byzantine behaviours
/// to real connections.
#[cfg(feature = "demo")]
mod liar {
    use super::LieCounts;
    use crate::process::Identity;
    use outvote_adversary::{Adversary, Behaviour};
    use outvote_crypto::Scheme;
    use outvote_replica::{Action, Event};
    use outvote_types::{Instant, ToClient};
    use std::collections::BTreeSet;
    use std::sync::Arc;

    const IMPOSSIBLE: &str = "this cluster is not a demo, so its replicas cannot be made to lie";

    pub(crate) struct DemoBehaviour {
        /// `None` unless the genesis enables demo mode, so that other clusters' replicas can never
        /// be made to lie.
        adversary: Option<Adversary>,
        counts: LieCounts,
    }

    impl DemoBehaviour {
        pub(crate) fn new(identity: &Identity, scheme: &Arc<dyn Scheme>) -> Self {
            let committee = &identity.committee.committee;
            let me = identity.me;
            let seed = u64::from(me.0) + 1;
            let make = || Adversary::new(Behaviour::Honest, Arc::clone(scheme), committee, me, seed).ok();
            Self { adversary: committee.demo.then(make).flatten(), counts: identity.lies.clone() }
        }

        pub(crate) fn name(&self) -> &'static str {
            self.adversary.as_ref().map_or("honest", |adversary| adversary.behaviour().name())
        }

        pub(crate) fn wake_at(&self) -> Option<Instant> {
            self.adversary.as_ref()?.wake_at()
        }

        /// Returns an error with the reason if this replica cannot be made to lie.
        pub(crate) fn are_possible(identity: &Identity) -> Result<(), String> {
            if identity.committee.committee.demo { Ok(()) } else { Err(IMPOSSIBLE.into()) }
        }

        pub(crate) fn switch(&mut self, name: &str) -> Result<(), String> {
            let Some(adversary) = &mut self.adversary else {
                return Err(IMPOSSIBLE.into());
            };
            let Some(behaviour) = Behaviour::from_name(name) else {
                let known: Vec<&str> = Behaviour::ALL.iter().map(|behaviour| behaviour.name()).collect();
                return Err(format!("unknown behaviour `{name}`: choose one of {}", known.join(", ")));
            };
            adversary.behave(behaviour);
            Ok(())
        }

        pub(crate) fn on_event(&mut self, now: Instant, event: Event) -> Option<Event> {
            let Some(adversary) = self.liar() else { return Some(event) };
            let heard = adversary.on_event(now, event);
            self.count_if(heard.is_none());
            heard
        }

        pub(crate) fn distort(&mut self, now: Instant, actions: Vec<Action>) -> Vec<Action> {
            let honest = self.liar().map(|_| frames(&actions));
            // An adversary that is honest again may still have delayed messages to send.
            let Some(adversary) = &mut self.adversary else { return actions };
            let actions = adversary.act(now, actions);
            self.count_if(honest.is_some_and(|honest| honest != frames(&actions)));
            actions
        }

        pub(crate) fn answer(&mut self, answer: ToClient) -> Option<ToClient> {
            let Some(adversary) = self.liar() else { return Some(answer) };
            let sent = adversary.answer(answer.clone());
            self.count_if(sent.as_ref() != Some(&answer));
            sent
        }

        /// Returns the adversary, unless it currently follows the protocol.
        fn liar(&mut self) -> Option<&mut Adversary> {
            self.adversary.as_mut().filter(|adversary| !adversary.hears_all())
        }

        fn count_if(&self, is_lie: bool) {
            if is_lie {
                self.counts.add(self.name());
            }
        }
    }

    /// Returns the distinct messages that `actions` send. Sending the same message to each peer
    /// separately is not a lie.
    fn frames(actions: &[Action]) -> BTreeSet<Arc<[u8]>> {
        let frame = |action: &Action| match action {
            Action::Send { frame, .. } => Some(Arc::clone(frame)),
            _ => None,
        };
        actions.iter().filter_map(frame).collect()
    }
}
