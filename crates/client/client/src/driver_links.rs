//! The driver's handling of connection events and outgoing messages.

use crate::command::Responder;
use crate::driver::{Driver, LinkSlot, respond};
use crate::error::ClientError;
use crate::link::LinkEvent;
use crate::send_queue::{Frame, SendQueue};
use outvote_session::{Output, SubscriberOutput};
use outvote_types::client::{FEATURES_ID, NO_BLOCK_STREAM, ToClient, ToReplica};
use outvote_types::{Blob, Instant, ReplicaId, Sequence, encode};

impl Driver {
    pub(crate) fn on_event(&mut self, now: Instant, event: LinkEvent) {
        match event {
            LinkEvent::Up(replica, queue, handshake) => {
                if let Some(slot) = self.links.get_mut(replica.index()) {
                    *slot = LinkSlot {
                        queue: Some(queue),
                        handshake,
                        last_error: slot.last_error.take(),
                        ..LinkSlot::default()
                    };
                }
                self.on_link(now, replica, true);
                self.arm_watches(now);
            }
            LinkEvent::Down(replica, reason, mismatch) => {
                let was_up = self.links.get_mut(replica.index()).is_some_and(|slot| {
                    slot.last_error = Some(reason.clone());
                    slot.version_mismatch = mismatch;
                    slot.queue.take().is_some()
                });
                if was_up {
                    self.on_link(now, replica, false);
                    self.on_listener_lost(now, Some(replica));
                    self.discovery.on_broken_link();
                } else if self.is_connected_to_quorum() {
                    self.discovery.look_for_absent(now);
                } else {
                    self.discovery.suspect_change(now);
                }
                self.fail_reports(replica, &reason);
            }
            LinkEvent::Message(replica, message, _permit) => self.on_message(now, replica, *message),
        }
    }

    fn is_connected_to_quorum(&self) -> bool {
        self.links.iter().filter(|link| link.queue.is_some()).count() >= self.pool.keyring().quorum().quorum()
    }

    fn on_link(&mut self, now: Instant, replica: ReplicaId, up: bool) {
        self.publish_reachability();
        self.pool.on_link(replica, up);
        for (subscriber, _) in self.subscribers.values_mut() {
            subscriber.on_link(now, replica, up);
        }
    }

    fn on_message(&mut self, now: Instant, replica: ReplicaId, message: ToClient) {
        self.on_heard(now, replica);
        match message {
            ToClient::Block { .. } | ToClient::StreamGone { .. } => {
                for (subscriber, _) in self.subscribers.values_mut() {
                    subscriber.on_message(now, replica, message.clone());
                }
            }
            ToClient::Report { id: FEATURES_ID, json } => self.on_features(replica, &json),
            ToClient::Changed { id, known } => self.on_watch_hint(replica, id, known),
            ToClient::WatchRefused { id } => self.on_watch_refused(now, replica, id),
            ToClient::Report { id, json } if self.reports.contains_key(&id) => {
                self.on_report(replica, id, &json)
            }
            ToClient::Behaved { id, refusal } => self.on_report(replica, id, &refusal),
            other => self.pool.on_message(now, replica, other),
        }
    }

    fn on_report(&mut self, replica: ReplicaId, id: u64, text: &[u8]) {
        // Accept the report only from the replica that was asked.
        if self.reports.get(&id).is_some_and(|(asked, _)| *asked == replica)
            && let Some((_, responder)) = self.reports.remove(&id)
        {
            respond(responder, Ok(String::from_utf8_lossy(text).into_owned()));
        }
    }

    fn fail_reports(&mut self, replica: ReplicaId, details: &str) {
        let lost: Vec<u64> =
            self.reports.iter().filter(|(_, (asked, _))| *asked == replica).map(|(id, _)| *id).collect();
        for id in lost {
            if let Some((_, responder)) = self.reports.remove(&id) {
                respond(responder, Err(ClientError::Unreachable { replica, details: details.into() }));
            }
        }
    }

    pub(crate) fn inspect(&mut self, replica: ReplicaId, what: Vec<u8>, responder: Responder<String>) {
        let what = Blob::new(what);
        self.ask_one(replica, responder, |id| what.map(|what| ToReplica::Inspect { id, what }));
    }

    pub(crate) fn behave(&mut self, replica: ReplicaId, behaviour: &str, responder: Responder<String>) {
        let behaviour = Blob::new(behaviour.as_bytes().to_vec());
        self.ask_one(replica, responder, |id| behaviour.map(|behaviour| ToReplica::Behave { id, behaviour }));
    }

    fn ask_one(
        &mut self,
        replica: ReplicaId,
        responder: Responder<String>,
        message: impl FnOnce(u64) -> Option<ToReplica>,
    ) {
        // Remove the entries of callers that have stopped waiting.
        self.reports.retain(|_, (_, waiting)| !waiting.is_closed());
        let id = self.pool.fresh_id();
        let Some(message) = message(id) else {
            let reason = "the name is longer than 64 bytes".into();
            return respond(responder, Err(ClientError::Refused { replica, reason }));
        };
        let is_introduced = self.introduce_for(replica, &message);
        let slot = self.links.get(replica.index());
        match slot.and_then(|slot| slot.queue.as_ref()) {
            Some(queue) if is_introduced && queue.push(encode(&message).into()) => {
                self.reports.insert(id, (replica, responder));
            }
            _ => {
                let known = slot.and_then(|slot| slot.last_error.clone());
                let details = known.unwrap_or_else(|| "not connected yet".into());
                respond(responder, Err(ClientError::Unreachable { replica, details }));
            }
        }
    }

    /// Performs all actions that the pool and the block streams have requested.
    pub(crate) fn process_outputs(&mut self, now: Instant) {
        self.resubscribe();
        let mut encoder = Encoder::default();
        loop {
            self.batches.send(now, &mut self.pool);
            let outputs = self.pool.drain();
            if outputs.is_empty() {
                break;
            }
            for output in outputs {
                match output {
                    Output::Send { to, message } => _ = self.send(to, message, &mut encoder),
                    other => self.on_output(now, other),
                }
            }
        }
        let mut ended = Vec::new();
        let mut sends = Vec::new();
        for (id, (subscriber, blocks)) in &mut self.subscribers {
            for output in subscriber.drain() {
                let delivered = match output {
                    SubscriberOutput::Send { to, message } => {
                        sends.push((to, message));
                        Ok(())
                    }
                    SubscriberOutput::Block(block) => blocks.send(Ok(*block)),
                    SubscriberOutput::Gone(oldest) => {
                        ended.push(*id);
                        blocks.send(Err(stream_error(oldest)))
                    }
                    SubscriberOutput::Misbehaviour { replica, why } => {
                        self.discovery.suspect_change(now);
                        tracing::debug!(replica = replica.0, why, "a replica sent an invalid message");
                        Ok(())
                    }
                };
                if delivered.is_err() {
                    ended.push(*id);
                }
            }
        }
        for (to, message) in sends {
            self.send(to, message, &mut encoder);
        }
        for id in ended {
            self.subscribers.remove(&id);
        }
    }

    /// R1: resends subscriptions (`Watch` messages) that were dropped. Without its subscription, a
    /// replica would not push results, and the client would have to request each one until it
    /// reconnects.
    fn resubscribe(&mut self) {
        for (slot, id) in self.links.iter_mut().zip((0..).map(ReplicaId)) {
            if slot.is_watch_lost && slot.queue.as_ref().is_some_and(SendQueue::has_room) {
                slot.is_watch_lost = false;
                self.pool.resubscribe(id);
            }
        }
    }

    /// Queues a message, and returns false if it was dropped.
    pub(crate) fn send_now(&mut self, to: ReplicaId, message: ToReplica) -> bool {
        self.send(to, message, &mut Encoder::default())
    }

    fn send(&mut self, to: ReplicaId, message: ToReplica, encoder: &mut Encoder) -> bool {
        let is_introduced = self.introduce_for(to, &message);
        let Some(slot) = self.links.get_mut(to.index()) else { return false };
        let Some(queue) = &slot.queue else { return false };
        let is_watch = matches!(message, ToReplica::Watch(_));
        let is_queued = is_introduced && queue.push(encoder.frame(message));
        if !is_queued {
            // The session's timers resend every dropped message except `Watch`.
            slot.is_watch_lost |= is_watch;
            tracing::debug!(replica = to.0, "the connection's send queue is full; dropped a message");
        }
        is_queued
    }
}

/// Returns the error for a block stream whose replicas serve no block before `oldest`.
fn stream_error(oldest: Sequence) -> ClientError {
    if oldest != NO_BLOCK_STREAM {
        return ClientError::StreamGone { oldest };
    }
    let reason = "the application is private, so no replica streams its blocks. Watch a query instead";
    ClientError::Refused { replica: ReplicaId(0), reason: reason.into() }
}

/// Caches the last encoded message, so that a message for several replicas is encoded only once.
#[derive(Default)]
struct Encoder(Option<(ToReplica, Frame)>);

impl Encoder {
    fn frame(&mut self, message: ToReplica) -> Frame {
        if let Some((last, frame)) = &self.0
            && *last == message
        {
            return frame.clone();
        }
        let frame: Frame = encode(&message).into();
        self.0 = Some((message, frame.clone()));
        frame
    }
}
