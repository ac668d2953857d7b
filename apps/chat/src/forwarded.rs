//! Shares the messages that replicas exchange outside consensus between unconfirmed requests and
//! read marks.

use crate::marks::FORWARDED_PREFIX;
use outvote::NodeHandle;
use outvote::unstable::messages::receive;
use tokio::sync::mpsc;

/// B1: the number of messages of each kind that wait for their service.
const WAITING_MAX: usize = 32;

/// The messages from other replicas. Anybody can send them, so each must be authenticated.
pub(crate) struct Forwarded {
    pub(crate) requests: mpsc::Receiver<Vec<u8>>,
    pub(crate) marks: mpsc::Receiver<Vec<u8>>,
}

impl Forwarded {
    /// Starts the task that sorts the messages. It ends when the node or a service stops.
    pub(crate) fn start(handle: &NodeHandle) -> Self {
        let mut messages = receive(handle);
        let (to_requests, requests) = mpsc::channel(WAITING_MAX);
        let (to_marks, marks) = mpsc::channel(WAITING_MAX);
        tokio::spawn(async move {
            while let Some(message) = messages.recv().await {
                let sent = match message.strip_prefix(FORWARDED_PREFIX) {
                    Some(mark) => to_marks.send(mark.to_vec()).await,
                    None => to_requests.send(message).await,
                };
                if sent.is_err() {
                    return;
                }
            }
        });
        Self { requests, marks }
    }
}
