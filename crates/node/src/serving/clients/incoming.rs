//! Reads a client's messages, and holds back those that only copy requests to a follower (P16).

use super::ConnectionId;
use super::connection::ConnectionContext;
use super::held_copies::HeldCopies;
use super::repeat_limit::ResendCredit;
use outvote_transport::FrameReader;
use outvote_types::ToReplica;
use std::task::Poll;
use std::time::Instant;

/// The result of reading from a client.
pub(super) enum Incoming {
    /// A message to handle now. If it was held, the time is that of its arrival.
    Message(Vec<u8>, Option<Instant>),
    /// A message was read, and is being held.
    Held,
    /// The connection has ended, and no message is left.
    Closed,
}

/// The receiving half of a client's connection.
pub(super) struct ClientReader<'a> {
    id: ConnectionId,
    context: &'a ConnectionContext,
    /// `None` once the connection has ended.
    reader: Option<FrameReader>,
    copies: HeldCopies<'a>,
    resend_credit: ResendCredit,
}

impl<'a> ClientReader<'a> {
    pub(super) fn new(
        id: ConnectionId,
        reader: FrameReader,
        context: &'a ConnectionContext,
        resend_credit: ResendCredit,
    ) -> Self {
        let copies = HeldCopies::new(&context.state.copy_policy);
        Self { id, context, reader: Some(reader), copies, resend_credit }
    }

    /// Returns true if [`Self::next`] will not wait for the socket.
    pub(super) fn has_next(&self) -> bool {
        self.reader.as_ref().is_some_and(FrameReader::has_next)
    }

    /// Waits for a message to arrive or to be released. This method is cancel-safe.
    pub(super) async fn next(&mut self) -> Incoming {
        loop {
            if let Some((bytes, arrived)) = self.pop_held() {
                return Incoming::Message(bytes, Some(arrived));
            }
            let Some(reader) = &mut self.reader else { return Incoming::Closed };
            let copies = &self.copies;
            let read = if let Some(due) = copies.due() {
                // Sending a request's result wakes this task anyway, so a commit needs no signal.
                let news =
                    std::future::poll_fn(|_| if copies.has_news() { Poll::Ready(()) } else { Poll::Pending });
                tokio::select! {
                    biased;
                    read = reader.next() => read,
                    () = news => continue,
                    () = tokio::time::sleep_until(due.into()) => continue,
                }
            } else {
                reader.next().await
            };
            match read {
                // R16: a private application shows a result only to those who prove their request.
                Ok(Some(bytes))
                    if ToReplica::is_submit(&bytes) && !self.context.state.proven_keys.is_private =>
                {
                    let unheld = self.copies.offer(Instant::now(), bytes);
                    return unheld.map_or(Incoming::Held, |bytes| Incoming::Message(bytes, None));
                }
                Ok(Some(bytes)) => return Incoming::Message(bytes, None),
                Ok(None) | Err(_) => {
                    self.reader = None;
                    self.copies.release(Instant::now());
                }
            }
        }
    }

    fn pop_held(&mut self) -> Option<(Vec<u8>, Instant)> {
        self.copies.due()?;
        let (id, context) = (self.id, self.context);
        self.copies.pop(Instant::now(), |session, nonce| {
            // Skip a copy only if verifying it would teach the replica nothing about its session.
            let owners = &context.state.session_owners;
            let is_known =
                owners.of(&session) == Some(id) && context.restart_duplicates.is_new(&session, nonce);
            if is_known {
                owners.note(id, std::iter::once((session, nonce)));
                self.resend_credit.add(1);
            }
            is_known
        })
    }
}
