//! An endpoint's WebSocket at the relay, in the form that iroh's relay protocol reads and writes.

use super::slots::Slot;
use axum::body::Bytes;
use futures_util::{Sink, SinkExt as _, Stream, StreamExt as _};
use hyper::upgrade::Upgraded;
use hyper_util::rt::TokioIo;
use iroh_relay::protos::streams::StreamError;
use iroh_relay::{ExportKeyingMaterial, MAX_PACKET_SIZE};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::time::{Sleep, sleep_until};
use tokio_websockets::{Limits, Message, ServerBuilder, WebSocketStream};

/// One packet and its header.
const MESSAGE_BYTES_MAX: usize = MAX_PACKET_SIZE + 1024;

pub(super) struct Socket {
    inner: WebSocketStream<TokioIo<Upgraded>>,
    slot: Slot,
    /// Set while the sender is over its rate. TCP then slows it down.
    pause: Option<Pin<Box<Sleep>>>,
}

impl Socket {
    pub(super) fn new(connection: Upgraded, slot: Slot) -> Self {
        let limits = Limits::default().max_payload_len(Some(MESSAGE_BYTES_MAX));
        Self { inner: ServerBuilder::new().limits(limits).serve(TokioIo::new(connection)), slot, pause: None }
    }

    pub(super) const fn slot(&self) -> &Slot {
        &self.slot
    }
}

impl Stream for Socket {
    type Item = Result<Bytes, StreamError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        while !this.slot.is_evicted(cx) {
            if let Some(pause) = &mut this.pause {
                ready!(pause.as_mut().poll(cx));
                this.pause = None;
            }
            let Some(message) = ready!(this.inner.poll_next_unpin(cx)) else { break };
            let message = message.map_err(StreamError::from_std)?;
            this.pause = this.slot.charge(message.as_payload().len()).map(|end| Box::pin(sleep_until(end)));
            if message.is_binary() {
                return Poll::Ready(Some(Ok(message.into_payload().into())));
            }
            // iroh sends nothing else. Answers to WebSocket pings would queue up without a bound if
            // the sender never read them.
            if !message.is_pong() {
                break;
            }
        }
        Poll::Ready(None)
    }
}

impl Sink<Bytes> for Socket {
    type Error = StreamError;

    fn poll_ready(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_ready_unpin(cx).map_err(StreamError::from_std)
    }

    fn start_send(mut self: Pin<&mut Self>, frame: Bytes) -> Result<(), StreamError> {
        self.inner.start_send_unpin(Message::binary(frame)).map_err(StreamError::from_std)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_flush_unpin(cx).map_err(StreamError::from_std)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<(), StreamError>> {
        self.inner.poll_close_unpin(cx).map_err(StreamError::from_std)
    }
}

/// TLS may end at a proxy, so the endpoint proves its key by signing a challenge instead.
impl ExportKeyingMaterial for Socket {
    fn export_keying_material<T: AsMut<[u8]>>(&self, _: T, _: &[u8], _: Option<&[u8]>) -> Option<T> {
        None
    }
}
